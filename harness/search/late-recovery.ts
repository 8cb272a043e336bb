/**
 * Gives more time to a cluster that has not served its clients at the end of a reproduction. The reproduction may end before a
 * correct cluster has a leader. But a cluster that hangs looks the same, and a request without an answer cannot show the failure.
 */
import type { Op } from '../../histories/op.ts';
import type { ReproductionPlan } from '../plan/plan.ts';
import { type Reproduction, threadCount } from '../plan/reproduction/reproduction.ts';
import { failureOf } from '../runner/bug/failure.ts';
import { contactsOf } from '../runner/clients/contacts.ts';
import { tryRun } from '../runner/run.ts';
import type { Trying } from '../runner/run-options.ts';
import { hasShortRecovery } from '../runner/verdict/judge.ts';
import { type Ending, endingsIn } from './calm-run.ts';
import { checkingOptions } from './search.ts';

export interface LateRecovery {
  /** A schedule whose last requests come later, so that they can show the failure. */
  readonly postponed: ReproductionPlan;
  /** Why the runs that pass do not show a repair. */
  readonly doubt: string | undefined;
}

/** Undefined unless `liveness` has spared the run only because its recovery is short. */
export async function tryLateRecovery(plan: ReproductionPlan, trying: Trying): Promise<LateRecovery | undefined> {
  if (!hasShortRecovery(plan)) return undefined;
  const { reproduction } = plan;
  const { operations, failure, healAtMs = 0, untilMs } = reproduction;
  const ofLiveness = { ...reproduction, failure: { ...failure, checker: 'liveness' } };
  const exact = await attempt({ ...plan, reproduction: ofLiveness }, trying);
  if (!exact.hasFailed) return undefined;
  const unserved = exact.endings.filter(({ type, sentMs = healAtMs }) => type !== 'ok' && sentMs >= healAtMs);
  // The recovery stays short, also for a reproduction that is made from this run.
  const delayMs = Math.floor((healAtMs + plan.recoverySeconds * 1_000 - untilMs) * 0.45);
  const later = operations.map((one) => (one.atMs < healAtMs ? one : { ...one, atMs: one.atMs + delayMs }));
  return {
    postponed: changed(plan, { operations: later, untilMs: untilMs + 2 * delayMs }),
    doubt: await doubtAfterRetries(plan, unserved, trying),
  };
}

/** Repeats the run, and retries these requests after the whole time for recovery. Each must get an answer, and one must succeed. */
async function doubtAfterRetries(plan: ReproductionPlan, unserved: readonly Ending[], trying: Trying) {
  const { operations, untilMs } = plan.reproduction;
  const recoveryMs = plan.recoverySeconds * 1_000;
  const atMs = untilMs + recoveryMs;
  const own = unserved.map(({ operation }) => ({ ...operation, atMs }));
  // In some systems only the leader serves, and it may now be another node.
  const elsewhere = contactsOf({ plan, target: trying.target }).flatMap((contact, place) =>
    own.map(({ f, value }) => ({ atMs, client: threadCount(plan.reproduction) + place, contact, f, value })),
  );
  const retrying = changed(plan, { operations: [...operations, ...own, ...elsewhere], untilMs: atMs + recoveryMs });
  const { hasFailed, endings } = await attempt(retrying, trying);
  // A repeated write can mislead a checker, so this is no proof.
  if (hasFailed) return MAY_STILL_FAIL;
  const retries = endings.filter(({ operation }) => operation.atMs === atMs);
  const hasAnswer = ({ type, tookMs }: Ending): boolean =>
    type === 'ok' || (type === 'fail' && tookMs < plan.opTimeoutSeconds * 1_000);
  const isServed = retries.some(({ type }) => type === 'ok');
  return isServed && retries.every((one) => hasAnswer(one) || !own.includes(one.operation))
    ? undefined
    : hangText(plan);
}

/** `hasFailed` is about the checker of the plan's failure. */
async function attempt(plan: ReproductionPlan, trying: Trying) {
  let history: readonly Op[] = [];
  const onHistory = (recorded: readonly Op[]): void => {
    history = recorded;
  };
  const result = await tryRun(plan, trying, { isTrial: true, judging: checkingOptions(plan), onHistory });
  const hasFailed = failureOf(result?.checkers ?? {}, plan.reproduction.failure.checker) !== undefined;
  return { hasFailed, endings: endingsIn(history, plan.reproduction) };
}

function changed(plan: ReproductionPlan, parts: Pick<Reproduction, 'operations' | 'untilMs'>): ReproductionPlan {
  const { recording: _, ...reproduction } = plan.reproduction;
  return { ...plan, concurrency: threadCount(parts), reproduction: { ...reproduction, ...parts } };
}

const hangText = ({ recoverySeconds }: ReproductionPlan): string =>
  `The cluster no longer recovers from these faults: even ${recoverySeconds} s after they were healed, a client was not served. ` +
  'So the run does not show whether the failure is repaired.';

const MAY_STILL_FAIL =
  'The cluster did not serve the last requests at their recorded times, and the same checker failed when they were retried. ' +
  'So the run does not show whether the failure is repaired.';
