/**
 * The clocks and timers of a node process. Wall time comes from the operating system, where clock faults change it from
 * outside. The monotonic clock cannot be changed there, so its drift is computed here, and timers follow it. A timer
 * never fires early.
 */
import type { Clock, Timer, Timers } from '../../../../targets/runtime.ts';
import { NS_PER_MS } from '../../../core/time.ts';
import { timerDelayMs } from '../../../core/time-limit.ts';
import type { NodeCounters } from './messages.ts';

const MILLION = 1_000_000;

export class ProcessClock implements Clock, Timers {
  readonly #counters: Pick<NodeCounters, 'timersFired'>;
  readonly #timers = new Set<ProcessTimer>();
  #rate = 1;
  /** Machine time and value of this clock at the last change of rate. */
  #sinceNs = machineNs();
  #monotonicNs = this.#sinceNs;

  constructor(counters: Pick<NodeCounters, 'timersFired'>, driftPpm = 0) {
    this.#counters = counters;
    this.#rate = 1 + driftPpm / MILLION;
  }

  monotonic(): number {
    return Math.round(this.#monotonicNs + (machineNs() - this.#sinceNs) * this.#rate);
  }

  wall(): number {
    return Date.now();
  }

  after(ms: number, fire: () => void): Timer {
    if (!Number.isFinite(ms)) throw new RangeError(`a timer cannot fire after ${ms} ms`);
    const dueNs = this.monotonic() + Math.max(ms, 0) * NS_PER_MS;
    const timer = new ProcessTimer(
      { dueNs, untilMs: (ns) => this.#untilMs(ns), end: () => this.#timers.delete(timer) },
      () => {
        this.#counters.timersFired++;
        fire();
      },
    );
    this.#timers.add(timer);
    timer.arm();
    return timer;
  }

  drift(ppm: number): void {
    this.#monotonicNs = this.monotonic();
    this.#sinceNs = machineNs();
    this.#rate = 1 + ppm / MILLION;
    for (const timer of this.#timers) timer.arm();
  }

  /** Real milliseconds until this clock shows `dueNs`. */
  #untilMs(dueNs: number): number {
    return (dueNs - this.monotonic()) / this.#rate / NS_PER_MS;
  }
}

/** The monotonic clock of the machine, in nanoseconds. All processes of a run share it. */
export const machineNs = (): number => Number(process.hrtime.bigint());

interface TimerOwner {
  readonly dueNs: number;
  untilMs(dueNs: number): number;
  end(): void;
}

class ProcessTimer implements Timer {
  readonly #owner: TimerOwner;
  readonly #fire: () => void;
  #timeout: NodeJS.Timeout | undefined;

  constructor(owner: TimerOwner, fire: () => void) {
    this.#owner = owner;
    this.#fire = fire;
  }

  arm(): void {
    clearTimeout(this.#timeout);
    this.#timeout = setTimeout(() => this.#onTimeout(), timerDelayMs(this.#owner.untilMs(this.#owner.dueNs)));
  }

  cancel(): void {
    clearTimeout(this.#timeout);
    this.#owner.end();
  }

  #onTimeout(): void {
    if (this.#owner.untilMs(this.#owner.dueNs) > 0) {
      this.arm();
      return;
    }
    this.#owner.end();
    this.#fire();
  }
}
