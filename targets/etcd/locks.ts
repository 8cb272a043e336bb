/**
 * The lock workload on etcd's locks. A blocking `acquire` uses etcd's lock service. `tryAcquire` does what etcd's
 * client library does: it puts a key, and deletes it if another key is older. A key that is left behind would acquire
 * the lock later, so an attempt counts as refused only if its key was certainly deleted.
 */

import type { Json } from '../../harness/core/json.ts';
import type { Invocation, Output } from '../../histories/op.ts';
import type { Belief, Claimed, LockingOps, Owner } from '../../histories/vocabularies.ts';
import { HeldLocks } from '../held-locks.ts';
import { beliefUntil, heldUntilMs } from '../lease-belief.ts';
import type { AcquireRequest } from '../locks/locks.ts';
import type { Timer } from '../runtime.ts';
import { DidNotHappen, type Endpoints } from '../target.ts';
import { at, base64, type Fields, fromBase64, type Gateway } from './gateway.ts';
import { orDidNotHappen } from './registers.ts';

interface EtcdLocksOptions {
  readonly timeoutMs: number;
  /** Whether a holder stops by its own clock before its lease can expire, or continues until etcd refuses a renewal. */
  readonly isCareful: boolean;
}

/** A lock that this client believes to hold. */
interface HeldLock {
  readonly lease: LeaseId;
  readonly token: number;
  /** When the last successful acquisition or renewal was sent, by the client's clock. The lease counts from then. */
  readonly sentAtMs: number;
}

/** The minimum time for a request, even close to the deadline. A request without an answer has an unknown outcome. */
const MIN_REQUEST_MS = 250;
/**
 * The part of an operation's time that it waits for a lock. The rest is for deleting its key if it does not get the
 * lock.
 */
const WAITING_SHARE = 0.5;
const KEEPALIVES_PER_TTL = 3;

export class EtcdLocks {
  readonly #leases: Leases;
  readonly #endpoints: Endpoints;
  readonly #options: EtcdLocksOptions;
  readonly #held = new HeldLocks<HeldLock>();
  #deadlineMs = 0;

  constructor(gateway: Gateway, endpoints: Endpoints, options: EtcdLocksOptions) {
    this.#leases = new Leases(gateway);
    this.#endpoints = endpoints;
    this.#options = options;
  }

