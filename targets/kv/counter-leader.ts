/**
 * A client that leads counters, and increments only those that it leads. The leader of a counter holds a lock and keeps it
 * for many increments. Its lease can end without its knowledge, so the store has to refuse what it then writes.
 */

import { sleep } from '../../harness/core/sleep.ts';
import type { RecipeHost } from '../../harness/workloads/workload.ts';
import type { Invocation, Output } from '../../histories/op.ts';
import type { LockingOps, LockServiceOps } from '../../histories/vocabularies.ts';
import { type Client, DidNotHappen } from '../client.ts';

type CounterOps = Pick<LockServiceOps, 'increment' | 'read'>;
type Request = LockServiceOps['increment']['input'];

/** Where the counters are. */
export interface Counters {
  read(resource: string): Promise<number>;
  /** Returns false, and writes nothing, if the client no longer holds the lock with this token. */
  write(resource: string, value: number, token: number): Promise<boolean>;
}

/** The share of increments after which a leader resigns. */
const RESIGNING_SHARE = 0.2;
/** The longest time between the read and the write of an increment. */
const MAX_WORK_MS = 20;

export class CounterLeader implements Client<CounterOps> {
  readonly #locks: Client<LockingOps>;
  readonly #counters: Counters;
  readonly #host: Pick<RecipeHost, 'random' | 'settings' | 'timers'>;
  /** The counters that this client leads, as far as it knows, and the token of each term. */
  readonly #terms = new Map<string, number>();

  constructor(locks: Client<LockingOps>, counters: Counters, host: Pick<RecipeHost, 'random' | 'settings' | 'timers'>) {
    this.#locks = locks;
    this.#counters = counters;
    this.#host = host;
  }

  async invoke({ f, value }: Invocation<CounterOps>): Promise<Output<CounterOps>> {
    const { resource } = value;
    if (f === 'read') return { ...value, value: await this.#counters.read(resource), effects: [] };
    const token = await this.#lead(value);
    const next = (await this.#counters.read(resource)) + 1;
    await sleep(this.#host.timers, this.#host.random.int(MAX_WORK_MS));
    if (!(await this.#counters.write(resource, next, token))) {
      this.#terms.delete(resource);
      throw new DidNotHappen(`not the leader of ${resource} any more`);
    }
    if (this.#host.random.chance(RESIGNING_SHARE)) await this.#resign(value);
    return { ...value, token, value: next };
  }

  close(): void | Promise<void> {
    return this.#locks.close();
  }

  /** Renews the own term, or begins a new one. Nothing was incremented yet, so every error means that it did not happen. */
  async #lead(request: Request): Promise<number> {
    const { resource } = request;
    const term = this.#terms.get(resource);
    if (term !== undefined && this.#host.settings.renewal === 'off') return term;
    this.#terms.delete(resource);
    try {
      const f = term === undefined ? 'tryAcquire' : 'renew';
      const { token } = (await this.#locks.invoke({ f, value: request })) as LockServiceOps['renew']['output'];
      this.#terms.set(resource, token);
      return token;
    } catch (error) {
      throw new DidNotHappen(`not the leader of ${resource}: ${error instanceof Error ? error.message : error}`);
    }
  }

  /** If this fails, the lease ends by itself. */
  async #resign({ resource, owner }: Request): Promise<void> {
    this.#terms.delete(resource);
    await this.#locks.invoke({ f: 'release', value: { resource, owner } }).catch(() => undefined);
  }
}
