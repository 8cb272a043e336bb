/**
 * Opens the history that `harness check` checks: a stored run, a file in any known format, or standard input.
 * Compressed files (gzip) and texts in UTF-8, UTF-16 or Latin-1 are accepted. A file that contains no text is refused,
 * with the name of the file to use instead.
 */

import { isUtf8 } from 'node:buffer';
import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import {
  type DecodedHistory,
  decodeHistory,
  type HistoryFormat,
  historyFormats,
  type OpenedRun,
  openRun,
} from '../../histories/index.ts';
import { readInputFile } from '../../histories/runs/input-file.ts';
import { UserError } from '../core/errors.ts';
import { lookUp } from '../names.ts';
import { openEtcdReport } from './etcd-report.ts';
import type { Io } from './io.ts';

export type HistorySource =
  | ({ readonly kind: 'file'; readonly name: string } & DecodedHistory)
  | { readonly kind: 'run'; readonly run: OpenedRun };

interface SourceOptions {
  readonly reference: string;
  readonly store: string;
  readonly format: string | undefined;
  /** See DecodeOptions. */
  readonly model?: string | undefined;
}

export async function openSource({ reference, store, format, model }: SourceOptions, io: Io): Promise<HistorySource> {
  const formats = Object.fromEntries(historyFormats.map((name) => [name, name]));
  const options = format === undefined ? {} : { format: lookUp<HistoryFormat>('format', formats, format) };
  if (reference === '') {
    throw new UserError(
      'the name of the history is empty: name a run directory, "latest", a file, or - for standard input',
    );
  }
  const report = reference === '-' || format !== undefined ? undefined : await openEtcdReport(reference);
  if (report !== undefined)
    return { kind: 'file', name: reference, format: 'jsonl', model: undefined, isNilSeen: true, ...report };
  const path = reference === '-' ? undefined : await fileOf(reference);
  if (reference !== '-' && path === undefined) {
    if (!(await isRun(reference, store))) {
      throw new UserError(`${reference}: no such file, and no such run in the store "${store}"`);
    }
    if (format !== undefined) throw new UserError(`--format applies only to files, and ${reference} is not one`);
    return { kind: 'run', run: openRun(reference, store) };
  }
  const name = path ?? 'stdin';
  const { text, warnings } = path === undefined ? await historyText(io.stdin(), name) : await readHistoryFile(path);
  const decoded = decodeHistory(text, name, { ...options, ...(model === undefined ? {} : { model }) });
  return { kind: 'file', name, ...decoded, warnings: [...warnings, ...decoded.warnings] };
}

const statOf = (path: string) => stat(path).catch(() => undefined);

/**
 * The file to read: the reference itself, or the history in the directory of a Jepsen run. Undefined for a run of this
 * harness.
 */
async function fileOf(reference: string): Promise<string | undefined> {
  const here = await statOf(reference);
  if (here === undefined) return undefined;
  if (here.isDirectory()) return (await isHarnessRun(reference)) ? undefined : jepsenHistoryIn(reference);
  // Pipes count as files: harness check <(zcat history.gz). On systems without symbolic links, `latest` is a file that
  // contains the path of a run.
  return basename(reference) === 'latest' ? undefined : reference;
}

const isHarnessRun = async (directory: string): Promise<boolean> =>
  (await statOf(join(directory, 'plan.json'))) !== undefined;

async function isRun(reference: string, store: string): Promise<boolean> {
  const found = (await statOf(reference)) ?? (await statOf(join(store, reference)));
  return found !== undefined || reference === 'latest';
}

/** The history files of a Jepsen run, the best first. A log comes last, because it has no times and may be cut off. */
const JEPSEN_FILES = ['history.edn', 'history.edn.gz', 'history.txt', 'history.txt.gz', 'jepsen.log', 'jepsen.log.gz'];

