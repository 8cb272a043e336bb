/**
 * Parses the usual values of EDN many times faster than the library, because long histories have millions of them.
 * Gives up on rare or invalid input such as tags and characters; the library handles these.
 *
 * In micro-operations such as `[[:r :x 1] [:append "x" :a]]`, keys and values keep their EDN text: `:x` is a keyword
 * and "x" is a string.
 */
import { isEdnText } from '../vocabularies.ts';
import { MAX_DEPTH } from './pieces.ts';

/** Receives the entries of a map. */
interface Entries {
  set(key: unknown, value: unknown): unknown;
}

/** Matches the start of a vector of micro-operations. */
const microOps = /[[(][\s,]*[[(][\s,]*:(?:r|w|read|write|append)[\s,]/y;
const number = /^[-+]?(?:\d+(N?)|\d+\.\d+(?:[eE][-+]?\d+)?)$/;

const [NEWLINE, SPACE, QUOTE, HASH, COMMA, ZERO, COLON, SEMICOLON, BACKSLASH] = [10, 32, 34, 35, 44, 48, 58, 59, 92];
const [OPEN_LIST, CLOSE_LIST, OPEN_VECTOR, CLOSE_VECTOR, OPEN_MAP, CLOSE_MAP] = [40, 41, 91, 93, 123, 125];
const ASCII_IN_WORD = Uint8Array.from({ length: 128 }, (_, code) =>
  Number(/[^\s,()[\]{}";\\]/.test(String.fromCharCode(code))),
);

const isSpace = (code: number): boolean => /\s/.test(String.fromCharCode(code));
export const isInWord = (code: number): boolean => (code < 128 ? ASCII_IN_WORD[code] === 1 : !isSpace(code));

/** Made once, because capturing a stack costs more than parsing an event. */
const UNSUPPORTED = new Error('unsupported EDN');
/** A power of two. */
const RECENT_WORDS = 1_024;
const MAX_WORDS = 10_000;

export class EdnReader {
  /** The position after the last value that was read. */
  at = 0;
  /** The line feeds within the last value. */
  newlines = 0;
  #text = '';
  #depth = 0;
  /** Number of open brackets inside a vector of micro-operations; 0 elsewhere. */
  #microDepth = 0;
  /** Recent words by a hash of their beginning. A history repeats a few keywords, which then need no new string. */
  readonly #recent: string[] = new Array<string>(RECENT_WORDS).fill('');
  readonly #words = new Map<string, string>();
  /** The elements of all open vectors. Each vector is copied out, so that it has no spare room. */
  readonly #elements: unknown[] = [null];
  #top = 0;

  /** Reads a text that is one value. Returns undefined if it gives up. */
  whole(text: string): unknown {
    this.#begin(text, 0);
    try {
      const value = this.#value(false);
      return this.#next() === -1 ? value : undefined;
    } catch (error) {
      if (error === UNSUPPORTED) return undefined;
      throw error;
    }
  }

  /** Reads the map that begins at `at`. Returns false if it gives up, also if the text ends within the map. */
  mapAt(text: string, at: number, entries: Entries): boolean {
    this.#begin(text, at);
    try {
      this.#entries(entries);
      return true;
    } catch (error) {
      if (error === UNSUPPORTED) return false;
      throw error;
    }
  }

  #begin(text: string, at: number): void {
    this.#text = text;
    this.at = at;
    this.newlines = this.#depth = this.#microDepth = this.#top = 0;
  }

  /** `isName`: whether the value is the function of a micro-operation, such as `:r`. */
  #value(isName: boolean): unknown {
    const first = this.#next();
    if (first === COLON) return this.#word(this.#microDepth === 0 || isName ? this.at + 1 : this.at);
    if (first >= ZERO && first <= ZERO + 9) return this.#number();
    if (first === OPEN_VECTOR) return this.#vector(CLOSE_VECTOR);
    if (first === OPEN_LIST) return this.#vector(CLOSE_LIST);
    if (first === QUOTE) return this.#string();
    if (first === OPEN_MAP) return this.#entries(new Map());
    if (first !== HASH) return this.#literal(first);
    if (this.#text.charCodeAt(++this.at) !== OPEN_MAP) throw UNSUPPORTED;
    return sortSet(this.#vector(CLOSE_MAP));
  }

  /** Skips white space and comments. Returns the code of the next character, or -1 at the end. */
  #next(): number {
    const text = this.#text;
    for (let { at } = this; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === SPACE || code === COMMA) continue;
      if (code === NEWLINE) this.newlines++;
      else if (code === SEMICOLON) at = endOfLine(text, at) - 1;
      else if ((code > SPACE && code < 128) || !isSpace(code)) {
        this.at = at;
        return code;
      }
    }
    this.at = text.length;
    return -1;
  }

  #word(from: number): string {
    const text = this.#text;
    // The first three characters usually tell the keywords of a history apart.
    const slot =
      from + 2 < text.length
        ? (text.charCodeAt(from) * 961 + text.charCodeAt(from + 1) * 31 + text.charCodeAt(from + 2)) &
          (RECENT_WORDS - 1)
        : 0;
    const recent = this.#recent[slot] ?? '';
    const end = from + recent.length;
    if (end < text.length && !isInWord(text.charCodeAt(end))) {
      let at = from;
      while (at < end && recent.charCodeAt(at - from) === text.charCodeAt(at)) at++;
      this.at = at;
      if (at === end) return recent;
    }
    const word = this.#otherWord(from);
    this.#recent[slot] = word;
    return word;
  }

  #otherWord(from: number): string {
    this.at = from;
    while (this.at < this.#text.length && isInWord(this.#text.charCodeAt(this.at))) this.at++;
    const text = this.#text.slice(from, this.at);
    const known = this.#words.get(text);
    if (known !== undefined) return known;
    if (this.#words.size === MAX_WORDS) return detached(text);
    // The name of a property is unique in V8, so comparing it compares addresses.
    const [word = ''] = Object.keys({ [text]: null });
    this.#words.set(word, word);
    return word;
  }

  /** Fast path for whole numbers of up to 15 digits, the most frequent values. */
  #number(): unknown {
    const text = this.#text;
    const from = this.at;
    let value = 0;
    let at = from;
    for (; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code >= ZERO && code <= ZERO + 9) value = 10 * value + (code - ZERO);
      else if (isInWord(code)) return this.#otherNumber();
      else break;
    }
    if (at - from > 15) return this.#otherNumber();
    this.at = at;
    // V8 stores a small integer without a box only if it was computed as one.
    return value < 2 ** 31 ? value | 0 : value;
  }

  #literal(first: number): unknown {
    if (first < ZERO) return this.#otherNumber();
    const word = this.#word(this.at);
    if (word === 'nil') return null;
    if (word === 'true' || word === 'false') return word === 'true';
    throw UNSUPPORTED;
  }

  #otherNumber(): number | bigint {
    const from = this.at;
    while (this.at < this.#text.length && isInWord(this.#text.charCodeAt(this.at))) this.at++;
    const text = this.#text.slice(from, this.at);
    const digits = number.exec(text);
    if (digits === null) throw UNSUPPORTED;
    const value = Number(digits[1] === 'N' ? text.slice(0, -1) : text);
    if (!Number.isInteger(value) || Number.isSafeInteger(value)) return value;
    if (digits[1] === undefined) throw UNSUPPORTED;
    return BigInt(text.replace(/^\+|N$/g, ''));
  }

  #vector(closer: number): unknown[] {
    if (++this.#depth > MAX_DEPTH) throw UNSUPPORTED;
    const opening = this.at++;
    let next = this.#next();
    const isNested = next === OPEN_VECTOR || next === OPEN_LIST;
    const isInside = this.#microDepth > 0 || (isNested && this.#beginsMicroOps(opening));
    if (isInside) this.#microDepth++;
    const elements = this.#elements;
    const first = this.#top;
    for (; next !== closer; next = this.#next()) {
      const element = this.#value(this.#microDepth === 2 && this.#top === first);
      elements[this.#top++] = element;
    }
    const values = this.#top === first + 2 ? [elements[first], elements[first + 1]] : elements.slice(first, this.#top);
    this.#top = first;
    this.at++;
    this.#depth--;
    if (isInside) this.#microDepth--;
    return values;
  }

  #beginsMicroOps(at: number): boolean {
    microOps.lastIndex = at;
    return microOps.test(this.#text);
  }

  #entries(entries: Entries): Entries {
    if (++this.#depth > MAX_DEPTH) throw UNSUPPORTED;
    this.at++;
    while (this.#next() !== CLOSE_MAP) entries.set(this.#value(false), this.#value(false));
    this.at++;
    this.#depth--;
    return entries;
  }

  #string(): string {
    const text = this.#text;
    let isPlain = true;
    let at = this.at + 1;
    for (; at < text.length && text.charCodeAt(at) !== QUOTE; at++) {
      const code = text.charCodeAt(at);
      if (code === BACKSLASH || code === NEWLINE) isPlain = false;
      if (code === NEWLINE) this.newlines++;
      if (code === BACKSLASH && text.charCodeAt(++at) === NEWLINE) throw UNSUPPORTED;
    }
    if (at >= text.length) throw UNSUPPORTED;
    const value = isPlain ? detached(text.slice(this.at + 1, at)) : unescaped(text.slice(this.at, at + 1));
    this.at = at + 1;
    return this.#microDepth > 0 && isEdnText(value) ? JSON.stringify(value) : value;
  }
}

/** Gives equal sets the same order, because they become vectors. */
export function sortSet(elements: unknown[]): unknown[] {
  if (elements.every((element) => typeof element === 'number')) return elements.sort((a, b) => a - b);
  const named = elements.map((element) => ({ element, text: sortText(element) }));
  return named.sort((a, b) => Number(a.text > b.text) - Number(a.text < b.text)).map(({ element }) => element);
}

function sortText(value: unknown): string {
  if (typeof value !== 'object' || value === null)
    return typeof value === 'string' ? JSON.stringify(value) : `${value}`;
  if (value instanceof Map) return `{${[...value].map(sortText).sort()}}`;
  return value instanceof Date ? `${value.getTime()}` : `[${Object.values(value).map(sortText)}]`;
}

/** Copies a part of a text. In V8, a part of 13 or more characters keeps the whole text in memory. */
const detached = (part: string): string => (part.length < 13 ? part : [part.slice(0, 1), part.slice(1)].join(''));

function unescaped(quoted: string): string {
  try {
    return JSON.parse(quoted.replaceAll('\n', '\\n')) as string;
  } catch {
    throw UNSUPPORTED;
  }
}

export function endOfLine(text: string, at: number): number {
  const end = text.indexOf('\n', at);
  return end === -1 ? text.length : end;
}
