/**
 * Keeps the breakpoints of the nemesis `stall` out of verdicts. A program that reads or copies its own code can see them, so
 * a failure counts only if a control has it, too. The control stalls the same threads at the same instructions, and changes
 * no byte of the code. A failure is taken back only if the changed bytes alone make the difference, and is unknown otherwise.
 * This file also says when a replay lacks breakpoints that its failure may need.
 */
import { placesIn } from '../../../nemesis/stalls/stall.ts';
import { kindOfPlace, missedClauses } from '../../../nemesis/stalls/threads.ts';
import type { Traps } from '../../environments/environment.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { failsAs, failureOf } from '../bug/failure.ts';
import { TOLERANCES } from '../bug/symptom.ts';
import type { Reviewed, RunToReview } from '../one-run.ts';
import type { TestResult } from '../result.ts';
import type { LiveOptions } from '../run-options.ts';
import { checkedBy, ofHarness } from '../verdict/checklist.ts';
import { areSameCalls, type Calls } from './calls.ts';

/** A run without breakpoints replaces one that is discarded. */
type Confirmed = Reviewed<LiveOptions>;

/** The hashes of the runs that a control has repeated. A campaign makes a failing run several times. */
const repeated = new Set<string>();

/** `run` makes the same plan again, and does not review it. */
export async function confirmedWithoutBreakpoints(
  { judged, calls }: RunToReview,
  options: LiveOptions,
  run: (options: LiveOptions) => Promise<TestResult>,
): Promise<Confirmed> {
  const [failure, traps] = [failureOf(judged.checkers), calls?.traps];
  if (failure === undefined || calls === undefined || traps === undefined) return { judged };
  const isSame = (other: Calls | undefined): boolean => other !== undefined && areSameCalls(calls, other);
  const { firstCalls, storedCalls, signal, abandon, judging, onThreadReuse, runsToEnd = false } = options;
  if (repeated.has(calls.hash) || [firstCalls, storedCalls].some((one) => one?.isExact && isSame(one)))
    return { judged, isExact: true };

  const afterwards = failure.because.split('\n', 1)[0] ?? '';
  const doubted = (why: string): Confirmed => {
    const because = `The run has failed with breakpoints in the program ("${afterwards}"), and ${why}`;
    const simulation = { valid: 'unknown', because, evidence: { afterwards } } as const;
    return { judged: { ...judged, ...checkedBy(ofHarness({ simulation })) } };
  };
  const again = (more: Pick<LiveOptions, 'traps' | 'onCalls'>): Promise<TestResult | undefined> =>
    run({
      store: null,
      abandon: AbortSignal.any([signal ?? [], abandon ?? []].flat()),
      runsToEnd,
      ...(judging && { judging }),
      ...(onThreadReuse && { onThreadReuse }),
      // The first run has given the same warnings.
      warn: () => undefined,
      onProgress: (at) => options.onProgress?.({ ...at, isReplay: true }),
      ...more,
    }).catch((error: unknown) => (signal?.aborted && !abandon?.aborted ? undefined : Promise.reject(error)));

  let hasOtherFailure = false;
  /** Undefined if the control neither has the failure nor makes the same calls. */
  const controlled = async (some: Traps): Promise<Confirmed | undefined> => {
    const control = signal?.aborted ? undefined : await again({ traps: some });
    if (control === undefined) return doubted(INTERRUPTED);
    const fails = failsAs(control.checkers, failure, TOLERANCES.replay);
    const isExact = fails && isSame(control.calls);
    if (isExact) repeated.add(calls.hash);
    if (fails || isSame(control.calls)) return { judged, isExact };
    hasOtherFailure ||= control.valid === false;
    const gap = control.checkers.simulation;
    return gap?.valid === 'unknown' ? doubted(`the run without them could not be judged. ${gap.because}`) : undefined;
  };
  const quick = await controlled(traps);
  if (quick !== undefined) return quick;
  // The quick control leaves out most traps. Only one with each of them, of a program that repeats, may take a failure back.
  let each: Traps | undefined;
  const replay = await again({ traps: 'each', onCalls: (trace) => (each = trace.traps) });
  if (replay === undefined) return doubted(INTERRUPTED);
  if (each === undefined || !isSame(replay.calls)) return doubted(NOT_REPEATED);
  const thorough = await controlled(each);
  if (thorough !== undefined) return thorough;
  if (hasOtherFailure) return doubted(OTHER_FAILURE);
  // This run differs from that control only in the bytes of the breakpoints. If it is the first run again, the program reads them.
  const withBytes = await again({ traps: { ...each, changesCode: true } });
  if (withBytes === undefined) return doubted(INTERRUPTED);
  return isSame(withBytes.calls) ? { discarded: { ...options, traps: 'none' } } : doubted(UNFAITHFUL);
}

const INTERRUPTED = 'it was interrupted before a run without them could confirm that: run it again.';
const NOT_REPEATED =
  'not with the same stalls without them. The program does not repeat its runs, so either can be chance: try other seeds.';
const OTHER_FAILURE = 'in another way without them. The system probably has a bug: try other seeds.';
const UNFAITHFUL =
  'the harness could not repeat its stalls without them. The failure is probably a bug of the system: read the history, or try other seeds.';

/**
 * Why this run has not tried the recorded failure: code that had breakpoints then has none now. A file that is not listed any
 * more may have a new name, so then each file without breakpoints is a reason.
 */
export function untriedLocksIn(
  { calls }: Pick<TestResult, 'calls'>,
  recorded: { readonly plan: TestPlan; readonly calls?: Calls | undefined },
): string | undefined {
  const { files = [], missed = [] } = calls?.breakpoints ?? {};
  const [places, needed] = [placesIn(recorded.plan.nemesis), recorded.calls?.breakpoints?.files];
  if (places.length > 0 && !places.some((place) => kindOfPlace(place) === 'lock')) return undefined;
  // Calls without a list had no breakpoints. Without calls, and for a lock without a list, any file may be needed.
  if (needed === undefined && recorded.calls !== undefined && places.length === 0) return undefined;
  const isRenamed = needed?.some((name) => !files.includes(name) && !missed.some(({ file }) => file === name)) ?? true;
  const [clause] = missedClauses(missed.filter(({ file }) => isRenamed || needed?.includes(file)));
  return clause && `Its run had no ${clause}.`;
}
