/**
 * A workload client of the lock service. It remembers its leases, so operations only name the resource. The operations
 * `acquire` and `renew` control the lease explicitly. `increment` and `runJob` work under a lock and renew the lease in
 * the background. The operations of the workload `reentrant-lock` name a key, and their leases outlast the run.
 */

import { sleep } from '../../harness/core/sleep.ts';
import type { Invocation, Output } from '../../histories/op.ts';
import type { Belief, Claimed, LockOps, LockServiceOps } from '../../histories/vocabularies.ts';
import { HeldLocks } from '../held-locks.ts';
import { beliefUntil } from '../lease-belief.ts';
import { Codec } from '../raft/codec.ts';
import { Connection } from '../replication/client.ts';
import type { NodeId, Runtime } from '../runtime.ts';
import { type Client, type ClientOptions, DidNotHappen } from '../target.ts';
import { withoutEffect } from '../without-effect.ts';
import { lockService } from './codec.ts';
import { type AcquireRequest, type Content, Lease, Locks, nowMs } from './locks.ts';
import type { LockTypes } from './messages.ts';
import { type LockVariant, variantOf } from './settings.ts';
import type { LockSituation } from './situations.ts';

/** A year. */
const ENDLESS_TTL_MS = 365 * 24 * 3_600_000;

type AnyInvocation = Invocation<LockServiceOps> | Invocation<LockOps>;

const hasNoLease = (invocation: AnyInvocation): invocation is Invocation<LockOps> =>
  'owner' in invocation.value && !('resource' in invocation.value);

export class LockClient implements Client<LockServiceOps> {
  readonly #connection: Connection<LockTypes>;
  readonly #locks: Locks;
  readonly #worker: Worker;
  readonly #leases = new HeldLocks<Lease>();

  constructor(runtime: Runtime, node: NodeId, { timeoutMs, settings }: ClientOptions) {
    const variant = variantOf(settings);
    this.#connection = new Connection(runtime, node, new Codec(lockService.codec));
    this.#locks = new Locks(runtime, this.#connection, variant);
    this.#worker = { runtime, locks: this.#locks, variant, timeoutMs };
  }

  invoke(invocation: Invocation<LockServiceOps>): Promise<Output<LockServiceOps>>;
  invoke(invocation: AnyInvocation): Promise<Output<LockServiceOps> | Output<LockOps>>;
  invoke(invocation: AnyInvocation): Promise<Output<LockServiceOps> | Output<LockOps>> {
    return hasNoLease(invocation) ? this.#withoutLease(invocation) : this.#withLease(invocation);
  }

  async #withoutLease({ f, value }: Invocation<LockOps>): Promise<Output<LockOps>> {
    const { timeoutMs } = this.#worker;
    const [resource, { owner }] = [`lock-${value.key ?? ''}`, value];
    if (f === 'release') return { ...value, released: await this.#locks.releaseAs(owner, resource, timeoutMs) };
    const answer = await this.#locks.attempt({ resource, owner, ttlMs: ENDLESS_TTL_MS }, timeoutMs);
    return { ...value, token: answer instanceof Lease ? answer.token : null };
  }

