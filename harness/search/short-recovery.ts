/**
 * Speeds up the wait of a standstill. The faults of such a run may take one second, and the wait thirty. A short wait proves
 * no standstill, because the cluster may only be slow, so a search confirms its result with the whole one.
 */
import type { ReproductionPlan } from '../plan/plan.ts';
import { mapTimes, type Reproduction } from '../plan/reproduction/reproduction.ts';
import { PROMISE_CHECKERS } from '../runner/promises/verdict.ts';
import { REPEATED_FAILURES } from '../runner/promises/write-gaps.ts';

/** A few election timeouts of a fast system, and of a slow one. */
const SHORT_SECONDS = [2, 8];

/** The times for recovery that are worth a try, the shortest first. None unless the failure is a standstill. */
export const shortRecoveries = (plan: ReproductionPlan): readonly number[] =>
  waitOf(plan) === undefined ? [] : SHORT_SECONDS.filter((seconds) => 2 * seconds <= plan.recoverySeconds);

/** The same events, of which those in the wait follow each other faster. Undefined if the plan has no such wait. */
export function withRecovery(plan: ReproductionPlan, seconds: number | undefined): ReproductionPlan | undefined {
  if (seconds === undefined) return plan;
  const wait = waitOf(plan);
  if (wait === undefined) return undefined;
  const savedMs = (ms: number): number =>
    Math.floor(Math.max(0, Math.min(ms, wait.toMs) - wait.fromMs) * (1 - seconds / plan.recoverySeconds));
  const times = mapTimes(plan.reproduction, (ms) => ms - savedMs(ms));
  return { ...plan, recoverySeconds: seconds, reproduction: { ...plan.reproduction, ...times } };
}

/** A cluster waits after the healing. A majority waits between two faults, until its last request. */
export function waitOf({
  reproduction,
  recoverySeconds,
}: ReproductionPlan): { fromMs: number; toMs: number } | undefined {
  const { failure, operations, faults, healAtMs, untilMs } = reproduction;
  if (failure.checker === 'liveness') return healAtMs === undefined ? undefined : { fromMs: healAtMs, toMs: untilMs };
  if (failure.checker !== PROMISE_CHECKERS.majorityServes) return undefined;
  const changes = [0, ...faults.map(({ atMs }) => atMs), healAtMs ?? untilMs].sort((a, b) => a - b);
  for (const [at, endMs] of changes.entries()) {
    const toMs = operations.reduce((last, { atMs }) => (atMs < endMs ? Math.max(last, atMs) : last), 0);
    const fromMs = toMs - recoverySeconds * 1_000;
    if (fromMs >= (changes[at - 1] ?? Infinity)) return { fromMs, toMs };
  }
  return undefined;
}

export function requestsOfWait(plan: ReproductionPlan): number {
  const { fromMs = 0, toMs = 0 } = waitOf(plan) ?? {};
  return plan.reproduction.operations.filter(({ atMs }) => atMs > fromMs && atMs <= toMs).length;
}

/**
 * How many requests are missing until each node is asked repeatedly in the second half of the recovery. A correct cluster may
 * fail a request right after the healing, and its followers may refuse all.
 */
export function missingLateRequests({
  failure,
  nodes,
  operations,
  healAtMs = Infinity,
  untilMs,
}: Reproduction): number {
  if (failure.checker !== 'liveness') return 0;
  const late = operations.filter(({ atMs }) => atMs >= (healAtMs + untilMs) / 2);
  const asked = nodes.map((node) => late.filter(({ contact }) => contact === node).length);
  return asked.reduce((sum, times) => sum + Math.max(0, REPEATED_FAILURES - times), 0);
}
