/**
 * The data types of a story. `story.ts` creates it; the terminal, the report and the store's page only need these
 * types.
 */

import type { Validity } from '../../checkers/checker.ts';
import type { DiskLoss } from '../../histories/disk-record.ts';
import type { DependencyStep, TriedOrder } from '../../histories/finding.ts';
import type { Standstill } from './activity/activity.ts';

export type { DependencyStep, TriedOrder };

export interface Story {
  /** @internal For a failure of unchanged programs in the simulation: whether it replays exactly, as a sentence. */
  readonly exact?: string;
  /** `none`: the run ended before it was judged. */
  readonly verdict: Validity | 'none';
  /** One sentence: `Stale read: client 0 read 220 from key 1, but 224 had been written 18 ms earlier.` */
  readonly headline: string;
  /** What clients saw, and why a correct system cannot behave like that. */
  readonly sentences: readonly string[];
  /** The checker whose verdict the story explains. */
  readonly checker: string | undefined;
  /** The kind of the violation, such as `stale-read`. */
  readonly kind?: string;
  /** The few operations that prove the violation, in the order of their invocations. */
  readonly witness: readonly WitnessOperation[];
  /** Orders of these operations that the object could not have served. */
  readonly tried: readonly TriedOrder[];
  /** The dependencies between transactions that contradict each other. Each one begins where the last one has ended. */
  readonly dependencies?: readonly DependencyStep[];
  /** The power failure that fits the violation best. */
  readonly diskLoss?: DiskLoss;
  /** Faults, leader changes and crashes within the window, in the order of time. */
  readonly around: readonly ClusterEvent[];
  /** Set if the cluster made no progress: the last state of its nodes, and the links that were cut. */
  readonly stall?: Stall;
  /** Set if the violation is a standstill. It is that of the shrunk run, if there is one. */
  readonly standstill?: Standstill;
  /** The time around the violation. */
  readonly window: { readonly fromNs: number; readonly toNs: number } | undefined;
  readonly next: readonly NextStep[];
  /** One sentence for each file of the run that is missing or cannot be read. */
  readonly missing: readonly string[];
}

export interface WitnessOperation {
  /** The index of the invocation in the history. */
  readonly id: number;
  /** The number of a client process, or the name of a node. */
  readonly process: number | string;
  /** The node through which it was answered, if the history has it. */
  readonly node?: string;
  /** Its lines in a history file. */
  readonly lines?: readonly number[];
  readonly fromNs: number;
  /** Undefined if the operation never returned: its outcome is unknown. */
  readonly toNs: number | undefined;
  readonly text: string;
  /** This operation is the violation: the others are possible without it. */
  readonly isCulprit: boolean;
  /**
   * Set if the interval is not an operation: a client holds a lock, a node leads a term, a replica returns its final
   * value.
   */
  readonly kind?: 'holding' | 'leading' | 'replica';
  readonly key?: string;
}

export interface ClusterEvent {
  readonly timeNs: number;
  readonly text: string;
  readonly kind: 'fault' | 'leader' | 'crash';
  /** The node whose state changed. Faults have none. */
  readonly node?: string;
  /** The role that the node `gains` or `loses`, such as `leader`. In a crash and a restart the role is `up`. */
  readonly role?: string;
  readonly change?: 'gains' | 'loses';
  readonly term?: number;
}

export interface Stall {
  /** Each node at the end of the run: `candidate term=12 logLength=57`. */
  readonly nodes: readonly { readonly node: string; readonly text: string }[];
  /** The partition in or after which the last operation succeeded, and later ones. Without `toNs` it was never healed. */
  readonly cuts: readonly { readonly fromNs: number; readonly toNs?: number; readonly text: string }[];
  /** How many more partitions came before the last one of `cuts`. */
  readonly omittedCuts: number;
}

export interface NextStep {
  /** Set for the steps that a page may replace, move or leave out. */
  readonly kind?: 'replay' | 'rerun' | 'shrink' | 'debug' | 'files' | 'other-violation';
  readonly what: string;
  readonly command: string;
}
