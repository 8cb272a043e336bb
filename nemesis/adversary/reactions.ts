/**
 * Chooses the faults of the adversary. Rules tie them to kinds of step. Rounds keep the cluster moving if no rule does:
 * each one isolates the latest leader, or heals.
 *
 * Timers are never moved. They collide because nodes are paused together, so each node still handles its events in their
 * order, and a lease that ends by a timer stays safe.
 */

import type { Random } from '../../harness/core/random.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { ReactionContext } from '../nemesis.ts';
import type { NodeEvent } from '../node-event.ts';
import { type Grudge, grudgeWhere } from '../partition-shapes.ts';
import type { NodeStep } from '../steps.ts';
import { minorityOf, randomSign } from '../victims.ts';
import type { Means } from './means.ts';
import { Probes } from './probes.ts';
import { RareSteps } from './rare-steps.ts';
import { kindOfStep, Rules } from './step-kinds.ts';
import { type Action, drawRule, RESTARTS, type Rule, type Strategy, strategyOf } from './strategy.ts';
import { type Moment, Strikes } from './strikes.ts';
import { drawDeadline, drawTimeouts, instantMs, spread } from './time-scale.ts';

/** So many faults in a round leave room for progress. */
const STRIKES_PER_ROUND = 3;
/** A round in which nothing is served is extended at most so often, each time for twice as long. */
const MAX_EXTENSIONS = 3;

/** A cluster that has served less gets a round without faults, because only what it serves can be wrong. */
const REST = { belowSuccessesPerSecond: 4, answers: 12 };

interface Round {
  readonly isRest: boolean;
  /** The answers to clients after which it ends. */
  readonly length: number;
  /** It does not end before this time, because the requests of a round could otherwise cause rounds without end. */
  earliestEndMs: number;
  answers: number;
  strikes: number;
}

export class AimedFaults {
  readonly #context: ReactionContext;
  readonly #means: readonly Means[];
  readonly #nodes: readonly NodeId[];
  readonly #random: Random;
  readonly #strikes: Strikes;
  readonly #probes: Probes;
  readonly #rareSteps: RareSteps;
  #strategy: Strategy;
  #rules: Rules<Rule | undefined>;
  #blackouts: Rules<boolean>;
  /** The nodes that claim to lead, in the order in which they began. */
  readonly #leaders = new Set<NodeId>();
  readonly #unsynced = new Set<NodeId>();
  /** The members that each node has last reported as a leader. */
  readonly #members = new Map<NodeId, readonly NodeId[]>();
  #hasHadLeader = false;
  #stalledUntilMs = 0;
  #minority: readonly NodeId[] = [];
  #round: Round = { isRest: false, length: 0, earliestEndMs: 0, answers: 0, strikes: 0 };

