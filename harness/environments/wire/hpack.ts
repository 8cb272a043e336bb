/**
 * Decodes the header blocks of one direction of an HTTP/2 connection (RFC 7541). It uses the decoder and the table of
 * hpack.js directly, because the stream around them would queue a callback for each block.
 */
import { createRequire } from 'node:module';

interface Header {
  readonly name: string;
  readonly value: string;
}

interface Table {
  lookup(index: number): Header;
  add(name: string, value: string, nameSize: number, valueSize: number): void;
  updateSize(size: number): void;
}

interface Decoder {
  push(block: Buffer): void;
  isEmpty(): boolean;
  decodeBit(): number;
  decodeInt(): number;
  decodeStr(): Buffer | number[];
}

interface Library {
  readonly table: { create(options: { maxSize: number }): Table };
  readonly decoder: { create(): Decoder };
}

const require = createRequire(import.meta.url);
let library: Library | undefined;

const FIRST_TABLE_BYTES = 4_096;
/** The receiver checks that the sender keeps to its settings, so any size is taken. */
const MAX_TABLE_BYTES = 2 ** 30;

export class HpackReader {
  readonly #library: Library;
  readonly #table: Table;

  constructor() {
    library ??= require('hpack.js') as Library;
    this.#library = library;
    this.#table = library.table.create({ maxSize: MAX_TABLE_BYTES });
    this.#table.updateSize(FIRST_TABLE_BYTES);
  }

  /** Texts have one character for each byte. Undefined for a damaged block, after which the table must not be used. */
  read(block: Buffer): ReadonlyMap<string, string> | undefined {
    const headers = new Map<string, string>();
    try {
      // Most headers are one byte with their index, and most blocks need no decoder.
      let at = 0;
      for (let byte = block[at] ?? 0; byte >= 0x80 && byte < 0xff; byte = block[++at] ?? 0) {
        const { name, value } = this.#table.lookup(byte - 0x80);
        headers.set(name, value);
      }
      if (at === block.length) return headers;
      const decoder = this.#library.decoder.create();
      decoder.push(block.subarray(at));
      while (!decoder.isEmpty()) {
        const header = this.#next(decoder);
        if (header !== undefined) headers.set(header.name, header.value);
      }
      return headers;
    } catch {
      return undefined;
    }
  }

  /** The representations of section 6. */
  #next(decoder: Decoder): Header | undefined {
    if (decoder.decodeBit()) return this.#table.lookup(decoder.decodeInt());
    const isAdded = decoder.decodeBit();
    if (!isAdded && decoder.decodeBit()) return void this.#table.updateSize(decoder.decodeInt());
    // This bit only tells a proxy never to add the header.
    if (!isAdded) decoder.decodeBit();
    const text = (): string => Buffer.from(decoder.decodeStr()).toString('latin1');
    const index = decoder.decodeInt();
    const name = index === 0 ? text() : this.#table.lookup(index).name;
    const value = text();
    if (isAdded) this.#table.add(name, value, name.length, value.length);
    return { name, value };
  }
}
