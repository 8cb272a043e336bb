/**
 * Injects the faults of a run while the clients work. At each scheduled time a nemesis decides what to do, the decision
 * is carried out, and both are recorded in the history as `info` events. The loop also heals all faults at the end of
 * the run.
 */

import { HEAL_ALL } from '../../histories/faults.ts';
import type { Faults } from '../../nemesis/faults.ts';
import type { FaultOp, FaultOutcome, Nemesis, RoundCounter, Trigger } from '../../nemesis/nemesis.ts';
import { withSteps } from '../../nemesis/scenario.ts';
import {
  type FaultSchedule,
  RandomFaultSchedule,
  type RandomScheduleOptions,
  type ScheduledFault,
} from '../../nemesis/schedule.ts';
import type { Zone } from '../../targets/runtime.ts';
import type { Json } from '../core/json.ts';
import type { Cluster } from '../environments/environment.ts';
import type { Recorder } from './interpreter.ts';
import { TriggeredFaults } from './triggered-faults.ts';

interface NemesisLoopOptions extends RandomScheduleOptions {
  readonly cluster: Cluster;
  /** Default: the faults of the cluster. */
  readonly faults?: Partial<Faults>;
  readonly recorder: Recorder;
  readonly zones?: readonly Zone[] | undefined;
  /** Default: a schedule that is drawn from `random`. */
  readonly schedule?: FaultSchedule | undefined;
}

export class NemesisLoop {
  readonly #options: NemesisLoopOptions;
  readonly #schedule: FaultSchedule;
  readonly #triggered: TriggeredFaults;
  /** By the name of the scenario. */
  readonly #rounds = new Map<string, RoundCounter>();
  #wakeUp: (() => void) | undefined;
  #stopped = false;

  constructor(options: NemesisLoopOptions) {
    this.#options = options;
    this.#schedule = options.schedule ?? new RandomFaultSchedule(options);
    this.#triggered = new TriggeredFaults(options.cluster);
    for (const { name, scenario } of options.nemeses) if (scenario) this.#rounds.set(name, scenario.countRounds());
  }

  /** Runs until it is stopped, or until the schedule is empty. */
  async run(): Promise<void> {
    for (let fault = this.#schedule.peek(); fault !== undefined; fault = this.#schedule.peek()) {
      await this.#wait(fault.timeNs);
      if (this.#stopped) return;
      await this.#inject(fault);
      this.#schedule.take(this.#options.cluster.clock.now());
    }
  }

  /** Injects one fault outside of the schedule, and ends it at once. */
  async injectAndEnd(nemesis: Nemesis): Promise<void> {
    const { cluster, random } = this.#options;
    const start = nemesis.next(cluster.view(), undefined, random);
    for (const op of [start, nemesis.next(cluster.view(), start, random)]) {
      await this.#inject({ timeNs: cluster.clock.now(), nemesis, decide: () => op });
    }
  }

  stop(): void {
    this.#stopped = true;
    this.#triggered.stop();
    this.#wakeUp?.();
  }

  /**
   * Undoes all faults. The history has a `heal-all` event before and after it; the liveness checker expects progress
   * after the second one. Every nemesis heals, even if another one throws or the history cannot be written. Errors are
   * thrown at the end.
   */
  async heal(isInterrupted = () => false): Promise<void> {
    const { cluster, faults = cluster.faults } = this.#options;
    const nemeses = withSteps(this.#options.nemeses);
    const errors = new Set<unknown>();
    const attempt = async (work: () => Promise<void> | void): Promise<void> => {
      try {
        await work();
      } catch (error) {
        errors.add(error);
      }
    };
    const healed = ({ name }: Nemesis, outcome: FaultOutcome): void =>
      this.#record(`heal-${name}`, { nemesis: name, ...this.#outcomeFields(outcome) });
    const triggered = this.#triggered.finished();
    if (triggered !== undefined) await attempt(() => triggered);
    await attempt(() => this.#record(HEAL_ALL, { phase: 'start' }));
    for (const nemesis of nemeses) {
      const rounds = this.#rounds.get(nemesis.name)?.total();
      await attempt(async () =>
        healed(nemesis, rounds ?? (await nemesis.heal(faults as Faults, cluster.nodes, cluster.view().clients))),
      );
    }
    for (const nemesis of nemeses) {
      const waiting = nemesis.afterHealing?.(faults as Faults, isInterrupted);
      if (waiting !== undefined) await attempt(async () => healed(nemesis, await waiting));
    }
    if (errors.size > 1) throw new AggregateError(errors, 'not every fault could be healed');
    for (const error of errors) throw error;
    this.#record(HEAL_ALL, { phase: 'done' });
  }

  async #inject(fault: ScheduledFault): Promise<void> {
    const { nemesis, decide } = fault;
    const { cluster, faults = cluster.faults, zones } = this.#options;
    const op = decide(zones === undefined ? cluster.view() : { ...cluster.view(), zones });
    if (op === undefined) return;
    if (nemesis.trigger !== undefined) return this.#injectAtEvent(fault, op, nemesis.trigger);
    const { name } = nemesis.scenario?.stepOf(op) ?? nemesis;
    this.#record(op.f, { nemesis: name, decision: op.value });
    const outcome = await nemesis.invoke(faults as Faults, op);
    this.#rounds.get(nemesis.name)?.add(op, outcome);
    this.#record(op.f, { nemesis: name, decision: op.value, ...this.#outcomeFields(outcome) });
  }

  /** The end of such a fault follows from its decision, so the history has only its outcome. */
  #injectAtEvent({ nemesis, missed }: ScheduledFault, op: FaultOp, trigger: Trigger): void {
    const { cluster, faults = cluster.faults } = this.#options;
    // Visits would put off a pause, which has to begin at the instant of its event.
    const exact = { ...faults, pause: cluster.faults.pause } as Faults;
    const carryOut = async (one: FaultOp): Promise<void> => {
      const outcome = await nemesis.invoke(exact, one);
      this.#record(one.f, { nemesis: nemesis.name, decision: one.value, ...this.#outcomeFields(outcome) });
    };
    const begin = (decided: FaultOp): Promise<void> => {
      this.#record(decided.f, { nemesis: nemesis.name, decision: decided.value });
      return carryOut(decided);
    };
    this.#triggered.add({ op, trigger, begin, end: carryOut, missed: () => missed?.() });
  }

  /**
   * `missed` lists faults that did not work, such as a kill that left a process alive. A run with one is never valid.
   */
  #outcomeFields({ bites, detail, effects, missed: ofNemesis = [] }: FaultOutcome): { [name: string]: Json } {
    const missed = [...ofNemesis, ...(this.#options.cluster.takeIneffectiveFaults?.() ?? [])];
    return {
      bites,
      ...(detail === undefined ? {} : { detail }),
      ...(effects === undefined ? {} : { effects }),
      ...(missed.length === 0 ? {} : { missed }),
    };
  }

  #record(f: string, value: { [name: string]: Json }): void {
    this.#options.recorder.record({ process: 'nemesis', type: 'info', f, value });
  }

  #wait(timeNs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#options.cluster.clock.at(timeNs, resolve);
      this.#wakeUp = () => {
        timer.cancel();
        resolve();
      };
      if (this.#stopped) this.#wakeUp();
    });
  }
}
