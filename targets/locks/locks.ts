/**
 * The client library of the lock service: one method for each operation. A refusal throws `DidNotHappen`; after any
 * other error the outcome is unknown. The service does not block, so `acquire` retries, with random and growing pauses
 * that spread waiting clients over time.
 */

import { withoutStack } from '../../harness/core/errors.ts';
import { sleep } from '../../harness/core/sleep.ts';
import { heldUntilMs } from '../lease-belief.ts';
import type { Connection, Session } from '../replication/client.ts';
import type { Runtime, Timer } from '../runtime.ts';
import { DidNotHappen } from '../target.ts';
import { type Command, type Holder, type LockTypes, NO_STAMP, OWN_TOKEN, type Owner, type Result } from './messages.ts';
import type { LockVariant } from './settings.ts';
import type { LockSituation } from './situations.ts';

const FIRST_PAUSE_MS = 10;
const LONGEST_PAUSE_MS = 200;
/**
 * The minimum time for an attempt, even close to the deadline. An attempt without an answer leaves it unknown who holds
 * the lock.
 */
const SHORTEST_ATTEMPT_MS = 250;

export interface AcquireRequest {
  readonly resource: string;
  readonly owner: Owner;
  readonly ttlMs: number;
}

export class Locks {
  readonly #runtime: Runtime;
  readonly #variant: LockVariant;
  readonly #session: Session<LockTypes>;
  /** A second session for renewals, because a session has one command in flight and the holder works meanwhile. */
  readonly #renewals: Session<LockTypes>;

  constructor(runtime: Runtime, connection: Connection<LockTypes>, variant: LockVariant) {
    this.#runtime = runtime;
    this.#variant = variant;
    this.#session = connection.openSession();
    this.#renewals = connection.openSession();
  }

  async tryAcquire(request: AcquireRequest, timeoutMs: number): Promise<Lease> {
    const answer = await this.attempt(request, timeoutMs);
    if (answer instanceof Lease) return answer;
    throw withoutStack(DidNotHappen, `${request.resource} is held by ${answer.owner} with token ${answer.token}`);
  }

