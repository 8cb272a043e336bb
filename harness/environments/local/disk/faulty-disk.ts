/**
 * The disk of a node: its files, and faults that make syncs slow or fail, fill the disk, or cut its power. After a
 * failed sync the writes stay un-synced, and the next successful sync makes them durable, unless `loseFsync` has
 * dropped them.
 */
import type { Random } from '../../../core/random.ts';
import type { CrashKind, CrashLoss } from '../../sim/disk.ts';
import { DiskFiles, FileError } from './files.ts';

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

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
  #crashes = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Syncs a file or a directory. */
  async sync(inode: number): Promise<void> {
    const file = this.files.beginSync(inode);
    const crashes = this.#crashes;
    if (this.#delayMs > 0) {
      this.#slowed++;
      await sleep(this.#delayMs);
      // The power has failed, and the process that waits is gone.
      if (this.#crashes > crashes) return;
    }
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

  /** Runs an operation that may need space, and counts it if the disk has none. */
  use<T>(operation: (files: DiskFiles) => T): T {
    try {
      return operation(this.files);
    } catch (error) {
      if (error instanceof FileError && error.code === 'ENOSPC') this.#refused++;
      throw error;
    }
  }

  /** Cuts the power. The disk must be unmounted. */
  crash(kind: CrashKind): CrashLoss {
    this.#crashes++;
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
