/**
 * Keeps rules from changing Redis, which has no read-only session. The server says which commands only read, and a
 * script runs through `EVAL_RO`, in which the server refuses writes.
 */
import type { Redis } from 'ioredis';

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

  /** Returns the command to send. `connect` gives a second connection, because that of the rule may be in a MULTI. */
  async commandFor([first = '', second = '']: readonly (string | number)[], connect: () => Promise<Redis>) {
    const [name, part] = [String(first).toLowerCase(), String(second).toLowerCase()];
    if (COMMON.test(`${name} `) || WITHOUT_KEYS.test(`${name} ${part} `)) return String(first);
    const infos = this.#known.get(name) ?? ((await (await connect()).command('INFO', name, `${name}_ro`)) as Info[]);
    this.#known.set(name, infos);
    const [info, variant] = infos;
    if (!info) throw new NotReading(`Redis has no command ${name}`);
    const own = (info[9] as readonly Info[] | undefined)?.find(([full]) => full === `${name}|${part}`) ?? info;
    if (variant) return variant[0];
    if (own[2].includes('readonly') || name.endsWith('_ro')) return String(first);
    const what = name.startsWith('eval') ? 'before Redis 7, a script' : own[0].replace('|', ' ');
    throw new NotReading(`${what} can write`);
  }
}
