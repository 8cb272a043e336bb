/** The footprints on one server of Redis. The server says which words of a command are keys, and whether it writes them. */
import type { Json } from '../core/json.ts';
import type { Command } from '../environments/gate/cutter.ts';
import type { Statement } from '../environments/gate/gate.ts';
import { type Access, type Footprint, together } from './footprint.ts';
import type { Stage } from './stage.ts';

/** Each command reads this name, and one that may use any key writes it. */
const ALL_KEYS = '(all keys)';
const WITHOUT_DATA = /^(?:exec|unwatch|ping|echo|time)$/;
/** Scripts may use keys that they have not declared, and SORT has patterns. */
const WITH_HIDDEN_KEYS = /^(?:eval|fcall|sort|migrate)/;

/** A reply of COMMAND INFO. A negative `last` counts from the end. */
type Info = readonly [
  name: string,
  arity: number,
  flags: readonly string[],
  first: number,
  last: number,
  step: number,
  ...rest: Json[],
];

export class RedisFootprints {
  readonly #stage: Stage;
  readonly #database: string | undefined;
  readonly #infos = new Map<string, Info | null>();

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
        if (!info || !isBlind(command, info)) reads.add(key);
      }
    }
    return { reads, writes };
  }

  async #ofCommand(command: Command): Promise<Footprint> {
    const name = command[0]?.toLowerCase() ?? '';
    if (WITHOUT_DATA.test(name)) return touching([], []);
    if (/^s?publish$/.test(name)) return touching([], ['(channels)']);
    const info = WITH_HIDDEN_KEYS.test(name) ? undefined : await this.#infoOf(name);
    const keys = info ? await this.#keysOf(command, info) : [];
    if (!info || keys.length === 0) return touching([], [ALL_KEYS]);
    return name === 'watch' || info[2].includes('readonly') ? touching(keys, []) : touching(keys, keys);
  }

  async #keysOf(command: Command, [, , flags, first, last, step]: Info): Promise<readonly string[]> {
    if (flags.includes('movablekeys')) return (await this.#ask(['command', 'getkeys', ...command]))?.map(String) ?? [];
    const keys = first === 0 ? [] : command.slice(first, last < 0 ? command.length + last + 1 : last + 1);
    return keys.filter((_, at) => at % step === 0);
  }

  async #infoOf(name: string): Promise<Info | null | undefined> {
    if (!this.#infos.has(name)) {
      const infos = await this.#ask(['command', 'info', name]);
      if (infos !== undefined) this.#infos.set(name, infos[0] as Info | null);
    }
    return this.#infos.get(name);
  }

  async #ask(words: Command): Promise<readonly Json[] | undefined> {
    const reply = await this.#stage.inspector.ask({ kind: 'redis', database: this.#database, words });
    return 'value' in reply && Array.isArray(reply.value) ? reply.value : undefined;
  }
}

/** Whether it writes without a look at the value. Redis 7 has flags for that, which leave out conditions such as NX. */
function isBlind(command: Command, info: Info): boolean {
  if (info[0] === 'set') return !command.slice(3).some((word) => /^(?:nx|xx|get)$/i.test(word));
  const specs = JSON.stringify(info[8] ?? []);
  return /"(?:insert|update)"/.test(specs) && !/"(?:access|delete)"/.test(specs) && !info[0].endsWith('nx');
}

const touching = (reads: readonly string[], writes: readonly string[]): Footprint => ({
  reads: new Set([ALL_KEYS, ...reads]),
  locks: new Set(),
  writes: new Set(writes),
});
