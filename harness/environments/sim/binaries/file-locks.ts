/** The advisory locks of a node: those of `flock`, and apart from them those of `fcntl` on ranges. */
import type { Inode } from './inode.ts';
import type { OpenObject } from './objects.ts';

export interface FileLock {
  readonly inode: Inode;
  readonly family: 'flock' | 'range';
  /** A process for POSIX locks, and else the open file. */
  readonly owner: number | OpenObject;
  readonly isExclusive: boolean;
  readonly start: number;
  readonly end: number;
}

const isAlike = (one: FileLock, other: FileLock): boolean => one.inode === other.inode && one.family === other.family;
const overlaps = (one: FileLock, other: FileLock): boolean =>
  isAlike(one, other) && one.start < other.end && other.start < one.end;

export class FileLocks {
  #held: readonly FileLock[] = [];
  /** By process. */
  readonly #waiting = new Map<number, FileLock>();
  readonly #wake: (processId: number) => void;

  constructor(wake: (processId: number) => void) {
    this.#wake = wake;
  }

  conflict(wanted: FileLock): FileLock | undefined {
    return this.#held.find(
      (held) => held.owner !== wanted.owner && overlaps(held, wanted) && (held.isExclusive || wanted.isExclusive),
    );
  }

  /** Wakes the process at the next change. Returns false if it would wait for itself through other processes. */
  waitFor(wanted: FileLock, processId: number): boolean {
    let next: FileLock | undefined = wanted;
    for (let step = 0; next !== undefined && step <= this.#waiting.size; step++) {
      const owner: FileLock['owner'] | undefined = this.conflict(next)?.owner;
      if (owner === wanted.owner) return false;
      next = typeof owner === 'number' && typeof wanted.owner === 'number' ? this.#waiting.get(owner) : undefined;
    }
    this.#waiting.set(processId, wanted);
    return true;
  }

  lock(wanted: FileLock): void {
    this.unlock(wanted);
    const same = this.#held.filter(
      (held) => isAlike(held, wanted) && held.owner === wanted.owner && held.isExclusive === wanted.isExclusive,
    );
    const [below, above] = [
      same.find(({ end }) => end === wanted.start),
      same.find(({ start }) => start === wanted.end),
    ];
    const joined = { ...wanted, start: (below ?? wanted).start, end: (above ?? wanted).end };
    this.#held = [...this.#held.filter((held) => held !== below && held !== above), joined].sort(
      (a, b) => a.start - b.start,
    );
  }

  unlock(range: FileLock): void {
    const rest = (held: FileLock) =>
      [
        { ...held, end: range.start },
        { ...held, start: range.end },
      ].filter(({ start, end }) => start < end);
    this.#replace((held) => held.owner === range.owner && overlaps(held, range), rest);
  }

  unlockAll(inode: Inode, owner: FileLock['owner']): void {
    this.#replace(
      (held) => held.inode === inode && held.owner === owner,
      () => [],
    );
  }

  #replace(isMeant: (held: FileLock) => boolean, rest: (held: FileLock) => readonly FileLock[]): void {
    if (!this.#held.some(isMeant)) return;
    this.#held = this.#held.flatMap((held) => (isMeant(held) ? rest(held) : [held]));
    for (const processId of this.#waiting.keys()) this.#wake(processId);
    this.#waiting.clear();
  }
}
