/** Makes a built scratch copy of one version, with all mistakes and edits planted. The original stays as it is. */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, lstatSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { UserError } from '../../harness/core/errors.ts';
import { ROOT } from '../mutants/mutant.ts';
import { buildGo, GO_EXAMPLE } from '../mutants/wrappers.ts';
import { plantedSources } from './plant.ts';

interface OtherVersion {
  withOtherVersion<T>(commit: string, use: (checkout: string) => T): Promise<T>;
  run(command: string, words: readonly string[], cwd: string): void;
}
const { withOtherVersion, run }: OtherVersion = await import(
  pathToFileURL(join(ROOT, 'scripts/other-version.mjs')).href
);

const NOT_COPIED = ['.git', 'node_modules', 'store', `${GO_EXAMPLE}/node`];

/** `source` is a folder or a commit. Returns the name of its version. */
export async function makeCopy(source: string, copy: string): Promise<string> {
  if (existsSync(join(source, 'bin/harness.js')))
    return copyCheckout(realpathSync(source), copy, { isTemporary: false });
  if (spawnSync('git', ['cat-file', '-e', `${source}^{commit}`], { cwd: ROOT }).status !== 0)
    throw new UserError(`--against needs a commit or the folder of a checkout, got ${source}`);
  return withOtherVersion(source, (checkout) => copyCheckout(checkout, copy, { isTemporary: true }));
}

function copyCheckout(checkout: string, copy: string, { isTemporary }: { readonly isTemporary: boolean }): string {
  if (!relative(checkout, copy).startsWith('..')) throw new UserError(`--results must be outside of ${checkout}`);
  rmSync(copy, { recursive: true, force: true });
  // With the old times, the build compiles only what was planted.
  const how = { recursive: true, preserveTimestamps: true, verbatimSymlinks: true };
  cpSync(checkout, copy, { ...how, filter: (path) => !NOT_COPIED.includes(relative(checkout, path)) });
  const packages = join(checkout, 'node_modules');
  if (isTemporary && lstatSync(packages).isDirectory()) cpSync(packages, join(copy, 'node_modules'), how);
  else symlinkSync(realpathSync(packages), join(copy, 'node_modules'));
  for (const [file, text] of plantedSources(copy)) writeFileSync(join(copy, file), text);
  run(process.execPath, ['scripts/build.mjs'], copy);
  const described = spawnSync('git', ['describe', '--always', '--dirty'], { cwd: checkout, encoding: 'utf8' });
  return described.status === 0 ? described.stdout.trim() : checkout;
}

/** The value for `--target`. Builds the Go example at its first use, so that the other mistakes need no Go. */
export function builtTarget(copy: string, target: string): string {
  if (!target.startsWith(GO_EXAMPLE)) return target;
  const folder = join(copy, GO_EXAMPLE);
  if (!existsSync(join(folder, 'node'))) buildGo(folder);
  return join(copy, target);
}
