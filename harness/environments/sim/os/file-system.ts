/**
 * The files of a simulated host, as processes of Node.js change them, and what remains of them after a crash. The rules
 * are those of Linux file systems that journal their directories, which the developers of XFS call "strictly ordered
 * metadata consistency". Data is not ordered with the journal: the documentation of ext4 (`auto_da_alloc`) describes how
 * a file can be empty after a crash because it was renamed without fsync. Its default settings avoid this in some cases,
 * on which a target may rely if it names ext4 (ext4-journal.ts). The simulation and the FUSE disks of real processes both use this model.
 */

import type { Unsynced } from '../../../../nemesis/aiming/node-event.ts';
import type { FileSystem } from '../../../../targets/target.ts';
import type { Random } from '../../../core/random.ts';
import type { LostChange } from '../../causality.ts';
import { type CrashKind, type CrashLoss, drawOrder, type SyncedFile } from '../../disk-faults.ts';
import { DiskLog, FileLog, type LoggedCall } from '../disk-log.ts';
import type { SparseBuffer } from '../sparse-buffer.ts';
import { Ext4Journal } from './ext4-journal.ts';
import type { FileChange, FileEntry, FileImage, FilePermissions, TimedFileChange } from './file-changes.ts';
import { type ByteRange, type DataChange, FileData } from './file-data.ts';
import { crashLogged, logEntries, restorePlaces, settleNames } from './file-fates.ts';
import type { LogFiles } from './log-files.ts';

/**
 * A process also sees the real files of the machine, below those of its host. A directory that shows them has an entry
 * with this name, which no file can have: a symlink to the real directory.
 */
export const REAL_DIRECTORY = '/real';
/** A name with this inode hides the real file with the same name. The inode has no entry in an image. */
export const HIDDEN = 0;

export const ROOT = 1;

/** Linux writes data back by itself when it is 30 s old. It looks every 5 s. */
const [WRITE_BACK_MS, LOOK_MS] = [30_000, 5_000];

/** A process that sees the changes of the other processes of its host. */
export interface FileObserver {
  filesChanged(change: TimedFileChange): void;
}

/**
 * The files of one host, which survive its processes.
 *
 * - Data is durable after an fsync of its file. `FileData` decides what remains of later writes.
 * - Changes of directories (create, link, unlink, rename) are journalled in order. A prefix of the journal survives.
 * - Each successful fsync, of a file or of a directory, commits all earlier changes of directories. POSIX promises this
 *   only for the directory that is synced, and a crash of the kind `lose-names` keeps no more.
 * - Everything is durable 30 to 35 s after it was changed.
 * - A rename is atomic: after a crash the file has either the old or the new name.
 * - A file whose creation did not survive is gone. One whose data did not survive is empty or short.
 *
 * Data that is written before a file gets its first name is durable at once, because it is a copy of a real file.
 * Permissions and times are durable at once, too.
 */
