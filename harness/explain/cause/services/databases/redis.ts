/**
 * Pairs the commands on a connection to Redis with their replies. Each command has one reply, in order, except within
 * MULTI, for subscriptions, and after CLIENT REPLY. Messages of channels come in between.
 */

import { HIDDEN } from '../../../../core/passwords.ts';
import { redisCommand } from '../../../../environments/wire/redis-commands.ts';
import { itemsOf, leavesOf, type RespValue, respValues } from '../../../../environments/wire/resp.ts';
import type { Conversation, WireResult, WireStatement } from './conversation.ts';
import { commandText, isError, isPasswordKey, replyText, type Scripts, shaOf } from './redis-text.ts';

const SUBSCRIPTION = /^([PS]?)(UN)?SUBSCRIBE$/;

export const isRedis = (sent: Buffer): boolean => /^\*\d+\r\n\$\d+\r\n/.test(sent.toString('latin1', 0, 32));

export function scriptsIn(sent: Buffer): readonly (readonly [sha: string, text: string])[] {
  return (isRedis(sent) ? respValues(sent) : []).flatMap((command) => {
    const [name, first, second] = leavesOf(command);
    const isLoad = /^script$/i.test(String(name)) && /^load$/i.test(String(first));
    const script = isLoad ? second : /^eval(?:_ro)?$/i.test(String(name)) ? first : undefined;
    return script === undefined ? [] : [[shaOf(script), String(script)] as const];
  });
}

export function readRedis(sent: Buffer, answered: Buffer, scripts: Scripts): Conversation {
  const replies = new Replies(respValues(answered));
  const statements: WireStatement[] = [];
  let transactions = 0;
  let queued: WireStatement[] | undefined;
  for (const command of respValues(sent)) {
    const words = leavesOf(command);
    const [name = '', ...parameters] = words.map(String);
    const verb = name.toUpperCase();
    const reply = replies.to(verb, parameters);
    const isEnd = queued !== undefined && (verb === 'EXEC' || verb === 'DISCARD');
    if (verb === 'MULTI' && queued === undefined) [queued, transactions] = [[], transactions + 1];
    const statement: WireStatement = {
      text: commandText(words, scripts),
      verb,
      role: isEnd || verb === 'MULTI' ? 'control' : redisCommand([verb]).isSetup ? 'setup' : 'work',
      parameters,
      start: command.start,
      end: command.end,
      result: reply && resultOf(reply, reply, [verb, ...parameters]),
      transaction: queued && transactions,
      endsTransaction: isEnd,
    };
    statements.push(statement);
    if (!isEnd) queued?.push(statement);
    else {
      if (verb === 'EXEC') runTogether(queued ?? [], statement, reply);
      queued = undefined;
    }
  }
  return { system: 'redis', statements, pushes: replies.pushes() };
}

function resultOf(
  value: RespValue,
  { start, end }: Pick<RespValue, 'start' | 'end'>,
  [verb, ...words]: readonly string[] = [],
): WireResult {
  const isSecret =
    (verb === 'ACL' || words.some(isPasswordKey)) && !'+-:_'.includes(value.type) && value.content !== null;
  const values = leavesOf(value).map(String);
  const isNothing = values.every((one) => one === '' || one === '0');
  return {
    text: isSecret ? HIDDEN : replyText(value),
    values,
    kind: isError(value) ? 'error' : isNothing ? 'nothing' : 'something',
    start,
    end,
  };
}

/** The commands since MULTI run when EXEC comes, and its reply has their results. */
function runTogether(queued: readonly WireStatement[], exec: WireStatement, reply: RespValue | undefined): void {
  const results = reply === undefined ? [] : [...itemsOf(reply)];
  for (const statement of queued) {
    if (reply === undefined || statement.result?.kind === 'error') continue;
    const own = statement.verb === 'MULTI' ? undefined : results.shift();
    const text = statement.verb === 'MULTI' ? '' : 'not run';
    statement.end = exec.end;
    statement.result = own
      ? resultOf(own, reply, [statement.verb, ...statement.parameters])
      : { ...resultOf(reply, reply), text, kind: 'nothing' };
  }
  if (exec.result === undefined || exec.result.kind === 'error') return;
  exec.result = { ...exec.result, text: reply?.content === null ? 'aborted: a watched key has changed' : 'committed' };
}

class Replies {
  readonly #values: readonly RespValue[];
  readonly #pushes: RespValue[] = [];
  /** The channels, by the letter of their kind: none, P for patterns, S for shards. */
  readonly #channels = new Map<string, ReadonlySet<string>>();
  #next = 0;
  #isResp3 = false;
  #mode = 'ON';

  constructor(values: readonly RespValue[]) {
    this.#values = values;
  }

  to(verb: string, parameters: readonly string[]): RespValue | undefined {
    const wasSkipped = this.#mode === 'SKIP';
    if (wasSkipped) this.#mode = 'ON';
    const mode = verb === 'CLIENT' && /^reply$/i.test(parameters[0] ?? '') ? parameters[1]?.toUpperCase() : undefined;
    this.#mode = mode ?? this.#mode;
    if (this.#mode !== 'ON' || (wasSkipped && mode === undefined)) return undefined;
    const reply = this.#take();
    if (reply === undefined || isError(reply)) return reply;
    if (verb === 'HELLO') this.#isResp3 = reply.type === '%';
    if (verb === 'RESET') this.#channels.clear();
    const [isSubscription, kind = '', leaves] = SUBSCRIPTION.exec(verb) ?? [];
    if (isSubscription === undefined || reply.type === '+') return reply;
    // Each channel is confirmed by itself. Without a name, UNSUBSCRIBE leaves all.
    const before = [...(this.#channels.get(kind) ?? [])];
    const named = parameters.length > 0 ? parameters : before;
    for (let left = named.length; left > 1; left--) this.#take();
    this.#channels.set(kind, new Set(leaves ? before.filter((one) => !named.includes(one)) : [...before, ...named]));
    return reply;
  }

  pushes(): readonly WireResult[] {
    return [...this.#pushes, ...this.#values.slice(this.#next).filter((value) => this.#isPush(value))].map((push) =>
      resultOf(push, push),
    );
  }

  #take(): RespValue | undefined {
    for (let value = this.#values[this.#next]; value !== undefined; value = this.#values[this.#next]) {
      this.#next++;
      if (!this.#isPush(value)) return value;
      this.#pushes.push(value);
    }
    return undefined;
  }

  #isPush(value: RespValue): boolean {
    const name = String(itemsOf(value)[0]?.content);
    if (value.type === '>') return !SUBSCRIPTION.test(name.toUpperCase());
    return !this.#isResp3 && /^[ps]?message$/.test(name) && [...this.#channels.values()].some(({ size }) => size > 0);
  }
}
