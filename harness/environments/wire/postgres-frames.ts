/**
 * Divides the bytes of PostgreSQL's protocol (version 3) into messages, and reads their fields. It does not know which
 * answer belongs to which statement. The package pg-protocol reads only the side of the server, and no binary values.
 */

export interface Frame {
  /** One letter. Empty for the messages that begin a connection. */
  readonly type: string;
  readonly body: Buffer;
  /** The offsets of its first byte, and of the byte after its last one. */
  readonly start: number;
  readonly end: number;
}

const MAJOR_VERSION = 3;
/** In place of a version: a request to cancel a statement, or to encrypt the connection. */
const SPECIAL = 1234;
const MAX_STARTUP_SIZE = 10_000;

export const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** Whether a client begins a connection at this offset. */
export function isStartup(bytes: Buffer, start = 0): boolean {
  if (bytes.length < start + 8) return false;
  const [size, version] = [bytes.readUInt32BE(start), bytes.readUInt16BE(start + 4)];
  return size >= 8 && size <= MAX_STARTUP_SIZE && (version === MAJOR_VERSION || version === SPECIAL);
}

/** The complete messages from this offset on. */
export function framesOf(bytes: Buffer, from = 0): readonly Frame[] {
  const frames: Frame[] = [];
  for (let start = from; start + 5 <= bytes.length;) {
    const head = isStartup(bytes, start) ? start : start + 1;
    const end = head + bytes.readUInt32BE(head);
    if (end < head + 4 || end > bytes.length) break;
    frames.push({ type: bytes.toString('latin1', start, head), body: bytes.subarray(head + 4, end), start, end });
    start = end;
  }
  return frames;
}

export function messageOf(type: string, ...parts: readonly (Buffer | string)[]): Buffer {
  const bytes = Buffer.concat([`${type}size`, ...parts].map((part) => Buffer.from(part)));
  bytes.writeUInt32BE(bytes.length - 1, 1);
  return bytes;
}

/** A parameter as it was sent. `type` is its number in pg_type, or undefined if the server infers it. */
export interface BoundValue {
  readonly bytes: Buffer | null;
  readonly isBinary: boolean;
  readonly type: number | undefined;
}

/** Reads the fields of a message one after the other. Throws a RangeError if the message is too short. */
export class Fields {
  readonly #body: Buffer;
  #at = 0;

  constructor({ body }: Pick<Frame, 'body'>) {
    this.#body = body;
  }

  bytes(size: number): Buffer {
    if (size < 0 || this.#at + size > this.#body.length) throw new RangeError('the message is too short');
    this.#at += size;
    return this.#body.subarray(this.#at - size, this.#at);
  }

  int16(): number {
    return this.bytes(2).readUInt16BE();
  }

  int32(): number {
    return this.bytes(4).readInt32BE();
  }

  text(): string {
    const text = this.bytes(this.#body.indexOf(0, this.#at) - this.#at).toString();
    this.#at++;
    return text;
  }

  /** A parameter or a column. */
  value(): Buffer | null {
    const size = this.int32();
    return size === -1 ? null : this.bytes(size);
  }

  /** For each parameter or column of a Bind, whether it is binary. */
  formats(): (at: number) => boolean {
    const codes = this.list(() => this.int16());
    return (at) => codes[codes.length === 1 ? 0 : at] === 1;
  }

  /** Of a Bind, after its two names. */
  parameters(types: readonly number[]): readonly BoundValue[] {
    const isBinary = this.formats();
    return this.list(() => this.value()).map((bytes, at) => ({
      bytes,
      isBinary: isBinary(at),
      type: types[at] || undefined,
    }));
  }

  list<T>(read: () => T): readonly T[] {
    return Array.from({ length: this.int16() }, read);
  }
}

/** The fields of an error or a notice, by their letters: `C` is the SQLSTATE, and `M` the message. */
export const errorFields = ({ body }: Pick<Frame, 'body'>): ReadonlyMap<string, string> =>
  new Map(
    body
      .toString()
      .split('\0')
      .map((field) => [field.slice(0, 1), field.slice(1)]),
  );

/** The first word of a statement, in capitals, to name it. `END` is `COMMIT`, as in the answer of the server. */
export function verbOf(sql: string): string {
  const start = sql.replace(/^(?:[\s(;]|--[^\n]*|\/\*[\s\S]*?\*\/)+/, '');
  const word = /^[a-z]+/i.exec(start)?.[0].toUpperCase() ?? '';
  return SYNONYMS.get(word) ?? word;
}

const SYNONYMS = new Map([
  ['END', 'COMMIT'],
  ['ABORT', 'ROLLBACK'],
  ['START', 'BEGIN'],
]);
