/**
 * Finds the maps of a history in pieces of EDN text: one vector or list of maps, or a sequence of maps, each with an
 * optional record tag. Also finds the objects in JSON text, because JSON has the same brackets and strings. Unlike the
 * EDN library, it reports the line of each map and of unclosed brackets.
 */
import { excerptOf, type UserError } from '../../harness/core/errors.ts';
import { malformed } from './decoded.ts';
import { EventFields, type Form, fieldsOf } from './edn.ts';
import { EdnReader, endOfLine, isInWord } from './edn-reader.ts';
import { HeldText, MAX_DEPTH, tooDeep } from './pieces.ts';

interface MapOptions {
  readonly file: string;
  /** Describes the expected map in error messages. */
  readonly example?: string;
  /** The number of the first line. Default: 1. */
  readonly line?: number;
  onMap(form: Form): void;
  /** If set, gets the maps that the fast parser can read, and `onMap` gets only the others. */
  readonly onFields?: (fields: EventFields, line: number) => void;
}

interface Bracket {
  readonly bracket: string;
  readonly line: number;
}

const MAP = 'a map like {:process 0, :type :invoke, :f :read, :value nil}';
const closerOf = (bracket: string): string => (bracket === '(' ? ')' : bracket === '[' ? ']' : '}');
/** The number of characters that an error message quotes after an unexpected bracket. */
const QUOTED = 40;
/** Returned instead of a position if the text ends too early. */
const INCOMPLETE = -1;
/** The characters that matter for the brackets of a map. */
const IS_STRUCTURE = Uint8Array.from({ length: 128 }, (_, code) =>
  Number('"\n;\\()[]{}'.includes(String.fromCharCode(code))),
);

export function ednMaps(file: string, onFields: (fields: EventFields, line: number) => void): MapFinder {
  return new MapFinder({ file, onFields, onMap: (form) => onFields(fieldsOf(form, file), form.line) });
}

export class MapFinder {
  readonly #options: MapOptions;
  readonly #reader = new EdnReader();
  readonly #held: HeldText;
  /** An incomplete map is tried again when its text has doubled, so that a long one takes linear time. */
  #retryAt = 0;
  #line: number;
  /** The line that `#endOfMap` has reached. */
  #innerLine = 0;
  /** The vector or list around all maps. */
  #outer: Bracket | undefined;
  #hasMaps = false;
  #isEnded = false;
  #isNextDiscarded = false;

  constructor(options: MapOptions) {
    this.#options = options;
    this.#line = options.line ?? 1;
    this.#held = new HeldText((limit) => this.#error(`expected an event of at most ${limit}, got more`));
  }

