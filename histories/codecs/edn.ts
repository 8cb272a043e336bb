/**
 * Reads EDN text for the decoders of Jepsen and Knossos histories: finds the maps in a file, parses their values, and
 * checks the fields that every event has. The dialects interpret `:value`. `:index` is ignored: events are numbered in
 * the order of the file.
 */

import { parseEDNString } from 'edn-data';
import { excerptOf } from '../../harness/core/errors.ts';
import { type Json, stringifyJson } from '../../harness/core/json.ts';
import type { OpType, Process } from '../op.ts';
import { isEdnText } from '../vocabularies.ts';
import { malformed } from './decoded.ts';

/**
 * A parsed EDN value: a scalar, an array (for vectors, lists and sets), a Map, or `{ tag, val }` for a tagged value.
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
  /** Nanoseconds. Times since 1970 are bigints, because they are too large for a number. */
  readonly time?: number | bigint;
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

export function parseEdn(text: string): Edn {
  const plain = parseSimpleEdn(text);
  if (plain !== undefined) return plain;
  return parseEDNString(fixNumbers(text), {
    mapAs: 'map',
    setAs: 'array',
    listAs: 'array',
    keywordAs: 'string',
    charAs: 'string',
  });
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

/** The fields of an event. Their names have no colon. */
type Fields = ReadonlyMap<unknown, Edn>;

export function rawEvent(form: Form, file: string): RawEvent {
  return toRawEvent(parseMap(form, file), file, form.line);
}

/** Checks the fields that every event has. `mark` is the prefix of field names in messages. */
export function toRawEvent(fields: Fields, file: string, line: number, mark = ':'): RawEvent {
  const expect = (holds: boolean, field: string, expected: string): void => {
    if (holds) return;
    const got = fields.has(field) ? excerptOf(toJson(fields.get(field))) : 'nothing';
    throw malformed(file, line, `expected ${mark}${field} to be ${expected}, got ${got}`);
  };
  const process = toNumber(fields.get('process'));
  const type = fields.get('type');
  const value = fields.get('value');
  const f = fields.get('f') ?? defaultFunction(process, value);
  const time = toNumber(fields.get('time'));
  const error = fields.get('error');
  const observed = fields.get('observed');
  const isNumbered = isNatural(process) || process === 'nemesis';
  const isNamed = !isNumbered && typeof process === 'string';
  const isLeftOut = process === undefined || process === null;
  expect(isNumbered || isNamed || isLeftOut, 'process', `a whole number from 0, a name, or ${mark}nemesis`);
  expect(isType(type), 'type', `one of ${['invoke', 'ok', 'fail', 'info'].map((one) => mark + one).join(', ')}`);
  expect(typeof f === 'string' && f !== '', 'f', 'the name of a function');
  const isTime = time === undefined || time === null || typeof time === 'number' || typeof time === 'bigint';
  expect(isTime, 'time', 'a number of nanoseconds');
  return {
    line,
    process: isNumbered ? (process as Process) : UNNUMBERED,
    type: type as OpType,
    f: f as string,
    value,
    ...(fields.has('key') ? { key: fields.get('key') } : {}),
    // A time of -1 means no clock, and a fraction has an unknown unit. Without times, the order of the file is used.
    ...(isNatural(time) || (typeof time === 'bigint' && time > 0n) ? { time } : {}),
    ...(typeof observed === 'boolean' ? { isObserved: observed } : {}),
    ...(isNamed ? { processName: process } : {}),
    ...(fields.get('final?') === true ? { isFinal: true } : {}),
    ...(f === 'assign' && fields.get('seek-to-beginning?') === true ? { seeksToBeginning: true } : {}),
    ...(error === undefined || error === null ? {} : { error: errorText(error) }),
  };
}

/**
 * The function of an event without `:f`. Nemesis events may have none, and Elle treats client events without one as
 * txn.
 */
function defaultFunction(process: Edn, value: Edn): string | undefined {
  if (process === 'nemesis') return 'nemesis';
  return value === null || (Array.isArray(value) && value.every(Array.isArray)) ? 'txn' : undefined;
}

function parseMap(form: Form, file: string): Map<unknown, Edn> {
  let parsed: Edn;
  try {
    parsed = parseEdn(form.text);
  } catch (cause) {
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

const types: ReadonlySet<Edn> = new Set<OpType>(['invoke', 'ok', 'fail', 'info']);

function isType(value: Edn): value is OpType {
  return types.has(value);
}

function isNatural(value: Edn): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}

/** Matches the start of a vector of micro-operations. */
const microOps = /[[(][\s,]*[[(][\s,]*:(?:r|w|read|write|append)[\s,]/y;
const blanks = /(?:[\s,]+|;[^\n]*)+/y;
const word = /[^\s,()[\]{}";\\]+/y;
const string = /"(?:[^"\\]|\\.)*"/sy;
const number = /^[-+]?(?:\d+(N?)|\d+\.\d+(?:[eE][-+]?\d+)?)$/;
/** Whether a character ends a number: white space, a comma or a closing bracket. */
const isDelimiter = (code: number): boolean =>
  code === 32 || code === 93 || code === 44 || code === 10 || code === 125 || code === 41;

class UnsupportedEdn extends Error {}

/**
 * Parses an EDN value ten times faster than the library, because long histories have millions of values. Returns the
 * same result as `parseEdn`. Returns undefined for rare or invalid input such as tags and characters; the library
 * handles these.
 *
 * In micro-operations such as `[[:r :x 1] [:append "x" :a]]`, keys and values keep their EDN text: `:x` is a keyword
 * and "x" is a string.
 */
export function parseSimpleEdn(text: string): Edn {
  try {
    return new Reader(text).whole();
  } catch (error) {
    if (error instanceof UnsupportedEdn) return undefined;
    throw error;
  }
}

class Reader {
  readonly #text: string;
  #at = 0;
  /** Number of open brackets inside a vector of micro-operations; 0 elsewhere. */
  #depth = 0;

  constructor(text: string) {
    this.#text = text;
  }

  whole(): Edn {
    const value = this.#value(false);
    this.#skipBlanks();
    if (this.#at < this.#text.length) throw new UnsupportedEdn();
    return value;
  }

  /** `isName`: whether the value is the function of a micro-operation, such as `:r`. */
  #value(isName: boolean): Edn {
    this.#skipBlanks();
    const first = this.#text.charAt(this.#at);
    if (first === '[' || first === '(') return this.#vector(closingBrackets.get(first) ?? '');
    if (first === '{') return this.#map();
    if (first === '"') return this.#string();
    const small = this.#smallNumber();
    if (small !== undefined) return small;
    const text = this.#match(word);
    if (first === ':') return this.#depth === 0 || isName ? text.slice(1) : text;
    if (text === 'nil') return null;
    if (text === 'true') return true;
    if (text === 'false') return false;
    const digits = number.exec(text);
    if (digits === null) throw new UnsupportedEdn();
    const value = Number(digits[1] === 'N' ? text.slice(0, -1) : text);
    return Number.isInteger(value) && !Number.isSafeInteger(value) ? this.#large(text, digits[1]) : value;
  }

  /** Fast path for short whole numbers, the most frequent values. */
  #smallNumber(): number | undefined {
    let value = 0;
    for (let at = this.#at; at < this.#at + 16; at++) {
      const digit = this.#text.charCodeAt(at) - 48;
      if (digit >= 0 && digit <= 9) value = 10 * value + digit;
      else if (at === this.#at || !isDelimiter(digit + 48)) return undefined;
      else {
        this.#at = at;
        return value;
      }
    }
    return undefined;
  }

  #large(text: string, suffix: string | undefined): bigint {
    if (suffix === undefined) throw new UnsupportedEdn();
    return BigInt(text.replace(/^\+|N$/g, ''));
  }

  #vector(closer: string): Edn[] {
    microOps.lastIndex = this.#at;
    const isOfMicroOps = this.#depth === 0 && microOps.test(this.#text);
    const isInside = isOfMicroOps || this.#depth > 0;
    if (isInside) this.#depth++;
    this.#at++;
    const values: Edn[] = [];
    while (!this.#closes(closer)) values.push(this.#value(this.#depth === 2 && values.length === 0));
    if (isInside) this.#depth--;
    return values;
  }

  #map(): Map<Edn, Edn> {
    this.#at++;
    const map = new Map<Edn, Edn>();
    while (!this.#closes('}')) map.set(this.#value(false), this.#value(false));
    return map;
  }

  #closes(closer: string): boolean {
    this.#skipBlanks();
    if (this.#text.charAt(this.#at) !== closer) return false;
    this.#at++;
    return true;
  }

  #string(): string {
    const text = this.#match(string);
    let value = text.slice(1, -1);
    if (text.includes('\\') || text.includes('\n')) {
      try {
        value = JSON.parse(text.replaceAll('\n', '\\n')) as string;
      } catch {
        throw new UnsupportedEdn();
      }
    }
    return this.#depth > 0 && isEdnText(value) ? JSON.stringify(value) : value;
  }

  #skipBlanks(): void {
    // Fast path: usually there is one space or none.
    const code = this.#text.charCodeAt(this.#at);
    if (code > 32 && code !== 44 && code !== 59) return;
    blanks.lastIndex = this.#at;
    if (blanks.test(this.#text)) this.#at = blanks.lastIndex;
  }

  #match(pattern: RegExp): string {
    pattern.lastIndex = this.#at;
    if (!pattern.test(this.#text)) throw new UnsupportedEdn();
    const text = this.#text.slice(this.#at, pattern.lastIndex);
    this.#at = pattern.lastIndex;
    return text;
  }
}

/** The text of one map in a file. */
export interface Form {
  readonly text: string;
  /** The number of its first line, from 1. */
  readonly line: number;
}

type Token = {
  readonly kind: 'open' | 'close' | 'string' | 'atom';
  readonly at: number;
  readonly end: number;
  readonly line: number;
};

const closingBrackets: ReadonlyMap<string, string> = new Map([
  ['(', ')'],
  ['[', ']'],
  ['{', '}'],
]);

const MAP = 'a map like {:process 0, :type :invoke, :f :read, :value nil}';

/**
 * Finds the maps of a history in EDN text: one vector or list of maps, or a sequence of maps, each with an optional
 * record tag. Also finds the objects in JSON text, because JSON has the same brackets and strings. Unlike the EDN
 * library, it reports the line of each map and of unclosed brackets. `example` describes the expected map in error
 * messages.
 */
export function ednMaps(text: string, file: string, example = MAP): Form[] {
  const plain = findSimpleMaps(text);
  if (plain !== undefined) return plain;
  const expectedMap = (got: string): string => `expected ${example}, got ${excerptOf(got)}`;
  const forms: Form[] = [];
  const open: { readonly bracket: string; readonly line: number; readonly at: number }[] = [];
  /** Number of brackets around each map: 1 in a vector or list, 0 in a sequence of maps. */
  let outerBrackets = 0;
  let isEnded = false;
  let isNextDiscarded = false;
  for (const { kind, at, end, line } of tokens(text, file)) {
    const inside = open.length > outerBrackets;
    if (kind === 'open') {
      const bracket = text.charAt(at);
      if (!inside) {
        if (isEnded) throw malformed(file, line, 'expected the end of the file after the history, got more text');
        if (bracket !== '{') {
          if (outerBrackets > 0 || forms.length > 0) throw malformed(file, line, expectedMap(text.slice(at, at + 40)));
          outerBrackets = 1;
        }
      }
      open.push({ bracket, line, at });
    } else if (kind === 'close') {
      const opened = open.pop();
      const [got, expected] = [text.charAt(at), closingBrackets.get(opened?.bracket ?? '')];
      if (opened === undefined) throw malformed(file, line, expectedMap(got));
      if (got !== expected) {
        const where = `to close the "${opened.bracket}" of line ${opened.line}`;
        throw malformed(file, line, `expected "${expected}" ${where}, got "${got}"`);
      }
      if (open.length < outerBrackets) isEnded = true;
      else if (open.length === outerBrackets) {
        if (!isNextDiscarded) forms.push({ text: text.slice(opened.at, end), line: opened.line });
        isNextDiscarded = false;
      }
    } else if (!inside) {
      const word = text.slice(at, end);
      // Ignore a tag before a map or before the whole history. A "#" alone would start a set.
      if (kind === 'string' || !word.startsWith('#') || word === '#') throw malformed(file, line, expectedMap(word));
      isNextDiscarded = word === '#_';
    }
  }
  // Report an unclosed map before an unclosed vector around it, because the map is closer to the damage.
  const unclosed = open[outerBrackets] ?? open[0];
  if (unclosed !== undefined) {
    const where = `to close the "${unclosed.bracket}" of this line`;
    const closer = closingBrackets.get(unclosed.bracket);
    throw malformed(
      file,
      unclosed.line,
      `expected "${closer}" ${where}, got the end of the file: the file is incomplete`,
    );
  }
  return forms;
}

/** Fast path of `ednMaps` for maps without tags and comments. Returns undefined for any other text. */
function findSimpleMaps(text: string): Form[] | undefined {
  const forms: Form[] = [];
  const closers: string[] = [];
  let [line, from, since] = [1, 0, 1];
  let outerBrackets = 0;
  for (let at = 0; at < text.length; at++) {
    const char = text.charAt(at);
    const closer = closingBrackets.get(char);
    if (char === '\n') line++;
    else if (char === '"') {
      for (at++; at < text.length && text.charAt(at) !== '"'; at++) {
        if (text.charAt(at) === '\\') at++;
        if (text.charAt(at) === '\n') line++;
      }
    } else if (char === '\\' || char === ';') return undefined;
    else if (closer !== undefined) {
      if (closers.length === outerBrackets) {
        if (char !== '{' && (outerBrackets > 0 || forms.length > 0)) return undefined;
        if (char === '{') [from, since] = [at, line];
        else outerBrackets = 1;
      }
      closers.push(closer);
    } else if (char === ']' || char === '}' || char === ')') {
      if (closers.pop() !== char) return undefined;
      if (closers.length < outerBrackets) return text.slice(at + 1).trim() === '' ? forms : undefined;
      if (closers.length === outerBrackets) forms.push({ text: text.slice(from, at + 1), line: since });
    } else if (closers.length === outerBrackets && !/[\s,]/.test(char)) return undefined;
  }
  return closers.length === 0 ? forms : undefined;
}

/** Returns the position after the first value of a text, or undefined if the value is incomplete. */
export function endOfValue(text: string): number | undefined {
  let open = 0;
  for (const match of text.matchAll(lexeme)) {
    const [whole, , string, closingQuote, opener, closer, word] = match;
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
 * Matches any EDN token: newline, white space, comment, string, character, bracket, or a sequence of other characters.
 */
const lexeme =
  /(\n)|[ \t\r,\f]+|;[^\n]*|("[^"\\]*(?:\\.[^"\\]*)*("?))|\\.[^\s,()[\]{}";\\]*|([([{])|([)\]}])|([^\s,()[\]{}";\\]+)/gs;

function* tokens(text: string, file: string): Generator<Token> {
  let line = 1;
  for (const match of text.matchAll(lexeme)) {
    const [whole, newline, string, closingQuote, opener, closer, word] = match;
    const at = match.index;
    const end = at + whole.length;
    if (newline !== undefined) line++;
    else if (opener !== undefined) yield { kind: 'open', at, end, line };
    else if (closer !== undefined) yield { kind: 'close', at, end, line };
    else if (word !== undefined) yield { kind: 'atom', at, end, line };
    else if (string !== undefined) {
      if (closingQuote === '') {
        throw malformed(
          file,
          line,
          'expected a closing quote for the string that starts here, got the end of the file',
        );
      }
      yield { kind: 'string', at, end, line };
      line += string.split('\n').length - 1;
    }
  }
}
