/** The events of nodes for which faults can wait. */
import type { NodeId } from '../../targets/runtime.ts';
import { isKind, selectsKind } from '../decisions/parameters.ts';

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
  /** @internal Whether a power failure follows. A real node then runs on for a moment, in which no sync ends. */
  readonly cutsPower?: boolean;
  /** @internal Without `kind` and `word`, it selects all kinds, and not only new ones. */
  readonly isOfAnyKind?: boolean;
}

/** @internal What a power failure of a node could undo. */
export interface Unsynced {
  readonly data: boolean;
  readonly names: boolean;
}

/** @internal How a node is stopped at an event. `cutsPower` is as in `EventFilter`, and `crash` must kill the node. */
export interface Halt {
  readonly cutsPower: boolean;
  crash(): void;
}

/** @internal Sees each write, sync and send before the node goes on, and may halt it there. */
export type Interceptor = (event: NodeEvent, unsynced: Unsynced) => Halt | undefined;

/** @internal How `crash:first-start` can end a node. */
export type FirstStartFault = 'power' | 'torn' | 'last-write' | 'lose-names' | 'reorder' | 'kill';

/** An event of one node. */
export interface NodeEvent extends EventKind {
  readonly node: NodeId;
  /** A wait that begins `leadMs` before this event, and lets `skip` events of this kind and node pass, finds it again. */
  readonly leadMs: number;
  readonly skip: number;
}

/** With more kinds, some of them contain data, such as a key. Faults would wait in vain for those. */
export const MAX_KINDS = 200;

/** Whether the filter selects this kind, whatever the action and the node are. */
export const matchesKind = (filter: EventFilter, kind: string, isFirst: boolean): boolean =>
  (filter.kind ?? filter.word) === undefined
    ? isFirst || filter.isOfAnyKind === true
    : isKind(filter.kind ?? kind, kind) && selectsKind(filter.word, kind);

/** Faults that wait for a new kind would pile up, and then hit every new kind. Only the latest one stays. */
export const replaces = (a: EventFilter, b: EventFilter): boolean =>
  (a.kind ?? b.kind) === undefined && a.word === b.word && a.node === b.node && a.actions.join() === b.actions.join();

/** The kinds for which no fault waits. */
export function unawaited(
  kinds: readonly EventKind[],
  waiters: Iterable<{ readonly filter: EventFilter }>,
): EventKind[] {
  const all = [...waiters];
  return kinds.filter(
    ({ action, kind }) => !all.some(({ filter }) => filter.kind === kind && filter.actions.includes(action)),
  );
}
