/**
 * Gives more time to a cluster that has not served its clients at the end of a reproduction. The reproduction may end before a
 * correct cluster has a leader. But a cluster that hangs looks the same, and a request without an answer cannot show the failure.
 */
import { hadDamage } from '../../checkers/nemesis.ts';
import type { Op } from '../../histories/op.ts';
import type { ReproductionPlan } from '../plan/plan.ts';
import type { ScriptedOperation } from '../plan/reproduction/reproduction.ts';
import { failsAs, failureOf } from '../runner/bug/failure.ts';
import { TOLERANCES } from '../runner/bug/symptom.ts';
import type { Trying } from '../runner/run-options.ts';
import { hasShortRecovery } from '../runner/verdict/judge.ts';
import { calmPlan, type Ending, endingsIn, inOrder } from './calm-run.ts';
import { type Attempt, attempt, changed, type Retried, type Retries, type Retry, retry } from './retries.ts';
import { settingsOf, startingLater } from './variations.ts';

export interface LateRecovery {
  /** A schedule whose requests come later, and show the failure. */
  readonly postponed?: ReproductionPlan;
  /** Why the runs that pass do not show a repair. */
  readonly doubt?: string | undefined;
}

/** The requests from `fromMs` on come later. */
interface Delay {
  readonly fromMs: number;
  readonly delayMs: number;
}

/** Less than half of the time for recovery, so that the recovery stays short in a reproduction of the postponed run. */
const DELAY_SHARE = 0.45;
/** A reproduction ends soon after its failure, so its last requests are those that show it. */
const MOST_RETRIED = 10;
/** Longer than a slow request. */
const CALM_GAP_MS = 2_000;

/** `history` is that of the exact schedule. Undefined if nothing is left to try or to doubt. */
export async function tryLateRecovery(
  plan: ReproductionPlan,
  history: readonly Op[],
  trying: Trying,
): Promise<LateRecovery | undefined> {
  const endings = endingsIn(history, plan.reproduction);
  const late = (await afterShortRecovery(plan, trying)) ?? (await withoutRecovery(plan, endings, trying));
  if (late?.postponed !== undefined || endings.every(({ type }) => type === 'ok')) return late;
  // The cluster may only start more slowly. All events move together, so there is no new gap that needs a control run.
  const postponed = changed(startingLater(plan, plan.recoverySeconds * 1_000), {});
  return showsFailure(plan, await attempt(postponed, trying)) ? { ...late, postponed } : late;
}

/** The requests after a healing must be served: each retry must get an answer, and one must succeed. */
async function afterShortRecovery(plan: ReproductionPlan, trying: Trying): Promise<LateRecovery | undefined> {
  if (!hasShortRecovery(plan)) return undefined;
  const { healAtMs = 0, untilMs } = plan.reproduction;
  const exact = await attempt(askingLiveness(plan), trying);
  if (failureOf(exact.checkers, 'liveness') === undefined) return undefined;
  const unserved = endingsIn(exact.history, plan.reproduction)
    .filter(({ type, sentMs = healAtMs }) => type !== 'ok' && sentMs >= healAtMs)
    .map(({ operation }) => operation);
  const delayMs = Math.floor((healAtMs + plan.recoverySeconds * 1_000 - untilMs) * DELAY_SHARE);
  const later = await failingLater(plan, { fromMs: healAtMs, delayMs }, trying);
  if (later?.doubt !== undefined) return later;
  const retried = await retry(plan, unserved, trying);
  // A repeated write can mislead a checker, so this is no proof.
  if (failsChecker(plan, retried)) return { ...later, doubt: MAY_STILL_FAIL };
  const isServed = hasSuccess(retried.retries) && retried.retries.every(({ own }) => own.isAnswered);
  return { ...later, doubt: isServed ? undefined : hangText(plan) };
}

/** Shrinking removes the healing and the requests after it, if the failure does not need them. */
async function withoutRecovery(
  plan: ReproductionPlan,
  endings: readonly Ending[],
  trying: Trying,
): Promise<LateRecovery | undefined> {
  const { faults, untilMs, healAtMs = Number.POSITIVE_INFINITY } = plan.reproduction;
  const late = endings.filter(({ operation, sentMs = operation.atMs }) => sentMs >= healAtMs).map(({ type }) => type);
  // `liveness` has judged these requests, unless one of them has not ended.
  if (late.includes('ok') && !late.includes('open')) return undefined;
  const unserved = endings
    .filter(({ type }) => type !== 'ok')
    .slice(-MOST_RETRIED)
    .map(({ operation }) => operation);
  if (unserved.length === 0) return undefined;
  const fromMs = unserved.find(({ atMs }) => faults.every((fault) => fault.atMs <= atMs))?.atMs;
  const waitMs = Math.floor(plan.recoverySeconds * 1_000 * DELAY_SHARE);
  const delay = fromMs === undefined ? undefined : { fromMs, delayMs: untilMs - fromMs + waitMs };
  const later = delay && (await failingLater(plan, delay, trying));
  return { ...later, doubt: later?.doubt ?? (await doubtOfRetries(plan, unserved, trying)) };
}

