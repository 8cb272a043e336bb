/**
 * Dialects for registers, maps of strings and append-only lists. Registers have read, write and cas with `[from to]`,
 * each with an optional independent key. A completed read of nil stays a read of null; histories/nil-reads.ts decides
 * what it means. A failed cas found another value if its error has an exact name for that. If the error may mean
 * it, or if the cas has no error while all other failures have one, that is a doubt. Any other failed cas did not happen.
 */

import { excerptOf } from '../../../harness/core/errors.ts';
import type { Json } from '../../../harness/core/json.ts';
import type { Guesses } from '../doubts.ts';
import { type Edn, type RawEvent, toJson } from '../edn.ts';
import {
  casOutput,
  type Dialect,
  DialectMismatch,
  datum,
  element,
  elementsIn,
  excerptOfEdn,
  readOfNil,
  splitKey,
} from './dialect.ts';

export function registerDialect(events: readonly RawEvent[]): Dialect {
  // If reads and writes fail without an error, then a missing error of a cas says nothing about its reason.
  const hasReasons = !events.some(
    ({ f, type, error, value }) =>
      type === 'fail' && (f === 'write' || (f === 'read' && typeof value !== 'string')) && error === undefined,
  );
  return {
    fs: ['read', 'write', 'cas'],
    input: ({ f, value }) => input(f, value),
    ok({ f, value }, input) {
      if (f === 'read') return { type: 'ok', value: keyed(value ?? null) };
      return { type: 'ok', value: f === 'cas' ? casOutput(input, true) : input };
    },
    fail: (event, input, guesses) =>
      event.f === 'cas' && foundOtherValue(event, hasReasons, guesses)
        ? { type: 'ok', value: casOutput(input, false) }
        : undefined,
  };
}

/** Errors that mean that a cas found another value, alone or at the start of a vector. */
const MISMATCH =
  /^(?:\[")?(?:precondition.failed|(?:value|cas).mismatch|did.not.succeed|(?:cas|compare).failed|(?:wrong|unexpected).value|value.(?:differs|changed)|not.equal)(?:$|")/i;
/** Clients also use these words for a transaction that was rolled back, or for the term of a leader. */
const MAYBE_MISMATCH =
  /precondition|mismatch|did-?not-?succeed|not-?equal|cas-?fail|compare-?fail|wrong-?value|unexpected-?value|value-?(?:differs|changed)|\bconflict\b/i;

function foundOtherValue({ error, isObserved, value, line }: RawEvent, hasReasons: boolean, guesses: Guesses): boolean {
  if (isObserved !== undefined) return isObserved;
  if (error !== undefined && MISMATCH.test(error)) return true;
  // Old versions of Jepsen write the error in place of the value.
  const isOpen = error ? MAYBE_MISMATCH.test(error) : hasReasons && Array.isArray(splitKey(value).value);
  if (!isOpen) return false;
  const meaning = guesses.choose({
    name: 'failed-cas',
    subject: `why a cas failed, as on line ${line}${error ? ` with ${excerptOf(error)}` : ''}`,
    meanings: { compared: 'such a cas found another value', aborted: 'such a cas may have failed for another reason' },
    isStrictestFirst: true,
  });
  return meaning === 'compared';
}

function input(f: string, value: Edn): Json {
  if (f === 'read') return splitKey(value ?? null).keyed;
  return f === 'write' ? keyed(value) : cas(value);
}

function keyed(rawValue: Edn): Json {
  const { keyed, value } = splitKey(rawValue);
  // No spread syntax: its objects are larger and slower, and a history has millions of them.
  return keyed.key === undefined ? { value: datum(value) } : { key: keyed.key, value: datum(value) };
}

/** Reads `[from to]`, with or without an independent key. */
function cas(rawValue: Edn): Json {
  const { keyed, value } = splitKey(rawValue);
  if (!Array.isArray(value) || value.length !== 2)
    throw new DialectMismatch(`[from to], got ${excerptOfEdn(rawValue)}`);
  const [from, to] = [datum(value[0]), datum(value[1])];
  return keyed.key === undefined ? { from, to } : { key: keyed.key, from, to };
}

/**
 * Maps of strings as in Porcupine's test data: get, put and append, with the key in a separate field. The harness adds
 * delete and cas. A failed cas did not happen, unless it is marked with `:observed true`, which means that it found
 * another value.
 */
export const kvDialect: Dialect = {
  fs: ['get', 'put', 'append', 'delete', 'cas'],
  input(event) {
    const { f, value } = event;
    const key = text(event.key, ':key');
    if (f === 'get' || f === 'delete') return { key };
    if (f !== 'cas') return { key, value: text(value, ':value') };
    if (!Array.isArray(value) || value.length !== 2)
      throw new DialectMismatch(`[from to], got ${excerptOf(toJson(value))}`);
    return { key, from: text(value[0], 'from'), to: text(value[1], 'to') };
  },
  ok({ f, key, value }, input) {
    if (f === 'get') return { type: 'ok', value: { key: text(key, ':key'), value: text(value, ':value') } };
    return { type: 'ok', value: f === 'cas' ? casOutput(input, true) : input };
  },
  fail: ({ f, isObserved }, input) =>
    f === 'cas' && isObserved ? { type: 'ok', value: casOutput(input, false) } : undefined,
};

/** Whether a history has functions of maps. `cas` does not count, because registers have it too. */
export function isKv(events: readonly Pick<RawEvent, 'f'>[]): boolean {
  return events.some(({ f }) => f !== 'cas' && kvDialect.fs.includes(f));
}

function text(value: Edn, field: string): string {
  if (typeof value === 'string') return value;
  throw new DialectMismatch(`a string as ${field}, got ${excerptOf(toJson(value))}`);
}

/**
 * Whether a history belongs to an append-only list. Maps of strings have `:append` too, but with `:get` and a separate
 * key.
 */
export function isAppendList(events: readonly RawEvent[]): boolean {
  const has = (f: string): boolean => events.some((event) => event.f === f);
  if (!has('append') || has('get') || has('put')) return false;
  return has('read') || events.every(({ key }) => key === undefined);
}

/** Append-only lists: `:append` has an element, and `:read` returns the whole list. */
export const appendListDialect: Dialect = {
  fs: ['append', 'read'],
  input({ f, value: rawValue }) {
    const { keyed, value } = splitKey(rawValue ?? null);
    return f === 'read' ? keyed : { ...keyed, element: element(value) };
  },
  ok(event, input, guesses) {
    const { f, value: rawValue } = event;
    if (f === 'append') return { type: 'ok', value: input };
    const { keyed, value } = splitKey(rawValue ?? null);
    if (value === null) return readOfNil(event, { ...keyed, elements: [] }, guesses);
    if (!Array.isArray(value)) throw new DialectMismatch(`a list of elements, got ${excerptOfEdn(value)}`);
    return { type: 'ok', value: { ...keyed, elements: elementsIn(value) } };
  },
};
