/**
 * What a fault leaves open in the real world, such as the event that a resumed process handles first. This file has only
 * the data. The simulation makes the choices (sim/choices.ts), and a reproduction lists those that its failure needs.
 */
import type { NodeId } from '../../targets/runtime.ts';

/**
 * - `pause-before-send`: what the last step of the host has sent leaves only at the resume. Without a choice, it has left.
 * - `resume`: the paused host handles the events of `sources` first. Without a choice, it begins with the oldest event.
 * - `retransmission`: the host gets the messages of `sources` that a partition has dropped. Without a choice, they are lost.
 * - `clock-jump`: the wall clock jumps right after the host has read it. Without a choice, it jumps between two steps.
 */
export const CHOICE_KINDS = ['pause-before-send', 'resume', 'retransmission', 'clock-jump'] as const;

/** What happens at one pause, resume, healing or jump of a clock. */
export interface Choice {
  /** It applies once, at the first occasion from this time on. */
  readonly afterMs: number;
  readonly kind: (typeof CHOICE_KINDS)[number];
  /** A node, or a client such as `c0`. */
  readonly host: NodeId;
  /** In their order: the names of senders, and for a resume also `(timers)` and `(disk)`. */
  readonly sources: readonly string[];
}

/** No host can have these names. */
export const [TIMERS, DISK] = ['(timers)', '(disk)'] as const;

/** A choice at the occasion to which it has applied. */
export interface MadeChoice {
  readonly choice: Choice;
  readonly timeNs: number;
  /** The sources that had something waiting, the oldest first. */
  readonly waiting: readonly string[];
}
