/**
 * The files of a node while it runs: those of its simulated disk, and below them those of this machine, which are
 * copied before they change. Each change also goes to `HostFiles`, from which the next start builds a new tree.
 */
import { readFileSync } from 'node:fs';
import type { FileChange, FileEntry } from '../os/file-changes.ts';
import { HIDDEN, REAL_DIRECTORY } from '../os/file-system.ts';
import { SparseBuffer } from '../sparse-buffer.ts';
import { type Channel, LayerStuck } from './channel.ts';
import { Inode } from './inode.ts';
import { MACHINE, S, unsupported } from './linux.ts';
import { LIMITS } from './protocol.ts';

interface Surroundings {
  readonly channel: Channel;
  record(change: FileChange): void;
  wallMs(): number;
  gap(what: string): void;
}

const USUAL_MODES = { file: S.REG | 0o644, directory: S.DIR | 0o700, symlink: S.LNK | 0o777 } as const;
/** Files of the machine are counted apart, because programs look at other ones on another machine. */
const FIRST_OTHER_NUMBER = 2 ** 30;

export class FileTree {
  readonly root: Inode;
  readonly #around: Surroundings;
  #lastNumber: number;
  #lastOtherNumber = FIRST_OTHER_NUMBER;
  #lastSlot = 0;
  readonly #freeSlots: number[] = [];
  readonly #bySlot = new Map<number, Inode>();

  constructor(image: readonly FileEntry<SparseBuffer>[], around: Surroundings) {
    this.#around = around;
    this.#lastNumber = image.reduce((last, { inode }) => Math.max(last, inode), 1);
    this.root = restored(image);
  }

  numberOf(inode: Inode): number {
    inode.shownNumber ??= inode.number ?? ++this.#lastOtherNumber;
    return inode.shownNumber;
  }

