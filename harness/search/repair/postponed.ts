/**
 * Sends the requests of a reproduction later. A failure of such a run proves nothing, because the delay
 * can cause it: a cluster may rightly forget an old request, and a request may contain a deadline.
 */
import type { ReproductionPlan } from '../../plan/plan.ts';
import { mapTimes } from '../../plan/reproduction/reproduction.ts';
import type { Trying } from '../../runner/run-options.ts';
import { CALM_GAP_MS, type Ending, endingsIn, inOrder } from './calm-run.ts';
import { attempt, changed, failsChecker, showsFailure } from './retries.ts';
import { settingsOf } from './variations.ts';

/** A reproduction, and how its requests have ended. */
export interface Schedule {
  readonly plan: ReproductionPlan;
  readonly endings: readonly Ending[];
}

/** An edit may slow a cluster by any amount, so the waits double from at most this to the whole time for recovery. */
const LONGEST_FIRST_WAIT_MS = 500;
const FEWEST_WAITS = 7;

/** They double up to the time for recovery, because some bugs show only for a while after a restart, and nobody states how long. */
export function waitsOf({ recoverySeconds }: ReproductionPlan): number[] {
  const waits: number[] = [];
  for (let ms = recoverySeconds * 1_000; ; ms /= 2) {
    waits.unshift(ms);
    if (ms <= LONGEST_FIRST_WAIT_MS && waits.length >= FEWEST_WAITS) return waits;
  }
}

/** The faults move with the requests, because a fault cannot lose a write that the cluster has refused. */
export function startingLater(plan: ReproductionPlan): ReproductionPlan {
  const { reproduction, recoverySeconds, timeLimitSeconds } = plan;
  const times = mapTimes(reproduction, (ms) => ms + recoverySeconds * 1_000);
  return changed({ ...plan, settings: settingsOf(plan), timeLimitSeconds: timeLimitSeconds + recoverySeconds }, times);
}

/** Whether the requests from `fromMs` on show the recorded symptom later. Checkers demand more after a healing, so others do not count. */
export async function failsLater(schedule: Schedule, fromMs: number, trying: Trying): Promise<boolean> {
  const { plan } = schedule;
  for (const waitMs of waitsOf(plan)) {
    const later = postpone(plan, fromMs, waitMs);
    if (!showsFailure(plan, await attempt(later, trying))) continue;
    if (await mayBeTheBug(schedule, { later, fromMs }, trying)) return true;
  }
  return false;
}

/** The requests that could not be sent before the healing. Some were due earlier, but a client sends one request at a time. */
export function afterHealing({ plan, endings }: Schedule): readonly Ending[] {
  const { healAtMs } = plan.reproduction;
  if (healAtMs === undefined) return [];
  const busyClients = new Set<number>();
  return endings.filter(({ operation: { atMs, client }, type, sentMs = atMs, tookMs }) => {
    const isLate = sentMs >= healAtMs || busyClients.has(client);
    if (type === 'open' || sentMs + tookMs >= healAtMs) busyClients.add(client);
    return isLate;
  });
}

/** Whether the requests after the healing show the recorded symptom later. */
export function failsAfterHealing(schedule: Schedule, trying: Trying): Promise<boolean> {
  const { plan, endings } = schedule;
  const { healAtMs = 0 } = plan.reproduction;
  const late = new Set(afterHealing(schedule).map(({ operation }) => operation));
  const operations = endings.map(({ operation }) =>
    late.has(operation) ? { ...operation, atMs: Math.max(operation.atMs, healAtMs) } : operation,
  );
  return failsLater({ plan: changed(plan, { operations }), endings }, healAtMs, trying);
}

/** False if control runs blame the delay for the failure of `later`, in which the recorded requests from `fromMs` on have moved. */
export async function mayBeTheBug(
  schedule: Schedule,
  { later, fromMs }: { readonly later: ReproductionPlan; readonly fromMs: number },
  trying: Trying,
): Promise<boolean> {
  const { plan } = schedule;
  const passes = async (control: ReproductionPlan) => !failsChecker(plan, await attempt(control, trying));
  const faultless = changed(later, { faults: [], messages: [] });
  if (await passes(withoutRaces(faultless, fromMs))) return true;
  // The gaps that replace the races can cause a failure, too.
  const hasNewGap = plan.reproduction.operations.some(({ atMs }) => atMs < fromMs);
  return hasNewGap ? passes(faultless) : mayBeSlow(schedule, trying);
}

/** Whether a request stays unserved without the served ones, which may have been the reason for its refusal. */
async function mayBeSlow({ plan, endings }: Schedule, trying: Trying): Promise<boolean> {
  const operations = endings.filter(({ type }) => type !== 'ok').map(({ operation }) => operation);
  const alone = changed(plan, { operations });
  const { history } = await attempt(alone, trying);
  return endingsIn(history, alone.reproduction).some(({ type }) => type !== 'ok');
}

/** The faults are healed at the latest when the reproduction ends, so that none lasts longer than it did. */
function postpone(plan: ReproductionPlan, fromMs: number, waitMs: number): ReproductionPlan {
  const { operations, untilMs, healAtMs = untilMs } = plan.reproduction;
  const delayMs = Math.max(0, healAtMs - fromMs) + Math.floor(waitMs);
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
