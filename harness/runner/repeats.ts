/**
 * Decides whether a plan runs more than once. Most plans run once, and these are all exceptions:
 *
 * | the run | what follows |
 * | --- | --- |
 * | was stopped by a checker that then finds no violation | it runs again, to its end |
 * | had simulated nodes that met in a folder | it runs again, and they share the folder (`shared-folders.ts`) |
 * | failed in lockstep processes that were used before | it runs again in new processes |
 * | had a violation, an error or a doubt in threads that were used before | it runs again in new threads |
 * | failed there with unchanged programs, and not in new threads | a third run shows whether the second one counts |
 * | failed with breakpoints in unchanged programs | a control without them confirms it; if the program reads them, the run is made without them (`replay/breakpoints.ts`) |
 * | failed with unchanged programs | a replay shows whether it is exact, and leaves the verdict as it is |
 *
 * Before its first run, a target whose users may meet also gets a probe (`clients/mixed-users.ts`).
 */

import type { Op } from '../../histories/op.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { targetOfPlan } from '../definitions/loading/loaded.ts';
import type { TestPlan } from '../plan/plan.ts';
import { resolve, type Test } from '../plan/test.ts';
import { withMixedUsers } from './clients/mixed-users.ts';
import { probeOf, type Reviewed, type RunToReview, runOnce } from './one-run.ts';
import { confirmedWithoutBreakpoints } from './replay/breakpoints.ts';
import { areSameCalls } from './replay/calls.ts';
import { runAndCompare } from './replay/exact-run.ts';
import { optionsOfRepeat } from './replay/lockstep-run.ts';
import type { TestResult } from './result.ts';
import { type LiveOptions, type RunOptions, warnByNode } from './run-options.ts';
import { checklistOf } from './verdict/checklist.ts';
import { firstWith } from './verdict/decide.ts';

export function runWithRepeats(plan: TestPlan, options: RunOptions): Promise<TestResult> {
  const { store, observer, breakpoint, warn = warnByNode } = options;
  const run = (live: LiveOptions): Promise<TestResult> => untilOneCounts(plan, live);
  const mayReuseThreads =
    decidesNothing(options) || (store === null && observer === undefined && breakpoint === undefined);
  if (kindOfRun(plan).replaysBy !== 'seed') return mayReuseThreads ? confirmedInNewThreads(run, options) : run(options);
  // Only new threads can show that a failure is not exact, or why it has happened.
  const looksAgain = [options.firstCalls, options.storedCalls, options.listing, options.signals].some(Boolean);
  const isWorthIt = decidesNothing(options) || !haveRepeated.has(plan.target);
  return mayReuseThreads && isWorthIt && !looksAgain
    ? confirmedByCalls(plan, run, options)
    : runAndCompare(run, options, warn);
}

const decidesNothing = ({ isTrial, isCloserLook }: RunOptions): boolean => isTrial === true || isCloserLook === true;

async function untilOneCounts(plan: TestPlan, first: LiveOptions): Promise<TestResult> {
  for (let options = first; ;) {
    options.abandon?.throwIfAborted();
    const startedAt = performance.now();
    const test = await withMixedUsers(resolve(plan, options.target ?? (await targetOfPlan(plan))), probeOf(options));
    const outcome = await runOnce(test, options, { plan, startedAt, review: (run) => review(test, run, options) });
    if (!('discarded' in outcome)) return outcome;
    options = outcome.discarded;
  }
}

async function review(test: Test, run: RunToReview, options: LiveOptions): Promise<Reviewed<LiveOptions>> {
  const discarded = await nextOptions(run, options);
  if (discarded !== undefined) return { discarded };
  if (decidesNothing(options) || options.listing || options.signals || options.snapshot) return run;
  return confirmedWithoutBreakpoints(run, options, async (live) => {
    const attempt = { plan: test.plan, startedAt: performance.now(), review: async (own: RunToReview) => own };
    const outcome = await runOnce(test, live, attempt);
    if ('discarded' in outcome) throw new Error('a run without a review was discarded');
    return outcome;
  });
}

/** The options of the run that replaces this one, or undefined if this one counts. */
async function nextOptions(
  { judged, isStoppedByChecker, lockstep }: RunToReview,
  options: LiveOptions,
): Promise<LiveOptions | undefined> {
  // The end of the run has cleared the system. A user's checker may take the last read so far for a final one.
  if (isStoppedByChecker && judged.valid !== false) return { ...options, runsToEnd: true };
  return lockstep && optionsOfRepeat(lockstep, judged, options);
}

/**
 * A simulated service runs much faster in threads that it has used before, but a process might leave something in its
 * thread that the cleaning misses. So only new threads decide that a run has failed, and only their runs are stored.
 */
async function confirmedInNewThreads(
  run: (options: LiveOptions) => Promise<TestResult>,
  options: RunOptions,
): Promise<TestResult> {
  let hasReused = false;
  const onThreadReuse = (): void => {
    hasReused = true;
  };
  try {
    const result = await run({ ...options, onThreadReuse });
    if (isUnsuspicious(result) || !hasReused || decidesNothing(options)) return result;
  } catch (error) {
    if (!hasReused) throw error;
  }
  return run(options);
}

/** A run of unchanged programs costs more than a new thread for its clients, so a target that fails soon gets only new ones. */
const haveRepeated = new Set<string>();

/** Unchanged programs may not repeat a run. So new threads take back a violation only if they make the same calls twice. */
async function confirmedByCalls(
  { target }: TestPlan,
  run: (options: LiveOptions) => Promise<TestResult>,
  options: RunOptions,
): Promise<TestResult> {
  let failed: { readonly result: TestResult; readonly history: readonly Op[] } | undefined;
  const last = await confirmedInNewThreads(async (live) => {
    if (live.onThreadReuse === undefined) haveRepeated.add(target);
    let history: readonly Op[] = [];
    const onHistory = (recorded: readonly Op[]): void => {
      history = recorded;
      options.onHistory?.(recorded);
    };
    const result = await run({ ...live, onHistory });
    if (result.valid === false) failed = { result, history };
    return result;
  }, options);
  if (failed === undefined || last.valid === false) return last;
  const again = await run(options);
  const isExact = !again.interrupted && again.calls && last.calls && areSameCalls(again.calls, last.calls);
  if (isExact || again.valid === false) return again;
  options.onHistory?.(failed.history);
  return failed.result;
}

/** Many drawn runs are unknown only because a fault had no effect. With working clients, that is no sign of an unclean thread. */
function isUnsuspicious(result: TestResult): boolean {
  if (result.valid !== 'unknown') return result.valid;
  const doubt = firstWith('doubt', { role: 'drawn', items: checklistOf(result) });
  return doubt === undefined && result.checkers.stats?.valid === true;
}
