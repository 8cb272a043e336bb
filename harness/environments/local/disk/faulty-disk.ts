/**
 * The disk of a node: its files, and faults that make syncs slow or fail, fill the disk, or cut its power. After a
 * failed sync the writes stay un-synced, and the next successful sync makes them durable, unless `loseFsync` has
 * dropped them.
 */
import type { Random } from '../../../core/random.ts';
import type { CrashKind, CrashLoss } from '../../sim/disk.ts';
import { DiskFiles, FileError } from './files.ts';

export class FaultyDisk {
  readonly files = new DiskFiles(Date.now);
  readonly #random: Random;
  #delayMs = 0;
  #slowed = 0;
  #failureRate = 0;
  #failed = 0;
  #dropRate = 0;
  #dropped = 0;
  #refused = 0;
  #isOff = false;
  /** Each of these aborts the delay of a slow sync. */
  readonly #waiting = new Set<() => void>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** Syncs a file or a directory. */
  async sync(inode: number): Promise<void> {
    const file = this.files.beginSync(inode);
    if (this.#delayMs > 0 && !this.#isOff) {
      this.#slowed++;
      await this.#delay();
    }
    if (this.#isOff) throw new FileError('EIO');
    if (file.wasDropped?.() || this.#random.chance(this.#dropRate)) {
      this.#dropped++;
      file.drop?.(file.lastWrite);
      throw new FileError('EIO');
    }
    if (this.#random.chance(this.#failureRate)) {
      this.#failed++;
      throw new FileError('EIO');
    }
    file.makeDurable(file.lastWrite);
  }

  /** Rejects if the power fails first. */
  #delay(): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.#waiting.delete(abort);
        resolve();
      }, this.#delayMs);
      const abort = (): void => {
        clearTimeout(timer);
        reject(new FileError('EIO'));
      };
      this.#waiting.add(abort);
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
  }

  /** Runs an operation that may need space, and counts it if the disk has none. */
  use<T>(operation: (files: DiskFiles) => T): T {
    try {
      return operation(this.files);
    } catch (error) {
      if (error instanceof FileError && error.code === 'ENOSPC') this.#refused++;
      throw error;
    }
  }

  /** Takes away un-synced writes, and brings the power back. The disk must be unmounted. */
  crash(kind: CrashKind): CrashLoss {
    this.powerOff();
    this.#isOff = false;
    return this.files.crash(kind, this.#random);
  }

  /** Returns the number of syncs slowed since the last call. */
  slowSync(delayMs: number): number {
    const slowed = this.#slowed;
    this.#slowed = 0;
    this.#delayMs = delayMs;
    return slowed;
  }

  /** Returns the number of syncs failed since the last call. */
  failSync(probability: number): number {
    const failed = this.#failed;
    this.#failed = 0;
    this.#failureRate = probability;
    return failed;
  }

  /** The same for syncs that drop their writes. */
  loseFsync(probability: number): number {
    const dropped = this.#dropped;
    this.#dropped = 0;
    this.#dropRate = probability;
    return dropped;
  }

  /** Returns the number of operations refused since the last call. */
  setFull(isFull: boolean): number {
    const refused = this.#refused;
    this.#refused = 0;
    this.files.isFull = isFull;
    return refused;
  }
}
