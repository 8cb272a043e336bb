/**
 * The files on the disk of a node, as its processes see them. `HostFiles` records each change, and decides which ones
 * survive a power failure; the rules are the same as in the simulation. All files are kept in memory. Errors are those
 * of Linux, and permissions are left to the kernel.
 */

import { constants } from 'node:fs';
import type { FileSystem } from '../../../../targets/target.ts';
import type { Random } from '../../../core/random.ts';
import type { CrashKind, CrashLoss, SyncedFile } from '../../disk-faults.ts';
import type { FileChange, FileEntry, FilePermissions } from '../../sim/os/file-changes.ts';
import type { ByteRange } from '../../sim/os/file-data.ts';
import { HostFiles } from '../../sim/os/file-system.ts';
import type { LogFiles } from '../../sim/os/log-files.ts';
import { SparseBuffer } from '../../sim/sparse-buffer.ts';

export const ROOT = 1;
/** As on ext4. Much larger positions would not be exact as numbers. */
const MAX_FILE_SIZE = 2 ** 44;
const SET_GROUP_ID = 0o2000;

type ErrorCode =
  | 'EEXIST'
  | 'EFBIG'
  | 'EINVAL'
  | 'EIO'
  | 'EISDIR'
  | 'ENAMETOOLONG'
  | 'ENOENT'
  | 'ENOSPC'
  | 'ENOSYS'
  | 'ENOTDIR'
  | 'ENOTEMPTY'
  | 'EOPNOTSUPP'
  | 'ESTALE';

export class FileError extends Error {
  readonly code: ErrorCode;

  constructor(code: ErrorCode) {
    super(code);
    this.code = code;
  }
}

export interface FileAttributes extends FilePermissions {
  readonly modifiedMs: number;
}

export interface Inode {
  readonly number: number;
  readonly type: FileEntry['type'];
  /** Of a symlink. */
  readonly target: string;
  readonly content: SparseBuffer;
  /** Of a directory. */
  readonly names: Map<string, Inode>;
  /** Of a directory other than the root. */
  parent?: Inode;
  attributes: FileAttributes;
  /** Number of names that it has. */
  links: number;
  /** Number of times that the kernel has looked it up. A deleted file remains usable as long as it is open. */
  lookups: number;
}

export interface NewFile extends FilePermissions {
  /** Of a symlink. */
  readonly target?: string;
}

interface Options {
  readonly fileSystem?: FileSystem | undefined;
  onWrite?(name: string | undefined): void;
  readonly logFiles?: LogFiles | undefined;
}

export class DiskFiles {
  readonly #host: HostFiles;
  readonly #onWrite: ((name: string | undefined) => void) | undefined;
  readonly #clock: () => number;
  #inodes = new Map<number, Inode>();
  #last = ROOT;
  /** The names that each open directory had when its listing began, by its handle. */
  readonly #listings = new Map<number, readonly string[]>();
  #lastHandle = 0;
  /** While the disk is full, nothing that needs more space is possible. */
  readonly #space: { readonly isFull: boolean };

  /** `clock` gives the time of changes, in milliseconds. */
  constructor(clock: () => number, space = { isFull: false }, { onWrite, logFiles, fileSystem }: Options = {}) {
    this.#onWrite = onWrite;
    this.#space = space;
    this.#clock = clock;
    this.#host = new HostFiles('/', clock, logFiles, fileSystem);
    this.#restore();
  }

  find(number: number): Inode {
    return this.#inodes.get(number) ?? fail('ESTALE');
  }

  lookUp(directory: number, name: string): Inode {
    return this.#directory(directory).names.get(name) ?? fail('ENOENT');
  }

  openListing(): number {
    return ++this.#lastHandle;
  }

