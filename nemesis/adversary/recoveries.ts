/**
 * Disturbs the way in which a node catches up or joins, which independent faults seldom reach: a follower is left behind,
 * logs are compacted, a fault hits the rare steps of its return, and then a bare majority needs it.
 */

import type { Random } from '../../harness/core/random.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { NodeEvent } from '../aiming/node-event.ts';
import type { NodeStep } from '../aiming/steps.ts';
import { minorityOf } from '../aiming/victims.ts';
import type { StepLimit } from '../decisions/step-limit.ts';
import type { ReactionContext } from '../nemesis.ts';
import type { Moves } from './moves.ts';
import { RareSteps } from './rare-steps.ts';
import { RESTARTS } from './strategy.ts';
import type { Moment } from './strikes.ts';
import { instantMs } from './time-scale.ts';

export interface Rounds {
  /** Begins an ordinary round, and keeps the partition. */
  begin(): void;
  /** Goes on to the next partition. */
  end(): void;
  /** Begins a round without rules, which does not end by itself. The result tells whether it still lasts. */
  reserve(): () => boolean;
  readonly limit: StepLimit | undefined;
}

/** Libraries keep some entries before a snapshot, and send it only to a node that has missed more. */
const MISSED_WRITES = [2, 4, 8, 8, 12];
/** For the steps of a returning node that are no routine. The chunks of a snapshot are too many to be rare by count. */
const LEAST_RARITY = 0.6;
/** After so many looks in vain, the probe begins up to so many steps early, before another nemesis changes the state. */
const STUCK = { looks: 5, stepsLeft: 900, mostLooks: 40 };

export class Recoveries {
  readonly #context: ReactionContext;
  readonly #random: Random;
  readonly #moves: Moves;
  readonly #rounds: Rounds;
  readonly #rareSteps: RareSteps;
  /** While this holds, rare steps get no fault, because a second one would often undo the damage of the first. */
  #isCalm = (): boolean => false;
  #holdsLoad = false;
  #needed: { readonly node: NodeId; lasts(): boolean } | undefined;

  constructor(context: ReactionContext, moves: Moves, rounds: Rounds) {
    this.#context = context;
    this.#random = context.random;
    this.#moves = moves;
    this.#rounds = rounds;
    this.#rareSteps = new RareSteps(context.steps.nodes);
  }

