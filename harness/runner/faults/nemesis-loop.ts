/**
 * Injects the faults of a run while the clients work. At each scheduled time a nemesis decides what to do, the decision
 * is carried out, and both are recorded in the history as `info` events. The loop also heals all faults at the end of
 * the run.
 */

import { fieldsIn, HEAL_ALL, LOAD_OVER } from '../../../histories/faults.ts';
import { isReaction, triggerOf } from '../../../nemesis/aiming/cue.ts';
import type { Halt } from '../../../nemesis/aiming/node-event.ts';
import { isStop, textOf } from '../../../nemesis/decisions/decision.ts';
import {
  type FaultSchedule,
  RandomFaultSchedule,
  type RandomScheduleOptions,
  type ScheduledFault,
} from '../../../nemesis/decisions/schedule.ts';
import { endLoadAfter, type LoadContext } from '../../../nemesis/decisions/step-limit.ts';
import { type Faults, type NodeEvent, offered } from '../../../nemesis/faults.ts';
import type {
  ChosenCrash,
  ClusterView,
  FaultOp,
  FaultOutcome,
  Nemesis,
  NodeTask,
  RoundCounter,
} from '../../../nemesis/nemesis.ts';
import { isProbeStep } from '../../../nemesis/scenarios/probe.ts';
import { withSteps } from '../../../nemesis/scenarios/scenario.ts';
import { AT_WRITE, WITH_BURST } from '../../../nemesis/scenarios/trial-list.ts';
import type { NodeId, Zone } from '../../../targets/runtime.ts';
import type { Json } from '../../core/json.ts';
import type { Random } from '../../core/random.ts';
import { msToNs, nsToMs } from '../../core/time.ts';
import type { Cluster } from '../../environments/environment.ts';
import { KEEP_ALIVE_MS } from '../../environments/half-open.ts';
import { endLabel } from '../../plan/reproduction/recording.ts';
import type { Interpreter, Recorder } from '../clients/interpreter.ts';
import type { LoadRest } from '../promises/load-rest.ts';
import type { ClusterProgress } from './progress.ts';
import { type TriggeredFault, TriggeredFaults } from './triggered-faults.ts';

/** More writes than a successor commits during a trial, so that the log of the deposed leader is the longer one. */
const BURST = { writes: 200, atOnce: 10 };

/** TCP keep-alive takes at most this share of the time for recovery. */
const KEEP_ALIVE_SHARE = 0.25;

interface NemesisLoopOptions extends RandomScheduleOptions {
  readonly cluster: Cluster;
  /** Default: the faults of the cluster. */
  readonly faults?: Partial<Faults>;
  /** The same without visits, which take time. Default: the faults of the cluster. */
  readonly plainFaults?: Partial<Faults>;
  readonly recorder: Recorder;
  readonly replicas?: ClusterView['replicas'];
  readonly hasRealPrograms?: boolean;
  readonly recoversFromFiles?: boolean | undefined;
  readonly recoverySeconds?: number;
  readonly zones?: readonly Zone[] | undefined;
  /** Default: a schedule that is drawn from `random`. */
  readonly schedule?: FaultSchedule | undefined;
  /** Needed by scenarios that wait for the cluster. */
  readonly progress?: ClusterProgress | undefined;
  endLoad?(): void;
  readonly stepLimit?: number | undefined;
  /** Left out if the workload allows no visitors. */
  readonly visit?: Interpreter['visit'] | undefined;
  readonly hasDrawnProbe?: boolean;
  readonly isReadBack?: () => boolean;
  readonly holdLoad?: (untilNs: number) => void;
  readonly rest?: LoadRest | undefined;
  /** In a replay: resolves when the event with this label has its turn. Undefined if it need not wait. */
  readonly turnOf?: (label: string) => Promise<void> | undefined;
}

interface EventOptions {
  readonly event?: TriggeredFault['event'];
  readonly beforeEnd?: () => void;
  readonly missed?: ScheduledFault['missed'] | undefined;
}

export class NemesisLoop {
  readonly #options: NemesisLoopOptions;
  readonly #schedule: FaultSchedule;
  readonly #triggered: TriggeredFaults;
  /** By the name of the scenario. */
  readonly #rounds = new Map<string, RoundCounter>();
  /** By the name of the nemesis. */
  readonly #reactors = new Map<string, (op: FaultOp) => void>();
  /** By the name of the nemesis: the number of crashes at each point. */
  readonly #points = new Map<string, () => Json>();
  #wakeUp: (() => void) | undefined;
  #stopped = false;
  #loadHeldUntilNs = 0;
  #hasCutPower = false;
  /** Set when a probe has begun the healing: the nemeses that still have to heal, by name. */
  #unhealed: Map<string, Nemesis> | undefined;

