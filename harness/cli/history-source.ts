/**
 * Opens the history that `harness check` checks: a stored run, a file in any known format, or standard input.
 */

import { type Stats, statSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import {
  type Columns,
  type DecodedHistory,
  type HistoryFormat,
  historyFormats,
  type OpenedRun,
  openRun,
} from '../../histories/index.ts';
import { MAX_HISTORY_BYTES, readHistory } from '../../histories/runs/history-file.ts';
import { readInputPieces } from '../../histories/runs/input-file.ts';
import { UserError } from '../core/errors.ts';
import { lookUp } from '../core/input.ts';
import type { Session } from './command.ts';
import { hasEtcdClients, openEtcdReport } from './etcd-report.ts';
import { Progress } from './progress.ts';

export type HistorySource =
  | ({ readonly kind: 'file'; readonly name: string } & Omit<DecodedHistory, 'format'>)
  | { readonly kind: 'run'; readonly run: OpenedRun };

interface SourceOptions {
  readonly reference: string;
  readonly store: string;
  readonly format: string | undefined;
  /** See DecodeOptions. */
  readonly columns?: Columns | undefined;
  readonly model?: string | undefined;
}

export async function openSource(
  { reference, store, format, columns, model }: SourceOptions,
  session: Session,
): Promise<HistorySource> {
  const formats = Object.fromEntries(historyFormats.map((name) => [name, name]));
  const options = {
    ...(format !== undefined && { format: lookUp<HistoryFormat>('format', formats, format) }),
    ...(columns && { columns }),
  };
  const [flag] = Object.keys(options);
  if (reference === '') {
    throw new UserError(
      'the name of the history is empty: name a run directory, "latest", a file, or - for standard input',
    );
  }
  const report = reference === '-' || flag !== undefined ? undefined : await openEtcdReport(reference);
  if (report !== undefined) return { kind: 'file', name: reference, model: undefined, isNilSeen: true, ...report };
  const path = reference === '-' ? undefined : await fileOf(reference);
  if (reference !== '-' && path === undefined) {
    if (!isRun(reference, store)) {
      throw new UserError(`${reference}: no such file, and no such run in the store "${store}"`);
    }
    if (flag !== undefined) throw new UserError(`--${flag} applies only to files, and ${reference} is not one`);
    return { kind: 'run', run: openRun(reference, store) };
  }
  const name = path ?? 'stdin';
  return {
    kind: 'file',
    name,
    ...(await readWithProgress(path, session, (pieces) =>
      readHistory(pieces, name, { ...options, ...(model && { model }) }),
    )),
  };
}

/** Whether the reference can only mean a run of this harness. It reads no history. */
export async function namesRun(reference: string, store: string): Promise<boolean> {
  if (isHarnessRun(reference)) return true;
  return isRun(reference, store) && !hasEtcdClients(reference) && (await fileOf(reference)) === undefined;
}

function statOf(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

/**
 * The file to read: the reference itself, or the history in the directory of a Jepsen run. Undefined for a run of this
 * harness.
 */
async function fileOf(reference: string): Promise<string | undefined> {
  const here = statOf(reference);
  if (here === undefined) return undefined;
  if (here.isDirectory()) return isHarnessRun(reference) ? undefined : jepsenHistoryIn(reference);
  // Pipes count as files: harness check <(zcat history.gz). On systems without symbolic links, `latest` is a file that
  // contains the path of a run.
  return basename(reference) === 'latest' ? undefined : reference;
}

const isHarnessRun = (directory: string): boolean => statOf(join(directory, 'plan.json')) !== undefined;

function isRun(reference: string, store: string): boolean {
  const found = statOf(reference) ?? statOf(join(store, reference));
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

/** Reads a file, or standard input if `path` is undefined. Shows a bar if the size is known. */
export async function readWithProgress<Read>(
  path: string | undefined,
  session: Session,
  read: (pieces: AsyncIterable<Uint8Array>) => Promise<Read>,
): Promise<Read> {
  const { io } = session;
  const total = path === undefined ? 0 : (statOf(path)?.size ?? 0);
  const progress = new Progress(session);
  async function* pieces(): AsyncGenerator<Uint8Array> {
    const source: AsyncIterable<Uint8Array> =
      path === undefined
        ? io.stdin()
        : readInputPieces({ file: path, path, kind: 'history file', maxBytes: MAX_HISTORY_BYTES });
    let size = 0;
    for await (const piece of source) {
      // A short file is read to its end, so that an interrupted check still says what it was checking.
      if (size > SHORT_BYTES) io.interrupted.throwIfAborted();
      size += piece.length;
      if (total > SHORT_BYTES) progress.update(`reading ${Math.ceil(total / 1e6)} MB`, size, total);
      yield piece;
    }
  }
  return await read(pieces()).finally(() => progress.end());
}

const SHORT_BYTES = 1e6;
