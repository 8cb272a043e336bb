/**
 * Holds the log files in a real directory open and reads what is appended to them, so that a later rename, deletion or
 * truncation takes no line back. It reads only when it is asked to, and keeps only what the files no longer have.
 */
import {
  appendFileSync,
  closeSync,
  constants,
  cpSync,
  existsSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  realpathSync,
  rmSync,
} from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { behindLink, LOST_LINES, LogPaths } from './log-path.ts';

export interface LogPlace {
  /** The entry of `logs`, or the link in one, that leads here. */
  readonly entry: string;
  /** The path in the stored run. */
  readonly name: string;
  /** The path on this machine, without links. */
  readonly path: string;
}

interface Options {
  readonly directory: string;
  readonly entries: readonly string[];
  /** A folder that need not exist, and that `finish` removes. */
  readonly scratch: string;
  onFound(entry: string): void;
  /** Called before the folder is listed. */
  onFolder?(path: string): void;
  /** `id` is the same for all names of a file. */
  onSeen?(place: LogPlace, id: string, isFirstTime: boolean): void;
  /** The file no longer has what was read from it. */
  onShrunk?(file: FollowedFile): void;
}

const CHUNK_BYTES = 2 ** 16;
/** A file that was truncated and has grown again has other bytes before the last position. */
const TAIL_BYTES = 256;
const NEWLINE = 10;

export class FollowedLogs {
  /** The entries and the links in them, also those that lead to nothing. */
  roots: readonly LogPlace[] = [];
  readonly #options: Options;
  readonly #files = new Map<string, FollowedFile>();
  /** Those that the last look has found, by their paths. */
  #found = new Map<string, FollowedFile>();
  #mirrors = 0;

  constructor(options: Options) {
    this.#options = { ...options, directory: realpathSync.native(options.directory) };
  }

  get files(): Iterable<FollowedFile> {
    return this.#files.values();
  }

  at(path: string): FollowedFile | undefined {
    return this.#found.get(path);
  }

