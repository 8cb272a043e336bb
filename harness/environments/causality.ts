/**
 * The record of what caused what in a simulated run. Each event is one turn of a node or a client: what woke it up,
 * which earlier event caused that, and what it did. Following `cause` backwards gives the chain that led to an event.
 */

import type { DiskRecord, LostChange } from '../../histories/disk-record.ts';
import type { InvariantStatement, NodeId } from '../../targets/runtime.ts';
import type { NodeStatus, Violation } from '../../targets/target.ts';
import type { Json } from '../core/json.ts';

export interface CausalEvent {
  /** Events are counted from 0, in the order in which they happen. */
  readonly id: number;
  readonly timeNs: number;
  /** A node, or a client such as `c0`. */
  readonly host: NodeId;
  readonly trigger: Trigger;
  /** The event that sent the message, set the timer, began the sync or scheduled the callback. */
  readonly cause: number | undefined;
  /** The event before it on the same host. The two copies of a traitor are two hosts. */
  readonly previous: number | undefined;
  /** The numbers of the messages that it sent. */
  readonly sent: readonly number[];
  /** What a program wrote to its files. */
  readonly writes: readonly FileWrite[];
  /** @internal The files whose syncs it began. Those of services have no name. */
  readonly syncs?: readonly (string | undefined)[];
  /** @internal Why the sync that woke it up has failed. */
  readonly syncError?: string;
  /** @internal What a program passed to `Runtime.invariant`. */
  readonly statements?: readonly InvariantStatement[];
  /** @internal The error that ended its process. */
  readonly error?: string;
  /** What a program passed to `Runtime.log`. */
  readonly logs: readonly LogEntry[];
  /**
   * A Node.js process has one alarm for all its timers, so the trigger says only how long it slept. This is the delay of the
   * timer that the program has set, in the event of the alarm or in a callback of it. 0 if no timer ran.
   */
  readonly timerMs?: number | undefined;
  /** The status of a running node after the event. */
  readonly status?: NodeStatus | undefined;
  /** Set if an invariant was broken for the first time after this event. */
  readonly violation?: Violation | undefined;
  /** @internal All invariants that the event broke. `violation` is the first one. */
  readonly violations?: readonly Violation[];
}

export type Trigger =
  | { readonly kind: 'message'; readonly message: number }
  | { readonly kind: 'timer'; readonly ms: number; readonly name?: string | undefined }
  /** `file` is missing for the files of services. */
  | { readonly kind: 'sync'; readonly file?: string | undefined }
  /** The next turn of a process of a service, or of its client. */
  | { readonly kind: 'callback' }
  | { readonly kind: 'start' }
  /** The process has ended or the power has failed. `lostWrites` were not synced, and are gone in whole or in part. */
  | {
      readonly kind: 'crash';
      readonly lostWrites: number;
      readonly lost?: readonly LostChange[];
      /** @internal */
      readonly record?: Omit<DiskRecord, 'node'> | undefined;
    }
  /** The host acted without an event of its own, for example because the runner gave a client an operation. */
  | { readonly kind: 'call' };

export type { LostChange };

export interface FileWrite {
  readonly file: string;
  readonly bytes: Uint8Array;
  /** Set in place of the bytes for unchanged programs. */
  readonly place?: { readonly position: number; readonly size: number };
}

export interface LogEntry {
  readonly event: string;
  readonly detail?: { readonly [name: string]: Json | undefined } | undefined;
}