  constructor(context: ReactionContext, name: string, means: readonly Means[]) {
    this.#context = context;
    this.#means = means;
    this.#nodes = context.steps.nodes;
    this.#random = context.random;
    this.#strikes = new Strikes(context, name);
    this.#probes = new Probes(context, this.#leaders);
    this.#rareSteps = new RareSteps(this.#nodes);
    this.#strategy = strategyOf(0, []);
    this.#rules = new Rules(this.#random);
    this.#blackouts = new Rules(this.#random);
    context.steps.watch((step) => this.#stepped(step));
  }

  changeStrategy(strategy: Strategy): void {
    const { latencyMs, syncMs } = strategy;
    this.#strategy = strategy;
    const random = this.#random.fork(String(this.#context.steps.nowMs()));
    this.#rules = new Rules(random);
    this.#blackouts = new Rules(random);
    this.#beginRound();
    this.#context.after(instantMs(random), () => {
      if (latencyMs + syncMs > 0) this.#strikes.start('slow', { latencyMs, syncMs });
      else this.#strikes.stop('slow');
    });
  }

  #beginRound(isRest = false): void {
    const { roundAnswers } = this.#strategy;
    const length = roundAnswers === 0 ? Number.POSITIVE_INFINITY : this.#random.between(1, roundAnswers);
    const earliestEndMs = this.#context.steps.nowMs() + this.#shortTimeouts(0.4, 1);
    this.#round = { isRest, length: isRest ? REST.answers : length, earliestEndMs, answers: 0, strikes: 0 };
    for (const node of this.#nodes) this.#rules.restartCounts(node);
    this.#endByClock(this.#round, 0);
  }

  #endByClock(round: Round, extensions: number): void {
    const ms = Number.isFinite(round.length) ? this.#shortTimeouts(2, 8) : this.#timeouts(1.5, 10);
    this.#context.after(ms * 2 ** extensions, () => {
      if (round !== this.#round) return;
      const waits = extensions < MAX_EXTENSIONS && (round.isRest || (round.answers === 0 && this.#random.chance(0.8)));
      if (waits || this.#context.steps.nowMs() < round.earliestEndMs) this.#endByClock(round, extensions + 1);
      else this.#endRound();
    });
  }

  #endRound(): void {
    const [{ partitions, bursts, syncMs, lags, laggards }, random] = [this.#strategy, this.#random];
    const leader = this.#leader();
    const node = leader !== undefined && random.chance(0.9) ? leader : random.pick(this.#nodes);
    const isStarved =
      this.#context.successes() < REST.belowSuccessesPerSecond * (this.#context.steps.nowMs() / 1000 - 1);
    const isRest = isStarved && !this.#round.isRest;
    this.#beginRound(isRest);
    if (isRest || random.chance(bursts) || !this.#hasHadLeader)
      this.#probes.burst(node, 2 * syncMs + (lags > 0 ? 24 : 4));
    this.#probes.mayOperate(node, 0);
    // A node that returns then finds the entries compacted which it has missed.
    if (this.#minority.length > 0 && random.chance(0.6))
      for (const one of this.#nodes) if (!this.#minority.includes(one)) this.#probes.ask(one, 'snapshot', 0);
    // Wait a moment, so that the partition hits the requests of the burst while they are in flight.
    this.#context.after(this.#messageTimes(), () => {
      if (!isRest && random.chance(partitions))
        return random.chance(laggards) ? this.#leaveBehind(node) : this.#isolate(node);
      this.#minority = [];
      this.#strikes.stop('partition');
    });
  }

  #stepped(step: NodeStep): void {
    const { node, event, hasChanged, isPrimary, sent } = step;
    if (hasChanged) {
      this.#rules.restartCounts(node);
      this.#members.delete(node);
    }
    if (isPrimary && !this.#leaders.has(node)) this.#onNewLeader(node);
    this.#hasHadLeader ||= isPrimary;
    include(this.#leaders, node, isPrimary);
    include(this.#unsynced, node, step.hasUnsyncedWrites);
    this.#watchRarity(step);
    if (event === undefined || (!hasChanged && event.action === 'receive')) return;
    // With leaders only their answers count, because other nodes may just refuse or redirect.
    const isLeaderless = !this.#hasHadLeader && this.#context.successes() > 0;
    const answersClient = (isPrimary || isLeaderless) && sent.some(({ to }) => !this.#nodes.includes(to));
    if (isPrimary && this.#context.operate) this.#splitAtNewMembers(step, event);
    if (!this.#round.isRest && this.#round.strikes < STRIKES_PER_ROUND) this.#strike(step, event, answersClient);
    const round = this.#round;
    if (!answersClient || this.#minority.includes(node)) return;
    if (++round.answers !== round.length) return;
    const waitMs = Math.max(0, round.earliestEndMs - this.#context.steps.nowMs()) + 3 * this.#messageTimes();
    this.#context.after(waitMs, () => round === this.#round && this.#endRound());
  }

  #strike(step: NodeStep, event: NodeEvent, answersClient: boolean): void {
    const [strategy, random] = [this.#strategy, this.#random];
    const mayBeLost = answersClient && this.#unsynced.size >= Math.min(2, this.#nodes.length);
    if (mayBeLost && this.#endsInBlackout(step) && random.chance(0.7)) {
      this.#round.strikes++;
      this.#restart(this.#nodes, { event, lagMs: instantMs(random) });
      return;
    }
    const draw = (own: Random) => drawRule(strategy, step, answersClient && this.#context.visit === undefined, own);
    const { rule, nth } = this.#rules.count(kindOfStep(step), step.node, draw);
    if (rule === undefined || !random.chance(rule.chance * (nth === rule.nth ? 1 : strategy.routine))) return;
    this.#round.strikes++;
    this.#actions[rule.action](step, { event, lagMs: rule.isEarly ? instantMs(random) : this.#messageTimes() });
  }

  #watchRarity(step: NodeStep): void {
    const [{ node, event }, { rare }, random] = [step, this.#strategy, this.#random];
    const hasStarted = this.#context.successes() > 0;
    const [rarity, sent] = [this.#rareSteps.count(step, hasStarted), this.#rareSteps.countSent(step, hasStarted)];
    if (event === undefined || this.#context.steps.nowMs() < this.#stalledUntilMs) return;
    const stalled = sent.find((one) => this.#means.includes('disk') && random.chance(0.4 * rare * one.rarity));
    if (stalled !== undefined) this.#stall(stalled.to, event);
    else if (random.chance(rare * rarity)) this.#followRareStep(node, event);
  }

  /** What a rare step has done must survive a restart and a lost answer, and its node must be able to lead with it. */
  #followRareStep(node: NodeId, event: NodeEvent): void {
    const [leader = node, random] = [this.#leader(), this.#random];
    const soon = (): Moment => ({ event, lagMs: random.chance(0.5) ? instantMs(random) : 2 * this.#messageTimes() });
    this.#beginRound();
    this.#probes.mayOperate(leader, 0);
    if (random.chance(0.3)) this.#probes.ask(node, 'snapshot', 0);
    if (RESTARTS.some((one) => this.#means.includes(one)) && random.chance(0.5))
      this.#restart(random.chance(0.8) ? [node] : this.#nodes, soon());
    if (random.chance(0.3)) this.#probes.ask(node, 'transfer', this.#messageTimes());
    if (this.#means.includes('partition') && random.chance(0.5))
      this.#isolate(random.chance(0.7) ? leader : node, soon());
    this.#probes.visit(node, 'read', 4 * this.#messageTimes());
  }

  /** Slows the sync that a rare message causes, so that timers and further messages meet its receiver in the middle of that work. */
  #stall(node: NodeId, event: NodeEvent): void {
    const delayMs = Math.ceil(this.#timeouts(4, 24));
    const arrivalMs = 4 + 3 * this.#strategy.latencyMs + this.#messageTimes();
    this.#stalledUntilMs = this.#context.steps.nowMs() + delayMs;
    this.#beginRound();
    this.#round.strikes = STRIKES_PER_ROUND;
    this.#round.earliestEndMs = this.#stalledUntilMs;
    const moment = { event, lagMs: instantMs(this.#random) };
    this.#strikes.startFor(arrivalMs, 'disk:slow-sync', { fault: 'slow-sync', nodes: [node], delayMs }, moment);
    if (this.#means.includes('partition') && this.#random.chance(0.6))
      this.#splitOff([node], { event, lagMs: arrivalMs });
  }

  #leader(): NodeId | undefined {
    return [...this.#leaders].findLast((node) => !this.#minority.includes(node));
  }

  /** The nodes that were cut off return, and a majority needs them at once. */
  #leaveBehind(leader: NodeId): void {
    const followers = this.#others(leader).filter((node) => !this.#minority.includes(node));
    this.#splitOff(this.#random.sample(followers, minorityOf(this.#nodes.length)));
    this.#probes.writes(leader, this.#random.between(2, 10));
  }

  /** The old and the new members may each find a majority, if a partition parts them before all know of the change. */
  #splitAtNewMembers({ node, members = [] }: NodeStep, event: NodeEvent): void {
    const [before = members, random] = [this.#members.get(node), this.#random];
    this.#members.set(node, members);
    if (before.join() === members.join() || !this.#means.includes('partition') || !random.chance(0.6)) return;
    const joins = (one: NodeId): boolean => random.chance(members.includes(one) && !before.includes(one) ? 0.8 : 0.25);
    this.#beginRound();
    this.#splitOff([node, ...this.#others(node).filter(joins)], { event, lagMs: instantMs(random) });
    this.#probes.visit(node, 'write', this.#messageTimes());
    this.#probes.mayOperate(node, this.#messageTimes());
  }

  #endsInBlackout({ node, sent }: NodeStep): boolean {
    const kind = sent.find(({ to }) => !this.#nodes.includes(to))?.kind ?? '';
    return this.#blackouts.count(kind, node, (own) => own.chance(this.#strategy.blackouts)).rule;
  }

  /** The round goes on until the probes have had the time for a few round trips. */
  #onNewLeader(node: NodeId): void {
    const { latencyMs, syncMs } = this.#strategy;
    this.#round.answers = 0;
    this.#round.earliestEndMs = this.#context.steps.nowMs() + 15 + 8 * (latencyMs + syncMs);
    this.#probes.atNewLeader(node);
  }

  readonly #actions: { readonly [action in Action]: (step: NodeStep, moment: Moment) => void } = {
    isolate: ({ node }, moment) => this.#isolate(node, moment),
    cutLink: ({ node }, moment) => {
      const peers = this.#random.sample(this.#others(node), 1);
      const outward = Object.fromEntries(peers.map((peer) => [peer, [node]]));
      const both = { ...outward, [node]: peers };
      if (peers.length > 0)
        this.#cut([], this.#random.pick([both, both, outward, { [node]: this.#others(node) }]), moment);
    },
    restart: ({ node }, moment) => this.#restart([node], moment),
    restartAll: (_step, moment) => this.#restart(this.#nodes, moment),
    pause: ({ node }, moment) => {
      const ms = this.#random.chance(0.5)
        ? drawDeadline(this.#context.steps, node, this.#random)
        : this.#timeouts(2, 8);
      this.#strikes.crash('pause', [node], ms, moment);
    },
    collide: (_step, moment) => {
      const nodes = this.#random.sample(this.#nodes, this.#nodes.length - this.#random.int(2));
      this.#strikes.crash('pause', nodes, this.#timeouts(1, 6), moment);
    },
    pauseClient: ({ sent }, moment) => {
      const nodes = this.#context.view().clients.filter((client) => sent.some(({ to }) => to === client));
      if (nodes.length > 0) this.#strikes.startFor(this.#timeouts(2, 16), 'pause:clients', { nodes }, moment);
    },
    skew: ({ node }, moment) => {
      const deltaMs = { [node]: randomSign(Math.ceil(this.#timeouts(1, 30)), this.#random) };
      this.#strikes.startFor(this.#timeouts(1, 8), 'clock:bump', { fault: 'bump', nodes: [node], deltaMs }, moment);
    },
    stallDisk: ({ node }, moment) => {
      const nodes = this.#random.pick([[node], this.#others(node)]);
      const fields = { fault: 'slow-sync', nodes, delayMs: Math.ceil(this.#timeouts(0.2, 4)) };
      this.#strikes.startFor(this.#timeouts(1, 4), 'disk:slow-sync', fields, moment);
    },
  };

  #isolate(node: NodeId, moment?: Moment): void {
    const companions = this.#random.chance(0.67) ? Math.max(0, minorityOf(this.#nodes.length) - 1) : 0;
    this.#probes.mayOperate(node, this.#messageTimes());
    this.#splitOff([node, ...this.#random.sample(this.#others(node), companions)], moment);
  }

  #splitOff(side: readonly NodeId[], moment?: Moment): void {
    this.#cut(
      side,
      grudgeWhere(this.#nodes, (a, b) => side.includes(a) === side.includes(b)),
      moment,
    );
  }

  #cut(minority: readonly NodeId[], grudge: Grudge, moment?: Moment): void {
    if (Object.keys(grudge).length === 0) return;
    this.#minority = minority;
    this.#round.answers = 0;
    const withClients = this.#random.chance(this.#strategy.withClients);
    this.#strikes.start('partition', { shape: 'named', grudge, ...(withClients && { withClients }) }, moment);
  }

  #restart(nodes: readonly NodeId[], moment: Moment): void {
    const fault = this.#random.pick(RESTARTS.filter((one) => this.#means.includes(one)));
    const downMs = this.#random.chance(0.8) ? spread(0.01, 1, this.#random) : this.#timeouts(0.1, 4);
    const [victim] = this.#strikes.crash(fault, nodes, downMs, moment);
    if (victim === undefined) return;
    if (!this.#hasHadLeader) this.#probes.visit(victim, 'read', moment.lagMs + downMs + this.#messageTimes());
    // The leader may be the only node that still has what the victims lose, and would send it again.
    const [leader] = [...this.#leaders].filter((node) => !this.#minority.includes(node));
    const losesWrites = nodes.some((node) => node !== leader && this.#unsynced.has(node));
    if (leader !== undefined && losesWrites && this.#means.includes('partition') && this.#random.chance(0.6))
      this.#isolate(leader, { event: moment.event, lagMs: moment.lagMs + 2 * this.#messageTimes() });
  }

  #others(node: NodeId): NodeId[] {
    return this.#nodes.filter((other) => other !== node);
  }

  /** The time of one message, or of a few in a row. */
  #messageTimes(): number {
    return spread(0.6, 4 + 4 * this.#strategy.latencyMs, this.#random);
  }

  #shortTimeouts(low: number, high: number): number {
    return Math.min(this.#timeouts(low, high), this.#timeouts(low, high));
  }

  #timeouts(low: number, high: number): number {
    return drawTimeouts(this.#context.steps, [low, high], this.#random);
  }
}

function include(set: Set<NodeId>, node: NodeId, isMember: boolean): void {
  if (isMember) set.add(node);
  else set.delete(node);
}
