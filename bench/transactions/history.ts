/**
 * Histories of transactions on lists or registers, for the benchmark. Each one comes from a store whose isolation level
 * is known, so the verdicts of the checkers can be compared with it.
 */
import { randomOf } from '../../harness/core/random.ts';
import type { Op } from '../../histories/op.ts';

const CLIENTS = 20;
const KEYS = 10;
/** A key is replaced by a new one after so many writes, as in Elle's generator. Otherwise lists grow for ever. */
const WRITES_PER_KEY = 100;
const OLD_READS = 0.001;

export const stores = {
  /** A transaction takes effect at one moment between its call and its return. */
  serializable: 'strictly serializable',
  /** Reads see the moment of the call, writes happen at the return, and the second writer of a key fails. */
  snapshot: 'snapshot isolation',
  /** Serializable, but 0.1 % of the reads miss the last write. */
  stale: '0.1 % old reads',
} as const;

export type StoreName = keyof typeof stores;
export const storeNames = Object.keys(stores) as readonly StoreName[];

export interface Source {
  readonly kind: 'list' | 'register';
  readonly store: StoreName;
  readonly size: number;
}

type Step = readonly [f: 'r' | 'append' | 'w', key: number, value: unknown];
/** All values that were written to a key, in order. */
type Versions = ReadonlyMap<number, readonly number[]>;

interface Open {
  readonly steps: readonly Step[];
  /** What the transaction will write at its return, and what it saw of these keys at its call. */
  readonly writes: Versions;
  readonly seen: Versions;
}

/** Each transaction has 1 to 4 operations. The same source always gives the same history. */
export function transactionHistory({ kind, store, size }: Source): readonly Op[] {
  const random = randomOf(size);
  const committed = new Map<number, readonly number[]>();
  const keys = Array.from({ length: KEYS }, (_, key) => key);
  const open = new Map<number, Open>();
  const history: Op[] = [];
  let nextKey = KEYS;
  let nextValue = 1;

  const add = (type: Op['type'], process: number, value: readonly Step[]): void => {
    const index = history.length;
    history.push({ index, time: index, process, type, f: 'txn', value } as unknown as Op);
  };
  const commit = (writes: Versions): void => {
    for (const [key, versions] of writes) {
      committed.set(key, versions);
      const place = keys.indexOf(key);
      if (versions.length >= WRITES_PER_KEY && place >= 0) keys[place] = nextKey++;
    }
  };
  const call = (): Open => {
    const writes = new Map<number, readonly number[]>();
    const seen = new Map<number, readonly number[]>();
    const steps = Array.from({ length: random.between(1, 4) }, (): Step => {
      const key = random.pick(keys);
      const versions = writes.get(key) ?? committed.get(key) ?? [];
      if (random.chance(0.5)) {
        const found = store === 'stale' && random.chance(OLD_READS) ? versions.slice(0, -1) : versions;
        // Each read has a list of its own, as in a history from a file.
        return ['r', key, kind === 'list' ? [...found] : (found.at(-1) ?? null)];
      }
      if (!seen.has(key)) seen.set(key, versions);
      writes.set(key, [...versions, nextValue]);
      return [kind === 'list' ? 'append' : 'w', key, nextValue++];
    });
    return { steps, writes, seen };
  };
  const finish = (process: number, { steps, writes, seen }: Open): void => {
    if (store === 'snapshot') {
      const isFirst = Array.from(seen).every(
        ([key, versions]) => (committed.get(key) ?? []).length === versions.length,
      );
      if (!isFirst) {
        add('fail', process, asked(steps));
        return;
      }
      commit(writes);
    }
    add('ok', process, steps);
  };

  for (let made = 0; made < size;) {
    const process = random.int(CLIENTS);
    const answer = open.get(process);
    if (answer !== undefined) {
      open.delete(process);
      finish(process, answer);
      continue;
    }
    made++;
    const next = call();
    if (store !== 'snapshot') commit(next.writes);
    add('invoke', process, asked(next.steps));
    open.set(process, next);
  }
  for (const [process, answer] of open) finish(process, answer);
  return history;
}

const asked = (steps: readonly Step[]): readonly Step[] =>
  steps.map(([f, key, value]) => [f, key, f === 'r' ? null : value]);
