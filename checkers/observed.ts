/**
 * Says whether a recorded history can pass at all. Writes that nobody reads are legal in every order, so "valid" would say
 * nothing about the system. Runs of the harness have the checker `stats` for this.
 */
import { isObject, type Json, objectOf } from '../harness/core/json.ts';
import { number } from '../harness/core/wording.ts';
import type { Op, Operation } from '../histories/op.ts';
import { canonical } from '../histories/values.ts';
import type { Validity } from './checker.ts';

/** How the operations of a history ended. */
export interface Outcomes {
  /** They succeeded. A cas that found another value is among them. */
  readonly ok: number;
  /** They certainly did not happen. */
  readonly fail: number;
  /** Their outcome is unknown, or they have no answer. */
  readonly info: number;
}

export const outcomesText = ({ ok, fail, info }: Outcomes): string =>
  `${number(ok)} succeeded, ${number(fail)} failed, ${number(info)} unknown`;

/** Counts the outcomes, and withdraws a pass that no answer supports. `hasAnswers`: some are kept outside of the events. */
export function withOutcomes<T extends { readonly valid: Validity }>(
  judged: T,
  history: readonly Op[],
  hasAnswers = false,
): T & { readonly outcomes: Outcomes } {
  const counts = { invoke: 0, ok: 0, fail: 0, info: 0 };
  const calls = new Map<Op['process'], Op>();
  let isObserved = hasAnswers;
  for (const op of history) {
    if (op.process === 'nemesis') continue;
    counts[op.type]++;
    if (isObserved) continue;
    if (op.type === 'invoke') calls.set(op.process, op);
    else isObserved = op.type === 'ok' && observes(op.f, calls.get(op.process)?.value, op.value);
  }
  const outcomes = { ok: counts.ok, fail: counts.fail, info: counts.invoke - counts.ok - counts.fail };
  if (judged.valid !== true || isObserved) return { ...judged, outcomes };
  return { ...judged, outcomes, valid: 'unknown', because: nothingObserved(counts.ok > 0) };
}

/** The same for paired operations: why they cannot pass, if no answer supports that. */
export function doubtAboutAnswers(operations: readonly Operation[]): string | undefined {
  if (operations.some((one) => one.outcome === 'ok' && observes(one.f, one.input, one.output))) return undefined;
  return nothingObserved(operations.some(({ outcome }) => outcome === 'ok'));
}

const nothingObserved = (hasSuccess: boolean): string =>
  hasSuccess
    ? 'Nothing was observed: no operation that succeeded returned a value, so every system would pass. Record reads that succeed.'
    : 'No operation completed: there is nothing to judge.';

/** An answer observes if it has more than its call. A lock that is granted was free, and a transaction needs a read. */
function observes(f: string, input: Json | undefined, value: Json): boolean {
  if (Array.isArray(value)) return value.some((step) => !Array.isArray(step) || step[0] === 'r' || step[0] === 'read');
  if (!isObject(value)) return false;
  const asked = objectOf(input);
  return (
    f === 'acquire' ||
    Object.keys(value).some((name) => canonical(asked[name]) !== canonical(value[name]) || !(name in asked))
  );
}
