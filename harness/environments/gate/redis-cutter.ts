/**
 * Cuts a connection to Redis after each command. The commands since MULTI run when EXEC comes, so they belong to its cut,
 * and so does WATCH.
 */
import { redisCommand } from '../wire/redis-commands.ts';
import { itemsOf, leavesOf, type RespValue, respValues } from '../wire/resp.ts';
import { type Answer, type Command, type Cut, type Cutter, joined, withoutStatement } from './cutter.ts';

const SUBSCRIPTION = /^[PS]?(?:UN)?SUBSCRIBE$/;

export class RedisCutter implements Cutter {
  readonly isInTransaction = false;
  readonly backend = undefined;
  readonly settings = [];
  obstacle: string | undefined;
  readonly #awaited: Cut[] = [];
  #fromClient: Buffer = Buffer.alloc(0);
  #fromServer: Buffer = Buffer.alloc(0);
  #watched: Command[] = [];
  #queued: Command[] | undefined;
  #isResp3 = false;
  /** With RESP2, messages of channels look like replies, and the connection can do nothing else. */
  #isSubscriber = false;

  fromClient(bytes: Buffer): readonly Cut[] {
    const all = joined(this.#fromClient, bytes);
    const cuts: Cut[] = [];
    let start = 0;
    for (const value of respValues(all)) {
      if (this.obstacle !== undefined || value.type !== '*') break;
      cuts.push(this.#cutOf(leavesOf(value).map(String), all.subarray(start, value.end)));
      start = value.end;
    }
    if (start < all.length && all.toString('latin1', start, start + 1) !== '*') {
      this.obstacle ??= 'uses TLS or inline commands';
    }
    this.#fromClient = all.subarray(this.obstacle === undefined ? start : all.length);
    return this.obstacle === undefined ? cuts : [...cuts, withoutStatement(all.subarray(start))];
  }

  fromServer(bytes: Buffer): readonly Answer[] {
    if (this.obstacle !== undefined) return [];
    const all = joined(this.#fromServer, bytes);
    const values = respValues(all);
    this.#fromServer = all.subarray(values.at(-1)?.end ?? 0);
    return values.flatMap((value) => {
      if (value.type === '%' && isHello(this.#awaited[0])) this.#isResp3 = true;
      const cut = value.type === '>' || this.#isMessage(value) ? undefined : this.#awaited.shift();
      const isEmpty = leavesOf(value).every((one) => /^0?$/.test(String(one)));
      return cut === undefined ? [] : [{ cut, isEmpty, error: errorIn(value) }];
    });
  }

  #isMessage(value: RespValue): boolean {
    const name = String(itemsOf(value)[0]?.content);
    return this.#isSubscriber && !this.#isResp3 && /^[ps]?(?:message|(?:un)?subscribe)$/.test(name);
  }

  #cutOf(words: Command, bytes: Buffer): Cut {
    const [name = '', first = ''] = words;
    const verb = name.toUpperCase();
    if (verb === 'MONITOR' || (verb === 'CLIENT' && /^reply$/i.test(first))) this.obstacle = 'turns its replies off';
    if (SUBSCRIPTION.test(verb)) {
      this.#isSubscriber = true;
      return withoutStatement(bytes);
    }
    const commands = this.#commandsOf(verb, words);
    const cut = {
      bytes,
      commands,
      isBoundary: commands.length > 0 && verb !== 'UNWATCH' && !redisCommand(words).isSetup,
    };
    this.#awaited.push(cut);
    return cut;
  }

  #commandsOf(verb: string, words: Command): readonly Command[] {
    const [queued, watched] = [this.#queued, this.#watched];
    if (verb === 'MULTI') {
      this.#queued ??= [];
      return [];
    }
    if (verb === 'EXEC' || verb === 'DISCARD') {
      [this.#queued, this.#watched] = [undefined, []];
      return verb === 'EXEC' ? [...watched, ...(queued ?? []), words] : [];
    }
    if (queued !== undefined) {
      queued.push(words);
      return [];
    }
    if (verb === 'WATCH') watched.push(words);
    if (verb === 'UNWATCH') this.#watched = [];
    return [words];
  }
}

/** The reply to EXEC has the errors of its commands. */
function errorIn(reply: RespValue): Answer['error'] {
  const message = [reply, ...itemsOf(reply)].find(({ type }) => type === '-' || type === '!')?.content?.toString();
  return message === undefined ? undefined : { code: message.replace(/ .*/s, ''), message };
}

const isHello = (cut: Cut | undefined): boolean => /^hello$/i.test(cut?.commands[0]?.[0] ?? '');
