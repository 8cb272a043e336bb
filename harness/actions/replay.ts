/**
 * Replays a failure for the command and the library, and stores the one run that shows the outcome. The reason why it
 * could not be tried becomes the verdict `replay` of that run, so its summary, results, report and JUnit all say the same.
 */

import type { Op } from '../../histories/op.ts';
import { reproductionPath } from '../../histories/runs/opened-run.ts';
import type { Target } from '../../targets/target.ts';
import { hitRateOf, type Replaying, replayFailure, type Sought } from '../campaign/bugs/replay-failure.ts';
import { fileOf, storeSeededFile } from '../campaign/bugs/seeded-file.ts';
import { warnIfRefused } from '../core/errors.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { runKeepingEpisodes } from '../explain/episode-traffic.ts';
import type { TestPlan } from '../plan/plan.ts';
import { repeatsOnlyBySeed } from '../plan/plan.ts';
import { storeReproduction } from '../plan/target-file.ts';
import { failsAs, failureLike, failureOf, placeOfFailure } from '../runner/bug/failure.ts';
import { TOLERANCES } from '../runner/bug/symptom.ts';
import { unrepeated } from '../runner/replay/calls.ts';
import type { Nearby, TestResult } from '../runner/result.ts';
import { warnByNode } from '../runner/run.ts';
import type { RunOptions } from '../runner/run-options.ts';
import { withDoubt } from '../runner/verdict/checklist.ts';
import { withAnyVictim } from '../runner/verdict/missed-leader.ts';
import { discard, keepOrDrop } from '../search/kept-runs.ts';
import { runPool } from '../search/run-pool.ts';
import { toReproductionPlan } from '../search/shrink.ts';
import { addReport, storeResult } from './test.ts';

interface ReplayOptions extends RunOptions, Pick<Replaying, 'runs'> {
  readonly store: string;
  readonly target: Target;
  /** Runs only the recorded schedule. */
  readonly isExact: boolean;
  /** Whether a valid run stays in the store. Default: true. */
  readonly keepsValid?: boolean;
  readonly jobs?: number | undefined;
  readonly onSearch?: Replaying['onProgress'];
  /** Called for each run of the recorded plan, while it is in the store. */
  onRun?(result: TestResult): void;
}

/** For a reproduction, or the plan of a failure of real processes or unchanged programs. */
export async function replayAndStore(sought: Sought, options: ReplayOptions): Promise<TestResult> {
  const { target, signal, isExact, runs, onSearch } = options;
  let kept: TestResult | undefined;
  const run: Replaying['run'] = async (plan, onHistory) => {
    const result = await storedRun(plan, { ...options, ...(plan.reproduction && { onHistory }) });
    const isRecorded = plan === sought.plan;
    if (isRecorded) options.onRun?.(result);
    const [better, worse] = isRecorded && kept && weightOf(kept) > weightOf(result) ? [kept, result] : [result, kept];
    if (worse !== undefined) discard(worse, options);
    kept = better;
    return result;
  };
  const pool = runPool(options.jobs);
  const replaying = { symptom: 'any', target, signal, isExact, runs, run, pool } as const;
  const replay = await replayFailure(sought, { ...replaying, ...(onSearch && { onProgress: onSearch }) })
    .catch((error: unknown) => {
      // The stored run would have no verdict.
      if (kept !== undefined && kept.valid !== false) discard(kept, options);
      throw error;
    })
    .finally(() => pool.close());
  const { counts, nearby, found, failure, passed } = replay;
  if (kept === undefined || counts === undefined) throw new Error('a replay has made no run');
  if (nearby && found) return concludeWithFound({ ...found, hitRate: sought.hitRate }, { ...kept, nearby }, options);
  const shown = withAnyVictim(kept);
  // An unknown run already has the reasons of its own checkers.
  const isTold = Object.values(shown.checkers).some((one) => one.valid !== true && one.because === replay.doubt);
  const doubt = failure === undefined && !isTold ? replay.doubt : undefined;
  const [isScripted, { hasVirtualTime }] = [sought.plan.reproduction !== undefined, kindOfRun(sought.plan)];
  const result = {
    ...shown,
    ...(nearby && { nearby }),
    ...((failure ?? replay.doubt) === undefined && { tries: { passed, hitRate: hitRateOf(sought) } }),
    ...(!isScripted &&
      hasVirtualTime && {
        reproduction: { failed: failsAs(shown.checkers, sought.failure, TOLERANCES.replay), misfits: [] },
      }),
    ...(!isScripted && !hasVirtualTime && { repeats: { failure: sought.failure, ...counts } }),
  };
  return conclude(result, doubt, options);
}

/** Which run of real processes is worth keeping. */
const weightOf = ({ valid, interrupted }: TestResult): number =>
  valid === false ? 3 : interrupted ? 0 : valid === true ? 2 : 1;

/** Stores the failing run that the search has found, with its reproduction, in place of the exact run. */
async function concludeWithFound(
  { plan, result: first, hitRate: earlier }: Pick<Sought, 'plan' | 'hitRate'> & { readonly result: TestResult },
  exact: TestResult & { readonly nearby: Nearby },
  options: ReplayOptions,
): Promise<TestResult> {
  const { target, warn = warnByNode } = options;
  const { nearby } = exact;
  let history: readonly Op[] = [];
  const near = await storedRun(plan, {
    ...options,
    firstCalls: first.calls,
    onHistory(recorded) {
      history = recorded;
    },
  });
  const { run, checkers, reproduction } = near;
  const failure = failureLike(checkers, nearby.failure) ?? failureOf(checkers);
  discard(exact, options);
  // An interruption, or a target that is not deterministic, must not take back a violation.
  if (failure === undefined) {
    discard(near, options);
    const calls = first.calls && { calls: unrepeated(first.calls, near) };
    return { ...first, ...calls, reproduction: { failed: true, misfits: [] }, nearby };
  }
  const file = run === null ? undefined : reproductionPath(run, placeOfFailure(checkers, failure));
  // The rate in the old file is that of another build, in which the bug may have been much more frequent.
  const hitRate = { ...earlier, of: 'seed', hits: 1, runs: nearby.seeds } as const;
  const write = (path: string): void =>
    repeatsOnlyBySeed(plan)
      ? storeSeededFile(path, fileOf({ ...near, history }, failure, hitRate), options)
      : storeReproduction(path, { plan: toReproductionPlan({ plan, target }, history, failure), target });
  if (file !== undefined) warnIfRefused(() => write(file), warn);
  const same = { failed: failsAs(checkers, nearby.failure, TOLERANCES.replay), misfits: reproduction?.misfits ?? [] };
  return conclude({ ...near, reproduction: same, nearby: { ...nearby, file } }, undefined, options);
}

function storedRun(plan: TestPlan, options: ReplayOptions): Promise<TestResult> {
  // Real processes may need namespaces in another process, which finds a named target itself.
  const target = kindOfRun(plan).hasVirtualTime || plan.inProgram === true ? options.target : undefined;
  return runKeepingEpisodes(plan, { ...options, target, holdsBackValid: true });
}

async function conclude(judged: TestResult, doubt: string | undefined, options: ReplayOptions): Promise<TestResult> {
  const result = doubt === undefined ? judged : withDoubt(judged, 'replay', doubt);
  const { keepsValid = true, warn = warnByNode } = options;
  const kept = keepOrDrop(result, { ...options, keepsValid, keepsCutShort: true });
  const { run } = kept;
  if (run === null) return kept;
  storeResult(result, options);
  await addReport(run, warn);
  return result;
}
