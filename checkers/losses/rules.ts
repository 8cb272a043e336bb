/**
 * What it means that a power failure takes at most the last seconds: it sets each object back to a state that the object had
 * within the window of that failure. The operations since then are undone. Their answers were right until the failure, and
 * nobody sees their effects after it. This file contains the terms that the folder shares.
 */
import type { Operation } from '../../histories/op.ts';
import type { LinearizableOptions } from '../linearizable/index.ts';
import type { Verdict } from '../verdict.ts';

/** The times are in this order. Lists of failures are sorted by `earliestNs`. */
export interface PowerFailure {
  /** The beginning of its window. What had taken effect before must survive. */
  readonly windowNs: number;
  /** The power failed between these two times. */
  readonly earliestNs: number;
  readonly latestNs: number;
  /** Until then, nodes that kept their power may still show what is lost. */
  readonly shownUntilNs: number;
}

export const mayUndo = (failure: PowerFailure, operation: Operation, isWrite: boolean): boolean =>
  operation.returnTime >= failure.windowNs && operation.callTime <= (isWrite ? failure.latestNs : failure.shownUntilNs);

/** A guess at what each failure has undone. The checkers of the workload then verify it. */
export interface Losses {
  /** The position of its failure, by the id of an operation. */
  readonly undoneBy: ReadonlyMap<number, number>;
  /** Those of them that may also have survived. */
  readonly unsure?: ReadonlySet<number>;
  /** The number of acknowledged writes that are gone. */
  readonly lostWrites: number;
  /** These checkers need to see only what has survived, because the guess has proved the rest. */
  readonly provenFor?: readonly string[];
}

export interface Search {
  readonly failures: readonly PowerFailure[];
  readonly bounds: LinearizableOptions;
  readonly signal: AbortSignal;
}

/** The keys of an operation, as texts. */
export interface Access {
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  /** Its writes hide what the keys held before. */
  readonly overwrites?: boolean;
}

/** How the losses of one kind of data are found. The load of a workload without such rules rests before a power failure. */
export interface LossRules {
  accessOf(operation: Operation): Access;
  /** A verdict says that no losses explain the history, or that the search has given up. */
  find(operations: readonly Operation[], search: Search): Promise<Losses | Exclude<Verdict, { valid: true }>>;
}
