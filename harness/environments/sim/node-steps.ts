/** Gathers the events of a node into steps, for nemeses that react to them. It does nothing until one watches. */
import type { NodeEvent } from '../../../nemesis/aiming/node-event.ts';
import type { NodeStep, PendingTimer, Steps } from '../../../nemesis/aiming/steps.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { NodeStatus } from '../../../targets/target.ts';
import { nsToMs } from '../../core/time.ts';
import type { Scheduler } from './scheduler.ts';

export interface StepOptions {
  readonly scheduler: Scheduler;
  readonly nodes: readonly NodeId[];
  timers(): readonly PendingTimer[];
}

export class NodeSteps implements Steps {
  readonly nodes: readonly NodeId[];
  readonly timers: Steps['timers'];
  readonly #scheduler: Scheduler;
  readonly #onWatch: () => void;
  readonly #watchers = new Set<(step: NodeStep) => void>();
  readonly #previous = new Map<NodeId, NodeStep>();
  #sent: NodeStep['sent'][number][] = [];
  #received: { readonly from: NodeId; readonly kind: string } | undefined;
  #event: NodeEvent | undefined;

  constructor({ scheduler, nodes, timers }: StepOptions, onWatch: () => void) {
    this.nodes = nodes;
    this.timers = timers;
    this.#scheduler = scheduler;
    this.#onWatch = onWatch;
  }

  get isWatched(): boolean {
    return this.#watchers.size > 0;
  }

  nowMs(): number {
    return nsToMs(this.#scheduler.now);
  }

  watch(stepped: (step: NodeStep) => void): () => void {
    this.#onWatch();
    this.#watchers.add(stepped);
    return () => void this.#watchers.delete(stepped);
  }

  /** A reception is reported after the sends that it has caused. */
  add(event: NodeEvent, peer: NodeId | undefined): void {
    this.#event ??= event;
    if (peer === undefined) return;
    if (event.action === 'send') this.#sent.push({ to: peer, kind: event.kind });
    else this.#received = { from: peer, kind: event.kind };
  }

  /** Forgets the events so far, for example because their process has ended. */
  discard(): void {
    this.#sent = [];
    this.#received = undefined;
    this.#event = undefined;
  }

  /** Without a `cause` or a reception, the step continues the previous one: a process in a thread answers later. */
  finish(node: NodeId, status: NodeStatus, cause: string | undefined, hasUnsyncedWrites: boolean): void {
    const previous = this.#previous.get(node);
    const { role, term, logLength = 0 } = status;
    const step: NodeStep = {
      node,
      cause: cause ?? this.#received?.kind ?? previous?.cause ?? 'start',
      from: cause === undefined ? (this.#received?.from ?? previous?.from) : undefined,
      role,
      term,
      members: status.members ?? undefined,
      isPrimary: status.primary,
      hasChanged: cause === 'start' || role !== previous?.role || term !== previous?.term,
      hasTruncated: logLength < (previous?.logLength ?? 0),
      logLength,
      hasUnsyncedWrites,
      sent: this.#sent,
      event: this.#event,
    };
    this.#previous.set(node, step);
    this.discard();
    for (const stepped of this.#watchers) stepped(step);
  }
}
