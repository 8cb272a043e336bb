/**
 * Suggests how the objects of a history began: a register that is read as 0 before any write began at 0. Only answers
 * that no operation explains suggest a state, so a stale read or a lost update stays a violation. Nothing is checked
 * here. The operations include failed ones, because the value of a failed write did not come from the initial state.
 */
import { isObject, type Json, type JsonObject, objectOf, stringifyJson } from '../../harness/core/json.ts';
import { addTo } from '../../harness/core/lists.ts';
import type { Op, Operation } from '../../histories/op.ts';
import { operationsOf, precedes } from '../../histories/operations.ts';
import { canonical } from '../../histories/values.ts';

/** The operations of a history. Those that failed have an unknown outcome. */
export const attemptsIn = (history: readonly Op[]): readonly Operation[] =>
  operationsOf(history.map((op): Op => (op.type === 'fail' ? { ...op, type: 'info' } : op)));

export const byKey = (
  operations: readonly Operation[],
  keyOf = ({ input }: Operation): Json | undefined => objectOf(input).key,
): ReadonlyMap<Json | undefined, readonly Operation[]> => Map.groupBy(operations, keyOf);

/** How many states of each key are tried for all keys at once. */
const MOST_ROUNDS = 4;

/** States of a whole history. If all keys suggest the same state, that comes before the state of each key. */
export function ofAllKeys(attempts: readonly Operation[], guess: Guess): readonly Json[] {
  const keys = Array.from(byKey(attempts), ([key, part]) => [key, guess(part)] as const);
  const suggesting = keys.filter(([, states]) => states.length > 0);
  const rounds = suggesting.reduce((most, [, states]) => Math.max(most, states.length), 0);
  return Array.from({ length: Math.min(rounds, MOST_ROUNDS) }).flatMap((_, round): Json[] => {
    const chosen = suggesting.map(([key, states]) => [String(key), states[round] ?? states.at(-1) ?? null] as const);
    const first = chosen[0]?.[1] ?? null;
    const isAlike = !isObject(first) && chosen.every(([, state]) => stringifyJson(state) === stringifyJson(first));
    if (isAlike && chosen.length === keys.length) return [first];
    return [...(isAlike ? [first] : []), Object.fromEntries(chosen)];
  });
}

/** Returns possible initial states of one object, the most likely first. */
export type Guess = (part: readonly Operation[]) => readonly Json[];

export const outputOf = (operation: Operation): JsonObject =>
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

export const distinct = (values: readonly (Json | undefined)[]): readonly Json[] => [
  ...new Set(values.filter((value) => value !== undefined)),
];

