/**
 * Reads JSON objects that stand one after another, on one line each or indented, from a text that comes in pieces.
 * `Field` gives typed access as Go decodes JSON: a missing or null field is 0, false or empty. A field of another type
 * is refused with its file, line and path.
 */
import { excerptOf } from '../../../harness/core/errors.ts';
import { parseJson } from '../../../harness/core/input.ts';
import type { Json } from '../../../harness/core/json.ts';
import { malformed } from '../decoded.ts';

/** A watch is one object, and holds all events of a run. */
const MOST_CHARACTERS = 256 * 2 ** 20;
const MOST_DEPTH = 64;

const [QUOTE, BACKSLASH, NEWLINE, OPEN, CLOSE, OPEN_LIST, CLOSE_LIST] = [...'"\\\n{}[]'].map((one) =>
  one.charCodeAt(0),
);

interface Source {
  readonly file: string;
  readonly line: number;
  readonly text: string;
}

/** The objects may also be in a list, as `jq --slurp` writes them. */
export async function* objectsOf(file: string, pieces: AsyncIterable<string>): AsyncGenerator<Field> {
  const splitter = new Splitter(file);
  for await (const piece of pieces) {
    for (const source of splitter.split(piece)) yield new Field(parsed(source), source, undefined, '');
  }
  splitter.end();
}

class Splitter {
  readonly #file: string;
  #line = 1;
  #depth = 0;
  #isInText = false;
  #isEscaped = false;
  /** The object that has begun. */
  #open = { line: 1, text: '' };

  constructor(file: string) {
    this.#file = file;
  }

  split(piece: string): readonly Source[] {
    const sources: Source[] = [];
    let start = 0;
    for (let at = 0; at < piece.length; at++) {
      const code = piece.charCodeAt(at);
      if (code === NEWLINE) {
        if (this.#isInText) throw this.#refusal('a text has no closing quote');
        this.#line++;
      } else if (this.#isInText) {
        this.#isInText = this.#isEscaped || code !== QUOTE;
        this.#isEscaped = !this.#isEscaped && code === BACKSLASH;
      } else if (this.#depth === 0) {
        if (code === OPEN) [start, this.#depth, this.#open] = [at, 1, { line: this.#line, text: '' }];
        else if (!/[\s,[\]]/.test(piece.charAt(at))) {
          throw this.#refusal(`expected a JSON object, got ${excerptOf(piece.slice(at, at + 80).split('\n', 1)[0])}`);
        }
      } else if (code === QUOTE) this.#isInText = true;
      else if (code === OPEN || code === OPEN_LIST) {
        if (++this.#depth > MOST_DEPTH) throw this.#refusal(`nested too deeply: the limit is ${MOST_DEPTH} levels`);
      } else if ((code === CLOSE || code === CLOSE_LIST) && --this.#depth === 0) {
        sources.push({ file: this.#file, line: this.#open.line, text: this.#open.text + piece.slice(start, at + 1) });
      }
    }
    if (this.#depth > 0) this.#open.text += piece.slice(start);
    if (this.#open.text.length > MOST_CHARACTERS) {
      throw malformed(
        this.#file,
        this.#open.line,
        `this object is too large: the limit is ${MOST_CHARACTERS / 2 ** 20} MiB`,
      );
    }
    return sources;
  }

  /** A lost answer would look like a fault of the store, so a file that is cut off is not judged. */
  end(): void {
    if (this.#depth === 0) return;
    throw malformed(this.#file, this.#open.line, 'this object has no end: the file is cut off, so copy it again');
  }

  #refusal(problem: string): Error {
    return malformed(this.#file, this.#line, problem);
  }
}

function parsed({ file, line, text }: Source): Json {
  try {
    return parseJson(text);
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const before = text.slice(0, Number(/position (\d+)/.exec(reason)?.[1] ?? 0));
    const problem = reason.replace(/(?: in JSON)? at position .*|, (?:\.\.\.)?".*/s, '');
    throw malformed(file, line + linesIn(before), `this is not JSON: ${problem}`);
  }
}

const linesIn = (text: string): number => text.split('\n').length - 1;

export class Field {
  readonly #value: Json | undefined;
  readonly #source: Source;
  readonly #parent: Field | undefined;
  readonly #name: string | number;

  constructor(value: Json | undefined, source: Source, parent: Field | undefined, name: string | number) {
    this.#value = value ?? undefined;
    this.#source = source;
    this.#parent = parent;
    this.#name = name;
  }

  get isPresent(): boolean {
    return this.#value !== undefined;
  }

  /** The line on which the whole object begins. */
  get line(): number {
    return this.#source.line;
  }

  get(name: string): Field {
    const value = this.#value ?? {};
    if (typeof value !== 'object' || Array.isArray(value)) throw this.refusal('an object');
    return new Field(Reflect.get(value, name), this.#source, this, name);
  }

  list(): readonly Field[] {
    const value = this.#value ?? [];
    if (!Array.isArray(value)) throw this.refusal('a list');
    return value.map((element, index) => new Field(element, this.#source, this, index));
  }

  text(): string {
    const value = this.#value ?? '';
    if (typeof value !== 'string') throw this.refusal('a text');
    return value;
  }

  isTrue(): boolean {
    const value = this.#value ?? false;
    if (typeof value !== 'boolean') throw this.refusal('true or false');
    return value;
  }

  whole(least = 0): number {
    const value = this.#value ?? 0;
    if (typeof value === 'number' && Number.isSafeInteger(value) && value >= least) return value;
    throw this.refusal(`a whole number from ${least} to 2^53`);
  }

  /** A whole number of 64 bits. It is a text if a number would lose digits. */
  id(): number | string {
    const value = this.#value ?? 0;
    if (typeof value === 'bigint') return String(value);
    if (typeof value !== 'number' || !Number.isSafeInteger(value)) throw this.refusal('a whole number');
    return value;
  }

  oneOf<T extends string>(words: readonly T[]): T {
    const word = words.find((one) => one === this.#value);
    if (word === undefined) throw this.refusal(`one of ${words.map((one) => JSON.stringify(one)).join(', ')}`);
    return word;
  }

  refusal(expected: string): Error {
    const path = this.#path();
    const name = path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`)).join('');
    const got = this.isPresent ? `got ${excerptOf(this.#value)}` : 'but it is missing';
    const { file, line, text } = this.#source;
    return malformed(
      file,
      line + linesIn(text.slice(0, offsetOf(path, text))),
      `${name.slice(1)}: expected ${expected}, ${got}`,
    );
  }

  #path(): readonly (string | number)[] {
    return this.#parent === undefined ? [] : [...this.#parent.#path(), this.#name];
  }
}

/** Where a field begins in a text of JSON. For a missing field: where the nearest object around it begins. */
function offsetOf(path: readonly (string | number)[], text: string): number {
  const here: (string | number)[] = [];
  let best = { depth: 0, offset: 0 };
  for (const { 0: token, 1: name, index } of text.matchAll(
    /("(?:[^"\\]|\\.)*")\s*:|"(?:[^"\\]|\\.)*"|[{}[\],]|[^\s{}[\],]+/g,
  )) {
    const last = here.at(-1);
    if (token === '}' || token === ']') here.pop();
    else if (name !== undefined) here[here.length - 1] = JSON.parse(name);
    else if (token === ',') here[here.length - 1] = typeof last === 'number' ? last + 1 : '';
    else {
      if (here.length > best.depth && here.every((step, at) => step === path[at]))
        best = { depth: here.length, offset: index };
      if (token === '{' || token === '[') here.push(token === '[' ? 0 : '');
    }
  }
  return best.offset;
}