  /** Retries until the deadline. If an attempt gets no answer, the client may hold the lock without knowing it. */
  async acquire(request: AcquireRequest, timeoutMs: number): Promise<Lease> {
    const deadlineMs = nowMs(this.#runtime) + timeoutMs;
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(pauseMs * 2, LONGEST_PAUSE_MS)) {
      const answer = await this.attempt(request, Math.max(SHORTEST_ATTEMPT_MS, deadlineMs - nowMs(this.#runtime)));
      if (answer instanceof Lease) return answer;
      const waitMs = pauseMs * (0.5 + this.#runtime.random.float());
      if (nowMs(this.#runtime) + waitMs >= deadlineMs) {
        const { owner, token } = answer;
        throw new DidNotHappen(
          `${request.resource} was not to be had for ${timeoutMs} ms: it is held by ${owner} with token ${token}`,
        );
      }
      await sleep(this.#runtime.timers, waitMs);
    }
  }

  async renew(lease: Lease, timeoutMs: number): Promise<void> {
    const sentAtMs = nowMs(this.#runtime);
    const { resource, owner, token, ttlMs } = lease;
    const answer = await this.#renewals.command(
      { f: 'renew', resource, owner, token, ttlMs, stamp: NO_STAMP },
      { timeoutMs },
    );
    if (answer.is === 'done') {
      lease.markRenewed(sentAtMs);
      return;
    }
    lease.markLost();
    this.#runtime.reached?.('renewal refused to a holder' satisfies LockSituation);
    throw new DidNotHappen(notHeldMessage(lease));
  }

  async release(lease: Lease, timeoutMs: number): Promise<void> {
    lease.stopRenewal();
    const { resource, owner, token } = lease;
    const answer = await this.#session.command({ f: 'release', resource, owner, token }, { timeoutMs });
    if (answer.is !== 'done') throw new DidNotHappen(notHeldMessage(lease));
  }

  /** Releases the lock once, whatever its token. Returns false if this owner does not hold it. */
  async releaseAs(owner: Owner, resource: string, timeoutMs: number): Promise<boolean> {
    const answer = await this.#session.command({ f: 'release', resource, owner, token: OWN_TOKEN }, { timeoutMs });
    return answer.is === 'done';
  }

  async holderOf(resource: string, timeoutMs: number): Promise<Holder | null> {
    const [holder] = locksOf(await this.#session.query({ f: 'lock', resource }, { timeoutMs }));
    return holder === undefined ? null : { owner: holder.owner, token: holder.token };
  }

  async list(prefix: string, timeoutMs: number): Promise<readonly (Holder & { readonly resource: string })[]> {
    return locksOf(await this.#session.query({ f: 'locks', prefix }, { timeoutMs }));
  }

  /** Works on the resource with the token of the lease. The fence refuses it if the resource has seen a newer token. */
  async work(lease: Lease, what: Work, timeoutMs: number): Promise<Content> {
    const { resource, token } = lease;
    const command: Command = { ...what, resource, token, isFenced: this.#variant.isFenced };
    const answer = await this.#session.command(command, { timeoutMs });
    if (answer.is !== 'stale') return contentOf(answer);
    throw new DidNotHappen(`${resource} has seen token ${answer.newest}: token ${token} is too old`);
  }

  async content(resource: string, timeoutMs: number): Promise<Content> {
    const query = { f: 'content' as const, resource, isFenced: this.#variant.isFenced };
    return contentOf(await this.#session.query(query, { timeoutMs }));
  }

  /** Returns the new lease, or the current holder. */
  async attempt({ resource, owner, ttlMs }: AcquireRequest, timeoutMs: number): Promise<Lease | Holder> {
    const sentAtMs = nowMs(this.#runtime);
    const answer = await this.#session.command(
      { f: 'acquire', resource, owner, ttlMs, stamp: NO_STAMP },
      { timeoutMs },
    );
    if (answer.is === 'held') return answer;
    if (answer.is !== 'granted') throw new Error(`an acquire was answered with ${answer.is}`);
    const { isCareful } = this.#variant;
    return new Lease(this.#runtime, { resource, owner, token: answer.token, ttlMs, sentAtMs, isCareful });
  }
}

type Work =
  | { readonly f: 'fetch' }
  | { readonly f: 'store'; readonly value: number }
  | { readonly f: 'perform'; readonly owner: Owner };

export interface Content {
  readonly value: number;
  readonly effects: readonly Holder[];
}

const notHeldMessage = ({ resource, owner }: { readonly resource: string; readonly owner: Owner }): string =>
  `${resource} is not held by ${owner}`;

function contentOf(answer: Result): Content {
  if (answer.is !== 'content') throw new Error(`work on a resource was answered with ${answer.is}`);
  return { value: answer.value, effects: answer.effects };
}

function locksOf(answer: Result): readonly (Holder & { readonly resource: string })[] {
  if (answer.is !== 'locks') throw new Error(`a question about locks was answered with ${answer.is}`);
  return answer.locks;
}

/** A holder renews three times per TTL, so it can lose one renewal. */
const RENEWALS_PER_TTL = 3;

interface LeaseOptions {
  readonly resource: string;
  readonly owner: number | string;
  readonly token: number;
  readonly ttlMs: number;
  /** When the acquisition was sent, by the client's monotonic clock. */
  readonly sentAtMs: number;
  readonly isCareful: boolean;
}

/**
 * A lease from the view of its holder. The time counts from when the last successful acquisition or renewal was *sent*,
 * by the client's monotonic clock; the service starts to count later. A careful holder stops before the lease can
 * expire at the service. A trusting holder continues until the service refuses a renewal.
 */
export class Lease {
  readonly resource: string;
  readonly owner: number | string;
  readonly token: number;
  readonly ttlMs: number;
  readonly #runtime: Runtime;
  readonly #isCareful: boolean;
  #sentAtMs: number;
  #isLost = false;
  #renewal: Timer | undefined;

  constructor(runtime: Runtime, options: LeaseOptions) {
    this.#runtime = runtime;
    this.resource = options.resource;
    this.owner = options.owner;
    this.token = options.token;
    this.ttlMs = options.ttlMs;
    this.#sentAtMs = options.sentAtMs;
    this.#isCareful = options.isCareful;
  }

  /** When the last successful acquisition or renewal was sent, by the client's monotonic clock. */
  get sentAtMs(): number {
    return this.#sentAtMs;
  }

  /** When the holder stops by its own clock, unless it learns earlier that the lock is lost. */
  get untilMs(): number {
    return heldUntilMs(this.#sentAtMs, this.ttlMs, this.#isCareful);
  }

  /** Whether the holder still believes that it holds the lock. */
  get isHeld(): boolean {
    if (this.#isLost) return false;
    return nowMs(this.#runtime) < this.untilMs;
  }

  markRenewed(sentAtMs: number): void {
    this.#sentAtMs = Math.max(this.#sentAtMs, sentAtMs);
  }

  markLost(): void {
    this.#isLost = true;
  }

  /** Renews the lease in the background until `stopRenewal`. Renewals share a session, so only one is in flight. */
  renewInBackground(renew: (lease: Lease) => Promise<void>): void {
    this.#renewal = this.#runtime.timers.after(this.ttlMs / RENEWALS_PER_TTL, () => {
      const scheduleNext = (): void => {
        if (this.#renewal !== undefined) this.renewInBackground(renew);
      };
      // Ignores the error: if the lease is lost, the next renewal fails, too.
      renew(this).then(scheduleNext, scheduleNext);
    });
  }

  stopRenewal(): void {
    this.#renewal?.cancel();
    this.#renewal = undefined;
  }
}

export const nowMs = (runtime: Runtime): number => runtime.clock.monotonic() / 1e6;
