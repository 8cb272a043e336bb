/** The events of nodes for which faults can wait. */
import type { NodeId } from '../targets/runtime.ts';

/** What a node can do at an event. */
export const NODE_ACTIONS = ['send', 'receive', 'write', 'sync'] as const;
/** One of `NODE_ACTIONS`. */
export type NodeAction = (typeof NODE_ACTIONS)[number];

/** A kind of event at which a fault can strike. */
export interface EventKind {
  readonly action: NodeAction;
  /** The kind of message, such as `Vote` or `PUT /kv/#`, or the name of the file. */
  readonly kind: string;
  /** In the view of a cluster: the nodes on which it has happened. */
  readonly seenOn?: readonly NodeId[];
}

/** Selects events of nodes. Without `kind` and `word`, it selects each event that is the first of its kind. */
export interface EventFilter {
  readonly actions: readonly NodeAction[];
  readonly kind?: string | undefined;
  /** A word of the kind, such as `PUT`. */
  readonly word?: string | undefined;
  readonly node?: NodeId | undefined;
  /** The number of selected events that pass first. */
  readonly skip: number;
  /** Whether the node sends and writes nothing more after the event. The caller must then kill it at the same instant. */
  readonly halts: boolean;
  /** @internal Whether other faults may wait for the same event. */
  readonly isShared?: boolean;
}

/** An event of one node. */
export interface NodeEvent extends EventKind {
  readonly node: NodeId;
  /** A wait that begins `leadMs` before this event, and lets `skip` events of this kind and node pass, finds it again. */
  readonly leadMs: number;
  readonly skip: number;
}
