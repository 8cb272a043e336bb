/**
 * The first screen of the report of a failure whose cause is known: the cause, a diagram of the smallest run that fails,
 * and its steps, which can be played. The whole run is one click away.
 */
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { sinceFirstStart } from '../../../histories/states.ts';
import { msToNs } from '../../core/time.ts';
import type { Contact, PictureMessage } from '../../explain/cause/picture.ts';
import type { Report, ReportedCause } from '../html/data.ts';
import { stepTime } from '../step-text.ts';
import { Diagram, messageLines, RowNames, sheetOf } from './cause-diagram.tsx';
import { type Layout, layoutOf, newerLeaderAt, stateText, violationAmong } from './cause-layout.ts';
import { headingsOf } from './cause-words.ts';
import { DiskFigure } from './disk-figure.tsx';
import { InterleavingTable } from './interleaving-table.tsx';
import { MessagePanel } from './message-panel.tsx';
import { NodeButton } from './node-panel.tsx';
import { goTo, usePage, usePalette } from './page.ts';
import { Command, ListLink, SchemeButton } from './parts.tsx';
import { savePicture } from './save-picture.tsx';
import { StateLegend, signsOf } from './state-legend.tsx';
import { useObservable } from './store.ts';
import { Stalled } from './story-lists.tsx';
import { ThreadFigure } from './thread-figure.tsx';
import { replayOf } from './verdicts-panel.tsx';
import { RecordedViolation, ViolationFigure } from './violation-figure.tsx';
import { count, lengthOf, number } from './words.ts';

interface CausePageProps {
  readonly report: Report;
  readonly cause: ReportedCause;
}

export function CausePage({ report, cause }: CausePageProps) {
  const { steps, interleaving } = cause;
  const page = usePage();
  const within = (wanted: number): number => Math.min(steps.length, Math.max(1, wanted));
  const step = within(useObservable(page.step) ?? steps.length);
  const setStep = (wanted: number): void => page.step.set(within(wanted));
  const go = (by: number): void => setStep(within(page.step.value ?? steps.length) + by);
  useArrowKeys(go);
  const { standstill } = report.story;
  const { kind, title, symptom } = headingsOf(cause);
  const looks = report.story.next.filter(({ kind }) => kind === 'debug' || (kind === 'files' && cause.diskLoss));
  // Statements show a race better than the requests that sent them, so they come first.
  const hasStatements = interleaving?.actions.some(({ statement }) => statement !== undefined) === true;
  const violation = <Violation report={report} cause={cause} />;
  // Only the finding of the same run fits the steps. For a rule, it has the rows that were found.
  const details = hasStatements && cause.symptom === report.story.headline ? report.story.sentences.slice(0, 2) : [];
  const others = report.verdicts.filter(
    ({ checker, valid }) =>
      interleaving?.episodeMs !== undefined && valid === false && checker !== report.story.checker,
  );
  return (
    <>
      <header>
        <ListLink />
        <div class="title">
          <h1 id="cause">
            <span class="verdict invalid">{kind}</span> {title}
          </h1>
          <SchemeButton scheme={page.scheme} />
        </div>
        <p>
          {symptom !== undefined && `${symptom} `}
          {details.join(' ')}{' '}
          {cause.rule !== undefined && <span class="muted">Rule of the planted bug: {cause.rule}</span>}
        </p>
        {cause.diskLoss && (
          <p>
            <strong>{cause.diskLoss.sentences[0]}</strong> {cause.diskLoss.sentences.slice(1).join(' ')}
          </p>
        )}
        {report.story.exact !== undefined && <p class="muted">{report.story.exact}</p>}
        {others.map(({ checker, because }) => (
          <p key={checker} class="muted">
            Also found, as {checker}: {because}
          </p>
        ))}
      </header>
      <main class="cause">
        <div class="toolbar">
          <Player step={step} last={steps.length} onStep={setStep} />
          <button type="button" disabled={step === 1} onClick={() => go(-1)}>
            ◀ Step
          </button>
          <button type="button" disabled={step === steps.length} onClick={() => go(1)}>
            Step ▶
          </button>
          <span class="muted size">{sizeText(cause, report)}</span>
          <button type="button" onClick={() => goTo(page, 'whole')}>
            Whole run
          </button>
          <SaveButtons report={report} cause={cause} />
        </div>
        {interleaving !== undefined && !hasStatements && violation}
        {interleaving !== undefined && <InterleavingTable interleaving={interleaving} />}
        <ThreadFigure thread={cause.thread} />
        <div class="story">
          <div>
            {(interleaving === undefined || hasStatements) && violation}
            <DiskFigure loss={cause.diskLoss} />
            {hasEvents(cause) && <ScrolledDiagram cause={cause} step={step} />}
          </div>
          <Steps cause={cause} step={step} onStep={setStep} />
        </div>
        <Nodes cause={cause} step={step} />
        {standstill !== undefined && <Stalled standstill={standstill} />}
        <Command line={replayOf(report)} what="the command that replays the run" label="Copy command" />
        {looks.map(({ what, command }) => (
          <div key={what}>
            <p class="muted">{what}:</p>
            <Command line={command} what="the command" label="Copy command" />
          </div>
        ))}
      </main>
    </>
  );
}

