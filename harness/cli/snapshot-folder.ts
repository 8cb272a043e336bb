/**
 * Writes a snapshot into a folder that is new or empty. Each entry is created, and never opened, so nothing is overwritten and
 * no link is followed. Links are rewritten so that none leads out of the folder.
 */
import { hash } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  ftruncateSync,
  linkSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, posix, relative } from 'node:path';
import { UserError } from '../core/errors.ts';
import { resolveIn } from '../environments/sim/os/real-path.ts';
import { type DiskEntry, type DiskFiles, HOME, type SparseContent } from '../environments/snapshot.ts';
import { assertWritable, attempt } from './output-file.ts';

const FLAG = '--out';
const LONGEST_NAME_BYTES = 255;
const BYTES_PER_WRITE = 2 ** 20;

export interface WrittenFiles {
  /** It stands for the directory of the node. */
  readonly folder: string;
  /** It stands for the root, and has all other files that the node has written. */
  readonly outside: string | null;
  readonly files: number;
  readonly bytes: number;
}

/** Call this before the replay, too, so that it is not made in vain. */
export function assertUnused(folder: string): void {
  attempt(folder, FLAG, () => {
    if (lstatSync(folder, { throwIfNoEntry: false }) === undefined) assertWritable(folder, FLAG);
    else if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory() || readdirSync(folder).length > 0)
      throw new UserError(`${folder} exists and is no empty folder: name a new one with ${FLAG}`);
  });
}

/**
 * Gives `write` the folder, and takes back what it has written if it fails. The default is a temporary folder that only the
 * user can read, because the files have the secrets of the run, and a store is often published.
 */
export function inNewFolder<T>(given: string | undefined, write: (folder: SnapshotFolder) => T): T {
  if (given !== undefined) assertUnused(given);
  return attempt(given ?? tmpdir(), FLAG, () => {
    const path = given ?? mkdtempSync(join(tmpdir(), 'harness-files-'));
    const isNew = given === undefined || mkdirSync(path, { recursive: true, mode: 0o700 }) !== undefined;
    const folder = new SnapshotFolder(path);
    try {
      const written = write(folder);
      folder.setAttributes();
      return written;
    } catch (error) {
      for (const made of isNew ? [path] : folder.made) rmSync(made, { recursive: true, force: true });
      throw error;
    }
  });
}

export class SnapshotFolder {
  readonly path: string;
  /** Its own entries. */
  readonly made: string[] = [];
  readonly #written: (readonly [path: string, entry: DiskEntry])[] = [];

  constructor(path: string) {
    this.path = path;
  }

  addText(name: string, text: string): string {
    const path = join(this.path, plainName(name));
    writeFileSync(path, text, { flag: 'wx' });
    this.made.push(path);
    return path;
  }

  addFiles(node: string, all: DiskFiles): WrittenFiles {
    const [folder, outside] = [join(this.path, plainName(node)), join(this.path, plainName(`${node}.outside`))];
    const hasHome = all.get(HOME)?.type === 'directory';
    const isAtHome = (path: string): boolean => hasHome && `${path}/`.startsWith(`${HOME}/`);
    const placeOf = (path: string): string => {
      const names = path.split('/').filter(Boolean).map(plainName);
      return isAtHome(path) ? join(folder, ...names.slice(1)) : join(outside, ...names);
    };
    // Most other folders only lead to the files of the machine.
    const leading = new Set(all.entries().flatMap(([path, { type }]) => (type === 'directory' ? [] : foldersOf(path))));
    const wanted = [...all].filter(([path, { type }]) => type !== 'directory' || isAtHome(path) || leading.has(path));
    const hasOutside = wanted.some(([path]) => !isAtHome(path));
    for (const top of hasOutside ? [folder, outside] : [folder]) {
      mkdirSync(top);
      this.made.push(top);
    }
    const firstNames = new Map<DiskEntry, string>();
    let bytes = 0;
    for (const [path, entry] of wanted) {
      const [place, first] = [placeOf(path), firstNames.get(entry)];
      if (entry.type === 'symlink')
        symlinkSync(relative(dirname(place), placeOf(destinationOf(all, path, entry.target))) || '.', place);
      else if (first !== undefined) linkSync(first, place);
      else if (entry.type === 'file') {
        writeSparse(place, entry.content);
        firstNames.set(entry, place);
        bytes += entry.content.length;
      } else if (place !== folder) mkdirSync(place);
      this.#written.push([place, entry]);
    }
    return { folder, outside: hasOutside ? outside : null, files: firstNames.size, bytes };
  }

  /** Last, and from the inside out, because a folder may forbid writes. */
  setAttributes(): void {
    for (const [path, entry] of this.#written.toReversed()) {
      if (entry.type === 'symlink') continue;
      if (entry.modifiedMs !== undefined) utimesSync(path, new Date(entry.modifiedMs), new Date(entry.modifiedMs));
      chmodSync(path, entry.mode);
    }
  }
}

const foldersOf = (path: string): string[] => [...path.matchAll(/(?<=.)\//gs)].map(({ index }) => path.slice(0, index));

/** A simulated disk takes names that a real one does not. */
function plainName(name: string): string {
  const isPlain = !/^\.{0,2}$|[/\0]/.test(name) && name.isWellFormed() && Buffer.byteLength(name) <= LONGEST_NAME_BYTES;
  return isPlain
    ? name
    : `${name.replaceAll(/[^\w-]/g, '_').slice(0, 100)}-${hash('sha256', JSON.stringify(name)).slice(0, 16)}`;
}

/**
 * Where a link leads on its node, as a path without `..`. A link to that goes up only through real folders, and then only
 * down, so no chain of such links can leave the folder. The original could, as `up -> here/..` does beside `here -> .`.
 */
function destinationOf(files: DiskFiles, link: string, target: string): string {
  const names = (target.startsWith('/') ? target : `${posix.dirname(link)}/${target}`).split('/');
  const rest = names.splice(names.lastIndexOf('..') + 1);
  const targetOf = (path: string): string | undefined => {
    const entry = files.get(path);
    return entry?.type === 'symlink' ? entry.target : undefined;
  };
  const start = resolveIn({ root: '', childOf: (folder, name) => `${folder}/${name}`, targetOf }, names.join('/'));
  return posix.resolve('/', start?.path ?? names.join('/'), ...rest);
}

/** Holes stay holes, and neighbouring pages share a write. */
function writeSparse(path: string, content: SparseContent): void {
  const file = openSync(path, 'wx', 0o600);
  let [start, end, parts] = [0, 0, [] as Uint8Array[]];
  const flush = (): void => {
    const bytes = Buffer.concat(parts);
    for (let done = 0; done < bytes.length;) done += writeSync(file, bytes, done, bytes.length - done, start + done);
    parts = [];
  };
  try {
    for (const [position, bytes] of [...content.dataIn(0, content.length)].sort(([one], [other]) => one - other)) {
      if (position !== end || end - start >= BYTES_PER_WRITE) {
        flush();
        start = position;
      }
      parts.push(bytes);
      end = position + bytes.length;
    }
    flush();
    ftruncateSync(file, content.length);
  } finally {
    closeSync(file);
  }
}
