/**
 * Checks that the cluster still recovers from the faults of a reproduction. A repair that lets it hang cannot show the failure.
 * The reproduction itself cannot tell, because it may end before a correct cluster has a leader. So the operations after its
 * healing run again, this time after the whole time for recovery.
 */
import type { ReproductionPlan } from '../plan/plan.ts';
import { type ScriptedOperation, threadCount } from '../plan/reproduction/reproduction.ts';
import { contactsOf } from '../runner/clients/contacts.ts';
import type { TestResult } from '../runner/result.ts';
import { tryRun } from '../runner/run.ts';
import type { Trying } from '../runner/run-options.ts';
import { checkingOnly } from './search.ts';

/** Undefined if the exact run has judged the recovery, or if the cluster serves its clients later. */
export async function recoveryDoubt(
  plan: ReproductionPlan,
  exact: TestResult,
  trying: Trying,
): Promise<string | undefined> {
  const { recording: _, ...reproduction } = plan.reproduction;
  const { operations, healAtMs = Number.POSITIVE_INFINITY, untilMs, failure } = reproduction;
  const recoveryMs = plan.recoverySeconds * 1_000;
  const early = operations.filter(({ atMs }) => atMs < healAtMs);
  const late = operations
    .filter(({ atMs }) => atMs >= healAtMs)
    .map((one) => ({ ...one, atMs: one.atMs + recoveryMs }));
  if (late.length === 0 || exact.checkers.liveness !== undefined) return undefined;

  const hangsWith = async (last: readonly ScriptedOperation[]): Promise<boolean> => {
    const patient = { ...reproduction, operations: [...early, ...last], untilMs: untilMs + 2 * recoveryMs };
    const judging = checkingOnly({ ...failure, checker: 'liveness' });
    const one = { ...plan, concurrency: threadCount(patient), reproduction: patient };
    return (await tryRun(one, trying, { isTrial: true, judging }))?.checkers.liveness?.valid === false;
  };
  // In some systems only the leader serves, and it may now be another node.
  const throughEachNode = contactsOf({ plan, target: trying.target }).flatMap((contact, place) =>
    late
      .filter(({ client }) => client === late[0]?.client)
      .map(({ home: _, ...one }) => ({ ...one, contact, client: threadCount(reproduction) + place })),
  );
  if (!(await hangsWith(late)) || !(await hangsWith([...late, ...throughEachNode]))) return undefined;
  return (
    `The cluster no longer recovers from these faults: even ${plan.recoverySeconds} s after they were healed, a client was not served. ` +
    'So the run does not show whether the failure is repaired.'
  );
}
