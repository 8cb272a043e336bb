/**
 * Reads EDN text for the decoders of Jepsen and Knossos histories: parses values, and
 * checks the fields that every event has. The dialects interpret `:value`, and other-fields.ts the other
 * fields.
 */

import { parseEDNString } from 'edn-data';
import { excerptOf } from '../../harness/core/errors.ts';
import { isObject, type Json, stringifyJson } from '../../harness/core/json.ts';
import type { OpType, Process } from '../op.ts';
import { malformed } from './decoded.ts';
import { EdnReader, sortSet } from './edn-reader.ts';
import { isNatural } from './jsonl.ts';
import { isTooDeep, MAX_DEPTH, tooDeep } from './pieces.ts';
import { dateText, type Instant, parseTime } from './times.ts';

/**
 * A parsed EDN value: a scalar, an array (for vectors, lists and sorted sets), a Map, or `{ tag, val }` for a tagged value.
 * Keywords and strings both become strings.
 */
export type Edn = unknown;

export interface RawEvent {
  readonly line: number;
  /** UNNUMBERED if the process has a name, or if the event has no process. */
  readonly process: Process;
  readonly processName?: string;
  readonly type: OpType;
  readonly f: string;
  readonly value: Edn;
  /** The key of the operation, in formats that have a separate field for it. */
  readonly key?: Edn;
  readonly time?: Instant;
  /** The text of the time, if that is a date. */
  readonly date?: string;
  readonly error?: string;
  /**
   * The field `:observed` that this harness adds: `true` if the read found an unset register or the cas found another
   * value, `false` if the cas did not happen.
   */
  readonly isObserved?: boolean;
  /** `:final? true`: a read at the end of the test. */
  readonly isFinal?: true;
  /** `:seek-to-beginning? true`: a consumer of a log begins again. */
  readonly seeksToBeginning?: true;
}

export const UNNUMBERED = -1;

/** `parseEdn` throws it for a value with more levels than a history may have. */
export class TooDeep extends Error {}

/** A caller with many values passes one reader, because it remembers their keywords. */
export function parseEdn(text: string, reader = new EdnReader()): Edn {
  const plain = reader.whole(text);
  return plain === undefined ? parseByLibrary(text) : plain;
}

/** The tag of a date with more digits than a Date keeps. Without it, the date stays a string. */
const FINE_DATE = /#inst\s*(?="[\d:T-]+\.\d{4})/g;

function parseByLibrary(text: string): Edn {
  const value = parseEDNString(fixNumbers(text).replace(FINE_DATE, ''), {
    mapAs: 'map',
    setAs: 'set',
    listAs: 'array',
    keywordAs: 'string',
    charAs: 'string',
  });
  const plain = text.includes('#{') ? withSortedSets(value, MAX_DEPTH) : value;
  if (isTooDeep(plain)) throw new TooDeep();
  return plain;
}

function withSortedSets(value: Edn, levels: number): Edn {
  if (typeof value !== 'object' || value === null) return value;
  if (levels < 0) throw new TooDeep();
  const inner = (one: Edn): Edn => withSortedSets(one, levels - 1);
  if (value instanceof Set) return sortSet([...value].map(inner));
  if (value instanceof Map) return new Map([...value].map(([key, of]) => [inner(key), inner(of)]));
  if (Array.isArray(value)) return value.map(inner);
  return 'val' in value ? { ...value, val: inner(value.val) } : value;
}

/**
 * Works around two problems of the EDN library: it rounds whole numbers beyond 2^53 that have no suffix N, and it reads
 * ##Inf as a tag. Infinity and NaN become strings, because JSON has no such numbers.
 */
function fixNumbers(text: string): string {
  if (!/\d{16}|##|Infinity|NaN/.test(text)) return text;
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|;[^\n]*|\\.[^\s,()[\]{}";\\]*|[^\s,()[\]{}";\\]+/gs, (word) =>
    /^[-+]?\d{16,}$/.test(word) ? `${word}N` : (SPECIAL_NUMBERS.get(word) ?? word),
  );
}

