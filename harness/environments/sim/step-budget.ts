/**
 * Notices when the nodes of a protocol make far more steps than time and requests explain: messages that multiply or
 * circulate, or timers without a delay. It counts steps and reads no real clock, so a seed ends at the same step everywhere.
 */
import { NS_PER_S } from '../../core/time.ts';
import type { Scheduler } from './scheduler.ts';

/** Both are divided by `Program.stepCost`. The reserve is for bursts, such as the messages that a pause has held back. */
const RESERVE = 1_500_000;
const PER_NODE_AND_SECOND = 25_000;
/** Replicas that have diverged often refuse each other's messages without end. */
const RESERVE_AFTER_VIOLATION = 50_000;
/** For each message of a client, so many rounds in which all nodes send to all. */
const ROUNDS_PER_REQUEST = 5;

/** A token bucket. */
export class StepBudget {
  /** When it ran out. From then on, no node makes a step. */
  stormNs: number | undefined;
  readonly #scheduler: Scheduler;
  readonly #perNs: number;
  readonly #perRequest: number;
  readonly #stepCost: number;
  #reserve: number;
  #left: number;
  #filledAtNs = 0;

  constructor(scheduler: Scheduler, nodes: number, stepCost = 1) {
    this.#scheduler = scheduler;
    this.#stepCost = stepCost;
    this.#reserve = RESERVE / stepCost;
    this.#perNs = (nodes * PER_NODE_AND_SECOND) / stepCost / NS_PER_S;
    this.#perRequest = ROUNDS_PER_REQUEST * nodes * nodes;
    this.#left = this.#reserve;
  }

  /** The run is invalid whatever follows, so a storm would only delay its verdict. */
  noteViolation(): void {
    this.#reserve = RESERVE_AFTER_VIOLATION / this.#stepCost;
  }

  addRequest(): void {
    this.#left += this.#perRequest;
  }

  /** Returns whether a node may make a step now. */
  take(): boolean {
    const { now } = this.#scheduler;
    this.#left = Math.min(this.#reserve, this.#left + (now - this.#filledAtNs) * this.#perNs) - 1;
    this.#filledAtNs = now;
    if (this.#left < 0) this.stormNs ??= now;
    return this.stormNs === undefined;
  }
}
