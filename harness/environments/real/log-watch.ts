/**
 * Reads the log files of a running node on this machine after each write, and notices when lines may have escaped: a file
 * has shrunk, or was created, written and removed before the harness could open it. followed-logs.ts keeps the lines.
 */
import { closeSync, type FSWatcher, fstatSync, openSync, statSync, watch } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isWithin } from '../../core/files-below.ts';
import { type FollowedFile, FollowedLogs, type LogPlace, unlessGone } from '../followed-logs.ts';
import type { OnLogPath } from '../log-path.ts';

interface Options {
  readonly directory: string;
  readonly entries: readonly string[];
  readonly scratch: string;
  readonly onLogPath?: OnLogPath | undefined;
  /** A start script and its program may both empty a log. */
  isStarting(): boolean;
  onFailure(error: unknown): void;
}

/** What became of one path. The events of a folder come in their order, but later than a look may see their effect. */
interface Name {
  readonly place: LogPlace;
  /** Whether the file that has this name now was written, and how many files were written under it. */
  isWritten: boolean;
  written: number;
  readonly seen: Set<string>;
  /** The number of files that were seen here first, and whether a file has come or gone while the harness watched. */
  seenFirst: number;
  hasEvents: boolean;
}

/** For writes through a mapping, and for links to other folders, which give no events. */
const POLL_MS = 1_000;

export class LogWatch {
  readonly #options: Options;
  readonly #logs: FollowedLogs;
  /** The descriptor keeps the number of the inode from being used for another folder. */
  readonly #folders = new Map<string, { inode: bigint; descriptor: number; watcher: FSWatcher }>();
  readonly #names = new Map<string, Name>();
  /** Where a rotation has put files, outside of the entries. */
  readonly #rotated = new Map<string, LogPlace>();
  /** The path that a written file has left with the last event. */
  #left: LogPlace | undefined;
  #due: { readonly written: Set<string>; hasNewNames: boolean } | undefined;
  #isClosed = false;
  readonly #poll = setInterval(() => this.#guard(() => this.#readAll()), POLL_MS).unref();