  /** Followers miss several writes, or the leader misses their answers. Logs are compacted before they return. */
  leaveBehind(leader: NodeId): void {
    const [moves, random] = [this.#moves, this.#random];
    const isMuted = random.chance(0.4);
    // A muted node must be up to date, because it cannot ask for what it lacks.
    const laggards = this.#minorityWithout([leader, ...(isMuted ? moves.minority : [])]);
    const [first] = laggards;
    if (first === undefined) {
      moves.heal();
      return;
    }
    if (isMuted) moves.mute(laggards);
    else moves.splitOff(laggards);
    const lasts = this.#rounds.reserve();
    this.#isCalm = lasts;
    const compact = (): void => {
      for (const node of moves.members())
        if (random.chance(laggards.includes(node) === isMuted ? 0.9 : 0.2)) moves.probes.ask(node, 'snapshot', 0);
      if (isMuted) this.#relyAfter(4 * moves.messageTimes(), first);
      else this.#afterCalm(4 * moves.messageTimes(), () => this.rely(first));
    };
    // A muted node learns of the writes only when the leader repeats them.
    const goOn = (): void => {
      if (lasts()) this.#afterCalm(isMuted ? moves.shortTimeouts(1, 3) : instantMs(random), compact);
    };
    moves.probes.writes(leader, random.pick(MISSED_WRITES), lasts, goOn);
    this.#wait(moves.shortTimeouts(3, 8), goOn);
  }

  /**
   * Leaves a bare majority with this node and the leader, until it accepts a write. If writes at followers succeed, the write
   * goes to this node, which may acknowledge entries and never apply them. Without a success, the load ends in that
   * state, for the probe to judge. Any further fault could end the standstill by an election.
   */
  rely(node: NodeId): () => boolean {
    const [moves, members] = [this.#moves, this.#moves.members().join()];
    const leader = moves.leader();
    if (leader === undefined || !moves.mayUse('partition')) {
      moves.heal();
      this.#rounds.begin();
      return () => false;
    }
    const out = this.#minorityWithout([leader, node]);
    if (out.length > 0) moves.splitOff(out);
    else moves.heal();
    const [lasts, successes] = [this.#rounds.reserve(), this.#context.successes()];
    const end = (): void => this.#context.after(moves.messageTimes(), () => lasts() && this.#rounds.end());
    const look = (nth: number): void => {
      if (!lasts()) return;
      const isServed = !moves.probes.canWrite && this.#context.successes() > successes;
      const givesUp = nth >= (this.#context.hasProbe && this.#rounds.limit ? STUCK.mostLooks : STUCK.looks);
      if (isServed || givesUp || moves.leader() !== leader || moves.members().join() !== members) {
        end();
        return;
      }
      if (nth >= STUCK.looks) this.#rounds.limit?.endWithin(STUCK.stepsLeft);
      // Ever more rarely, because each request without an answer makes the history harder to check.
      if (Number.isInteger(Math.log2(nth)))
        for (const asked of moves.probes.followersServe ? [node] : [node, leader])
          moves.probes.visit(asked, 'write', 0, end);
      this.#wait(moves.shortTimeouts(1.5, 3), () => look(nth + 1));
    };
    look(1);
    this.#needed = { node, lasts };
    return lasts;
  }

  /** Call this when an ordinary round begins. */
  releaseLoad(): void {
    if (this.#holdsLoad) this.#context.holdLoad(instantMs(this.#random));
    this.#holdsLoad = false;
  }

  stepped(step: NodeStep): void {
    const { event } = step;
    const moves = this.#moves;
    const random = this.#random;
    const { rare } = moves.strategy;
    const { own, sent } = this.#rareSteps.count(step, this.#context.successes() > 0);
    if (rare === 0 || event === undefined || this.#isCalm()) return;
    const stalled = sent.find(
      ({ to, rarity }) => !moves.minority.includes(to) && random.chance(0.3 * rare * this.#rarityAt(to, rarity)),
    );
    if (stalled !== undefined && moves.mayUse('disk')) this.#stall(stalled.to, event);
    else if (random.chance(rare * this.#rarityAt(step.node, own))) this.#follow(step, event);
  }

  #rarityAt(node: NodeId, rarity: number): number {
    const isCatchingUp = rarity > 0 && this.#needed?.node === node && this.#needed.lasts();
    return isCatchingUp ? Math.max(rarity, LEAST_RARITY) : rarity;
  }

  /** What a rare step has done must survive a restart and a lost answer, and its node must be able to lead with it. */
  #follow({ node, hasUnsyncedWrites, sent }: NodeStep, event: NodeEvent): void {
    const [moves, random] = [this.#moves, this.#random];
    const soon = (): Moment => ({ event, lagMs: random.chance(0.7) ? instantMs(random) : 2 * moves.messageTimes() });
    const restarts = moves.mayUse(...RESTARTS) && random.chance(hasUnsyncedWrites && sent.length > 0 ? 0.9 : 0.5);
    if (restarts) moves.restart(random.chance(0.85) ? [node] : this.#context.steps.nodes, soon());
    const leader = moves.leader() ?? node;
    if (leader !== node && moves.mayUse('partition') && random.chance(0.7)) {
      if (!restarts) moves.mute([node], soon());
      this.#relyAfter(moves.shortTimeouts(0.2, 1), node);
      return;
    }
    this.#rounds.begin();
    moves.probes.mayOperate(leader, 0);
    if (random.chance(0.3)) moves.probes.ask(node, 'snapshot', 0);
    if (random.chance(0.3)) moves.probes.ask(node, 'transfer', moves.messageTimes());
    if (moves.mayUse('partition') && random.chance(0.6)) moves.isolate(leader, soon());
    moves.probes.visit(node, 'read', 4 * moves.messageTimes());
  }

  /** Slows the sync that a rare message causes, so that timers or a new leader meet its receiver in the middle of that work. */
  #stall(node: NodeId, event: NodeEvent): void {
    const [moves, random] = [this.#moves, this.#random];
    const delayMs = Math.ceil(moves.shortTimeouts(8, 24));
    const arrival = { event, lagMs: 4 + 3 * moves.delays.latencyMs + moves.messageTimes() };
    const fields = { fault: 'slow-sync', nodes: [node], delayMs };
    if (!moves.strikes.startFor(arrival.lagMs, 'disk:slow-sync', fields, { event, lagMs: instantMs(random) })) return;
    if (moves.mayUse('partition') && random.chance(0.5)) moves.splitOff([node], arrival);
    else {
      this.#context.after(instantMs(random), () => moves.heal());
      if (moves.mayUse(...RESTARTS)) moves.restart([event.node], arrival);
    }
    this.#relyAfter(delayMs + arrival.lagMs + instantMs(random), node);
  }

  #relyAfter(ms: number, node: NodeId): void {
    this.#afterCalm(ms, () => {
      this.#isCalm = this.rely(node);
    });
  }

  #afterCalm(ms: number, act: () => void): void {
    const lasts = this.#rounds.reserve();
    this.#isCalm = lasts;
    this.#wait(ms, () => lasts() && act());
  }

  /** Ordinary requests can hide a standstill, such as a read that makes the leader ask its followers again. */
  #wait(ms: number, act: () => void): void {
    if (this.#moves.probes.canWrite && this.#moves.strategy.quiet > 0) {
      this.#holdsLoad = true;
      this.#context.holdLoad(ms + 1);
    }
    this.#context.after(ms, act);
  }

  #minorityWithout(spared: readonly NodeId[]): readonly NodeId[] {
    const members = this.#moves.members();
    const rest = members.filter((node) => !spared.includes(node));
    return this.#random.sample(rest, minorityOf(members.length));
  }
}
