/**
 * Tests that every planted bug is found by the right kind of checker, and that the same run has no violation without the bug.
 */
import { describe, expect, test } from 'vitest';
import type { PlantedBug } from '../../targets/target.ts';
import { targets } from '../definitions/names.ts';
import { runTest } from '../runner/run.ts';
import { SEED } from '../testing/seed.ts';
import { huntBug, huntPlan } from './hunt.ts';

/**
 * If a bug needs more seeds, its options no longer fit, or a checker has become worse. The full run begins at a new seed,
 * and misses a bug that 1 % of the runs show once in 20,000 nights.
 */
const MAX_RUNS = 1_000;
/** The checker for liveness bugs. All other checkers find safety bugs. */
const LIVENESS = 'liveness';

const planted = Object.values(targets).flatMap(({ name, bugs }) =>
  bugs.map((bug): [string, string, PlantedBug] => [name, bug.name, bug]),
);

describe.each(planted)('%s with %s', (target, name, bug) => {
  test(`is found, as a ${bug.kind} bug`, async () => {
    const huntFrom = (seed: number) => huntBug(target, bug, { seed, maxRuns: SEED + MAX_RUNS - seed });
    let found = await huntFrom(SEED);
    // With some seeds, a safety bug only stops the cluster.
    while (bug.kind === 'safety' && found.checker === LIVENESS) found = await huntFrom(Number(found.seed) + 1);
    expect(found).toMatchObject({ name, target, rule: bug.rule, found: true });
    expect([bug.kind, found.checker]).toEqual([
      bug.kind,
      bug.kind === 'liveness' ? LIVENESS : expect.not.stringMatching(LIVENESS),
    ]);
    expect(found.replay).toContain(`--seed ${found.seed} `);
    expect(found.replay).toContain(`--bug ${name}`);
    // The plan repeats the failure, and the failure disappears without the bug.
    const plan = huntPlan({ target, bug }, { seed: found.seed ?? -1 });
    expect((await runTest(plan, { store: null })).valid).toBe(false);
    const { stats, availability, ...others } = (await runTest({ ...plan, bug: null }, { store: null })).checkers;
    expect(Object.entries(others).filter(([, { valid }]) => valid !== true)).toEqual([]);
    // These are unknown if the faults of this seed let no operation succeed, of one kind or at all.
    expect(stats?.valid).not.toBe(false);
    expect([true, stats?.valid]).toContain(availability?.valid ?? true);
  });
});

describe('a hunt', () => {
  const { bugs } = targets.raft;
  const harmless: PlantedBug = { ...(bugs[0] as PlantedBug), hunt: { nemesis: 'none', timeLimitSeconds: 1 } };

  test('reports that it found nothing, and its total time', async () => {
    const runs: number[] = [];
    const found = await huntBug('raft', harmless, { seed: 5, maxRuns: 3, onRun: (run) => runs.push(run) });
    expect(found).toMatchObject({ found: false, checker: null, seed: null, replay: null, operations: 0 });
    expect(runs).toEqual([0, 1, 2]);
    expect(found.virtualMs).toBeGreaterThan(3000);
  });

  test('ends when it is aborted', async () => {
    const controller = new AbortController();
    const runs: number[] = [];
    const onRun = (run: number) => {
      runs.push(run);
      if (run === 1) controller.abort();
    };
    const { found } = await huntBug('raft', harmless, { seed: 5, maxRuns: 50, signal: controller.signal, onRun });
    expect([found, runs]).toEqual([false, [0, 1]]);
  });
});
