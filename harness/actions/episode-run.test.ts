import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { findTarget } from '../definitions/loading/loaded.ts';
import { defaultsFor } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import { styleOf } from '../report/layout.ts';
import { summary } from '../report/summary.ts';
import { runTest } from '../runner/run.ts';
import { episodePlanAfter, episodeRunOf, episodesOverturn } from './episode-run.ts';

async function firstRun(name: string, given: object) {
  const target = await findTarget(name, fileURLToPath(new URL('../..', import.meta.url)));
  return { target, plan: planOf({ ...defaultsFor(target), ...given, target, seed: 7 }) };
}

test.each([
  ['none', 'none'],
  ['partition', 'none'],
  ['pause,kill', 'kill'],
])('after a run with nemesis %s, episodes have %s and all other options', async (nemesis, kept) => {
  const given = { nemesis, env: 'local', opTimeoutSeconds: 9 };
  const plan = episodePlanAfter(await firstRun('examples/payments/target.yaml', given), given);
  expect(plan).toMatchObject({ ...given, nemesis: kept, seed: 7, episodes: 500 });
});

test('a protocol has no episodes', async () => {
  expect(episodePlanAfter(await firstRun('raft', {}), {})).toBeUndefined();
});

test('the summary says why episodes could not decide', async () => {
  const first = await runTest((await firstRun('raft', { nodes: 1, timeLimitSeconds: 1 })).plan, { store: null });
  const checkers = { episodes: { valid: 'unknown', because: 'No order was tried.' } } as const;
  const episodeRun = episodeRunOf({ ...first, valid: 'unknown', checkers });
  expect(summary({ ...first, episodeRun }, { width: 80, style: styleOf(false) })).toMatch(
    /could not decide.*\n +Unknown +No order was tried/,
  );
});

test.each([
  ['episodes', 'held', false],
  ['episodes', 'nothing to judge', true],
  ['requests', 'nothing to judge', false],
  ['serial', 'undecided', true],
] as const)('if its item %s is %s, it overturns a valid test: %s', async (name, state, expected) => {
  const first = await runTest((await firstRun('raft', { nodes: 1, timeLimitSeconds: 1 })).plan, { store: null });
  expect(first.valid).toBe(true);
  expect(episodesOverturn({ ...first, checklist: [{ kind: 'checker', name, state }] }, first)).toBe(expected);
});
