/**
 * The thread pool of Node.js in virtual time: file calls, digests, compression. Each piece of work ends after a delay
 * that the simulation draws, so other requests run in between, and pieces overtake each other.
 */
import { type Random, randomOf } from '../../../../core/random.ts';
import type { WorkKind } from '../protocol.ts';
import type { Kernel } from './kernel.ts';

type Callback = (...values: never[]) => void;

interface PoolKernel extends Kernel {
  /** A process does not end while this is positive. */
  references: number;
  currentClient(): string;
}

interface Pool {
  freeThreads: number;
  readonly queue: (() => void)[];
}

const DEFAULT_THREADS = 4;

export class PendingCalls {
  readonly #kernel: PoolKernel;
  /** By client, because each stands for a process of its own. */
  readonly #pools = new Map<string, Pool>();
  /** Work that has a thread, and has not taken effect yet. */
  readonly #undone = new Set<() => unknown>();
  readonly #ends = new Map<number, () => void>();
  #random: Random = randomOf(0);
  #threads = DEFAULT_THREADS;
  #lastRequest = 0;
  #isAtOnce = false;

  constructor(kernel: PoolKernel) {
    this.#kernel = kernel;
    kernel.on('worked', (request) => {
      for (const perform of this.#random.shuffle([...this.#undone])) if (this.#random.chance(0.5)) perform();
      this.#ends.get(request)?.();
      this.#ends.delete(request);
    });
  }

  /** Forgets the work of the process before. `threads` is the variable UV_THREADPOOL_SIZE. */
  restart(seed: number, threads: string | undefined): void {
    this.#random = randomOf(seed).fork('thread pool');
    this.#threads = threads === undefined ? DEFAULT_THREADS : Math.max(1, Number.parseInt(threads, 10) || 1);
    this.#isAtOnce = false;
    this.#pools.clear();
    this.#undone.clear();
    this.#ends.clear();
  }

  /**
   * Does the work at some moment between this call and its end: at once, when other work ends, or last. So a read that
   * ends after a write can still have the old content. If the work returns a promise, it keeps its thread until then.
   * `onThread` is called when the work leaves the queue.
   */
  async endLater<T>(work: () => T, kind: WorkKind = 'quick', onThread?: () => void): Promise<Awaited<T>> {
    if (this.#isAtOnce) return await work();
    const client = this.#kernel.currentClient();
    const pool = this.#pools.get(client) ?? { freeThreads: this.#threads, queue: [] };
    this.#pools.set(client, pool);
    this.#kernel.references++;
    if (pool.freeThreads > 0) pool.freeThreads--;
    else await new Promise<void>((resolve) => pool.queue.push(resolve));
    onThread?.();
    let outcome: Promise<T> | undefined;
    const perform = (): Promise<T> => {
      this.#undone.delete(perform);
      outcome ??= (async () => work())();
      // The caller gets the error later. Until then it is no unhandled rejection.
      outcome.catch(() => undefined);
      return outcome;
    };
    this.#undone.add(perform);
    if (this.#random.chance(0.25)) void perform();
    try {
      await new Promise<void>((resolve) => {
        this.#ends.set(++this.#lastRequest, resolve);
        this.#kernel.emit('work', this.#lastRequest, kind, client);
      });
      return await perform();
    } finally {
      this.#kernel.references--;
      const next = pool.queue.shift();
      if (next === undefined) pool.freeThreads++;
      else next();
    }
  }

  /** No work takes time until `load` has ended. A used thread has some modules already, and must give the same run. */
  async withoutDelays<T>(load: () => Promise<T>): Promise<T> {
    this.#isAtOnce = true;
    try {
      return await load();
    } finally {
      this.#isAtOnce = false;
    }
  }

  /** Passes values that are known already to a callback, when the work that would have made them ends. */
  callLater(done: unknown, values: readonly unknown[], kind: WorkKind = 'quick'): void {
    void this.endLater(() => undefined, kind).then(() => process.nextTick(done as Callback, ...values));
  }
}

/** Passes the outcome to a callback. Not within the promise, where an error of the callback would be a rejection. */
export function report(done: unknown, outcome: Promise<unknown>, ...more: readonly unknown[]): void {
  outcome.then(
    (result) => process.nextTick(done as Callback, null, ...(result === undefined ? [] : [result]), ...more),
    (error: unknown) => process.nextTick(done as Callback, error),
  );
}
