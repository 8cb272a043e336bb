/**
 * Replays a failure for the command and the library, and stores the one run that shows the outcome. A doubt about the
 * repair becomes the verdict `replay` of that run, so its summary, results, report and JUnit all say the same.
 */

import { mergeValidity } from '../../checkers/checker.ts';
import type { Op } from '../../histories/op.ts';
import { reproductionPath, writeResults } from '../../histories/runs/opened-run.ts';
import type { Target } from '../../targets/target.ts';
import { UserError, warnIfRefused } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import { runKeepingEpisodes } from '../explain/episode-traffic.ts';
import type { ReproductionPlan, TestPlan } from '../plan/plan.ts';
import { DEFAULTS } from '../plan/plan.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';
import { storeReproduction } from '../plan/target-file.ts';
import { failsAs, failureLike, failureOf, placeOfFailure } from '../runner/failure.ts';
import type { TestResult } from '../runner/result.ts';
import { runTest, warnByNode } from '../runner/run.ts';
import type { RunOptions } from '../runner/run-options.ts';
import { discard, keepOrDrop } from '../search/kept-runs.ts';
import { type ExactRun, exactDoubt, type NearbyOptions, searchNearby } from '../search/nearby.ts';
import { type RealOptions, repeatFailure } from '../search/real-runs.ts';
import { toReproductionPlan } from '../search/shrink.ts';
import { addReport } from './test.ts';

type StoredOptions = RunOptions & { readonly store: string };

interface ReplayOptions extends StoredOptions {
  readonly target: Target;
  /** Runs only the recorded schedule. */
  readonly isExact: boolean;
  /** Whether a valid run stays in the store. Default: true. */
  readonly keepsValid?: boolean;
  readonly onSearch?: NearbyOptions['onProgress'];
  /** Called while the run of the recorded schedule is in the store. */
  onExactRun?(result: TestResult): void;
}

const WITHOUT_EXACT = 'Replay it without --exact, which also tries other schedules.';

export async function replayReproduction(plan: ReproductionPlan, options: ReplayOptions): Promise<TestResult> {
  const { target, warn = warnByNode } = options;
  const exact = await storedRun(plan, options);
  const { result } = exact;
  options.onExactRun?.(result);
  if (result.valid === false) return conclude(result, undefined, options);
  if (options.isExact || result.interrupted) return conclude(result, exactDoubt(result, WITHOUT_EXACT), options);
  const { nearby, found, passing, doubt } = await searchNearby(plan, exact, {
    target,
    signal: options.signal,
    ...(options.onSearch && { onProgress: options.onSearch }),
  }).catch((error: unknown) => {
    // The stored run would say that it is valid.
    discard(result, options);
    throw error;
  });
  if (passing !== undefined) {
    const { result: passed } = await storedRun(passing, options);
    discard(result, options);
    return conclude({ ...passed, nearby }, exactDoubt(passed), options);
  }
  if (found === undefined) return conclude({ ...result, nearby }, doubt, options);
  const near = await storedRun(found, options);
  const failure = failureLike(near.result.checkers, nearby.failure) ?? failureOf(near.result.checkers);
  if (failure === undefined) {
    discard(near.result, options);
    return conclude({ ...result, nearby }, 'A run near it has failed, but not again when it was stored.', options);
  }
  discard(result, options);
  const { run, checkers, reproduction } = near.result;
  const file = run === null ? undefined : reproductionPath(run, placeOfFailure(checkers, failure));
  const next = toReproductionPlan({ plan: found, target }, near.history, failure);
  if (file !== undefined) warnIfRefused(() => storeReproduction(file, { plan: next, target }), warn);
  const same = { failed: failsAs(checkers, nearby.failure), misfits: reproduction?.misfits ?? [] };
  return conclude({ ...near.result, reproduction: same, nearby: { ...nearby, file } }, undefined, options);
}

/** Runs the plan of a failure with real processes several times. */
export async function replayRealRun(
  failed: { readonly plan: TestPlan; readonly failure: Failure },
  options: StoredOptions & Pick<RealOptions, 'runs'> & { onResult?(result: TestResult): void },
): Promise<TestResult> {
  const run = async (plan: TestPlan): Promise<TestResult> => {
    const result = await runTest(plan, options);
    options.onResult?.(result);
    return result;
  };
  const repeated = await repeatFailure(failed, { ...options, run });
  if (repeated === undefined) throw new UserError('the replay was interrupted before its first run');
  return conclude({ ...repeated.result, repeats: repeated.repeats }, repeated.doubt, options);
}

async function storedRun(plan: TestPlan, options: StoredOptions): Promise<ExactRun> {
  let history: readonly Op[] = [];
  const result = await runKeepingEpisodes(plan, {
    ...options,
    // Real processes may need namespaces in another process, which finds a named target itself.
    target: plan.env === DEFAULTS.env || plan.inProgram === true ? options.target : undefined,
    onHistory(recorded) {
      history = recorded;
    },
  });
  return { result, history };
}

async function conclude(
  judged: TestResult,
  doubt: string | undefined,
  options: StoredOptions & Pick<ReplayOptions, 'keepsValid'>,
): Promise<TestResult> {
  const result: TestResult =
    doubt === undefined
      ? judged
      : {
          ...judged,
          valid: mergeValidity([judged.valid, 'unknown']),
          checkers: { replay: { valid: 'unknown', because: doubt }, ...judged.checkers },
        };
  const { keepsValid = true, warn = warnByNode } = options;
  const kept = keepOrDrop(result, { ...options, keepsValid, keepsCutShort: true });
  const { run } = kept;
  if (run === null) return kept;
  // A full disk costs the stored record, and never the verdict.
  warnIfRefused(() => writeResults(run, result as unknown as Json), warn);
  await addReport(run, warn);
  return result;
}