  push(piece: string): void {
    this.#held.add(piece);
    if (this.#held.length >= this.#retryAt) this.#scan(false);
  }

  end(): void {
    this.#scan(true);
    if (this.#outer !== undefined && !this.#isEnded) throw this.#unclosed(this.#outer);
  }

  #scan(isLast: boolean): void {
    const text = this.#held.take();
    let at = 0;
    while (at < text.length) {
      const end = this.#item(text, at, isLast);
      if (end === INCOMPLETE) break;
      at = end;
    }
    this.#held.add(text.slice(at));
    this.#retryAt = 2 * this.#held.length;
  }

  /** Reads one map, or one token between maps. Returns the position after it. */
  #item(text: string, at: number, isLast: boolean): number {
    const char = text.charAt(at);
    if (char === '\n') this.#line++;
    else if (char === '{' || char === '[' || char === '(') {
      if (this.#isEnded) throw this.#error('expected the end of the file after the history, got more text');
      if (char === '{') return this.#map(text, at, isLast);
      if (this.#outer !== undefined || this.#hasMaps) {
        if (!isLast && at + QUOTED > text.length) return INCOMPLETE;
        throw this.#notAMap(text.slice(at, at + QUOTED));
      }
      this.#outer = { bracket: char, line: this.#line };
    } else if (char === '}' || char === ']' || char === ')') {
      if (this.#outer === undefined || this.#isEnded) throw this.#notAMap(char);
      this.#close(this.#outer, char, this.#line);
      this.#isEnded = true;
    } else if (char !== ' ' && !/[\s,]/.test(char)) return this.#token(text, at, isLast);
    return at + 1;
  }

  #token(text: string, at: number, isLast: boolean): number {
    const char = text.charAt(at);
    let end = at + 1;
    this.#innerLine = this.#line;
    if (char === ';') end = endOfLine(text, at);
    else if (char === '"') end = this.#endOfString(text, at, isLast);
    else while (end < text.length && isInWord(text.charCodeAt(end))) end++;
    if (end === INCOMPLETE || (end === text.length && !isLast)) return INCOMPLETE;
    if (char === ';') return end;
    // Ignore a tag before a map or before the whole history. A "#" alone would start a set.
    const word = text.slice(at, end);
    if (char !== '#' || word === '#') throw this.#notAMap(word);
    this.#isNextDiscarded ||= word.startsWith('#_');
    return end;
  }

  #map(text: string, from: number, isLast: boolean): number {
    const { onFields, onMap } = this.#options;
    const line = this.#line;
    if (onFields !== undefined && !this.#isNextDiscarded) {
      const fields = new EventFields();
      if (this.#reader.mapAt(text, from, fields)) {
        onFields(fields, line);
        this.#hasMaps = true;
        this.#line += this.#reader.newlines;
        return this.#reader.at;
      }
    }
    const end = this.#endOfMap(text, from, isLast);
    if (end === INCOMPLETE) return end;
    this.#line = this.#innerLine;
    if (!this.#isNextDiscarded) onMap({ text: text.slice(from, end), line });
    this.#hasMaps ||= !this.#isNextDiscarded;
    this.#isNextDiscarded = false;
    return end;
  }

  /** Checks the brackets of a map, and counts its lines. */
  #endOfMap(text: string, from: number, isLast: boolean): number {
    const open: Bracket[] = [];
    this.#innerLine = this.#line;
    for (let at = from; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code >= 128 || IS_STRUCTURE[code] === 0) continue;
      const char = text.charAt(at);
      if (char === '"') {
        at = this.#endOfString(text, at, isLast) - 1;
        if (at < 0) return INCOMPLETE;
      } else if (char === '\n') this.#innerLine++;
      else if (char === ';') at = endOfLine(text, at) - 1;
      else if (char === '\\') at += text.charAt(at + 1) === '\n' ? 0 : 1;
      else if (char === '{' || char === '[' || char === '(') {
        const line = this.#innerLine;
        if (open.push({ bracket: char, line }) > MAX_DEPTH) throw tooDeep(this.#options.file, line);
      } else {
        this.#close(open.pop() as Bracket, char, this.#innerLine);
        if (open.length === 0) return at + 1;
      }
    }
    // Report an unclosed map before an unclosed vector around it, because the map is closer to the damage.
    if (isLast) throw this.#unclosed({ bracket: '{', line: this.#line });
    return INCOMPLETE;
  }

  #endOfString(text: string, from: number, isLast: boolean): number {
    const line = this.#innerLine;
    let isEscaped = false;
    for (let at = from + 1; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === 34 && !isEscaped) return at + 1;
      if (code === 10) this.#innerLine++;
      isEscaped = code === 92 && !isEscaped;
    }
    if (!isLast) return INCOMPLETE;
    throw this.#error('expected a closing quote for the string that starts here, got the end of the file', line);
  }

  #close(opened: Bracket, got: string, line: number): void {
    const expected = closerOf(opened.bracket);
    if (got === expected) return;
    throw this.#error(
      `expected "${expected}" to close the "${opened.bracket}" of line ${opened.line}, got "${got}"`,
      line,
    );
  }

  #unclosed({ bracket, line }: Bracket): UserError {
    const expected = `"${closerOf(bracket)}" to close the "${bracket}" of this line`;
    return this.#error(`expected ${expected}, got the end of the file: the file is incomplete`, line);
  }

  #notAMap(got: string): UserError {
    return this.#error(`expected ${this.#options.example ?? MAP}, got ${excerptOf(got)}`);
  }

  #error(problem: string, line = this.#line): UserError {
    return malformed(this.#options.file, line, problem);
  }
}
