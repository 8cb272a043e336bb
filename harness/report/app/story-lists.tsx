/**
 * The lists and the table of a story, shared by the report and the store's page: cluster events, next steps and the
 * witness.
 */
import type { ComponentChildren } from 'preact';
import { isTelling, standstillSections } from '../../explain/activity/words.ts';
import type { Story, WitnessOperation } from '../../explain/story.ts';
import { cutLines } from '../../explain/telling.ts';
import { Command } from './parts.tsx';
import { instant, lengthOf } from './words.ts';

interface AroundProps extends Pick<Story, 'around'> {
  /** Renders the time of an event, for example as a button. */
  readonly moment?: (timeNs: number) => ComponentChildren;
}

export function Around({ around, moment = (timeNs) => <span class="number">{instant(timeNs)}</span> }: AroundProps) {
  return (
    <>
      <h3>Faults and leader changes</h3>
      <ul class="around">
        {around.map(({ timeNs, text, kind }) => (
          <li key={`${timeNs} ${text}`}>
            {moment(timeNs)} <span class={`kind ${kind}`}>{kind}</span> {text}
          </li>
        ))}
      </ul>
    </>
  );
}

export function Stalled({ stall, standstill }: Pick<Story, 'stall' | 'standstill'>) {
  const statuses = stall?.nodes.some(({ text }) => isTelling(text)) ? stall.nodes : [];
  const nodes = { heading: 'Nodes at the end', lines: statuses.map(({ node, text }) => `${node}: ${text}`) };
  const lists = [
    ...(standstill ? standstillSections(standstill) : [nodes]),
    { heading: 'Links that were cut', lines: stall && standstill?.of !== 'shrunk' ? cutLines(stall) : [] },
  ];
  return (
    <>
      {lists
        .filter(({ lines }) => lines.length > 0)
        .map(({ heading, lines }) => (
          <div key={heading}>
            <h3>{heading}</h3>
            <ul class="around">
              {lines.map((line) => (
                <li key={line}>{line}</li>
              ))}
            </ul>
          </div>
        ))}
    </>
  );
}

export function Next({ next }: Pick<Story, 'next'>) {
  return (
    <>
      <h3>Next steps</h3>
      <ul class="next">
        {next.map(({ what, command }) => (
          <li key={command}>
            {what}
            <Command line={command} what={what} />
          </li>
        ))}
      </ul>
    </>
  );
}

interface WitnessTableProps {
  readonly story: Story;
  /** Renders the text of an operation, for example as a button. */
  readonly operation?: (one: WitnessOperation) => ComponentChildren;
  /** Renders the number of a client or the name of a node. */
  readonly client?: (process: WitnessOperation['process']) => string;
}

export function WitnessTable({
  story,
  operation = ({ text }) => <code>{text}</code>,
  client = String,
}: WitnessTableProps) {
  const hasLines = story.witness.some(({ lines }) => lines !== undefined);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a table that scrolls sideways must be reachable by keys
    <section class="wide" tabIndex={0} aria-label="Operations that show the violation">
      <table>
        <thead>
          <tr>
            {hasLines && <th scope="col">line</th>}
            <th scope="col">from</th>
            <th scope="col">to</th>
            <th scope="col">client or node</th>
            <th scope="col">operation</th>
          </tr>
        </thead>
        <tbody>
          {story.witness.map((one) => (
            <tr key={`${one.id} ${one.text}`} class={one.isCulprit ? 'culprit' : ''}>
              {hasLines && <td class="number">{one.lines?.join(', ')}</td>}
              <td class="number">{instant(one.fromNs)}</td>
              <td class="number">{one.toNs === undefined ? 'never returned' : instant(one.toNs)}</td>
              <td class="who">{client(one.process)}</td>
              <td>
                {operation(one)}
                {one.isCulprit && <strong class="note"> violation</strong>}
                {one.toNs !== undefined && <span class="muted"> ({lengthOf(one.fromNs, one.toNs)})</span>}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
