/**
 * Dialects for objects that contain elements: queues, stacks, priority queues, counters and sets, as Jepsen writes
 * them. `:enqueue` has a value, and `:dequeue` has nil and completes with the removed value. A dequeue that completes
 * `:ok` with nil found the queue empty; a failed one did not happen. The model decides if the queue is ordered. Also
 * expands `:drain` into dequeues.
 */

import { type Json, objectOf } from '../../../harness/core/json.ts';
import { nilDoubt } from '../../nil-reads.ts';
import { canonical } from '../../values.ts';
import type { Guesses } from '../doubts.ts';
import { type Edn, type RawEvent, toJson, toNumber } from '../edn.ts';
import {
  type Completion,
  type Dialect,
  DialectMismatch,
  element,
  elementsIn,
  excerptOfEdn,
  keyOnly,
  readOfNil,
  splitKey,
  wholeNumber,
} from './dialect.ts';
import { reportValue } from './dropped-values.ts';
import { Tuple } from './independent-keys.ts';

type JsonObject = { readonly [field: string]: Json };

/** Keeps another number than that of the invocation, so that the check refuses it. A completion may also say `:ok` or nothing. */
function echoed(input: Json, field: string, rawValue: Edn): Completion {
  const [asked, { value }] = [(input as JsonObject)[field], splitKey(rawValue ?? null)];
  const isOther = typeof asked === 'number' && typeof value === 'number' && value !== asked;
  return { type: 'ok', value: isOther ? { ...(input as JsonObject), [field]: value } : input };
}

const container = (put: string, take: string): Dialect => ({
  fs: [put, take],
  input({ f, value: rawValue }) {
    if (f === take) return keyOnly(rawValue);
    const { keyed, value } = splitKey(rawValue);
    return { ...keyed, value: element(value) };
  },
  ok({ f, value: rawValue }, input) {
    if (f === put) return echoed(input, 'value', rawValue);
    const { keyed, value } = splitKey(rawValue ?? null);
    return { type: 'ok', value: { ...keyed, value: value === null ? null : element(value) } };
  },
});

export const containerDialects = (): readonly Dialect[] => [
  container('enqueue', 'dequeue'),
  container('push', 'pop'),
  container('insert', 'poll'),
];

/**
 * Replaces each drain with dequeues. `:drain` dequeues until the queue is empty and completes with all elements. For
 * example, a drain that returned `[1 2]` becomes three concurrent dequeues, which return 1, 2 and nil. A drain with an
 * unknown outcome may have removed every element that was not seen later, so it becomes that many dequeues with an
 * unknown outcome. The dequeues are marked as final, because the empty one came last although they overlap.
 */
export function expandDrains(given: readonly RawEvent[], guesses: Guesses): readonly RawEvent[] {
  if (!given.some(({ f }) => f === 'drain')) return given;
  const events = given.map((event) =>
    event.f === 'drain' && event.type === 'ok' ? withElements(event, guesses) : event,
  );
  const completions = completionsOf(events);
  let nextProcess =
    events.reduce((last, { process }) => (process === 'nemesis' ? last : Math.max(last, process)), 0) + 1;
  const unseen = countUnseen(events);
  const processesOf = new Map<RawEvent, readonly number[]>();
  const ordered = orderedDrains(events, guesses);
  return events.flatMap((event): RawEvent[] => {
    if (event.f !== 'drain' || event.process === 'nemesis') return [event];
    const { error: _, ...plain } = event;
    const dequeue = { ...plain, f: 'dequeue', isFinal: true as const };
    if (event.type === 'invoke') {
      const completion = completions.get(event);
      if (completion !== undefined && ordered.has(completion)) return [dequeue];
      const taken = (completion && elementsOf(completion)?.length) ?? unseen;
      const processes = Array.from({ length: completion?.type === 'fail' ? 0 : taken }, () => nextProcess++);
      if (completion !== undefined) processesOf.set(completion, processes);
      return [event.process, ...processes].map((process) => ({ ...dequeue, process }));
    }
    const processes = processesOf.get(event) ?? [];
    const elements = elementsOf(event);
    if (event.type !== 'ok' || elements === undefined) {
      const type = event.type === 'fail' ? 'fail' : 'info';
      const error = event.error === undefined ? {} : { error: event.error };
      return [event.process, ...processes].map((process) => ({ ...dequeue, ...error, type, process, value: null }));
    }
    const { keyed } = splitKey(event.value);
    const withKey = (value: unknown): unknown => (keyed.key === undefined ? value : new Tuple(keyed.key, value));
    if (ordered.has(event)) {
      const next: RawEvent = { ...dequeue, type: 'invoke', value: withKey(null) };
      return [...elements.flatMap((one) => [{ ...dequeue, value: withKey(one) }, next]), { ...next, type: 'ok' }];
    }
    return [
      ...elements.map((element, i) => ({ ...dequeue, process: processes[i] as number, value: withKey(element) })),
      { ...dequeue, value: withKey(null) },
    ];
  });
}

