/**
 * Lets faults wait for the writes and syncs of real services. Each disk looks for the events itself, so no other call
 * waits for the runner. This file gives a fault to the first disk that reports its event.
 */

import { type Interceptor, replaces, type Unsynced, unawaited } from '../../../nemesis/aiming/node-event.ts';
import type { EventFaults, EventFilter, EventKind, NodeEvent } from '../../../nemesis/faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';

export interface DiskWait {
  readonly id: number;
  readonly filter: EventFilter;
}

/** The first event of its kind, or the event of the wait with the id `wait`. The disk then holds its node. */
export interface DiskEvent extends EventKind {
  readonly wait?: number | undefined;
  readonly unsynced: Unsynced;
}

export interface WatchedDisk {
  /** Replaces the waits and the listener. */
  watch(waits: readonly DiskWait[], listener: (event: DiskEvent) => void): void;
  /** Lets the node go on after an event. A pause, a kill and a power failure do so, too. With `onlyCall`, syncs still wait. */
  release(onlyCall?: boolean): void;
}

interface WatchedMachine {
  readonly id: NodeId;
  readonly isUp: boolean;
  readonly isPaused: boolean;
  readonly disk: WatchedDisk | undefined;
}

interface Waiter extends DiskWait {
  readonly happened: (event: NodeEvent) => void;
  hasHappened: boolean;
}

/** The time for answers to leave before a power failure. It is shorter than usual election timeouts. */
const ANSWER_MS = 100;

/** Interceptors see each event, so each call then waits for the runner. */
const EACH_EVENT: DiskWait = { id: 0, filter: { actions: ['write', 'sync'], isOfAnyKind: true, skip: 0, halts: true } };

export class DiskEvents implements EventFaults {
  readonly #machines: readonly WatchedMachine[];
  readonly #kinds = new Map<string, EventKind>();
  #waiters: readonly Waiter[] = [];
  readonly #interceptors = new Set<Interceptor>();
  #waits = 0;

  constructor(machines: readonly WatchedMachine[]) {
    this.#machines = machines;
  }

  /** See `ClusterView.events`. */
  get kinds(): readonly EventKind[] {
    return unawaited([...this.#kinds.values()], this.#waiters);
  }

  waitFor(filter: EventFilter, happened: (event: NodeEvent) => void): () => boolean {
    const waiter = { id: ++this.#waits, filter, happened, hasHappened: false };
    this.#watch([...this.#waiters.filter((other) => !replaces(filter, other.filter)), waiter]);
    return () => {
      this.#watch(this.#waiters.filter((other) => other !== waiter));
      return !waiter.hasHappened;
    };
  }

  intercept(interceptor: Interceptor): () => void {
    this.#interceptors.add(interceptor);
    this.#watch(this.#waiters);
    return () => {
      this.#interceptors.delete(interceptor);
      this.#watch(this.#waiters);
    };
  }

  #watch(waiters: readonly Waiter[]): void {
    this.#waiters = waiters;
    for (const machine of this.#machines) {
      const own = waiters.flatMap(({ id, filter }) =>
        (filter.node ?? machine.id) === machine.id ? { id, filter } : [],
      );
      if (this.#interceptors.size > 0) own.push(EACH_EVENT);
      machine.disk?.watch(own, (event) => this.#saw(machine, event));
    }
  }

  #saw({ id: node, isUp, isPaused, disk }: WatchedMachine, { action, kind, wait, unsynced }: DiskEvent): void {
    const { seenOn = [] } = this.#kinds.get(`${action} ${kind}`) ?? {};
    if (!seenOn.includes(node)) this.#kinds.set(`${action} ${kind}`, { action, kind, seenOn: [...seenOn, node] });
    if (wait === undefined) return;
    const event = { node, action, kind, skip: 0, leadMs: 0 };
    for (const interceptor of wait === EACH_EVENT.id && isUp && !isPaused ? this.#interceptors : []) {
      const halt = interceptor(event, unsynced);
      if (halt === undefined) continue;
      const runsOn = halt.cutsPower && action === 'write';
      if (runsOn) disk?.release(true);
      setTimeout(halt.crash, runsOn ? ANSWER_MS : 0);
      return;
    }
    const waiter = this.#waiters.find(({ id }) => id === wait);
    // Another node was first, or another fault has stopped this one.
    if (waiter === undefined || !isUp || isPaused) {
      disk?.release();
      return;
    }
    waiter.hasHappened = true;
    this.#watch(this.#waiters.filter((other) => other !== waiter));
    setTimeout(waiter.happened, waiter.filter.cutsPower ? ANSWER_MS : 0, event);
  }
}
