/**
 * A client of the key-value store. A watcher asks one node again and again for the changes after those that it has. If
 * the node does not answer, the watcher goes on at the next one.
 */

import { sleep } from '../../harness/core/sleep.ts';
import type { Invocation, Output } from '../../histories/op.ts';
import type { KeyVersion, MvccOps, WatchMessage } from '../../histories/vocabularies.ts';
import type { Connection, Session } from '../replication/client.ts';
import type { Runtime } from '../runtime.ts';
import { type Client, type ClientOptions, DidNotHappen } from '../target.ts';
import type { Command, KvTypes, Query, Result, Transaction } from './messages.ts';
import type { KvRules } from './rules.ts';
import type { KvSituation } from './situations.ts';

/** The pause of a watcher that has received everything. */
const WATCH_PAUSE_MS = 50;
/** A watcher that gets no answer for this time asks another node. */
const WATCH_TIMEOUT_MS = 200;

interface KvClientOptions extends Pick<ClientOptions, 'timeoutMs' | 'settings'> {
  readonly rules: Pick<KvRules, 'resumesFrom'>;
}

/** The part of a connection that this client uses. */
type KvConnection = Pick<Connection<KvTypes>, 'openSession' | 'query' | 'close'>;

export class KvClient implements Client<MvccOps> {
  readonly #runtime: Runtime;
  readonly #connection: KvConnection;
  readonly #session: Session<KvTypes>;
  readonly #options: KvClientOptions;

  constructor(runtime: Runtime, connection: KvConnection, options: KvClientOptions) {
    this.#runtime = runtime;
    this.#connection = connection;
    this.#session = connection.openSession();
    this.#options = options;
  }

  async invoke({ f, value }: Invocation<MvccOps>): Promise<Output<MvccOps>> {
    switch (f) {
      case 'put': {
        const { key, value: text, lease } = value;
        const put = lease === undefined ? (['put', key, text] as const) : (['put', key, text, lease] as const);
        return { ...value, revision: (await this.#transact({ compare: [], success: [put], failure: [] })).revision };
      }
      case 'remove': {
        const { results, revision } = await this.#transact({
          compare: [],
          success: [['remove', value.key]],
          failure: [],
        });
        return { ...value, removed: results[0] === true, revision };
      }
      case 'txn': {
        const { succeeded, results, revision } = await this.#transact(value);
        return { ...value, succeeded, results, revision };
      }
      case 'range': {
        const isSerializable = this.#options.settings.reads === 'serializable';
        const query: Query = { f, prefix: value.prefix, at: value.at ?? 0, isSerializable };
        const answer = await this.#connection.query(query, { ...this.#options, anywhere: isSerializable });
        return { ...value, found: expected('found', answer).versions, revision: answer.revision };
      }
      case 'watch':
        return this.#watch(value);
      default:
        expected('done', await this.#command({ f, ...value } as Command));
        return value;
    }
  }

  close(): void {
    this.#connection.close();
  }

  async #transact(transaction: Transaction): Promise<Extract<Result, { is: 'committed' }>> {
    return expected('committed', await this.#command({ f: 'txn', ...transaction }));
  }

  #command(command: Command): Promise<Result> {
    return this.#session.command(command, this.#options);
  }

  async #watch(input: MvccOps['watch']['input']): Promise<MvccOps['watch']['output']> {
    const { prefix, from, forMs, until = Number.POSITIVE_INFINITY } = input;
    const endMs = this.#nowMs + forMs;
    const messages: WatchMessage[] = [];
    let next = from;
    let isAnswered = false;
    while (next <= until && this.#nowMs < endMs) {
      const answer = await this.#changes(prefix, next);
      if (answer === undefined) {
        next = this.#options.rules.resumesFrom(next);
        this.#runtime.reached?.('watcher reconnected' satisfies KvSituation);
        continue;
      }
      isAnswered = true;
      if (answer.is === 'compacted') return { ...input, messages, compacted: answer.first };
      const { versions, progress } = expected('events', answer);
      addMessage(messages, versions, progress);
      const isBehind = versions.length > 0;
      // A node that is behind the others can answer with a progress before `next`.
      next = Math.max(next, progress + 1, (versions.at(-1)?.mod ?? 0) + 1);
      if (!isBehind) await sleep(this.#runtime.timers, WATCH_PAUSE_MS);
    }
    if (!isAnswered) throw new DidNotHappen('no node answered the watcher');
    if (Number.isFinite(until) && next <= until) throw new DidNotHappen(`revision ${until} did not arrive`);
    return { ...input, messages };
  }

  /** Returns undefined if the node does not answer. */
  async #changes(prefix: string, from: number): Promise<Result | undefined> {
    try {
      return await this.#connection.query(
        { f: 'watch', prefix, from },
        { timeoutMs: WATCH_TIMEOUT_MS, anywhere: true },
      );
    } catch (error) {
      if (error instanceof DidNotHappen) return undefined;
      throw error;
    }
  }

  get #nowMs(): number {
    return this.#runtime.clock.monotonic() / 1e6;
  }
}

/** Adds a message. Of several messages without changes, only the last one is kept. */
function addMessage(messages: WatchMessage[], events: readonly KeyVersion[], progress: number): void {
  if (events.length === 0 && messages.at(-1)?.events.length === 0) messages.pop();
  messages.push({ events, progress });
}

/** Returns the answer if it has this form. A refusal changed nothing. */
function expected<I extends Result['is']>(is: I, answer: Result): Extract<Result, { is: I }> {
  if (answer.is === 'refused') throw new DidNotHappen(answer.reason);
  if (answer.is === 'compacted') throw new DidNotHappen('required revision has been compacted');
  if (answer.is !== is) throw new Error(`expected an answer of the form ${is}, got ${answer.is}`);
  return answer as Extract<Result, { is: I }>;
}