  async #withLease({ f, value }: Invocation<LockServiceOps>): Promise<Output<LockServiceOps>> {
    const { timeoutMs } = this.#worker;
    switch (f) {
      case 'tryAcquire':
        return Object.assign({}, value, await this.#keepLease(value, this.#locks.tryAcquire(value, timeoutMs)));
      case 'acquire': {
        const patienceMs = Math.min(value.timeoutMs, timeoutMs);
        return Object.assign({}, value, await this.#keepLease(value, this.#locks.acquire(value, patienceMs)));
      }
      case 'renew':
        return Object.assign({}, value, await this.#renew(value));
      case 'release': {
        const lease = this.#leases.take(value);
        await this.#locks.release(lease, timeoutMs);
        return Object.assign({}, value, { token: lease.token });
      }
      case 'crash':
        return Object.assign({}, value, { token: this.#leases.take(value).token });
      case 'isLocked':
        return Object.assign({}, value, { locked: (await this.#locks.holderOf(value.resource, timeoutMs)) !== null });
      case 'info':
        return Object.assign({}, value, { holder: await this.#locks.holderOf(value.resource, timeoutMs) });
      case 'list':
        return Object.assign({}, value, { locks: await this.#locks.list(value.prefix, timeoutMs) });
      case 'store':
        return Object.assign({}, value, { token: await this.#store(value) });
      case 'increment':
        return Object.assign({}, value, await increment(this.#worker, value));
      case 'runJob':
        return Object.assign({}, value, await runJob(this.#worker, value));
      case 'read':
        return Object.assign({}, value, await this.#locks.content(value.resource, timeoutMs));
    }
  }

  close(): void {
    for (const lease of this.#leases.values()) lease.stopRenewal();
    this.#connection.close();
  }

  async #keepLease(
    { resource }: AcquireRequest,
    asked: Promise<Lease>,
  ): Promise<{ token: number; waitedMs: number } & Belief> {
    const { runtime, variant } = this.#worker;
    const calledAtMs = nowMs(runtime);
    const lease = await asked;
    this.#leases.set(resource, lease);
    if (variant.touchesFirst) await this.#touch(lease);
    return { token: lease.token, waitedMs: lease.sentAtMs - calledAtMs, ...beliefUntil(lease.untilMs, calledAtMs) };
  }

  /** If this fails, the client may hold the lock all the same, so the outcome is unknown. */
  async #touch(lease: Lease): Promise<void> {
    try {
      await this.#locks.work(lease, { f: 'fetch' }, this.#worker.timeoutMs);
    } catch (error) {
      throw error instanceof DidNotHappen ? new Error(error.message) : error;
    }
  }

  /** Writes the token itself, because the value does not matter. */
  async #store(claimed: Claimed): Promise<number> {
    const lease = this.#leases.of(claimed);
    const { token } = lease;
    await new Task(this.#worker).write(lease, (timeoutMs) =>
      this.#locks.work(lease, { f: 'store', value: token }, timeoutMs),
    );
    return token;
  }

  async #renew(claimed: Claimed): Promise<{ token: number } & Belief> {
    const calledAtMs = nowMs(this.#worker.runtime);
    const lease = this.#leases.of(claimed);
    if (!lease.isHeld) {
      this.#leases.delete(claimed.resource);
      throw new DidNotHappen(`the lease of ${claimed.resource} may have run out`);
    }
    try {
      await this.#locks.renew(lease, this.#worker.timeoutMs);
      return { token: lease.token, ...beliefUntil(lease.untilMs, calledAtMs) };
    } catch (error) {
      if (error instanceof DidNotHappen) this.#leases.delete(claimed.resource);
      throw Object.assign(Object(error), beliefUntil(lease.untilMs, calledAtMs));
    }
  }
}

/** How long a holder works between its read and its write. */
const PROCESSING_MS = { low: 5, high: 30 };
/** The time from the last clock check until the request leaves: encoding, system calls and scheduling. */
const SENDING_DELAY_MS = { low: 1, high: 10 };

/** What a task under a lock needs. */
interface Worker {
  readonly runtime: Runtime;
  readonly locks: Locks;
  readonly variant: LockVariant;
  /** The time limit of the whole task. */
  readonly timeoutMs: number;
}

/** Reads the number of a resource, writes the next one and returns it. */
async function increment(worker: Worker, request: AcquireRequest): Promise<{ token: number; value: number }> {
  const { runtime, locks } = worker;
  const task = new Task(worker);
  const lease = await task.acquire((timeoutMs) => locks.acquire(request, timeoutMs));
  return task.withLease(lease, async () => {
    const { value } = await task.fetch(lease);
    await sleep(runtime.timers, randomBetween(runtime, PROCESSING_MS));
    await task.write(lease, (timeoutMs) => locks.work(lease, { f: 'store', value: value + 1 }, timeoutMs));
    return { token: lease.token, value: value + 1 };
  });
}

/** Runs a job if it is not done yet. If another client holds the lock, that client is running the job. */
async function runJob(worker: Worker, request: AcquireRequest): Promise<{ token: number; outcome: 'ran' | 'done' }> {
  const { runtime, locks, variant } = worker;
  const task = new Task(worker);
  const lease = await task.acquire((timeoutMs) => locks.tryAcquire(request, timeoutMs));
  return task.withLease(lease, async () => {
    const { token } = lease;
    const { effects } = await task.fetch(lease);
    if (variant.checksRecord && effects.length > 0) return { token, outcome: 'done' };
    await sleep(runtime.timers, randomBetween(runtime, PROCESSING_MS));
    await task.write(lease, (timeoutMs) => locks.work(lease, { f: 'perform', owner: lease.owner }, timeoutMs));
    return { token, outcome: 'ran' };
  });
}

/**
 * A task under a lock, such as an increment: acquire, read, process, write, release. Only the write can have an effect.
 * A careful holder checks its clock before each step. That does not make the write safe, because a pause can happen
 * between the check and the request. Only the fence at the resource makes it safe.
 */
class Task {
  readonly #worker: Worker;
  readonly #deadlineMs: number;

  constructor(worker: Worker) {
    this.#worker = worker;
    this.#deadlineMs = nowMs(worker.runtime) + worker.timeoutMs;
  }

  /** Errors before the write become `DidNotHappen`. */
  async acquire(get: (timeoutMs: number) => Promise<Lease>): Promise<Lease> {
    return withoutEffect(get(this.#remainingMs));
  }

  async fetch(lease: Lease): Promise<Content> {
    this.#mustHold(lease);
    return withoutEffect(this.#worker.locks.work(lease, { f: 'fetch' }, this.#remainingMs));
  }

  async write(lease: Lease, send: (timeoutMs: number) => Promise<Content>): Promise<void> {
    const { runtime } = this.#worker;
    this.#mustHold(lease);
    await sleep(runtime.timers, randomBetween(runtime, SENDING_DELAY_MS));
    await send(this.#remainingMs);
  }

  /** Renews the lease during the work, and releases it afterwards. The result does not depend on the release. */
  async withLease<T>(lease: Lease, work: () => Promise<T>): Promise<T> {
    const { locks, variant } = this.#worker;
    if (variant.renews) lease.renewInBackground((renewed) => locks.renew(renewed, renewed.ttlMs));
    try {
      return await work();
    } finally {
      // If the release fails, the lock becomes free when the lease expires.
      await locks.release(lease, Math.min(this.#remainingMs, lease.ttlMs)).catch(() => undefined);
    }
  }

  #mustHold(lease: Lease): void {
    if (lease.isHeld) return;
    this.#worker.runtime.reached?.('holder stopped in doubt' satisfies LockSituation);
    throw new DidNotHappen(`the lease of ${lease.resource} may have run out`);
  }

  get #remainingMs(): number {
    return Math.max(1, this.#deadlineMs - nowMs(this.#worker.runtime));
  }
}

function randomBetween({ random }: Runtime, { low, high }: { readonly low: number; readonly high: number }): number {
  return low + random.float() * (high - low);
}
