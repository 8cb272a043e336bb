/**
 * What decoders share to read a text in pieces, so that a large file is never in memory as a whole: their interface,
 * the splitting into lines, and the limits of size and nesting.
 */
import type { UserError } from '../../harness/core/errors.ts';
import { type Decoded, malformed } from './decoded.ts';

/** A piece may end anywhere, and lines end with a line feed. The result must not depend on where the pieces end. */
export interface PieceDecoder {
  push(piece: string): void;
  end(): Decoded;
}

/** Gets the text of one file in pieces. */
export interface TextSink {
  push(piece: string): void;
  end(): void;
}

/** Makes one history of files that arrive one after the other. */
export interface FilesDecoder {
  open(file: string): TextSink;
  /** `model` is one that is known to fit all events. */
  end(): Decoded & { readonly model?: string | undefined };
}

export function decodeText(decoder: PieceDecoder, text: string): Decoded {
  decoder.push(new LineEnds().convert(text, true));
  return decoder.end();
}

/** Converts all line ends to line feeds: CR LF, a lone CR, and the CR CR LF of a file that was converted twice. */
export class LineEnds {
  #returns = '';

  convert(piece: string, isLast: boolean): string {
    const text = this.#returns + piece;
    if (!text.includes('\r')) return text;
    this.#returns = isLast ? '' : (/\r{1,2}$/.exec(text.slice(-2))?.[0] ?? '');
    return text.slice(0, text.length - this.#returns.length).replace(/\r\r\n|\r\n?/g, '\n');
  }
}

/** The limit for one line or event, and for a file in a format that is read as a whole. It is V8's longest string. */
const MAX_CHARACTERS = 512 * 2 ** 20 - 24;

/** Text that waits for more pieces. */
export class HeldText {
  readonly #tooLong: (limit: string) => UserError;
  #pieces: string[] = [];
  length = 0;

  constructor(tooLong: (limit: string) => UserError) {
    this.#tooLong = tooLong;
  }

  add(piece: string): void {
    if (piece === '') return;
    this.length += piece.length;
    if (this.length > MAX_CHARACTERS) throw this.#tooLong('512 MiB');
    this.#pieces.push(piece);
  }

  get pieces(): readonly string[] {
    return this.#pieces;
  }

  takePieces(): readonly string[] {
    const pieces = this.#pieces;
    this.#pieces = [];
    this.length = 0;
    return pieces;
  }

  take(): string {
    return this.takePieces().join('');
  }
}

/** Gets a line as the range of a longer text, without its line feed. Characters are read faster there than in a slice. */
type OnLine = (text: string, from: number, to: number, line: number) => void;

export class Lines {
  readonly #onLine: OnLine;
  readonly #held: HeldText;
  #line = 1;

  constructor(file: string, onLine: OnLine) {
    this.#onLine = onLine;
    this.#held = new HeldText((limit) => malformed(file, this.#line, `expected a line of at most ${limit}, got more`));
  }

  push(piece: string): void {
    let from = 0;
    for (let to = piece.indexOf('\n'); to !== -1; to = piece.indexOf('\n', from)) {
      if (this.#held.length === 0) this.#onLine(piece, from, to, this.#line++);
      else {
        this.#held.add(piece.slice(from, to));
        const text = this.#held.take();
        this.#onLine(text, 0, text.length, this.#line++);
      }
      from = to + 1;
    }
    this.#held.add(piece.slice(from));
  }

  /** Returns the text after the last line feed. */
  end(): { readonly text: string; readonly line: number } {
    return { text: this.#held.take(), line: this.#line };
  }
}

export const incompleteLine = (file: string, line: number): string =>
  `${file}:${line}: ignored the incomplete last line (the run was interrupted while writing it)`;

/** Comparing and printing values is recursive, and would overflow the stack at a few thousand levels. */
export const MAX_DEPTH = 500;

export const tooDeep = (file: string, line: number): UserError =>
  malformed(file, line, `nested more than ${MAX_DEPTH} levels deep: reduce the nesting`);

/** Whether a parsed value has more than `levels` levels. */
export function isTooDeep(value: unknown, levels = MAX_DEPTH): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const parts = value instanceof Map ? [...value.keys(), ...value.values()] : Object.values(value);
  return levels === 0 || parts.some((part) => isTooDeep(part, levels - 1));
}