  constructor(options: Options) {
    this.#options = options;
    this.#logs = new FollowedLogs({
      ...options,
      onFound: (entry) => options.onLogPath?.(entry, 'read'),
      onFolder: (path) => unlessGone(() => this.#watch(path)),
      onSeen: (place, id, isFirstTime) => {
        const name = this.#nameOf(place);
        name.seen.add(id);
        name.seenFirst += Number(isFirstTime);
      },
      onShrunk: (file) => this.#emptied(file),
    });
  }

  /** The node is down, so its next start may empty the files. */
  settle(): void {
    this.#guard(() => {
      this.#readAll();
      this.#logs.releaseDeleted();
    });
  }

  look(): void {
    this.#guard(() => this.#readAll());
  }

  /** The node must be down. See `FollowedLogs.finish`. */
  async finish(stored: string): Promise<void> {
    // The events of the last writes come with the next turn of the event loop, and their look after it.
    for (let turn = 0; turn < 2; turn++) await nextTurn();
    this.#guard(() => {
      this.#readAll();
      for (const { entry } of this.#missed()) this.#options.onLogPath?.(entry, 'erased');
      this.#logs.finish(stored);
    });
    this.#close();
  }

  #close(): void {
    this.#isClosed = true;
    clearInterval(this.#poll);
    for (const path of this.#folders.keys()) this.#unwatch(path);
    this.#logs.close();
  }

  #guard(work: () => void): void {
    if (this.#isClosed) return;
    try {
      work();
    } catch (error) {
      this.#options.onFailure(error);
      this.#close();
    }
  }

  #watch(path: string): void {
    const { ino: inode } = statSync(path, { bigint: true });
    if (this.#folders.get(path)?.inode === inode) return;
    this.#unwatch(path);
    const descriptor = openSync(path, 'r');
    try {
      const watcher = watch(path, { persistent: false }, (event, name) => this.#note(event, join(path, name ?? '')));
      watcher.on('error', (error) => this.#options.onFailure(error));
      this.#folders.set(path, { inode, descriptor, watcher });
    } catch (error) {
      closeSync(descriptor);
      throw error;
    }
  }

  #unwatch(path: string): void {
    const folder = this.#folders.get(path);
    if (folder === undefined) return;
    this.#folders.delete(path);
    folder.watcher.close();
    closeSync(folder.descriptor);
  }

  /** `rename` is the event of each name that comes or goes. A move has two of them in a row. */
  #note(event: 'rename' | 'change', path: string): void {
    const place = this.#placeOf(path) ?? (event === 'rename' ? this.#rotatedTo(path) : undefined);
    const name = place && this.#nameOf(place);
    if (event === 'rename') {
      this.#left = name?.isWritten ? place : undefined;
      if (name !== undefined) Object.assign(name, { isWritten: false, hasEvents: true });
      this.#soon().hasNewNames = true;
    } else if (name !== undefined) {
      name.written += Number(!name.isWritten);
      name.isWritten = true;
      this.#soon().written.add(path);
    }
  }

  #placeOf(path: string): LogPlace | undefined {
    const root = this.#logs.roots.find((one) => isWithin(path, one.path));
    return root ? { ...root, name: join(root.name, relative(root.path, path)), path } : this.#rotated.get(path);
  }

  /** `app.log` can become `app.log.1` or `app-monday.log`. */
  #rotatedTo(path: string): LogPlace | undefined {
    const from = this.#left;
    if (from === undefined || dirname(path) !== dirname(from.path)) return undefined;
    if (!basename(path).startsWith(basename(from.path).replace(/(?<=.)\..*/, ''))) return undefined;
    return this.#rotated.getOrInsert(path, { ...from, name: join(dirname(from.name), basename(path)), path });
  }

  #nameOf(place: LogPlace): Name {
    const fresh = (): Name => ({
      place,
      isWritten: false,
      written: 0,
      seen: new Set(),
      seenFirst: 0,
      hasEvents: false,
    });
    return this.#names.getOrInsertComputed(place.path, fresh);
  }

  /** One look serves all events of a turn. */
  #soon(): { readonly written: Set<string>; hasNewNames: boolean } {
    if (this.#due !== undefined) return this.#due;
    const due = { written: new Set<string>(), hasNewNames: false };
    this.#due = due;
    setImmediate(() => {
      this.#due = undefined;
      this.#guard(() => this.#readWritten(due.written, due.hasNewNames));
    });
    return due;
  }

  #readWritten(paths: ReadonlySet<string>, hasNewNames: boolean): void {
    const empty = [...paths].flatMap((path) => {
      const file = this.#logs.at(path);
      return file?.length === 0 ? { file, modifiedNs: file.modifiedNs } : [];
    });
    if (hasNewNames || [...paths].some((path) => this.#logs.at(path) === undefined))
      this.#logs.look(this.#rotated.values());
    else for (const file of [...paths].flatMap((path) => this.#logs.at(path) ?? [])) this.#logs.read(file);
    // A write and a truncation leave only a new time.
    for (const { file, modifiedNs } of empty)
      if (file.modifiedNs !== modifiedNs && fstatSync(file.descriptor).size === 0) this.#emptied(file);
  }

  #readAll(): void {
    this.#logs.look(this.#rotated.values());
    // The writes to a deleted file have the events of its last name.
    for (const file of this.#logs.files)
      if (!file.isFound && this.#logs.read(file)) this.#nameOf(file.place).seen.add(`${file.id} deleted`);
  }

  #emptied(file: FollowedFile): void {
    if (file.isListed && !this.#options.isStarting()) this.#options.onLogPath?.(file.place.entry, 'erased');
  }

  /** The places at which more files were written than seen, unless as many were first seen under their next names. */
  #missed(): readonly LogPlace[] {
    const names = [...this.#names.values()];
    const lacking = names.filter(({ written, seen }) => written > seen.size);
    const caught = names.map(({ written, seen, seenFirst, hasEvents }) =>
      hasEvents ? Math.max(0, Math.min(seenFirst, seen.size - written)) : 0,
    );
    const balance = [...caught, ...lacking.map(({ written, seen }) => seen.size - written)].reduce((a, b) => a + b, 0);
    return balance < 0 ? lacking.map(({ place }) => place) : [];
  }
}
