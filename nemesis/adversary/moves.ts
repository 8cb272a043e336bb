/** The adversary's view of the cluster, and the partitions and restarts that all its motifs use. It does not choose moments. */
import type { Random } from '../../harness/core/random.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { NodeStep } from '../aiming/steps.ts';
import { minorityOf, randomSign } from '../aiming/victims.ts';
import type { ReactionContext } from '../nemesis.ts';
import { type Grudge, grudgeWhere } from '../network/partition-shapes.ts';
import type { Means } from './means.ts';
import { Probes } from './probes.ts';
import { RESTARTS, type Strategy, strategyOf } from './strategy.ts';
import { type Moment, Strikes } from './strikes.ts';
import { drawTimeouts, spread } from './time-scale.ts';

/** With several, one is likely to come before the timers and the peers of the node. */
const READERS_AT_RESUME = 3;
/** A jump follows its partition by this time, because a reproduction cannot interleave two faults of one instant. */
const SKEW_LAG_MS = 0.0005;

type Delays = Pick<Strategy, 'latencyMs' | 'syncMs'>;

export class Moves {
  readonly strikes: Strikes;
  readonly probes: Probes;
  /** The nodes that claim to lead, in the order in which they began. */
  readonly leaders = new Set<NodeId>();
  readonly unsynced = new Set<NodeId>();
  strategy: Strategy = strategyOf(0, []);
  hasHadLeader = false;
  minority: readonly NodeId[] = [];
  delays: Delays = { latencyMs: 0, syncMs: 0 };
  readonly #context: ReactionContext;
  readonly #means: readonly Means[];
  readonly #nodes: readonly NodeId[];
  readonly #random: Random;
  readonly #onCut: () => void;

  constructor(context: ReactionContext, name: string, means: readonly Means[], onCut: () => void) {
    this.#context = context;
    this.#means = means;
    this.#nodes = context.steps.nodes;
    this.#random = context.random;
    this.#onCut = onCut;
    this.strikes = new Strikes(context, name);
    this.probes = new Probes(context, this.leaders);
  }

  observe({ node, isPrimary, hasUnsyncedWrites }: NodeStep): void {
    this.hasHadLeader ||= isPrimary;
    include(this.leaders, node, isPrimary);
    include(this.unsynced, node, hasUnsyncedWrites);
  }

  /** Whether one of these is allowed. */
  mayUse(...means: readonly Means[]): boolean {
    return means.some((one) => this.#means.includes(one));
  }

  /** The latest one that is not cut off. */
  leader(): NodeId | undefined {
    return [...this.leaders].findLast((node) => !this.minority.includes(node));
  }

  members(): readonly NodeId[] {
    return this.#context.view().members ?? this.#nodes;
  }

  /** Whether a side of the partition has a majority of the members. Otherwise, waiting for answers is in vain. */
  leavesMajority(): boolean {
    const members = this.members();
    return 2 * members.filter((node) => this.minority.includes(node)).length !== members.length;
  }

  others(node: NodeId): NodeId[] {
    return this.#nodes.filter((other) => other !== node);
  }

  isolate(node: NodeId, moment?: Moment): void {
    const companions = this.#random.chance(0.67) ? Math.max(0, minorityOf(this.members().length) - 1) : 0;
    this.probes.mayOperate(node, this.messageTimes());
    this.splitOff([node, ...this.#random.sample(this.others(node), companions)], moment);
    if (this.#random.chance(this.strategy.skews)) this.skew(node, moment);
  }

  skew(node: NodeId, moment?: Moment): void {
    const deltaMs = { [node]: randomSign(Math.ceil(this.timeouts(1, 200)), this.#random) };
    const ms = this.timeouts(2, 12);
    const start = (at?: Moment): void =>
      void this.strikes.startFor(ms, 'clock:bump', { fault: 'bump', nodes: [node], deltaMs }, at);
    if (moment === undefined) this.#context.after(SKEW_LAG_MS, start);
    else start({ event: moment.event, lagMs: moment.lagMs + SKEW_LAG_MS });
  }

  /** New clients ask just before the resume, because earlier ones may have given up, and may see the old state. */
  pause(node: NodeId, ms: number, moment: Moment): void {
    if (this.strikes.crash('pause', [node], ms, moment).length === 0) return;
    const askMs = Math.max(0, moment.lagMs + ms - 4 * this.messageTimes());
    for (let reader = 0; reader < READERS_AT_RESUME; reader++) this.probes.visit(node, 'read', askMs);
  }

  splitOff(side: readonly NodeId[], moment?: Moment): void {
    const grudge = grudgeWhere(this.#nodes, (a, b) => side.includes(a) === side.includes(b));
    this.cut(side, grudge, moment);
  }

  /** These nodes still receive, but their answers are lost. */
  mute(side: readonly NodeId[], moment?: Moment): void {
    const rest = this.#nodes.filter((node) => !side.includes(node));
    this.cut(side, Object.fromEntries(rest.map((node) => [node, side])), moment);
  }

  cut(minority: readonly NodeId[], grudge: Grudge, moment?: Moment): void {
    if (Object.keys(grudge).length === 0) return;
    this.minority = minority;
    this.#onCut();
    const withClients = this.#random.chance(this.strategy.withClients);
    this.strikes.start('partition', { shape: 'named', grudge, ...(withClients && { withClients }) }, moment);
  }

  slowDown({ latencyMs, syncMs }: Delays): void {
    if (latencyMs === this.delays.latencyMs && syncMs === this.delays.syncMs) return;
    this.delays = { latencyMs, syncMs };
    if (latencyMs + syncMs > 0) this.strikes.start('slow', this.delays);
    else this.strikes.stop('slow');
  }

  heal(): void {
    this.minority = [];
    this.strikes.stop('partition');
  }

  restart(nodes: readonly NodeId[], moment: Moment): void {
    const fault = this.#random.pick(RESTARTS.filter((one) => this.mayUse(one)));
    const downMs = this.#random.chance(0.8) ? spread(0.01, 1, this.#random) : this.timeouts(0.1, 4);
    const [victim] = this.strikes.crash(fault, nodes, downMs, moment);
    if (victim === undefined) return;
    if (!this.hasHadLeader) this.probes.visit(victim, 'read', moment.lagMs + downMs + this.messageTimes());
    // The leader may be the only node that still has what the victims lose, and would send it again.
    const [leader] = [...this.leaders].filter((node) => !this.minority.includes(node));
    const losesWrites = nodes.some((node) => node !== leader && this.unsynced.has(node));
    if (leader !== undefined && losesWrites && this.mayUse('partition') && this.#random.chance(0.6))
      this.isolate(leader, { event: moment.event, lagMs: moment.lagMs + 2 * this.messageTimes() });
  }

  /** The time of one message, or of a few in a row. */
  messageTimes(): number {
    return spread(0.6, 4 + 4 * this.delays.latencyMs, this.#random);
  }

  timeouts(low: number, high: number): number {
    return drawTimeouts(this.#context.steps, [low, high], this.#random);
  }

  shortTimeouts(low: number, high: number): number {
    return Math.min(this.timeouts(low, high), this.timeouts(low, high));
  }
}

function include(set: Set<NodeId>, node: NodeId, isMember: boolean): void {
  if (isMember) set.add(node);
  else set.delete(node);
}