export class HostFiles {
  readonly log = new DiskLog(() => this.#clock?.() ?? 0);
  readonly #ext4 = new Ext4Journal(() => this.#clock?.() ?? 0);
  readonly #isExt4: boolean;
  readonly #root = new Inode(this.log, ROOT, 'directory');
  readonly #hidden = new Inode(this.log, HIDDEN, 'file');
  readonly #inodes = new Map([this.#hidden, this.#root].map((inode) => [inode.number, inode]));
  readonly #clock: (() => number) | undefined;
  /** Changes of directories that some kind of crash can still undo, and all that follow them. */
  #journal: DirectoryChange[] = [];
  /** The number of the last change that a sync has committed. */
  #committed = 0;
  /** Files that may have un-synced writes. */
  readonly #dirty = new Set<FileData>();
  /** The changes up to these numbers are written back at these times. */
  #writeBacks: { readonly atMs: number; upTo: number }[] = [];
  #lastChange = 0;
  /** Undefined if the last change was one of a directory. */
  #lastWritten: FileData | undefined;
  readonly #observers = new Set<FileObserver>();
  readonly #logFiles: LogFiles | undefined;

  /**
   * `directory` exists from the start, and shows no real files. `clock` is in milliseconds. Without it, nothing is written
   * back.
   */
  constructor(directory = '/data', clock?: () => number, logFiles?: LogFiles, fileSystem?: FileSystem) {
    this.#isExt4 = fileSystem === 'ext4';
    this.#logFiles = logFiles;
    this.#clock = clock;
    const names = namesOf(directory);
    if (names.length > 0) this.#showRealFiles(this.#root, '/');
    let parent = this.#root;
    for (const [index, name] of names.entries()) {
      parent = this.#create(parent, name, 'directory');
      if (index < names.length - 1) this.#showRealFiles(parent, `/${names.slice(0, index + 1).join('/')}`);
    }
    this.#persist(this.#journal.length);
    parent.log.isHome = true;
    this.log.close();
  }

  /** Writes a file that is on the host before a process starts, such as its configuration. It is durable. */
  write(file: string, text: string): void {
    const names = namesOf(file);
    const last = names.pop() ?? missing('a name');
    let directory = this.#root;
    for (const name of names) {
      const existing = directory.names.current.get(name);
      directory = existing?.type === 'directory' ? existing : this.#create(directory, name, 'directory');
    }
    this.#create(directory, last, 'file').data.replace({ position: 0, bytes: Buffer.from(text) });
    this.#logFiles?.findIn(this.#root);
    this.#persist(this.#journal.length);
  }

  /** Tells the process about each change that another process makes, until the returned function is called. */
  observe(process: FileObserver): () => void {
    this.#observers.add(process);
    return () => this.#observers.delete(process);
  }

  /** Applies a change that a process made at this time, and tells the other processes about it. */
  applyFrom(process: FileObserver, [wallMs, change]: TimedFileChange): void {
    this.apply(change, wallMs);
    for (const other of this.#observers) if (other !== process) other.filesChanged([wallMs, change]);
  }

  apply(change: FileChange, wallMs?: number): void {
    switch (change[0]) {
      case 'create':
        this.#inodes.set(change[1], new Inode(this.log, change[1], change[2], change[3]));
        return;
      case 'write':
        this.#write(change[1], { position: change[2], bytes: change[3] }, wallMs);
        return;
      case 'truncate':
        this.#write(change[1], { length: change[2] }, wallMs);
        return;
      case 'link':
        this.#record([{ directory: this.#find(change[1]), name: change[2], inode: this.#find(change[3]) }], wallMs);
        this.#logFiles?.findIn(this.#root);
        return;
      case 'unlink':
        this.#record([this.#removalOf(this.#find(change[1]), change[2])], wallMs);
        return;
      case 'attributes':
        Object.assign(this.#find(change[1]), { permissions: change[2], modifiedMs: change[3] });
        return;
      case 'rename': {
        const [, [from, oldName], [to, newName]] = change;
        const [source, target] = [this.#find(from), this.#find(to)];
        const inode = source.names.current.get(oldName) ?? missing(`${oldName} in directory ${from}`);
        this.#record([this.#removalOf(source, oldName), { directory: target, name: newName, inode }], wallMs);
        this.#logFiles?.findIn(this.#root);
      }
    }
  }

  /** A process has closed this file, which may be one of another disk. */
  closed(number: number): void {
    const data = this.#inodes.get(number)?.data;
    if (data !== undefined) this.#ext4.closed(data, () => this.#nextChange());
  }

  /** What a change has written, for faults that wait for a write. Undefined if it changes no data and no name. */
  nameOf(change: FileChange): string | undefined {
    if (change[0] === 'write' || change[0] === 'truncate') {
      const name = this.#inodes.get(change[1])?.name;
      // A kind of its own, because faults would hardly hit the one truncation of a log among its many appends.
      return change[0] === 'write' || name === undefined ? name : `the length of ${name}`;
    }
    if (change[0] === 'rename') return `directory entry ${change[2][1]}`;
    const isEntry = change[0] === 'unlink' || (change[0] === 'link' && change[2] !== REAL_DIRECTORY);
    return isEntry ? `directory entry ${change[2]}` : undefined;
  }

  /** What a power failure could undo now. */
  get unsynced(): Unsynced {
    this.#writeBack();
    // Each clean file is looked at once, so this takes constant time for each write.
    for (const data of this.#dirty) {
      if (!data.isDurable(Infinity)) break;
      this.#dirty.delete(data);
    }
    return { data: this.#dirty.size > 0, names: this.#journal.some((change) => !change.isCopy && !isSynced(change)) };
  }

  /** The files that a new process sees. */
  image(): FileImage {
    return this.#reachable('current').map((inode) => inode.entry((content) => content.copy()));
  }

  /** The same, but holes stay holes. */
  sparseImage(): readonly FileEntry<SparseBuffer>[] {
    return this.#reachable('current').map((inode) => inode.entry((content) => content.clone()));
  }

  /** Begins a sync of a directory, a file, or only the data in a range of a file. */
  file(number: number, range?: ByteRange): SyncedFile {
    const inode = this.#find(number);
    const { data } = inode;
    const { drops } = data;
    this.#writeBack();
    const committedOnExt4 = this.#ext4.commitOfSync(inode.type === 'file' ? data : 'directory', this.#lastChange, {
      onlyData: range !== undefined,
    });
    return {
      name: inode.name,
      lastWrite: this.#lastChange,
      isDurable: (upTo) => data.isDurable(upTo, range),
      makeDurable: (upTo) => {
        data.makeDurable(upTo, range);
        inode.log.synced(upTo, range);
        inode.syncedUpTo = Math.max(inode.syncedUpTo, upTo);
        this.#committed = Math.max(this.#committed, upTo);
        this.#ext4.commit(committedOnExt4);
        this.#persist(this.#countWhile(isSynced));
      },
      drop: (upTo) => {
        data.drop(upTo, range);
        inode.log.dropped(upTo);
      },
      wasDropped: () => data.drops > drops,
    };
  }

  /** Makes all changes durable, as the command `sync` does. */
  syncAll(upTo = this.#lastChange): void {
    this.#ext4.commit(upTo);
    for (const data of this.#dirty) {
      data.makeDurable(upTo);
      if (data.isDurable(Infinity)) this.#dirty.delete(data);
    }
    this.#persist(this.#countWhile(({ number }) => number <= upTo));
  }

  /**
   * Decides which un-synced changes survive, see `CrashKind`. Each change of a directory counts as one write without
   * bytes. Adds what is undone to `lost`, the changes of directories first.
   */
  crash(wanted: CrashKind, random: Random, lost?: LostChange[]): CrashLoss {
    this.#writeBack();
    const before = new Set(this.#reachable('current'));
    const kind = drawOrder(wanted, () => this.#hasOneOrder(), random);
    const { kept, end } = this.#drawJournal(kind, random);
    if (this.#isExt4) for (const data of this.#dirty) this.#ext4.store(data, end);
    const crashFile = (inode: Inode, own: CrashKind): CrashLoss =>
      crashLogged(inode, own, random, { isUsed: this.#isExt4, flushedUpTo: this.#ext4.flushedUpTo(inode.data, end) });
    let [writes, bytes] = [this.#journal.length - kept.length, 0];
    const survives = new Set(kept);
    const unsynced = this.#journal.filter((change) => !isSynced(change));
    settleNames(unsynced, survives, this.#ext4.committed);
    for (const change of this.#journal) if (!survives.has(change) && !change.isCopy) lost?.push(...lostAs(change));
    const add = ({ name: file }: Inode, loss: CrashLoss): void => {
      writes += loss.writes;
      bytes += loss.bytes;
      if (loss.writes > 0 && file !== undefined) lost?.push({ call: 'write', file, times: loss.writes });
    };
    this.#journal = kept;
    this.#persist(kept.length);
    this.#dirty.clear();
    this.#writeBacks = [];
    this.#ext4.commit(this.#lastChange);
    const survivors = this.#reachable('durable');
    for (const inode of survivors) {
      // On ext4, the size of a file is in the journal, too. So no later append survives a lost name, but an overwrite can.
      const isBehind = this.#isExt4 && inode.data.resizesAfter(end);
      const own = isBehind || (kind === 'keep-last' && inode.data !== this.#lastWritten) ? 'lose' : kind;
      if (before.delete(inode)) add(inode, crashFile(inode, own));
      // The process had deleted this file, so it does not miss its data.
      else inode.data.crash(own, random, this.#isExt4);
    }
    for (const inode of before) add(inode, crashFile(inode, 'lose'));
    this.log.close();
    this.#inodes.clear();
    let highest = survivors.reduce((most, { number }) => Math.max(most, number), ROOT);
    for (const inode of [this.#hidden, ...survivors]) {
      // A deleted file is back, and a later process has given its number to another one.
      if (this.#inodes.has(inode.number)) inode.number = ++highest;
      this.#inodes.set(inode.number, inode);
      // A file whose rename is undone has its old name again.
      for (const [name, child] of inode.names.durable) if (inode.names.current.get(name) !== child) child.name = name;
      inode.names.current = new Map(inode.names.durable);
    }
    countReferences(survivors);
    restorePlaces(survivors);
    return { writes, bytes };
  }

  #hasOneOrder(): boolean {
    const [first, second] = [...this.#dirty].filter((data) => !data.isDurable(Infinity));
    return second === undefined && first?.hasOverwrites !== true;
  }

  /** The changes of directories that survive, and the change up to which the journal of ext4 then does. */
  #drawJournal(kind: CrashKind, random: Random): { kept: DirectoryChange[]; end: number } {
    const { committed } = this.#ext4;
    const drawn = kind === 'lose-names' && this.#isExt4 ? [] : this.#survivingChanges(kind, random);
    const isWhole = kind !== 'lose' && kind !== 'lose-names' && drawn.length === this.#journal.length;
    const named = Math.max(committed, drawn.findLast(({ isCopy }) => !isCopy)?.number ?? 0);
    const end = isWhole ? this.#drawEndAfter(named, random) : named;
    return { kept: this.#isExt4 ? this.#journal.filter(({ number }) => number <= end) : drawn, end };
  }

  /** Only an overwrite can overtake a truncation. Without one, a shorter journal is the state of an earlier power failure. */
  #drawEndAfter(change: number, random: Random): number {
    const truncations = this.#isExt4 ? this.#ext4.truncationsAfter(change) : [];
    const mayEnd = truncations.length > 0 && this.#dirty.values().some((data) => data.hasOverwrites);
    return mayEnd && random.chance(0.5) ? random.pick(truncations) - 1 : this.#lastChange;
  }

  #survivingChanges(kind: CrashKind, random: Random): DirectoryChange[] {
    const journal = this.#journal;
    if (kind === 'lose-names') return syncedChanges(journal);
    if (kind === 'tear-sectors' || kind === 'keep-last') return journal;
    const committed = this.#countWhile(({ number }) => number <= this.#committed);
    return journal.slice(0, committed + (kind === 'lose' ? 0 : random.int(journal.length - committed + 1)));
  }

  /** The number of changes at the beginning of the journal that have this property. */
  #countWhile(holds: (change: DirectoryChange) => boolean): number {
    const other = this.#journal.findIndex((change) => !holds(change));
    return other < 0 ? this.#journal.length : other;
  }

  /** Numbers a change, and notes when it will be written back. */
  #nextChange(): number {
    const number = ++this.#lastChange;
    if (this.#clock === undefined) return number;
    const atMs = Math.ceil(this.#clock() / LOOK_MS) * LOOK_MS + WRITE_BACK_MS;
    const last = this.#writeBacks.at(-1);
    if (last?.atMs === atMs) last.upTo = number;
    else {
      this.#writeBack();
      this.#writeBacks.push({ atMs, upTo: number });
    }
    return number;
  }

  /** Catches up on the write-backs that are due. This needs no timer, because only syncs and crashes can tell. */
  #writeBack(): void {
    const nowMs = this.#clock?.() ?? 0;
    for (let [next] = this.#writeBacks; next !== undefined && next.atMs <= nowMs; [next] = this.#writeBacks) {
      this.#writeBacks.shift();
      this.syncAll(next.upTo);
    }
  }

  #create(parent: Inode, name: string, type: FileEntry['type'], target?: string): Inode {
    const inode = new Inode(this.log, Math.max(...this.#inodes.keys()) + 1, type, target);
    this.#inodes.set(inode.number, inode);
    this.#record([{ directory: parent, name, inode }]);
    return inode;
  }

  #showRealFiles(directory: Inode, target: string): void {
    this.#create(directory, REAL_DIRECTORY, 'symlink', target);
  }

  #find(inode: number): Inode {
    return this.#inodes.get(inode) ?? missing(`inode ${inode}`);
  }

  /** Keeps the name if the directory shows real files, because a real file with this name must stay hidden. */
  #removalOf(directory: Inode, name: string): EntryChange {
    return { directory, name, inode: directory.names.current.has(REAL_DIRECTORY) ? this.#hidden : undefined };
  }

  #write(number: number, write: DataChange, wallMs?: number): void {
    const inode = this.#find(number);
    const { data, references, wasNamed } = inode;
    this.#logFiles?.change(inode, write);
    inode.modifiedMs = wallMs ?? inode.modifiedMs;
    if (!wasNamed) {
      inode.isCopy = true;
      data.replace(write);
    } else if (references > 0) {
      // Otherwise the file is deleted, and nobody can open it after the crash.
      data.write(this.#nextChange(), write);
      if ('bytes' in write) inode.log.wrote(this.#lastChange, write.position, write.bytes);
      else {
        this.#ext4.truncated(this.#lastChange, data, { empties: write.length === 0 && inode.log.size > 0 });
        inode.log.resized(this.#lastChange, write.length);
      }
      this.#dirty.add(data);
      this.#lastWritten = data;
    }
  }

  #record(entries: readonly EntryChange[], wallMs?: number): void {
    const number = this.#nextChange();
    this.#lastWritten = undefined;
    const isCopy = entries.every(addsCopy);
    const call = logEntries(entries, isCopy);
    this.#journal.push({ number, entries, isCopy, call });
    this.#ext4.named(number, entries.at(-1)?.inode?.data, { replaces: call?.replaces === true });
    for (const entry of entries) {
      entry.directory.modifiedMs = wallMs ?? entry.directory.modifiedMs;
      entry.inode?.hold();
      if (entry.inode !== undefined) entry.inode.name = entry.name;
      setEntry('current', entry);
    }
  }

  /** Makes the first `count` changes of the journal durable. */
  #persist(count: number): void {
    for (const { entries } of this.#journal.splice(0, count)) {
      for (const entry of entries) {
        setEntry('durable', entry);
        entry.inode?.release();
      }
    }
  }

  #reachable(view: View): Inode[] {
    const found = new Set([this.#root]);
    // The loop also visits the inodes that it adds.
    for (const { names } of found) {
      for (const inode of names[view].values()) if (inode !== this.#hidden) found.add(inode);
    }
    return [...found];
  }
}

type View = 'current' | 'durable';

interface EntryChange {
  readonly directory: Inode;
  readonly name: string;
  /** Undefined if the name is removed. */
  readonly inode: Inode | undefined;
}

/** The entries change together or not at all. */
interface DirectoryChange {
  readonly number: number;
  readonly entries: readonly EntryChange[];
  /** It adds what was among the real files before, so the process has no reason to sync it. */
  readonly isCopy: boolean;
  readonly call: LoggedCall | undefined;
}

function lostAs({ entries: [first, second] }: DirectoryChange): readonly LostChange[] {
  if (first === undefined) return [];
  if (second !== undefined) return [{ call: 'rename', file: first.name, to: second.name, times: 1 }];
  return [{ call: (first.inode?.number ?? HIDDEN) === HIDDEN ? 'removal' : 'creation', file: first.name, times: 1 }];
}

const addsCopy = ({ name, inode }: EntryChange): boolean =>
  inode?.wasNamed === false && (name === REAL_DIRECTORY || inode.isCopy || inode.names.current.has(REAL_DIRECTORY));

/** A rename between two directories is atomic, so the sync of one of them is enough. */
const isSynced = ({ number, entries }: DirectoryChange): boolean =>
  entries.some(({ directory }) => directory.syncedUpTo >= number);

/**
 * The changes whose directory was synced, and those that they build on: earlier changes of the other directory of a
 * rename, and all before the move of a directory, which could otherwise end up inside itself.
 */
function syncedChanges(journal: readonly DirectoryChange[]): DirectoryChange[] {
  const needed = new Set<Inode>();
  let needsAll = false;
  const kept: DirectoryChange[] = [];
  for (const change of journal.toReversed()) {
    const { entries } = change;
    const isNeeded = needsAll || isSynced(change) || entries.some(({ directory }) => needed.has(directory));
    if (isNeeded || change.isCopy) kept.push(change);
    if (!isNeeded) continue;
    for (const { directory } of entries) needed.add(directory);
    const [from, to] = entries;
    if (to?.inode?.type === 'directory' && to.directory !== from?.directory) needsAll = true;
  }
  return kept.reverse();
}

class Inode {
  number: number;
  readonly type: FileEntry['type'];
  readonly target: string;
  readonly data = new FileData();
  readonly log: FileLog;
  readonly names: { [view in View]: Map<string, Inode> } = { current: new Map(), durable: new Map() };
  /** Number of names in the current and the durable directories and in the journal. */
  references = 0;
  wasNamed = false;
  /** The last name that it was given. */
  name: string | undefined;
  /** Whether it began as the copy of a real file. */
  isCopy = false;
  /** The number of the last change before its last successful sync. */
  syncedUpTo = 0;
  modifiedMs: number | undefined;
  permissions: FilePermissions | undefined;

  constructor(disk: DiskLog, number: number, type: FileEntry['type'], target = '') {
    this.log = new FileLog(disk);
    this.log.isDirectory = type === 'directory';
    this.number = number;
    this.type = type;
    this.target = target;
  }

  hold(): void {
    this.references++;
    this.wasNamed = true;
  }

  /** Frees the memory of a deleted file when no crash can bring it back. */
  release(): void {
    if (--this.references !== 0) return;
    this.data.clear();
    this.log.freeContents();
  }

  entry<Content>(copyOf: (content: SparseBuffer) => Content): FileEntry<Content> {
    const { number: inode, type, modifiedMs, permissions } = this;
    const common = { inode, modifiedMs, permissions };
    if (type === 'file') return { ...common, type, content: copyOf(this.data.read()) };
    if (type === 'symlink') return { ...common, type, target: this.target };
    return { ...common, type, entries: [...this.names.current].map(([name, { number }]) => [name, number]) };
  }
}

function setEntry(view: View, { directory, name, inode }: EntryChange): void {
  const names = directory.names[view];
  const old = names.get(name);
  if (inode === undefined) names.delete(name);
  else names.set(name, inode);
  inode?.hold();
  old?.release();
}

function countReferences(inodes: readonly Inode[]): void {
  for (const inode of inodes) inode.references = 0;
  for (const { names } of inodes) {
    for (const view of [names.current, names.durable]) for (const inode of view.values()) inode.references++;
  }
}

function namesOf(file: string): string[] {
  return file.split('/').filter((name) => name !== '');
}

function missing(what: string): never {
  throw new Error(`a file operation on something that does not exist: ${what}`);
}
