/**
 * Tells a list of states from what a `step` returns by mistake, such as Porcupine's `[ok, state]`. One result is no
 * proof, because `[true, false]` is also the toss of a coin. So a suspicious one is compared with other steps.
 */
import type { Operation, Vocabulary } from '../../../histories/op.ts';
import type { Model } from '../../models/model.ts';

export interface Subject<V extends Vocabulary, S> {
  readonly model: Model<V, S>;
  /** The operations of all parts. */
  readonly history: readonly Operation<V>[];
}

/** A step that no order may need. The model may throw there, which gives undefined. */
export function probe<V extends Vocabulary, S>(
  model: Model<V, S>,
  state: unknown,
  operation: Operation<V>,
): readonly S[] | undefined {
  try {
    const next = model.step(state as S, operation);
    return Array.isArray(next) ? next : undefined;
  } catch {
    return undefined;
  }
}

/**
 * After a timeout, many models return both the old and the new state. The search can omit the operation anyway, so the old
 * state would only double the set of states at each timeout.
 */
export function withoutOmission<S>(model: { key(state: S): string }, before: S, after: readonly S[]): readonly S[] {
  const others = after.filter((state) => !Object.is(state, before));
  if (others.length <= 1) return others.length === 0 ? [before] : others;
  const key = model.key(before);
  const changed = others.filter((state) => model.key(state) !== key);
  return changed.length === 0 ? others : changed;
}

export const isFlag = (value: unknown): value is boolean => typeof value === 'boolean';

/** Whether the boolean in a list of two says if the operation is legal, and is no state. */
export function isFlagAndState<V extends Vocabulary, S>(
  { model, history }: Subject<V, S>,
  operation: Operation<V>,
  pair: readonly unknown[],
): boolean {
  const initial = model.init(operation);
  const states = [...new Set([initial, ...(pair.every(isFlag) ? [true, false] : pair.filter((one) => !isFlag(one)))])];
  const all = history.flatMap((one) => states.map((state) => probe(model, state, one)));
  const results = all.flatMap((result) => (result?.length ? [result] : []));
  const flag = pair.find(isFlag);
  const refuses =
    all.some((result) => result?.length === 0) || history.some((one) => probe(model, flag, one)?.length === 0);
  const hasPairWith = (value: unknown): boolean =>
    [pair, ...results].some((result) => result.length === 2 && result.includes(value));
  // A model that refuses with an empty list has no use for a false `ok`.
  if (refuses && (isFlag(initial) ? results.some(([first]) => first === false) : !hasPairWith(true))) return false;
  if ((!refuses || isFlag(initial)) && results.every((result) => result.length === 2 && result.some(isFlag)))
    return !results.every(([first, second]) => first === pair[0] && second === !first);
  // Only some branches of `step` return a pair. That is right if anything shows that a boolean can be a state.
  if (isFlag(initial) || pair.every(isFlag)) return false;
  // Null may be a flag that is not set, unless `[false, null]` is all that the model says to a wrong answer.
  if (pair.some(isNothing) && (refuses || flag || operation.outcome !== 'ok' || isNothing(operation.output)))
    return false;
  if (contains(operation.input, flag) || results.some((result) => result.length === 1 && result[0] === flag))
    return false;
  const observesFlag = (one: Operation<V>): boolean =>
    one.outcome === 'ok' && contains(one.output, flag) && probe(model, flag, one)?.length === 1;
  return !history.some((one) => probe(model, initial, one)?.length === 0 && observesFlag(one));
}

const isNothing = (value: unknown): boolean => value === null || value === undefined;

const contains = (value: unknown, wanted: unknown): boolean =>
  value === wanted ||
  (typeof value === 'object' && value !== null && Object.values(value).some((part) => contains(part, wanted)));

export const returnsItsArgument = <V extends Vocabulary, S>(
  model: Model<V, S>,
  state: unknown,
  operation: Operation<V>,
): boolean => probe(model, state, operation) === state;

/** For states that are arrays: whether the result is the next state itself. It then has the elements of the last one. */
export function isBareState<V extends Vocabulary, S>(
  model: Model<V, S>,
  operation: Operation<V>,
  { state, result }: { readonly state: readonly unknown[]; readonly result: readonly unknown[] },
): boolean {
  if (result === state) return true;
  const longer = probe(model, [...state, ...result, ...result], operation) ?? [];
  return longer.length === 3 * result.length && !longer.some(Array.isArray);
}

/** What a value is that is no array. */
export function kindOf(value: unknown): string {
  if (value === undefined || value === null || isFlag(value)) return String(value);
  if (typeof value !== 'object') return `a ${typeof value}`;
  return 'then' in value ? 'a promise' : 'an object';
}
