/** How the runs of several seeds are summarized. The runs are fake: each seed has its own outcome. */
import { expect, test } from 'vitest';
import type { TestPlan } from '../plan/plan.ts';
import { planWith } from '../testing/runner.ts';
import { compareTargets } from './comparison.ts';
import type { RunOutcome, RunPool } from './run-pool.ts';

const outcome = (over: Partial<RunOutcome>): RunOutcome => {
  const empty = { operations: 1, ops: {}, measures: {}, nemesis: {}, situations: {}, faults: 0 };
  return { valid: true, problems: {}, ...empty, virtualMs: 1, wallMs: 1, ...over };
};

/** The run with seed 5 has the first outcome, and so on. */
function poolOf(outcomes: readonly (RunOutcome | undefined)[]): RunPool {
  return { jobs: 2, run: async ({ seed }: TestPlan) => outcomes[seed - 5], close: async () => {} };
}

const compared = async (...outcomes: readonly (RunOutcome | undefined)[]) =>
  (
    await compareTargets([{ name: 'raft', plan: planWith({ seed: 5 }) }], {
      seeds: outcomes.length,
      pool: poolOf(outcomes),
    })
  )[0];

test('numbers are medians, except for the longest times', async () => {
  const of = (longestGapMs: number, writeMedianMs: number) => outcome({ measures: { longestGapMs, writeMedianMs } });
  expect((await compared(of(9, 3), of(1, 1), of(2, 2)))?.measures).toEqual({ longestGapMs: 9, writeMedianMs: 2 });
  expect((await compared(of(1, 3), of(2, 1)))?.measures).toEqual({ longestGapMs: 2, writeMedianMs: 2 });
});

test('a number that one run did not measure is unknown', async () => {
  const runs = [outcome({ measures: { syncs: 4, a: 1 } }), outcome({ measures: { syncs: Number.NaN } })];
  expect((await compared(...runs))?.measures).toEqual({ syncs: null, a: null });
});

test('operations and faults are added up', async () => {
  const nemesis = { kill: { decisions: 2, bites: 1, noun: 'nodes killed', effects: { 'nodes hurt': 3 } } };
  const one = outcome({ ops: { read: { invoke: 5, ok: 3, fail: 1, info: 1 } }, nemesis });
  expect(await compared(one, outcome({}), one)).toMatchObject({
    ops: { read: { invoke: 10, ok: 6, fail: 2, info: 2 } },
    nemesis: { kill: { decisions: 4, bites: 2, noun: 'nodes killed', effects: { 'nodes hurt': 6 } } },
  });
});

test('the worst verdict counts, and the replay line repeats its run', async () => {
  const because = 'Because.';
  const unknown = outcome({ valid: 'unknown', problems: { stats: { valid: 'unknown', because } } });
  const invalid = outcome({ valid: false, problems: { linearizable: { valid: false, because } } });
  expect(await compared(outcome({}), unknown, invalid)).toMatchObject({
    valid: false,
    runs: { valid: 1, invalid: 1, unknown: 1 },
    problem: { seed: 7, checker: 'linearizable', verdict: { because } },
    replay: expect.stringContaining('--seed 7 '),
  });
  expect(await compared(outcome({}), unknown)).toMatchObject({ valid: 'unknown', problem: { seed: 6 } });
  expect(await compared(outcome({}))).toMatchObject({ valid: true, problem: null });
});

test('a target without all its runs is left out, unless it has a violation', async () => {
  const invalid = outcome({ valid: false, problems: { stats: { valid: false, because: 'Because.' } } });
  expect(await compared(invalid, undefined)).toMatchObject({ valid: false });
  expect(await compared(outcome({}), undefined)).toBeUndefined();
});
