/**
 * Twins are states with one key and other contents. They are no mistake by themselves: a key may leave out a cache, or
 * the order of a set. It is wrong only if the same operations are legal after one twin, and illegal after the other.
 */
import type { Operation, Vocabulary } from '../../../histories/op.ts';
import type { Model } from '../../models/model.ts';
import type { Limits } from '../limits.ts';
import { StatesExhausted } from '../model-error.ts';
import { withoutOmission } from './results.ts';

interface Prober<V extends Vocabulary, S> {
  readonly model: Model<V, S>;
  readonly limits: Limits;
  probe(state: unknown, operation: Operation<V>): readonly S[] | undefined;
}

type Fields = { readonly [name: string]: unknown };

/** Ends the comparison of long chains and of cycles. */
const MAX_DEPTH = 8;

/** Whether the visible contents are equal, also in their order. False if there is nothing to see, as in a function. */
export function isAlike(one: unknown, other: unknown, depth = MAX_DEPTH): boolean {
  if (one === other) return true;
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null || depth === 0)
    return Object.is(one, other);
  if (Array.isArray(one)) {
    if (!Array.isArray(other) || one.length !== other.length) return false;
    for (let i = 0; i < one.length; i++) if (!isAlike(one[i], other[i], depth - 1)) return false;
    return true;
  }
  if (one.constructor !== other.constructor) return false;
  const isPlain = one.constructor === Object;
  if (!isPlain && (one instanceof Map || one instanceof Set)) {
    const others = (other as Iterable<unknown>)[Symbol.iterator]();
    for (const entry of one) if (!isAlike(entry, others.next().value, depth - 1)) return false;
    return one.size === (other as typeof one).size;
  }
  const names = Object.keys(other);
  let at = 0;
  for (const name in one)
    if (name !== names[at++] || !isAlike((one as Fields)[name], (other as Fields)[name], depth - 1)) return false;
  return at === names.length && (isPlain || at > 0);
}

/** Whether only the order of insertion into sets, maps and objects differs, which few models read. */
export function isReordered(one: unknown, other: unknown, depth = MAX_DEPTH): boolean {
  if (one === other || typeof one !== 'object' || typeof other !== 'object' || !one || !other || depth === 0)
    return Object.is(one, other);
  const entriesOf = (value: object) =>
    new Map<unknown, unknown>(value instanceof Map || value instanceof Set ? value.entries() : Object.entries(value));
  const [ours, theirs] = [entriesOf(one), entriesOf(other)];
  if (ours.size === 0) return isAlike(one, other);
  return ours.size === theirs.size && [...ours].every(([key, value]) => isReordered(value, theirs.get(key), depth - 1));
}

/** An instance of a class may have private fields. */
export const isInstance = (state: unknown): boolean =>
  typeof state === 'object' && state !== null && !Array.isArray(state) && state.constructor !== Object;

const MAX_CHANGES = 4;

/** A completed operation that is legal for only one of the twins, at once or after the same few changes. */
export function tellApart<V extends Vocabulary, S>(
  guard: Prober<V, S>,
  twins: readonly S[],
  operations: readonly Operation<V>[],
  changesLeft = MAX_CHANGES,
): Operation<V> | undefined {
  let change: { readonly by: Operation<V>; readonly to: readonly S[] } | undefined;
  for (const operation of operations) {
    if (operation.outcome !== 'ok') continue;
    const [one, other] = twins.map((state) => guard.probe(state, operation));
    if (one === undefined || other === undefined) continue;
    if ((one.length === 0) !== (other.length === 0)) return operation;
    if (change !== undefined || one.length !== 1 || other.length !== 1 || one[0] === twins[0]) continue;
    if (isInstance(one[0]) || !isAlike(one, other)) change = { by: operation, to: [...one, ...other] };
  }
  if (change === undefined || changesLeft === 0) return undefined;
  const { by, to } = change;
  return tellApart(guard, to, operations.toSpliced(operations.indexOf(by), 1), changesLeft - 1);
}

/** Whether only one twin accepts some operation, after all earlier ones that both accept. It costs two steps for each. */
export function divergeLater<V extends Vocabulary, S>(
  guard: Prober<V, S>,
  twins: readonly S[],
  operations: readonly Operation<V>[],
): boolean {
  let states = twins;
  for (const operation of operations) {
    const next = states.flatMap((state) => guard.probe(state, operation)?.slice(-1) ?? []);
    if (next.length === 1) return true;
    if (next.length > 0) states = next;
  }
  return false;
}

const MAX_COMPARED = 16;
/** The sets of states of a nondeterministic model may double at each step. */
const MAX_BRANCHES = 2_000;

/** The model without hints, and with a key that does not join twins, for a search of `budget` steps. */
export function withTwinsApart<V extends Vocabulary, S>({ model, limits }: Prober<V, S>, budget: number): Model<V, S> {
  const recent = new Map<string, { readonly state: S; readonly key: string }[]>();
  let [count, steps, branches] = [0, 0, 0];
  return {
    name: model.name,
    summary: model.summary,
    fs: model.fs,
    init: (of) => model.init(of),
    step(state, operation) {
      limits.tick();
      let next = model.step(state, operation);
      if (next.length > 1 && operation.outcome === 'info') next = withoutOmission(model, state, next);
      if (next.length > 1) branches += next.length - 1;
      if (branches > MAX_BRANCHES || ++steps > budget) throw new StatesExhausted(`${count} states`);
      return next;
    },
    ...(model.operationClass && { operationClass: model.operationClass.bind(model) }),
    describe: ({ f }) => f,
    key(state) {
      const shared = model.key(state);
      const twins = recent.get(shared) ?? [];
      const known = twins.find((twin) => isAlike(twin.state, state));
      if (known !== undefined) return known.key;
      const key = String(count++);
      recent.set(shared, [{ state, key }, ...twins.slice(0, MAX_COMPARED - 1)]);
      return key;
    },
  };
}