/** Without a message, a fault or a change of a node, the diagram would be empty lanes. */
const hasEvents = ({ picture: { messages, faults, states, nodes } }: ReportedCause): boolean =>
  messages.length + faults.length > 0 || sinceFirstStart(states).length > nodes.length;

/** The smallest run has other clients and values than the recorded one, so it has its own picture. */
function Violation({ report, cause: { picture, smallest } }: Pick<CausePageProps, 'report' | 'cause'>) {
  const shown = useMemo(() => picture.violation && { ...picture.violation, faults: picture.faults }, [picture]);
  if (smallest === undefined) return <RecordedViolation />;
  const title = 'In the whole run.';
  if (shown === undefined) return <RecordedViolation title={title} />;
  return (
    <>
      <ViolationFigure shown={shown} />
      {(report.affected?.ids.length ?? 0) > 1 && <RecordedViolation title={title} isSizeOnly />}
    </>
  );
}

function sizeText({ smallest, isReplayed, isRecorded, isSeeded }: ReportedCause, { operations }: Report): string {
  if (smallest === undefined) return `${isSeeded ? 'Unchanged programs' : 'Real processes'}: one recorded run`;
  const faults = smallest.faults === undefined ? '' : `, and ${count(smallest.faults, 'faults')}`;
  const part = `${number(smallest.operations)} of ${count(operations?.count ?? 0, 'operations')}`;
  return `${isReplayed ? 'One replay' : isRecorded ? 'One episode' : 'Shrunk run'}: ${part}${faults}`;
}

/** The left and right arrow keys go from step to step, also if nothing has the focus. */
function useArrowKeys(go: (by: number) => void): void {
  useEffect(() => {
    const pressed = ({ key, altKey, ctrlKey, metaKey, shiftKey }: KeyboardEvent): void => {
      if (altKey || ctrlKey || metaKey || shiftKey) return;
      if (key === 'ArrowLeft') go(-1);
      if (key === 'ArrowRight') go(1);
    };
    addEventListener('keydown', pressed);
    return () => removeEventListener('keydown', pressed);
  });
}

const STEP_MS = 1_800;

interface PlayerProps {
  readonly step: number;
  readonly last: number;
  onStep(step: number): void;
}

function Player({ step, last, onStep }: PlayerProps) {
  const [isPlaying, setPlaying] = useState(false);
  useEffect(() => {
    if (!isPlaying) return undefined;
    const timer = setTimeout(() => (step < last ? onStep(step + 1) : setPlaying(false)), STEP_MS);
    return () => clearTimeout(timer);
  }, [isPlaying, step, last, onStep]);
  const toggle = (): void => {
    if (!isPlaying && step === last) onStep(1);
    setPlaying(!isPlaying);
  };
  return (
    <button type="button" class="primary" onClick={toggle}>
      {isPlaying ? '❚❚ Pause' : '▶ Play'}
    </button>
  );
}

function SaveButtons({ report, cause }: Pick<CausePageProps, 'report' | 'cause'>) {
  const save = (format: 'png' | 'svg'): void => {
    void savePicture({ cause, replay: replayOf(report), name: report.run.replaceAll('/', '-') }, format);
  };
  return (
    <>
      <button type="button" onClick={() => save('png')}>
        Save picture
      </button>
      <button type="button" onClick={() => save('svg')} aria-label="Save picture as SVG">
        SVG
      </button>
    </>
  );
}

function ScrolledDiagram({ cause, step }: { readonly cause: ReportedCause; readonly step: number }) {
  const { tip, nodeTrail, message, step: currentStep } = usePage();
  const { messages } = cause.picture;
  const selected = messages[useObservable(message) ?? -1];
  const colours = usePalette();
  const [whole, frame] = [useRef<HTMLDivElement>(null), useRef<HTMLElement>(null)];
  const [left, setLeft] = useState(0);
  const available = useWidth(whole);
  const layout = useMemo(() => layoutOf(cause, sheetOf(available)), [cause, available]);
  useLayoutEffect(() => setLeft(scrollTo(frame.current, layout, step)), [layout, step]);
  const { width, height, namesWidth, room } = layout;
  const sight = { left, right: left + room };
  const select = (one: PictureMessage | undefined): void => {
    if (one === undefined) return;
    message.set(messages.indexOf(one));
    currentStep.set(one.step);
  };
  const selectNext = (by: number): void => {
    const now = message.value;
    select(now === undefined || now >= messages.length ? messages.at(by > 0 ? 0 : -1) : messages[now + by]);
  };
  return (
    <div class="diagram" ref={whole}>
      <svg width={namesWidth} height={height} aria-hidden="true">
        <RowNames
          layout={layout}
          colours={colours}
          nodes={cause.picture.nodes}
          onNode={(node) => nodeTrail.set([{ of: 'cause', node }])}
        />
      </svg>
      <section
        ref={frame}
        // biome-ignore lint/a11y/noNoninteractiveTabindex: a diagram that scrolls sideways must be reachable by keys
        tabIndex={0}
        aria-label="Diagram of the messages"
        onScroll={({ currentTarget }) => setLeft(currentTarget.scrollLeft)}
      >
        <svg width={width} height={height} role="img" aria-label={`${cause.cause} The steps are listed beside it.`}>
          <Diagram
            layout={layout}
            colours={colours}
            step={step}
            sight={sight}
            selected={selected}
            onSelect={select}
            onHover={(shown) => tip.set(shown)}
          />
        </svg>
      </section>
      <StateLegend shown={signsOf(layout)} />
      {messages.length > 0 && (
        <MessagePanel lines={selected && messageLines({ ...selected, content: undefined })} onStep={selectNext}>
          {selected?.content !== undefined && <pre>{selected.content}</pre>}
        </MessagePanel>
      )}
    </div>
  );
}

