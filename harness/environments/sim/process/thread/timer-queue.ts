/**
 * The timers that a process has on one host. As with a real operating system, only the process knows all its timers: it
 * asks the simulation to wake it when the next one is due.
 */
import { NS_PER_MS } from '../../../../core/time.ts';
import { Scheduler, SimEvent } from '../../scheduler.ts';

export class QueuedTimer extends SimEvent {
  readonly delayMs: number;
  readonly #callback: (timer: QueuedTimer) => void;

  constructor(delayMs: number, callback: (timer: QueuedTimer) => void) {
    super();
    this.delayMs = delayMs;
    this.#callback = callback;
  }

  fire(): boolean {
    this.#callback(this);
    return true;
  }
}

interface TimerHost {
  /** The monotonic clock of the host, as the event loop of the process sees it. */
  nowNs(): number;
  /** Wakes the process at this time, and no longer at that of the call before. */
  setAlarm(timeNs: number): void;
}

export class TimerQueue {
  readonly #host: TimerHost;
  readonly #timers = new Scheduler();
  /** The time at which the process will be woken. */
  #alarmNs = Number.POSITIVE_INFINITY;

  constructor(host: TimerHost) {
    this.#host = host;
  }

  add(ms: number, callback: (timer: QueuedTimer) => void): QueuedTimer {
    const timer = new QueuedTimer(ms, callback);
    this.#timers.push(this.#host.nowNs() + ms * NS_PER_MS, timer);
    return timer;
  }

  /**
   * Does not change the alarm. Most timers are limits that are cancelled, and waking the process once for nothing costs
   * less than a new alarm for each of them.
   */
  cancel(timer: QueuedTimer): void {
    this.#timers.cancel(timer);
  }

  /** Must be called at the end of each turn. */
  updateAlarm(): void {
    const { nextNs } = this.#timers;
    if (nextNs >= this.#alarmNs) return;
    this.#alarmNs = nextNs;
    this.#host.setAlarm(nextNs);
  }

  /** Returns the timers that are due when the process is woken, in the order of their times. */
  takeDue(): QueuedTimer[] {
    const untilNs = Math.max(this.#alarmNs, this.#host.nowNs());
    this.#alarmNs = Number.POSITIVE_INFINITY;
    const due: QueuedTimer[] = [];
    while (this.#timers.nextNs <= untilNs) {
      const timer = this.#timers.pop();
      if (timer instanceof QueuedTimer) due.push(timer);
    }
    return due;
  }
}