  /**
   * The entries from a position on, each with the position of the next one. Positions refer to the names at the beginning
   * of the listing, so a program that deletes or creates files meanwhile gets each other entry exactly once.
   */
  *list(number: number, { handle, position }: { readonly handle: number; readonly position: number }) {
    const directory = this.#directory(number);
    const names = (position > 0 && this.#listings.get(handle)) || ['.', '..', ...directory.names.keys()];
    this.#listings.set(handle, names);
    const dots = [directory, directory.parent ?? directory];
    for (let at = position, name = names[at]; name !== undefined; name = names[++at]) {
      const inode = dots[at] ?? directory.names.get(name);
      if (inode !== undefined) yield { name, inode, next: at + 1 };
    }
  }

  closeListing(handle: number): void {
    this.#listings.delete(handle);
  }

  create(directory: number, name: string, { mode, user, group, target }: NewFile): Inode {
    const parent = this.#directory(directory);
    if (parent.names.has(name)) fail('EEXIST');
    if (this.#space.isFull) fail('ENOSPC');
    const number = ++this.#last;
    const entry = { type: typeOf(mode), target: target ?? '' };
    const inode = inodeOf(number, entry, { ...inherited(parent, { mode, user, group }), modifiedMs: this.#clock() });
    this.#inodes.set(number, inode);
    this.#apply(['create', number, entry.type, entry.target]);
    this.#recordAttributes(inode);
    this.#apply(['link', directory, name, number], this.#touch(parent));
    setName(parent, name, inode);
    inode.links++;
    return inode;
  }

  link(directory: number, name: string, number: number): Inode {
    const [parent, inode] = [this.#directory(directory), this.find(number)];
    if (parent.names.has(name)) fail('EEXIST');
    this.#apply(['link', directory, name, number], this.#touch(parent));
    setName(parent, name, inode);
    inode.links++;
    return inode;
  }

  /** Removes a file, or a directory if `isDirectory`. */
  remove(directory: number, name: string, isDirectory: boolean): void {
    const inode = this.lookUp(directory, name);
    if (isDirectory && inode.type !== 'directory') fail('ENOTDIR');
    if (!isDirectory && inode.type === 'directory') fail('EISDIR');
    if (inode.names.size > 0) fail('ENOTEMPTY');
    const parent = this.#directory(directory);
    this.#apply(['unlink', directory, name], this.#touch(parent));
    parent.names.delete(name);
    this.#dropName(inode);
  }

  /** Replaces the file that has the new name, unless `keepsOther`. */
  rename(from: readonly [number, string], to: readonly [number, string], keepsOther: boolean): void {
    const inode = this.lookUp(...from);
    const [source, target] = [this.#directory(from[0]), this.#directory(to[0])];
    const replaced = target.names.get(to[1]);
    if (replaced === inode) return;
    if (replaced !== undefined) {
      if (keepsOther) fail('EEXIST');
      if (inode.type === 'directory' && replaced.type !== 'directory') fail('ENOTDIR');
      if (inode.type !== 'directory' && replaced.type === 'directory') fail('EISDIR');
      if (replaced.names.size > 0) fail('ENOTEMPTY');
    }
    this.#touch(source);
    this.#apply(['rename', from, to], this.#touch(target));
    source.names.delete(from[1]);
    setName(target, to[1], inode);
    if (replaced !== undefined) this.#dropName(replaced);
  }

  write(number: number, position: number, bytes: Uint8Array): void {
    const inode = this.find(number);
    this.#checkRoom(inode, position + bytes.length);
    inode.content.write(position, bytes);
    // A copy. The method `slice` of a Buffer would return a view.
    this.#apply(['write', number, position, new Uint8Array(bytes)], this.#touch(inode));
  }

  resize(number: number, length: number): void {
    const inode = this.find(number);
    this.#checkRoom(inode, length);
    inode.content.resize(length);
    this.#apply(['truncate', number, length], this.#touch(inode));
  }

  setAttributes(number: number, changes: Partial<FileAttributes>): void {
    const inode = this.find(number);
    inode.attributes = { ...inode.attributes, ...changes };
    this.#recordAttributes(inode);
  }

  /** The kernel has forgotten this number of its lookups. */
  forget(number: number, lookups: number): void {
    const inode = this.#inodes.get(number);
    if (inode === undefined) return;
    inode.lookups -= lookups;
    this.#removeUnused(inode);
  }

  closed(number: number): void {
    this.#host.closed(number);
  }

  /** Begins a sync of what was written until now. Without a range, it includes the attributes. */
  beginSync(number: number, range?: ByteRange): SyncedFile {
    this.find(number);
    return this.#host.file(number, range);
  }

  get unsynced(): HostFiles['unsynced'] {
    return this.#host.unsynced;
  }

  /** Of the last power failure. */
  get record(): CrashLoss['record'] {
    return this.#host.log.record;
  }

  /** Makes everything durable at once. */
  syncAll(): void {
    this.#host.syncAll();
  }

  /** Simulates a power failure. The disk must be unmounted. */
  crash(kind: CrashKind, random: Random): CrashLoss {
    const loss = this.#host.crash(kind, random);
    this.#restore();
    return loss;
  }

  #checkRoom({ content }: Inode, length: number): void {
    if (length > MAX_FILE_SIZE) fail('EFBIG');
    if (this.#space.isFull && length > content.length) fail('ENOSPC');
  }

  #apply(change: FileChange, wallMs?: number): void {
    this.#host.apply(change, wallMs);
    this.#onWrite?.(this.#host.nameOf(change));
  }

  #directory(number: number): Inode {
    const inode = this.find(number);
    return inode.type === 'directory' ? inode : fail('ENOTDIR');
  }

  /** Sets the time of the last change, and returns it. */
  #touch(inode: Inode): number {
    const modifiedMs = this.#clock();
    inode.attributes = { ...inode.attributes, modifiedMs };
    return modifiedMs;
  }

  #recordAttributes({ number, attributes: { modifiedMs, ...permissions } }: Inode): void {
    this.#apply(['attributes', number, permissions, modifiedMs]);
  }

  #dropName(inode: Inode): void {
    inode.links--;
    this.#removeUnused(inode);
  }

  #removeUnused({ number, links, lookups }: Inode): void {
    if (links <= 0 && lookups <= 0 && number !== ROOT) this.#inodes.delete(number);
  }

