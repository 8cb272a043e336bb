/**
 * Turns the bytes of a file into text, piece by piece. chardet tells UTF-8, UTF-16 and Latin-1 apart, and `TextDecoder`
 * decodes. Bytes that do not fit the encoding are refused, because replacing them would make different values equal.
 */
import { isAscii } from 'node:buffer';
import { createRequire } from 'node:module';
import { TextDecoder } from 'node:util';
import { UserError } from '../../harness/core/errors.ts';

/** What chardet gets: the start of the file, or the bytes from the first one beyond ASCII. */
const SAMPLE_BYTES = 32;
/** chardet gives this confidence to an encoding for which nothing speaks. */
const NO_EVIDENCE = 10;
/** chardet would overrule this mark if a damaged byte follows it closely. */
const BYTE_ORDER_MARK = Buffer.from('\uFEFF');

/** `file` is its name in messages. */
export function textOf(bytes: Uint8Array, file: string): string {
  const decoder = new FileTextDecoder(file);
  return decoder.decode(bytes) + decoder.decode();
}

export class FileTextDecoder {
  readonly #file: string;
  /** Undefined while all bytes are ASCII, which UTF-8 and Latin-1 share. */
  #decoder: TextDecoder | undefined;
  #held = Buffer.alloc(0);
  #isAtStart = true;
  #line = 1;

  constructor(file: string) {
    this.#file = file;
  }

  /** Says what was assumed, if the bytes so far are neither UTF-8 nor UTF-16. */
  get warning(): string | undefined {
    if (this.#decoder === undefined || this.#decoder.encoding.startsWith('utf')) return undefined;
    return 'not UTF-8: read as Latin-1, so non-ASCII letters may look wrong in messages';
  }

  /** Returns the text that is certain so far, without a byte order mark. Call it without bytes at the end of the file. */
  decode(piece?: Uint8Array): string {
    const isLast = piece === undefined;
    const given = piece ?? new Uint8Array();
    if (this.#decoder !== undefined) return this.#decodeWith(this.#decoder, given, isLast);
    const bytes = Buffer.concat([this.#held, given]);
    const end = this.#asciiLength(bytes, isLast);
    const ascii = this.#counted(bytes.toString('latin1', 0, end));
    this.#held = bytes.subarray(end);
    this.#isAtStart &&= end === 0;
    if (this.#held.length < (isLast ? 1 : SAMPLE_BYTES)) return ascii;
    const encoding = encodingOf(this.#held.subarray(0, SAMPLE_BYTES), this.#isAtStart);
    this.#decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: !this.#isAtStart });
    return ascii + this.#decodeWith(this.#decoder, this.#held, false) + (isLast ? this.decode() : '');
  }

  /** The start of a file may look like ASCII and be UTF-16, whose zero bytes then show it. */
  #asciiLength(bytes: Buffer, isLast: boolean): number {
    const start = bytes.subarray(0, SAMPLE_BYTES);
    if (this.#isAtStart && (start.includes(0) || (start.length < SAMPLE_BYTES && !isLast))) return 0;
    return isAscii(bytes) ? bytes.length : bytes.findIndex((byte) => byte > 0x7f);
  }

  #decodeWith(decoder: TextDecoder, bytes: Uint8Array, isLast: boolean): string {
    try {
      return this.#counted(decoder.decode(bytes, { stream: !isLast }));
    } catch {
      // A killed writer can cut the last character. The readers then see a last line that was cut.
      if (isLast) return '\uFFFD';
      // The first three bytes may be the rest of a character of the last piece.
      const lossy = new TextDecoder(decoder.encoding).decode(bytes);
      this.#counted(lossy.slice(0, Math.max(0, lossy.indexOf('\uFFFD', 3))));
      const expected = `expected ${decoder.encoding.toUpperCase()} like the text before, got other bytes`;
      throw new UserError(`${this.#file}:${this.#line}: ${expected}: save the whole file as UTF-8`);
    }
  }

  #counted(text: string): string {
    for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) this.#line++;
    return text;
  }
}

/** Any bytes are Latin-1, and different ones stay different in it. */
function encodingOf(sample: Uint8Array, isAtStart: boolean): string {
  if (BYTE_ORDER_MARK.equals(sample.subarray(0, BYTE_ORDER_MARK.length))) return 'UTF-8';
  // Loaded here, because most files are ASCII.
  const { analyse } = createRequire(import.meta.url)('chardet') as typeof import('chardet');
  const possible = isAtStart ? ['UTF-8', 'UTF-16LE', 'UTF-16BE'] : ['UTF-8'];
  const found = analyse(sample).find(({ name, confidence }) => possible.includes(name) && confidence > NO_EVIDENCE);
  return found?.name ?? 'latin1';
}
