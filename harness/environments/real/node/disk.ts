/**
 * The disk of a node process: files in its directory, with faults that slow or fail syncs, fill the disk or simulate a
 * power failure. After a failed sync the writes stay un-synced, and a later sync covers them. Syncs of one file run one
 * after the other, and a waiting sync includes everything that was written before it begins.
 */

import {
  closeSync,
  constants,
  fstatSync,
  ftruncateSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { LostWrites } from '../../../../nemesis/faults.ts';
import { type Disk, NoSpace } from '../../../../targets/runtime.ts';
import type { Random } from '../../../core/random.ts';
import type { DiskSettings, NodeCounters } from './messages.ts';

interface DiskOptions {
  readonly directory: string;
  readonly random: Random;
  readonly counters: Pick<NodeCounters, 'syncs' | 'syncsFailed' | 'syncsHeld' | 'syncsRefused' | 'syncsSlowed'>;
  readonly settings: DiskSettings;
}

type Done = (error?: Error) => void;

export class ProcessDisk implements Disk {
  readonly #options: DiskOptions;
  readonly #files = new Map<string, { readonly file: ProcessFile; waiting: Done[]; isSyncing: boolean }>();
  #settings: DiskSettings;
  /** Each lets the syncs of one file go on. */
  readonly #held: (() => void)[] = [];
  #isOff = false;

  constructor(options: DiskOptions) {
    this.#options = options;
    this.#settings = options.settings;
  }

  read(name: string): Uint8Array | undefined {
    return this.#file(name).file.read();
  }

  write(name: string, bytes: Uint8Array): void {
    this.#file(name).file.replace(bytes);
  }

  append(name: string, bytes: Uint8Array): void {
    this.#file(name).file.append(bytes);
  }

  sync(name: string, done: Done): void {
    this.#options.counters.syncs++;
    const entry = this.#file(name);
    entry.waiting.push(done);
    if (!entry.isSyncing) void this.#syncAll(name);
  }

  configure(settings: DiskSettings): void {
    this.#settings = settings;
    if (!settings.isHung) for (const resume of this.#held.splice(0)) resume();
  }

  /** Simulates a power failure: nothing more reaches the disk. */
  powerFailure(kind: 'lose' | 'tear'): LostWrites {
    this.#isOff = true;
    let [writes, bytes] = [0, 0];
    for (const { file } of this.#files.values()) {
      file.cutPower();
      // On a full disk no part of a write can survive.
      const lost = kind === 'lose' || this.#settings.isFull ? file.lose() : file.tear(this.#options.random);
      writes += lost.writes;
      bytes += lost.bytes;
    }
    return { writes, bytes };
  }

  async #syncAll(name: string): Promise<void> {
    const entry = this.#file(name);
    entry.isSyncing = true;
    while (entry.waiting.length > 0 && !this.#isOff) {
      await this.#delaySync(() => entry.waiting.length);
      if (this.#settings.isHung) {
        this.#options.counters.syncsHeld += entry.waiting.length;
        await new Promise<void>((resume) => this.#held.push(resume));
      }
      // The power may have failed during the delay.
      if (this.#isOff) return;
      const waiting = entry.waiting.splice(0);
      const error = await this.#flush(entry.file, waiting.length);
      if (this.#isOff) return;
      for (const done of waiting) done(error);
    }
    entry.isSyncing = false;
  }

  async #delaySync(waiting: () => number): Promise<void> {
    const { syncDelayMs } = this.#settings;
    if (syncDelayMs === 0) return;
    await new Promise((resolve) => setTimeout(resolve, syncDelayMs));
    this.#options.counters.syncsSlowed += waiting();
  }

  /** All waiting syncs get the same result, as on a disk with a real error. */
  async #flush(file: ProcessFile, waiting: number): Promise<Error | undefined> {
    const { random, counters } = this.#options;
    if (this.#settings.isFull && file.unsynced > 0) {
      counters.syncsRefused += waiting;
      return new NoSpace('sync failed: ENOSPC: no space left on device');
    }
    try {
      if (random.chance(this.#settings.failureRate)) throw new Error('input/output error');
      await file.flush();
      return undefined;
    } catch (error) {
      counters.syncsFailed += waiting;
      const text = `sync failed: ${error instanceof Error ? error.message : String(error)}`;
      return isNoSpace(error) ? new NoSpace(text) : new Error(text);
    }
  }

  #file(name: string) {
    let entry = this.#files.get(name);
    if (entry === undefined) {
      // A name is not a path. It may contain any character, and may be `..`.
      const file = new ProcessFile(join(this.#options.directory, `f-${encodeURIComponent(name)}`));
      entry = { file, waiting: [], isSyncing: false };
      this.#files.set(name, entry);
    }
    return entry;
  }
}

/** The real disk is full. As with the fault, the file keeps its un-synced writes. */
const isNoSpace = (error: unknown): boolean => error instanceof Error && 'code' in error && error.code === 'ENOSPC';

interface Write {
  readonly bytes: Uint8Array;
  readonly replaces: boolean;
}

/**
 * One file of a node. Writes stay in memory until a sync, so a killed process loses its un-synced writes, as a machine
 * without power does. (The kernel would keep them, and tests would never find a missing sync.) A replacement is a
 * synced temporary file and a rename. An append writes at a known position, so it can be repeated.
 */
class ProcessFile {
  readonly #path: string;
  /** Un-synced writes in order, including those that a running sync is writing. */
  #unsynced: Write[] = [];
  /** Number of durable bytes; undefined if the file does not exist. */
  #durable: number | undefined;
  /** The step of a running sync that changes the file. A rename makes this number of writes and this size durable. */
  #running: 'append' | { readonly writes: number; readonly size: number } | undefined;
  #isOff = false;

  constructor(path: string) {
    this.#path = path;
    this.#durable = sizeOf(path);
  }

  get unsynced(): number {
    return this.#unsynced.length;
  }

  lose(): LostWrites {
    return { writes: this.#unsynced.length, bytes: sum(this.#unsynced) };
  }

  read(): Uint8Array | undefined {
    const from = this.#unsynced.findLastIndex(({ replaces }) => replaces);
    const later = this.#unsynced.slice(Math.max(from, 0)).map(({ bytes }) => bytes);
    const before =
      from >= 0 || this.#durable === undefined ? [] : [readFileSync(this.#path).subarray(0, this.#durable)];
    if (before.length + later.length === 0) return undefined;
    return new Uint8Array(Buffer.concat([...before, ...later]));
  }

  replace(bytes: Uint8Array): void {
    this.#unsynced.push({ bytes: bytes.slice(), replaces: true });
  }

  append(bytes: Uint8Array): void {
    this.#unsynced.push({ bytes: bytes.slice(), replaces: false });
  }

  /** Makes everything written so far durable. Only one call at a time. */
  async flush(): Promise<void> {
    const writes = [...this.#unsynced];
    if (writes.length === 0) return;
    const from = writes.findLastIndex(({ replaces }) => replaces);
    const bytes = Buffer.concat(writes.slice(Math.max(from, 0)).map((write) => write.bytes));
    try {
      if (from >= 0) await this.#replace(bytes, writes.length);
      else await this.#append(bytes);
    } finally {
      this.#running = undefined;
    }
    if (!this.#isOff) this.#unsynced.splice(0, writes.length);
  }

  /**
   * Settles a running sync, whose calls continue in other threads, so that exactly the un-synced writes are lost. A rename
   * cannot be taken back, so its writes stay. An append goes on in a file that has lost its name.
   */
  cutPower(): void {
    const running = this.#running;
    if (this.#isOff) return;
    this.#isOff = true;
    if (running === 'append') {
      if (this.#durable === undefined) rmSync(this.#path, { force: true });
      else replaceFile(this.#path, readFileSync(this.#path).subarray(0, this.#durable));
    } else if (running !== undefined) {
      this.#unsynced.splice(0, running.writes);
      this.#durable = running.size;
    }
  }

  /** Simulates a power failure in the middle of a write: some first writes and a part of the next one survive. */
  tear(random: Random): LostWrites {
    const torn = this.#unsynced[random.int(this.#unsynced.length)];
    if (torn === undefined) return { writes: 0, bytes: 0 };
    const whole = this.#unsynced.slice(0, this.#unsynced.indexOf(torn));
    const size = torn.bytes.length;
    const kept = torn.replaces || size < 2 ? [] : [torn.bytes.subarray(0, random.between(1, size - 1))];
    const from = whole.findLastIndex(({ replaces }) => replaces);
    const written = Buffer.concat([...whole.slice(Math.max(from, 0)).map(({ bytes }) => bytes), ...kept]);
    const total = sum(this.#unsynced) - sum(whole) - (kept[0]?.length ?? 0);
    if (from >= 0) replaceFile(this.#path, written);
    else if (written.length > 0) writeAt(this.#path, written, this.#durable ?? 0);
    return { writes: this.#unsynced.length - whole.length, bytes: total };
  }

  async #append(bytes: Buffer): Promise<void> {
    const isNew = this.#durable === undefined;
    const handle = await open(this.#path, constants.O_RDWR | constants.O_CREAT, 0o600);
    if (this.#isOff) return handle.close();
    this.#running = 'append';
    await writeAndSync(handle, bytes, this.#durable ?? 0);
    if (isNew) await syncDirectory(this.#path);
    this.#durable = (this.#durable ?? 0) + bytes.length;
  }

  async #replace(bytes: Buffer, writes: number): Promise<void> {
    await writeAndSync(await open(temporary(this.#path), 'w', 0o600), bytes, 0);
    if (this.#isOff) return;
    renameSync(temporary(this.#path), this.#path);
    this.#running = { writes, size: bytes.length };
    await syncDirectory(this.#path);
    this.#durable = bytes.length;
  }
}

const temporary = (path: string): string => `${path}.new`;
const sum = (writes: readonly Write[]): number => writes.reduce((total, { bytes }) => total + bytes.length, 0);

function sizeOf(path: string): number | undefined {
  try {
    const fd = openSync(path, 'r');
    const { size } = fstatSync(fd);
    closeSync(fd);
    return size;
  } catch {
    return undefined;
  }
}

async function writeAndSync(handle: FileHandle, bytes: Buffer, position: number): Promise<void> {
  try {
    for (let at = 0; at < bytes.length;) {
      at += (await handle.write(bytes, at, bytes.length - at, position + at)).bytesWritten;
    }
    await handle.datasync();
  } finally {
    await handle.close();
  }
}

/** Makes the name of a new file durable, which is stored in its directory. */
async function syncDirectory(path: string): Promise<void> {
  const directory = await open(dirname(path), 'r');
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}

function replaceFile(path: string, bytes: Buffer): void {
  // A running sync may still write to the usual temporary file.
  const other = `${path}.last`;
  writeAt(other, bytes, 0);
  renameSync(other, path);
}

function writeAt(path: string, bytes: Buffer, position: number): void {
  const fd = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o600);
  ftruncateSync(fd, position);
  writeSync(fd, bytes, 0, bytes.length, position);
  closeSync(fd);
}
