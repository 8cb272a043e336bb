/** The requests of a Node.js service side by side, with the lines of code that acted. */
import type { Action, Interleaving } from '../../explain/cause/services/interleaving.ts';
import { gridOf } from '../interleaving-grid.ts';

export function InterleavingTable({ interleaving }: { readonly interleaving: Interleaving }) {
  const { introduction, columns, rows, code, notes } = gridOf(interleaving);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a table that scrolls sideways must be reachable by keys
    <section class="interleaving" tabIndex={0} aria-label="Requests side by side">
      <p class="muted">{[introduction, ...notes].join(' ')}</p>
      <table class="actions">
        <thead>
          <tr>
            {['at (s)', ...columns].map((name) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(({ time, column, text, source, open }, row) => {
            const action = interleaving.actions[row];
            const classOf = (at: number) =>
              `${at === column ? action?.kind : ''} ${open.includes(at) ? 'open' : ''}`.trim();
            return (
              <tr key={row}>
                <th scope="row">{time}</th>
                {column === undefined ? (
                  <td class="fault" colSpan={columns.length}>
                    {text}
                  </td>
                ) : (
                  columns.map((name, at) => (
                    <td key={name} class={classOf(at)} data-column={at === column ? name : undefined}>
                      {at === column &&
                        (action?.statement ? <Statement node={action.node} {...action.statement} /> : text)}{' '}
                      {at === column && action?.mark && <strong>{`<- ${action.mark} `}</strong>}
                      {at === column && source !== '' && <code>{source}</code>}
                    </td>
                  ))
                )}
              </tr>
            );
          })}
        </tbody>
      </table>
      <dl>
        {code.map(({ place, text }) => (
          <div key={place}>
            <dt>{place}</dt>
            <dd>{text}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}

function Statement({
  node,
  database,
  transaction,
  text,
  result,
  state,
}: NonNullable<Action['statement']> & { readonly node: string }) {
  return (
    <>
      <span class="route">
        {node} to {database}:{transaction !== undefined && ` [T${transaction}]`}
      </span>{' '}
      <span class="statement">{text}</span> {result !== '' && <span class={`result ${state}`}>→ {result}</span>}
    </>
  );
}
