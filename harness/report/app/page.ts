/** The state that all parts of the report share: the run, the reader's place in it, and the tooltip. */
import { createContext } from 'preact';
import { useContext, useMemo } from 'preact/hooks';
import { msToNs, nsToSeconds } from '../../core/time.ts';
import type { Report } from '../html/data.ts';
import { OperationList, type Run, readRun } from './data.ts';
import { EVERYTHING, type Filter } from './filters.ts';
import type { NodePlace } from './node-source.ts';
import type { Tip } from './parts.tsx';
import { Observable, useObservable, usePromise } from './store.ts';
import { type Palette, palette, type Scheme, schemeOfPage } from './theme.ts';

export interface Page {
  readonly run: Run;
  /** The ids of the headings that the reader can go to, from the top. The report opens at the first one. */
  readonly sections: readonly [string, ...string[]];
  /** `cause` is the first screen, and all others are in the whole run. If `isAsked`, the page scrolls there. */
  readonly section: Observable<{ readonly id: string; readonly isAsked: boolean }>;
  /** The step of the cause, from 1. Default: the last one. */
  readonly step: Observable<number | undefined>;
  /** The number of a message in the whole run, or its index in the picture of the cause. */
  readonly message: Observable<number | undefined>;
  readonly view: TimeWindow;
  readonly scheme: Observable<Scheme>;
  /** The index of an operation in the columns. */
  readonly selected: Observable<number | undefined>;
  readonly tip: Observable<Tip | undefined>;
  /** The list of a node that is open, after those that led to it. */
  readonly nodeTrail: Observable<readonly NodePlace[]>;
  /** What the plots show. */
  readonly filter: Observable<Filter>;
  /** The log uses only the node and the text. */
  readonly logFilter: Observable<Filter>;
  /** The witness: indexes of operations in the columns, and whether each one is the violation. */
  readonly witness: ReadonlyMap<number, boolean>;
  /** The operations that the violation affects, such as lost writes: indexes in the columns. */
  readonly affected: ReadonlySet<number>;
  /** Shows the time around the violation. Undefined if the run has none. */
  showWitness?(): void;
}

const Context = createContext<Page | undefined>(undefined);
export const PageProvider = Context.Provider;

export function usePage(): Page {
  const page = useContext(Context);
  if (page === undefined) throw new Error('usePage needs a PageProvider');
  return page;
}

/** The message and the list of a node belong to the run of their view. */
export function goTo({ section, message, nodeTrail }: Page, id: string): void {
  if ((id === 'cause') !== (section.value.id === 'cause')) {
    message.set(undefined);
    nodeTrail.set([]);
  }
  section.set({ id, isAsked: true });
}

/** The sections of the whole run that this report has, with their names. */
export const partsOf = ({ file }: Report): readonly (readonly [id: string, name: string])[] =>
  [
    ...['Story', 'Timeline'],
    ...(file === undefined ? ['Messages', 'Log'] : []),
    ...(file?.hasClock === false ? [] : ['Charts']),
    'Checkers',
    ...(file === undefined ? ['Plan'] : []),
  ].map((name) => [name.toLowerCase(), name]);

/** The colours of the current scheme. */
export const usePalette = (): Palette => useMemo(palette, [useObservable(usePage().scheme)]);

/** The operations with their values; undefined until these are decoded. */
export function useOperationList(): OperationList | undefined {
  const { run } = usePage();
  const make = useMemo(() => () => OperationList.of(run), [run]);
  return usePromise(make);
}

export async function readPage(): Promise<Page> {
  const run = await readRun();
  const { report, operations } = run;
  const view = new TimeWindow(nsToSeconds(report.endNs), nsToSeconds(report.file?.startNs ?? 0));
  const { window, witness } = report.story;
  const byId = new Map<number, boolean>();
  // A held lock has the id of the operation that acquired it, so two entries of the witness can have the same id.
  for (const { id, isCulprit } of witness) byId.set(id, isCulprit || byId.get(id) === true);
  const marked = new Map<number, boolean>();
  const [affectedIds, affected] = [new Set(report.affected?.ids), new Set<number>()];
  operations?.id.forEach((id, index) => {
    if (affectedIds.has(id)) affected.add(index);
    const isCulprit = byId.get(id);
    if (isCulprit !== undefined) marked.set(index, isCulprit);
  });
  const whole = ['whole', ...partsOf(report).map(([id]) => id)] as const;
  const sections = report.cause === undefined ? whole : (['cause', ...whole] as const);
  const shared = {
    run,
    sections,
    section: new Observable<Page['section']['value']>({ id: sections[0], isAsked: false }),
    step: new Observable<number | undefined>(undefined),
    message: new Observable<number | undefined>(undefined),
    view,
    scheme: schemeOfPage(),
    selected: new Observable<number | undefined>(undefined),
    tip: new Observable<Tip | undefined>(undefined),
    nodeTrail: new Observable<readonly NodePlace[]>([]),
    filter: new Observable<Filter>(EVERYTHING),
    logFilter: new Observable<Filter>(EVERYTHING),
    witness: marked,
    affected,
  };
  if (window === undefined) return shared;
  return {
    ...shared,
    showWitness() {
      const margin = Math.max(0.15 * (window.toNs - window.fromNs), msToNs(1));
      view.show(nsToSeconds(window.fromNs - margin), nsToSeconds(window.toNs + margin));
    },
  };
}

/**
 * The time that all plots show, in seconds. Listeners are called once per animation frame, so that many pointer events
 * cause only one redraw.
 */
export class TimeWindow {
  /** The limits: the whole run, with a small margin. */
  readonly first: number;
  readonly last: number;
  #min: number;
  #max: number;
  readonly #listeners = new Set<() => void>();
  #isDue = false;

  constructor(endSeconds: number, startSeconds = 0) {
    const margin = 0.01 * (endSeconds - startSeconds);
    this.first = startSeconds - margin;
    this.last = endSeconds + margin;
    this.#min = this.first;
    this.#max = this.last;
  }

  get min(): number {
    return this.#min;
  }

  get max(): number {
    return this.#max;
  }

  show(min: number, max: number): void {
    const span = Math.min(Math.max(max - min, NARROWEST_SECONDS), this.last - this.first);
    const middle = (min + max) / 2;
    this.#min = Math.min(Math.max(middle - span / 2, this.first), this.last - span);
    this.#max = this.#min + span;
    if (this.#isDue) return;
    this.#isDue = true;
    requestAnimationFrame(() => {
      this.#isDue = false;
      for (const listener of this.#listeners) listener();
    });
  }

  showAll(): void {
    this.show(this.first, this.last);
  }

  /** Moves this instant to the middle, unless it is visible. */
  bringIntoSight(seconds: number): void {
    const half = (this.#max - this.#min) / 2;
    if (seconds < this.#min || seconds > this.#max) this.show(seconds - half, seconds + half);
  }

  /** Multiplies the length by `factor`. The instant `at` keeps its place on the screen. */
  zoom(factor: number, at = (this.#min + this.#max) / 2): void {
    this.show(at - (at - this.#min) * factor, at + (this.#max - at) * factor);
  }

  /** Moves by this share of the visible time; negative values move to earlier times. */
  pan(share: number): void {
    const by = share * (this.#max - this.#min);
    this.show(this.#min + by, this.#max + by);
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

const NARROWEST_SECONDS = 1e-5;
