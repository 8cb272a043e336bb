/**
 * What the simulation shows to a nemesis that reacts to the nodes: their steps, messages and timers. Kinds and roles are
 * labels that such a nemesis compares, and never reads.
 */
import type { NodeId } from '../../targets/runtime.ts';
import type { NodeEvent } from './node-event.ts';

/** What a node did with one message, timer or finished sync, or at its start. */
export interface NodeStep {
  readonly node: NodeId;
  /** The kind of the message that it received, or `timer`, `sync` or `start`. */
  readonly cause: string;
  /** The sender of that message. */
  readonly from: NodeId | undefined;
  readonly role: string;
  readonly term: number | undefined;
  readonly members: readonly NodeId[] | undefined;
  readonly isPrimary: boolean;
  /** Whether its role or term differs from that after its previous step. True after a start. */
  readonly hasChanged: boolean;
  /** Whether the log that it reports has become shorter. */
  readonly hasTruncated: boolean;
  readonly logLength: number;
  readonly hasUnsyncedWrites: boolean;
  readonly sent: readonly { readonly to: NodeId; readonly kind: string }[];
  /** Its first send or write, or else its reception. A reproduction finds the step by this event. */
  readonly event: NodeEvent | undefined;
}

export interface PendingTimer {
  readonly host: NodeId;
  /** The delay with which it was set. */
  readonly ms: number;
  readonly leftMs: number;
}

export interface SentMessage {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly kind: string;
  /** Whether a partition drops it. */
  readonly isCut: boolean;
}

/** Makes a copy of a message arrive after this time. */
export type Repeat = (afterMs: number) => void;

/** Decides on the fates of messages from the steps before them. */
export interface MessageAim {
  /** How much later the message arrives; 0 for most. */
  delayMs(message: SentMessage): number;
  /** Called for each message that may arrive twice. Left out if no copies are wanted, which saves copying the bytes. */
  readonly keep: ((message: SentMessage, repeat: Repeat) => void) | undefined;
  stepped(step: NodeStep): void;
}

/** The nodes of a simulated protocol, as such a nemesis sees them. */
export interface Steps {
  readonly nodes: readonly NodeId[];
  nowMs(): number;
  /** Calls `stepped` after each step of a node, at the same instant. Returns a function that ends this. */
  watch(stepped: (step: NodeStep) => void): () => void;
  /** The timers of nodes and clients, the earliest first. */
  timers(): readonly PendingTimer[];
}