/**
 * Sends the last requests after `soon`, and then after the whole time for recovery. Only the recorded symptom counts, because
 * checkers demand more after a healing. Nor does a failure of the new gap alone count, as when a duplicate now comes after
 * the cluster has rightly forgotten the original.
 */
async function failingLater(plan: ReproductionPlan, soon: Delay, trying: Trying): Promise<LateRecovery | undefined> {
  const { fromMs } = soon;
  const whole = { fromMs, delayMs: plan.reproduction.untilMs - fromMs + plan.recoverySeconds * 1_000 };
  const hasGap = plan.reproduction.operations.some(({ atMs }) => atMs < fromMs);
  const passes = async (control: ReproductionPlan): Promise<boolean> =>
    !failsChecker(plan, await attempt(control, trying));
  for (const delay of [soon, whole]) {
    const postponed = postpone(plan, delay);
    if (!showsFailure(plan, await attempt(postponed, trying))) continue;
    const faultless = changed(postponed, { faults: [], messages: [] });
    if (!hasGap || (await passes(faultless))) return delay === soon ? { postponed } : { doubt: MAY_STILL_FAIL };
    // Requests that no longer race can leave another state, so this is no proof.
    if (await passes(withoutRaces(faultless, fromMs))) return { doubt: MAY_STILL_FAIL };
  }
  return undefined;
}

/**
 * These requests may never have been served: a correct cluster refuses a duplicate, and lets a client wait for a lock.
 * So the same retries after a run without faults and races show what can be expected.
 */
async function doubtOfRetries(
  plan: ReproductionPlan,
  unserved: readonly ScriptedOperation[],
  trying: Trying,
): Promise<string | undefined> {
  const retried = await retry(plan, unserved, trying);
  const [isFailing, { history, retries }] = [showsFailure(plan, retried), retried];
  if (!isFailing && retries.every(({ own }) => own.isOk)) return undefined;
  const calmly = calmPlan(plan, { readyMs: plan.recoverySeconds * 1_000, gapMs: CALM_GAP_MS });
  const calm = await retry(calmly, unserved, trying);
  if (isFailing && !failsChecker(plan, calm)) return MAY_STILL_FAIL;
  // Only new clients are compared, because another client may own a lock after the calm run.
  const expected = calm.retries.map(({ others }) => others);
  const isSilent = retries.some((one, place) => lacksAnswer(one, expected[place] ?? []));
  if (isSilent && !hadDamage(history)) return hangText(plan);
  const lacksSuccess =
    !hasSuccess(retries) && expected.flat().some(({ isOk }) => isOk) && !hasOtherWinner(retried, calm);
  if (!isSilent && !lacksSuccess) return undefined;
  // A refusal can be right, and so can a node that ends because of damaged files. `liveness` knows when they are.
  const { checkers } = await retry(askingLiveness(plan), unserved, trying);
  return failureOf(checkers, 'liveness') === undefined ? undefined : hangText(plan);
}

/** A request that only the calm run refuses may have used up what the retries need, such as the money in an account. */
const hasOtherWinner = ({ recorded }: Retried, calm: Retried): boolean =>
  calm.recorded.some(({ type }, place) => type === 'fail' && recorded[place]?.type !== 'fail');

const showsFailure = ({ reproduction }: ReproductionPlan, { checkers }: Attempt): boolean =>
  failsAs(checkers, reproduction.failure, TOLERANCES.sameRule);

const failsChecker = ({ reproduction }: ReproductionPlan, { checkers }: Attempt): boolean =>
  failureOf(checkers, reproduction.failure.checker) !== undefined;

/** The node of the request must answer if all nodes are expected to. Otherwise any node will do. */
function lacksAnswer({ own, others }: Retries, expected: readonly Retry[]): boolean {
  const isAnswered = (one: Retry): boolean => one.isAnswered;
  const asked = expected.every(isAnswered) ? others.filter(({ contact }) => contact === own.contact) : others;
  return expected.some(isAnswered) && ![own, ...asked].some(isAnswered);
}

const hasSuccess = (retries: readonly Retries[]): boolean =>
  retries.some(({ own, others }) => [own, ...others].some(({ isOk }) => isOk));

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

function askingLiveness({ reproduction, ...plan }: ReproductionPlan): ReproductionPlan {
  return { ...plan, reproduction: { ...reproduction, failure: { ...reproduction.failure, checker: 'liveness' } } };
}

const hangText = ({ recoverySeconds }: ReproductionPlan): string =>
  `The cluster no longer recovers: a client was not served even ${recoverySeconds} s after the recorded events, with all faults healed. ` +
  'So the run does not show whether the failure is repaired.';

const MAY_STILL_FAIL =
  'The cluster did not serve the last requests at their recorded times, and the same checker failed when they were retried. ' +
  'So the run does not show whether the failure is repaired.';
