/**
 * The disk of a node: its files, and faults that make syncs slow, hang or fail, fill the disk, or cut its power. After a
 * failed sync the writes stay un-synced, and the next successful sync makes them durable, unless `loseFsync` has
 * dropped them.
 */
import type { FileSystem } from '../../../../targets/target.ts';
import type { Random } from '../../../core/random.ts';
import { type CrashKind, type CrashLoss, DiskWithFaults } from '../../disk-faults.ts';
import type { ByteRange } from '../../sim/os/file-data.ts';
import type { LogFiles } from '../../sim/os/log-files.ts';
import { DiskFiles, FileError } from './files.ts';
import { SyncRanges } from './sync-range.ts';
import { DiskWatch } from './watch.ts';

/** A signal stops the other threads of a process only when the one that got it has run. */
const STOP_MS = 100;

export class FaultyDisk extends DiskWithFaults {
  readonly watch = new DiskWatch();
  readonly syncRanges = new SyncRanges();
  readonly files: DiskFiles;
  readonly fileSystem: FileSystem | undefined;
  /** Called when a process offers the descriptor that gets its calls of `sync` and `syncfs`. */
  onListener: ((pid: number, descriptor: number) => Promise<void>) | undefined;
  /** The number of pauses and kills that are under way. */
  #signals = 0;
  #isOff = false;
  /** Each of these aborts a sync that waits. */
  readonly #waiting = new Set<() => void>();

  constructor(random: Random, logFiles?: LogFiles, fileSystem?: FileSystem) {
    super(random, () => performance.now());
    this.hasPageCache = true;
    this.fileSystem = fileSystem;
    this.files = new DiskFiles(Date.now, this, { onWrite: (name) => this.#saw('write', name), logFiles, fileSystem });
  }

  /** Syncs a file or a directory. */
  async sync(inode: number, range?: ByteRange): Promise<void> {
    const file = this.files.beginSync(inode, range);
    const delayMs = this.#isOff ? 0 : this.takeDelayMs();
    if (delayMs > 0) await this.#wait((resume) => setTimeout(resume, delayMs));
    while (this.#holdsSyncs) await this.#held();
    if (this.#isOff || this.drawFailure(file, file.lastWrite)) return this.#fail();
    file.makeDurable(file.lastWrite);
    this.errors.synced();
    this.#saw('sync', file.name);
    await this.watch.hold?.ended;
  }

  /** Ends a write with O_DSYNC or O_SYNC if no sync may follow. Only a sync meets the other faults. */
  async writeThrough(inode: number, pages: ByteRange): Promise<void> {
    const file = this.files.beginSync(inode, pages);
    while (this.#holdsSyncs) await this.#held();
    file.makeDurable(file.lastWrite);
  }

  /** See `MachineDisk.yieldTo`. The calls succeed, because a thread that has not stopped yet would see an error. */
  yield(begins: boolean): void {
    this.#signals += begins ? 1 : -1;
    this.watch.release();
    this.releaseSyncs();
  }

  get #mayHold(): boolean {
    return !this.#isOff && this.#signals === 0;
  }

  get #holdsSyncs(): boolean {
    return this.#mayHold && (this.isHung || this.watch.hold !== undefined);
  }

  #saw(action: 'write' | 'sync', name: string | undefined): void {
    if (this.#mayHold) this.watch.saw(action, name, this.files.unsynced);
  }

  #held(): Promise<void> {
    return this.#wait((resume) => this.watch.hold?.ended.then(resume) ?? this.holdSync(resume));
  }

  /** A node without power must not see the error: it could tell its peers, as no real one can. */
  async #fail(): Promise<never> {
    this.errors.failed();
    if (this.#isOff) await new Promise((resume) => setTimeout(resume, STOP_MS));
    throw new FileError('EIO');
  }

  /** Rejects if the power fails first. */
  #wait(begin: (resume: () => void) => unknown): Promise<void> {
    return new Promise((resolve) => {
      const abort = (): void => resolve(this.#fail());
      this.#waiting.add(abort);
      begin(() => {
        this.#waiting.delete(abort);
        resolve();
      });
    });
  }

  /**
   * From now until `crash`, syncs fail, also those that have begun. The kernel lets no process end while it waits for a
   * sync, so a slow sync would otherwise always be complete before the power failure.
   */
  powerOff(): void {
    this.#isOff = true;
    for (const abort of this.#waiting) abort();
    this.#waiting.clear();
    this.watch.release();
  }

  /** Runs an operation that may need space, and counts it if the disk has none. */
  use<T>(operation: (files: DiskFiles) => T): T {
    try {
      return operation(this.files);
    } catch (error) {
      if (error instanceof FileError && error.code === 'ENOSPC') this.countRefusal();
      throw error;
    }
  }

  /** Takes away un-synced writes, and brings the power back. The disk must be unmounted. */
  crash(kind: CrashKind): CrashLoss {
    this.powerOff();
    this.#isOff = false;
    return this.files.crash(kind, this.random);
  }
}
