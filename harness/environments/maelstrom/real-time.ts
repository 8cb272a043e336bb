/** The event queue of the simulation on the clock of the machine, so that real processes can use the simulated network. */
import { NS_PER_MS } from '../../core/time.ts';
import { timerDelayMs } from '../../core/time-limit.ts';
import { RealClock } from '../real/run-clock.ts';
import { Scheduler, type SimEvent } from '../sim/scheduler.ts';

/** After this time the event loop reads from the processes, even if more events are due. */
const SLICE_NS = 2 * NS_PER_MS;
const MAX_SLEEP_MS = 60_000;

/** Runs each event when it is due. `now` is the real time at which the present event began. */
export class RealTimeScheduler extends Scheduler {
  /** Rejects if an event throws, which is an error of the harness. */
  readonly failure: Promise<never>;
  readonly #clock = new RealClock();
  override readonly slackNs = this.#clock.slackNs;
  #fail: (error: unknown) => void = () => undefined;
  #wakesAtNs = Number.POSITIVE_INFINITY;
  #cancelWake = (): void => undefined;
  #isStopped = false;

  constructor() {
    super();
    this.failure = new Promise((_resolve, reject) => {
      this.#fail = reject;
    });
    this.failure.catch(() => undefined);
  }

  override push(timeNs: number, event: SimEvent): void {
    super.push(timeNs, event);
    this.#wakeAt(timeNs);
  }

  /** Runs something that comes from outside, such as the output of a process. */
  enter(work: () => void): void {
    this.now = this.#clock.now();
    try {
      work();
    } catch (error) {
      this.#fail(error);
    }
  }

  override clear(): void {
    super.clear();
    this.#isStopped = true;
    this.#cancelWake();
  }

  #wakeAt(timeNs: number): void {
    if (timeNs >= this.#wakesAtNs || this.#isStopped) return;
    this.#cancelWake();
    this.#wakesAtNs = timeNs;
    const run = (): void => this.enter(() => this.#runDue());
    if (timeNs <= this.now) {
      const immediate = setImmediate(run);
      this.#cancelWake = () => clearImmediate(immediate);
    } else {
      const timeout = setTimeout(run, timerDelayMs(Math.min((timeNs - this.now) / NS_PER_MS, MAX_SLEEP_MS)));
      this.#cancelWake = () => clearTimeout(timeout);
    }
  }

  #runDue(): void {
    const untilNs = this.now + SLICE_NS;
    this.#wakesAtNs = Number.NEGATIVE_INFINITY;
    while (this.nextNs <= this.now && this.now < untilNs) {
      const event = this.pop();
      this.now = this.#clock.now();
      event?.fire();
    }
    this.#wakesAtNs = Number.POSITIVE_INFINITY;
    this.#wakeAt(this.nextNs);
  }
}
