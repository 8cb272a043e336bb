/**
 * Reads a history from the bytes of a file or a pipe, piece by piece. Unpacks gzip. A file that contains no text is
 * refused, with the name of the file to use instead.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { UserError } from '../../harness/core/errors.ts';
import type { Decoded } from '../codecs/decoded.ts';
import { type DecodedHistory, type DecodeOptions, HistoryDecoder } from '../codecs/index.ts';
import { jsonlDecoder } from '../codecs/jsonl.ts';
import { LineEnds, type TextSink } from '../codecs/pieces.ts';
import { PIECE_BYTES } from './input-file.ts';
import { codeOf } from './json-file.ts';
import { FileTextDecoder } from './text-decoder.ts';

type Pieces = AsyncIterable<Uint8Array>;

/** After unpacking. It ends a pipe or an archive that never ends; real histories reach the limit of the heap first. */
export const MAX_HISTORY_BYTES = 4 * 2 ** 30;

/** `name` is used in messages. */
export async function readHistory(pieces: Pieces, name: string, options: DecodeOptions = {}): Promise<DecodedHistory> {
  const decoder = new HistoryDecoder(name, options);
  const warnings = await pushText(pieces, name, decoder);
  const decoded = decoder.end();
  return { ...decoded, warnings: [...warnings, ...decoded.warnings] };
}

/** Gives all text to the decoder, and does not end it. Returns warnings about the encoding. */
export async function pushText(pieces: Pieces, name: string, decoder: TextSink): Promise<readonly string[]> {
  const text = new FileTextDecoder(name);
  let size = 0;
  const push = (decoded: string): void => {
    if (size < BINARY_BYTES && decoded.includes('\0')) throw binaryFile(name);
    decoder.push(decoded);
  };
  for await (const piece of withWholeStart(unpacked(pieces, name))) {
    if (size === 0) refuseCompressed(piece, name);
    for (let at = 0; at < piece.length; at += TEXT_BYTES) {
      const part = piece.subarray(at, at + TEXT_BYTES);
      push(text.decode(part));
      size += part.length;
    }
    if (size > MAX_HISTORY_BYTES)
      throw new UserError(`${name}: too large: the limit is 4 GiB; split the history by key, or check a shorter run`);
  }
  push(text.decode());
  return text.warning === undefined ? [] : [`${name}: ${text.warning}`];
}

/** Reads the history.jsonl of a run. Throws the errors of the file system. */
export function readStoredHistory(path: string): Decoded {
  const [text, lineEnds, decoder] = [new FileTextDecoder(path), new LineEnds(), jsonlDecoder(path)];
  const piece = Buffer.allocUnsafe(TEXT_BYTES);
  const fd = openSync(path, 'r');
  try {
    for (let length = readSync(fd, piece); length > 0; length = readSync(fd, piece))
      decoder.push(lineEnds.convert(text.decode(piece.subarray(0, length)), false));
  } finally {
    closeSync(fd);
  }
  decoder.push(lineEnds.convert(text.decode(), true));
  return decoder.end();
}

/** V8 keeps a string of 128 KiB or more until a full collection if it is in use during a small one. */
const TEXT_BYTES = 32 * 1_024;
/** The bytes that show the kind of a file. */
const START_BYTES = 6;
/** A zero character among this many bytes is the mark of a binary file. */
const BINARY_BYTES = 65_536;

/** Joins the first pieces until they show the kind of the file. */
async function* withWholeStart(pieces: Pieces): AsyncGenerator<Uint8Array> {
  let start: Buffer | undefined = Buffer.alloc(0);
  for await (const piece of pieces) {
    if (start === undefined) yield piece;
    else {
      start = Buffer.concat([start, piece]);
      if (start.length < START_BYTES) continue;
      yield start;
      start = undefined;
    }
  }
  if (start !== undefined) yield start;
}

async function* unpacked(pieces: Pieces, name: string): AsyncGenerator<Uint8Array> {
  const rest = withWholeStart(pieces);
  try {
    const { value: first = new Uint8Array() } = await rest.next();
    const all = async function* (): AsyncGenerator<Uint8Array> {
      yield first;
      yield* rest;
    };
    if (first[0] !== 0x1f || first[1] !== 0x8b) yield* all();
    // The callback is empty, because the reader of the last stream gets every error.
    else
      yield* pipeline(Readable.from(all(), { highWaterMark: 1 }), createGunzip({ chunkSize: PIECE_BYTES }), () => {});
  } catch (error) {
    throw codeOf(error)?.startsWith('Z_') ? new UserError(`${name}: damaged gzip file: copy it again`) : error;
  } finally {
    // Closes the file. Not awaited, because a pipe may keep a read waiting.
    rest.return(undefined).catch(() => undefined);
  }
}

const COMPRESSED: readonly (readonly [magic: string, program: string])[] = [
  ['1f8b', 'gunzip'],
  ['504b0304', 'unzip'],
  ['425a68', 'bunzip2'],
  ['fd377a585a00', 'unxz'],
  ['28b52ffd', 'unzstd'],
];

function refuseCompressed(piece: Uint8Array, name: string): void {
  const start = Buffer.from(piece.subarray(0, START_BYTES)).toString('hex');
  const compressed = COMPRESSED.find(([magic]) => start.startsWith(magic));
  if (compressed !== undefined)
    throw new UserError(`${name}: this file is compressed: unpack it with ${compressed[1]} first`);
}

function binaryFile(name: string): UserError {
  const isJepsen = /\.(?:jepsen|fressian)$/.test(name);
  const advice = isJepsen ? `use ${join(dirname(name), 'history.edn')} instead` : 'name a history file';
  return new UserError(`${name}: a binary file, not a history in text: ${advice}`);
}
