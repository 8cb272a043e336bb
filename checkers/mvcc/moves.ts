/**
 * The choices of a search. Most steps need none: an answer names its revision, and a request that changes nothing can be
 * placed as soon as it fits. What is left is who made a revision that no answer claims, and when a lease ended.
 */
import { countWhile } from '../../harness/core/lists.ts';
import type { LeaseId } from '../../histories/mvcc.ts';
import { outOfRange } from '../out-of-range.ts';
import type { Mismatch } from './evidence.ts';
import { type Execution, type Expiry, NOT_NOW } from './execution.ts';
import { type InitialStore, isLenient, leasesOf, type Request } from './requests.ts';
import type { Window } from './schedule.ts';
import type { Pool } from './unknowns.ts';

export interface StoreOptions {
  /**
   * Whether clients outside of the history use the store too, on other keys. They may then have made any revision that
   * nobody claims, and may have compacted. Default: false.
   */
  readonly hasOtherWriters?: boolean;
  /** The `revision`, `keys`, `leases` and `compacted` of the store when the history began. Default: it was empty. */
  readonly initial?: InitialStore | undefined;
}

export interface MoveOptions extends StoreOptions {
  /** Default: a lease may expire at any time. */
  readonly mayExpire?: (expiry: Expiry) => boolean;
}

export interface Move {
  /** The pool that it takes a request from. */
  readonly pool?: Pool;
  /** True if all ready requests of the pool are used. The move is then not allowed, but other guesses may allow it. */
  readonly isSpent?: boolean;
  make(): Mismatch | undefined;
}

export class Moves {
  readonly #execution: Execution;
  readonly #options: MoveOptions;
  /** The revisions that the history names, in order. Only needed with other writers. */
  readonly #named: readonly number[];
  /** How many revisions our own requests and leases can make without an answer that says so. */
  readonly #mostUnclaimed: number;

  constructor(execution: Execution, options: MoveOptions) {
    this.#execution = execution;
    this.#options = options;
    this.#named = options.hasOtherWriters ? namedRevisions(execution) : [];
    const isUnclaimed = ({ operation: { f, outcome } }: Request) => outcome !== 'ok' || f === 'revoke' || f === 'grant';
    this.#mostUnclaimed = execution.log.requests.filter(isUnclaimed).length;
  }

  /** Places all requests that fit now and that cannot be of more use later. */
  settle(): void {
    const execution = this.#execution;
    for (let waiting = -1; waiting !== execution.schedule.waiting;) {
      waiting = execution.schedule.waiting;
      const window = execution.window();
      for (const request of window.ready) {
        const { revision = execution.store.revision } = request;
        if (revision !== execution.store.revision || this.#isChoice(request)) continue;
        const undo = execution.trail.mark();
        if (execution.run(request, window) !== undefined) undo();
      }
    }
  }

  #isChoice({ operation: { f, input } }: Request): boolean {
    return f === 'revoke' || (f === 'grant' && this.#execution.unknowns.leases.get(input.lease)?.isTangled === true);
  }

  /** The likely moves come first. The state must be the same each time that the next one is asked for. */
  *all(): Generator<Move> {
    const execution = this.#execution;
    const { store, schedule, log } = execution;
    const { revision } = store;
    const window = execution.window();
    const run = (request: Request): Move => ({ make: () => execution.run(request, window) });
    const isComplete = schedule.waitingAt(revision) === undefined;
    const owner = log.ownerOf(revision + 1)?.request;
    if (isComplete && owner !== undefined && schedule.isReady(owner, revision, window.horizon)) yield run(owner);
    const isGap = isComplete && owner === undefined;
    for (const request of window.ready) {
      const mayFill = isGap && request.revision === revision + 1 && request.answer !== undefined && isLenient(request);
      if (mayFill || this.#isChoice(request)) yield run(request);
    }
    if (isGap && this.#options.hasOtherWriters) yield* this.#otherWriters();
    const leases = new Set([...execution.unknowns.tangled, ...window.ready.flatMap(leasesOf)]);
    for (const lease of isGap ? store.leasesWithKeys() : []) leases.add(lease);
    for (const isSpent of [false, true]) {
      for (const lease of leases) yield* this.#leaseMoves(lease, window, isSpent);
      if (isGap) yield* this.#writes(window, isSpent);
    }
  }

  /** Skips a long gap at once, except for as many revisions as our own requests and leases can make. */
  *#otherWriters(): Generator<Move> {
    const { store } = this.#execution;
    const named = this.#named[countWhile(this.#named, (revision) => revision <= store.revision)];
    if (named === undefined) return;
    yield { make: () => this.#execution.skipTo(Math.max(store.revision + 1, named - this.#mostUnclaimed - 1)) };
  }

  *#leaseMoves(id: LeaseId, window: Window, isSpent: boolean): Generator<Move> {
    const execution = this.#execution;
    const { store, unknowns } = execution;
    const { isTangled = false, canExpire = false, hasLenientPuts = false } = unknowns.leases.get(id) ?? {};
    const isLive = store.lease(id) === 'live';
    const matters = isTangled || (isLive && (store.keysOf(id).length > 0 || hasLenientPuts));
    if (!matters) return;
    if (canExpire && isLive && !isSpent) yield { make: () => this.#expire(id, window) };
    for (const pool of unknowns.poolsByLease.get(id) ?? []) {
      const move = (pool.requests[0]?.operation.f === 'revoke') === isLive && this.#take(pool, window, isSpent);
      if (move) yield move;
    }
  }

  #expire(lease: LeaseId, window: Window): Mismatch | undefined {
    const { expiries } = this.#execution;
    const count = expiries.length;
    const wrong = this.#execution.expire(lease, window);
    const expiry = expiries[count];
    return wrong ?? (expiry === undefined || (this.#options.mayExpire?.(expiry) ?? true) ? undefined : NOT_NOW);
  }

  /** The newest requests come first, because an old one that has not taken effect is most likely lost. */
  *#writes(window: Window, isSpent: boolean): Generator<Move> {
    const { store, log, unknowns } = this.#execution;
    const { revision } = store;
    const [key] = log.changesAt(revision + 1)?.keys() ?? [];
    const pools = key === undefined ? unknowns.pools : (unknowns.poolsByKey.get(key) ?? []);
    const called = countWhile(pools, ({ requests }) => (requests[0] ?? outOfRange()).operation.call < window.horizon);
    for (let index = called - 1; index >= 0; index--) {
      const move = this.#take(pools[index] ?? outOfRange(), window, isSpent);
      if (move !== undefined) yield move;
    }
  }

  #take(pool: Pool, window: Window, isSpent: boolean): Move | undefined {
    const execution = this.#execution;
    const next = pool.requests[pool.used];
    const isReady = next !== undefined && execution.schedule.isReady(next, execution.store.revision, window.horizon);
    const request = isReady ? next : pool.requests[pool.used - 1];
    if (request === undefined || isReady === isSpent) return undefined;
    const make = () => {
      pool.used++;
      execution.trail.onUndo(() => pool.used--);
      return execution.run(request, window);
    };
    return { pool, isSpent, make };
  }
}

function namedRevisions({ log }: Execution): readonly number[] {
  const named = new Set(log.versions.flatMap(({ mod, create = mod }) => [mod, create]));
  for (const { operation, revision = 0, at = 0, transaction } of log.requests) {
    named.add(revision).add(at);
    if (operation.f === 'compact') named.add(operation.input.revision);
    for (const [, target, , than] of transaction?.compare ?? []) if (target !== 'value') named.add(Number(than));
  }
  return [...named].sort((a, b) => a - b);
}