/** Undefined if the directory is not a Jepsen run. */
async function jepsenHistoryIn(directory: string): Promise<string | undefined> {
  const names = new Set(await readdir(directory).catch(() => []));
  const found = JEPSEN_FILES.find((name) => names.has(name));
  return found === undefined ? undefined : join(directory, found);
}

interface HistoryText {
  readonly text: string;
  readonly warnings: readonly string[];
}

/** The longest string in Node. */
const MAX_BYTES = 512 * 2 ** 20 - 24;
const tooLarge = (name: string): UserError =>
  new UserError(`${name}: too large: the limit is 512 MB; split the history by key, or check a shorter run`);

async function readHistoryFile(path: string): Promise<HistoryText> {
  const bytes = await readInputFile({ file: path, path, kind: 'history file', maxBytes: MAX_BYTES });
  return historyText([bytes], path);
}

/** Reads a whole stream. `name` is used in messages. */
async function historyText(
  stream: AsyncIterable<Uint8Array | string> | Iterable<Uint8Array>,
  name: string,
): Promise<HistoryText> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of stream) {
    const bytes =
      typeof chunk === 'string' ? Buffer.from(chunk) : Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
    // Checked with the first chunk, because /dev/zero never ends.
    if (length === 0) refuseBinary(bytes, name);
    length += bytes.length;
    if (length > MAX_BYTES) throw tooLarge(name);
    chunks.push(bytes);
  }
  const bytes = Buffer.concat(chunks);
  return isGzip(bytes) ? textOf(await decompressed(bytes, name), name) : textOf(bytes, name);
}

const isGzip = (bytes: Buffer): boolean => bytes[0] === 0x1f && bytes[1] === 0x8b;

async function decompressed(bytes: Buffer, name: string): Promise<Buffer> {
  try {
    const plain = await promisify(gunzip)(bytes, { maxOutputLength: MAX_BYTES });
    refuseBinary(plain, name);
    return plain;
  } catch (error) {
    if (error instanceof UserError) throw error;
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') throw tooLarge(name);
    throw new UserError(`${name}: damaged gzip file: copy it again`);
  }
}

const COMPRESSED: readonly (readonly [magic: string, program: string])[] = [
  ['504b0304', 'unzip'],
  ['425a68', 'bunzip2'],
  ['fd377a585a00', 'unxz'],
  ['28b52ffd', 'unzstd'],
];

function refuseBinary(bytes: Buffer, name: string): void {
  const compressed = COMPRESSED.find(([magic]) => bytes.subarray(0, magic.length / 2).toString('hex') === magic);
  if (compressed !== undefined)
    throw new UserError(`${name}: this file is compressed: unpack it with ${compressed[1]} first`);
  if (isGzip(bytes) || encodingOf(bytes) !== undefined || !bytes.subarray(0, 65_536).includes(0)) return;
  const isJepsen = /\.(?:jepsen|fressian)$/.test(name);
  const advice = isJepsen ? `use ${join(dirname(name), 'history.edn')} instead` : 'name a history file';
  throw new UserError(`${name}: a binary file, not a history in text: ${advice}`);
}

/** Detects UTF-16 by its byte order mark, or by the zero byte that every ASCII character has. */
function encodingOf(bytes: Buffer): 'utf-16le' | 'utf-16be' | undefined {
  const [first, second, third, fourth] = bytes;
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0 && third !== 0 && fourth === 0)) {
    return 'utf-16le';
  }
  const isBig = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0 && third === 0 && fourth !== 0);
  return isBig ? 'utf-16be' : undefined;
}

function textOf(bytes: Buffer, name: string): HistoryText {
  const encoding = encodingOf(bytes);
  if (encoding !== undefined) return { text: new TextDecoder(encoding).decode(bytes), warnings: [] };
  if (isUtf8(bytes)) return { text: bytes.toString('utf8'), warnings: [] };
  // Latin-1 maps every byte to its own character, so different values stay different.
  const warning = `${name}: not UTF-8: read as Latin-1, so non-ASCII letters may look wrong in messages`;
  return { text: bytes.toString('latin1'), warnings: [warning] };
}
