/** The check of stored runs, with its processes. */
import { beforeAll, expect, test } from 'vitest';
import { build } from '../../harness/testing/built.ts';
import { checkRuns } from './failing-runs.ts';
import { sourceOf } from './mutant.ts';

beforeAll(build);

test.each([
  { replacement: 'return;', seconds: 60, isConfirmed: true },
  { replacement: 'return this.#won();', seconds: 2, isConfirmed: false },
])('confirms a run only if the mutant makes it fail: %j', ({ replacement, seconds, isConfirmed }) => {
  const [file, original] = ['targets/raft/elections.ts', 'this.#won();'];
  const start = sourceOf(file).indexOf(original);
  const mutant = { id: 'a', target: 'raft', file, line: 1, start, original, replacement };
  const run = { nemesis: 'none', nodes: 3, concurrency: '3', rate: 10, keyCount: 1, timeLimitSeconds: 2, seed: 1 };
  expect(checkRuns([mutant], new Map([['a', run]]), seconds)).toBe(isConfirmed);
});
