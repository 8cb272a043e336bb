/**
 * Lets a thread behave as a process of its own. Node.js shares channels and locks among all threads, which here are the
 * processes of all nodes.
 */
import { AsyncResource } from 'node:async_hooks';
import workerThreads from 'node:worker_threads';
import type { ProcessKernel } from './process-kernel.ts';
import { internalBinding, replace } from './replace.ts';
import { refuseCall } from './unsupported.ts';

export function separateFromOtherThreads(kernel: ProcessKernel): void {
  const { BroadcastChannel: Channel, threadId } = workerThreads;
  class BroadcastChannel extends Channel {
    constructor(name: string) {
      super(`${threadId}/${name}`);
      Object.defineProperty(this, 'name', { value: name });
    }
  }
  for (const owner of [globalThis, workerThreads]) replace(owner, { BroadcastChannel });
  const asMain = { isMainThread: true, parentPort: null, workerData: null, threadId: 0, threadName: '' };
  replace(workerThreads, { ...asMain, resourceLimits: {} });
  simulateLocks(kernel);
}

/** Replaces the native part of `navigator.locks`. Node.js itself checks the options, and handles the signal. */
function simulateLocks(kernel: ProcessKernel): void {
  const binding = internalBinding<{ readonly LOCK_STOLEN_ERROR: string }>('locks');
  /** By client, because each stands for a process of its own. */
  const tables = new Map<string, LockTable>();
  kernel.onReset(() => tables.clear());
  const table = () => tables.getOrInsertComputed(kernel.currentClient(), () => new LockTable());
  // Node.js 26.15 never frees the lock of a callback that throws without a promise. A later release may.
  const refusingErrors =
    (callback: LockCallback): LockCallback =>
    (lock) => {
      try {
        return callback(lock);
      } catch (error) {
        if (lock === null) throw error;
        return Promise.try(refuseCall, kernel, 'navigator.locks.request with a callback that throws and is not async');
      }
    };
  replace(binding, {
    request(...[name, , mode, steal, ifAvailable, callback]: NativeRequest) {
      const { promise, resolve, reject } = Promise.withResolvers();
      const request = { name, mode, callback: AsyncResource.bind(refusingErrors(callback)), resolve, reject };
      if (steal) table().steal(request, new Error(binding.LOCK_STOLEN_ERROR));
      else table().request(request, ifAvailable);
      return promise;
    },
    query: async () => table().describe(),
  });
}

interface Lock {
  readonly name: string;
  readonly mode: 'shared' | 'exclusive';
}

/** It gets null if the lock is not available. */
type LockCallback = (lock: Lock | null) => unknown;
type NativeRequest = [string, clientId: string, Lock['mode'], steal: boolean, ifAvailable: boolean, LockCallback];

interface LockRequest extends Lock {
  readonly callback: LockCallback;
  resolve(value: unknown): void;
  reject(error: unknown): void;
}

/** The Web Locks of one process. As in Node.js, a callback runs within the call that frees or requests its lock. */
class LockTable {
  readonly #held = new Set<LockRequest>();
  #waiting: LockRequest[] = [];

  request(request: LockRequest, ifAvailable: boolean): void {
    const isFree = this.#fits(request) && !this.#waiting.some(({ name }) => name === request.name);
    if (isFree) this.#grant(request);
    else if (ifAvailable) request.resolve(Promise.try(request.callback, null));
    else this.#waiting.push(request);
  }

  steal(request: LockRequest, error: Error): void {
    for (const holder of this.#held)
      if (holder.name === request.name && this.#held.delete(holder)) holder.reject(error);
    this.#grant(request);
  }

  describe(): object {
    const describe = ({ name, mode }: Lock) => ({ name, mode, clientId: `node-${process.pid}-0` });
    return { held: [...this.#held].map(describe), pending: this.#waiting.map(describe) };
  }

  #fits({ name, mode }: Lock): boolean {
    return this.#held.values().every((one) => one.name !== name || (one.mode === 'shared' && mode === 'shared'));
  }

  #grant(request: LockRequest): void {
    const { name, mode, callback, resolve, reject } = request;
    const endWith = (settle: (value: unknown) => void) => (value: unknown) => {
      this.#held.delete(request);
      settle(value);
      this.#grantWaiting(name);
    };
    this.#held.add(request);
    const result = callback({ name, mode });
    if (result instanceof Promise) result.then(endWith(resolve), endWith(reject));
    else endWith(resolve)(result);
  }

  #grantWaiting(name: string): void {
    for (;;) {
      const next = this.#waiting.find((one) => one.name === name);
      if (next === undefined || !this.#fits(next)) return;
      this.#waiting = this.#waiting.filter((one) => one !== next);
      this.#grant(next);
    }
  }
}
