/**
 * A pass needs an answer that the model could have refused. Otherwise every system would pass, because no read succeeded
 * or because `step` never compares one. It also needs such an answer for each kind of read, which is a function that returns
 * values and changes no state. The states of the legal order nearly always show a refusal at once. A history with few
 * states, such as one read, is also tried with invented states and answers.
 */
import type { Operation, Vocabulary } from '../../../histories/op.ts';
import { outOfRange } from '../../out-of-range.ts';
import { outputOf } from '../operation-classes.ts';
import { textsIn } from './fields.ts';
import { type ModelGuard, Sampler } from './index.ts';
import { isAlike } from './twins.ts';

export interface LegalPart<V extends Vocabulary> {
  readonly operations: readonly Operation<V>[];
  /** The ids of the operations in a legal order. */
  readonly ids: readonly number[];
}

interface Sample<V extends Vocabulary, S> {
  readonly operation: Operation<V>;
  readonly before: S;
  /** The first states of its part. */
  readonly early: readonly S[];
}

const EARLY_STATES = 50;
const FIRST_SAMPLES = 3;
const MAX_KINDS = 64;
const MAX_STATES = 200;
/** A semaphore refuses only after several grants. */
const REPEATS = 16;
const MAX_FIELDS = 16;
const MAX_DEPTH = 4;
const MAX_CHANGES = 128;
/** The members of an invented set or map that is full. */
const MANY = Array.from({ length: 1_024 }, (_, at) => at);

export interface Evidence {
  readonly hasAny: boolean;
  /** The kinds of read whose answers the model accepts in every state. */
  readonly unchecked: readonly string[];
}

export function evidenceIn<V extends Vocabulary, S>(guard: ModelGuard<V, S>, parts: readonly LegalPart<V>[]): Evidence {
  const samples: Sample<V, S>[] = [];
  const samplers = new Map<string, Sampler>();
  // The functions that may still turn out to be unchecked reads.
  const open = new Set<string>();
  for (const { operations } of parts)
    for (const one of operations) if (!open.has(one.f) && hasValue(one)) open.add(one.f);
  let hasAny = false;
  const matters = ({ f }: Operation<V>): boolean => !hasAny || open.has(f);
  for (const { operations, ids } of parts) {
    if (!operations.some(matters)) continue;
    const initial = guard.model.init(operations[0]);
    const early = [initial];
    let states: readonly S[] = [initial];
    let replaced = initial;
    for (const operation of inOrder(operations, ids)) {
      const before = states[0] as S;
      states = guard.statesAfter(states, operation);
      if (states.length === 0) throw guard.unrepeatable;
      const after = states[0] as S;
      if (operation.outcome === 'ok' && matters(operation)) {
        const isRefused = guard.refuses(new Set([initial, replaced, after]), operation);
        hasAny ||= isRefused;
        if (isRefused || (open.has(operation.f) && differ(guard, before, after))) open.delete(operation.f);
        if (hasAny && open.size === 0) return { hasAny, unchecked: [] };
        // One read among a million writes is a kind of its own.
        const kind = `${operation.f} ${after === before} ${samplers.size < MAX_KINDS && formOf(operation.output)}`;
        const sampler = samplers.get(kind) ?? new Sampler(FIRST_SAMPLES);
        samplers.set(kind, sampler);
        if (sampler.isDue()) samples.push({ operation, before, early });
      }
      if (after === before) continue;
      replaced = before;
      if (early.length < EARLY_STATES) early.push(after);
    }
  }
  for (const sample of samples) {
    if (!matters(sample.operation)) continue;
    const dependsOnState = isRefusedInSomeState(guard, sample);
    if (!dependsOnState && !refusesOtherAnswer(guard, sample)) continue;
    hasAny = true;
    // If one question has had two answers that fit every state, the model only validates their form, such as a status.
    if (dependsOnState || !samples.some((other) => answersDiffer(sample.operation, other.operation)))
      open.delete(sample.operation.f);
  }
  return { hasAny, unchecked: [...open].filter((f) => isUncheckedRead(guard, f, samples)) };
}

