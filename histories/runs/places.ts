/**
 * Finds a file that a stored plan names. The plan has the path as it was typed, which fits only the working directory of
 * that day. Since then the reproduction may have been copied into a folder of tests, and the project may have moved.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { planFile } from './run-directory.ts';

/** Paths of a file that do not depend on the working directory. */
export interface Places {
  /** From the folder into which the reproduction was written. */
  readonly fromFile: string;
  /** From the root of the repository, or else of the package. Missing if there is neither. */
  readonly fromProject?: string | undefined;
}

/** `location` is the absolute path of the file, and `holder` the file that will name it. */
export function placesOf(location: string, holder: string): Places {
  const fromProject = pathInProject(location);
  return { fromFile: pathFrom(dirname(resolve(holder)), location), ...(fromProject !== undefined && { fromProject }) };
}

const pathFrom = (folder: string, file: string): string => relative(folder, file).replaceAll(sep, '/');

function pathInProject(file: string): string | undefined {
  const root = rootAbove(dirname(file));
  return root && pathFrom(root, file);
}

function rootAbove(start: string): string | undefined {
  const rootWith = (name: string) => foldersAbove(start).find((folder) => existsSync(join(folder, name)));
  return rootWith('.git') ?? rootWith('package.json');
}

interface Named extends Partial<Places> {
  readonly path: string;
}

/** The existing files that may be meant, as absolute paths. The most likely one comes first. */
export function filesNamed(named: Named, from: { holder: string; cwd: string }): string[] {
  const { path, fromFile, fromProject } = named;
  const folder = dirname(resolve(from.holder));
  const asTyped = resolve(from.cwd, path);
  const whole = [fromProject, path].filter((one) => one !== undefined);
  const endings = whole.flatMap(endingsOf).sort((a, b) => b.length - a.length);
  const above = (start: string, paths: readonly string[]) =>
    foldersAbove(start).flatMap((parent) => paths.map((one) => resolve(parent, one)));
  const candidates = [
    // A file without places has always meant the working directory.
    ...(fromFile !== undefined ? seenFrom(folder, named, fromFile) : isAbsolute(path) ? [] : [asTyped]),
    ...above(
      folder,
      whole.filter((one) => !isAbsolute(one)),
    ),
    ...(isAbsolute(path) ? [...above(folder, endings), asTyped] : [asTyped, ...above(folder, endings)]),
    ...above(from.cwd, endings),
  ];
  return [...new Set(candidates)].filter((candidate) => existsSync(candidate) && !isOtherVersion(candidate, from));
}

/**
 * Whether a committed file in a worktree would get this file from the main checkout, which has other code. A stored run may
 * mean that, and so may a user who works there.
 */
export function isOtherVersion(file: string, { holder, cwd }: { holder: string; cwd: string }): boolean {
  const folder = dirname(resolve(holder));
  const root = rootAbove(folder);
  if (root === undefined || rootAbove(resolve(cwd)) !== root || existsSync(join(folder, planFile))) return false;
  const link = join(root, '.git');
  if (!statSync(link, { throwIfNoEntry: false })?.isFile()) return false;
  // See gitrepository-layout(5). A submodule has `modules` there, and may use the files around it.
  const [, main] = /^gitdir: (.+)\/\.git\/worktrees\/[^/\n]+$/m.exec(readFileSync(link, 'utf8')) ?? [];
  return main !== undefined && rootAbove(dirname(file)) === resolve(root, main);
}

/**
 * The files that `fromFile` may mean. A copy from `store/kv/1` to `regressions` makes it point two folders too high, where
 * an outer checkout or package can have a file of the same name. So nearer files come first, unless the other two paths
 * confirm it. An absolute path fits from everywhere, so only a stored run, which is not committed, can confirm another checkout.
 */
function seenFrom(folder: string, { path, fromProject }: Named, fromFile: string): string[] {
  const exact = resolve(folder, fromFile);
  if (!existsSync(exact)) return [];
  const root = rootAbove(folder);
  const workingDirectories = foldersAbove(folder).filter((one) => rootAbove(one) === root);
  const fitsPath = workingDirectories.some((one) => resolve(one, path) === exact);
  const mayBeMeant = rootAbove(dirname(exact)) === root || existsSync(join(folder, planFile));
  if (fitsPath && mayBeMeant && pathInProject(exact) === fromProject) return [exact];
  return withFewerParents(fromFile).map((one) => resolve(folder, one));
}

/** `../../a` gives `a`, `../a` and `../../a`. */
const withFewerParents = (path: string): string[] =>
  path.startsWith('../') ? [...withFewerParents(path.slice('../'.length)), path] : [path];

/** `a/b/c` gives `a/b/c`, `b/c` and `c`. */
function endingsOf(path: string): string[] {
  const names = path.split(/[/\\]/).filter((name) => !['', '.', '..'].includes(name));
  return names.map((_, index) => join(...names.slice(index)));
}

/** The folder itself comes first. */
function foldersAbove(folder: string): string[] {
  const parent = dirname(folder);
  return parent === folder ? [folder] : [folder, ...foldersAbove(parent)];
}