/** A cas that was not applied does not change the register; one that was applied saw the value that it replaced. */
export const ofRegister: Guess = (part) => {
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

/**
 * For levels that allow stale reads: the values that no write explains, and that a session read before it had seen or
 * written another one.
 */
export const ofSessions: Guess = (part) => {
  const writes = new Map<string, Operation[]>();
  for (const one of part) {
    const { to, value = to } = objectOf(one.input);
    if (one.f !== 'read') addTo(writes, canonical(value), one);
  }
  const sessions = new Set<number>();
  const values = part.flatMap((one): Json[] => {
    if (one.outcome !== 'ok' || outputOf(one).applied === false || sessions.has(one.process)) return [];
    sessions.add(one.process);
    const { from, value = from ?? null } = outputOf(one);
    const isExplained = writes.get(canonical(value))?.some((write) => write !== one && !precedes(one, write));
    return one.f === 'write' || value === null || isExplained ? [] : [value];
  });
  return distinct(values);
};

/** Where a counter began if a read is outside of what the adds that had begun can sum to. */
export const ofCountedAdds: Guess = (part) => {
  const adds = part.filter(({ f }) => f === 'add');
  const reads = part.filter(({ f, outcome }) => f === 'read' && outcome === 'ok').sort((a, b) => a.return - b.return);
  const deltaOf = ({ input }: Operation): bigint => BigInt(objectOf(input).delta as number);
  const countOf = (read: Operation): bigint => BigInt(outputOf(read).value as number);
  let [low, high, above, below, next] = [0n, 0n, 0n, 0n, 0];
  for (const read of reads) {
    for (let add = adds[next]; add !== undefined && !precedes(read, add); add = adds[++next]) {
      if (deltaOf(add) < 0n) low += deltaOf(add);
      else high += deltaOf(add);
    }
    if (countOf(read) - high > above) above = countOf(read) - high;
    if (countOf(read) - low < below) below = countOf(read) - low;
  }
  // A read that finds all acknowledged adds shows the start exactly.
  const startBy = (read: Operation): bigint =>
    adds.reduce(
      (rest, add) => (add.outcome === 'ok' && precedes(add, read) ? rest - deltaOf(add) : rest),
      countOf(read),
    );
  if (above === 0n && below === 0n) return [];
  const exact = [...reads.slice(-1), ...reads.slice(0, 1)].map(startBy);
  // A violation is explained from the last state. If the first or the last read fits 0, the others are the wrong ones.
  const likely = exact.includes(0n) ? 0n : exact.at(-1);
  const others = [above, below, ...exact].filter((start) => start !== 0n && start !== likely);
  const starts = [...new Set(others), likely ?? 0n];
  return starts.map(asCount);
};

const asCount = (count: bigint): Json => (Number.isSafeInteger(Number(count)) ? Number(count) : count);

/** In a table, an add may answer with the new count. */
function countFoundBy(operation: Operation): Json | undefined {
  const { value } = outputOf(operation);
  if (operation.f !== 'add') return value;
  const isWhole = typeof value === 'bigint' || Number.isInteger(value);
  return isWhole ? asCount(BigInt(value as number) - BigInt(objectOf(operation.input).delta as number)) : undefined;
}

export const ofCounter: Guess = (part) =>
  distinct([...beforeFirstChange(part, ({ f }) => f === 'add').map(countFoundBy), ...ofCountedAdds(part)]);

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

export const ofQueue = queueOf('enqueue', 'dequeue');
export const ofGrowingSet: Guess = (part) => asState(distinct(unexplained(part, 'add', elements)));

const isRefused = (one: Operation): boolean =>
  outputOf(one).acquired === false || outputOf(one).token === null || outputOf(one).released === false;

/** The releases before the first grant, or a holder outside of the history if an acquire was refused before any other. */
function earlierHolders(part: readonly Operation[]): readonly { readonly owner: Json; readonly token?: Json }[] {
  const mayHold = (one: Operation): boolean => one.f === 'acquire' && !isRefused(one);
  const early = beforeFirstChange(part, mayHold);
  const releases = early.filter((one) => one.f === 'release' && !isRefused(one));
  const first = part.find(mayHold);
  const isHeld = early.some((one) => one.f === 'acquire' && isRefused(one) && one.return < (first?.call ?? Infinity));
  return [...releases.map(({ input }) => input as { owner: Json }), ...(isHeld ? [{ owner: 'somebody' }] : [])];
}

const ofLock: Guess = (part) => distinct(earlierHolders(part).map(({ owner }) => owner));

const MOST_CAPACITIES = 16;

/** From the most permits that were certainly held at once on one key, to the most that may have been. */
const ofSemaphores: Guess = (all) => {
  const peak = (instantOf: (one: Operation) => number): number => {
    const held = new Map<Json | undefined, number>();
    let most = 0;
    for (const one of all.filter((it) => !isRefused(it)).sort((a, b) => instantOf(a) - instantOf(b))) {
      if (instantOf(one) === Infinity) break;
      const { key, permits = 1 } = objectOf(one.input);
      const now = (held.get(key) ?? 0) + (one.f === 'acquire' ? 1 : -1) * Number(permits);
      held.set(key, now);
      most = Math.max(most, now);
    }
    return most;
  };
  const least = Math.max(
    1,
    peak((one) => (one.f === 'acquire' ? one.return : one.call)),
  );
  const most = peak((one) => (one.f === 'acquire' ? one.call : one.return));
  return Array.from({ length: Math.min(most - least + 1, MOST_CAPACITIES) }, (_, more) => least + more);
};

/** A decision that nobody had proposed. */
const ofConsensus: Guess = (part) =>
  distinct(unexplained(part, 'propose', (one) => [outputOf(one).decided ?? null])).filter((one) => one !== null);

type Step = readonly [f: string, key: Json, value: Json];

/** By key, the values that transactions read and that none had tried to write. A list can only begin with them. */
function unwrittenByKey(attempts: readonly Operation[]): ReadonlyMap<string, readonly Json[]> {
  const stepsIn = (value: Json) => value as unknown as readonly Step[];
  const writes = attempts.flatMap(({ input }) => stepsIn(input).filter(([f]) => f !== 'r'));
  const known = new Set(writes.map(([, key, value]) => canonical([key, value])));
  const isOrdered = !writes.some(([f]) => f === 'add');
  const found = new Map<string, Json[]>();
  for (const one of attempts) {
    for (const [f, key, read] of one.outcome === 'ok' ? stepsIn(one.output) : []) {
      if (f !== 'r' || read === null) continue;
      for (const [place, value] of (Array.isArray(read) ? read : [read]).entries()) {
        const name = canonical([key, value]);
        if (isOrdered && place > (found.get(String(key))?.length ?? 0)) break;
        if (!known.has(name)) addTo(found, String(key), value);
        known.add(name);
      }
    }
  }
  return found;
}

/** For transactions on lists, and on sets of rows. */
export const ofLists: Guess = (attempts) => {
  const found = unwrittenByKey(attempts);
  return found.size === 0 ? [] : [Object.fromEntries(found)];
};

const ofRegisterTransactions: Guess = (attempts) => {
  const found = Array.from(unwrittenByKey(attempts), ([key, [value = null]]) => [key, value] as const);
  return found.length === 0 ? [] : [Object.fromEntries(found)];
};

/** The models without an entry allow any initial state, or any that can explain an answer. */
export const guessesOfModels: { readonly [model: string]: Guess } = {
  register: ofRegister,
  'cas-register': ofRegister,
  kv: ofRegister,
  'rw-register': ofRegisterTransactions,
  'list-append': ofLists,
  counter: ofCounter,
  set: (part) => asState(distinct(unexplained(part, 'add', existingElement))),
  'g-set': ofGrowingSet,
  'mutable-set': (part) =>
    asState(distinct(unexplained(part, 'add', (one) => [...elements(one), ...existingElement(one)]))),
  'append-list': (part) => asState(distinct(unexplained(part, 'append', elements))),
  'fifo-queue': ofQueue,
  'unordered-queue': ofQueue,
  stack: queueOf('push', 'pop', true),
  'priority-queue': queueOf('insert', 'poll'),
  mutex: ofLock,
  'owner-aware-mutex': ofLock,
  'reentrant-mutex': ofLock,
  'fenced-mutex': ofLock,
  'reentrant-fenced-mutex': ofLock,
  'fenced-lock': (part) => earlierHolders(part).map(({ owner, token = 0 }) => [owner, token]),
  semaphore: ofSemaphores,
  consensus: ofConsensus,
};
