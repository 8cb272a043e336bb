/** Finds a stored run whose store may have been moved, or copied from another machine. */
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { planFile } from '../store.ts';

/** `run` is its path at the time. Each of `folders` is somewhere inside a store that may have it now. */
export function locateRun(run: string, folders: readonly string[]): string | undefined {
  const [test = '', name = ''] = run.split(/[\\/]/).slice(-2);
  const copies = folders.flatMap((folder) => parentsOf(folder).map((directory) => join(directory, test, name)));
  return [...copies, run].find((path) => basename(path) !== '' && existsSync(join(path, planFile)));
}

function parentsOf(folder: string): readonly string[] {
  const parent = dirname(folder);
  return parent === folder ? [] : [parent, ...parentsOf(parent)];
}
