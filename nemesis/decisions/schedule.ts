/**
 * Decides when each nemesis makes its next decision. The time between two decisions is 0.5 to 1.5 intervals and comes
 * from a separate random stream per nemesis. So nemeses overlap in many ways, and adding one does not change the times
 * of the others. The runner waits for these times, and carries the decisions out.
 */
import type { Random } from '../../harness/core/random.ts';
import { msToNs, secondsToNs } from '../../harness/core/time.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { ClusterView, FaultOp, Nemesis } from '../nemesis.ts';

/** A fault that a nemesis will inject at a given time. */
export interface ScheduledFault {
  readonly timeNs: number;
  readonly nemesis: Nemesis;
  /**
   * Called at `timeNs`, because the decision may depend on the state of the cluster. Undefined if nothing is to change.
   */
  decide(view: ClusterView): FaultOp | undefined;
  /** Called if the decision has waited for an event until the healing. */
  missed?(): void;
}

/** The order of the faults: drawn at random, or read from a reproduction. */
export interface FaultSchedule {
  /** Returns the next fault and leaves it in the schedule; undefined if no fault is left. */
  peek(): ScheduledFault | undefined;
  /** Removes the next fault. `nowNs` is the time at which it was carried out. */
  take(nowNs: number): void;
  /** Makes all faults so much later. */
  postpone?(delayNs: number): void;
}

export interface RandomScheduleOptions {
  readonly nemeses: readonly Nemesis[];
  /** Mean time between two decisions of a nemesis without an interval of its own. */
  readonly intervalSeconds: number;
  readonly random: Random;
  /** When the load begins. A real system needs time to start, and faults before that would test nothing. */
  readonly startNs?: number;
}

interface Timer {
  readonly nemesis: Nemesis;
  readonly drawDelayNs: () => number;
  timeNs: number;
  previous?: FaultOp;
  decisions: number;
}

/**
 * Chance gets this many decisions of a nemesis to change the leader. The next one comes after at most 10.5 intervals, so
 * its fault still fits into a default run, which has 12.
 */
const DECISIONS_BY_CHANCE = 6;

/** Each decision has a random stream of its own, so decisions do not affect each other. */
export class RandomFaultSchedule implements FaultSchedule {
  readonly #timers: readonly Timer[];
  readonly #random: Random;
  /** The nodes that have led at any decision. */
  readonly #leaders = new Set<NodeId>();
  #decisions = 0;
  /** The time from the last decision to the next one of its nemesis, if that decision fixes it. */
  #followUpMs: number | undefined;

  constructor({ nemeses, intervalSeconds, random, startNs = 0 }: RandomScheduleOptions) {
    if (!(secondsToNs(intervalSeconds) > 0))
      throw new RangeError(`the interval between decisions must be positive, got ${secondsToNs(intervalSeconds)} ns`);
    this.#random = random;
    this.#timers = nemeses.map((nemesis) => {
      const own = random.fork(`schedule/${nemesis.name}`);
      const drawDelayNs = () => Math.round((0.5 + own.float()) * secondsToNs(nemesis.everySeconds ?? intervalSeconds));
      return { nemesis, drawDelayNs, decisions: 0, timeNs: startNs + (nemesis.startsAtOnce ? 0 : drawDelayNs()) };
    });
  }

  peek(): ScheduledFault | undefined {
    const first = this.#first();
    return first && { timeNs: first.timeNs, nemesis: first.nemesis, decide: (view) => this.#decide(first, view) };
  }

  /** The next delay counts from `nowNs`. Otherwise a stop could follow a slow kill at once, before it has any effect. */
  take(nowNs: number): void {
    const first = this.#first();
    if (first === undefined) return;
    const delayNs = this.#followUpMs === undefined ? first.drawDelayNs() : msToNs(this.#followUpMs);
    first.timeNs = Math.max(first.timeNs, nowNs) + delayNs;
    this.#followUpMs = undefined;
  }

  postpone(delayNs: number): void {
    for (const timer of this.#timers) timer.timeNs += delayNs;
  }

  #decide(timer: Timer, view: ClusterView): FaultOp | undefined {
    const random = this.#random.fork(`decide/${this.#decisions++}`);
    for (const node of view.primaries) this.#leaders.add(node);
    const isDue = timer.decisions++ === DECISIONS_BY_CHANCE && this.#leaders.size === 1;
    const [leader] = isDue ? this.#leaders : [];
    const aimed = leader === undefined ? undefined : timer.nemesis.depose?.(leader, view, timer.previous);
    const op = aimed ?? timer.nemesis.next(view, timer.previous, random);
    if (op !== undefined) timer.previous = op;
    this.#followUpMs = op && timer.nemesis.followUpMs?.(op);
    return op;
  }

  /** On equal times the first in the list. */
  #first(): Timer | undefined {
    let first: Timer | undefined;
    for (const timer of this.#timers) if (first === undefined || timer.timeNs < first.timeNs) first = timer;
    return first;
  }
}
