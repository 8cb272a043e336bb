/**
 * Notes the real files that simulated processes use, such as their modules and the folder of their migrations, and tells
 * later whether one of them has changed. It compares the status of a file, and never its content.
 */
import type fs from 'node:fs';
import { dirname, join } from 'node:path';
import { FOLDER, stampOf } from '../os/file-stamp.ts';
import { nameOf } from './thread/file-arguments.ts';

/** The functions with which the simulated file system reads the real one. */
const READS = ['access', 'exists', 'lstat', 'open', 'readdir', 'readFile', 'readlink', 'realpath', 'stat'];
/** Node.js and the compiler read these in the folders above a module, and not through `node:fs` of the process. */
const OF_PROJECT = ['package.json', 'tsconfig.json', 'node_modules', 'node_modules/.package-lock.json'];
const NOT_FILES = /^\/(?:proc|sys|dev(?!\/shm\/))(?:\/|$)/;

export class RealFiles {
  readonly #stamps = new Map<string, string>();
  #hasUnknown = false;

  /** The first stamp of a file counts. */
  add(path: string, stamp: string): void {
    if (!this.#stamps.has(path)) this.#stamps.set(path, stamp);
  }

  /** For a file that a database server has just read. Without a path, it always counts as changed. */
  note(path: string | undefined): void {
    if (path === undefined) this.#hasUnknown = true;
    else if (!NOT_FILES.test(path)) this.add(path, stampOf(path));
  }

  get haveChanged(): boolean {
    return this.#hasUnknown || [...this.#stamps].some(([path, stamp]) => stampOf(path) !== stamp);
  }
}

/** For the thread of a process. Returns a copy of `node:fs` that reports each file before its first use. */
export function watched(real: typeof fs, report: (path: string, stamp: string) => void): typeof fs {
  const [reported, folders] = [new Set<string>(), new Set<string>()];
  const note = (path: string, isListed: boolean): void => {
    if (reported.has(path) || NOT_FILES.test(path)) return;
    const stamp = stampOf(path);
    // A process looks at each folder on the way to a file, and folders such as /tmp change all the time.
    if (stamp.startsWith(FOLDER) && !isListed) return;
    reported.add(path);
    report(path, stamp);
    for (let folder = dirname(path); !folders.has(folder); folder = dirname(folder)) {
      folders.add(folder);
      if (!folder.includes('/node_modules')) for (const name of OF_PROJECT) note(join(folder, name), true);
    }
  };
  const reads = READS.map((name) => {
    const read = Reflect.get(real, `${name}Sync`) as (...values: unknown[]) => unknown;
    const noting = (file: unknown, ...rest: unknown[]): unknown => {
      const path = nameOf(file);
      if (path !== undefined) note(path, name === 'readdir');
      return read(file, ...rest);
    };
    return [`${name}Sync`, noting];
  });
  return { ...real, ...Object.fromEntries(reads) };
}