  /** Reads the files at the entries and at `others`, and those that have left these places since the last look. */
  look(others: Iterable<LogPlace> = []): void {
    const [earlier, listed] = [this.#found, this.#listed()];
    this.#found = new Map();
    for (const file of earlier.values()) Object.assign(file, { isFound: false, isListed: false });
    for (const place of [...others, ...listed]) {
      const file = unlessGone(() => this.#fileAt(place));
      if (file === undefined) continue;
      this.#found.set(place.path, Object.assign(file, { place, isFound: true, isListed: listed.has(place) }));
    }
    for (const file of new Set([...earlier.values(), ...this.#found.values()])) this.read(file);
  }

  /** Returns whether the file has changed. */
  read(file: FollowedFile): boolean {
    const { size, mtimeNs } = fstatSync(file.descriptor, { bigint: true });
    const hasShrunk = !bytesOf(file.descriptor, file.length - file.tail.length, file.length).equals(file.tail);
    if (hasShrunk) {
      this.#setAside(file);
      this.#options.onShrunk?.(file);
    }
    const before = file.length;
    for (;;) {
      // A file that is written through a mapping ends with zeros, which later lines replace.
      const padded = bytesOf(file.descriptor, file.length, Math.min(Number(size), file.length + CHUNK_BYTES));
      const bytes = padded.subarray(0, padded.findLastIndex((byte) => byte !== 0) + 1);
      if (bytes.length === 0) break;
      appendFileSync(file.mirror, bytes);
      file.length += bytes.length;
      file.tail = Buffer.concat([file.tail, bytes.subarray(-TAIL_BYTES)]).subarray(-TAIL_BYTES);
    }
    file.modifiedNs = mtimeNs;
    return hasShrunk || file.length > before;
  }

  /** Closes the deleted files. No process may write to them any more. */
  releaseDeleted(): void {
    for (const file of this.#files.values()) if (fstatSync(file.descriptor).nlink === 0) this.#release(file);
  }

  /** Stores the lines that a copy of the entries lacks, as the last look has found them, and closes all files. */
  finish(stored: string): void {
    const { scratch } = this.#options;
    for (const file of this.#files.values()) this.#release(file);
    const lost = join(scratch, 'lost');
    if (existsSync(lost)) cpSync(lost, join(stored, `${LOST_LINES}1`), { recursive: true });
    this.close();
  }

  close(): void {
    for (const { descriptor } of this.#files.values()) closeSync(descriptor);
    this.#files.clear();
    this.#found.clear();
    rmSync(this.#options.scratch, { recursive: true, force: true });
  }

  #listed(): ReadonlySet<LogPlace> {
    const { directory, entries, onFound, onFolder } = this.#options;
    const [paths, places] = [new LogPaths(entries), new Set<LogPlace>()];
    const roots: LogPlace[] = [];
    const visit = (root: LogPlace, path: string): void => {
      const [{ entry }, name] = [root, relative(root.path, path)];
      const stats = lstatSync(path, { throwIfNoEntry: false });
      if (stats === undefined) return;
      if (stats.isSymbolicLink())
        paths.onLink({ directory, entry, folder: root.path, name, target: readlinkSync(path) });
      else if (name === '') onFound(entry);
      if (stats.isDirectory()) {
        onFolder?.(path);
        for (const child of readdirSync(path)) unlessGone(() => visit(root, join(path, child)));
      } else places.add({ entry, name: join(entry, name), path });
    };
    onFolder?.(directory);
    for (const entry of paths) {
      unlessGone(() => {
        // The entry can appear in each folder on the way to it.
        for (let above = dirname(entry); above !== dirname(above); above = dirname(above))
          if (existsSync(join(directory, above))) onFolder?.(behindLink(join(directory, above)));
        const named = join(directory, entry);
        const root = { entry, name: entry, path: behindLink(join(behindLink(dirname(named)), basename(named))) };
        roots.push(root);
        if (root.path !== directory) onFolder?.(dirname(root.path));
        visit(root, root.path);
      });
    }
    this.roots = roots;
    return places;
  }

  /** Undefined unless it is a regular file. */
  #fileAt(place: LogPlace): FollowedFile | undefined {
    const stats = lstatSync(place.path, { bigint: true, throwIfNoEntry: false });
    if (stats === undefined) return undefined;
    const known = this.#files.get(idOf(stats));
    const file = known ?? (stats.isFile() ? this.#open(place) : undefined);
    this.#options.onSeen?.(place, file?.id ?? idOf(stats), file !== undefined && known === undefined);
    return file;
  }

  #open(place: LogPlace): FollowedFile | undefined {
    const descriptor = openSync(place.path, constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOFOLLOW);
    // The name may belong to another file by now.
    const stats = fstatSync(descriptor, { bigint: true });
    const id = idOf(stats);
    if (!stats.isFile() || this.#files.has(id)) {
      closeSync(descriptor);
      return this.#files.get(id);
    }
    const { scratch } = this.#options;
    mkdirSync(scratch, { recursive: true, mode: 0o700 });
    const file = { id, descriptor, place, mirror: join(scratch, String(++this.#mirrors)), modifiedNs: stats.mtimeNs };
    return this.#files.getOrInsert(id, { ...file, isFound: true, isListed: true, length: 0, tail: Buffer.alloc(0) });
  }

  #release(file: FollowedFile): void {
    if (!file.isListed) {
      this.read(file);
      this.#setAside(file);
    }
    closeSync(file.descriptor);
    this.#files.delete(file.id);
    if (this.at(file.place.path) === file) this.#found.delete(file.place.path);
  }

  #setAside(file: FollowedFile): void {
    if (file.length === 0) return;
    const [lost, mirror] = [join(this.#options.scratch, 'lost', file.place.name), openSync(file.mirror, 'r')];
    try {
      mkdirSync(dirname(lost), { recursive: true });
      for (let at = 0; at < file.length; at += CHUNK_BYTES) appendFileSync(lost, bytesOf(mirror, at, at + CHUNK_BYTES));
      if (file.tail.at(-1) !== NEWLINE) appendFileSync(lost, '\n');
    } finally {
      closeSync(mirror);
    }
    rmSync(file.mirror);
    Object.assign(file, { length: 0, tail: Buffer.alloc(0) });
  }
}

export interface FollowedFile {
  readonly id: string;
  readonly descriptor: number;
  /** A file with the bytes that were read. */
  readonly mirror: string;
  /** Where it was found last. */
  place: LogPlace;
  /** Whether the last look has found it, and whether a copy of the entries has it. */
  isFound: boolean;
  isListed: boolean;
  /** The number of bytes that were read, the last ones of them, and the time of the last change before that. */
  length: number;
  tail: Buffer;
  modifiedNs: bigint;
}

const idOf = ({ dev, ino }: { readonly dev: bigint; readonly ino: bigint }): string => `${dev} ${ino}`;

function bytesOf(descriptor: number, start: number, end: number): Buffer {
  if (end <= start) return Buffer.alloc(0);
  const bytes = Buffer.allocUnsafe(end - start);
  return bytes.subarray(0, readSync(descriptor, bytes, 0, bytes.length, start));
}

/** The node changes its files meanwhile. The last copy reports a file that the harness may not read. */
export function unlessGone<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (['ENOENT', 'ENOTDIR', 'ELOOP', 'EINVAL', 'EACCES'].includes(code)) return undefined;
    throw error;
  }
}