  async invoke({ f, value }: Invocation<LockingOps>): Promise<Output<LockingOps>> {
    const calledAtMs = this.#nowMs();
    this.#deadlineMs = calledAtMs + this.#options.timeoutMs;
    switch (f) {
      case 'tryAcquire':
      case 'acquire': {
        const waitMs = f === 'acquire' ? Math.min(value.timeoutMs, this.#options.timeoutMs * WAITING_SHARE) : 0;
        const held = await this.#acquire(value, waitMs);
        this.#held.set(value.resource, held);
        const belief = beliefUntil(this.#untilMs(held, value.ttlMs), calledAtMs);
        return { ...value, token: held.token, waitedMs: held.sentAtMs - calledAtMs, ...belief };
      }
      case 'renew':
        return { ...value, ...(await this.#renew(value)) };
      case 'release': {
        const { lease, token } = this.#held.take(value);
        await this.#leases.revoke(lease, this.#remainingMs);
        return { ...value, token };
      }
      case 'crash':
        return { ...value, token: this.#held.take(value).token };
      case 'isLocked':
        return { ...value, locked: (await this.#currentHolder(value.resource)) !== undefined };
      case 'info': {
        const first = await this.#currentHolder(value.resource);
        return { ...value, holder: first === undefined ? null : { owner: first.owner, token: first.token } };
      }
      case 'list': {
        const holders = await orDidNotHappen(this.#leases.holders(value.prefix, this.#remainingMs));
        return { ...value, locks: holders.map(({ resource, owner, token }) => ({ resource, owner, token })) };
      }
    }
  }

  async #acquire(request: AcquireRequest, waitMs: number): Promise<HeldLock> {
    const { resource, owner, ttlMs } = request;
    const sentAtMs = this.#nowMs();
    const lease = await this.#leases.grant(ttlMs, this.#remainingMs);
    const first = await this.#leases.contend({ resource, owner, lease }, this.#remainingMs);
    if (first?.lease === lease) return { lease, token: first.token, sentAtMs };
    const refusal = `${resource} is held by ${first?.owner} with token ${first?.token}`;
    if (waitMs === 0) return this.#abandon(lease, refusal);
    return (await this.#waitFor(request, lease, waitMs)) ?? this.#abandon(lease, refusal);
  }

  /**
   * Waits for the lock. Returns undefined if the client did not get it, or if an error left it in doubt; the caller
   * then deletes the key.
   */
  async #waitFor({ resource, ttlMs }: AcquireRequest, lease: LeaseId, waitMs: number): Promise<HeldLock | undefined> {
    const stop = this.#keepAlive(lease, ttlMs);
    try {
      await this.#leases.wait(resource, lease, waitMs);
      // Renews the lease, to know from when it counts, and checks that the key still exists after the wait.
      const sentAtMs = this.#nowMs();
      if (!(await this.#leases.keepAlive(lease, this.#remainingMs))) return undefined;
      const first = await this.#leases.first(resource, this.#remainingMs);
      return first?.lease === lease ? { lease, token: first.token, sentAtMs } : undefined;
    } catch {
      return undefined;
    } finally {
      stop();
    }
  }

  /**
   * Revokes the lease, which deletes its key. Rejects with `DidNotHappen` if the key is certainly gone, and with
   * another error if that is unknown.
   */
  async #abandon(lease: LeaseId, refusal: string): Promise<never> {
    try {
      await this.#leases.revoke(lease, this.#remainingMs);
    } catch (error) {
      // An expired lease has already deleted its key. After any other error the key may still exist.
      const words = error instanceof Error ? error.message : String(error);
      if (!LEASE_NOT_FOUND.test(words)) throw new Error(`${refusal}, and its lease was not taken back: ${words}`);
    }
    throw new DidNotHappen(refusal);
  }

  #untilMs({ sentAtMs }: { readonly sentAtMs: number }, ttlMs: number): number {
    return heldUntilMs(sentAtMs, ttlMs, this.#options.isCareful);
  }

  async #renew(claimed: Claimed & { readonly ttlMs: number }): Promise<{ token: number } & Belief> {
    const held = this.#held.of(claimed);
    const sentAtMs = this.#nowMs();
    if (sentAtMs >= this.#untilMs(held, claimed.ttlMs)) {
      this.#held.delete(claimed.resource);
      throw new DidNotHappen(`the lease of ${claimed.resource} may have run out`);
    }
    if (!(await this.#leases.keepAlive(held.lease, this.#remainingMs))) {
      this.#held.delete(claimed.resource);
      throw new DidNotHappen(`the lease of ${claimed.resource} has run out`);
    }
    const renewed = { ...held, sentAtMs };
    this.#held.set(claimed.resource, renewed);
    return { token: held.token, ...beliefUntil(this.#untilMs(renewed, claimed.ttlMs), sentAtMs) };
  }

  /** Renews the lease in the background during a wait. Errors are ignored, because the next renewal fails, too. */
  #keepAlive(lease: LeaseId, ttlMs: number): () => void {
    const { timers } = this.#endpoints;
    let timer: Timer | undefined;
    let isOver = false;
    const everyMs = ttlMs / KEEPALIVES_PER_TTL;
    const next = (): void => {
      if (isOver) return;
      timer = timers.after(everyMs, () => {
        this.#leases.keepAlive(lease, everyMs).then(next, next);
      });
    };
    next();
    return () => {
      isOver = true;
      timer?.cancel();
    };
  }

  #currentHolder(resource: string): Promise<Contender | undefined> {
    return orDidNotHappen(this.#leases.first(resource, this.#remainingMs));
  }

  #nowMs(): number {
    return this.#endpoints.clock.monotonic() / 1e6;
  }

  get #remainingMs(): number {
    return Math.max(MIN_REQUEST_MS, this.#deadlineMs - this.#nowMs());
  }
}

const LEASE_NOT_FOUND = /lease not found/;

/** A decimal number as text, because lease ids exceed the precision of a double. */
type LeaseId = string;

/** A key under the name of a lock: a client that holds the lock or waits for it. */
interface Contender {
  readonly resource: string;
  readonly owner: Owner;
  readonly token: number;
  readonly lease: LeaseId;
}

/**
 * Leases and lock keys in the layout of etcd's lock service. Each client puts a key under the name of the lock, and the
 * oldest key holds the lock. The create revision of the key is the fencing token. When a lease ends, etcd deletes its
 * key.
 */
class Leases {
  readonly #gateway: Gateway;

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /** Creates a lease. A lease without a key touches no lock, so every error means `DidNotHappen`. */
  async grant(ttlMs: number, timeoutMs: number): Promise<LeaseId> {
    try {
      return String(at(await this.#gateway.post('lease/grant', { TTL: ttlMs / 1000 }, timeoutMs), 'ID'));
    } catch (error) {
      throw new DidNotHappen(`no lease: ${error instanceof Error ? error.message : error}`);
    }
  }

  /** Renews a lease. Returns false if it had expired. */
  async keepAlive(lease: LeaseId, timeoutMs: number): Promise<boolean> {
    const answer = await this.#gateway.post('lease/keepalive', { ID: lease }, timeoutMs);
    // For an expired lease, etcd returns no TTL.
    return Number(at(answer, 'result', 'TTL') ?? 0) > 0;
  }

  /** Ends a lease and deletes its keys. Rejects with `DidNotHappen` if it had already expired. */
  async revoke(lease: LeaseId, timeoutMs: number): Promise<void> {
    await this.#gateway.post('lease/revoke', { ID: lease }, timeoutMs);
  }

  /** Puts the client's key, and returns the oldest key of the lock. */
  async contend(request: Omit<Contender, 'token'>, timeoutMs: number): Promise<Contender | undefined> {
    const { resource, owner, lease } = request;
    const put = { key: base64(keyOf(request)), value: base64(JSON.stringify(owner)), lease };
    const success = [{ request_put: put }, { request_range: firstBelow(resource) }];
    const answer = await this.#gateway.post('kv/txn', { success }, timeoutMs);
    return contendersIn(at(answer, 'responses', 1, 'response_range'))[0];
  }

  /** Waits until no key is older than that of this lease. etcd does not check whether the key itself still exists. */
  async wait(resource: string, lease: LeaseId, timeoutMs: number): Promise<void> {
    await this.#gateway.post('lock/lock', { name: base64(nameOf(resource)), lease }, timeoutMs);
  }

  /** Returns the oldest key of the lock: its holder. */
  async first(resource: string, timeoutMs: number): Promise<Contender | undefined> {
    return contendersIn(await this.#gateway.post('kv/range', firstBelow(resource), timeoutMs))[0];
  }

  /** Returns the holder of each lock whose name has this prefix. */
  async holders(prefix: string, timeoutMs: number): Promise<readonly Contender[]> {
    const everything = range(nameOf(prefix));
    const all = contendersIn(await this.#gateway.post('kv/range', everything, timeoutMs));
    return all.filter(({ resource }, index) => all.findIndex((other) => other.resource === resource) === index);
  }
}

const LOCKS = 'lock/';
const nameOf = (resource: string): string => LOCKS + resource;
/** The lock service writes the lease id in hexadecimal. */
const keyOf = ({ resource, lease }: Pick<Contender, 'resource' | 'lease'>): string =>
  `${nameOf(resource)}/${BigInt(lease).toString(16)}`;

const firstBelow = (resource: string): Fields => ({ ...range(`${nameOf(resource)}/`), limit: 1 });

/**
 * All keys with this prefix, the oldest first. The range ends before the prefix with its last character increased by
 * one.
 */
function range(prefix: string): Fields {
  const end = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
  return { key: base64(prefix), range_end: base64(end), sort_target: 'CREATE', sort_order: 'ASCEND' };
}

function contendersIn(answer: Json | undefined): readonly Contender[] {
  const found = at(answer, 'kvs');
  return Array.isArray(found) ? found.map(contenderOf) : [];
}

function contenderOf(pair: Json): Contender {
  const key = fromBase64(at(pair, 'key'));
  const slash = key.lastIndexOf('/');
  return {
    resource: key.slice(LOCKS.length, slash),
    owner: JSON.parse(fromBase64(at(pair, 'value'))),
    token: Number(at(pair, 'create_revision')),
    lease: BigInt(`0x${key.slice(slash + 1)}`).toString(),
  };
}
