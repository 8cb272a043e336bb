/** The footprints on one server of Redis. The server says which words of a command are keys, and whether it writes them. */
import type { Json } from '../core/json.ts';
import type { Command } from '../environments/gate/cutter.ts';
import type { Statement } from '../environments/gate/gate.ts';
import { type CommandInfo, redisCommand } from '../environments/wire/redis-commands.ts';
import { type Access, type Footprint, together } from './footprint.ts';
import type { Stage } from './stage.ts';

/** Each command reads this name, and one that may use any key writes it. */
const ALL_KEYS = '(all keys)';

export class RedisFootprints {
  readonly #stage: Stage;
  readonly #database: string | undefined;
  readonly #infos = new Map<string, CommandInfo | null>();

  constructor(stage: Stage, database: string | undefined) {
    this.#stage = stage;
    this.#database = database;
  }

  async of({ commands }: Statement): Promise<Footprint> {
    const footprints: Footprint[] = [];
    for (const command of commands) footprints.push(await this.#ofCommand(command));
    return together(footprints);
  }

  async accessOf({ commands }: Statement): Promise<Access> {
    const [reads, writes] = [new Set<string>(), new Set<string>()];
    for (const command of commands) {
      const footprint = await this.#ofCommand(command);
      if (footprint === 'all' || footprint.writes.has(ALL_KEYS)) return 'all';
      const info = this.#infos.get(command[0]?.toLowerCase() ?? '');
      for (const key of [...footprint.reads].filter((one) => one !== ALL_KEYS)) {
        if (footprint.writes.has(key)) writes.add(key);
        if (!redisCommand(command, info).isBlind) reads.add(key);
      }
    }
    return { reads, writes };
  }

  async #ofCommand(command: Command): Promise<Footprint> {
    const info = await this.#infoOf(command[0]?.toLowerCase() ?? '');
    const { name, flags, keys: fixed, onlyReads, isWithoutData, hasHiddenKeys } = redisCommand(command, info);
    if (isWithoutData) return touching(name === 'watch' ? command.slice(1) : [], []);
    if (/^s?publish$/.test(name)) return touching([], ['(channels)']);
    if (!info || hasHiddenKeys) return touching([], [ALL_KEYS]);
    const keys = flags.includes('movablekeys')
      ? (await this.#ask(['command', 'getkeys', ...command]))?.map(String)
      : fixed;
    return keys?.length ? touching(keys, onlyReads ? [] : keys) : touching([], [ALL_KEYS]);
  }

  async #infoOf(name: string): Promise<CommandInfo | null | undefined> {
    if (!this.#infos.has(name)) {
      const infos = await this.#ask(['command', 'info', name]);
      if (infos !== undefined) this.#infos.set(name, infos[0] as CommandInfo | null);
    }
    return this.#infos.get(name);
  }

  async #ask(words: Command): Promise<readonly Json[] | undefined> {
    const reply = await this.#stage.inspector.ask({ kind: 'redis', database: this.#database, words });
    return 'value' in reply && Array.isArray(reply.value) ? reply.value : undefined;
  }
}

const touching = (reads: readonly string[], writes: readonly string[]): Footprint => ({
  reads: new Set([ALL_KEYS, ...reads]),
  locks: new Set(),
  writes: new Set(writes),
});
