/**
 * Writes files atomically and reads JSON files. A file is written under a temporary name in the same folder and then
 * renamed, so readers never see an incomplete file. If several processes write the same file, the last one wins. Also
 * turns errors of the file system into messages for the user.
 */

import { randomBytes } from 'node:crypto';
import { closeSync, fsyncSync, openSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { UserError } from '../../harness/core/errors.ts';
import { parseJson } from '../../harness/core/input.ts';
import type { Json } from '../../harness/core/json.ts';
import { textOf } from './text-decoder.ts';

/**
 * Returns a temporary path in the same folder. It is random, because processes on other machines may write there too.
 */
export const temporaryFor = (path: string): string =>
  join(dirname(path), `.${basename(path)}.${randomBytes(6).toString('hex')}.tmp`);

export function writeFileAtomically(path: string, content: string | Uint8Array, temporary = temporaryFor(path)): void {
  try {
    const fd = openSync(temporary, 'w');
    try {
      writeFileSync(fd, content);
      sync(fd);
    } finally {
      closeSync(fd);
    }
    renameSync(temporary, path);
  } catch (cause) {
    rmSync(temporary, { force: true });
    throw storeError(cause, 'write', path, 'the previous version of the file is unchanged');
  }
}

/** Ignores file systems without fsync. Some network file systems store a file when it is closed. */
function sync(fd: number): void {
  try {
    fsyncSync(fd);
  } catch (cause) {
    if (!['EINVAL', 'ENOSYS', 'ENOTSUP', 'EOPNOTSUPP'].includes(codeOf(cause) ?? '')) throw cause;
  }
}

/** Returns undefined if the file does not exist. */
export function readTextIfExists(path: string): string | undefined {
  try {
    // People edit reproductions, and some editors save them with a byte order mark or as UTF-16.
    return textOf(readFileSync(path), path);
  } catch (cause) {
    if (codeOf(cause) === 'ENOENT') return undefined;
    throw storeError(cause, 'read', path);
  }
}

/** Returns undefined if the file does not exist. */
export function readJsonIfExists(path: string): Json | undefined {
  const text = readTextIfExists(path);
  if (text === undefined) return undefined;
  checkDepth(text, path);
  try {
    return parseJson(text);
  } catch (cause) {
    // The message of V8 quotes the text and may contain line breaks.
    const reason = (cause instanceof Error ? cause.message : String(cause)).replaceAll(/\s+/g, ' ');
    throw new UserError(`${path}: expected JSON, got ${reason}; the file was damaged or edited`);
  }
}

/** Limit for damaged files. JSON.parse accepts deeper nesting than JSON.stringify and comparisons can handle. */
const MAX_DEPTH = 500;

function checkDepth(text: string, path: string): void {
  let depth = 0;
  // The pattern matches whole strings to skip the brackets inside them.
  for (const [token] of text.matchAll(/"(?:[^"\\]|\\.)*"|[[\]{}]/gs)) {
    if (token === '[' || token === '{') depth++;
    else if (token === ']' || token === '}') depth--;
    if (depth > MAX_DEPTH) {
      throw new UserError(`${path}: nested more than ${MAX_DEPTH} levels deep; the file was damaged or edited`);
    }
  }
}

/**
 * Converts an error of the file system to a UserError that says how to solve the problem. `doing` is the failed action,
 * as in "cannot write". Returns errors that a user cannot solve unchanged; they are reported as crashes of the harness.
 */
export function storeError(cause: unknown, doing: string, path: string, saved = ''): unknown {
  const reason = reasons.get(codeOf(cause) ?? '');
  return reason === undefined
    ? cause
    : new UserError(`cannot ${doing} ${path}: ${reason}${saved === '' ? '' : `; ${saved}`}`);
}

/** Runs `work` and converts its errors with `storeError`. */
export function withStoreError<T>(doing: string, path: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw storeError(cause, doing, path);
  }
}

export function codeOf(cause: unknown): string | undefined {
  if (!(cause instanceof Error) || !('code' in cause)) return undefined;
  return typeof cause.code === 'string' ? cause.code : undefined;
}

const reasons: ReadonlyMap<string, string> = new Map([
  ['ENOSPC', 'the disk is full; free some space or choose another store with --store'],
  ['EDQUOT', 'the disk quota is used up; free some space or choose another store with --store'],
  ['EACCES', 'permission denied; choose a writable store with --store'],
  ['EPERM', 'the operation is not permitted; choose a writable store with --store'],
  ['EROFS', 'the file system is read-only; choose another store with --store'],
  ['ENOTDIR', 'a part of this path is a file, not a directory; choose another store with --store'],
  ['EEXIST', 'a file with this name exists; remove it or choose another store with --store'],
  ['EISDIR', 'a directory with this name exists; remove it or choose another store with --store'],
  ['ENOENT', 'no such file or directory'],
  ['ENAMETOOLONG', 'the name is too long; use shorter names'],
  ['EFBIG', 'the file is larger than the file system or the limits of this process allow'],
  ['EMFILE', 'too many files are open; raise the limit with ulimit -n'],
  ['EIO', 'the disk reports an input/output error'],
]);
