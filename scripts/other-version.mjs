/** Checks out and builds another commit of this repository in a temporary folder, to compare it with this version. */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('..', import.meta.url));
const CORE = 'dist/checkers/linearizable/core.wasm';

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

/** Says why `withOtherVersion` cannot get this version, or returns undefined. */
export function obstacleTo(version) {
  if (existsSync(path.resolve(version, 'dist')) || commitOf(version, root) !== '') return undefined;
  return `${version} is neither a built checkout nor a commit of this clone; a shallow clone needs git fetch --unshallow`;
}

/** Empty if there is no such commit. */
export function commitOf(name, cwd) {
  const words = ['rev-parse', '--verify', '--quiet', `${name}^{commit}`];
  return spawnSync('git', words, { cwd, encoding: 'utf8' }).stdout?.trim() ?? '';
}

/** The other version shares the installed packages if they include all that it needs. */
function buildIn(directory) {
  const [needed, installed] = [directory, root].map(
    (at) => JSON.parse(readFileSync(path.join(at, 'package-lock.json'), 'utf8')).packages,
  );
  if (Object.keys(needed).every((name) => name === '' || needed[name].version === installed[name]?.version)) {
    symlinkSync(path.join(root, 'node_modules'), path.join(directory, 'node_modules'));
    // The slowest step of a build. It is skipped if the hash fits the sources of that version.
    for (const file of [CORE, `${CORE}.sha256`])
      if (existsSync(path.join(root, file))) cpSync(path.join(root, file), path.join(directory, file));
    run(process.execPath, ['scripts/build.mjs'], directory);
  } else run('npm', ['ci'], directory);
}

export function run(command, words, cwd) {
  const { status } = spawnSync(command, words, { cwd, stdio: ['ignore', 'ignore', 'inherit'] });
  if (status !== 0) throw new Error(`${command} ${words.join(' ')} ended with exit code ${status}`);
}