/** An empty list is a value. The readers of files make `{}` or `{ value: null }` of an answer that has none. */
function hasValue<V extends Vocabulary>(operation: Operation<V>): boolean {
  const output: unknown = outputOf(operation);
  const isNothing = (value: unknown): boolean => value === null || value === undefined;
  return isCollection(output) && output.constructor === Object
    ? !Object.values(output).every(isNothing)
    : !isNothing(output);
}

const answersDiffer = <V extends Vocabulary>(one: Operation<V>, other: Operation<V>): boolean =>
  one.f === other.f && isAlike(one.input, other.input) && !isAlike(outputOf(one), outputOf(other));

/** A read may return a copy of the state. */
const differ = <V extends Vocabulary, S>({ model }: ModelGuard<V, S>, one: S, other: S): boolean =>
  one !== other && model.key(one) !== model.key(other);

/** For a function that has changed no state of the legal order, and whose answers fit every state. */
function isUncheckedRead<V extends Vocabulary, S>(
  guard: ModelGuard<V, S>,
  f: string,
  samples: readonly Sample<V, S>[],
): boolean {
  const own = samples.filter(({ operation }) => operation.f === f);
  const states = [...new Set(samples.flatMap(({ before, early }) => [before, ...early]))].slice(0, MAX_STATES);
  const changes = (state: S, one: Operation<V>) => guard.probe(state, one)?.some((next) => differ(guard, state, next));
  const withOtherAnswers = (operation: Operation<V>) =>
    changed(outputOf(operation))
      .filter((output) => !isAlike(output, outputOf(operation)))
      .map((output) => ({ ...operation, output }) as Operation<V>);
  // Such as the removal of a key that was absent, or a lock that was not granted.
  const isWrite = ({ operation, before }: Sample<V, S>): boolean =>
    states.some((state) => changes(state, operation)) ||
    withOtherAnswers(operation).some((one) => changes(before, one));
  // Such as a flush that must answer "OK", as the writes must.
  const hasOneAnswer = ({ operation, before }: Sample<V, S>): boolean =>
    withOtherAnswers(operation).every((one) => guard.refuses([before], one));
  return !own.some(isWrite) && !own.every(hasOneAnswer);
}

/** Reads only as many operations as are asked for. */
function* inOrder<O extends { readonly id: number }>(operations: readonly O[], ids: readonly number[]): Generator<O> {
  const waiting = new Map<number, O[]>();
  let read = 0;
  for (const id of ids) {
    while (!waiting.get(id)?.length) {
      const next = operations[read++] ?? outOfRange();
      waiting.set(next.id, [...(waiting.get(next.id) ?? []), next]);
    }
    yield waiting.get(id)?.shift() ?? outOfRange();
  }
}

const isCollection = (value: unknown): value is object => typeof value === 'object' && value !== null;
const formOf = (value: unknown): string =>
  isCollection(value) && !Array.isArray(value) ? Object.keys(value).join() : typeof value;

function isRefusedInSomeState<V extends Vocabulary, S>(
  guard: ModelGuard<V, S>,
  { operation, before, early }: Sample<V, S>,
): boolean {
  if (guard.refuses(early, operation)) return true;
  const similar = similarTo(operation, guard.model.fs);
  if (guard.refuses(reachableStates(guard, before, operation, similar), operation)) return true;
  return [before, ...(guard.probe(before, operation) ?? [])].some((state) => refusesCopy(guard, state, operation));
}

