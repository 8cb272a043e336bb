/**
 * Histories of transactions on registers in which half of the writes are blind, as in the benchmarks of Cobra and PolySI.
 * So the order of the writes must be derived and searched.
 */
import { randomOf } from '../../harness/core/random.ts';
import type { Op } from '../../histories/op.ts';

const SESSIONS = 24;
const STEPS = 8;
/** An old snapshot lacks at most so many commits. */
const MOST_LAG = 100;

export const blindStores = {
  /** Each transaction runs at its call. */
  serial: 'serial',
  /** The same, but transactions that only read see an old snapshot, so sessions miss their own writes. */
  lagging: 'serial, old snapshots',
  /** Reads see the moment of the call, writes happen at the return, and the second writer of a key fails. */
  snapshot: 'snapshot isolation',
  /** Serial, and then a long fork that only the order of two blind writes shows. */
  forked: 'serial, one long fork',
} as const;

export interface BlindSource {
  readonly kind: 'blind';
  readonly store: keyof typeof blindStores;
  readonly size: number;
  readonly keys: number;
  /** Otherwise the file lists one session after the other, and all transactions overlap. */
  readonly hasTimes: boolean;
}

type Step = readonly [f: 'r' | 'w', key: number, value: number | null];
type Event = readonly [type: Op['type'], process: number, steps: readonly Step[]];

/** The same source always gives the same history. */
export function blindHistory(source: BlindSource): readonly Op[] {
  const events = [...eventsOf(source), ...(source.store === 'forked' ? longFork(source.keys) : [])];
  const listed = source.hasTimes ? events : events.toSorted((a, b) => a[1] - b[1]);
  return listed.map(([type, process, steps], index) => {
    // If all times were equal, the order of the events would count as real time.
    const time = source.hasTimes ? index : Number(index === listed.length - 1);
    const value = steps.map(([f, key, found]) => [f, key, f === 'r' && type !== 'ok' ? null : found]);
    return { index, time, process, type, f: 'txn', value } as unknown as Op;
  });
}

function eventsOf({ store, size, keys }: BlindSource): readonly Event[] {
  const random = randomOf(size);
  const versions = Array.from({ length: keys }, (): { commit: number; value: number | null }[] => []);
  const open = new Map<number, { readonly snapshot: number; readonly steps: readonly Step[] }>();
  const events: Event[] = [];
  let [commits, nextValue] = [0, 1];
  const commit = (steps: readonly Step[]): void => {
    commits++;
    for (const [f, key, value] of steps) if (f === 'w') versions[key]?.push({ commit: commits, value });
  };
  const call = (process: number): void => {
    const isReader = random.chance(0.3);
    const snapshot = commits - (isReader && store === 'lagging' ? random.int(MOST_LAG) : 0);
    const used = new Set(Array.from({ length: STEPS }, () => random.int(keys)));
    const steps = [...used].flatMap((key): readonly Step[] => {
      const read: Step = ['r', key, versions[key]?.findLast((version) => version.commit <= snapshot)?.value ?? null];
      if (isReader || random.chance(0.5)) return [read];
      return [...(random.chance(0.5) ? [read] : []), ['w', key, nextValue++]];
    });
    if (store !== 'snapshot') commit(steps);
    open.set(process, { snapshot, steps });
    events.push(['invoke', process, steps]);
  };
  for (let made = 0; made < size || open.size > 0;) {
    const process = random.int(SESSIONS);
    const { snapshot, steps } = open.get(process) ?? {};
    if (snapshot === undefined || steps === undefined) {
      if (made++ < size) call(process);
      continue;
    }
    open.delete(process);
    const isLate =
      store === 'snapshot' && steps.some(([f, key]) => f === 'w' && (versions[key]?.at(-1)?.commit ?? 0) > snapshot);
    if (store === 'snapshot' && !isLate) commit(steps);
    events.push([isLate ? 'fail' : 'ok', process, steps]);
  }
  return events;
}

/** On three new keys. Each writer has read a marker of the first transaction, so its blind write is the later one. */
function longFork(keys: number): readonly Event[] {
  const [x, y, marker] = [keys, keys + 1, keys + 2];
  const read = (key: number, value: number): Step => ['r', key, value];
  const write = (key: number, value: number): Step => ['w', key, value];
  const txns = [
    [write(x, 1), write(y, 1), write(marker, 1)],
    [read(marker, 1), write(x, 2)],
    [read(marker, 1), write(y, 2)],
    [read(x, 2), read(y, 1)],
    [read(x, 1), read(y, 2)],
  ];
  return (['invoke', 'ok'] as const).flatMap((type) => txns.map((steps, process): Event => [type, process, steps]));
}
