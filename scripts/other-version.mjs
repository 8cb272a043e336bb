/** Checks out and builds another commit of this repository in a temporary folder, to compare it with this version. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('..', import.meta.url));

/**
 * Calls `compare` with the folder of the built commit, and an empty temporary folder. Removes both afterwards.
 * `commit` may also be the folder of a built checkout, which stays.
 *
 * @param {string} commit
 * @param {(other: string, folder: string) => unknown} compare
 */
export async function withOtherVersion(commit, compare) {
  const folder = mkdtempSync(path.join(tmpdir(), 'other-version-'));
  const other = path.join(folder, 'other');
  try {
    if (existsSync(path.resolve(commit, 'dist'))) return await compare(path.resolve(commit), folder);
    run('git', ['worktree', 'add', '--quiet', '--detach', other, commit], root);
    buildIn(other);
    return await compare(other, folder);
  } finally {
    spawnSync('git', ['worktree', 'remove', '--force', other], { cwd: root });
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The other version shares the installed packages if both need the same ones. */
function buildIn(directory) {
  const lock = (at) => readFileSync(path.join(at, 'package-lock.json'), 'utf8');
  if (lock(directory) === lock(root)) {
    symlinkSync(path.join(root, 'node_modules'), path.join(directory, 'node_modules'));
    run(process.execPath, ['scripts/build.mjs'], directory);
  } else run('npm', ['ci'], directory);
}

export function run(command, words, cwd) {
  const { status } = spawnSync(command, words, { cwd, stdio: ['ignore', 'ignore', 'inherit'] });
  if (status !== 0) throw new Error(`${command} ${words.join(' ')} ended with exit code ${status}`);
}