function refusesOtherAnswer<V extends Vocabulary, S>(
  guard: ModelGuard<V, S>,
  { operation, before, early }: Sample<V, S>,
): boolean {
  const changes = (state: S, one: Operation<V>) => guard.probe(state, one)?.some((next) => !isAlike(next, state));
  // The model may validate the status of a write, but that says nothing about any state.
  if ([before, ...early].some((state) => changes(state, operation))) return false;
  const output = outputOf(operation);
  const isEcho = isAlike(output, operation.input);
  const others = changed(output).flatMap((one) => [{ output: one }, ...(isEcho ? [{ input: one, output: one }] : [])]);
  // A deposit of 0 changes nothing, but the same status is demanded of other writes.
  const writes = similarTo(operation, guard.model.fs).filter((one) => changes(before, one));
  return others.some((fields) => {
    const isRefused = (one: Operation<V>) => guard.refuses([before], { ...one, ...fields } as Operation<V>);
    return isRefused(operation) && !writes.some(isRefused);
  });
}

function similarTo<V extends Vocabulary>(operation: Operation<V>, fs: readonly string[]): readonly Operation<V>[] {
  // The input of a read lacks the value that a write needs.
  const filled = new Proxy({ ...Object(operation.input) }, { get: (fields, name) => fields[name] ?? 1 });
  return [operation.input, filled, ...changed(operation.input)].flatMap((input) =>
    fs.flatMap((f) => ['ok', 'info'].map((outcome) => ({ ...operation, f, outcome, input }) as Operation<V>)),
  );
}

/** The states after repeats of the operation, and after each similar one. */
function* reachableStates<V extends Vocabulary, S>(
  guard: ModelGuard<V, S>,
  before: S,
  operation: Operation<V>,
  similar: readonly Operation<V>[],
): Generator<S> {
  let states: readonly S[] = [before];
  for (let i = 0; i < REPEATS && states.length > 0; i++) {
    states = guard.probe(states.at(-1), operation) ?? [];
    yield* states;
  }
  for (const other of similar) yield* guard.probe(before, other) ?? [];
}

/** A copy may get an entry for a key of the input. Its type is not known, so a number and a text must both be refused. */
function refusesCopy<V extends Vocabulary, S>(guard: ModelGuard<V, S>, state: S, operation: Operation<V>): boolean {
  const keys = textsIn(operation.input).slice(0, MAX_FIELDS);
  const copiesWith = (value: unknown) =>
    changed(
      state,
      keys.map((key) => [key, value]),
    );
  const withTexts = copiesWith('1');
  return copiesWith(1).some((copy, at) => [copy, withTexts[at]].every((one) => guard.refuses([one], operation)));
}

type Entry = readonly [key: string, value: unknown];

/** Values that differ from this one in one place, which may be one of the `added` entries. */
function changed(value: unknown, added: readonly Entry[] = [], depth = MAX_DEPTH): readonly unknown[] {
  if (typeof value === 'number') return [value + 1, value - 1, 2 * value + 1_000, 0];
  if (typeof value === 'bigint') return [value + 1n, value - 1n];
  if (typeof value === 'boolean') return [!value];
  if (typeof value === 'string') return [`${value}1`, ''];
  if (!isCollection(value)) return [1, '1', [1]];
  if (value instanceof Set) return [new Set([...value, ...MANY])];
  if (value instanceof Map && depth > 0)
    return [...value]
      .slice(0, MAX_FIELDS)
      .flatMap(([key, inner]) => [
        new Map(MANY.map((other) => [other, inner])),
        ...changed(inner, added, depth - 1).map((other) => new Map(value).set(key, other)),
      ])
      .concat(added.map((entry) => new Map(value).set(...entry)));
  if (depth === 0 || !(Array.isArray(value) || value.constructor === Object)) return [];
  const places = Object.entries(value)
    .slice(0, MAX_FIELDS)
    .flatMap(([name, inner]) => changed(inner, added, depth - 1).map((other) => [name, other] as const))
    .slice(0, MAX_CHANGES);
  if (!Array.isArray(value))
    return [...(places.length === 0 ? [[1, 1] as const] : places), ...added].map(([name, other]) => ({
      ...value,
      [name]: other,
    }));
  return [[...value, value[0] ?? 1], value.slice(1), ...places.map(([at, other]) => value.with(Number(at), other))];
}
