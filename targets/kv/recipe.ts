/**
 * What recipes share: they build locks, queues and the like out of the operations of a key-value store, as client
 * libraries of etcd do.
 */

import { sleep } from '../../harness/core/sleep.ts';
import { nsToMs } from '../../harness/core/time.ts';
import type { RecipeHost } from '../../harness/workloads/workload.ts';
import type { Invocation } from '../../histories/op.ts';
import type { KeyVersion, MvccOps } from '../../histories/vocabularies.ts';
import type { Client } from '../client.ts';
import { withoutEffect } from '../without-effect.ts';

/** Leases have random numbers, so that two clients do not choose the same one. */
const MOST_LEASES = 2 ** 31;

export class RecipeStore {
  readonly #store: Client<MvccOps>;
  readonly #host: RecipeHost;

  constructor(store: Client<MvccOps>, host: RecipeHost) {
    this.#store = store;
    this.#host = host;
  }

  /** Calls an operation of the store with the types of this operation. */
  async call<F extends keyof MvccOps>(f: F, value: MvccOps[F]['input']): Promise<MvccOps[F]['output']> {
    return (await this.#store.invoke({ f, value } as Invocation<MvccOps>)) as MvccOps[F]['output'];
  }

  /** Creates a lease. Without a key it has no effect, so every error means that nothing happened. */
  async grant(ttlMs: number): Promise<number> {
    const lease = 1 + this.#host.random.int(MOST_LEASES);
    await withoutEffect(this.call('grant', { lease, ttlMs }));
    return lease;
  }

  /** If this fails, the lease ends by itself. */
  async revoke(lease: number): Promise<void> {
    await this.call('revoke', { lease }).catch(() => undefined);
  }

  async find(key: string): Promise<KeyVersion | undefined> {
    const { found } = await this.call('range', { prefix: key });
    return found.find((version) => version.key === key);
  }

  /** By the client's clock. */
  get nowMs(): number {
    return nsToMs(this.#host.clock.monotonic());
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.#host.timers, ms);
  }

  close(): void | Promise<void> {
    return this.#store.close();
  }
}
