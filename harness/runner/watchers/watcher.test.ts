import { expect, test, vi } from 'vitest';
import { invalid } from '../../../checkers/violation.ts';
import { resolve } from '../../plan/test.ts';
import { idleCluster, planWith } from '../../testing/runner.ts';
import { ofHarness } from '../verdict/checklist.ts';
import { judgeRun } from '../verdict/judge.ts';
import { allOf } from './watcher.ts';

const HELD = ofHarness({ sizes: { valid: true } });
const BROKEN = ofHarness({ sizes: invalid('too-large', 'A log is too large.', {}) });

test('each watcher takes each event, in the order of the list', () => {
  const [first, second] = [vi.fn(), vi.fn()];
  const op = { index: 0, time: 0, process: 0, type: 'invoke', f: 'read', value: null } as const;
  allOf([{ record: first }, undefined, {}, { record: second }]).record(op);
  expect(second).toHaveBeenCalledExactlyOnceWith(op);
  expect(first).toHaveBeenCalledBefore(second);
});

test.each([
  ['a broken item', { items: () => BROKEN }, true],
  ['an item that holds', { items: () => HELD }, false],
  ['a broken item whose watcher needs the end of the run', { items: () => BROKEN, hasFailed: () => false }, false],
])('an early end after %s', (_, watcher, expected) => {
  expect(allOf([{}, watcher]).hasFailed()).toBe(expected);
});

test('an item without a time does not count after a part of the harness has failed', () => {
  expect(allOf([{ items: () => BROKEN }]).itemsBefore(1)).toEqual([]);
});

test('no watcher replaces the warnings and gaps of another one', async () => {
  const noting = (name: string) => ({ conclude: () => ({ notReached: [name], warnings: { [name]: name } }) });
  expect(await allOf([noting('a'), {}, noting('b')]).conclude(await idleCluster())).toEqual({
    notReached: ['a', 'b'],
    warnings: { a: 'a', b: 'b' },
  });
});

test('a broken item makes the run invalid, also if another watcher uses its name', async () => {
  const watched = allOf([{ items: () => BROKEN }, { items: () => HELD }]).items();
  const report = { counts: {}, crashes: [], violations: [], watched };
  const judged = await judgeRun(resolve(planWith()), [], report, new AbortController().signal);
  expect(judged).toMatchObject({ valid: false, checkers: { sizes: { valid: false }, 'sizes (2)': { valid: true } } });
});
