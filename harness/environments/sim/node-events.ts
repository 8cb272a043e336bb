/**
 * Watches what nodes send, receive, write and sync, learns the kinds of these events, and tells faults when their event
 * has happened. It does nothing until the first fault waits.
 */

import {
  type Interceptor,
  MAX_KINDS,
  matchesKind,
  replaces,
  type Unsynced,
  unawaited,
} from '../../../nemesis/aiming/node-event.ts';
import type { EventFaults, EventFilter, EventKind, NodeAction, NodeEvent } from '../../../nemesis/faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { NS_PER_MS } from '../../core/time.ts';
import { fileKind, type MessageKindOf } from './message-kind.ts';
import { NodeSteps, type StepOptions } from './node-steps.ts';
import { scheduleForHarness } from './scheduler.ts';

/** A reproduction begins to wait at most this long before the recorded time of an event. */
const MAX_LEAD_NS = 50 * NS_PER_MS;

interface WatchedHost {
  readonly id: NodeId;
  readonly paused: boolean;
  readonly disk: { readonly unsynced: Unsynced };
  readonly incarnation: { readonly retired: boolean; halt(): void } | undefined;
}

interface Waiter {
  readonly filter: EventFilter;
  readonly happened: (event: NodeEvent) => void;
  toSkip: number;
  hasHappened: boolean;
}

/** The latest events of one kind on one node. */
interface Latest {
  timeNs: number;
  /** The number of earlier ones at the same instant, and the last instant before it. */
  simultaneous: number;
  beforeNs: number;
}

interface Options extends StepOptions {
  readonly kindOf: MessageKindOf;
  /** Hosts of the harness, whose messages do not count. */
  readonly hidden: ReadonlySet<NodeId>;
}

export class NodeEvents implements EventFaults {
  /** Callers check this first, so that other runs pay nothing. */
  isWatching = false;
  readonly steps: NodeSteps;
  readonly #options: Options;
  readonly #kinds: (EventKind & { readonly seenOn: NodeId[] })[] = [];
  /** By action, kind and node. A joined key would have to be built and hashed for each event. */
  readonly #latest = new Map<NodeAction, Map<string, Map<NodeId, Latest>>>();
  readonly #waiters = new Set<Waiter>();
  readonly #interceptors = new Set<Interceptor>();
  #sinceNs = 0;

  constructor(options: Options) {
    this.#options = options;
    this.steps = new NodeSteps(options, () => this.#beginWatching());
  }

  #beginWatching(): void {
    if (!this.isWatching) this.#sinceNs = this.#options.scheduler.now;
    this.isWatching = true;
  }

  /** The kinds that have happened, without those that a fault waits for. */
  get kinds(): readonly EventKind[] {
    return unawaited(this.#kinds, this.#waiters);
  }

  waitFor(filter: EventFilter, happened: (event: NodeEvent) => void): () => boolean {
    this.#beginWatching();
    const waiter = { filter, happened, toSkip: filter.skip, hasHappened: false };
    for (const other of this.#waiters) if (replaces(filter, other.filter)) this.#waiters.delete(other);
    this.#waiters.add(waiter);
    return () => {
      this.#waiters.delete(waiter);
      return !waiter.hasHappened;
    };
  }

  intercept(interceptor: Interceptor): () => void {
    this.#beginWatching();
    this.#interceptors.add(interceptor);
    return () => void this.#interceptors.delete(interceptor);
  }

  /** The kind of a message between a node and its peer. Undefined if the message is no event. */
  kindOf(host: WatchedHost, peer: NodeId, bytes: Uint8Array): string | undefined {
    const { nodes, hidden, kindOf } = this.#options;
    return nodes.includes(host.id) && !hidden.has(peer) ? kindOf(bytes) : undefined;
  }

  sawFile(host: WatchedHost, action: 'write' | 'sync', name: string | undefined): void {
    if (name !== undefined && this.#options.nodes.includes(host.id)) this.saw(host, action, fileKind(name));
  }

  saw(host: WatchedHost, action: NodeAction, kind: string | undefined, peer?: NodeId): void {
    const { id: node, incarnation, paused } = host;
    if (kind === undefined || incarnation === undefined || incarnation.retired) return;
    const byNode = this.#latestOf(action, kind);
    const isNew = byNode.size === 0 && this.#kinds.length < MAX_KINDS;
    if (isNew) this.#kinds.push({ action, kind, seenOn: [] });
    const last = byNode.get(node);
    const newOnNode = last ? undefined : this.#kinds.find((one) => one.action === action && one.kind === kind);
    newOnNode?.seenOn.push(node);
    const latest = this.#note(byNode, node, last);
    if (paused) return;
    const leadNs = Math.min(Math.floor((latest.timeNs - latest.beforeNs) / 2), MAX_LEAD_NS);
    const event = { node, action, kind, skip: latest.simultaneous, leadMs: leadNs / NS_PER_MS };
    // A sync ends before the step in which its node learns of it.
    if (this.steps.isWatched && action !== 'sync') this.steps.add(event, peer);
    if (this.#waiters.size + this.#interceptors.size > 0)
      this.#offer(event, host, { inRun: isNew, onNode: newOnNode !== undefined });
  }

  /** Gives the event to the faults that wait for it. */
  #offer(
    event: NodeEvent,
    { incarnation, disk }: WatchedHost,
    isNew: { readonly inRun: boolean; readonly onNode: boolean },
  ): void {
    const { node, action, kind } = event;
    const { scheduler } = this.#options;
    let isTaken = false;
    for (const waiter of this.#waiters) {
      const { filter } = waiter;
      if (isTaken && !filter.isShared) continue;
      if (!filter.actions.includes(action) || (filter.node ?? node) !== node) continue;
      const isFirst = filter.node === undefined ? isNew.inRun : isNew.onNode;
      if (!matchesKind(filter, kind, isFirst) || waiter.toSkip-- > 0) continue;
      waiter.hasHappened = true;
      this.#waiters.delete(waiter);
      if (filter.halts) incarnation?.halt();
      // As an event of its own, because the code of the node is running now.
      scheduleForHarness(scheduler, scheduler.now, () => waiter.happened(event));
      isTaken ||= !filter.isShared;
    }
    if (isTaken || action === 'receive') return;
    for (const interceptor of this.#interceptors) {
      const halt = interceptor(event, disk.unsynced);
      if (halt === undefined) continue;
      incarnation?.halt();
      scheduleForHarness(scheduler, scheduler.now, halt.crash);
      return;
    }
  }

  #latestOf(action: NodeAction, kind: string): Map<NodeId, Latest> {
    const known = this.#latest.get(action)?.get(kind);
    if (known !== undefined) return known;
    const byNode = new Map<NodeId, Latest>();
    this.#latest.set(action, (this.#latest.get(action) ?? new Map<string, Map<NodeId, Latest>>()).set(kind, byNode));
    return byNode;
  }

  #note(byNode: Map<NodeId, Latest>, node: NodeId, last: Latest | undefined): Latest {
    const { now } = this.#options.scheduler;
    const latest = last ?? { timeNs: now, simultaneous: 0, beforeNs: this.#sinceNs };
    if (last === undefined) byNode.set(node, latest);
    else if (last.timeNs === now) last.simultaneous++;
    else {
      last.beforeNs = last.timeNs;
      last.timeNs = now;
      last.simultaneous = 0;
    }
    return latest;
  }
}
