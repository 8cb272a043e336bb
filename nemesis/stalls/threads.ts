/** What the simulation offers to stall single threads of unchanged programs. */
import type { NodeId } from '../../targets/runtime.ts';

/** In the order of the native layer. */
export const PLACE_KINDS = ['wall clock', 'monotonic clock', 'wake-up', 'call', 'lock'] as const;
export type PlaceKind = (typeof PLACE_KINDS)[number];

/** From the first number on, places are locks, channel operations and atomic instructions. Below it, four kinds take turns. */
export const LOCK_PLACES = { first: 2 ** 30, last: 2 ** 39 } as const;

/** A place is a step of a thread, with its callers. Its number holds for all nodes and runs of one build. */
export const kindOfPlace = (place: number): PlaceKind =>
  place >= LOCK_PLACES.first ? 'lock' : (PLACE_KINDS[place % PLACE_KINDS.indexOf('lock')] ?? 'call');

/** What a watch needs for these places, or for all if the list is empty. */
export const kindsFor = (places: readonly number[]): readonly PlaceKind[] =>
  PLACE_KINDS.filter((kind) => places.length === 0 || places.some((place) => kindOfPlace(place) === kind));

export const onlyOf = (places: readonly number[]): number | undefined => (places.length === 1 ? places[0] : undefined);

/** The numbers of the places that threads have passed while they were watched, and of those that had a stall. They ascend. */
export type Places = { readonly reached: readonly number[]; readonly tried: readonly number[] };

/** The programs and libraries that have run while locks were watched, by the names of their files. */
export type Breakpoints = {
  /** Those whose locks had breakpoints. */
  readonly files: readonly string[];
  /** Those without breakpoints, each with a clause that says why. */
  readonly missed: readonly { readonly file: string; readonly because: string }[];
};

/** For "Not tried". */
export const missedClauses = (missed: Breakpoints['missed']): readonly string[] =>
  [...Map.groupBy(missed, ({ because }) => because)].map(
    ([because, all]) =>
      `stalls at the locks and atomic instructions of ${all.map(({ file }) => file).join(', ')}, because ${because}`,
  );

export interface Passage {
  readonly node: NodeId;
  readonly place: number;
  /** Stops the thread right here, until it is released. */
  stall(): StalledThread;
}

export interface StalledThread {
  /** Counts the stalls of the run, from 1. */
  readonly stall: number;
  /** Such as `before fsync(/data/log)`. */
  readonly where: string;
}

export type Stall = StalledThread & Pick<Passage, 'node' | 'place'>;

export interface PlaceWatch {
  readonly nodes: readonly NodeId[];
  readonly kinds: readonly PlaceKind[];
  /** The nodes report no other place then, which saves their breakpoints. */
  readonly onlyPlace: number | undefined;
  /** Returns the milliseconds for which this node need not report this place again. */
  passed(passage: Passage): number;
}

export interface ThreadFaults {
  readonly places: Places;
  /** Replaces the previous watch. Undefined ends it. */
  watch(watch: PlaceWatch | undefined): void;
  /** Lets the stalled threads resume. */
  release(): void;
}
