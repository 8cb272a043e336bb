/**
 * Decides for each consistency level whether a history has it. Levels that follow from others are not checked again. It
 * uses no modules of Node, so it also runs in browsers. The caller provides the answer for linearizability, because
 * that check needs the compiled core.
 */
import type { Json } from '../../harness/core/json.ts';
import type { Operation } from '../../histories/op.ts';
import type { RegisterOps } from '../../histories/vocabularies.ts';
import type { Limits } from '../linearizable/limits.ts';
import { partitionByKey } from '../models/texts.ts';
import {
  type Causality,
  causalityOf,
  causalMemoryViolation,
  causalViolation,
  convergenceViolation,
  thinAirRead,
} from './causal.ts';
import { attributeReads, type Execution, executionOf } from './execution.ts';
import {
  type Answer,
  Budget,
  checkLevel,
  type LevelCheck,
  type SearchResult,
  unknown,
  violatedBy,
} from './findings.ts';
import { type Answers, completed, type LevelName } from './levels.ts';
import { sequentialViolation } from './sequential.ts';
import { type Guarantee, guaranteeViolation } from './session-guarantees.ts';

interface Judgement {
  readonly execution: Execution;
  readonly answers: Answers;
}

/** Step limit for one level: about a second. */
const STEPS = 400_000_000;

export async function judge(
  operations: readonly Operation<RegisterOps>[],
  linearizable: Answer,
  limits: Limits,
  steps = STEPS,
  initial: Json = null,
): Promise<Judgement> {
  const execution = executionOf(operations, initial);
  if (linearizable.valid === true) return { execution, answers: sameForAllLevels(linearizable) };
  const violation = thinAirRead(execution, attributeReads(execution).thinAirReads);
  if (violation) return { execution, answers: { ...sameForAllLevels(violatedBy(execution, violation)), linearizable } };
  const answers: { [name in LevelName]: Answer } = { ...sameForAllLevels(unknown('it was not checked')), linearizable };
  for (const [name, check] of levelChecks(operations, execution, limits, steps)) {
    const known = completed(answers)[name];
    const stop = limits.stopReason();
    if (known.valid !== 'unknown') answers[name] = known;
    else answers[name] = stop === undefined ? check() : unknown(stop);
    await limits.pause();
  }
  return { execution, answers: completed(answers) };
}

/** One check for each level except linearizability. Levels whose answers often decide other levels come first. */
export function levelChecks(
  operations: readonly Operation<RegisterOps>[],
  execution: Execution,
  limits: Limits,
  steps = STEPS,
): readonly (readonly [LevelName, () => Answer])[] {
  const attribution = attributeReads(execution);
  const causality = causalChecks(execution, attribution.settled);
  // In a causal memory, a session does not see the results of other sessions' compare-and-sets: each may have been
  // refused in its order.
  const inMemory = (one: Causality): SearchResult =>
    execution.hasCas ? { gaveUp: CAS_UNDEFINED } : causalMemoryViolation(one, new Budget(limits, steps));
  const guarantee = (name: Guarantee): readonly [LevelName, () => Answer] => [
    name,
    () => checkLevel(execution, attribution, (sources) => guaranteeViolation(execution, sources, name)),
  ];
  return [
    ['causal', () => checkLevel(execution, attribution, causality())],
    ['causal-convergence', () => checkLevel(execution, attribution, causality(convergenceViolation))],
    ['causal-memory', () => checkLevel(execution, attribution, causality(inMemory))],
    guarantee('read-your-writes'),
    guarantee('monotonic-reads'),
    guarantee('monotonic-writes'),
    guarantee('writes-follow-reads'),
    ['coherent', () => checkCoherent(operations, execution.initial, limits, steps)],
    ['sequential', () => checkSequential(execution, limits, steps)],
  ];
}

const CAS_UNDEFINED = 'the levels below linearizability are defined for reads and writes, and not for compare-and-sets';

const sameForAllLevels = (answer: Answer): Answers => ({
  linearizable: answer,
  sequential: answer,
  'causal-memory': answer,
  'causal-convergence': answer,
  coherent: answer,
  causal: answer,
  'writes-follow-reads': answer,
  'monotonic-writes': answer,
  'monotonic-reads': answer,
  'read-your-writes': answer,
});

/** Creates checks that need the causal order. It is computed once for the certain sources. */
function causalChecks(
  execution: Execution,
  settled: Int32Array,
): (then?: (one: Causality) => SearchResult) => LevelCheck {
  let kept: ReturnType<typeof causalityOf> | undefined;
  return (then) => (sources) => {
    if (sources === settled) kept ??= causalityOf(execution, settled);
    const one = (sources === settled ? kept : undefined) ?? causalityOf(execution, sources);
    if (!('clocks' in one)) return one;
    return causalViolation(one) ?? then?.(one);
  };
}

/**
 * Checks sequential consistency. The search compares values instead of sources, so ambiguous reads need no choice of a
 * source.
 */
function checkSequential(execution: Execution, limits: Limits, steps: number): Answer {
  const { settled } = attributeReads(execution);
  const found = causalChecks(execution, settled)((one) => sequentialViolation(one, new Budget(limits, steps)))(settled);
  if (found !== undefined && 'pattern' in found) return violatedBy(execution, found);
  if (found !== undefined) return unknown(found.gaveUp);
  if (execution.hasCas) return unknown(CAS_UNDEFINED);
  return { valid: true };
}

/** Checks each key separately for sequential consistency. */
function checkCoherent(
  operations: readonly Operation<RegisterOps>[],
  initial: Json,
  limits: Limits,
  steps: number,
): Answer {
  const byKey = new Map<string, Operation<RegisterOps>[]>();
  for (const operation of operations) {
    const key = partitionByKey(operation);
    const members = byKey.get(key);
    if (members) members.push(operation);
    else byKey.set(key, [operation]);
  }
  let answer: Answer = { valid: true };
  for (const members of byKey.values()) {
    const one = checkSequential(executionOf(members, initial), limits, steps);
    if (one.valid === false) return one;
    if (one.valid === 'unknown') answer = one;
  }
  return answer;
}
