/**
 * Decides which local files the processes of a node need on their machine, and rewrites the paths to them. The copies
 * keep their absolute paths below one folder, so that relative imports and links still work. It reads only local files.
 */
import { existsSync, lstatSync, readdirSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { UserError } from '../../core/errors.ts';
import { isWithin } from '../../core/files-below.ts';
import { ANY_IMPORT, importedBy } from '../launch/imports.ts';
import { findUp, PACKAGE_MANAGERS } from '../launch/project.ts';

/** The parts of a process that can name files. */
export interface PathUser {
  readonly command: readonly string[];
  /** Variables, contents of files, and the working directory. */
  readonly texts: readonly string[];
}

const SCRIPT = /\.[cm]?[jt]sx?$/;

/**
 * The folder of the target file if the process names it, and what its scripts for Node.js need from outside of it. Other
 * paths are those of the machine.
 */
export function neededPaths({ command, texts }: PathUser, folder: string): readonly string[] {
  const named = (path: string): boolean => [...command, ...texts].some((text) => patternOf([path]).test(text));
  const packages = ancestorsOf(folder).map((above) => join(above, 'node_modules'));
  if (![folder, ...packages].some(named)) return [];
  if (isWithin(homedir(), folder)) {
    throw new UserError(
      `the target file is in ${folder}, which is too much to copy: name what nodes need with --ssh-copy`,
    );
  }
  // A relative word is a file of the folder only if that is the working directory.
  const words = command.filter((word) => word.startsWith(folder) || (!word.startsWith('/') && texts.includes(folder)));
  const paths = words.filter((word) => word.includes('/') || SCRIPT.test(word)).map((word) => resolve(folder, word));
  const files = paths.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
  const imported = files.filter((file) => SCRIPT.test(file)).map((file) => importedBy(file, ANY_IMPORT));
  const names = imported.flatMap((one) => [...one.packages]);
  const runsScripts = PACKAGE_MANAGERS.has(basename(command[0] ?? '')) || command[1] === '--run';
  const isUsed = (path: string) => runsScripts || named(path) || names.some((name) => existsSync(join(path, name)));
  const settings = runsScripts || imported.length > 0 ? ['package.json', 'tsconfig.json'] : [];
  const outside = [
    ...files,
    ...imported.flatMap((one) => [...one.files]),
    ...packages.filter((path) => existsSync(path) && isUsed(path)),
    ...settings.flatMap((name) => findUp(name, folder) ?? []),
  ];
  return [folder, ...new Set(outside.filter((path) => !isWithin(path, folder)))];
}

const ancestorsOf = (folder: string): readonly string[] =>
  folder === dirname(folder) ? [] : [dirname(folder), ...ancestorsOf(dirname(folder))];

/** Matches these paths where a path begins, also in `--file=/a`, `-I/a` and `file:///a`, but not in `/b/a` or `/ab`. */
function patternOf(paths: readonly string[]): RegExp {
  const escaped = paths.map(RegExp.escape);
  return new RegExp(`(?:(?<![\\w./-])|(?<=file://|(?:^|\\s)-\\w))(?:${escaped.join('|')})(?![\\w.-])`, 'g');
}

/** Puts `copy` before each of the paths in a text. Paths within `own` are those of the machine already. */
export function withCopiedPaths(
  text: string,
  paths: readonly string[],
  { copy, own }: { readonly copy: string; readonly own: string },
): string {
  return text.replaceAll(patternOf([own, ...paths]), (path) => (path === own ? path : copy + path));
}

const MAX_BYTES = 2 ** 30;
const MAX_FILES = 200_000;

/** The files and folders in which tools keep credentials. */
const CREDENTIALS = /^\.env(?:rc$|\.|$)|\.env$|^\.(?:npmrc|pypirc|netrc|pgpass|git-credentials|aws|ssh)$/;

/**
 * What an archive of the paths contains. Links stay links, except for the paths themselves and `node_modules`.
 * Credentials are withheld, unless `listed` has their own paths.
 */
export function entriesOf(paths: readonly string[], listed: readonly string[] = []) {
  const entries = { plain: [] as string[], followed: [] as string[], withheld: [] as string[] };
  let bytes = 0;
  const add = (path: string, isGiven: boolean): void => {
    const isFollowed = isGiven || basename(path) === 'node_modules';
    const stats = (isFollowed ? statSync : lstatSync)(path, { throwIfNoEntry: false });
    if (stats === undefined && isGiven) throw new UserError(`--ssh-copy: ${path} does not exist`);
    if (stats === undefined || !(stats.isFile() || stats.isDirectory() || stats.isSymbolicLink())) return;
    if (!isGiven && stats.isDirectory() && (basename(path) === '.git' || isStore(path))) return;
    if (CREDENTIALS.test(basename(path)) && !listed.includes(path) && !path.includes(`${sep}node_modules${sep}`)) {
      entries.withheld.push(path);
      return;
    }
    (isFollowed ? entries.followed : entries.plain).push(path);
    bytes += stats.size;
    if (bytes > MAX_BYTES || entries.plain.length > MAX_FILES) {
      throw new UserError(
        `${paths.join(', ')} has more than 1 GB or ${MAX_FILES} files to copy: name what nodes need with --ssh-copy`,
      );
    }
    if (stats.isDirectory()) for (const name of readdirSync(path)) add(join(path, name), false);
  };
  for (const path of paths) add(path, true);
  return entries;
}

/** A store of runs has a link to the last one. */
const isStore = (folder: string): boolean => existsSync(join(folder, 'latest', 'plan.json'));
