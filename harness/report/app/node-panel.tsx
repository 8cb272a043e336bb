/** The list of one node, docked below the page. Its rows and their words are those of `harness inspect --node`. */
import { useCallback, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { nsToMs } from '../../core/time.ts';
import { shellWord } from '../../core/wording.ts';
import type { Row } from '../../explain/activity/list.ts';
import { linesOf, listSentences, listTitle } from '../../explain/activity/words.ts';
import { type NodePlace, NodeSource, type PlacedList } from './node-source.ts';
import { usePage } from './page.ts';
import { Command } from './parts.tsx';
import { useObservable, usePromise } from './store.ts';

export function NodeButton(place: NodePlace) {
  const { nodeTrail } = usePage();
  return (
    <button type="button" class="link" aria-label={`What ${place.node} saw`} onClick={() => nodeTrail.set([place])}>
      {place.node}
    </button>
  );
}

export function NodePanel() {
  const trail = useObservable(usePage().nodeTrail);
  const place = trail.at(-1);
  return place === undefined ? null : <OpenPanel place={place} />;
}

function OpenPanel({ place }: { readonly place: NodePlace }) {
  const { run, nodeTrail } = usePage();
  const source = usePromise(
    useCallback(async () => new NodeSource(run.report, await run.activity(), await run.messages()), [run]),
  );
  const placed = useMemo(() => source?.listAt(place), [source, place]);
  const [isWhole, setWhole] = useState(false);
  useLayoutEffect(() => {
    const opener = document.activeElement;
    return () => {
      if (opener instanceof HTMLElement && document.activeElement?.closest('.activity')) opener.focus();
    };
  }, []);
  // The panel may cover what was clicked.
  useLayoutEffect(() => void document.querySelector('button:focus')?.scrollIntoView({ block: 'nearest' }), [source]);
  if (source === undefined || placed === undefined) return null;
  const { list, activity, current } = placed;
  const { of, node, fromNs, toNs } = list;
  const go = (next: Partial<NodePlace>): void => nodeTrail.set([...nodeTrail.value, { of, node, ...next }]);
  const other = of === 'shrunk' ? 'original' : 'shrunk';
  const buttons: readonly (readonly [string, boolean, () => void])[] = [
    ['Back', nodeTrail.value.length > 1, () => nodeTrail.set(nodeTrail.value.slice(0, -1))],
    ['Earlier', fromNs > 0, () => go({ atNs: fromNs - 1 })],
    ['Later', toNs < list.endNs, () => go({ atNs: toNs + 1 })],
    [`Show the ${other} run`, source.reported.shrunk !== undefined, () => go({ of: other })],
    ['Close', true, () => nodeTrail.set([])],
  ];
  return (
    <aside class="activity" aria-labelledby="activity">
      <div class="toolbar">
        <h2 id="activity">{listTitle(list)}</h2>
        <select
          aria-label="list of"
          value={node}
          onChange={({ currentTarget }) => go({ node: currentTarget.value, atNs: current?.timeNs })}
        >
          {activity.nodes.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
        <label>
          <input type="checkbox" checked={isWhole} onChange={() => setWhole(!isWhole)} /> long values
        </label>
        {buttons
          .filter(([, isOffered]) => isOffered)
          .map(([text, , onClick]) => (
            <button key={text} type="button" onClick={onClick}>
              {text}
            </button>
          ))}
      </div>
      {list.notes.length > 0 && <p class="muted">{listSentences(list).slice(0, list.notes.length).join(' ')}</p>}
      <Rows key={JSON.stringify(place)} placed={placed} isWhole={isWhole} command={commandOf(source, place)} />
    </aside>
  );
}

function commandOf({ reported: { command, causeOf } }: NodeSource, { of, node, atNs }: NodePlace): string {
  const original = of === 'original' && causeOf === 'shrunk' ? ' --original' : '';
  const to = atNs === undefined ? '' : ` --to ${Math.ceil(nsToMs(atNs)) / 1000}`;
  return `${command} --node ${shellWord(node)}${original}${to}`;
}

interface RowsProps {
  readonly placed: PlacedList;
  readonly isWhole: boolean;
}

function Rows({ placed, isWhole, command }: RowsProps & { readonly command: string }) {
  const { list, activity } = placed;
  const frame = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const { scrollHeight = 0, clientHeight = 0 } = frame.current ?? {};
    const row = frame.current?.querySelector<HTMLElement>('[aria-current]');
    const usual = activity.focusNs === undefined ? 0 : scrollHeight;
    frame.current?.scrollTo(0, row ? row.offsetTop - clientHeight / 2 : usual);
  }, [activity]);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a list that scrolls must be reachable by keys
    <section ref={frame} tabIndex={0} aria-label={`Steps of ${list.node}`}>
      <p class="muted">{listSentences(list).slice(list.notes.length).join(' ')}</p>
      <ol>
        {list.rows.map((row, at) => (
          <RowItem key={at} row={row} placed={placed} isWhole={isWhole} />
        ))}
      </ol>
      <Command line={command} what="the command that prints this list" />
    </section>
  );
}

/** With one click. Thousands of rows would slow down the page. */
const UNFOLDED_STEPS = 100;

function RowItem({ row, ...shared }: RowsProps & { readonly row: Row }) {
  const { nodeTrail } = usePage();
  const [isOpen, setOpen] = useState(false);
  const { activity, list, current } = shared.placed;
  if (isOpen) {
    const rows = row.steps.slice(0, UNFOLDED_STEPS).map((step): Row => ({ steps: [step], isFolded: false }));
    if (row.steps.length > UNFOLDED_STEPS) rows.push({ steps: row.steps.slice(UNFOLDED_STEPS), isFolded: true });
    return (
      <>
        {rows.map((one, at) => (
          <RowItem key={at} row={one} {...shared} />
        ))}
      </>
    );
  }
  const here = { of: list.of, node: list.node, atNs: row.steps[0]?.timeNs };
  return (
    <li aria-current={row.steps[0] === current ? 'true' : undefined}>
      {linesOf(row, shared.isWhole).map(({ time, label, mark, text, entry }, at) => {
        const { kind = 'folded', peer = '', sentNs: atNs, message: sent } = entry ?? {};
        const follow = () =>
          nodeTrail.set([...nodeTrail.value.slice(0, -1), here, { ...here, node: peer, atNs, sent }]);
        const isLink = row.isFolded || (kind === 'in' && activity.nodes.includes(peer));
        return (
          <div key={at} data-kind={kind}>
            <span>{time}</span>
            {isLink ? (
              <button
                type="button"
                class="link"
                title={row.isFolded ? 'Show these steps' : 'Go to the step that sent it'}
                onClick={row.isFolded ? () => setOpen(true) : follow}
              >
                {label}
              </button>
            ) : (
              <b>{label}</b>
            )}
            <span>
              {mark !== '' && <mark>{mark}</mark>} {text}
            </span>
          </div>
        );
      })}
    </li>
  );
}
