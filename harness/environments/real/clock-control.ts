/**
 * Sets the clocks of single processes. `ClockControl` is what faults use; a `ClockMethod` reaches the clock of a
 * process, either by rewriting its vDSO (vdso.ts) or with a preloaded libfaketime. `OffsetClock` turns bumps, drifts
 * and strobes into one offset.
 */
import { msToNs } from '../../core/time.ts';

/**
 * The clocks of one process, as clock faults set them. Only `driftMonotonic` changes its monotonic clock. The clock of
 * the machine never changes.
 */
export interface ClockControl {
  /** Jumps by `deltaMs`. Jumps add up. */
  bump(deltaMs: number): void;
  /**
   * Runs fast (positive) or slow (negative), in parts per million. The offset changes in steps of a few milliseconds.
   */
  drift(ppm: number): void;
  /**
   * Makes the monotonic clock run fast or slow. Only the vDSO method can do so. After 0 the clock neither jumps nor
   * stays wrong: it drifts back to true time at the same rate.
   */
  driftMonotonic(ppm: number, instant?: Instant): void;
  /** Switches between the present offset and the offset + `deltaMs` every period, beginning with the shifted half. */
  strobe(deltaMs: number, periodMs: number): void;
  /** Sets the wall clock back to true time. */
  reset(): void;
  /** Applies the clock to the next process of the node. */
  attach(pid: number): void;
  /** Gives another process the same wall clock, in one step. Throws if it cannot be set. */
  copyFor(pid: number): ClockControl;
  /** Releases the process. Its clock keeps the last offset. */
  close(): void;
}

/**
 * The true time at which a new rate begins. A function is called while the process cannot read its monotonic clock. A
 * number repeats an earlier change, and leaves a process alone that has it.
 */
export type Instant = bigint | (() => bigint);

/** Changes the rate of all monotonic clocks at the same instant, so that they go on to agree. Returns that instant. */
export function driftTogether([first, ...others]: readonly ClockControl[], ppm: number): bigint {
  if (first === undefined) return process.hrtime.bigint();
  let atNs: bigint | undefined;
  const instant = (): bigint => {
    atNs ??= driftTogether(others, ppm);
    return atNs;
  };
  first.driftMonotonic(ppm, instant);
  return instant();
}

/** A way to set the clock of a process: the vDSO (vdso.ts) or libfaketime. */
export interface ClockMethod {
  /** Environment variables with which the process must be started. `file` is a file that only this clock uses. */
  environment(file: string): { readonly [name: string]: string };
  /**
   * Controls the clock of a process. The offset begins at 0. Throws if that clock cannot be set, and calls `onLost` with
   * such an error if it happens with a later program of the process.
   */
  control(pid: number, file: string, onLost?: (error: unknown) => void): ClockControl;
  /** Whether a child of the process needs a control of its own. */
  readonly isPerProcess?: true;
}

const STEP_MS = 10;

/** Writes the clock offset of one process. */
export interface ClockWriter {
  /** Returns false if the process has ended. */
  write(offsetNs: number): boolean;
  driftMonotonic?(ppm: number, instant?: Instant): void;
  release(): void;
}

/** Returns undefined if the process has ended. */
type OpenWriter = (pid: number) => ClockWriter | undefined;

interface Strobe {
  readonly sinceMs: number;
  readonly deltaMs: number;
  readonly periodMs: number;
}

function checkDrift(ppm: number): void {
  if (!(ppm > -1_000_000 && ppm < Infinity)) throw new RangeError(`a clock cannot drift by ${ppm} ppm`);
}

export class OffsetClock implements ClockControl {
  readonly #openWriter: OpenWriter;
  #writer: ClockWriter | undefined;
  #baseMs = 0;
  #rate = 0;
  #sinceMs = 0;
  #strobe: Strobe | undefined;
  #timer: NodeJS.Timeout | undefined;
  #writtenNs: number | undefined;

  constructor(openWriter: OpenWriter, pid: number, like?: OffsetClock) {
    this.#openWriter = openWriter;
    if (like !== undefined)
      [this.#baseMs, this.#rate, this.#sinceMs, this.#strobe] = [like.#baseMs, like.#rate, like.#sinceMs, like.#strobe];
    this.attach(pid);
  }

  copyFor(pid: number): OffsetClock {
    return new OffsetClock(this.#openWriter, pid, this);
  }

  bump(deltaMs: number): void {
    this.#baseMs += deltaMs;
    this.#update();
  }

  drift(ppm: number): void {
    checkDrift(ppm);
    const nowMs = performance.now();
    this.#baseMs += this.#driftedMs(nowMs);
    this.#rate = ppm / 1_000_000;
    this.#sinceMs = nowMs;
    this.#update();
  }

  driftMonotonic(ppm: number, instant?: Instant): void {
    checkDrift(ppm);
    this.#writer?.driftMonotonic?.(ppm, instant);
  }

  strobe(deltaMs: number, periodMs: number): void {
    if (!(periodMs > 0)) throw new RangeError(`a clock cannot strobe every ${periodMs} ms`);
    this.#strobe = { sinceMs: performance.now(), deltaMs, periodMs };
    this.#update();
  }

  reset(): void {
    this.#baseMs = 0;
    this.#rate = 0;
    this.#strobe = undefined;
    this.#update();
  }

  attach(pid: number): void {
    this.close();
    this.#writer = this.#openWriter(pid);
    this.#writtenNs = undefined;
    this.#update();
  }

  close(): void {
    clearInterval(this.#timer);
    this.#writer?.release();
    this.#writer = undefined;
  }

  #update(): void {
    clearInterval(this.#timer);
    this.#apply();
    if (this.#writer === undefined || (this.#rate === 0 && this.#strobe === undefined)) return;
    this.#timer = setInterval(() => this.#apply(), Math.min(STEP_MS, this.#strobe?.periodMs ?? STEP_MS));
    this.#timer.unref();
  }

  #apply(): void {
    const nowMs = performance.now();
    const offsetNs = msToNs(this.#baseMs + this.#driftedMs(nowMs) + this.#strobedMs(nowMs));
    if (this.#writer === undefined || offsetNs === this.#writtenNs) return;
    this.#writtenNs = offsetNs;
    if (!this.#writer.write(offsetNs)) this.close();
  }

  #driftedMs(nowMs: number): number {
    return (nowMs - this.#sinceMs) * this.#rate;
  }

  #strobedMs(nowMs: number): number {
    if (this.#strobe === undefined) return 0;
    const { sinceMs, deltaMs, periodMs } = this.#strobe;
    return Math.floor((nowMs - sinceMs) / periodMs) % 2 === 0 ? deltaMs : 0;
  }
}