  create(parent: Inode, name: string, inode: Inode): Inode {
    Object.assign(inode, { links: 0, modifiedMs: this.#around.wallMs(), isVolatile: parent.isVolatile });
    if (!inode.isVolatile) this.#addToDisk(inode);
    this.link(parent, name, inode);
    return inode;
  }

  link(parent: Inode, name: string, inode: Inode): void {
    const [directory, file] = [this.save(parent), this.save(inode)];
    if (directory !== undefined && file !== undefined) this.#around.record(['link', directory, name, file]);
    parent.put(name, inode).links++;
    this.#touch(parent);
  }

  unlink(parent: Inode, name: string): void {
    const directory = this.save(parent);
    if (directory !== undefined) this.#around.record(['unlink', directory, name]);
    this.#remove(parent, name);
  }

  rename(inode: Inode, [from, oldName]: readonly [Inode, string], [to, newName]: readonly [Inode, string]): void {
    const [file, source, target] = [this.save(inode), this.save(from), this.save(to)];
    if (file !== undefined && source !== undefined && target !== undefined)
      this.#around.record(['rename', [source, oldName], [target, newName]]);
    inode.links++;
    this.#remove(from, oldName);
    this.#remove(to, newName);
    to.put(newName, inode);
  }

  setAttributes(inode: Inode, changes: Partial<Pick<Inode, 'mode' | 'modifiedMs'>>): void {
    const number = this.save(inode);
    const { mode, modifiedMs } = Object.assign(inode, changes);
    const permissions = { mode, user: MACHINE.user, group: MACHINE.user };
    if (number !== undefined) this.#around.record(['attributes', number, permissions, modifiedMs]);
  }

  /** The native layer has made this write. */
  wrote(inode: Inode, position: number, bytes: Uint8Array): void {
    inode.size = Math.max(inode.size, position + bytes.length);
    if (inode.number !== undefined) this.#around.record(['write', inode.number, position, bytes]);
    this.#touch(inode);
  }

  resize(inode: Inode, size: number): void {
    if (size > LIMITS.fileSize) unsupported(`for a file of ${size} bytes`, 'EFBIG');
    const number = this.save(inode);
    this.#around.channel.send('resize', [this.slotOf(inode), size]);
    if (number !== undefined && size !== inode.size) this.#around.record(['truncate', number, size]);
    inode.size = size;
    this.#touch(inode);
  }

  /** Gives the content to the native layer, unless it has it. */
  slotOf(inode: Inode): number {
    if (inode.slot !== 0) return inode.slot;
    const { channel } = this.#around;
    const slot = this.#freeSlots.pop() ?? ++this.#lastSlot;
    if (slot === LIMITS.slots) throw new LayerStuck(`has more than ${slot} files`);
    channel.send('resize', [slot, inode.size]);
    if (inode.text !== undefined) channel.send('store', [slot, 0], Buffer.from(inode.text));
    for (const [position, bytes] of inode.stored?.dataIn(0, inode.size) ?? [])
      channel.send('store', [slot, position], bytes);
    Object.assign(inode, { slot, stored: undefined });
    this.#bySlot.set(slot, inode);
    return slot;
  }

  inSlot(slot: number): Inode | undefined {
    return this.#bySlot.get(slot);
  }

  freeIfUnused(inode: Inode): void {
    if (inode.slot === 0 || inode.opens > 0 || (inode.links > 0 && inode.text === undefined)) return;
    this.#around.channel.send('resize', [inode.slot, 0]);
    this.#freeSlots.push(inode.slot);
    this.#bySlot.delete(inode.slot);
    inode.slot = 0;
  }

  /** Puts a file of the machine on the simulated disk. Returns its number there, unless it is volatile. */
  save(inode: Inode): number | undefined {
    const { parent, realPath } = inode;
    if (inode.number !== undefined || inode.isVolatile || parent === undefined) return inode.number;
    const content = inode.type === S.REG && realPath !== undefined ? contentOf(realPath) : undefined;
    const [directory, number] = [this.save(parent), this.#addToDisk(inode)];
    if (content !== undefined) {
      Object.assign(inode, { realPath: undefined, size: content.length, stored: new SparseBuffer() });
      inode.stored?.write(0, content);
      this.#around.record(['write', number, 0, content]);
    } else if (realPath !== undefined) {
      this.#around.record(['create', ++this.#lastNumber, 'symlink', realPath]);
      this.#around.record(['link', number, REAL_DIRECTORY, this.#lastNumber]);
    }
    if (directory !== undefined && inode.links > 0) this.#around.record(['link', directory, inode.name, number]);
    return number;
  }

  #addToDisk(inode: Inode): number {
    const number = ++this.#lastNumber;
    const type = inode.type === S.DIR ? 'directory' : inode.type === S.LNK ? 'symlink' : 'file';
    inode.number = number;
    this.#around.record(['create', number, type, inode.target]);
    this.setAttributes(inode, {});
    return number;
  }

  #remove(parent: Inode, name: string): void {
    const inode = parent.find(name);
    parent.put(name, undefined);
    this.#touch(parent);
    if (inode === undefined) return;
    inode.links--;
    this.#tellWatchers(inode);
    this.freeIfUnused(inode);
  }

  #touch(inode: Inode): void {
    inode.modifiedMs = this.#around.wallMs();
    inode.givenTimes[1] = undefined;
    this.#tellWatchers(inode);
  }

  #tellWatchers(inode: Inode): void {
    const isWatched = inode.watchers > 0 || (inode.type !== S.DIR && inode.parent?.watchers);
    if (isWatched) this.#around.gap('an event of inotify');
  }
}

function contentOf(realPath: string): Buffer {
  try {
    return readFileSync(realPath);
  } catch {
    return unsupported(`to change ${realPath}, which the harness cannot read`, 'EACCES');
  }
}

function restored(image: readonly FileEntry<SparseBuffer>[]): Inode {
  const inodes = new Map(image.map((entry) => [entry.inode, inodeOf(entry)]));
  for (const entry of image) {
    const parent = inodes.get(entry.inode);
    if (entry.type !== 'directory' || parent === undefined) continue;
    for (const [name, number] of entry.entries) {
      const inode = inodes.get(number);
      if (name === REAL_DIRECTORY) parent.realPath = inode?.target;
      else if (number === HIDDEN) parent.entries.set(name, undefined);
      else if (inode !== undefined) parent.put(name, inode).links++;
    }
  }
  const [root] = inodes.values();
  if (root === undefined) throw new Error('the image of a disk has no root');
  return Object.assign(root, { links: 1 });
}

function inodeOf(entry: FileEntry<SparseBuffer>): Inode {
  return new Inode(entry.permissions?.mode ?? USUAL_MODES[entry.type], {
    number: entry.inode,
    links: 0,
    ...(entry.modifiedMs !== undefined && { modifiedMs: entry.modifiedMs }),
    ...(entry.type === 'file' && { stored: entry.content, size: entry.content.length }),
    ...(entry.type === 'symlink' && { target: entry.target, size: Buffer.byteLength(entry.target) }),
  });
}
