/**
 * Keeps rules from changing the system's data in Redis, which has no read-only session. The server says which commands
 * only read, and a script runs through `EVAL_RO`, in which the server refuses writes. Other commands may change only the
 * keys of redis-scratch.ts.
 */
import { isUtf8 } from 'node:buffer';
import type { Redis } from 'ioredis';
import { isObject } from '../../core/json.ts';
import { type CommandInfo, redisCommand } from '../../environments/wire/redis-commands.ts';
import { ScratchKeys, type Words } from './redis-scratch.ts';

export class NotReading extends Error {}

/** Bytes that are not UTF-8 are written as `\x80`, as redis-cli does. The usual decoding would make two bitmaps equal. */
function decoded(reply: unknown): unknown {
  if (Buffer.isBuffer(reply)) {
    if (isUtf8(reply)) return reply.toString();
    return reply.toString('latin1').replaceAll(/[\x80-\xff]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16)}`);
  }
  if (Array.isArray(reply)) return reply.map(decoded);
  if (!isObject(reply) || reply instanceof Error) return reply;
  return Object.fromEntries(Object.entries(reply).map(([name, value]) => [name, decoded(value)]));
}

export class RedisReads {
  /** By command: its description, and that of its variant with `_ro`. */
  readonly #known = new Map<string, readonly (CommandInfo | null)[]>();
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
    // The usual reads need no question, so they also work for a user whose ACL lacks COMMAND.
    if (redisCommand([name]).onlyReads && !name.endsWith('_ro'))
      return this.#turn.then(() => connection.callBuffer(String(first), ...rest)).then(decoded);
    const reply = this.#turn.then(async () => {
      const value = decoded(await connection.callBuffer(await this.#commandFor(name, rest), ...rest));
      if (name === 'select') await (await this.#connect()).select(String(rest[0]));
      if (value !== 'QUEUED') await this.#scratch.noteContents();
      return value;
    });
    this.#turn = reply.catch(() => this.#scratch.withdrawClaims());
    return reply;
  }

  async #commandFor(name: string, rest: Words): Promise<string> {
    const words = [name, ...rest.map(String)];
    if (redisCommand(words).isWithoutData) return name;
    const infos =
      this.#known.get(name) ?? ((await (await this.#connect()).command('INFO', name, `${name}_ro`)) as CommandInfo[]);
    this.#known.set(name, infos);
    const [info, variant] = infos;
    if (!info) throw new NotReading(`Redis has no command ${name}`);
    const { name: full, flags, onlyReads } = redisCommand(words, info);
    if (flags.includes('write') && (await this.#scratch.claim([name, ...rest], flags))) return name;
    if (variant) return variant[0];
    if (onlyReads) return name;
    throw new NotReading(`${name.startsWith('eval') ? 'before Redis 7, a script' : full} can write`);
  }
}