/**
 * The completions of the drains that become one dequeue after the other. That is exact only if no other client begins
 * or ends an operation meanwhile, and a client may also have sorted the values.
 */
function orderedDrains(events: readonly RawEvent[], guesses: Guesses): ReadonlySet<RawEvent> {
  const alone = events
    .filter(({ process }) => process !== 'nemesis')
    .filter((one, at, all) => one.f === 'drain' && all[at - 1]?.process === one.process)
    .filter((one) => (elementsOf(one)?.length ?? 0) > 1);
  if (alone[0] === undefined) return new Set();
  const meaning = guesses.choose({
    name: 'drain-order',
    subject: `the order of the values in the drain on line ${alone[0].line}`,
    meanings: { any: 'that order means nothing', dequeued: 'they were dequeued in that order' },
  });
  return new Set(meaning === 'dequeued' ? alone : []);
}

/** A drain that keeps another value than a list has an unknown outcome. */
function withElements(ok: RawEvent, guesses: Guesses): RawEvent {
  const { keyed, value } = splitKey(ok.value ?? null);
  if (Array.isArray(value)) return ok;
  if (value !== null) {
    const subject = `the answer ${excerptOfEdn(value)} to the drain on line ${ok.line}, which is not understood`;
    guesses.choose({ name: 'drain', subject, meanings: { unknown: 'it may have taken any values' }, isUnread: true });
    return ok;
  }
  if (guesses.choose(nilDoubt(`the drain of nil on line ${ok.line}`)) === 'unknown') return ok;
  return { ...ok, value: keyed.key === undefined ? [] : new Tuple(keyed.key, []) };
}

/** Returns the elements in an `ok` completion, or undefined if it has none. */
function elementsOf({ type, value: rawValue }: RawEvent): readonly unknown[] | undefined {
  if (type !== 'ok') return undefined;
  const { value } = splitKey(rawValue ?? null);
  return Array.isArray(value) ? value : undefined;
}

/**
 * Counts the elements that were enqueued and never dequeued: the most that a drain with an unknown outcome can remove.
 */
function countUnseen(events: readonly RawEvent[]): number {
  let count = 0;
  // A value that came twice has left the queue only once.
  const seen = new Set<Edn>();
  for (const event of events) {
    if (event.f === 'enqueue' && event.type === 'invoke') count++;
    else if (event.f === 'dequeue' && event.type === 'ok') seen.add(splitKey(event.value ?? null).value);
    else if (event.f === 'drain') for (const value of elementsOf(event) ?? []) seen.add(value);
  }
  seen.delete(null);
  return Math.max(0, count - seen.size);
}

