/**
 * A lock built out of the operations of a key-value store, as clients of etcd do it. The holder has put a key that did
 * not exist, in one transaction. The key belongs to a lease, so the lock of a crashed client becomes free. The fencing
 * token is the revision at which the key was created.
 */

import type { RecipeHost } from '../../harness/workloads/workload.ts';
import type { Invocation, Output } from '../../histories/op.ts';
import type { Belief, Claimed, Comparison, KeyVersion, LockingOps, MvccOps } from '../../histories/vocabularies.ts';
import { type Client, DidNotHappen } from '../client.ts';
import { HeldLocks } from '../held-locks.ts';
import { beliefUntil, heldUntilMs } from '../lease-belief.ts';
import { kvBugs } from './bugs.ts';
import { RecipeStore } from './recipe.ts';
import { KV_RULES, type KvRules } from './rules.ts';

type Request = LockingOps['tryAcquire']['input'];

/** A lock that this client has got. */
interface Held {
  readonly token: number;
  readonly lease: number;
  /** When the last successful acquisition or renewal was sent, by the client's clock. The lease counts from then. */
  readonly sentAtMs: number;
}

/** The pause between two attempts to get a lock that another client holds. */
const RETRY_MS = 50;
const PREFIX = 'lock/';
const keyOf = (resource: string): string => `${PREFIX}${resource}`;

/** The rules of a recipe. Some mistakes can also be chosen by a setting, to show them on a real store. */
export function recipeRules({ settings, bug }: Pick<RecipeHost, 'settings' | 'bug'>): KvRules {
  const chosen = [
    settings['lock-by'] === 'read-back' ? 'put-then-read-back' : bug,
    settings['leader-writes'] === 'always' ? 'leader-writes-always' : bug,
  ];
  const broken = kvBugs.filter(({ name }) => chosen.includes(name)).map(({ overrides }) => overrides);
  return Object.assign({}, KV_RULES, ...broken);
}

/** The condition that the key of a lock is still the one that was created with this token. */
export const isMine = (resource: string, token: number): Comparison => [keyOf(resource), 'create', '=', token];

export class LockRecipe implements Client<LockingOps> {
  readonly #store: RecipeStore;
  readonly #host: RecipeHost;
  readonly #rules: KvRules;
  readonly #held = new HeldLocks<Held>();

  constructor(store: Client<MvccOps>, host: RecipeHost) {
    this.#store = new RecipeStore(store, host);
    this.#host = host;
    this.#rules = recipeRules(host);
  }

  async invoke({ f, value }: Invocation<LockingOps>): Promise<Output<LockingOps>> {
    switch (f) {
      case 'tryAcquire':
        return { ...value, ...(await this.#acquire(value, 0)) };
      case 'acquire':
        return { ...value, ...(await this.#acquire(value, value.timeoutMs)) };
      case 'renew':
        return { ...value, ...(await this.#renew(value)) };
      case 'release': {
        const { token, lease } = this.#held.take(value);
        await this.#release(value, token);
        // Without its key, the lease locks nothing.
        await this.#store.revoke(lease);
        return { ...value, token };
      }
      case 'crash':
        return { ...value, token: this.#held.take(value).token };
      case 'isLocked':
        return { ...value, locked: (await this.#store.find(keyOf(value.resource))) !== undefined };
      case 'info': {
        const found = await this.#store.find(keyOf(value.resource));
        return { ...value, holder: found === undefined ? null : holderOf(found) };
      }
      case 'list': {
        const { found } = await this.#store.call('range', { prefix: keyOf(value.prefix) });
        const locks = found.map((one) => ({ ...holderOf(one), resource: one.key.slice(PREFIX.length) }));
        return { ...value, locks };
      }
    }
  }

  close(): void | Promise<void> {
    return this.#store.close();
  }

  async #acquire(request: Request, patienceMs: number): Promise<{ token: number; waitedMs: number } & Belief> {
    const calledAtMs = this.#store.nowMs;
    for (;;) {
      const sentAtMs = this.#store.nowMs;
      const lease = await this.#store.grant(request.ttlMs);
      const token = this.#rules.locksIfAbsent
        ? await this.#putIfAbsent(request, lease)
        : await this.#putThenReadBack(request, lease);
      if (token !== undefined) {
        const held = { token, lease, sentAtMs };
        this.#held.set(request.resource, held);
        return {
          token,
          waitedMs: sentAtMs - calledAtMs,
          ...beliefUntil(this.#untilMs(held, request.ttlMs), calledAtMs),
        };
      }
      await this.#store.revoke(lease);
      if (this.#store.nowMs + RETRY_MS - calledAtMs >= patienceMs) {
        throw new DidNotHappen(`${request.resource} is held by another client`);
      }
      await this.#store.sleep(RETRY_MS);
    }
  }

  /** Returns the token, or undefined if another client holds the lock. */
  async #putIfAbsent({ resource, owner }: Request, lease: number): Promise<number | undefined> {
    const key = keyOf(resource);
    const { succeeded, revision } = await this.#store.call('txn', {
      compare: [[key, 'create', '=', 0]],
      success: [['put', key, claimOf(owner, lease), lease]],
      failure: [],
    });
    return succeeded ? revision : undefined;
  }

  /** A frequent mistake, for a planted bug: all clients can write, one after the other, and each reads its own name. */
  async #putThenReadBack({ resource, owner }: Request, lease: number): Promise<number | undefined> {
    const claim = claimOf(owner, lease);
    const { revision } = await this.#store.call('put', { key: keyOf(resource), value: claim, lease });
    const found = await this.#store.find(keyOf(resource));
    return found?.value === claim ? revision : undefined;
  }

  #untilMs({ sentAtMs }: { readonly sentAtMs: number }, ttlMs: number): number {
    return heldUntilMs(sentAtMs, ttlMs, this.#host.settings.holder !== 'trusting');
  }

  async #renew(claimed: Claimed & { readonly ttlMs: number }): Promise<{ token: number } & Belief> {
    const held = this.#held.take(claimed);
    const sentAtMs = this.#store.nowMs;
    if (sentAtMs >= this.#untilMs(held, claimed.ttlMs)) {
      throw new DidNotHappen(`the lease of ${claimed.resource} may have run out`);
    }
    await this.#store.call('keepAlive', { lease: held.lease });
    const renewed = { ...held, sentAtMs };
    this.#held.set(claimed.resource, renewed);
    return { token: held.token, ...beliefUntil(this.#untilMs(renewed, claimed.ttlMs), sentAtMs) };
  }

  /** Removes the key only if it is still the one that this client created. */
  async #release({ resource, owner }: Claimed, token: number): Promise<void> {
    const { succeeded } = await this.#store.call('txn', {
      compare: this.#rules.releasesOwnLock ? [isMine(resource, token)] : [],
      success: [['remove', keyOf(resource)]],
      failure: [],
    });
    if (!succeeded) throw new DidNotHappen(`${resource} is not held by ${owner}`);
  }
}

const claimOf = (owner: number | string, lease: number): string => JSON.stringify([owner, lease]);

function holderOf({ value, create }: KeyVersion): { owner: number | string; token: number } {
  const [owner] = JSON.parse(value ?? '[]') as [number | string];
  return { owner, token: create };
}