  constructor(options: NemesisLoopOptions) {
    this.#options = options;
    this.#schedule = options.schedule ?? new RandomFaultSchedule(options);
    this.#triggered = new TriggeredFaults(options.cluster);
    for (const { name, scenario } of options.nemeses) if (scenario) this.#rounds.set(name, scenario.countRounds());
  }

  /** Runs until it is stopped, or until the schedule is empty. */
  async run(): Promise<void> {
    const { stepLimit, schedule, random } = this.#options;
    // The load of a given schedule has its recorded end.
    if (stepLimit !== undefined && schedule === undefined)
      endLoadAfter(stepLimit, this.#loadContext(random.fork('step-limit')));
    if (schedule === undefined) for (const nemesis of this.#options.nemeses) this.#searchPoints(nemesis);
    for (let fault = this.#schedule.peek(); fault !== undefined; fault = this.#schedule.peek()) {
      await this.#wait(fault.timeNs);
      if (this.#stopped) return;
      const isHeld = fault.nemesis.isRequest && fault.timeNs < this.#loadHeldUntilNs;
      if (!isHeld) await this.#inject(fault);
      this.#schedule.take(this.#options.cluster.clock.now());
    }
  }

  get isStopped(): boolean {
    return this.#stopped;
  }

  /** Injects a fault now, whatever its time, and also while others are being injected. */
  inject(fault: ScheduledFault): Promise<void> {
    return this.#inject(fault);
  }

  /** Injects one fault outside of the schedule, and ends it at once. */
  async injectAndEnd(nemesis: Nemesis): Promise<void> {
    const { cluster, random } = this.#options;
    const start = nemesis.next(cluster.view(), undefined, random);
    for (const op of [start, nemesis.next(cluster.view(), start, random)]) {
      await this.#inject({ timeNs: cluster.clock.now(), nemesis, decide: () => op });
    }
  }

  /** Plays a scenario outside of the schedule, until it decides nothing more. If it is cut short, its steps are healed. */
  async play(nemesis: Nemesis, goesOn: () => boolean): Promise<void> {
    const { cluster, random, faults = cluster.faults } = this.#options;
    const [{ clock }, own] = [cluster, random.fork(`play/${nemesis.name}`)];
    let last: FaultOp | undefined;
    const decide = (view: ClusterView): FaultOp | undefined => {
      last = nemesis.next(view, last, own);
      return last;
    };
    try {
      while (goesOn()) {
        await this.#inject({ timeNs: clock.now(), nemesis, decide });
        if (last === undefined) return;
        const nextNs = clock.now() + msToNs(nemesis.followUpMs?.(last) ?? 0);
        await new Promise<void>((resolve) => clock.at(nextNs, resolve));
      }
    } finally {
      for (const step of (last && nemesis.scenario?.steps) ?? [])
        this.#recordHealing(step.name, await step.heal(faults as Faults, cluster.nodes, cluster.view().clients));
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
   * thrown at the end. `lastFaults` may inject faults into the healed cluster before the second event, and has to end them.
   */
  async heal(isInterrupted = () => false, lastFaults?: () => Promise<void>): Promise<void> {
    const { cluster, faults = cluster.faults, plainFaults = cluster.faults } = this.#options;
    if (this.#unhealed === undefined) await this.#healEach(withSteps(this.#options.nemeses), faults, isInterrupted);
    else await this.#healEach([...this.#unhealed.values()], plainFaults, isInterrupted);
    if (lastFaults !== undefined) await lastFaults();
    this.#record(HEAL_ALL, { phase: 'done' });
  }

  /** Operators heal after the probe, because they would make its paused nodes members. */
  async #healBefore(probe: Nemesis): Promise<void> {
    const { cluster, plainFaults = cluster.faults } = this.#options;
    const all = new Map([...withSteps(this.#options.nemeses), probe].map((one) => [one.name, one]));
    this.#triggered.stop();
    await this.#healEach(
      [...all.values()].filter(({ isRequest }) => !isRequest),
      plainFaults,
      () => false,
    );
    this.#unhealed = new Map([...all].filter(([, { isRequest }]) => isRequest));
  }

  async #healEach(nemeses: readonly Nemesis[], faults: Partial<Faults>, isInterrupted: () => boolean): Promise<void> {
    const { cluster } = this.#options;
    const errors = new Set<unknown>();
    const attempt = async (work: () => Promise<void> | void): Promise<void> => {
      try {
        await work();
      } catch (error) {
        errors.add(error);
      }
    };
    const healed = ({ name }: Nemesis, outcome: FaultOutcome): void => {
      for (const one of this.#options.nemeses.filter(({ scenario }) =>
        scenario?.steps.some((step) => step.name === name),
      ))
        this.#rounds.get(one.name)?.add({ f: `heal-${name}`, value: { nemesis: name } }, outcome);
      this.#recordHealing(name, outcome);
    };
    const triggered = this.#triggered.finished();
    if (triggered !== undefined) await attempt(() => triggered);
    if (this.#unhealed === undefined) await attempt(() => this.#record(HEAL_ALL, { phase: 'start' }));
    for (const nemesis of nemeses) {
      const rounds = this.#rounds.get(nemesis.name)?.total();
      await attempt(async () =>
        healed(nemesis, rounds ?? (await nemesis.heal(faults as Faults, cluster.nodes, cluster.view().clients))),
      );
    }
    const probing = cluster.probeHalfOpenEnds?.();
    if (probing instanceof Promise) await attempt(async () => void (await probing));
    for (const nemesis of nemeses) {
      const waiting = nemesis.afterHealing?.(faults as Faults, isInterrupted);
      if (waiting !== undefined) await attempt(async () => healed(nemesis, await waiting));
    }
    if (errors.size > 1) throw new AggregateError(errors, 'not every fault could be healed');
    for (const error of errors) throw error;
  }

  #recordHealing(name: string, outcome: FaultOutcome): void {
    const crashPoints = this.#points.get(name)?.();
    const told = crashPoints ? { ...outcome, detail: { ...fieldsIn(outcome.detail), crashPoints } } : outcome;
    this.#record(`heal-${name}`, { nemesis: name, ...this.#outcomeFields(told) });
  }

  async #inject(fault: ScheduledFault): Promise<void> {
    const { cluster, zones, schedule, progress, replicas, hasRealPrograms, rest } = this.#options;
    const { nemesis, decide, missed } = fault;
    const fromFiles = this.#options.recoversFromFiles && { recoversFromFiles: true };
    const op = decide(
      Object.assign(
        {},
        cluster.view(),
        zones && { zones },
        progress && { progress },
        replicas && { replicas },
        fromFiles,
        rest && { keepingPower: () => rest.unready() },
      ),
    );
    if (op === undefined || this.#recordsNotes(nemesis, op)) return;
    if (this.#unhealed === undefined && isProbeStep(op.value)) await this.#healBefore(nemesis);
    this.#unhealed?.set(nemesis.name, nemesis);
    if (this.#injectsAtEvent(nemesis, op, { missed })) return;
    const resting = rest?.precedes(op) ? rest : undefined;
    if (resting && !(await resting.hold((timeNs) => this.#restUntil(timeNs)))) return;
    // The reproduction of a protocol or a Node.js service could not repeat this instant.
    const writer = hasRealPrograms ? nemesis.scenario?.victimOf?.(op, AT_WRITE) : undefined;
    if (writer !== undefined) await this.#triggered.nextWrite(writer);
    this.#recordDecision(nemesis, op);
    const outcome = await nemesis.invoke(this.#faultsFor(nemesis, op), op);
    const turn = this.#options.turnOf?.(endLabel(op.f));
    if (turn !== undefined) await turn;
    this.#recordOutcome(nemesis, op, outcome);
    resting?.release();
    const flooded = nemesis.scenario?.victimOf?.(op, WITH_BURST);
    if (flooded !== undefined) this.#burst(flooded, BURST.writes);
    // A given schedule has the reactions among its faults.
    if (schedule === undefined) this.#reactorOf(nemesis)?.(op);
  }

  /** The schedule rests, too. Otherwise all faults that became due meanwhile would hit nodes without power. */
  async #restUntil(timeNs: number): Promise<boolean> {
    this.#schedule.postpone?.(timeNs - this.#options.cluster.clock.now());
    await this.#wait(timeNs);
    return !this.#stopped;
  }

  /** In parts, so that the first writes arrive before the node notices its fault. */
  #burst(node: NodeId, writes: number): void {
    const { cluster, visit } = this.#options;
    if (writes <= 0 || this.#stopped || visit === undefined) return;
    for (let sent = 0; sent < BURST.atOnce; sent++) void visit(node, 'write');
    cluster.clock.at(cluster.clock.now() + msToNs(1), () => this.#burst(node, writes - BURST.atOnce));
  }

  /** Returns false if the decision is a fault. */
  #recordsNotes({ name, scenario }: Nemesis, op: FaultOp): boolean {
    const notes = scenario?.notesOf?.(op);
    if (notes === undefined) return false;
    this.#rounds.get(name)?.add(op, { bites: 0 });
    const { progress, visit } = this.#options;
    if (notes.length === 0 && visit !== undefined) progress?.visitIdleNodes((node) => visit(node, 'write'));
    for (const note of notes) {
      if (note === LOAD_OVER) this.#options.endLoad?.();
      else this.#options.recorder.record({ process: 'nemesis', type: 'info', ...note });
    }
    return true;
  }

  /** Returns false if the decision waits for no event. If the fault ends by itself, the history has only the outcome of its end. */
  #injectsAtEvent(nemesis: Nemesis, op: FaultOp, { event, missed, beforeEnd }: EventOptions): boolean {
    const trigger = triggerOf(nemesis, op);
    if (trigger === undefined) return false;
    const faults = this.#faultsFor(nemesis, op);
    const invoke = async (one: FaultOp): Promise<void> => {
      const outcome = await nemesis.invoke(faults, one);
      const turn = this.#options.turnOf?.(endLabel(one.f));
      if (turn !== undefined) await turn;
      this.#recordOutcome(nemesis, one, outcome);
    };
    const beginNow = (decided: FaultOp): Promise<void> => {
      this.#recordDecision(nemesis, decided);
      return invoke(decided);
    };
    const begin = (decided: FaultOp): Promise<void> =>
      this.#options.turnOf?.(decided.f)?.then(() => beginNow(decided)) ?? beginNow(decided);
    const end = (one: FaultOp): Promise<void> => {
      beforeEnd?.();
      return invoke(one);
    };
    this.#triggered.add({ op, trigger, event, begin, end, missed: () => missed?.() });
    return true;
  }

  /** Visits would put off a fault that has to begin at its instant. */
  #faultsFor({ trigger }: Nemesis, op: FaultOp): Faults {
    const { cluster, faults = cluster.faults } = this.#options;
    if (isReaction(op) || isProbeStep(op.value)) return cluster.faults as Faults;
    return (trigger === undefined ? faults : { ...faults, pause: cluster.faults.pause }) as Faults;
  }

  #reactorOf({ name, reactions }: Nemesis): ((op: FaultOp) => void) | undefined {
    if (reactions === undefined || this.#reactors.has(name)) return this.#reactors.get(name);
    const { cluster, random, visit } = this.#options;
    const { clock } = cluster;
    const own = random.fork(`reactions/${name}`);
    const operators = this.#options.nemeses.filter(({ isRequest }) => isRequest);
    const operate = (node: NodeId, task?: NodeTask): void => {
      const nemesis = task ? operators.find((one) => one.request?.(task, node, cluster.view())) : own.pick(operators);
      if (nemesis === undefined) return;
      const decide = ({ members = cluster.nodes, ...view }: ClusterView) =>
        task
          ? nemesis.request?.(task, node, { ...view, members })
          : nemesis.next(
              { ...view, members: members.toSorted((a, b) => Number(b === node) - Number(a === node)) },
              undefined,
              own,
            );
      this.#triggered.track(this.#inject({ timeNs: clock.now(), nemesis, decide }));
    };
    const reactor = reactions.begin({
      ...this.#loadContext(own),
      operate: operators.length > 0 ? operate : undefined,
      view: () => cluster.view(),
      visit,
      hasProbe: this.#options.hasDrawnProbe === true,
      holdLoad: (ms) => {
        this.#loadHeldUntilNs = clock.now() + Math.round(msToNs(ms));
        this.#options.holdLoad?.(this.#loadHeldUntilNs);
      },
      inject: (op, event) => this.#injectReaction(reactions.nemeses, op, event),
    });
    this.#reactors.set(name, reactor);
    return reactor;
  }

  #searchPoints(nemesis: Nemesis): void {
    const { name, points, everySeconds } = nemesis;
    const { cluster, random, recorder, isReadBack = () => true } = this.#options;
    if (points === undefined || (points.isOptional && everySeconds !== undefined)) return;
    const haltFor = ({ op, cutsPower, restarting }: ChosenCrash, seen: NodeEvent): Halt => {
      let crash = (): void => undefined;
      const event = new Promise<NodeEvent>((resolve) => {
        crash = () => resolve(seen);
      });
      this.#injectsAtEvent(nemesis, op, { event, beforeEnd: restarting });
      return { cutsPower, crash };
    };
    const tried = points.begin({
      name,
      victims: points.victims ?? cluster.nodes,
      random: random.fork(`points/${name}`),
      view: () => cluster.view(),
      successes: () => recorder.successes,
      after: (ms, act) => this.#after(ms, act),
      nowMs: () => nsToMs(cluster.clock.now()),
      everyMs: everySeconds && 1000 * everySeconds,
      hasFiles: this.#options.recoversFromFiles,
      threads: cluster.faults.process?.threads,
      isOver: () => this.#stopped || this.#unhealed !== undefined,
      oldestCallMs: oldestCallIn(recorder),
      isReadBack,
      intercept: (choose) =>
        this.#triggered.intercept((event, unsynced) => {
          const chosen = choose(event, unsynced);
          return chosen && haltFor(chosen, event);
        }),
      inject: (op) => this.#injectReaction([nemesis, ...points.nemeses], op),
    });
    if (tried !== undefined) this.#points.set(name, tried);
  }

  #injectReaction(allowed: readonly Nemesis[], op: FaultOp, event?: NodeEvent): void {
    const nemesis = allowed.find((one) => one.name === textOf(op, 'nemesis'));
    if (nemesis === undefined) throw new Error(`${textOf(op, 'aimedBy')} may not inject ${textOf(op, 'nemesis')}`);
    if (this.#stopped || this.#injectsAtEvent(nemesis, op, { event })) return;
    this.#triggered.track(this.#inject({ timeNs: this.#options.cluster.clock.now(), nemesis, decide: () => op }));
  }

  #after(ms: number, act: () => void): void {
    const { clock } = this.#options.cluster;
    clock.at(clock.now() + msToNs(ms), () => void (this.#stopped || act()));
  }

  #loadContext(random: Random): LoadContext {
    const { faults } = this.#options.cluster;
    return {
      steps: offered(faults.event?.steps),
      random,
      after: (ms, act) => this.#after(ms, act),
      successes: () => this.#options.recorder.successes,
      endLoad: () => this.#options.endLoad?.(),
    };
  }

  #recordDecision(nemesis: Nemesis, op: FaultOp): void {
    this.#record(op.f, { nemesis: (nemesis.scenario?.stepOf(op) ?? nemesis).name, decision: op.value });
  }

  #recordOutcome(nemesis: Nemesis, op: FaultOp, outcome: FaultOutcome): void {
    this.#rounds.get(nemesis.name)?.add(op, outcome);
    const { name } = nemesis.scenario?.stepOf(op) ?? nemesis;
    this.#record(op.f, { nemesis: name, decision: op.value, ...this.#outcomeFields(outcome) });
    this.#hasCutPower ||= fieldsIn(outcome.detail)?.writesLost !== undefined;
    // Also at the end of other faults, because a partition may have lost the last probe.
    if (this.#hasCutPower && isStop(op)) this.#probeLater();
  }

  /**
   * Plays the part of TCP keep-alive for the peers of the nodes that run now. Trials and promises demand service long before
   * the last healing. A reset at once would hide what a peer does until it notices the power failure.
   */
  #probeLater(): void {
    const { cluster, recoverySeconds = Infinity } = this.#options;
    if (cluster.probeHalfOpenEnds === undefined) return;
    const back = cluster.view().up;
    this.#after(Math.floor(Math.min(KEEP_ALIVE_MS, 1_000 * recoverySeconds * KEEP_ALIVE_SHARE)), () => {
      const still = cluster.view().up.filter((node) => back.includes(node));
      const probing = cluster.probeHalfOpenEnds?.(({ cause, peer }) => cause === 'power' && still.includes(peer));
      if (probing instanceof Promise) this.#triggered.track(probing.then(() => undefined));
    });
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

/** Each call reads only the events that are new. */
function oldestCallIn(recorder: Recorder): () => number {
  const invokedNs = new Map<number, number>();
  let seen = 0;
  return () => {
    for (const { process, type, time } of recorder.history.slice(seen)) {
      if (typeof process !== 'number') continue;
      if (type === 'invoke') invokedNs.set(process, time);
      else invokedNs.delete(process);
    }
    seen = recorder.history.length;
    return nsToMs(invokedNs.values().next().value ?? Infinity);
  };
}
