/**
 * Judges each kind of operation by itself, because the successes of one kind hide the errors of another in all totals.
 * `stats` asks whether a kind worked before the first fault, and `liveness` whether it worked again after the faults.
 */

import { FaultTimeline } from '../histories/faults.ts';
import type { Invocation, Op } from '../histories/op.ts';
import type { Verdict } from './checker.ts';
import { mostFrequentError } from './exceptions.ts';
import { hadFaults, healedAt, underLoad } from './nemesis.ts';
import { at } from './violation.ts';

export interface KindOptions {
  /** The kind of an operation, from its invocation or its completion. Default: its function. */
  readonly kindOf?: ((operation: Invocation) => string) | undefined;
}

export const functionOf = ({ f }: Invocation): string => f;

/** Fewer attempts show nothing about a kind. */
export const FEW = 10;

interface HealthOptions extends KindOptions {
  readonly concurrency: number;
  /** The functions that change nothing. Clients report their errors as `fail`, which otherwise is a refusal. */
  readonly reads?: readonly string[] | undefined;
}

/**
 * A sentence about the first kind that mostly ended with an error before the first fault. A client counts from its first
 * success on, and only if this kind has ever worked for it: the cluster may be starting, and followers serve no writes.
 */
export function unhealthyKind(history: readonly Op[], options: HealthOptions): string | undefined {
  const { concurrency, kindOf = functionOf, reads = [] } = options;
  const faults = new FaultTimeline();
  const served = new Set<number>();
  const ends = new Map<string, Op[]>();
  const working = new Set<string>();
  for (const op of underLoad(history)) {
    faults.record(op);
    if (!faults.isQuiet) break;
    if (op.process === 'nemesis' || op.type === 'invoke') continue;
    const kind = kindOf(op);
    const thread = op.process % concurrency;
    if (op.type === 'ok') {
      served.add(thread);
      working.add(`${thread} ${kind}`);
    }
    const ofKind = ends.getOrInsert(kind, []);
    if (served.has(thread)) ofKind.push(op);
  }
  for (const [kind, all] of ends) {
    const counted = all.filter(({ process }) => working.has(`${Number(process) % concurrency} ${kind}`));
    const errors = counted.filter((op) => isError(op, reads));
    if (errors.length < FEW || errors.length <= counted.length / 2) continue;
    return `Without any fault, ${kind} ended with an error in ${errors.length} of ${counted.length} attempts.${mostFrequentError(errors)}`;
  }
  return undefined;
}

/** The kinds that never succeeded, and had an error that neither a fault nor the start of the cluster explains. */
export function brokenKinds(history: readonly Op[], options: Omit<HealthOptions, 'concurrency'>): ReadonlySet<string> {
  const { kindOf = functionOf, reads = [] } = options;
  const faults = new FaultTimeline();
  const [failed, working] = [new Set<string>(), new Set<string>()];
  /** The processes whose operation began after the first success. */
  const late = new Set<Op['process']>();
  let hasHadFault = false;
  for (const op of history) {
    if (op.process === 'nemesis') {
      faults.record(op);
      hasHadFault ||= !faults.isQuiet;
    } else if (op.type === 'ok') working.add(kindOf(op));
    else if (op.type === 'invoke' && working.size > 0) late.add(op.process);
    else if (!hasHadFault && late.has(op.process) && isError(op, reads)) failed.add(kindOf(op));
  }
  return failed.difference(working);
}

const isError = ({ type, f }: Op, reads: readonly string[]): boolean =>
  type === 'info' || (type === 'fail' && reads.includes(f));

/**
 * Completes a verdict on the recovery with the kinds that had worked, and have not succeeded since the healing. The end of
 * a workload may not try them. Then the verdict names them, and is unknown if the load showed that one had stopped working.
 */
export function withEveryKind(verdict: Verdict, history: readonly Op[], { kindOf = functionOf }: KindOptions): Verdict {
  if (verdict.valid !== true || !hadFaults(history)) return verdict;
  const healed = history[healedAt(history) ?? -1]?.index ?? Number.POSITIVE_INFINITY;
  const left = [...latestOfKinds(history, kindOf)].filter(([, { success }]) => success.index < healed);
  if (left.length === 0) return verdict;
  const unseen = [verdict.evidence?.unseen ?? [], left.map(([kind]) => `${kind} after the faults`)].flat();
  const evidence = { ...verdict.evidence, unseen };
  const stopped = left.find(([, { failures }]) => failures.length >= FEW);
  if (stopped === undefined) return { ...verdict, evidence };
  const [kind, { success, failures }] = stopped;
  const because =
    `After the faults, ${kind} never succeeded again. Its last success was at ${at(success.time)}, and ` +
    `${failures.length} attempts failed while no fault was active and other operations succeeded.${mostFrequentError(failures)}`;
  return { valid: 'unknown', because, evidence };
}

interface Latest {
  readonly success: Op;
  /** The failures since then that no fault explains. Empty if they began before the first fault. */
  readonly failures: Op[];
}

function latestOfKinds(history: readonly Op[], kindOf: (operation: Invocation) => string): Map<string, Latest> {
  const faults = new FaultTimeline();
  const latest = new Map<string, Latest>();
  /** Kinds that failed before the first fault and ever since, such as purchases in a shop that is sold out. */
  const usedUp = new Set<string>();
  /** The processes whose operation began after a fault had ended, and after the cluster had served again. */
  const undisturbed = new Set<number>();
  let [hasHadFault, isServing] = [false, false];
  for (const op of history) {
    if (op.process === 'nemesis') {
      faults.record(op);
      if (faults.isQuiet) continue;
      [hasHadFault, isServing] = [true, false];
      undisturbed.clear();
    } else if (op.type === 'invoke') {
      if (isServing) undisturbed.add(op.process);
    } else {
      const kind = kindOf(op);
      const isUndisturbed = undisturbed.delete(op.process);
      if (op.type === 'ok') {
        latest.set(kind, { success: op, failures: [] });
        usedUp.delete(kind);
        isServing = hasHadFault && faults.isQuiet;
      } else if (!hasHadFault) usedUp.add(kind);
      else if (isUndisturbed && !usedUp.has(kind)) latest.get(kind)?.failures.push(op);
    }
  }
  return latest;
}
