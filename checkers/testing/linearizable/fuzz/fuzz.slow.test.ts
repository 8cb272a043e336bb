/** A short run of `npm run fuzz checker`, and tests of the fuzzer itself. */
import { expect, test } from 'vitest';
import { SEED } from '../../../../harness/testing/seed.ts';
import { algorithms } from '../../../linearizable/algorithms/index.ts';
import { coreFromFile } from '../../../linearizable/platform.ts';
import { modelsWithWrongHints } from './broken.ts';
import { caseOf } from './history.ts';
import { fuzz } from './jobs.ts';
import { add, emptyCounts } from './report.ts';
import { linesOf } from './shrink.ts';
import { subjects } from './subjects.ts';

/** Each subject gets about five hundred histories. */
const HISTORIES = 13_000;

test('finds no wrong verdict', async () => {
  const { counts, found } = await fuzz({ seed: SEED + 20_260, from: 0, to: HISTORIES }, { core: await coreFromFile() });
  expect(found?.code).toBeUndefined();
  expect(counts.histories).toBe(HISTORIES);
  // Both verdicts must occur for each model, or the comparison proves little.
  for (const { name } of subjects) {
    const { valid = 0, invalid = 0 } = counts.bySubject[name] ?? {};
    expect(Math.min(valid, invalid), name).toBeGreaterThan(50);
  }
  for (const { name } of Object.values(algorithms).flat())
    expect(counts.byStrategy[name] ?? 0, name).toBeGreaterThan(20);
  expect(Object.keys(counts.byStrategy)).toEqual(expect.arrayContaining(['auto', 'jit', 'wgl', 'lazy']));
});

test('a case depends only on seed and index', () => {
  const texts = (seed: number): string[] =>
    Array.from({ length: 200 }, (_, index) => linesOf(caseOf(seed, index, subjects).operations));
  expect(texts(5)).toEqual(texts(5));
  expect(new Set([...texts(5), ...texts(6)]).size).toBeGreaterThan(390);
});

test('stops at the first wrong verdict, and returns a minimal history for it', async () => {
  const wrongReach = modelsWithWrongHints.filter(({ name }) => name === 'reach: only what is there');
  const core = await coreFromFile();
  const { counts, found } = await fuzz({ seed: 1, from: 0, to: 1_000 }, { core, subjects: wrongReach });
  expect(counts.histories).toBe((found?.index ?? 0) + 1);
  // One operation changes the value and a get returns it. Which of the histories with two operations is found depends
  // on the core.
  expect(found?.code).toMatch(
    /^\/\/ model reach: only what is there; jit with rules 64 \(reach\); expected: legal; got: illegal\n/,
  );
  expect(found?.code).toMatch(/\nconst lines = \[\n(?: {2}\[.*\],\n){2}\];$/);
});

test('skips cases of other models', async () => {
  const range = { seed: 1, from: 0, to: 3 * subjects.length, only: ['stack', 'kv'] };
  const { counts } = await fuzz(range, { core: await coreFromFile() });
  expect(counts.histories).toBe(6);
  expect(Object.keys(counts.bySubject).sort()).toEqual(['kv', 'stack']);
});

test('adds up counts', () => {
  const one = { histories: 2, bySubject: { kv: { valid: 1, invalid: 1, unknown: 0 } }, byStrategy: { jit: 2 } };
  const other = {
    histories: 1,
    bySubject: { set: { valid: 0, invalid: 0, unknown: 1 } },
    byStrategy: { jit: 1, wgl: 1 },
  };
  const sum = emptyCounts();
  for (const counts of [one, other, one]) add(sum, counts);
  expect(sum).toEqual({
    histories: 5,
    bySubject: { kv: { valid: 2, invalid: 2, unknown: 0 }, set: { valid: 0, invalid: 0, unknown: 1 } },
    byStrategy: { jit: 5, wgl: 1 },
  });
});