function completionsOf(events: readonly RawEvent[]): ReadonlyMap<RawEvent, RawEvent> {
  const completions = new Map<RawEvent, RawEvent>();
  const open = new Map<RawEvent['process'], RawEvent>();
  for (const event of events) {
    const invoked = open.get(event.process);
    if (event.type === 'invoke') open.set(event.process, event);
    else if (invoked !== undefined) completions.set(invoked, event);
  }
  return completions;
}

// Jepsen writes counters and sets with the same functions, `:add` and `:read`. A counter reads as a number. A set reads
// as a collection of all elements, and may have `:remove` and `:contains`.

const fs = ['add', 'read'];

const jepsenCounter: Dialect = {
  fs,
  input({ f, value: rawValue }) {
    const { keyed, value } = splitKey(rawValue ?? null);
    return f === 'read' ? keyed : { ...keyed, delta: wholeNumber(value) };
  },
  ok(event, input, guesses): Completion {
    const { f, value: rawValue } = event;
    if (f === 'add') return { type: 'ok', value: input };
    const { keyed, value } = splitKey(rawValue ?? null);
    if (value === null) return readOfNil(event, { ...keyed, value: 0 }, guesses);
    return { type: 'ok', value: { ...keyed, value: wholeNumber(value) } };
  },
};

/** `added` collects the adds that were answered with `true`. */
const jepsenSet = (added = new Set<string>()): Dialect => ({
  fs: [...fs, 'remove', 'contains'],
  input({ f, value: rawValue }) {
    const { keyed, value } = splitKey(rawValue ?? null);
    return f === 'read' ? keyed : { ...keyed, element: element(value) };
  },
  ok(event, input, guesses): Completion {
    const { f, value: rawValue } = event;
    // `true` may say that the element is new, which matters only if it is added again.
    if (f === 'add' && splitKey(rawValue ?? null).value === true && added.size === added.add(canonical(input)).size)
      reportValue(event, guesses);
    if (f === 'add' || f === 'remove') return echoed(input, 'element', rawValue);
    const { keyed, value } = splitKey(rawValue ?? null);
    if (value === null)
      return readOfNil(
        event,
        { ...(input as object), ...(f === 'read' ? { elements: [] } : { found: false }) },
        guesses,
      );
    if (f === 'contains') {
      // The value is either the answer alone, or a vector of the element and the answer.
      const found = Array.isArray(value) ? value.at(-1) : value;
      if (
        Array.isArray(value) &&
        value.length > 1 &&
        canonical(toJson(value[0])) !== canonical(objectOf(input).element)
      )
        reportValue(event, guesses);
      if (typeof found !== 'boolean') throw new DialectMismatch(`true or false, got ${excerptOfEdn(value)}`);
      return { type: 'ok', value: { ...(input as object), found } };
    }
    if (!Array.isArray(value))
      throw new DialectMismatch(`a set, vector or list of elements, got ${excerptOfEdn(value)}`);
    return { type: 'ok', value: { ...keyed, elements: elementsIn(value) } };
  },
});

/**
 * Chooses between the dialects of sets and counters. A history belongs to a set if it removes or looks up elements,
 * adds a value that is not a whole number, or reads a collection.
 */
export function additionDialect(events: readonly RawEvent[], isKnownAsSet: boolean): Dialect {
  if (isKnownAsSet) return jepsenSet();
  const valuesOf = (f: string, type: RawEvent['type']): readonly Edn[] =>
    events.filter((event) => event.f === f && event.type === type).map(({ value }) => splitKey(value ?? null).value);
  const isSet =
    events.some(({ f }) => f === 'remove' || f === 'contains') ||
    valuesOf('add', 'invoke').some((value) => !isWhole(value)) ||
    valuesOf('read', 'ok').some((value) => Array.isArray(value));
  return isSet ? jepsenSet() : jepsenCounter;
}

function isWhole(value: Edn): boolean {
  const plain = toNumber(value);
  return typeof plain === 'bigint' || Number.isSafeInteger(plain);
}
