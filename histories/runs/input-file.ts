/**
 * Reads a file that the user named on the command line. Throws a UserError that explains the problem if it cannot.
 * Devices such as /dev/zero are refused because they never end. A pipe is read until its writer closes it, and refused
 * if it has no writer.
 */
import { constants, readFileSync, statSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { UserError } from '../../harness/core/errors.ts';
import { codeOf } from './json-file.ts';
import { FileTextDecoder } from './text-decoder.ts';

interface InputFile {
  /** The name of the file in error messages. */
  readonly file: string;
  readonly path: string;
  /** The expected kind of file, for error messages: `target file`. */
  readonly kind: string;
  /** Larger files are refused. */
  readonly maxBytes?: number;
}

const MEBIBYTE = 2 ** 20;
/** The default limit. Files written by hand are much smaller. */
const MAX_BYTES = 4 * MEBIBYTE;
/** Maximum wait for the first data of a pipe: in `program > pipe &`, the program needs time to start. */
const MAX_WAIT_MS = 1_000;
const POLL_MS = 10;
export const PIECE_BYTES = 256 * 1_024;

export async function readInputText(input: InputFile): Promise<string> {
  const decoder = new FileTextDecoder(input.file);
  let text = '';
  for await (const piece of readInputPieces(input)) text += decoder.decode(piece);
  return text + decoder.decode();
}

export async function* readInputPieces(input: InputFile): AsyncGenerator<Uint8Array> {
  let handle: FileHandle | undefined;
  try {
    // Each asynchronous call waits for another thread, which takes longer than reading a small file.
    const stats = statSync(input.path);
    if (stats.isFile() && stats.size > 0 && stats.size <= Math.min(PIECE_BYTES, input.maxBytes ?? MAX_BYTES))
      return yield readFileSync(input.path);
    // Without O_NONBLOCK, opening a pipe blocks until a process writes to it.
    handle = await open(input.path, constants.O_RDONLY | constants.O_NONBLOCK);
    yield* piecesOf(handle, input);
  } catch (cause) {
    throw cause instanceof UserError ? cause : toUserError(cause, input);
  } finally {
    await handle?.close();
  }
}

async function* piecesOf(
  handle: FileHandle,
  { file, kind, maxBytes = MAX_BYTES }: InputFile,
): AsyncGenerator<Uint8Array> {
  const stats = await handle.stat();
  if (stats.isDirectory()) throw new UserError(`${file}: this is a folder: name the ${kind} in it`);
  if (!stats.isFile() && !stats.isFIFO()) throw new UserError(`${file}: this is a device, not a ${kind}`);
  const tooLarge = () =>
    new UserError(`${file}: too large for a ${kind}: the limit is ${Math.ceil(maxBytes / MEBIBYTE)} MiB`);
  if (stats.size > maxBytes) throw tooLarge();
  let size = 0;
  let waitedMs = 0;
  for (;;) {
    const chunk = Buffer.allocUnsafe(PIECE_BYTES);
    const bytesRead = await readChunk(handle, chunk);
    if (bytesRead === undefined || (bytesRead === 0 && stats.isFIFO() && size === 0)) {
      if (bytesRead === 0) waitedMs += POLL_MS;
      if (waitedMs > MAX_WAIT_MS) throw new UserError(`${file}: no process writes to this pipe: name a ${kind}`);
      await delay(POLL_MS);
      continue;
    }
    if (bytesRead === 0) return;
    size += bytesRead;
    if (size > maxBytes) throw tooLarge();
    yield chunk.subarray(0, bytesRead);
  }
}

/** Returns undefined if the pipe has no data yet. */
async function readChunk(handle: FileHandle, chunk: Uint8Array): Promise<number | undefined> {
  try {
    return (await handle.read(chunk)).bytesRead;
  } catch (cause) {
    if (codeOf(cause) === 'EAGAIN') return undefined;
    throw cause;
  }
}

function toUserError(cause: unknown, { file, kind }: InputFile): unknown {
  const code = codeOf(cause);
  if (code === undefined) return cause;
  if (code === 'ENOENT') return new UserError(`${file}: no such ${kind}: check the path`);
  if (code === 'ENOTDIR') return new UserError(`${file}: no such ${kind}: a part of this path is a file, not a folder`);
  if (code === 'EACCES') return new UserError(`${file}: permission denied: make this ${kind} readable`);
  if (code === 'ENXIO') return new UserError(`${file}: this is a socket, not a ${kind}`);
  if (code === 'ELOOP') return new UserError(`${file}: no such ${kind}: its symbolic links form a loop`);
  if (code === 'ENAMETOOLONG') return new UserError(`${file}: no such ${kind}: the name is too long`);
  return new UserError(`${file}: cannot be read (${code}): name another ${kind}`);
}
