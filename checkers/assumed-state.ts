/**
 * Finds the initial state of an object that makes a history linearizable. Foreign histories often do not say how
 * objects begin: a register that is read as 0 before any write began at 0. Only values that no operation can explain
 * are taken for the initial state, so a stale read or a lost update stays a violation. The returned state has been
 * checked.
 */

import { type Json, type JsonObject, stringifyJson } from '../harness/core/json.ts';
import { addTo } from '../harness/core/lists.ts';
import type { Operation } from '../histories/op.ts';
import type { LinearizabilityResult } from './linearizable/index.ts';
import { isSame } from './linearizable/kinds/suspect.ts';
import type { AnyModel } from './models/index.ts';
import { modelFor } from './models/index.ts';

type Judge = (operations: readonly Operation[], model: AnyModel) => Promise<LinearizabilityResult>;

/** Limit for the number of keys with different initial states. */
const MOST_KEYS = 1_000;

interface IllegalHistory {
  readonly operations: readonly Operation[];
  /** `operations`, and failed ones: the value of a failed write did not come from the initial state. */
  readonly attempts: readonly Operation[];
  /** The id of the operation that fits into no order. */
  readonly blocked: number | undefined;
  readonly model: string;
}

/** An object is not linearizable, however it began. */
export interface ViolatedAnyway {
  /** The violation with the state that explains the most, and the operation that rules out the others. */
  readonly violation: Extract<LinearizabilityResult, { valid: false }>;
  /** That state. Undefined if it is the default. */
  readonly state: Json | undefined;
}

/**
 * Returns the model with the initial state, such as `cas-register:0`. If no state makes the history linearizable, it
 * returns a violation that does not depend on the state, or undefined if the known one is as good.
 */
export async function stateThatFits(
  { operations, attempts, blocked, model }: IllegalHistory,
  judge: Judge,
): Promise<string | ViolatedAnyway | undefined> {
  const guess = Object.hasOwn(guesses, model) ? guesses[model] : undefined;
  if (guess === undefined) return undefined;
  const states = new Map(byKey(attempts).map(([key, part]) => [key, guess(part)]));
  // In most cases no operation suggests another initial state for the object with the violation, so there is nothing to
  // try.
  const culprit = operations.find(({ id }) => id === blocked);
  if (culprit !== undefined && states.get((culprit.input as JsonObject).key)?.length === 0) return undefined;
  const found = new Map<Json, Json>();
  const parts = byKey(operations);
  for (const [key, part] of parts) {
    const plain = await judge(part, modelFor(model));
    if (plain.valid === true) continue;
    if (plain.valid === 'unknown' || found.size === MOST_KEYS) return undefined;
    const tried: ViolatedAnyway[] = [{ violation: plain, state: undefined }];
    for (const state of states.get(key) ?? []) {
      const result = await judge(part, modelFor(named(model, state)));
      if (result.valid === false) tried.push({ violation: result, state });
      if (result.valid !== true) continue;
      found.set(key ?? null, state);
      break;
    }
    if (!found.has(key ?? null)) return violatedAnyway(tried, blocked);
  }
  // In most cases all keys have the same initial state.
  const [first] = found.values();
  if (first === undefined) return undefined;
  const shared = named(model, first);
  if (found.size === parts.length || (await judge(operations, modelFor(shared))).valid === true) {
    if ([...found.values()].every((state) => stringifyJson(state) === stringifyJson(first))) return shared;
  }
  return named(model, Object.fromEntries([...found].map(([key, state]) => [String(key), state])));
}

function byKey(operations: readonly Operation[]): readonly (readonly [Json | undefined, readonly Operation[]])[] {
  const parts = new Map<Json | undefined, Operation[]>();
  for (const operation of operations) {
    const { key } = operation.input as JsonObject;
    addTo(parts, key, operation);
  }
  return [...parts];
}

/** `tried` begins with the default state. */
function violatedAnyway(tried: readonly ViolatedAnyway[], blocked: number | undefined): ViolatedAnyway | undefined {
  const reachOf = ({ violation }: ViolatedAnyway): number => violation.witness.blocked;
  const best = tried.reduce((one, other) => (reachOf(other) > reachOf(one) ? other : one));
  const { finding } = best.violation;
  // The witness alone may be legal with a state that an earlier answer rules out.
  const rival = tried.find(
    (one) => reachOf(one) < reachOf(best) && (one.state === undefined || isSame(one.state, finding.facts.value)),
  );
  const earlier = rival?.violation.finding.operations.filter(
    ({ role, id }) => role === 'culprit' && !finding.operations.some((one) => one.id === id),
  );
  if (rival === undefined) return reachOf(best) === blocked ? undefined : best;
  const operations = [...(earlier ?? []).map((one) => ({ ...one, role: 'first-state' })), ...finding.operations];
  const whole = { ...finding, operations: operations.sort((a, b) => a.id - b.id) };
  return { ...best, violation: { ...best.violation, finding: whole } };
}

function named(model: string, state: Json): string {
  return `${model}:${stringifyJson(state)}`;
}

/** Returns possible initial states of one object, the most likely first. */
type Guess = (part: readonly Operation[]) => readonly Json[];

