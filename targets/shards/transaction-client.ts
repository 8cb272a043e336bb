/**
 * Runs transactions for a client. The group of the first key coordinates: it answers at once if it has all keys, and
 * otherwise the client asks until there is a decision. If another transaction holds a key, the client tries again.
 */

import { sleep } from '../../harness/core/sleep.ts';
import type { Connection, Session } from '../replication/client.ts';
import type { Runtime } from '../runtime.ts';
import { DidNotHappen } from '../target.ts';
import { type Result, result, type ShardTypes } from './messages.ts';
import { groupOf, joined, partsOf, type Step, type Value } from './transaction.ts';

/** Pauses grow up to this time. */
const LONGEST_PAUSE_MS = 50;

interface TransactionClientOptions {
  readonly timeoutMs: number;
  /** False: each group carries out its part by itself, without an agreement between them. */
  readonly isAtomic: boolean;
}

export class TransactionClient {
  readonly #runtime: Pick<Runtime, 'clock' | 'timers' | 'random'>;
  /** By the number of the group. */
  readonly #sessions: readonly Session<ShardTypes>[];
  readonly #options: TransactionClientOptions;

  constructor(
    runtime: Pick<Runtime, 'clock' | 'timers' | 'random'>,
    connections: readonly Pick<Connection<ShardTypes>, 'openSession'>[],
    options: TransactionClientOptions,
  ) {
    this.#runtime = runtime;
    this.#sessions = connections.map((connection) => connection.openSession());
    this.#options = options;
  }

  /** Returns what the reads found, in the order of the steps, or null if a condition does not hold. */
  async run(steps: readonly Step[]): Promise<readonly Value[] | null> {
    const { length: groups } = this.#sessions;
    const deadlineMs = this.#nowMs + this.#options.timeoutMs;
    if (this.#options.isAtomic) return foundBy(await this.#untilFree(steps, deadlineMs));
    const parts = new Map<number, readonly Value[]>();
    for (const [group, part] of partsOf(steps, groups)) {
      const found = foundBy(await this.#part(part, deadlineMs, parts.size > 0));
      if (found === null && parts.size > 0)
        throw new Error('a group refused its part, after another one had carried out its own');
      if (found === null) return null;
      parts.set(group, found);
    }
    return joined(steps, groups, parts);
  }

  get #nowMs(): number {
    return this.#runtime.clock.monotonic() / 1e6;
  }

  /** If an earlier part has changed something, nobody can say any more that nothing happened. */
  async #part(steps: readonly Step[], deadlineMs: number, isLater: boolean): Promise<Result> {
    try {
      return await this.#untilFree(steps, deadlineMs);
    } catch (error) {
      if (isLater && error instanceof DidNotHappen && !changesNothing(steps)) throw new Error(error.message);
      throw error;
    }
  }

  /** Tries again while other transactions hold the keys. */
  async #untilFree(steps: readonly Step[], deadlineMs: number): Promise<Result> {
    for (let pauseMs = 2; ; pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)) {
      const answer = await this.#attempt(steps, deadlineMs);
      if (answer.is !== 'conflict') return answer;
      await sleep(this.#runtime.timers, this.#runtime.random.float() * pauseMs);
      if (this.#nowMs >= deadlineMs) throw new DidNotHappen('other transactions held the keys');
    }
  }

  async #attempt(steps: readonly Step[], deadlineMs: number): Promise<Result> {
    const [[, key]] = steps as readonly [Step];
    const session = this.#sessions[groupOf(key, this.#sessions.length)] as Session<ShardTypes>;
    const limit = () => ({ timeoutMs: Math.max(0, Math.ceil(deadlineMs - this.#nowMs)) });
    const [only] = steps;
    if (steps.length === 1 && only?.[0] === 'read') return session.query({ f: 'read', key }, limit());
    let answer: Result = result('open');
    try {
      answer = await session.command({ f: 'transact', steps }, limit());
      for (let pauseMs = 1; answer.is === 'open'; pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)) {
        await sleep(this.#runtime.timers, pauseMs);
        answer = await session.query({ f: 'decision', number: answer.number }, limit());
      }
      return answer;
    } catch (error) {
      // The question about a decision changes nothing, but the transaction may.
      const isUnknown = answer.number > 0 || !(error instanceof DidNotHappen);
      if (!isUnknown) throw error;
      const text = `no decision within ${this.#options.timeoutMs} ms`;
      throw changesNothing(steps) ? new DidNotHappen(text) : new Error(text);
    }
  }
}

const foundBy = ({ is, found }: Result): readonly Value[] | null => (is === 'refused' ? null : found);

const changesNothing = (steps: readonly Step[]): boolean => steps.every(([f]) => f === 'read');
