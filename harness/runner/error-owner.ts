/**
 * Decides whose an unexpected error is: that of the user's code, of this machine, or of the harness. It goes by the
 * stack and the code of an error, and never by its words.
 */
import { tmpdir } from 'node:os';
import { join, resolve, sep } from 'node:path';
import { CodeMistake, UserError } from '../core/errors.ts';
import { placeInUserCode } from '../definitions/user-code.ts';

/** Returns a UserError, or else the same error, which is a bug of the harness. */
export function withOwner(error: unknown): unknown {
  if (error instanceof UserError || !(error instanceof Error)) return error;
  const place = placeInUserCode(error);
  if (place !== undefined)
    return new CodeMistake(`${place}: your code threw ${error.name}: ${error.message}; fix or catch this error`, {
      cause: error,
    });
  const problem = problemOfMachine(error);
  return problem === undefined ? error : new UserError(problem, { cause: error });
}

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

function problemOfMachine({ code, syscall, path }: NodeJS.ErrnoException): string | undefined {
  if (code === 'EMFILE' || code === 'ENFILE')
    return 'too many files are open on this machine: raise the limit with ulimit -n';
  if (code === 'ENOENT' && syscall === 'uv_cwd') return 'the working directory was removed: change to another one';
  if (path === undefined) {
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
