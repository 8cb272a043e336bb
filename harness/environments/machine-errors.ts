/** Puts the errors into words that this machine has caused, such as a full disk or a TMPDIR that cannot be written. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve, sep } from 'node:path';
import { UserError } from '../core/errors.ts';

const REFUSALS = new Map<unknown, readonly [why: string, advice: string]>([
  ['EACCES', ['permission denied', 'change its permissions']],
  ['EPERM', ['the operation is not permitted', 'change its owner or its permissions']],
  ['EROFS', ['the file system is read-only', 'choose another folder']],
  ['ENOSPC', ['the disk is full', 'free some space']],
  ['EDQUOT', ['the disk quota is used up', 'free some space']],
]);
/** Anywhere else than directly in TMPDIR, the harness may have built a wrong path. */
const WRONG_PATHS = new Map<unknown, string>([
  ['ENOENT', 'no such folder'],
  ['ENOTDIR', 'it is no folder'],
  ['EEXIST', 'a file is in the way'],
  ['ELOOP', 'its links form a loop'],
  ['ENAMETOOLONG', 'the name is too long'],
]);

/** Undefined for any other error. */
export function problemOfMachine(error: unknown): string | undefined {
  const { code, syscall, path }: NodeJS.ErrnoException = Object(error);
  if (code === 'EMFILE' || code === 'ENFILE')
    return 'too many files are open on this machine: raise the limit with ulimit -n';
  if (code === 'ENOENT' && syscall === 'uv_cwd') return 'the working directory was removed: change to another one';
  if (typeof path !== 'string') {
    const isFull = code === 'ENOSPC' || code === 'EDQUOT';
    return isFull ? `a disk is full: free some space in the store and in TMPDIR (${tmpdir()})` : undefined;
  }
  const [file, temporary] = [resolve(path), resolve(tmpdir())];
  const [refusal, advice] = REFUSALS.get(code) ?? [];
  if (!file.startsWith(join(temporary, 'harness-')) && !`${temporary}${sep}`.startsWith(`${file}${sep}`))
    return refusal && `cannot use ${path}: ${refusal}; ${advice}`;
  const why = refusal ?? (file.includes(sep, temporary.length + 1) ? undefined : WRONG_PATHS.get(code));
  return why && `cannot keep temporary files in ${tmpdir()}: ${why}; set TMPDIR to a folder that you can write`;
}

/** For callers that handle a UserError themselves. */
export function temporaryFolder(name: string): string {
  try {
    return mkdtempSync(join(tmpdir(), `harness-${name}-`));
  } catch (error) {
    const problem = problemOfMachine(error);
    throw problem === undefined ? error : new UserError(problem);
  }
}
