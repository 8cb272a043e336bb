/** The time limit of a reproduction of unchanged programs. The runs are fake, and each seed fails at a given second. */
import { expect, test, vi } from 'vitest';
import { UNNAMED_KIND } from '../../histories/finding.ts';
import type { Op } from '../../histories/op.ts';
import { secondsToNs } from '../core/time.ts';
import type { TestPlan } from '../plan/plan.ts';
import { targetIn } from '../plan/test.ts';
import type { TestResult } from '../runner/result.ts';
import { tryRun } from '../runner/run.ts';
import { result } from '../testing/report.ts';
import { planWith } from '../testing/runner.ts';
import { withMeasuredLimit } from './seeded.ts';

vi.mock(import('../runner/run.ts'), { spy: true });

const failure = { checker: 'linearizable', shape: UNNAMED_KIND, because: 'Stale read.' };
const plan = { ...planWith({ target: 'raft', timeLimitSeconds: 40 }), seed: 0, failFast: true };

function runOf(tried: TestPlan, failsAt: number): TestResult & { readonly history: readonly Op[] } {
  const valid = failsAt > tried.timeLimitSeconds;
  const read = { process: 0, f: 'read', value: null } as const;
  const history: Op[] = [
    { ...read, index: 0, time: 0, type: 'invoke' },
    { ...read, index: 1, time: secondsToNs(Math.min(failsAt, tried.timeLimitSeconds)), type: 'ok' },
  ];
  const checkers = valid ? {} : { linearizable: { valid, because: failure.because } };
  return { ...result, plan: tried, valid, checkers, history };
}

test.each<[string, (plan: TestPlan) => number, number, string]>([
  ['all seeds fail early', ({ seed }) => 0.5 + (seed % 3), 4, '6 of 6'],
  ['every other seed fails early', ({ seed }) => (seed % 2 === 0 ? 0.5 : Infinity), 2, '6 of 12'],
  ['one seed fails late', ({ seed }) => (seed === 4 ? 35 : 0.5), 40, '6 of 6'],
  ['the recorded seed fails late', ({ seed }) => (seed === 0 ? 35 : 0.5), 40, '6 of 6'],
  ['too few seeds fail to tell', ({ seed }) => (seed < 3 ? 0.5 : Infinity), 40, '2 of 12'],
  ['a shorter run fails less often', (one) => (one.timeLimitSeconds < 40 && one.seed % 2 ? 9 : 0.5), 40, '6 of 6'],
])('if %s', async (_, failsAt, seconds, rate) => {
  vi.mocked(tryRun).mockImplementation(async (tried, _trying, options) => {
    const run = runOf(tried, failsAt(tried));
    options?.onHistory?.(run.history);
    return run;
  });
  const options = { target: targetIn(plan), failure, budget: 0, isFresh: true };
  const { run, hitRate } = await withMeasuredLimit(runOf(plan, failsAt(plan)), options);
  expect([run.plan.timeLimitSeconds, `${hitRate.hits} of ${hitRate.runs}`]).toEqual([seconds, rate]);
});
