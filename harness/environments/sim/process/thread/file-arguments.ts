/** Reads the arguments of functions of `node:fs`, which have many forms. */
import { constants } from 'node:fs';
import { fileURLToPath } from 'node:url';

export type Call = (...values: unknown[]) => unknown;
export type Calls = { [name: string]: Call };

export interface ContentOptions {
  readonly encoding?: BufferEncoding | null;
  readonly mode?: number | string;
  readonly flag?: string | number;
  readonly flush?: boolean;
  readonly signal?: AbortSignal;
  /** Where `readFile` puts the content. A function gets the size of the file. */
  readonly buffer?: ArrayBufferView | ((size: number) => ArrayBufferView);
}

const { O_RDONLY, O_WRONLY, O_RDWR, O_CREAT, O_TRUNC, O_APPEND, O_EXCL, O_SYNC } = constants;
const LETTERS = { r: O_RDONLY, w: O_WRONLY | O_CREAT | O_TRUNC, a: O_WRONLY | O_CREAT | O_APPEND };
const FLAGS = /^(?:r|rs|sr|w|wx|xw|a|ax|xa|as|sa)\+?$/;

/** Options can also be given as the name of an encoding. */
export function optionsOf<T = ContentOptions>(options: unknown): T {
  return (typeof options === 'string' ? { encoding: options } : (options ?? {})) as T;
}

/** Translates flags such as `as+` to those of open(2). Undefined if Node.js does not know them. */
export function flagBits(flags: unknown): number | undefined {
  const text = flags ?? 'r';
  if (typeof text === 'number') return text;
  if (typeof text !== 'string' || !FLAGS.test(text)) return undefined;
  const access = LETTERS[text.replace(/[sx+]/g, '') as keyof typeof LETTERS];
  const bits = access | (text.includes('s') ? O_SYNC : 0) | (text.includes('x') ? O_EXCL : 0);
  return text.endsWith('+') ? (bits & ~O_WRONLY) | O_RDWR : bits;
}

export function isForReading(bits: number): boolean {
  return (bits & (O_WRONLY | O_RDWR | O_CREAT | O_TRUNC)) === 0;
}

export function nameOf(file: unknown): string | undefined {
  if (typeof file === 'string') return file;
  if (file instanceof URL) return fileURLToPath(file);
  return file instanceof Uint8Array ? Buffer.from(file).toString() : undefined;
}

export function bytesOf(data: ArrayBufferView | string, encoding?: BufferEncoding | null): Buffer {
  if (typeof data === 'string') return Buffer.from(data, encoding ?? 'utf8');
  return Buffer.from(data.buffer, data.byteOffset, data.byteLength);
}

/** The part of the option `buffer` that a file of this size fills, or undefined without that option. */
export function bufferFor({ buffer }: ContentOptions, size: number): Buffer | undefined {
  if (buffer === undefined) return undefined;
  const given = typeof buffer === 'function' ? buffer(size) : buffer;
  const fail = (code: string, text: string) => Object.assign(new TypeError(text), { code });
  if (!ArrayBuffer.isView(given)) throw fail('ERR_INVALID_ARG_TYPE', 'The "options.buffer" property must be a buffer.');
  if (given.byteLength >= size) return bytesOf(given).subarray(0, size);
  const text = `is smaller than the file size of ${size} bytes. Received ${given.byteLength}`;
  throw fail('ERR_INVALID_ARG_VALUE', `The property 'options.buffer.byteLength' ${text}`);
}

/** What `readFile` returns for these bytes. */
export function contentOf(bytes: Buffer, options: ContentOptions): string | Buffer {
  const target = bufferFor(options, bytes.length);
  target?.set(bytes);
  return decoded(target ?? bytes, options);
}

export const decoded = (bytes: Buffer, { encoding }: Pick<ContentOptions, 'encoding'>): string | Buffer =>
  encoding && (encoding as string) !== 'buffer' ? bytes.toString(encoding) : bytes;

/** `read` accepts a buffer and numbers, a buffer and options, or only options. */
export function readParameters(values: readonly unknown[]): [buffer: NodeJS.ArrayBufferView, ...rest: unknown[]] {
  const [first, ...rest] = values;
  if (ArrayBuffer.isView(first)) return [first as NodeJS.ArrayBufferView, ...rest];
  const { buffer = Buffer.alloc(16_384), ...options } = (first ?? {}) as { buffer?: NodeJS.ArrayBufferView };
  return [buffer, options];
}

/** The error with which Node.js ends a call whose signal was aborted. */
export function checkSignal(signal: AbortSignal | undefined): void {
  if (signal?.aborted !== true) return;
  const error = new Error('The operation was aborted', { cause: signal.reason });
  throw Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' });
}

/** `writeFile` of `node:fs/promises` also accepts streams and other iterables. */
export function isIterable(data: unknown): data is AsyncIterable<string | ArrayBufferView> {
  if (typeof data !== 'object' || data === null || ArrayBuffer.isView(data)) return false;
  return Symbol.asyncIterator in data || Symbol.iterator in data;
}
