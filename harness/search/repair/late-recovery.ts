/**
 * Gives more time to a cluster that has not served its clients at the end of a reproduction. The reproduction may end before a
 * correct cluster has a leader. But a cluster that hangs looks the same, and a request without an answer cannot show the failure.
 */
import { hadDamage } from '../../../checkers/nemesis.ts';
import type { Op } from '../../../histories/op.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import type { ScriptedOperation } from '../../plan/reproduction/reproduction.ts';
import { failureOf } from '../../runner/bug/failure.ts';
import type { Trying } from '../../runner/run-options.ts';
import { hasShortRecovery } from '../../runner/verdict/judge.ts';
import { CALM_GAP_MS, calmPlan, endingsIn } from './calm-run.ts';
import { afterHealing, failsAfterHealing, failsLater, mayBeTheBug, type Schedule, startingLater } from './postponed.ts';
import { attempt, failsChecker, type Retried, type Retries, type Retry, retry, showsFailure } from './retries.ts';

/** A reproduction ends soon after its failure, so its last requests are those that show it. */
const MOST_RETRIED = 10;

/** Why the exact schedule, whose history is `history`, shows no repair. */
export async function doubtOfUnserved(
  plan: ReproductionPlan,
  history: readonly Op[],
  trying: Trying,
): Promise<string | undefined> {
  const exact = { plan, endings: endingsIn(history, plan.reproduction) };
  return (await afterLastFault(exact, trying)) ?? afterSlowStart(exact, trying);
}

async function afterLastFault(schedule: Schedule, trying: Trying): Promise<string | undefined> {
  const { plan } = schedule;
  const exact = hasShortRecovery(plan) ? await attempt(askingLiveness(plan), trying) : undefined;
  const lacksLiveness = exact !== undefined && failureOf(exact.checkers, 'liveness') !== undefined;
  return lacksLiveness ? afterShortRecovery(schedule, trying) : withoutRecovery(schedule, trying);
}

async function afterSlowStart(exact: Schedule, trying: Trying): Promise<string | undefined> {
  if (exact.endings.every(({ type }) => type === 'ok')) return undefined;
  const plan = startingLater(exact.plan);
  const run = await attempt(plan, trying);
  if (showsFailure(plan, run))
    return (await mayBeTheBug(exact, { later: plan, fromMs: 0 }, trying)) ? MAY_STILL_FAIL : undefined;
  // A cluster that starts slowly also restarts slowly.
  const endings = endingsIn(run.history, plan.reproduction);
  const hasHelped = endings.some(({ type }, place) => type === 'ok' && exact.endings[place]?.type !== 'ok');
  return hasHelped ? afterLastFault({ plan, endings }, trying) : undefined;
}

/** The requests after a healing must be served: each retry must get an answer, and one must succeed. */
async function afterShortRecovery(schedule: Schedule, trying: Trying): Promise<string | undefined> {
  const { plan, endings } = schedule;
  const { healAtMs = 0 } = plan.reproduction;
  if (await failsAfterHealing(schedule, trying)) return MAY_STILL_FAIL;
  const unserved = endings
    .filter(({ type, sentMs = healAtMs }) => type !== 'ok' && sentMs >= healAtMs)
    .map(({ operation }) => operation);
  const retried = await retry(plan, unserved, trying);
  // A repeated write can mislead a checker, so this is no proof.
  if (failsChecker(plan, retried)) return MAY_STILL_FAIL;
  const isServed = hasSuccess(retried.retries) && retried.retries.every(({ own }) => own.isAnswered);
  return isServed ? undefined : hangText(plan);
}

/** Shrinking removes the healing and the requests after it, if the failure does not need them. */
async function withoutRecovery(schedule: Schedule, trying: Trying): Promise<string | undefined> {
  const { plan, endings } = schedule;
  const late = afterHealing(schedule).map(({ type }) => type);
  if (late.some((type) => type !== 'ok') && (await failsAfterHealing(schedule, trying))) return MAY_STILL_FAIL;
  // `liveness` has judged these requests, unless one of them has not ended.
  if (late.includes('ok') && !late.includes('open')) return undefined;
  const unserved = endings
    .filter(({ type }) => type !== 'ok')
    .slice(-MOST_RETRIED)
    .map(({ operation }) => operation);
  if (unserved.length === 0) return undefined;
  for (const fromMs of startsOfDelay(schedule, unserved)) {
    if (await failsLater(schedule, fromMs, trying)) return MAY_STILL_FAIL;
  }
  return doubtOfRetries(plan, unserved, trying);
}

/** A served request after the last fault may have started the wait, and must stay. Or it may be part of a race, and must move. */
function startsOfDelay({ plan, endings }: Schedule, unserved: readonly ScriptedOperation[]): Set<number> {
  const followsFaults = ({ atMs }: ScriptedOperation): boolean =>
    plan.reproduction.faults.every((fault) => fault.atMs <= atMs);
  const firstUnserved = unserved.find(followsFaults);
  const first = endings.map(({ operation }) => operation).find(followsFaults);
  return new Set(firstUnserved && first ? [firstUnserved.atMs, first.atMs] : []);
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

/** The node of the request must answer if all nodes are expected to. Otherwise any node will do. */
function lacksAnswer({ own, others }: Retries, expected: readonly Retry[]): boolean {
  const isAnswered = (one: Retry): boolean => one.isAnswered;
  const asked = expected.every(isAnswered) ? others.filter(({ contact }) => contact === own.contact) : others;
  return expected.some(isAnswered) && ![own, ...asked].some(isAnswered);
}

const hasSuccess = (retries: readonly Retries[]): boolean =>
  retries.some(({ own, others }) => [own, ...others].some(({ isOk }) => isOk));

function askingLiveness({ reproduction, ...plan }: ReproductionPlan): ReproductionPlan {
  return { ...plan, reproduction: { ...reproduction, failure: { ...reproduction.failure, checker: 'liveness' } } };
}

const hangText = ({ recoverySeconds }: ReproductionPlan): string =>
  `The cluster no longer recovers: a client was not served even ${recoverySeconds} s after the recorded events, with all faults healed. ` +
  'So the failure could not be tried.';

const MAY_STILL_FAIL =
  'The cluster did not serve some requests at their recorded times, and the same checker failed when they were sent later. ' +
  'So the failure may still be there. Run a new test with the same faults.';
