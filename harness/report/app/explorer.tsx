/**
 * The sections with a time axis (cluster, operations, messages), and the toolbar and keys that move and zoom the time.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { nsToSeconds, secondsToNs } from '../../core/time.ts';
import type { Operations } from '../html/operations.ts';
import { Cluster } from './cluster.tsx';
import { Diagram } from './diagram.tsx';
import { FilterBar } from './filter-bar.tsx';
import { type Page, usePage } from './page.ts';
import { Legend } from './parts.tsx';
import { SelectionPanel } from './selection-panel.tsx';
import { WitnessButton } from './story-panel.tsx';
import { holdsOf, Timeline } from './timeline.tsx';
import { AFFECTED_WORDS } from './violation-layout.ts';
import { instant } from './words.ts';

export function Explorer() {
  const page = usePage();
  const { operations } = page.run;
  const area = useRef<HTMLElement>(null);
  return (
    <section
      aria-labelledby="timeline"
      class="explorer"
      ref={area}
      onKeyDown={(event) => {
        if (event.ctrlKey || event.metaKey || event.altKey || isTyping(event.target)) return;
        if (handleKey(event.key, page)) event.preventDefault();
      }}
    >
      <h2 id="timeline">Timeline</h2>
      <Toolbar />
      <FilterBar />
      <Cluster />
      {operations === undefined ? (
        <p class="empty">There are no operations to show.</p>
      ) : (
        <Bars operations={operations} />
      )}
      {page.run.report.file === undefined && (
        <>
          <h2 id="messages">Messages</h2>
          <Diagram />
        </>
      )}
    </section>
  );
}

function Bars({ operations }: { readonly operations: Operations }) {
  const page = usePage();
  const { story, affected } = page.run.report;
  const culprits = story.witness.some(({ isCulprit }) => isCulprit);
  return (
    <>
      <Legend
        entries={[
          ['ok', 'succeeded'],
          ['fail', 'failed'],
          ['info', 'outcome unknown'],
          ['fault', 'fault'],
          ...(page.witness.size === 0 ? [] : [['witness', 'witness'] as const]),
          ...(culprits ? [['culprit', 'violation'] as const] : []),
          ...(affected === undefined ? [] : [['affected', AFFECTED_WORDS[affected.how]] as const]),
          ...(holdsOf(story).length > 0 ? [['held', 'lock held'] as const] : []),
        ]}
      />
      <Timeline operations={operations} />
      <SelectionPanel />
    </>
  );
}

/** Zooms to the selected operation if it is visible, or else to the middle. */
function zoom(factor: number, { view, selected, run: { operations } }: Page): void {
  const at = selected.value;
  const [fromNs, toNs] = at === undefined ? [] : [operations?.callNs[at], operations?.endNs[at]];
  const middle = fromNs === undefined || toNs === undefined ? undefined : nsToSeconds((fromNs + toNs) / 2);
  const isVisible = middle !== undefined && middle > view.min && middle < view.max;
  view.zoom(factor, isVisible ? middle : undefined);
}

function Toolbar() {
  const page = usePage();
  const { view, witness } = page;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the timeline gets key events only if an element has the focus
    <div class="toolbar" role="toolbar" aria-label="Visible time; see Keys and gestures" tabIndex={0} id="time">
      <WitnessButton />
      <button type="button" onClick={() => view.showAll()}>
        Whole run
      </button>
      <button type="button" onClick={() => zoom(1 / 2, page)} aria-label="Zoom in">
        +
      </button>
      <button type="button" onClick={() => zoom(2, page)} aria-label="Zoom out">
        −
      </button>
      <button type="button" onClick={() => view.pan(-1 / 2)} aria-label="Earlier">
        ◀
      </button>
      <button type="button" onClick={() => view.pan(1 / 2)} aria-label="Later">
        ▶
      </button>
      <Shown />
      <details class="help">
        <summary>Keys and gestures</summary>
        <p>
          Drag to move. Use Ctrl and the wheel, or two fingers, to zoom. Drag with Shift to zoom to a part. Double-click
          to zoom in. When this toolbar has the focus: <kbd>←</kbd> <kbd>→</kbd> move, <kbd>+</kbd> <kbd>−</kbd> zoom,{' '}
          <kbd>Home</kbd> shows the whole run, <kbd>n</kbd> <kbd>p</kbd> select the next or previous operation,{' '}
          <kbd>Esc</kbd> ends a selection
          {witness.size > 0 && (
            <>
              , <kbd>w</kbd> shows the violation
            </>
          )}
          .
        </p>
      </details>
    </div>
  );
}

function Shown() {
  const { view } = usePage();
  const [, redraw] = useState(0);
  useEffect(() => view.subscribe(() => redraw((n) => n + 1)), [view]);
  const at = (seconds: number): string => instant(secondsToNs(Math.max(0, seconds)));
  return (
    <output class="shown" data-min={view.min} data-max={view.max}>
      {at(view.min)} to {at(view.max)}
    </output>
  );
}

const isTyping = (target: EventTarget | null): boolean =>
  target instanceof HTMLElement && /^(?:INPUT|SELECT|TEXTAREA)$/.test(target.tagName);

/** Performs the action of a key. Returns false if the key has none. */
function handleKey(key: string, page: Page): boolean {
  const { view, selected, run } = page;
  const step = (by: number): void => {
    const { operations } = run;
    if (operations === undefined) return;
    const first = operations.callNs.findIndex((ns) => ns >= secondsToNs(view.min));
    const next = selected.value === undefined ? Math.max(0, first) : selected.value + by;
    const at = Math.min(Math.max(next, 0), operations.count - 1);
    selected.set(at);
    view.bringIntoSight(nsToSeconds(operations.callNs[at] ?? 0));
  };
  const keys: { readonly [key: string]: () => void } = {
    ArrowLeft: () => view.pan(-0.2),
    ArrowRight: () => view.pan(0.2),
    '+': () => zoom(1 / 1.5, page),
    '=': () => zoom(1 / 1.5, page),
    '-': () => zoom(1.5, page),
    Home: () => view.showAll(),
    w: () => page.showWitness?.(),
    n: () => step(1),
    p: () => step(-1),
  };
  const act = Object.hasOwn(keys, key) ? keys[key] : undefined;
  act?.();
  return act !== undefined;
}
