import { expect, test } from 'vitest';
import { stats, statsWith } from './stats.ts';
import { type EventLine, historyFrom } from './testing/operations.ts';

const { signal } = new AbortController();
const ok = (f: string, at: number): EventLine[] => [
  [at, 0, 'invoke', f],
  [at + 1, 0, 'ok', f],
];

test('counts the events of clients by function and type', async () => {
  const events: EventLine[] = [
    ...ok('read', 0),
    [2, 1, 'invoke', 'read'],
    [3, 1, 'fail', 'read'],
    [4, 'nemesis', 'info', 'cut'],
  ];
  expect(await stats.check(historyFrom(events), signal)).toEqual({
    checklist: [{ kind: 'operation', name: 'read', state: 'held' }],
    valid: true,
    evidence: {
      all: { invoke: 2, ok: 1, fail: 1, info: 0 },
      byF: { read: { invoke: 2, ok: 1, fail: 1, info: 0 } },
    },
  });
});

test('a function that never succeeded makes the run unknown', async () => {
  const events: EventLine[] = [...ok('read', 0), [2, 1, 'invoke', 'write'], [3, 1, 'info', 'write']];
  expect(await stats.check(historyFrom(events), signal)).toMatchObject({
    valid: 'unknown',
    because: 'Never succeeded: write (1 tried, 0 failed, 1 unknown).',
  });
});

test('a run without operations is unknown', async () => {
  expect(await stats.check([], signal)).toMatchObject({ valid: 'unknown', because: 'No operation was tried.' });
});

const healing: EventLine[] = [
  [100, 'nemesis', 'info', 'heal-all', { phase: 'start' }],
  [101, 'nemesis', 'info', 'heal-all', { phase: 'done' }],
];
const failed = (f: string, at: number): EventLine[] => [
  [at, 1, 'invoke', f],
  [at + 1, 1, 'fail', f],
];

const often = (f: string, times: number): EventLine[] =>
  Array.from({ length: times }, (_, i) => failed(f, 10 + 2 * i)).flat();

test.each<[string, EventLine[], string | undefined]>([
  ['success only after healing', [...failed('read', 0), ...healing, ...ok('read', 200)], 'Only 0 of 1 operations'],
  ['no success without faults', [...failed('read', 0), ...healing], 'to show anything. If you expect'],
  [
    'no success under faults',
    [[0, 'nemesis', 'info', 'start-kill', { nemesis: 'kill', bites: 1 }], ...failed('read', 1), ...healing],
    'before all faults were healed, fewer than the 1% that a run needs to show anything. Leave the cluster more time',
  ],
  ['no operation before healing', [...healing, ...ok('read', 200)], 'No operation was tried before'],
  [
    'a function that succeeds only after healing',
    [...ok('read', 0), ...often('cas', 10), ...healing, ...ok('cas', 200)],
    'Never succeeded before the load ended: cas (10 tried, 10 failed, 0 unknown).',
  ],
  [
    'a function that was rarely tried and succeeds only after healing',
    [...ok('read', 0), ...often('cas', 9), ...healing, ...ok('cas', 200)],
    undefined,
  ],
  [
    'a function that was rarely tried and never succeeds',
    [...ok('read', 0), ...often('cas', 9), ...healing],
    'cas (9 tried',
  ],
  ['a function that was tried only after healing', [...ok('read', 0), ...healing, ...ok('drain', 200)], undefined],
  [
    'a function that was tried only after healing, without success',
    [...ok('read', 0), ...healing, ...failed('drain', 200)],
    'Never succeeded',
  ],
])('judges operations under load: %s', async (_, events, because) => {
  const verdict = await stats.check(historyFrom(events), signal);
  expect(verdict).toMatchObject(because === undefined ? { valid: true } : { valid: 'unknown' });
  if (verdict.valid !== true) expect(verdict.because).toContain(because);
});

test('the required share is a share of the invoked operations', async () => {
  const history = historyFrom([...ok('read', 0), ...[10, 20, 30].flatMap((at) => failed('read', at))]);
  const validAt = async (minOkRate: number) => (await statsWith({ minOkRate }).check(history, signal)).valid;
  expect([await validAt(0.25), await validAt(0.26)]).toEqual([true, 'unknown']);
});
