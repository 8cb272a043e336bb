/**
 * The faults that a disk has now, and how often each has hit. The simulated disk and that of real services extend it:
 * they supply the files and the time. Each setter returns the hits of its fault since the last call.
 */
import type { DiskState, LostWrites } from '../../nemesis/faults.ts';
import type { Random } from '../core/random.ts';

/** A file that can be synced. A sync makes durable all writes up to the value of `lastWrite` at its start. */
export interface SyncedFile {
  readonly name?: string | undefined;
  readonly lastWrite: number;
  isDurable(upTo: number): boolean;
  makeDurable(upTo: number): void;
  /** After a failed sync: these writes stay readable, but no sync stores them. Only a later write to their page does. */
  drop?(upTo: number): void;
  /** Whether another sync has dropped writes since this one began. Then this one fails, too. */
  wasDropped?(): boolean;
}

/**
 * What happens to un-synced writes in a crash. `kill`: a random prefix survives, unless the host has a page cache.
 * `drawOrder` turns `tear` into one of three. With `tear-sectors`, a prefix survives, and each sector is overwritten
 * completely or not at all. `tear-unordered` also lets later writes survive earlier ones.
 */
export type CrashKind = DiskState | 'kill' | 'tear-sectors' | 'tear-unordered';
export type CrashLoss = LostWrites;

/**
 * Draws how a crash treats the un-synced writes of a disk. Most mistakes of order need the last write without the one
 * before, which hardly ever happens if each page is drawn by itself. Appends to a single file have only one order.
 */
export function drawOrder(kind: CrashKind, hasOneOrder: () => boolean, random: Random): CrashKind {
  if (kind !== 'tear') return kind;
  return hasOneOrder() ? 'tear-sectors' : random.pick(['tear-sectors', 'tear-unordered', 'keep-last', 'keep-last']);
}

/** `level` is 0 while the fault is off. */
class Fault {
  level = 0;
  hits = 0;

  set(level: number): number {
    const { hits } = this;
    [this.level, this.hits] = [level, 0];
    return hits;
  }
}

/** An orderly stop may take a while, and sync other files. */
const STOPPING = { ms: 5_000, syncs: 20 };

/**
 * The one rule for a process that ends by itself under disk faults. From an error of its disk on, that is no crash. The
 * excuse ends with many syncs that succeed well after the last error, because the process has then chosen to go on.
 */
export class DiskErrors {
  readonly #nowMs: () => number;
  #lastMs: number | undefined;
  #lateSyncs = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get excuseEnd(): boolean {
    return this.#lastMs !== undefined;
  }

  failed(): void {
    this.#lastMs = this.#nowMs();
    this.#lateSyncs = 0;
  }

  synced(): void {
    const isLate = this.#lastMs !== undefined && this.#nowMs() - this.#lastMs >= STOPPING.ms;
    if (isLate && ++this.#lateSyncs >= STOPPING.syncs) this.forget();
  }

  /** For a new process. */
  forget(): void {
    this.#lastMs = undefined;
  }
}

export class DiskWithFaults {
  readonly errors: DiskErrors;
  /** Whether the host keeps un-synced writes when a process ends, as an operating system does. */
  hasPageCache = false;
  protected readonly random: Random;
  readonly #slow = new Fault();
  readonly #failing = new Fault();
  readonly #dropping = new Fault();
  readonly #full = new Fault();
  readonly #hanging = new Fault();
  /** Each lets one sync go on. */
  readonly #held: (() => void)[] = [];

  constructor(random: Random, nowMs: () => number) {
    this.random = random;
    this.errors = new DiskErrors(nowMs);
  }

  /** See `DiskErrors`. */
  get excusesEnd(): boolean {
    return this.errors.excuseEnd || this.#isVisiblyFull;
  }

  /** A program with an operating system needs no failed call to learn that: it can ask for the free space. */
  get #isVisiblyFull(): boolean {
    return this.isFull && this.hasPageCache;
  }

  get isFull(): boolean {
    return this.#full.level > 0;
  }

  /** Whether a fault makes it return errors now. */
  get hasErrors(): boolean {
    return this.isFull || this.#failing.level > 0 || this.#dropping.level > 0;
  }

  slowSync(delayMs: number): number {
    return this.#slow.set(delayMs);
  }

  get isHung(): boolean {
    return this.#hanging.level > 0;
  }

  hang(isHung: boolean): number {
    const hits = this.#hanging.set(Number(isHung));
    if (!isHung) this.releaseSyncs();
    return hits;
  }

  /** For a sync that would end while the disk hangs. */
  holdSync(resume: () => void): void {
    this.#hanging.hits++;
    this.#held.push(resume);
  }

  protected releaseSyncs(): void {
    for (const resume of this.#held.splice(0)) resume();
  }

  /** The writes of a failed sync stay un-synced, and the next successful sync makes them durable. */
  failSync(probability: number): number {
    return this.#failing.set(probability);
  }

  /** See `SyncedFile.drop`. */
  loseFsync(probability: number): number {
    return this.#dropping.set(probability);
  }

  setFull(isFull: boolean): number {
    if (this.#isVisiblyFull) this.errors.failed();
    return this.#full.set(Number(isFull));
  }

  /** The extra time of a sync that starts now. */
  protected takeDelayMs(): number {
    if (this.#slow.level > 0) this.#slow.hits++;
    return this.#slow.level;
  }

  /** Draws whether the sync of all writes up to `upTo` fails with an input/output error. */
  protected drawFailure(file: SyncedFile, upTo: number): boolean {
    if (file.wasDropped?.() || this.random.chance(this.#dropping.level)) {
      this.#dropping.hits++;
      file.drop?.(upTo);
      return true;
    }
    const fails = this.random.chance(this.#failing.level);
    if (fails) this.#failing.hits++;
    return fails;
  }

  /** The full disk has refused a call. */
  countRefusal(): void {
    this.#full.hits++;
  }
}
