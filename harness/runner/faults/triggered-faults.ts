/**
 * Carries out faults that wait for an event of a node. They wait beside the schedule, so other faults go on meanwhile.
 * The history gets a fault at the instant of its event, and nothing if the event never happens.
 */

import { type CueTrigger, lagMsOf } from '../../../nemesis/aiming/cue.ts';
import type { Interceptor } from '../../../nemesis/aiming/node-event.ts';
import { type NodeEvent, offered } from '../../../nemesis/faults.ts';
import type { FaultOp } from '../../../nemesis/nemesis.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { msToNs } from '../../core/time.ts';
import type { Cluster } from '../../environments/environment.ts';

const WRITE_WITHIN_MS = 1_000;

export interface TriggeredFault {
  readonly op: FaultOp;
  readonly trigger: CueTrigger;
  /** Its event, if that is happening now. A promise resolves when the halted node can be killed. */
  readonly event?: NodeEvent | Promise<NodeEvent> | undefined;
  begin(op: FaultOp): Promise<void>;
  end(op: FaultOp): Promise<void>;
  /** Called if the run ends before the event. */
  missed(): void;
}

export class TriggeredFaults {
  readonly #cluster: Cluster;
  /** Each ends one wait: for an event, or for the end of a fault. */
  readonly #cancels = new Set<() => void>();
  readonly #tasks = new Set<Promise<void>>();
  readonly #errors: unknown[] = [];
  #isStopped = false;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Throws if the decision is not complete. */
  add(fault: TriggeredFault): void {
    const filter = fault.trigger.filterOf(fault.op);
    const events = offered(this.#cluster.faults.event);
    const event = fault.event ?? this.#wait<NodeEvent>((happened) => events.waitFor(filter, happened));
    this.track(this.#carryOut(fault, event));
  }

  /** Resolves when a real node has written to a file, and is held there. It gives up soon, for a node may never write. */
  nextWrite(node: NodeId): Promise<void> {
    const { clock, faults } = this.#cluster;
    return new Promise((resolve) => {
      const cancel = faults.event?.waitFor({ node, actions: ['write'], isOfAnyKind: true, skip: 0, halts: true }, () =>
        resolve(),
      );
      if (cancel === undefined) resolve();
      else clock.at(clock.now() + msToNs(WRITE_WITHIN_MS), () => cancel() && resolve());
    });
  }

  /** Lasts until `stop`. */
  intercept(interceptor: Interceptor): void {
    if (!this.#isStopped) this.#cancels.add(offered(this.#cluster.faults.event?.intercept?.(interceptor)));
  }

  /** `finished` also waits for this fault, and throws its error. */
  track(injection: Promise<void>): void {
    const task = injection
      .catch((error: unknown) => void this.#errors.push(error))
      .finally(() => this.#tasks.delete(task));
    this.#tasks.add(task);
  }

  /** Faults that have begun stay until the healing. */
  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#cancels) cancel();
  }

  /**
   * Call this after `stop`. A fault whose event has just happened still begins, because its node is halted already.
   * Returns undefined if there is nothing to wait for.
   */
  finished(): Promise<void> | undefined {
    if (this.#tasks.size + this.#errors.length === 0) return undefined;
    return Promise.all(this.#tasks).then(() => {
      for (const error of this.#errors.splice(0)) throw error;
    });
  }

  async #carryOut(
    { op, trigger, begin, end, missed }: TriggeredFault,
    awaited: NodeEvent | Promise<NodeEvent | undefined>,
  ) {
    // No promise continues at the instant of a node's step, so the lag must begin in this call.
    const event = awaited instanceof Promise ? await awaited : awaited;
    if (event === undefined) return missed();
    if (lagMsOf(op) > 0 && !(await this.#sleep(lagMsOf(op)))) return;
    const decision = trigger.decide(op, event, this.#cluster.view());
    await begin(decision);
    const ending = trigger.endOf?.(decision);
    if (ending !== undefined && (await this.#sleep(ending.afterMs))) await end(ending.op);
  }

  /** Undefined after `stop`. */
  #sleep(ms: number): Promise<true | undefined> | undefined {
    if (this.#isStopped) return undefined;
    const { clock } = this.#cluster;
    return this.#wait<true>((due) => {
      const timer = clock.at(clock.now() + msToNs(ms), () => due(true));
      return () => {
        timer.cancel();
        return true;
      };
    });
  }

  /** Resolves with undefined after `stop`. `start` returns a function that cancels the wait, unless it is too late. */
  #wait<T>(start: (done: (value: T) => void) => () => boolean): Promise<T | undefined> {
    return new Promise((resolve) => {
      const finish = (value?: T): void => {
        this.#cancels.delete(cancel);
        resolve(value);
      };
      const tryCancel = start(finish);
      const cancel = (): void => {
        if (tryCancel()) finish();
      };
      this.#cancels.add(cancel);
    });
  }
}
