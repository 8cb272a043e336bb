/**
 * Lets the load rest before a power failure, if the checkers of the workload cannot excuse what the promise
 * `powerFailureLosesSeconds` allows it to take. After the rest, all that clients have seen is older than the promised time, so
 * strict checkers are right. No verdict relies on this file: loss-bound.ts reads from the history whether the load has rested.
 */
import type { Op } from '../../../histories/op.ts';
import { isReaction } from '../../../nemesis/aiming/cue.ts';
import { isStop } from '../../../nemesis/decisions/decision.ts';
import { classOf, POWER } from '../../../nemesis/decisions/fault-class.ts';
import type { FaultOp } from '../../../nemesis/nemesis.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { msToNs, secondsToNs } from '../../core/time.ts';
import type { RunClock } from '../../environments/environment.ts';
import { hasEpisodes } from '../../plan/plan.ts';
import type { Test } from '../../plan/test.ts';
import type { Interpreter } from '../clients/interpreter.ts';
import { canRest, lossPromiseOf } from './loss-bound.ts';
import { disturbedNodes, type LossPromise } from './power-failures.ts';

/** In a replay with real processes, the last answer can come later than it did. */
const MARGIN = 1.1;
/** An operation that began at the instant of the failure could have come before it. */
const AFTERWARDS_NS = msToNs(1);
/** The rests of a run get at most this share of its time. */
const SHARE = 0.5;

interface RestingRun {
  readonly clock: RunClock;
  /** It grows. */
  readonly history: readonly Op[];
  readonly interpreter: Pick<Interpreter, 'holdUntil' | 'openOperations'>;
}

/** Undefined if the run needs no rests, or has them in its recorded times. */
export function loadRestOf(test: Test, run: RestingRun): LoadRest | undefined {
  const { plan, workload } = test;
  const promise = lossPromiseOf(test);
  const isDrawn = plan.reproduction === undefined && !hasEpisodes(plan);
  return promise && isDrawn && canRest(workload) ? new LoadRest(promise, plan.timeLimitSeconds, run) : undefined;
}

export class LoadRest {
  readonly #promise: LossPromise;
  readonly #run: RestingRun;
  readonly #restNs: number;
  readonly #endNs: number;
  #leftNs: number;

  constructor(promise: LossPromise, loadSeconds: number, run: RestingRun) {
    this.#promise = promise;
    this.#run = run;
    this.#restNs = Math.ceil(secondsToNs(promise.seconds * MARGIN));
    this.#endNs = run.clock.now() + secondsToNs(loadSeconds);
    this.#leftNs = secondsToNs(loadSeconds * SHARE);
  }

  /** The nodes that would not have stored everything after a rest. They are all if there is no time for one. */
  unready(): readonly NodeId[] {
    const { clock, history } = this.#run;
    const hasTime = this.#leftNs > 0 && clock.now() + this.#restNs < this.#endNs;
    return hasTime ? disturbedNodes(history, this.#promise) : this.#promise.nodes;
  }

  /** A fault that reacts to an event cannot wait. */
  precedes(op: FaultOp): boolean {
    return classOf(op) === POWER && !isStop(op) && !isReaction(op) && Object(op.value).nodes?.length > 0;
  }

  /** Resolves with true when the load has rested, and holds it until `release`. `waitUntil` says false if the faults are over. */
  async hold(waitUntil: (timeNs: number) => Promise<boolean>): Promise<boolean> {
    const { clock, interpreter } = this.#run;
    const beganNs = clock.now();
    interpreter.holdUntil(this.#endNs);
    let goesOn = true;
    while (goesOn && this.#dueNs() > clock.now()) goesOn = await waitUntil(this.#dueNs());
    this.#leftNs -= clock.now() - beganNs;
    if (!goesOn) this.release();
    return goesOn;
  }

  release(): void {
    this.#run.interpreter.holdUntil(this.#run.clock.now() + AFTERWARDS_NS);
  }

  #dueNs(): number {
    const { clock, history, interpreter } = this.#run;
    const lastNs = history.findLast(({ process }) => process !== 'nemesis')?.time ?? 0;
    return (interpreter.openOperations > 0 ? clock.now() : lastNs) + this.#restNs;
  }
}