/** The fields of an event that have a meaning. Their names have no colon. Faster than a Map. */
export class EventFields {
  process: Edn = undefined;
  type: Edn = undefined;
  f: Edn = undefined;
  value: Edn = undefined;
  time: Edn = undefined;
  key: Edn = undefined;
  error: Edn = undefined;
  observed: Edn = undefined;
  index: Edn = undefined;
  #others: Map<string, Edn> | undefined;
  isFinal = false;
  seeksToBeginning = false;

  set(name: unknown, value: Edn): void {
    if (name === 'process') this.process = value;
    else if (name === 'type') this.type = value;
    else if (name === 'f') this.f = value;
    else if (name === 'value') this.value = value;
    else if (name === 'time') this.time = value;
    else if (name === 'index') this.index = value;
    else if (name === 'key') this.key = value;
    else if (name === 'error') this.error = value;
    else if (name === 'observed') this.observed = value;
    else if (name === 'final?' || name === 'final') this.isFinal = value === true;
    else if (name === 'seek-to-beginning?') this.seeksToBeginning = value === true;
    else {
      this.#others ??= new Map();
      this.#others.set(errorText(name), value);
    }
  }

  /** All other fields. The index matters only if there is no time. */
  get others(): ReadonlyMap<string, Edn> | undefined {
    if (this.index === undefined || (this.time !== undefined && this.time !== NO_CLOCK)) return this.#others;
    return (this.#others ?? new Map()).set('index', this.index);
  }
}

const NO_CLOCK = -1;

/** Reads a map that the fast parser has given up on. */
export function fieldsOf(form: Form, file: string): EventFields {
  const fields = new EventFields();
  for (const [name, value] of parseMap(form, file)) fields.set(name, value);
  return fields;
}

/** Checks the fields that every event has. `mark` is the prefix of field names in messages. */
export function toRawEvent(fields: EventFields, file: string, line: number, mark = ':'): RawEvent {
  const { type, value, key, error, observed } = fields;
  const given = toNumber(fields.process);
  const f = fields.f ?? defaultFunction(given, value);
  const hasTime = fields.time !== undefined && fields.time !== null && fields.time !== NO_CLOCK;
  const time = hasTime ? parseTime(fields.time) : undefined;
  const process = isNatural(given) || given === 'nemesis' ? given : UNNUMBERED;
  const isLeftOut = given === undefined || given === null;
  const wrong = (field: 'process' | 'type' | 'f' | 'time', expected: string): Error => {
    const got = fields[field] === undefined ? 'nothing' : excerptOf(toJson(fields[field]));
    return malformed(file, line, `expected ${mark}${field} to be ${expected}, got ${got}`);
  };
  if (process === UNNUMBERED && typeof given !== 'string' && !isLeftOut)
    throw wrong('process', `a whole number from 0, a name, or ${mark}nemesis`);
  if (!isType(type)) throw wrong('type', `one of ${mark}invoke, ${mark}ok, ${mark}fail, ${mark}info`);
  if (typeof f !== 'string' || f === '') throw wrong('f', 'the name of a function');
  if (hasTime && time === undefined) throw wrong('time', 'a number, or a date like 2026-03-01T10:00:00.5Z');
  const event: { -readonly [Field in keyof RawEvent]: RawEvent[Field] } =
    time === undefined ? { line, process, type, f, value } : { line, process, type, f, value, time };
  const date = dateText(fields.time);
  if (date !== undefined) event.date = date;
  if (key !== undefined) event.key = key;
  if (typeof observed === 'boolean') event.isObserved = observed;
  if (process === UNNUMBERED && typeof given === 'string') event.processName = given;
  if (fields.isFinal) event.isFinal = true;
  if (fields.seeksToBeginning && f === 'assign') event.seeksToBeginning = true;
  if (error !== undefined && error !== null && error !== false) event.error = errorText(error);
  return event;
}

/**
 * The function of an event without `:f`. Nemesis events may have none, and Elle treats client events without one as
 * txn.
 */
function defaultFunction(process: Edn, value: Edn): string | undefined {
  if (process === 'nemesis') return 'nemesis';
  return value === null || (Array.isArray(value) && value.every(Array.isArray)) ? 'txn' : undefined;
}

export function parseMap(form: Form, file: string): Map<unknown, Edn> {
  let parsed: Edn;
  try {
    parsed = parseByLibrary(form.text);
  } catch (cause) {
    if (cause instanceof TooDeep) throw tooDeep(file, form.line);
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw malformed(file, form.line, `expected a map in EDN, got ${excerptOf(form.text)} (${reason})`);
  }
  if (!(parsed instanceof Map)) throw malformed(file, form.line, `expected a map in EDN, got ${excerptOf(form.text)}`);
  return parsed;
}

export function errorText(error: Edn): string {
  return typeof error === 'string' ? error : stringifyJson(toJson(error));
}

/** Clojure 1.9 and later writes ##Inf; older versions write Infinity. */
const SPECIAL_NUMBERS: ReadonlyMap<string, string> = new Map([
  ['##Inf', '"##Inf"'],
  ['##-Inf', '"##-Inf"'],
  ['##NaN', '"##NaN"'],
  ['Infinity', '"##Inf"'],
  ['-Infinity', '"##-Inf"'],
  ['NaN', '"##NaN"'],
]);

/** Converts whole numbers to a number up to 2^53 and to a bigint beyond, however they were written (5, 5N, 5e0). */
export function toNumber(value: Edn): Edn {
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  return typeof value === 'number' && Number.isInteger(value) && !Number.isSafeInteger(value) ? BigInt(value) : value;
}

/** Converts any EDN value to JSON. The conversion can lose types, as for values of nemesis events and errors. */
export function toJson(value: Edn): Json {
  if (value === null || value === undefined) return null;
  if (typeof value === 'string' || typeof value === 'boolean') return value;
  if (typeof value === 'number' || typeof value === 'bigint') return toNumber(value) as number | bigint;
  if (Array.isArray(value)) return value.map(toJson);
  if (value instanceof Map) {
    return Object.fromEntries(
      [...value].map(([key, of]) => [typeof key === 'string' ? key : stringifyJson(toJson(key)), toJson(of)]),
    );
  }
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? null : value.toISOString();
  if (typeof value === 'object' && 'val' in value) return toJson(value.val);
  if (typeof value === 'object' && 'sym' in value) return toJson(value.sym);
  return String(value);
}

/** The function of a micro-operation, written as a keyword with its colon. */
const MICRO_OP = /^:(?:r|w|read|write|append)$/;

export const withoutColon = (keyword: string): string =>
  keyword.startsWith(':') ? keyword.replace(/^:(?=\S)/, '') : keyword;

/**
 * Converts JSON to the values that dialects expect: Maps for objects, and number keys, which JSON can only write as
 * strings.
 */
export function toEdn(value: Json): Edn {
  if (Array.isArray(value)) {
    const [f] = value;
    return value.map((one: Json) =>
      one === f && typeof f === 'string' && MICRO_OP.test(f) ? withoutColon(f) : toEdn(one),
    );
  }
  if (!isObject(value)) return value;
  return new Map(
    Object.entries(value).map(([name, of]) => [
      /^\d{1,15}$/.test(name) ? Number(name) : withoutColon(name),
      toEdn(of ?? null),
    ]),
  );
}

function isType(value: Edn): value is OpType {
  return value === 'invoke' || value === 'ok' || value === 'fail' || value === 'info';
}

/** The text of one map in a file. */
export interface Form {
  readonly text: string;
  /** The number of its first line, from 1. */
  readonly line: number;
}

/** Returns the position after the first value of a text, or undefined if the value is incomplete. */
export function endOfValue(text: string): number | undefined {
  let open = 0;
  for (const match of text.matchAll(lexeme)) {
    const [whole, string, closingQuote, opener, closer, word] = match;
    if (closingQuote === '') return undefined;
    const isCharacter = whole.startsWith('\\');
    // A tag is a prefix and not the value itself: #inst "2026-01-05".
    const isValue = string !== undefined || isCharacter || (word !== undefined && !/^#(?!#)/.test(word));
    if (opener !== undefined) open++;
    else if (closer !== undefined) open--;
    else if (!isValue) continue;
    if (open <= 0) return match.index + whole.length;
  }
  return undefined;
}

/**
 * Matches any EDN token: white space, comment, string, character, bracket, or a sequence of other characters.
 */
const lexeme =
  /[ \t\n\r,\f]+|;[^\n]*|("[^"\\]*(?:\\.[^"\\]*)*("?))|\\.[^\s,()[\]{}";\\]*|([([{])|([)\]}])|([^\s,()[\]{}";\\]+)/gs;
