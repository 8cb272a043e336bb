/** Tests how the benchmark counts, and the plans of its control. It runs no campaign. */
import { expect, test } from 'vitest';
import { ROOT } from '../../harness/testing/tidy/source.ts';
import { flagsOf } from '../field/campaign.ts';
import { advanced, BEGINNING, type Failure, type Goal, isFinished, type NumberedRun, namedIn } from './measure.ts';
import { causeOf, SETS, subjectOf } from './rows.ts';
import { tableOf } from './table.ts';
import { withoutStalls } from './without-stalls.ts';

const RUNS = (['valid', 'invalid', 'valid', 'invalid'] as const).map(
  (outcome, number): NumberedRun => ({ outcome, number, cause: null, operations: 1, held: ['nemesis stall:late'] }),
);
const FIRST: Goal = { limitSeconds: 10, until: 'first violation' };

test.each([
  ['stall:kill', 'stall:kill+ms=0'],
  ['operator:snapshot@3,stall:freeze@2', 'operator:snapshot@3,stall:freeze+ms=0@2'],
  ['crash:kill+one@1', 'crash:kill+one@1'],
])('the control of %s is %s', (nemesis, control) => {
  expect(withoutStalls(nemesis)).toBe(control);
});

test('a search ends at its first violation, and can go on to the next one', () => {
  const first = advanced(BEGINNING, RUNS, 3, FIRST);
  expect(first).toMatchObject({ verdict: 'invalid', runs: 2, stalled: 2, isOpen: false });
  expect(advanced(first, RUNS, 7, FIRST).failures).toMatchObject([
    { number: 1, seconds: 3 },
    { number: 3, seconds: 7 },
  ]);
});

test('a campaign passes only at its limit, after which no run counts', () => {
  const open = advanced(BEGINNING, RUNS.slice(0, 1), 3, FIRST);
  const results = [open, advanced(open, RUNS, 11, FIRST), advanced(BEGINNING, RUNS, 11, FIRST)];
  const table = tableOf(results.map((result, seed) => ({ name: 'a', side: 'own', seed, result })));
  expect(table).toContain('of 2 finished, 1 passed, 0 failed');
});

test('a campaign that has passed a short limit is not finished for a longer one', () => {
  const passed = advanced(advanced(BEGINNING, RUNS.slice(0, 1), 3, FIRST), RUNS, 11, FIRST);
  expect([10, 30].map((limitSeconds) => isFinished(passed, { ...FIRST, limitSeconds }))).toEqual([true, false]);
});

test('a function that only the quoted line calls is not named', () => {
  const stall =
    'in get (a.go:4), before a lock. Callers: serve (a.go:9). Line 4 is `s.Load(k)`. It was overtaken by put.';
  expect(namedIn(stall, ['serve', 'Load', 'put'])).toEqual(['serve']);
});

const MIXED = ['standstill', 'standstill', 'stale-read', 'standstill'].map(
  (shape, number): NumberedRun => ({
    outcome: 'invalid',
    number,
    cause: { checker: 'c', shape, because: shape },
    operations: 1,
  }),
);
const PUBLISHED: Goal = { limitSeconds: 10, until: 'published race', symptom: { findings: ['stale-read'] } };

test('a search for a published race goes on past other bugs, and one until the limit past all', () => {
  const stopped = advanced(BEGINNING, MIXED, 3, PUBLISHED);
  expect(stopped).toMatchObject({ runs: 3, isOpen: false });
  expect(tableOf([{ name: 'a', side: 'own', seed: 1, result: stopped }])).toContain('| 0 and 1 more | no |');
  expect(advanced(BEGINNING, MIXED, 3, { ...PUBLISHED, until: 'limit' })).toMatchObject({ runs: 4, isOpen: true });
});

test.each<[Partial<Failure>, number]>([
  [{}, 0],
  [{ passesRepaired: false }, 0],
  [{ passesRepaired: true }, 1],
  [{ shrunk: { named: ['get'], isConfirmed: false } }, 0],
  [{ shrunk: { named: [], isConfirmed: true } }, 0],
  [{ shrunk: { named: ['get'], isConfirmed: true } }, 1],
])('a symptom with %j counts as %i found races', (fields, found) => {
  const stopped = advanced(BEGINNING, MIXED.slice(2), 3, PUBLISHED);
  const result = { ...stopped, failures: stopped.failures.map((one) => ({ ...one, ...fields })) };
  expect(tableOf([{ name: 'a', side: 'own', seed: 1, result, seeksRace: true }])).toContain(`${found} found the race`);
});

test('a line counts only with its whole number, and a generic method without its types', () => {
  const stall = 'in v3.(*MapOf[...]).resize (mapof.go:412), before a lock. Callers: put (registers.c:46).';
  const cause = ['MapOf.resize', 'registers.c:46', 'registers.c:4', 'mapof.go:41', 'of.go:412'];
  expect(namedIn(stall, cause)).toEqual(['MapOf.resize', 'registers.c:46']);
});

test.each(SETS.small?.rows ?? [])('the window of $name has two to four lines', (row) => {
  expect([2, 3, 4]).toContain(causeOf(row, ROOT).length);
});

test('a function counts only with its whole name', () => {
  const output = 'in `server.(*applier).Apply`, called by raft.dispatchLogs. Also requestVotes';
  expect(namedIn(output, ['applier.Apply', 'dispatchLogs', 'requestVote', 'Logs'])).toEqual([
    'applier.Apply',
    'dispatchLogs',
  ]);
});

test.each(Object.values(SETS).flatMap(({ rows }) => rows))('$name takes no workload from the field suite', (row) => {
  expect(flagsOf(subjectOf(row, ROOT), 'affected').includes('--workload')).toBe(row.workload !== undefined);
});
