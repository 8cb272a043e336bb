/**
 * Finds the files that a program needs in a container: its compiled modules, everything they import, and the packages
 * among those. It reads the import statements, so the image contains only necessary files, and changes only when one of
 * them changes.
 */

import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { REBUILD, UserError } from '../../core/errors.ts';
import { filesBelow } from '../../core/files-below.ts';
import { findPackage, IMPORT_STATEMENT, importedBy, importsOf } from '../launch/imports.ts';

export interface NeededFile {
  /** Path in the image, in `dist` or `node_modules`. */
  readonly path: string;
  /** Path on this machine. */
  readonly source: string;
}

const UNNEEDED = /\.(?:map|md|d\.[cm]?ts|ts)$|(?:^|\/)(?:test|tests|docs|benchmark)\//;

/**
 * Returns the files, sorted by path. `entries` are compiled modules, relative to `root`, the folder of this package.
 */
export function closureOf(root: string, entries: readonly string[]): readonly NeededFile[] {
  const modules = new Set<string>();
  const packages = new Set<string>();
  const open = [...entries];
  for (let file = open.pop(); file !== undefined; file = open.pop()) {
    if (modules.has(file)) continue;
    modules.add(file);
    const imports = importsOf(join(root, file), IMPORT_STATEMENT);
    for (const path of imports.paths) open.push(join(dirname(file), path));
    for (const name of imports.packages) packages.add(name);
  }
  const files = [...modules].map((path) => ({ path, source: join(root, path) }));
  for (const [path, folder] of packageLocations(root, packages)) files.push(...packageFiles(path, folder));
  return files.sort((a, b) => (a.path < b.path ? -1 : 1));
}

/**
 * The same for a user's definition file: all files that it imports, uncompiled, and the packages of its project except
 * `consistency-harness`, which is already in the image. Paths in the image begin with `own`, and the file itself comes
 * first.
 */
export function userFileClosure(file: string): readonly NeededFile[] {
  const { files, packages } = importedBy(file, IMPORT_STATEMENT);
  const folder = commonFolder([...files]);
  const own = [...files].map((source) => ({ path: join(USER_FOLDER, relative(folder, source)), source }));
  for (const [path, place] of packageLocations(dirname(file), packages))
    own.push(...packageFiles(join(USER_FOLDER, path), place));
  return own;
}

const USER_FOLDER = 'own';

function commonFolder(files: readonly string[]): string {
  let folder = dirname(files[0] ?? '');
  while (!files.every((file) => file.startsWith(`${folder}${sep}`))) folder = dirname(folder);
  return folder;
}

/**
 * The folders of packages and all their dependencies, by their paths in the image. If two versions of a package are
 * needed, the second is placed inside the package that needs it, as npm does. Optional dependencies are left out,
 * because they may be specific to this machine.
 */
function packageLocations(root: string, packages: ReadonlySet<string>): ReadonlyMap<string, string> {
  const places = new Map<string, string>();
  const open = [...packages].map((name) => ({ name, by: { path: '', folder: root } }));
  for (const { name, by } of open) {
    const folder = findPackage(name, by.folder);
    if (folder === undefined) throw new Error(`the package ${name} is not installed`);
    const shared = join('node_modules', name);
    const path = (places.get(shared) ?? folder) === folder ? shared : join(by.path, shared);
    if (places.has(path)) continue;
    places.set(path, folder);
    const manifest = readFileSync(join(folder, 'package.json'), 'utf8');
    const { dependencies = {} } = JSON.parse(manifest) as { dependencies?: object };
    for (const other of Object.keys(dependencies)) open.push({ name: other, by: { path, folder } });
  }
  return places;
}

function packageFiles(path: string, folder: string): readonly NeededFile[] {
  return filesBelow(folder)
    .filter((file) => !file.startsWith('node_modules') && !UNNEEDED.test(file))
    .map((file) => ({ path: join(path, file), source: join(folder, file) }));
}

/** The folder of this package. */
export function packageRoot(): string {
  for (let folder = dirname(fileURLToPath(import.meta.url)); ; folder = dirname(folder)) {
    const file = join(folder, 'package.json');
    if (
      existsSync(file) &&
      (JSON.parse(readFileSync(file, 'utf8')) as { name?: string }).name === 'consistency-harness'
    )
      return folder;
    if (folder === dirname(folder)) throw new Error('the package.json of consistency-harness was not found');
  }
}

/** The absolute path of a compiled file, given its path in `dist`. Containers and watchdogs run only compiled code. */
export function compiledFile(path: string): string {
  const file = join(packageRoot(), 'dist', path);
  if (!existsSync(file)) throw new UserError(`the compiled node program for containers is missing: ${REBUILD}`);
  return file;
}
