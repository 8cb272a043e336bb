/**
 * A dialect translates the operations of an imported history to one vocabulary of this harness. It translates the value
 * of one invocation or completion at a time and throws a DialectMismatch for invalid values. The importer does the
 * pairing, process numbers and times.
 */

import { excerptOf } from '../../../harness/core/errors.ts';
import { type Json, stringifyJson } from '../../../harness/core/json.ts';
import { nilDoubt, unknownReadError } from '../../nil-reads.ts';
import type { Element, Key } from '../../vocabularies.ts';
import { malformed } from '../decoded.ts';
import type { Guesses } from '../doubts.ts';
import { type Edn, type RawEvent, toJson, toNumber } from '../edn.ts';
import { Tuple, untagged } from './independent-keys.ts';

export type Completion =
  { readonly type: 'ok'; readonly value: Json } | { readonly type: 'fail' | 'info'; readonly error?: string };

export interface Dialect {
  /** The functions of the dialect. */
  readonly fs: readonly string[];
  /** It reads all values whole. The others get the checks of dropped-values.ts. */
  readonly isVerbatim?: true;
  /** The fields that it reads if a value is a map. */
  readonly fields?: ReadonlySet<Edn>;
  /** Whether it reads this completion of a change, although that does not repeat its invocation. */
  isAnswer?(ok: RawEvent): boolean;
  /** Translates the value of an invocation. */
  input(event: RawEvent): Json;
  /** Translates an `ok` completion. `input` is the translated input of its invocation. */
  ok(event: RawEvent, input: Json, guesses: Guesses): Completion;
  /** Translates a `fail` completion. Undefined means that the operation did not happen. */
  fail?(event: RawEvent, input: Json, guesses: Guesses): Completion | undefined;
}

/** Thrown for a value that the dialect cannot translate. The importer adds file and line to the message. */
export class DialectMismatch extends Error {
  override readonly name = 'DialectMismatch';
}

/** Adds file and line to a DialectMismatch, for workloads that are translated before the importer gets their events. */
export function atLineOf<T>({ line, type, f }: RawEvent, file: string, translate: () => T): T {
  try {
    return translate();
  } catch (error) {
    if (error instanceof DialectMismatch) throw malformed(file, line, `${type} ${f}: expected ${error.message}`);
    throw error;
  }
}

/** The value of such an event. */
export class Translated {
  readonly json: Json;

  constructor(json: Json) {
    this.json = json;
  }
}

export function translatedDialect(...fs: readonly string[]): Dialect {
  const jsonOf = ({ value }: RawEvent): Json => (value as Translated).json;
  return { fs, isVerbatim: true, input: jsonOf, ok: (event) => ({ type: 'ok', value: jsonOf(event) }) };
}

// Readers for parts of values that several dialects share.

/** Reads any value, including nil. */
export function datum(value: Edn): Json {
  const plain = toNumber(value);
  if (plain === undefined) throw new DialectMismatch('a value, got nothing');
  if (typeof plain === 'number' && Number.isNaN(plain))
    throw new DialectMismatch('a value that equals itself, got NaN');
  return typeof plain === 'number' ? plain : toJson(plain);
}

export function key(value: Edn): Key {
  const plain = toNumber(value);
  if (typeof plain === 'number' || typeof plain === 'string') return plain;
  if (typeof plain === 'object' && plain !== null && 'sym' in plain) return String(plain.sym);
  // Keys are only compared, so the text of a vector or a boolean can replace it.
  if (typeof plain === 'object' || typeof plain === 'boolean' || typeof plain === 'bigint') {
    if (plain !== null) return typeof plain === 'bigint' ? (plain as unknown as Key) : stringifyJson(toJson(plain));
  }
  throw new DialectMismatch(`a key that is a number, string or keyword, got ${excerptOfEdn(value)}`);
}

/** Reads any value except nil, which means "no value". */
export function element(value: Edn): Element {
  if (value === null || value === undefined)
    throw new DialectMismatch(`a value other than nil, got ${excerptOfEdn(value)}`);
  // Vectors and maps are allowed too, because models can compare them; see histories/values.ts.
  return datum(value) as Element;
}

/** Does not copy a list of scalars, because the events of the file may stay in memory too. */
export const elementsIn = (list: readonly Edn[]): readonly Element[] =>
  list.every((one) => typeof one === 'string' || Number.isSafeInteger(one)) ? (list as Element[]) : list.map(element);

/** A completion with nil in place of the contents. Go writes an empty list so, and Knossos an unknown value. */
export function readOfNil({ f, line }: RawEvent, empty: Json, guesses: Guesses): Completion {
  const meaning = guesses.choose(nilDoubt(`the ${f} of nil on line ${line}`));
  return meaning === 'seen' ? { type: 'ok', value: empty } : { type: 'fail', error: unknownReadError };
}

export function wholeNumber(value: Edn, field?: string): number {
  const plain = toNumber(value);
  if (typeof plain === 'bigint' || Number.isSafeInteger(plain)) return plain as number;
  throw new DialectMismatch(`a whole number${field === undefined ? '' : ` as ${field}`}, got ${excerptOfEdn(value)}`);
}

/** Separates the independent key of an operation from its value. */
export function splitKey(rawValue: Edn): { readonly keyed: { readonly key?: Key }; readonly value: Edn } {
  return rawValue instanceof Tuple
    ? { keyed: { key: key(rawValue.key) }, value: rawValue.value }
    : { keyed: {}, value: untagged(rawValue) };
}

/** Reads the value of an operation without an argument: nil, a missing value, or `[key nil]`. Returns the key. */
export function keyOnly(rawValue: Edn): { readonly key?: Key } {
  const { keyed, value } = splitKey(rawValue ?? null);
  if (value !== null) throw new DialectMismatch(`nil, or [key nil], got ${excerptOfEdn(rawValue)}`);
  return keyed;
}

/** Returns the output of a cas. Does not use spread syntax, because V8 reads objects built by spreading slowly. */
export function casOutput(input: Json, applied: boolean): Json {
  const { key, from, to } = input as { readonly key?: Json; readonly from: Json; readonly to: Json };
  return key === undefined ? { from, to, applied } : { key, from, to, applied };
}

export function excerptOfEdn(value: Edn): string {
  if (value instanceof Tuple) return excerptOf([toJson(value.key), toJson(value.value)]);
  return value === undefined ? 'nothing' : excerptOf(toJson(value));
}
