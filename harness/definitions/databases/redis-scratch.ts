/**
 * The keys of Redis that rules may write, such as the result of `sinterstore`. A scratch key did not exist when a rule
 * first wrote it, and nobody else has changed it since. redis-reads.ts decides which commands write.
 */
import { hash } from 'node:crypto';
import type { Redis } from 'ioredis';

export type Words = readonly (string | number)[];

/** A key with its flags, as COMMAND GETKEYSANDFLAGS lists it. */
type UsedKey = readonly [key: string, flags: readonly string[]];

/** The end of a DUMP has a version and a checksum. */
const DUMP_FOOTER_BYTES = 10;

export class ScratchKeys {
  readonly #connect: () => Promise<Redis>;
  /** Hashes of all that rules have left in each key. After a restart, the server may have gone back to an older one. */
  readonly #contents = new Map<string, Set<string | null>>();
  /** The keys whose latest contents are not among those yet. */
  readonly #unread = new Set<string>();

  constructor(connect: () => Promise<Redis>) {
    this.#connect = connect;
  }

  /** Whether a command changes scratch keys, and no others. `flags` are those of COMMAND INFO. */
  async claim(words: Words, flags: readonly string[]): Promise<boolean> {
    const written = (await this.#keysOf(words)).filter(([, uses]) => !uses.includes('RO'));
    for (const [key, uses] of written) {
      const [now, left] = [await this.#contentOf(key), this.#contents.get(key)];
      // `lpop jobs` waits for data of the system, also while that queue is empty. `del` only makes room.
      const begins = uses.includes('RM') || (flags.includes('denyoom') && !uses.includes('delete'));
      if (!(this.#unread.has(key) || (left?.has(now) ?? (begins && now === null)))) return false;
    }
    for (const [key] of written) this.#unread.add(key);
    return written.length > 0;
  }

  /** Call it when the claimed writes have taken effect. */
  async noteContents(): Promise<void> {
    for (const key of this.#unread) {
      this.#contents.set(
        key,
        (this.#contents.get(key) ?? new Set<string | null>([null])).add(await this.#contentOf(key)),
      );
      this.#unread.delete(key);
    }
  }

  /** Call it after an error. What these keys hold later may be the system's. */
  withdrawClaims(): void {
    this.#unread.clear();
  }

  /** The bytes are sorted, because a set changes its order when the server resizes its table. */
  async #contentOf(key: string): Promise<string | null> {
    const dump: Buffer | null = await (await this.#connect()).dumpBuffer(key);
    return dump && hash('sha1', dump.subarray(0, -DUMP_FOOTER_BYTES).sort());
  }

  /** Empty for a command without keys, and before Redis 7. */
  async #keysOf(words: Words): Promise<readonly UsedKey[]> {
    try {
      return (await (await this.#connect()).call('command', 'getkeysandflags', ...words)) as UsedKey[];
    } catch (error) {
      if (error instanceof Error && error.message.startsWith('ERR ')) return [];
      throw error;
    }
  }
}
