/**
 * Gives more time to a cluster that has not served its clients at the end of a reproduction. The reproduction may end before a
 * correct cluster has a leader. But a cluster that hangs looks the same, and a request without an answer cannot show the failure.
 */
import type { Op } from '../../histories/op.ts';
import type { ReproductionPlan } from '../plan/plan.ts';
import { type Reproduction, type ScriptedOperation, threadCount } from '../plan/reproduction/reproduction.ts';
import { contactsOf } from '../runner/clients/contacts.ts';
import { tryRun } from '../runner/run.ts';
import type { Trying } from '../runner/run-options.ts';
import { hasShortRecovery } from '../runner/verdict/judge.ts';
import { type Ending, endingsIn } from './calm-run.ts';
import { checkingOnly } from './search.ts';

export interface LateRecovery {
  /** A schedule whose last requests come later, so that they can show the failure. */
  readonly postponed: ReproductionPlan;
  /** Set if the cluster hangs. */
  readonly doubt: string | undefined;
}

/** Undefined unless `liveness` has spared the run only because its recovery is short. */
export async function tryLateRecovery(plan: ReproductionPlan, trying: Trying): Promise<LateRecovery | undefined> {
  if (!hasShortRecovery(plan)) return undefined;
  const { operations, healAtMs = 0, untilMs } = plan.reproduction;
  const exact = await judgeLiveness(plan, trying);
  if (!exact.isViolated) return undefined;
  const unserved = exact.endings.filter(({ type, sentMs = healAtMs }) => type !== 'ok' && sentMs >= healAtMs);
  // With half of the time, a reproduction that is made from this run has a short recovery, too.
  const delayMs = plan.recoverySeconds * 500;
  const later = operations.map((one) => (one.atMs < healAtMs ? one : { ...one, atMs: one.atMs + delayMs }));
  return {
    postponed: changed(plan, { operations: later, untilMs: untilMs + delayMs + plan.opTimeoutSeconds * 1_000 }),
    doubt: (await servesRetries(plan, unserved, trying)) ? undefined : hangText(plan),
  };
}

/** Repeats the run, and retries these requests after the whole time for recovery. Each must get an answer, and one must succeed. */
async function servesRetries(plan: ReproductionPlan, unserved: readonly Ending[], trying: Trying): Promise<boolean> {
  const { operations, untilMs } = plan.reproduction;
  const recoveryMs = plan.recoverySeconds * 1_000;
  const atMs = untilMs + recoveryMs;
  const own = firstOfEachKind(unserved.map(({ operation }) => ({ ...operation, atMs })));
  // In some systems only the leader serves, and it may now be another node.
  const elsewhere = contactsOf({ plan, target: trying.target }).flatMap((contact, place) =>
    own
      .slice(0, 1)
      .map(({ f, value }) => ({ atMs, client: threadCount(plan.reproduction) + place, contact, f, value })),
  );
  const retrying = changed(plan, { operations: [...operations, ...own, ...elsewhere], untilMs: atMs + recoveryMs });
  const retries = (await judgeLiveness(retrying, trying)).endings.filter(({ operation }) => operation.atMs === atMs);
  const hasAnswer = ({ type, tookMs }: Ending): boolean =>
    type === 'ok' || (type === 'fail' && tookMs < plan.opTimeoutSeconds * 1_000);
  return (
    retries.some(({ type }) => type === 'ok') && retries.every((one) => hasAnswer(one) || !own.includes(one.operation))
  );
}

const firstOfEachKind = (all: readonly ScriptedOperation[]): readonly ScriptedOperation[] =>
  all.filter((one) => one === all.find(({ client, f }) => client === one.client && f === one.f));

/** As for a failure of `liveness`, which is judged however short the recovery is. */
async function judgeLiveness(plan: ReproductionPlan, trying: Trying) {
  const failure = { ...plan.reproduction.failure, checker: 'liveness' };
  let history: readonly Op[] = [];
  const onHistory = (recorded: readonly Op[]): void => {
    history = recorded;
  };
  const one = { ...plan, reproduction: { ...plan.reproduction, failure } };
  const result = await tryRun(one, trying, { isTrial: true, judging: checkingOnly(failure), onHistory });
  return { isViolated: result?.checkers.liveness?.valid === false, endings: endingsIn(history, plan.reproduction) };
}

function changed(plan: ReproductionPlan, parts: Pick<Reproduction, 'operations' | 'untilMs'>): ReproductionPlan {
  const { recording: _, ...reproduction } = plan.reproduction;
  return { ...plan, concurrency: threadCount(parts), reproduction: { ...reproduction, ...parts } };
}

const hangText = ({ recoverySeconds }: ReproductionPlan): string =>
  `The cluster no longer recovers from these faults: even ${recoverySeconds} s after they were healed, a client was not served. ` +
  'So the run does not show whether the failure is repaired.';