  /** Shows the files that are on the host now. */
  #restore(): void {
    const image = this.#host.sparseImage();
    this.#listings.clear();
    this.#inodes = new Map(
      image.map((entry) => {
        const { permissions = { mode: constants.S_IFDIR | 0o755, user: 0, group: 0 }, modifiedMs } = entry;
        const details = { type: entry.type, target: entry.type === 'symlink' ? entry.target : '' };
        const inode = inodeOf(entry.inode, details, { ...permissions, modifiedMs: modifiedMs ?? this.#clock() });
        return [entry.inode, entry.type === 'file' ? { ...inode, content: entry.content } : inode];
      }),
    );
    for (const entry of image) {
      if (entry.type !== 'directory') continue;
      for (const [name, number] of entry.entries) {
        const inode = this.find(number);
        setName(this.find(entry.inode), name, inode);
        inode.links++;
      }
    }
  }
}

function inodeOf(number: number, { type, target }: Pick<Inode, 'type' | 'target'>, attributes: FileAttributes): Inode {
  const [content, names] = [new SparseBuffer(), new Map<string, Inode>()];
  return { number, type, target, content, names, attributes, links: 0, lookups: 0 };
}

function setName(directory: Inode, name: string, inode: Inode): void {
  directory.names.set(name, inode);
  if (inode.type === 'directory') inode.parent = directory;
}

/** A directory with the bit setgid gives its group to new files, and also the bit to new directories. */
function inherited({ attributes }: Inode, own: FilePermissions): FilePermissions {
  if ((attributes.mode & SET_GROUP_ID) === 0) return own;
  return { ...own, group: attributes.group, mode: own.mode | (typeOf(own.mode) === 'directory' ? SET_GROUP_ID : 0) };
}

/** Sockets and pipes are files without content. */
function typeOf(mode: number): FileEntry['type'] {
  const type = mode & constants.S_IFMT;
  return type === constants.S_IFDIR ? 'directory' : type === constants.S_IFLNK ? 'symlink' : 'file';
}

function fail(code: ErrorCode): never {
  throw new FileError(code);
}