const outputOf = (operation: Operation): JsonObject =>
  operation.outcome === 'ok' ? (operation.output as JsonObject) : {};

/** Operations that were called before the first change had returned, so they may have seen the initial state. */
function beforeFirstChange(
  part: readonly Operation[],
  changes: (operation: Operation) => boolean,
): readonly Operation[] {
  let end = Infinity;
  for (const operation of part)
    if (operation.outcome === 'ok' && changes(operation)) end = Math.min(end, operation.return);
  return part.filter(({ call, outcome }) => outcome === 'ok' && call <= end);
}

const distinct = (values: readonly (Json | undefined)[]): readonly Json[] => [
  ...new Set(values.filter((value) => value !== undefined)),
];

/** A cas that was not applied does not change the register; one that was applied saw the value that it replaced. */
const ofRegister: Guess = (part) => {
  const applied = (operation: Operation): boolean => operation.f !== 'cas' || outputOf(operation).applied === true;
  const changes = ({ f }: Operation): boolean => !['read', 'get', 'cas'].includes(f);
  const seenBy = (operation: Operation): Json | undefined => {
    if (operation.f === 'read' || operation.f === 'get') return outputOf(operation).value;
    return operation.f === 'cas' && applied(operation) ? outputOf(operation).from : outputOf(operation).found;
  };
  const tried = part.filter(({ outcome, f }) => outcome === 'info' && (f === 'write' || f === 'put' || f === 'cas'));
  const isTried = (value: Json | undefined, by: number): boolean =>
    tried.some(({ input, call }) => call <= by && ((input as JsonObject).to ?? (input as JsonObject).value) === value);
  const observing = beforeFirstChange(
    part,
    (operation) => changes(operation) || (operation.f === 'cas' && applied(operation)),
  );
  const values = observing.filter((operation) => !isTried(seenBy(operation), operation.return)).map(seenBy);
  // A refused cas from null, and `existed`, show only that some value was there.
  if (observing.some((one) => (!applied(one) && outputOf(one).from === null) || outputOf(one).existed))
    values.push('some value');
  return distinct(values).filter((value) => value !== null && value !== '');
};

/** Elements that were read or taken before any operation had tried to add them. */
function unexplained(part: readonly Operation[], put: string, seen: (operation: Operation) => readonly Json[]): Json[] {
  const putIn = new Map<Json, number>();
  for (const { f, input, call } of part) {
    const { value, element = value } = input as JsonObject;
    if (f === put && element !== undefined) putIn.set(element, Math.min(call, putIn.get(element) ?? Infinity));
  }
  return part.flatMap((operation) =>
    operation.outcome === 'ok' ? seen(operation).filter((one) => (putIn.get(one) ?? Infinity) > operation.return) : [],
  );
}

const taken =
  (f: string) =>
  (operation: Operation): readonly Json[] => {
    const { value } = outputOf(operation);
    return operation.f === f && value !== null && value !== undefined ? [value] : [];
  };
const elements = (operation: Operation): readonly Json[] => (outputOf(operation).elements ?? []) as readonly Json[];
/** All these elements together are one state. */
const asState = (found: readonly Json[]): readonly Json[] => (found.length === 0 ? [] : [found]);

/** The element, if the answer of a set shows that it existed before the operation. */
const existingElement = (operation: Operation): readonly Json[] => {
  const { element, added, removed, found: isFound } = outputOf(operation);
  return element !== undefined && (added === false || removed === true || isFound === true) ? [element] : [];
};

/**
 * The unexplained elements in the order in which they were taken: once by returns and once by calls, because concurrent
 * operations may have taken effect in either order.
 */
const queueOf =
  (put: string, take: string, isReversed = false): Guess =>
  (part) => {
    const inOrder = (of: readonly Operation[]): Json[] => {
      const out = unexplained(of, put, taken(take));
      return isReversed ? out.reverse() : out;
    };
    const byReturn = inOrder([...part].sort((a, b) => a.return - b.return));
    return byReturn.length === 0 ? [] : [byReturn, inOrder(part)];
  };

/** The owner of a release before the first acquire. */
const ofLock: Guess = (part) =>
  distinct(
    beforeFirstChange(part, ({ f }) => f === 'acquire').flatMap((operation) =>
      operation.f === 'release' && outputOf(operation).released !== false
        ? [(operation.input as JsonObject).owner]
        : [],
    ),
  );

const guesses: { readonly [model: string]: Guess } = {
  register: ofRegister,
  'cas-register': ofRegister,
  kv: ofRegister,
  counter: (part) =>
    distinct(beforeFirstChange(part, ({ f }) => f === 'add').map((operation) => outputOf(operation).value)),
  set: (part) => asState(distinct(unexplained(part, 'add', existingElement))),
  'g-set': (part) => asState(distinct(unexplained(part, 'add', elements))),
  'append-list': (part) => asState(distinct(unexplained(part, 'append', elements))),
  'fifo-queue': queueOf('enqueue', 'dequeue'),
  'unordered-queue': queueOf('enqueue', 'dequeue'),
  stack: queueOf('push', 'pop', true),
  'priority-queue': queueOf('insert', 'poll'),
  mutex: ofLock,
  'owner-aware-mutex': ofLock,
  'reentrant-mutex': ofLock,
};
