/**
 * Sends the requests of a reproduction later, and decides whether a failure of such a run is the recorded bug.
 * A delay can cause a failure by itself: a cluster may rightly forget an old request, and a request may contain a deadline.
 */
import type { ReproductionPlan } from '../plan/plan.ts';
import { mapTimes } from '../plan/reproduction/reproduction.ts';
import type { Trying } from '../runner/run-options.ts';
import { CALM_GAP_MS, type Ending, endingsIn, inOrder } from './calm-run.ts';
import { type Attempt, attempt, changed, failsChecker, showsFailure } from './retries.ts';
import { settingsOf } from './variations.ts';

/** A reproduction, and how its requests have ended. */
export interface Schedule {
  readonly plan: ReproductionPlan;
  readonly endings: readonly Ending[];
}

/** The requests from `fromMs` on come later. */
export interface Delay {
  readonly fromMs: number;
  readonly delayMs: number;
}

export interface Postponed {
  /** A schedule whose requests come later, and show the failure. */
  readonly postponed?: ReproductionPlan;
  /** Why the runs that pass do not show a repair. */
  readonly doubt?: string | undefined;
}

export const MAY_STILL_FAIL =
  'The cluster did not serve the last requests at their recorded times, and the same checker failed when they were retried. ' +
  'So the run does not show whether the failure is repaired.';

/** The same schedule, for a cluster that first has the whole time for recovery to start. */
export function startingLater(plan: ReproductionPlan): ReproductionPlan {
  const { reproduction, recoverySeconds, timeLimitSeconds } = plan;
  const longer = { ...plan, settings: settingsOf(plan), timeLimitSeconds: timeLimitSeconds + recoverySeconds };
  return changed(
    longer,
    mapTimes(reproduction, (ms) => ms + recoverySeconds * 1_000),
  );
}

/** Sends the last requests after `soon`, and then after the whole time for recovery. */
export async function failingLater(recorded: Schedule, soon: Delay, trying: Trying): Promise<Postponed | undefined> {
  const { plan } = recorded;
  const { fromMs } = soon;
  const whole = { fromMs, delayMs: plan.reproduction.untilMs - fromMs + plan.recoverySeconds * 1_000 };
  for (const delay of [soon, whole]) {
    const later = postpone(plan, delay);
    const found = await judgeLater(recorded, { plan: later, fromMs, run: await attempt(later, trying) }, trying);
    // After the longer delay, a replay would judge `liveness` by requests that were not chosen for it.
    if (found !== undefined) return delay === soon ? found : { doubt: MAY_STILL_FAIL };
  }
  return undefined;
}

interface LaterRun {
  readonly plan: ReproductionPlan;
  /** The recorded requests from this time on have moved. */
  readonly fromMs: number;
  readonly run: Attempt;
}

/** Only the recorded symptom counts, because checkers demand more after a healing. Control runs show what has caused it. */
export async function judgeLater(
  recorded: Schedule,
  { plan: postponed, fromMs, run }: LaterRun,
  trying: Trying,
): Promise<Postponed | undefined> {
  const { plan } = recorded;
  if (!showsFailure(plan, run)) return undefined;
  const passes = async (control: ReproductionPlan): Promise<boolean> =>
    !failsChecker(plan, await attempt(control, trying));
  const faultless = changed(postponed, { faults: [], messages: [] });
  if (await passes(faultless)) return { postponed };
  const hasNewGap = plan.reproduction.operations.some(({ atMs }) => atMs < fromMs);
  if (await passes(withoutRaces(faultless, fromMs))) return hasNewGap ? { doubt: MAY_STILL_FAIL } : { postponed };
  // The delay alone causes the failure, or the bug needs neither a fault nor a race.
  return !hasNewGap && (await isSlow(recorded, trying)) ? { doubt: MAY_STILL_FAIL } : undefined;
}

/** Whether the unserved requests stay unserved without the others, which may have been the reason for a refusal. */
async function isSlow({ plan, endings }: Schedule, trying: Trying): Promise<boolean> {
  const operations = endings.filter(({ type }) => type !== 'ok').map(({ operation }) => operation);
  const alone = changed(plan, { operations });
  const { history } = await attempt(alone, trying);
  return endingsIn(history, alone.reproduction).every(({ type }) => type !== 'ok');
}

/** The faults are healed at the latest when the reproduction ends, so that none lasts longer than it did. */
function postpone(plan: ReproductionPlan, { fromMs, delayMs }: Delay): ReproductionPlan {
  const { operations, untilMs, healAtMs = untilMs } = plan.reproduction;
  const later = operations.map((one) => (one.atMs < fromMs ? one : { ...one, atMs: one.atMs + delayMs }));
  const parts = { operations: later, healAtMs, untilMs: untilMs + 2 * delayMs };
  return changed({ ...plan, settings: settingsOf(plan) }, parts);
}

/** The requests from `fromMs` on come one after the other. */
function withoutRaces(plan: ReproductionPlan, fromMs: number): ReproductionPlan {
  let addedMs = 0;
  const operations = inOrder(plan.reproduction).map((one) => {
    if (one.atMs >= fromMs) addedMs += CALM_GAP_MS;
    return { ...one, atMs: one.atMs + addedMs };
  });
  return changed(plan, { operations, untilMs: plan.reproduction.untilMs + addedMs });
}
