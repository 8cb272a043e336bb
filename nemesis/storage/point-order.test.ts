import { expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import type { CrashFault } from './point-order.ts';
import { PointOrder } from './point-order.ts';

const RECOVERY = [...'abcdefghij'].map((letter) => `recover-${letter}`);
const COMPACTION = [...'abcdef'].map((letter) => `compact-${letter}`);

/** A node that appends for each operation, and compacts after 50 operations of one process. */
function crashesIn(operations: number, seed: number, named: readonly CrashFault[] = [], isSlow = false) {
  const order = new PointOrder(named, randomOf(seed));
  const crashes: { kind: string; fault: CrashFault; calm: number }[] = [];
  const crashesAt = (kinds: readonly string[], calm: number) =>
    kinds.some((kind) => {
      const event = { node: 'n1', action: 'write', kind, skip: 0, leadMs: 0 } as const;
      const fault = order.pass({
        event,
        unsynced: { data: true, names: false },
        isRecovering: calm === 0,
        calm,
        isSlow,
      });
      return fault !== undefined && crashes.push({ kind, fault, calm }) > 0;
    });
  for (let done = 0, calm = 1; done < operations; done++, calm++) {
    if (!crashesAt(['log', ...(calm % 50 === 0 ? COMPACTION : [])], calm)) continue;
    calm = 0;
    while (crashesAt(RECOVERY, 0));
  }
  return crashes;
}

test('each step of the load, the recovery and the compaction gets each state', () => {
  const crashes = crashesIn(10_000, 1);
  for (const kind of ['log', ...RECOVERY, ...COMPACTION]) {
    const faults = new Set(crashes.filter((one) => one.kind === kind).map(({ fault }) => fault));
    expect([kind, ...[...faults].sort()]).toEqual([kind, 'kill', 'last-write', 'power', 'torn']);
  }
});

test('short runs with different seeds reach all steps of a recovery', () => {
  const kinds = Array.from({ length: 30 }, (_, seed) => crashesIn(60, seed).map(({ kind }) => kind));
  expect(kinds.flat()).toEqual(expect.arrayContaining(RECOVERY));
});

test('clients are served after three crashes in a row, and for longer after a kill', () => {
  const crashes = crashesIn(2_000, 2);
  expect(crashes.map(({ calm }) => (calm === 0 ? 'r' : 'l')).join('')).not.toContain('rrr');
  const afterKills = crashes.filter((_, at) => crashes[at - 1]?.fault === 'kill');
  expect(Math.min(...afterKills.map(({ calm }) => calm))).toBe(20);
});

test('named faults are the only ones', () => {
  expect(new Set(crashesIn(500, 1, ['reorder', 'kill']).map(({ fault }) => fault))).toEqual(
    new Set(['reorder', 'kill']),
  );
});

test('a torn write is followed by one more crash within a few operations, and long calms still come', () => {
  const crashes = crashesIn(5_000, 3, ['torn']);
  const calms = crashes.map(({ calm }) => calm).filter((calm) => calm > 0);
  expect(calms.filter((calm, at) => calm > 8 && (calms[at - 1] ?? 0) > 8)).toEqual([]);
  expect(crashes.map(({ kind }) => kind)).toEqual(expect.arrayContaining(COMPACTION));
});

test('replicas get each state three times after a longer calm, and their clean sends are one point', () => {
  const order = new PointOrder([], randomOf(1), { isReplicated: true });
  const pass = (action: 'write' | 'send', kind: string, calm: number) => {
    const event = { node: 'n1', action, kind, skip: 0, leadMs: 0 };
    return order.pass({ event, unsynced: { data: action === 'write', names: false }, isRecovering: false, calm });
  };
  for (const kind of ['PUT', 'GET', '200']) pass('send', kind, 0);
  expect(order.crashes).toEqual({ send: 0 });
  const crashes = Array.from({ length: 12 }, () => {
    for (let calm = 1; ; calm++) {
      pass('send', 'PUT', 0);
      const fault = pass('write', 'log', calm);
      if (fault !== undefined) return { fault, calm };
    }
  });
  expect(crashes.filter(({ fault }) => fault === 'torn')).toHaveLength(3);
  expect(crashes.filter(({ calm }) => calm >= 10).length).toBeGreaterThan(8);
});

const COMMON = ['log', ...'abcde'];

/** The first crashes of replicas that pass `log` twenty times for each operation, and the other points once. */
function commonCrashes(seed: number, isSlow: boolean): readonly string[] {
  const order = new PointOrder(['power'], randomOf(seed), { isReplicated: true });
  const crashesAt = (kind: string, calm: number) => {
    // The name of a point has no earlier send.
    const [unsynced, event] = [
      { data: true, names: false },
      { node: 'n1', action: 'send', kind, skip: 0, leadMs: 0 } as const,
    ];
    return order.pass({ event, unsynced, isRecovering: false, calm, isSlow }) !== undefined;
  };
  const operation = [...Array<string>(19).fill('log'), ...COMMON];
  return COMMON.map(() => {
    for (let calm = 1; ; calm++) {
      const kind = operation.find((one) => crashesAt(one, calm));
      if (kind !== undefined) return kind;
    }
  });
}

test('slow replicas get each common point before one comes again, in another order in each run', () => {
  const runsOf = (isSlow: boolean) => Array.from({ length: 40 }, (_, seed) => commonCrashes(seed, isSlow));
  const runs = runsOf(true);
  for (const kinds of runs) expect(new Set(kinds)).toEqual(new Set(COMMON));
  expect(new Set(runs.map(([, second]) => second))).toEqual(new Set('abcde'));
  expect(new Set(runsOf(false).map(String))).toEqual(new Set([String(COMMON)]));
});

test('slow replicas get up to six crashes in a row', () => {
  const text = crashesIn(2_000, 2, [], true)
    .map(({ calm }) => (calm === 0 ? 'r' : 'l'))
    .join('');
  expect([text.includes('rrrrr'), text.includes('rrrrrr')]).toEqual([true, false]);
});
