/**
 * Repeats a reproduction, heals its faults, and retries some of its requests after the whole time for recovery.
 * late-recovery.ts chooses the requests, and decides what their answers mean.
 */
import type { Op } from '../../../histories/op.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import { type Reproduction, type ScriptedOperation, threadCount } from '../../plan/reproduction/reproduction.ts';
import { failsAs, failureOf } from '../../runner/bug/failure.ts';
import { TOLERANCES } from '../../runner/bug/symptom.ts';
import { contactsOf } from '../../runner/clients/contacts.ts';
import type { Verdicts } from '../../runner/result.ts';
import { tryRun } from '../../runner/run.ts';
import type { Trying } from '../../runner/run-options.ts';
import { checkingOptions } from '../search.ts';
import { type Ending, endingsIn } from './calm-run.ts';

export interface Attempt {
  /** Only the checker of the plan's failure is asked. */
  readonly checkers: Verdicts;
  readonly history: readonly Op[];
}

/** The retries of one request. */
export interface Retries {
  /** By the client of the request. */
  readonly own: Retry;
  /** By a new client of each node. In some systems only the leader serves, and it may now be another node. */
  readonly others: readonly Retry[];
}

export interface Retry {
  readonly contact: string;
  readonly isOk: boolean;
  /** A refusal is an answer, too. */
  readonly isAnswered: boolean;
}

export interface Retried extends Attempt {
  /** The requests of the reproduction itself, in the order of their times. */
  readonly recorded: readonly Ending[];
  readonly retries: readonly Retries[];
}

/** Retries come one after the other, so that they do not race. */
const LONGEST_GAP_MS = 1_000;

export async function retry(
  plan: ReproductionPlan,
  requests: readonly ScriptedOperation[],
  trying: Trying,
): Promise<Retried> {
  const { operations, untilMs, healAtMs = untilMs } = plan.reproduction;
  const recoveryMs = plan.recoverySeconds * 1_000;
  const contacts = contactsOf({ plan, target: trying.target });
  const firstNewClient = threadCount(plan.reproduction);
  const gapMs = Math.min(LONGEST_GAP_MS, recoveryMs / (requests.length * (contacts.length + 1)));
  let atMs = untilMs + recoveryMs - gapMs;
  const next = (operation: Omit<ScriptedOperation, 'atMs'>): ScriptedOperation => {
    atMs += gapMs;
    return { ...operation, atMs };
  };
  const planned = requests.map((request) => ({
    own: next(request),
    others: contacts.map((contact, place) =>
      next({ client: firstNewClient + place, contact, f: request.f, value: request.value }),
    ),
  }));
  const all = [...operations, ...planned.flatMap(({ own, others }) => [own, ...others])];
  const retrying = changed(plan, { operations: all, healAtMs, untilMs: atMs + recoveryMs });
  const run = await attempt(retrying, trying);
  const inOrder = endingsIn(run.history, retrying.reproduction);
  const endings = new Map(inOrder.map((one) => [one.operation, one]));
  const isRefusal = (ending: Ending | undefined): boolean =>
    ending?.type === 'fail' && ending.tookMs < plan.opTimeoutSeconds * 1_000;
  const retryOf = (operation: ScriptedOperation): Retry => {
    const isOk = endings.get(operation)?.type === 'ok';
    return { contact: operation.contact, isOk, isAnswered: isOk || isRefusal(endings.get(operation)) };
  };
  const retries = planned.map(({ own, others }) => ({ own: retryOf(own), others: others.map(retryOf) }));
  return { ...run, recorded: inOrder.slice(0, operations.length), retries };
}

export async function attempt(plan: ReproductionPlan, trying: Trying): Promise<Attempt> {
  let history: readonly Op[] = [];
  const onHistory = (recorded: readonly Op[]): void => {
    history = recorded;
  };
  const result = await tryRun(plan, trying, { isTrial: true, judging: checkingOptions(plan), onHistory });
  return { checkers: result?.checkers ?? {}, history };
}

export const showsFailure = ({ reproduction }: ReproductionPlan, { checkers }: Attempt): boolean =>
  failsAs(checkers, reproduction.failure, TOLERANCES.sameRule);

export const failsChecker = ({ reproduction }: ReproductionPlan, { checkers }: Attempt): boolean =>
  failureOf(checkers, reproduction.failure.checker) !== undefined;

/** The recording fits only the unchanged reproduction. */
export function changed(plan: ReproductionPlan, parts: Partial<Reproduction>): ReproductionPlan {
  const { recording: _, ...reproduction } = { ...plan.reproduction, ...parts };
  return { ...plan, concurrency: threadCount(reproduction), reproduction };
}
