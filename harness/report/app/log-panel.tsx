/** The merged log of all nodes, with its filter. It opens at the violation. */
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { countWhile } from '../../core/lists.ts';
import type { Report } from '../html/data.ts';
import { chosenRows, type LogRow, logRows } from './log-rows.ts';
import { usePage } from './page.ts';
import { useObservable } from './store.ts';
import { count, instant, number } from './words.ts';

export function LogPanel({ report }: { readonly report: Report }) {
  const { lines, notes, focusNs } = report.log;
  const { logFilter } = usePage();
  const { node, text: filter } = useObservable(logFilter);
  const setNode = (node: string): void => logFilter.set({ ...logFilter.value, node });
  const setFilter = (text: string): void => logFilter.set({ ...logFilter.value, text });
  const all = useMemo(() => logRows(report), [report]);
  const rows = chosenRows(all, node, filter);
  return (
    <section aria-labelledby="log">
      <h2 id="log">Log</h2>
      {notes.length > 0 && <p class="muted">{notes.join(' ')}</p>}
      {lines.length === 0 ? (
        <p class="empty">The run has no output of its nodes.</p>
      ) : (
        <>
          <div class="toolbar">
            <select aria-label="log of" value={node} onChange={({ currentTarget }) => setNode(currentTarget.value)}>
              <option value="">all nodes</option>
              {[...new Set(lines.map((line) => line.node))].sort().map((name) => (
                <option key={name}>{name}</option>
              ))}
            </select>
            <label>
              filter{' '}
              <input
                type="search"
                value={filter}
                placeholder="error -timeout"
                onInput={({ currentTarget }) => setFilter(currentTarget.value)}
              />
            </label>
            <span class="muted">
              {number(rows.filter(({ mark }) => mark === undefined).length)} of {count(lines.length, 'lines')}
            </span>
          </div>
          <Rows key={`${node} ${filter}`} rows={rows} focusNs={focusNs} />
        </>
      )}
    </section>
  );
}

/** On each side of the violation. Thousands of rows would slow down the page and each key in the filter. */
const FIRST_ROWS = 100;

function Rows({ rows, focusNs }: { readonly rows: readonly LogRow[]; readonly focusNs: number }) {
  const [reach, setReach] = useState(FIRST_ROWS);
  const frame = useRef<HTMLElement>(null);
  const focus = countWhile(rows, ({ timeNs }) => timeNs <= focusNs) - 1;
  const from = Math.max(0, focus - reach);
  const shown = rows.slice(from, focus + reach);
  useLayoutEffect(() => {
    const row = frame.current?.children[focus - from];
    if (row instanceof HTMLElement) frame.current?.scrollTo(0, row.offsetTop - 0.7 * frame.current.clientHeight);
  }, [focus, from]);
  return (
    <>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a list that scrolls must be reachable by keys */}
      <section class="log" ref={frame} tabIndex={0} aria-label="Lines of the log">
        {shown.map(({ timeNs, node, text, isUntimed, mark }, at) => (
          <div key={from + at} data-mark={mark}>
            <span>{isUntimed ? '' : instant(timeNs)}</span>
            <b>{node}</b>
            <pre>{text}</pre>
          </div>
        ))}
      </section>
      {shown.length < rows.length && (
        <button type="button" onClick={() => setReach(rows.length)}>
          Show {number(rows.length - shown.length)} more
        </button>
      )}
    </>
  );
}
