/** Lists directories of a simulated process as Node.js does: recursively, and entry by entry with `opendir`. */
import fs from 'node:fs';
import path from 'node:path';
import { type Calls, nameOf } from './file-arguments.ts';
import { report } from './pending-calls.ts';

export interface ListOptions {
  readonly recursive?: boolean;
  readonly withFileTypes?: boolean;
  readonly encoding?: string | null;
}

type Listing = readonly [directory: unknown, options: ListOptions];
type Entry = string | fs.Dirent;
type EndLater = <T>(work: () => T) => Promise<Awaited<T>>;

/** Gives an entry of memfs the class of Node.js. */
export function direntOf(entry: fs.Dirent, directory: string): fs.Dirent {
  const [file, folder, symlink] = [1, 2, 3];
  const type = entry.isDirectory() ? folder : entry.isSymbolicLink() ? symlink : file;
  return Reflect.construct(fs.Dirent, [entry.name, type, directory]) as fs.Dirent;
}

/** Lists one directory at each step, breadth first. As in Node.js, `readdir` follows symlinks, and `opendir` does not. */
function* walk(
  calls: Calls,
  [root, { withFileTypes }]: Listing,
  followsLinks = true,
): Generator<readonly Entry[], void> {
  const top = nameOf(root) ?? (root as string);
  const directories = [top];
  const isDirectory = (file: string): boolean => calls.exists?.(file) === true && statOf(file).isDirectory();
  const statOf = (file: string) => calls.stat?.(file) as fs.Stats;
  for (const directory of directories) {
    const entries = calls.readdir?.(directory, { withFileTypes: true }) as fs.Dirent[];
    for (const entry of entries) {
      const file = path.join(directory, entry.name);
      if (entry.isDirectory() || (followsLinks && entry.isSymbolicLink() && isDirectory(file))) directories.push(file);
    }
    yield withFileTypes ? entries : entries.map(({ name }) => path.relative(top, path.join(directory, name)));
  }
}

export function listTree(calls: Calls, listing: Listing, followsLinks = true): Entry[] {
  return [...walk(calls, listing, followsLinks)].flat();
}

export async function listTreeLater(calls: Calls, endLater: EndLater, listing: Listing): Promise<Entry[]> {
  const steps = walk(calls, listing);
  const found: (readonly Entry[])[] = [];
  for (;;) {
    const step = await endLater(() => steps.next());
    if (step.done) return found.flat();
    found.push(step.value);
  }
}

/** The object that `opendir` returns. It reads all entries when the first one is asked for. */
export class Dir {
  readonly path: string;
  readonly #list: () => fs.Dirent[];
  readonly #endLater: EndLater;
  #entries: Iterator<fs.Dirent, undefined> | undefined;
  #isClosed = false;

  constructor(directory: string, list: () => fs.Dirent[], endLater: EndLater) {
    this.path = directory;
    this.#list = list;
    this.#endLater = endLater;
  }

  readSync(): fs.Dirent | null {
    this.#checkOpen();
    this.#entries ??= this.#list().values();
    return this.#entries.next().value ?? null;
  }

  closeSync(): void {
    this.#checkOpen();
    this.#isClosed = true;
  }

  read(done?: unknown): Promise<fs.Dirent | null> | undefined {
    const read = () => this.readSync();
    return settle(this.#entries === undefined ? this.#endLater(read) : Promise.resolve().then(read), done);
  }

  close(done?: unknown): Promise<void> | undefined {
    return settle(
      this.#endLater(() => this.closeSync()),
      done,
    );
  }

  [Symbol.asyncIterator](): AsyncGenerator<fs.Dirent> {
    return this.entries();
  }

  async *entries(): AsyncGenerator<fs.Dirent> {
    try {
      for (let entry = await this.read(); entry; entry = await this.read()) yield entry;
    } finally {
      await this.close();
    }
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#isClosed) await this.close();
  }

  #checkOpen(): void {
    if (this.#isClosed) throw Object.assign(new Error('Directory handle was closed'), { code: 'ERR_DIR_CLOSED' });
  }
}
Object.setPrototypeOf(Dir.prototype, fs.Dir.prototype);
// The getter of the base class reads a private field that only its own objects have.
Object.defineProperty(Dir.prototype, 'path', { value: '', writable: true });

function settle<T>(outcome: Promise<T>, done: unknown): Promise<T> | undefined {
  if (done === undefined) return outcome;
  report(done, outcome);
  return undefined;
}
