/** The exports for programs that load a target, and run or judge a plan themselves. A plan may come from a stored plan.json. */

import type { JsonObject } from '../../histories/index.ts';
import type { Op } from '../../histories/op.ts';
import type { Target, TargetFile } from '../../targets/target.ts';
import { runAndReport } from '../actions/test.ts';
import type { LoadOptions } from '../definitions/loading/load.ts';
import type { ClusterReport } from '../environments/environment.ts';
import { presentPlan } from '../old-formats/plans.ts';
import type { TestPlan } from '../plan/plan.ts';
import * as lines from '../plan/replay-line.ts';
import { resolveForJudging, type Test } from '../plan/test.ts';
import type { TestResult } from '../runner/result.ts';
import type { CheckingOptions, RunOptions } from '../runner/run-options.ts';
import * as judge from '../runner/verdict/judge.ts';
import { carriedBy } from './carried-target.ts';

/**
 * Loads a user's target from its file, for `planOf` and `runTest`. The option `harness` is the module that the file
 * receives when it imports `consistency-harness`: `() => import('consistency-harness')`.
 */
export async function loadTarget(options: LoadOptions): Promise<Target & { readonly file: TargetFile }> {
  return (await import('../definitions/loading/load.ts')).loadTarget(options);
}

const present = (plan: TestPlan, own?: Target) =>
  presentPlan(plan as unknown as JsonObject, own) as unknown as TestPlan;

/** The command line that repeats a run. It contains only what differs from the defaults. */
export const replayLine = (plan: TestPlan): string => lines.replayLine(present(plan));

/** Runs a plan and judges its history. */
export function runTest(plan: TestPlan, options: RunOptions): Promise<TestResult> {
  const target = options.target ?? carriedBy(plan);
  return runAndReport(present(plan, target), { ...options, target });
}

/** Judges the history of a run. Without a report of the cluster, invariants and crashed nodes are not judged. */
export const judgeRun = async (
  run: Test | TestPlan,
  history: readonly Op[],
  report: ClusterReport | undefined,
  signal: AbortSignal,
  options?: CheckingOptions,
): Promise<judge.JudgedRun> =>
  judge.judgeRun(
    'plan' in run ? run : resolveForJudging(present(run), carriedBy(run)),
    history,
    report,
    signal,
    options,
  );
