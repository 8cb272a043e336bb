/**
 * Tests that hunts with a pool find the same as one run after the other, in whatever order the runs end. The runs are
 * fake, because only their order matters. `harness/cli/process.slow.test.ts` tests real workers with the compiled command.
 */
import { describe, expect, test, vi } from 'vitest';
import { randomOf } from '../core/random.ts';
import { targets } from '../definitions/names.ts';
import type { TestPlan } from '../plan/plan.ts';
import { planWith } from '../testing/runner.ts';
import { huntBugs } from './hunt.ts';
import { type RunOutcome, type RunPool, runPool, sameThreadPool } from './run-pool.ts';

const bugs = targets.raft.bugs.slice(0, 6).map((bug) => ({ target: 'raft', bug }));
/** For each bug, the seeds that find it. */
const failingSeeds: readonly (readonly number[])[] = [[1], [], [4, 5, 6], [3, 20], [20], [2, 3]];

function outcomeOf({ bug, seed }: TestPlan): RunOutcome {
  const isFailing = failingSeeds[bugs.findIndex((one) => one.bug.name === bug)]?.includes(seed) === true;
  const problems = isFailing ? { made: { valid: false, because: 'No.' } as const } : {};
  return {
    valid: !isFailing,
    problems,
    operations: seed,
    ops: {},
    measures: {},
    nemesis: {},
    situations: {},
    faults: 0,
    virtualMs: seed * 10,
    wallMs: seed,
  };
}

/** A pool that completes its runs in a random order. `most` returns how many of them ran at the same time. */
function poolOf(jobs: number, chance: number): RunPool & { readonly most: () => number } {
  const random = randomOf(chance);
  const waiting: (() => void)[] = [];
  let [running, most] = [0, 0];
  const answerOne = () => waiting.splice(random.int(waiting.length), 1)[0]?.();
  return {
    jobs,
    most: () => most,
    async run(plan, signal) {
      most = Math.max(most, ++running);
      await new Promise<void>((resolve) => {
        waiting.push(resolve);
        setImmediate(answerOne);
      });
      running--;
      return signal?.aborted === true ? undefined : outcomeOf(plan);
    },
    close: async () => {},
  };
}

describe('a hunt', () => {
  const hunt = (pool: RunPool) => huntBugs(bugs, { seed: 1, maxRuns: 10, pool });

  test.each([2, 3, 8, 40])('with %i parallel runs finds the same as with one', async (jobs) => {
    const alone = await hunt(poolOf(1, 0));
    expect(alone.map(({ seed, runs }) => [seed, runs])).toEqual([
      [1, 1],
      [null, 10],
      [4, 4],
      [3, 3],
      [null, 10],
      [2, 2],
    ]);
    expect(alone[2]).toMatchObject({ found: true, checker: 'made', virtualMs: 100, wallMs: 10, operations: 4 });
    for (let chance = 0; chance < 20; chance++) {
      const pool = poolOf(jobs, chance);
      expect(await hunt(pool)).toEqual(alone);
      // Two bugs are never found and need 20 runs, so there is work for every job.
      expect(pool.most()).toBe(jobs);
    }
  });

  test('uses all jobs if only one bug is left', async () => {
    const pool = poolOf(4, 1);
    await huntBugs(bugs.slice(1, 2), { seed: 1, maxRuns: 10, pool });
    expect(pool.most()).toBe(4);
  });

  test('starts the bugs in their order, and reports how many are finished', async () => {
    const begun: string[] = [];
    const runs: number[] = [];
    const overs: number[] = [];
    const pool = poolOf(2, 3);
    const onRun = ({ bug, run, over }: { bug: string; run: number; over: number }) => {
      if (run === 0) begun.push(bug);
      runs.push(run);
      overs.push(over);
    };
    await huntBugs(bugs, { seed: 1, maxRuns: 10, pool, onRun });
    expect(begun).toEqual(bugs.map(({ bug }) => bug.name));
    // A bug without a run comes before a second run of another bug.
    expect(runs.slice(0, 2)).toEqual([0, 0]);
    expect(overs).toEqual([...overs].sort((a, b) => a - b));
    expect(overs.at(-1)).toBeLessThan(bugs.length);
  });

  test('ends when it is aborted, and counts only completed runs', async () => {
    const controller = new AbortController();
    const onRun = ({ run }: { run: number }) => run === 1 && controller.abort();
    const hunted = await huntBugs(bugs, { seed: 1, maxRuns: 10, pool: poolOf(2, 5), signal: controller.signal, onRun });
    const unfinished = hunted.filter(({ found, runs }) => !found && runs < 10);
    expect(unfinished.length).toBeGreaterThan(1);
    expect(unfinished[0]).toMatchObject({ found: false, runs: 1, virtualMs: 10, seed: null, replay: null });
  });

  test('throws the error of a run', async () => {
    const run = () => Promise.reject(new TypeError('a defect of ours'));
    await expect(hunt({ ...poolOf(2, 1), run })).rejects.toThrow('a defect of ours');
  });
});

describe('a pool of one thread', () => {
  test('is used if the harness runs from source', async () => {
    // With a query, Vitest does not take the built module.
    const source = await vi.importActual<typeof import('./run-pool.ts')>('./run-pool.ts?source');
    expect(source.runPool(8)).toBe(source.sameThreadPool);
    expect(runPool(1)).toBe(sameThreadPool);
  });

  test('returns the outcome of a run, or undefined if it was aborted', async () => {
    const outcome = await sameThreadPool.run(planWith({ timeLimitSeconds: 2, nodes: 1, nemesis: 'partition' }));
    expect(outcome).toMatchObject({
      valid: 'unknown',
      problems: { nemesis: { valid: 'unknown', because: expect.stringContaining('had no effect') } },
      operations: expect.any(Number),
    });
    expect(Object.keys(outcome?.problems ?? {})).not.toContain('linearizable');
    expect(await sameThreadPool.run(planWith(), AbortSignal.abort())).toBeUndefined();
  });
});
