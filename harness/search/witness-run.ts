/**
 * A shortcut for shrinking the run of a Node.js service, which takes about as long to repeat as it took to run. A race
 * often needs only the few operations that prove it, so they are tried alone first.
 */

import type { Op } from '../../histories/op.ts';
import { isService } from '../../targets/target.ts';
import { type Random, randomOf } from '../core/random.ts';
import type { ReproductionPlan, TestPlan } from '../plan/plan.ts';
import { type Failure, isScripted, msOf, type ScriptedOperation } from '../plan/reproduction/reproduction.ts';
import type { Verdicts } from '../runner/result.ts';
import type { Trying } from '../runner/run-options.ts';
import { tryAllOrders } from './all-orders.ts';
import { isSameBug } from './same-bug.ts';
import { repeated } from './search.ts';
import { toReproductionPlan } from './shrink.ts';

interface Witnessed {
  readonly plan: TestPlan;
  readonly history: readonly Op[];
  readonly failure: Failure;
  /** `id` is the index of the invocation in the history. */
  readonly witness: readonly { readonly id: number; readonly fromNs: number; readonly toNs?: number | undefined }[];
}

const ATTEMPTS = 12;
/** Orders with few preemptions come first, and a race that random load has hit is among them. */
const EPISODES = 150;
/** The time that remains after the last operation. */
const SLACK_MS = 500;
/** Operations that begin closer to each other may race. */
const CLOSE_MS = 20;

/** Undefined if the operations alone, with the faults until then, do not fail in the same way. */
export async function witnessRun(
  witnessed: Witnessed & { readonly checkers: Verdicts },
  trying: Trying,
  mostRuns = ATTEMPTS,
): Promise<ReproductionPlan | undefined> {
  const whole = witnessPlan(witnessed, trying);
  if (whole === undefined) return undefined;
  const { healAtMs = Number.POSITIVE_INFINITY, ...reproduction } = whole.reproduction;
  const { operations, untilMs: endMs } = reproduction;
  if (healAtMs <= endMs) return undefined;
  for (let attempt = 0; attempt < Math.min(ATTEMPTS, mostRuns) && trying.signal?.aborted !== true; attempt++) {
    const seed = (whole.seed + attempt) % Number.MAX_SAFE_INTEGER;
    const small = {
      ...reproduction,
      timing: { messages: 'constant', syncs: 'constant' },
      operations: attempt === 0 ? operations : withOtherGaps(operations, randomOf(seed)),
      untilMs: endMs + SLACK_MS,
    } as const;
    const candidate = { ...whole, seed, reproduction: small };
    const result = await repeated(candidate, trying);
    if (result.reproduction?.failed === true && isSameBug(result.checkers, witnessed.checkers)) return candidate;
  }
  return undefined;
}

/** The operations as an episode. Undefined if a fault came before them, or if no early order fails in the same way. */
export async function witnessEpisode(witnessed: Witnessed, trying: Trying): Promise<ReproductionPlan | undefined> {
  const plan = witnessPlan(witnessed, trying);
  return plan && (await tryAllOrders(plan, trying, { episodes: EPISODES }))?.episode;
}

/** It ends with the last operation of the witness. */
function witnessPlan({ plan, history, failure, witness }: Witnessed, { target }: Trying): ReproductionPlan | undefined {
  if (!isService(target) || plan.reproduction !== undefined || plan.bug !== null) return undefined;
  const { reproduction, ...whole } = toReproductionPlan({ plan, target }, history, failure);
  const invocations = history.filter((op) => isScripted(op) && op.type === 'invoke');
  const operations = reproduction.operations.filter((_, at) => witness.some(({ id }) => id === invocations[at]?.index));
  const untilMs = msOf(Math.max(0, ...witness.map(({ fromNs, toNs = fromNs }) => toNs)));
  const faults = reproduction.faults.filter(({ atMs }) => atMs <= untilMs);
  return operations.length === 0
    ? undefined
    : { ...whole, reproduction: { ...reproduction, operations, faults, untilMs, recording: undefined } };
}

/** Without load and with constant latencies, requests take other times, so each short gap is scaled by 1/16 to 4. */
function withOtherGaps(operations: readonly ScriptedOperation[], random: Random): readonly ScriptedOperation[] {
  let last = { wasMs: Number.NEGATIVE_INFINITY, atMs: 0 };
  return operations.map((operation) => {
    const gapMs = operation.atMs - last.wasMs;
    const atMs = gapMs < CLOSE_MS ? last.atMs + gapMs * 4 ** (3 * random.float() - 2) : operation.atMs;
    last = { wasMs: operation.atMs, atMs: Math.max(last.atMs, Math.round(atMs * 1000) / 1000) };
    return { ...operation, atMs: last.atMs };
  });
}
