/**
 * Decides how many runs in real time go on at once. It adds one at a time while the machine has room, and tells each run
 * whether the machine was overloaded while it had company. It starts no runs, and does not know which can disturb others.
 */
import { availableParallelism, cpus, freemem } from 'node:os';

/** The state of the machine since the last reading. */
export interface Reading {
  /** The share of the cores that had nothing to do. */
  readonly idle: number;
  /** How long this process had to wait for a core. */
  readonly lateMs: number;
  readonly freeBytes: number;
}

/** The place of one run. */
export interface Seat {
  hadCompany: boolean;
  /** Such as `timers were 400 ms late`, if that happened while it had company. */
  overload?: string;
  /** The values of `performance.now()` at the end of each tick with an overload. */
  overloadsMs?: readonly number[];
  leave(): void;
}

export const TICK_MS = 500;
/** A further run needs this in two readings in a row. */
const ROOM = { idle: 0.35, lateMs: 50, freeBytes: 2 ** 30 };
/** The start of a cluster may take all cores for a moment. Busy nodes starve long before a sleeping process is late. */
const OVERLOAD = { idle: 0.05, ticks: 6, lateMs: 250 };

export class SideBySide {
  readonly #most: number;
  readonly #read: () => Reading;
  readonly #seats = new Map<Seat, { readonly isAlone: boolean }>();
  readonly #waiting: { readonly isAlone: boolean; admit(seat: Seat): void }[] = [];
  readonly #timer = setInterval(() => this.#tick(), TICK_MS);
  /** Falls with each overload, and rises with each run that had none. */
  #limit: number;
  #roomyTicks = 0;
  #busyTicks = 0;

  constructor(most: number, read = machineReader()) {
    this.#most = most;
    this.#limit = most;
    this.#read = read;
  }

  /** Resolves when the run may begin. Those that must be alone go first and in their order, when all others have ended. */
  enter(isAlone: boolean): Promise<Seat> {
    return new Promise((admit) => {
      const ahead = this.#waiting.filter((other) => other.isAlone || !isAlone);
      this.#waiting.splice(ahead.length, 0, { isAlone, admit });
      if (this.#seats.size === 0) this.#admit();
    });
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #tick(): void {
    const { idle, lateMs, freeBytes } = this.#read();
    const hasRoom = idle >= ROOM.idle && lateMs <= ROOM.lateMs && freeBytes >= ROOM.freeBytes;
    this.#roomyTicks = hasRoom ? this.#roomyTicks + 1 : 0;
    this.#busyTicks = idle < OVERLOAD.idle ? this.#busyTicks + 1 : 0;
    if (lateMs > OVERLOAD.lateMs) this.#overloaded(`timers were ${Math.round(lateMs)} ms late`);
    else if (this.#busyTicks >= OVERLOAD.ticks) this.#overloaded('all cores were busy for seconds');
    const needsAll = [...this.#seats.values(), ...this.#waiting].some(({ isAlone }) => isAlone);
    if (this.#roomyTicks >= 2 && !needsAll && this.#seats.size < this.#limit) this.#admit();
  }

  #overloaded(how: string): void {
    if (this.#seats.size < 2) return;
    for (const seat of this.#seats.keys()) {
      seat.overload ??= how;
      seat.overloadsMs = [...(seat.overloadsMs ?? []), performance.now()];
    }
    this.#limit = Math.min(this.#limit, Math.ceil(this.#seats.size / 2));
  }

  #admit(): void {
    const next = this.#waiting.shift();
    if (next === undefined) return;
    const seat: Seat = {
      hadCompany: false,
      leave: () => {
        this.#seats.delete(seat);
        if (seat.overload === undefined) this.#limit = Math.min(this.#most, this.#limit + 1);
        if (this.#seats.size === 0) this.#admit();
      },
    };
    this.#seats.set(seat, next);
    if (this.#seats.size > 1) for (const one of this.#seats.keys()) one.hadCompany = true;
    next.admit(seat);
  }
}

/** A container sees the cores of its host. All work on them counts against its own cores, which errs on the safe side. */
function machineReader(): () => Reading {
  const sample = () => {
    const { user, system } = process.cpuUsage();
    const busyMs = cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);
    return { atMs: performance.now(), ownMs: (user + system) / 1_000, busyMs };
  };
  let last = sample();
  return () => {
    const [before, now] = [last, sample()];
    last = now;
    const spanMs = now.atMs - before.atMs;
    return {
      idle: 1 - (now.busyMs - before.busyMs) / spanMs / availableParallelism(),
      // Work of this process, such as a report, delays its own timer, but not those of the runs.
      lateMs: spanMs - TICK_MS - (now.ownMs - before.ownMs),
      freeBytes: freemem(),
    };
  };
}
