/** What the simulation offers to stall single threads of unchanged programs. */
import type { NodeId } from '../../targets/runtime.ts';

/** In the order of the native layer. */
export const PLACE_KINDS = ['wall clock', 'monotonic clock', 'wake-up', 'call'] as const;
export type PlaceKind = (typeof PLACE_KINDS)[number];

/** A place is a call or a look at the clock, with its callers. Its number holds for all nodes and runs of one build. */
export const kindOfPlace = (place: number): PlaceKind => PLACE_KINDS[place % PLACE_KINDS.length] ?? 'call';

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

export interface PlaceWatch {
  readonly nodes: readonly NodeId[];
  readonly kinds: readonly PlaceKind[];
  /** Returns the milliseconds for which this node need not report this place again. */
  passed(passage: Passage): number;
}

export interface ThreadFaults {
  /** Replaces the previous watch. Undefined ends it. */
  watch(watch: PlaceWatch | undefined): void;
  /** Lets the stalled threads resume. */
  release(): void;
}