/** Returns how far the diagram is scrolled then. */
function scrollTo(frame: HTMLElement | null, { marks, room }: Layout, step: number): number {
  if (frame !== null) frame.scrollLeft = (marks[step - 1]?.x ?? 0) - 0.6 * room;
  return frame?.scrollLeft ?? 0;
}

const FIRST_WIDTH = 800;

function useWidth(element: { readonly current: HTMLElement | null }): number {
  const [width, setWidth] = useState(FIRST_WIDTH);
  useLayoutEffect(() => {
    const { current } = element;
    if (current === null) return undefined;
    setWidth(current.clientWidth);
    const resized = new ResizeObserver(() => setWidth(current.clientWidth));
    resized.observe(current);
    return () => resized.disconnect();
  }, [element]);
  return width;
}

interface AtStep {
  readonly cause: ReportedCause;
  readonly step: number;
}

function Steps({ cause: { steps, picture }, step, onStep }: AtStep & Pick<PlayerProps, 'onStep'>) {
  const violation = violationAmong(steps);
  const { nodeTrail } = usePage();
  const open = (at: number): void => {
    const { timeMs = 0, node: own, nodes = [] } = steps[at] ?? {};
    // A fault has no node, and is in the list of each one.
    const node = [own, ...nodes, nodeTrail.value.at(-1)?.node, ...picture.nodes].find(
      (one) => one && picture.nodes.includes(one),
    );
    // The step of an operation begins at its client, before the node gets it.
    const request = picture.messages.find(
      ({ step, from, to }) => step === at + 1 && to === node && !picture.nodes.includes(from),
    );
    onStep(at + 1);
    if (node !== undefined) nodeTrail.set([{ of: 'cause', node, atNs: request?.arrivedNs ?? msToNs(timeMs) }]);
  };
  return (
    <ol class="steps" aria-label="Steps that led to the failure">
      {steps.map(({ timeMs, untilMs, text, detail = text, isNeeded }, at) => (
        <li key={`${timeMs} ${text}`} class={at + 1 === violation ? 'bad' : ''}>
          <button type="button" aria-current={at + 1 === step ? 'step' : undefined} onClick={() => open(at)}>
            <b>{at + 1}</b>
            <span>
              {at + 1 === step ? detail : text}{' '}
              <small>
                {stepTime({ timeMs, untilMs })} s{isNeeded && ', needed'}
              </small>
            </span>
          </button>
        </li>
      ))}
    </ol>
  );
}

/** The state of each node at the current step, and when it last heard from another one. */
function Nodes({ cause: { picture, steps, smallest, interleaving }, step }: AtStep) {
  const knowsContacts = smallest !== undefined && interleaving?.episodeMs === undefined;
  const timeNs = msToNs(steps[step - 1]?.timeMs ?? 0);
  return (
    <ul class="nodes" aria-label={`Nodes at step ${step}`}>
      {picture.nodes.map((node) => {
        const state = sinceFirstStart(picture.states).findLast((one) => one.node === node && one.time <= timeNs);
        const isOutdated = state !== undefined && newerLeaderAt(state, picture.states) <= timeNs;
        const contact = picture.contacts.find((one) => one.step === step && one.node === node);
        return (
          <li key={node} class={isOutdated ? 'outdated' : ''}>
            <strong>
              <NodeButton of="cause" node={node} atNs={step === steps.length ? undefined : timeNs} />
            </strong>{' '}
            {state === undefined ? 'not started' : stateText(state)}
            {isOutdated && <em> (outdated: there is a newer one)</em>}
            {picture.nodes.length > 1 && knowsContacts && <p class="muted">{contactText(contact, timeNs)}</p>}
          </li>
        );
      })}
    </ul>
  );
}

function contactText(contact: Contact | undefined, timeNs: number): string {
  if (contact === undefined) return 'It has not heard from another node.';
  const { from, atNs } = contact;
  return atNs >= timeNs ? `It hears from ${from}.` : `It last heard from ${from} ${lengthOf(atNs, timeNs)} before.`;
}
