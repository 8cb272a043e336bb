/**
 * Keeps rules from changing the system's data in Redis, which has no read-only session. The server says which commands
 * only read, and a script runs through `EVAL_RO`, in which the server refuses writes. Other commands may change only the
 * keys of redis-scratch.ts.
 */
import type { Redis } from 'ioredis';
import { ScratchKeys, type Words } from './redis-scratch.ts';

/** These need no question, so they also work for a user whose ACL lacks COMMAND. */
const COMMON =
  /^(?:m?get|exists|keys|[hsz]?scan|type|p?ttl|l(?:len|range)|s(?:members|ismember|card)|h(?:m?get|getall|keys|vals|len)|z(?:range|score|card)|x(?:range|len)) /;
/** They change no data, but lack the flag `readonly`, because they read no key. */
const WITHOUT_KEYS =
  /^(?:ping|echo|time|info|role|lastsave|select|multi|exec|discard|watch|unwatch|command|pubsub|config get|client (?:list|info)|script (?:load|exists)|function list|slowlog (?:get|len)|cluster (?:info|nodes)) /;

/** A reply of COMMAND INFO. Its tenth element has the subcommands, from Redis 7 on. */
type Info = readonly [name: string, arity: number, flags: readonly string[], ...rest: unknown[]];

export class NotReading extends Error {}

export class RedisReads {
  /** By command: its description, and that of its variant with `_ro`. */
  readonly #known = new Map<string, readonly (Info | null)[]>();
  readonly #connect: () => Promise<Redis>;
  readonly #scratch: ScratchKeys;
  /** The last command that needed questions. Later ones wait for it, so that all keep their order. */
  #turn: Promise<unknown> = Promise.resolve();

  /** `connect` gives a second connection, because that of the rule may be in a MULTI. */
  constructor(connect: () => Promise<Redis>) {
    this.#connect = connect;
    this.#scratch = new ScratchKeys(connect);
  }

  /** Rejects with NotReading if the command could change the system. */
  send(connection: Redis, [first = '', ...rest]: Words): Promise<unknown> {
    const name = String(first).toLowerCase();
    if (COMMON.test(`${name} `)) return this.#turn.then(() => connection.call(String(first), ...rest));
    const reply = this.#turn.then(async () => {
      const value = await connection.call(await this.#commandFor(name, rest), ...rest);
      if (name === 'select') await (await this.#connect()).select(String(rest[0]));
      if (value !== 'QUEUED') await this.#scratch.noteContents();
      return value;
    });
    this.#turn = reply.catch(() => this.#scratch.withdrawClaims());
    return reply;
  }

  async #commandFor(name: string, rest: Words): Promise<string> {
    const part = String(rest[0] ?? '').toLowerCase();
    if (WITHOUT_KEYS.test(`${name} ${part} `)) return name;
    const infos =
      this.#known.get(name) ?? ((await (await this.#connect()).command('INFO', name, `${name}_ro`)) as Info[]);
    this.#known.set(name, infos);
    const [info, variant] = infos;
    if (!info) throw new NotReading(`Redis has no command ${name}`);
    const [full, , flags] =
      (info[9] as readonly Info[] | undefined)?.find(([one]) => one === `${name}|${part}`) ?? info;
    if (flags.includes('write') && (await this.#scratch.claim([name, ...rest], flags))) return name;
    if (variant) return variant[0];
    if (flags.includes('readonly') || name.endsWith('_ro')) return name;
    throw new NotReading(`${name.startsWith('eval') ? 'before Redis 7, a script' : full.replace('|', ' ')} can write`);
  }
}
