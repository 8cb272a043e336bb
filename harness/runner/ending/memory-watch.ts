/**
 * Notices that a run is about to use up the heap. Node.js aborts a process whose heap is full, so the run has to end
 * while there is still room to judge and store its history.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const MEBIBYTE = 2 ** 20;
/** The part of the heap's limit that is reserved for new objects by default. */
const YOUNG_BYTES = 96 * MEBIBYTE;
/** A bound on that part without `--max-semi-space-size`. */
const MAX_YOUNG_BYTES = 256 * MEBIBYTE;
/** The share of the free heap that a run may fill. The checkers need the rest. */
const SHARE = 0.4;

/** The last value of `--max-old-space-size` or `--max-semi-space-size`, or 0. */
function optionBytes(space: 'old' | 'semi'): number {
  const options = [process.env.NODE_OPTIONS, ...process.execArgv].join(' ');
  const values = options.matchAll(new RegExp(`--max[-_]${space}[-_]space[-_]size=(\\d+)`, 'g'));
  return Number([...values].at(-1)?.[1] ?? 0) * MEBIBYTE;
}

/** V8 reports only the sum for old and new objects, so the option is more exact. One that does not fit that sum is not in force. */
const limitBytes = (): number => {
  const limit = getHeapStatistics().heap_size_limit;
  const given = optionBytes('old');
  // V8 rounds the size of these parts up to a power of two.
  const mostYoung = Math.max(MAX_YOUNG_BYTES, 3 * 2 * optionBytes('semi'));
  if (given > 0 && given < limit && limit - given <= mostYoung) return given;
  return Math.max(limit - YOUNG_BYTES, limit / 4);
};

/** Says how to give Node.js a larger heap. */
export function moreMemoryAdvice(): string {
  const mebibytes = Math.round(limitBytes() / MEBIBYTE);
  return `raise the limit of ${mebibytes} MiB, as with NODE_OPTIONS=--max-old-space-size=${2 * mebibytes}`;
}

export class MemoryWatch {
  readonly #limitBytes = limitBytes();
  /** The least use so far, which stands for what the rest of the process holds. */
  #baseBytes = getHeapStatistics().used_heap_size;
  /** Garbage counts as used. Only a full collection tells, so the next one waits until this much is used. */
  #nextCollectionBytes = 0;

  /** Whether the objects that were made since this watch began fill more than `share` of the heap that was free. */
  isShort(share = SHARE): boolean {
    if (!this.#exceeds(share, this.#nextCollectionBytes)) return false;
    collectGarbage();
    this.#nextCollectionBytes = getHeapStatistics().used_heap_size + this.#limitBytes / 8;
    return this.#exceeds(share, 0);
  }

  #exceeds(share: number, atLeastBytes: number): boolean {
    const used = getHeapStatistics().used_heap_size;
    this.#baseBytes = Math.min(this.#baseBytes, used);
    return used > Math.max(atLeastBytes, this.#baseBytes + share * (this.#limitBytes - this.#baseBytes));
  }
}

function collectGarbage(): void {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
}
