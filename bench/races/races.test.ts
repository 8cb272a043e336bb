/** Tests how the benchmark counts, and the plans of its control. It runs no campaign. */
import { expect, test } from 'vitest';
import { ROOT } from '../../harness/testing/tidy/source.ts';
import { flagsOf } from '../field/campaign.ts';
import { advanced, BEGINNING, type NumberedRun, namedIn } from './measure.ts';
import { SETS, subjectOf } from './rows.ts';
import { tableOf } from './table.ts';
import { withoutStalls } from './without-stalls.ts';

const RUNS = (['valid', 'invalid', 'valid', 'invalid'] as const).map(
  (outcome, number): NumberedRun => ({ outcome, number, cause: null, operations: 1, held: ['nemesis stall:late'] }),
);
const at = (seconds: number) => ({ seconds, limitSeconds: 10 });

test.each([
  ['stall:kill', 'stall:kill+ms=0'],
  ['operator:snapshot@3,stall:freeze@2', 'operator:snapshot@3,stall:freeze+ms=0@2'],
  ['crash:kill+one@1', 'crash:kill+one@1'],
])('the control of %s is %s', (nemesis, control) => {
  expect(withoutStalls(nemesis)).toBe(control);
});

test('a search ends at its first violation, and can go on to the next one', () => {
  const first = advanced(BEGINNING, RUNS, at(3));
  expect(first).toMatchObject({ verdict: 'invalid', runs: 2, stalled: 2, isOpen: false });
  expect(advanced(first, RUNS, at(7)).failures).toMatchObject([
    { number: 1, seconds: 3 },
    { number: 3, seconds: 7 },
  ]);
});

test('a campaign passes only at its limit, after which no run counts', () => {
  const open = advanced(BEGINNING, RUNS.slice(0, 1), at(3));
  const results = [open, advanced(open, RUNS, at(11)), advanced(BEGINNING, RUNS, at(11))];
  const table = tableOf(results.map((result, seed) => ({ name: 'a', side: 'own', seed, result })));
  expect(table).toContain('of 2 finished, 1 passed, 0 failed');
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
