/**
 * Turns the bytes of a file into text, piece by piece. Recognises UTF-8, UTF-16 and Latin-1, and removes a byte order
 * mark. The text does not depend on where the pieces end.
 */
import { isAscii, isUtf8 } from 'node:buffer';
import { TextDecoder } from 'node:util';

/** The number of bytes that `utf16Of` needs. */
const MARK_BYTES = 4;

/** Matches one character of UTF-8 beyond ASCII, or else one byte beyond ASCII, in bytes that were read as Latin-1. */
const BEYOND_ASCII =
  /[\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f])[\x80-\xbf]|(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2}|[\x80-\xff]/g;

export class FileTextDecoder {
  /** `ascii` until the first other character decides. `damaged` is UTF-8 with bytes that are not. */
  #encoding: 'ascii' | 'utf8' | 'damaged' | 'latin1' | TextDecoder | undefined;
  #rest: Buffer = Buffer.alloc(0);
  #isFirst = true;

  /** Says what was assumed, if the bytes so far are neither UTF-8 nor UTF-16. */
  get warning(): string | undefined {
    if (this.#encoding === 'damaged') return 'some bytes are not UTF-8, so their letters may look wrong in messages';
    if (this.#encoding !== 'latin1') return undefined;
    return 'not UTF-8: read as Latin-1, so non-ASCII letters may look wrong in messages';
  }

  /** Returns the text of all characters that are complete. Call it without bytes at the end of the file. */
  decode(piece?: Uint8Array): string {
    const text = this.#decode(piece);
    if (!this.#isFirst || text === '') return text;
    this.#isFirst = false;
    return text.startsWith('\uFEFF') ? text.slice(1) : text;
  }

  #decode(piece: Uint8Array | undefined): string {
    const isLast = piece === undefined;
    let bytes = this.#rest;
    if (piece !== undefined) {
      bytes =
        bytes.length > 0 ? Buffer.concat([bytes, piece]) : Buffer.from(piece.buffer, piece.byteOffset, piece.length);
    }
    if (this.#encoding === undefined) {
      this.#rest = bytes;
      if (bytes.length < MARK_BYTES && !isLast) return '';
      const utf16 = utf16Of(bytes);
      this.#encoding = utf16 === undefined ? 'ascii' : new TextDecoder(utf16, { ignoreBOM: true });
    }
    const end = isLast || this.#encoding instanceof TextDecoder ? bytes.length : endOfCharacters(bytes);
    this.#rest = Buffer.from(bytes.subarray(end));
    if (this.#encoding instanceof TextDecoder) return this.#encoding.decode(bytes, { stream: !isLast });
    return this.#decodeBytes(bytes.subarray(0, end));
  }

  #decodeBytes(bytes: Buffer): string {
    if (this.#encoding === 'latin1' || isAscii(bytes)) return bytes.toString('latin1');
    if (isUtf8(bytes)) {
      if (this.#encoding === 'ascii') this.#encoding = 'utf8';
      return bytes.toString('utf8');
    }
    const letters = bytes.toString('latin1');
    const isLatin1 = this.#encoding === 'ascii' && letters.match(BEYOND_ASCII)?.[0].length === 1;
    this.#encoding = isLatin1 ? 'latin1' : 'damaged';
    if (isLatin1) return letters;
    // Each stray byte becomes its own lone surrogate, which UTF-8 cannot express. So different values stay different.
    return letters.replace(BEYOND_ASCII, (one) =>
      one.length > 1 ? Buffer.from(one, 'latin1').toString('utf8') : String.fromCharCode(0xdc00 + one.charCodeAt(0)),
    );
  }
}

/** The position of a character of UTF-8 that the end of the bytes cuts off, or else their length. */
function endOfCharacters(bytes: Buffer): number {
  for (let back = 1; back <= 3 && back <= bytes.length; back++) {
    const byte = bytes.readUInt8(bytes.length - back);
    if (byte < 0x80) break;
    // The leading ones of a first byte count the bytes of its character.
    if (byte >= 0xc0) return Math.clz32(~byte << 24) > back ? bytes.length - back : bytes.length;
  }
  return bytes.length;
}

/** Detects UTF-16 by its byte order mark, or by the zero byte that every ASCII character has. */
export function utf16Of(bytes: Uint8Array): 'utf-16le' | 'utf-16be' | undefined {
  const [first, second, third, fourth] = bytes;
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0 && third !== 0 && fourth === 0)) {
    return 'utf-16le';
  }
  const isBig = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0 && third === 0 && fourth !== 0);
  return isBig ? 'utf-16be' : undefined;
}
