/**
 * A client of Redlock: it has a lock if a majority of independent servers granted it in time. The servers can be nodes
 * of the simulation or real Redis servers.
 */

import { sleep } from '../../harness/core/sleep.ts';
import type { Invocation, Output } from '../../histories/op.ts';
import type { Belief, Claimed, ExclusiveLockOps } from '../../histories/vocabularies.ts';
import { HeldLocks } from '../held-locks.ts';
import { beliefUntil, heldUntilMs } from '../lease-belief.ts';
import type { Runtime } from '../runtime.ts';
import { type Client, DidNotHappen } from '../target.ts';
import type { Command } from './messages.ts';
import type { RedlockRules } from './rules.ts';
import type { RedlockSituation } from './situations.ts';

/** Sends a command to one server. Resolves with undefined if there is no answer in time. Never rejects. */
export type Ask = (command: Command) => Promise<boolean | undefined>;

export interface RedlockOptions {
  readonly host: Pick<Runtime, 'clock' | 'timers' | 'random' | 'reached'>;
  readonly servers: readonly Ask[];
  readonly rules: RedlockRules;
  /** Whether the client gives up a lock whose TTL may be over. */
  readonly isCareful: boolean;
  readonly timeoutMs: number;
  /** Called when the harness closes the client. */
  close(): void;
}

/** The time limit for one server, so that a dead one costs only a small part of the TTL. */
export const serverTimeoutMs = (ttlMs: number): number => ttlMs / 20;
/** Clocks may drift apart during the TTL, and Redis expires keys with a precision of a millisecond. */
const driftMs = (ttlMs: number): number => ttlMs * 0.01 + 2;
/** The pause before the next attempt. It is random, so that one of several clients is first. */
const RETRY_MS = { low: 10, high: 100 };
const GREATEST_TOKEN = 2 ** 48;

interface Lease {
  readonly token: number;
  readonly ttlMs: number;
  /** When the TTL began, by the clock of the client. */
  readonly beganAtMs: number;
}

export class RedlockClient implements Client<ExclusiveLockOps> {
  readonly #options: RedlockOptions;
  readonly #leases = new HeldLocks<Lease>();

  constructor(options: RedlockOptions) {
    this.#options = options;
  }

  async invoke({ f, value }: Invocation<ExclusiveLockOps>): Promise<Output<ExclusiveLockOps>> {
    switch (f) {
      case 'tryAcquire':
        return { ...value, ...(await this.#acquire(value, 0)) };
      case 'acquire':
        return { ...value, ...(await this.#acquire(value, Math.min(value.timeoutMs, this.#options.timeoutMs))) };
      case 'renew':
        return { ...value, ...(await this.#renew(value)) };
      case 'release': {
        const { token } = this.#leases.take(value);
        const answers = await this.#askAll({ type: 'release', resource: value.resource, token });
        if (answers.length < this.#quorum) throw new Error(`only ${answers.length} servers answered the release`);
        return { ...value, token };
      }
      case 'crash':
        return { ...value, token: this.#leases.take(value).token };
    }
  }

  close(): void {
    this.#options.close();
  }

  /** Tries again until `patienceMs` are over. `waitedMs` is the time until the TTL began. */
  async #acquire({ resource, ttlMs }: { readonly resource: string; readonly ttlMs: number }, patienceMs: number) {
    const { random, timers } = this.#options.host;
    const calledAtMs = this.#nowMs;
    for (;;) {
      const token = random.between(1, GREATEST_TOKEN);
      const beganAtMs = await this.#majority({ type: 'acquire', resource, token, ttlMs });
      if (beganAtMs !== undefined) {
        this.#leases.set(resource, { token, ttlMs, beganAtMs });
        const belief = beliefUntil(heldUntilMs(beganAtMs, ttlMs, this.#options.isCareful), calledAtMs);
        return { token, waitedMs: beganAtMs - calledAtMs, ...belief };
      }
      await this.#askAll({ type: 'release', resource, token });
      const pauseMs = random.between(RETRY_MS.low, RETRY_MS.high);
      if (this.#nowMs + pauseMs >= calledAtMs + patienceMs)
        throw new DidNotHappen(`no majority of the servers granted ${resource}`);
      await sleep(timers, pauseMs);
    }
  }

  async #renew(claimed: Claimed): Promise<{ token: number } & Belief> {
    const calledAtMs = this.#nowMs;
    const { isCareful } = this.#options;
    const { resource } = claimed;
    const { token, ttlMs, beganAtMs } = this.#leases.take(claimed);
    if (calledAtMs >= heldUntilMs(beganAtMs, ttlMs, isCareful))
      throw new DidNotHappen(`the TTL of ${resource} may be over`);
    const renewedAtMs = await this.#majority({ type: 'extend', resource, token, ttlMs });
    if (renewedAtMs === undefined) {
      this.#reached('renewal refused');
      // The caller still uses the lock until it hears of this. So the servers keep the lock until its TTL is over.
      throw new DidNotHappen(`no majority of the servers extended ${resource}`);
    }
    this.#leases.set(resource, { token, ttlMs, beganAtMs: renewedAtMs });
    return { token, ...beliefUntil(heldUntilMs(renewedAtMs, ttlMs, isCareful), calledAtMs) };
  }

  /** Returns when the TTL began if a majority agreed in time, and undefined otherwise. */
  async #majority(command: Extract<Command, { readonly ttlMs: number }>): Promise<number | undefined> {
    const { ttlMs } = command;
    const sentAtMs = this.#nowMs;
    const answers = await this.#askAll(command);
    const agreed = answers.filter(Boolean).length;
    if (agreed < this.#quorum) {
      if (agreed > 0) this.#reached('granted by a minority');
      return undefined;
    }
    if (agreed < this.#options.servers.length) this.#reached('granted by a majority');
    if (!this.#options.rules.countsFromRequest) return this.#nowMs;
    if (ttlMs - (this.#nowMs - sentAtMs) - driftMs(ttlMs) > 0) return sentAtMs;
    this.#reached('too late');
    return undefined;
  }

  /** Asks one server after the other, and returns the answers. */
  async #askAll(command: Command): Promise<readonly boolean[]> {
    const answers: boolean[] = [];
    for (const ask of this.#options.servers) {
      const answer = await ask(command);
      if (answer !== undefined) answers.push(answer);
    }
    return answers;
  }

  get #quorum(): number {
    return this.#options.rules.quorum(this.#options.servers.length);
  }

  get #nowMs(): number {
    return this.#options.host.clock.monotonic() / 1e6;
  }

  #reached(situation: RedlockSituation): void {
    this.#options.host.reached?.(situation);
  }
}
