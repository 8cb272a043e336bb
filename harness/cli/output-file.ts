/**
 * Writes files that the user named, and prepares the store. A file is written completely or not at all. Errors of the
 * file system become one sentence that names the flag to change. Pipes and devices such as `--out /dev/stdout` are
 * written directly.
 */
import {
  accessSync,
  appendFileSync,
  closeSync,
  constants,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { codeOf, temporaryFor, withStoreError } from '../../histories/runs/json-file.ts';
import { DEFAULT_STORE } from '../../histories/store.ts';
import { UserError } from '../core/errors.ts';
import type { Values } from './config.ts';

/** `flag` is the flag that named the path, for messages. */
export function writeOutput(path: string, content: string | Uint8Array, flag: string): void {
  const temporary = temporaryFor(path);
  attempt(path, flag, () => {
    const existing = statSync(path, { throwIfNoEntry: false });
    if (existing !== undefined && !existing.isFile()) return writeFileSync(path, content);
    try {
      writeFileSync(temporary, content);
      renameSync(temporary, path);
    } finally {
      rmSync(temporary, { force: true });
    }
  });
}

/** Refuses a path that cannot be written. Call this before long work, so that the work is not lost. */
export function assertWritable(path: string, flag: string): void {
  attempt(path, flag, () => {
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) throw Object.assign(new Error(), { code: 'EISDIR' });
    if (!statSync(dirname(path)).isDirectory()) throw Object.assign(new Error(), { code: 'ENOTDIR' });
    accessSync(dirname(path), constants.W_OK);
  });
}

/** Appends to a file that other programs write as well. */
export function appendOutput(path: string, text: string, flag: string): void {
  attempt(path, flag, () => appendFileSync(path, text));
}

/** A path in a new temporary folder, for output that the user gave no place. */
export const temporaryOutput = (name: string, flag: string): string =>
  attempt(join(tmpdir(), name), flag, () => join(mkdtempSync(join(tmpdir(), 'harness-page-')), name));

/** Turns the errors of `work` that a user can repair into one sentence. */
export function attempt<T>(path: string, flag: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    const reason = REASONS[codeOf(cause) ?? ''];
    if (reason === undefined) throw cause;
    throw new UserError(`cannot write ${path}: ${reason}; name another file with ${flag}`);
  }
}

const REASONS: { readonly [code: string]: string | undefined } = {
  ENOENT: 'its directory does not exist',
  ENOTDIR: 'a part of this path is a file',
  EISDIR: 'it is a directory',
  EACCES: 'permission denied',
  EPERM: 'the operation is not permitted',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
  EDQUOT: 'the disk quota is used up',
  ENAMETOOLONG: 'the name is too long',
  EEXIST: 'a name exists already',
  EFBIG: 'a file is too large for this file system',
};

/** The store that the user named, or the default one. */
export function storeOf(values: Values): string {
  const store = values.text('store') ?? DEFAULT_STORE;
  const config = values.origin('store');
  return config === undefined ? store : resolve(config.directory, store);
}

/** The store for reading. A store that the user named has to exist. The default store may not exist yet. */
export function readableStoreOf(values: Values): string {
  const store = storeOf(values);
  const found = withStoreError('read', store, () => statSync(store, { throwIfNoEntry: false }));
  if (found?.isDirectory() || (found === undefined && values.text('store') === undefined)) return store;
  throw new UserError(`${store}: there is no store here; name the directory of the runs with --store`);
}

/**
 * Creates the store if necessary and checks that it can be written. Call this before a run, so that a bad path is
 * refused at once and not after an hour.
 */
export function writableStoreOf(values: Values): string {
  const store = storeOf(values);
  makeDirectory(resolve(store));
  withStoreError('write', store, () => accessSync(store, constants.W_OK));
  return store;
}

/** Creates a folder if necessary and checks that it can be written. */
export function writableDirectory(path: string): string {
  makeDirectory(path);
  withStoreError('write', path, () => accessSync(path, constants.W_OK));
  return path;
}

/**
 * Creates a directory and its parents, one level after the other. Node's recursive mkdir never returns on some file
 * systems (/proc), and its errors differ between versions of Node.
 */
function makeDirectory(path: string, requested = path): void {
  const found = withStoreError('create', requested, () => statSync(path, { throwIfNoEntry: false }));
  if (found?.isDirectory()) return;
  if (found !== undefined) {
    const what = path === requested ? 'a file with this name exists' : 'a part of this path is a file, not a directory';
    throw new UserError(`cannot create ${requested}: ${what}; choose another store with --store`);
  }
  makeDirectory(dirname(path), requested);
  withStoreError('create', path, () => mkdirSync(path));
}

/** Refuses to replace a file that is no XML. In `--junit logs/*.csv`, the shell makes a history the value of the flag. */
export function assertReplacesOnlyXml(path: string, flag: string): void {
  if (!statSync(path, { throwIfNoEntry: false })?.isFile()) return;
  const [file, start] = [attempt(path, flag, () => openSync(path, 'r')), Buffer.alloc(1_024)];
  const text = start.toString('utf8', 0, readSync(file, start));
  closeSync(file);
  if (text !== '' && !/^\s*<(?:\?xml|testsuite)/.test(text))
    throw new UserError(`cannot write ${path}: it exists and is no XML; name another file, as in ${flag} results.xml`);
}

/** Refuses an output that would replace the history from which it is made. */
export function assertOtherFile(path: string, input: string, flag: string): void {
  if (
    existsSync(path) &&
    existsSync(input) &&
    statSync(input).isFile() &&
    statSync(path).isFile() &&
    realpathSync(path) === realpathSync(input)
  )
    throw new UserError(`cannot write ${path}: it is the history that is read; name another file with ${flag}`);
}
