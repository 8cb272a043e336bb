/**
 * Keeps the recorded order of the events within an instant. An operation, its end or a fault waits until the history has the
 * events before it. If they do not come, because the code or the reproduction has changed, it follows a nanosecond later.
 */
import type { Op } from '../../../histories/op.ts';
import type { RunClock } from '../../environments/environment.ts';
import { endLabel, isEndLabel, isInvocationLabel, labelOf } from '../../plan/reproduction/recording.ts';
import { nsOf, type Recording } from '../../plan/reproduction/reproduction.ts';

export class Turns {
  /** By instant: the events that are still to come. */
  readonly #remaining: ReadonlyMap<number, string[]>;
  readonly #watchers = new Set<() => void>();
  #begunNs = -1;
  #faultNs = -1;
  /** The faults that are being injected, and the healing, by the label of their end. */
  readonly #underWay = new Set<string>();

  constructor(instants: Recording['instants']) {
    this.#remaining = new Map(instants.map(({ atMs, events }) => [nsOf(atMs), [...events]]));
  }

  /** Call this for each event of the history. */
  record(op: Op): void {
    const fault = op.process === 'nemesis' ? labelOf(op) : undefined;
    if (fault !== undefined && isEndLabel(fault)) this.#underWay.delete(fault);
    else if (fault !== undefined) this.#underWay.add(endLabel(fault));
    const events = this.#remaining.get(op.time);
    const place = events?.indexOf(labelOf(op) ?? '') ?? -1;
    if (place < 0) return;
    this.#begunNs = op.time;
    if (op.process === 'nemesis') this.#faultNs = op.time;
    events?.splice(place, 1);
    for (const watcher of this.#watchers) watcher();
  }

  /** Calls `watcher` while an event is being recorded for which others may wait. */
  watch(watcher: () => void): void {
    this.#watchers.add(watcher);
  }

  /** Without a label, it waits for all events of the instant. */
  mustWait(timeNs: number, label?: string): boolean {
    const events = this.#remaining.get(timeNs) ?? [];
    return (label === undefined ? events.length : events.indexOf(label)) > 0;
  }

  hadFault(timeNs: number): boolean {
    return this.#faultNs === timeNs;
  }

  /** True at the first call in an instant that begins with several invocations, as the visits during a fault do. */
  yieldsOnce(timeNs: number): boolean {
    const isFirst = this.#begunNs !== timeNs;
    this.#begunNs = timeNs;
    return isFirst && this.#underWay.size > 0 && isInvocationLabel(this.#remaining.get(timeNs)?.[1] ?? '');
  }

  /** For an event that is due now, such as the end of a fault. Undefined if it need not wait. */
  of(clock: RunClock, label: string): Promise<void> | undefined {
    const timeNs = clock.now();
    return this.mustWait(timeNs, label) ? this.reached(clock, timeNs, label) : undefined;
  }

  /** Resolves at this time, when it is the turn of the event. */
  reached(clock: RunClock, timeNs: number, label?: string): Promise<void> {
    return new Promise((resolve) => {
      const look = (): void => {
        if (clock.now() < timeNs || (clock.now() === timeNs && this.mustWait(timeNs, label))) return;
        this.#watchers.delete(look);
        for (const timer of timers) timer.cancel();
        resolve();
      };
      const timers = [timeNs, timeNs + 1].map((atNs) => clock.at(atNs, look));
      this.watch(look);
      look();
    });
  }
}
