/**
 * Enumerates the orders of the steps of a few actors, with the fewest preemptions first. Of orders that differ only in
 * steps without a conflict it tries one: source sets and sleep sets as in "Optimal dynamic partial order reduction"
 * (Abdulla et al. 2014). It learns the steps from the walks, and knows neither databases nor time.
 */
import { conflict, type Footprint, isWeak } from './footprint.ts';

export interface Step {
  readonly actor: number;
  /** Equal for the same step in another walk. */
  readonly label: string;
  /** It may grow while the step is taken, by a write of something that the offered steps read. */
  footprint: Footprint;
  /** It has parts whose order cannot be chosen, so it also races freely with each step that it conflicts with. */
  readonly isInseparable?: boolean;
  /** Set by a chooser: it is taken together with the step that is chosen next. */
  readonly withNext?: true | undefined;
}

/** A place at which the next step is chosen. */
interface Fork {
  readonly offered: readonly Step[];
  /** Actors whose step here leads only to orders that another branch has. */
  readonly asleep: ReadonlySet<number>;
  /** The actors of its branches, in the order in which they were added. */
  readonly branches: number[];
  readonly via: Branch | undefined;
}

interface Branch {
  readonly fork: Fork;
  readonly step: Step;
  /** With `WEAK_COST` for each weak race on the way. */
  readonly preemptions: number;
}

/** `repeated`: another branch has an equivalent order. `strayed`: the actors did not offer what they had offered before. */
export type WalkEnd = 'new' | 'repeated' | 'strayed';

export interface Walk {
  /** `offered` is not empty, and has one step for each actor at most, in the order of the actors. */
  choose(offered: readonly Step[]): Step;
  /** With `isWhole: false`, the actors were stopped or have ended in another way than the chooser knows. */
  end(options?: { readonly isWhole: boolean }): WalkEnd;
}

/** A stray step, such as a poll that fell into the walk, seldom comes again. */
const ATTEMPTS = 3;
/** It is not added to the first preemption, because a weak race can hide a strong one. */
const WEAK_COST = 2;

/** How often two steps race freely. They take turns to begin. */
const FREE_WALKS = 4;

export class Orders {
  /** The walks that ended with `new`. */
  tried = 0;
  /** The branches that were given up. */
  strayed = 0;
  /** By their preemptions, and then by age. `undefined` stands for the first walk. */
  readonly #open: (Branch | undefined)[] = [undefined];
  /** The free walks that are left, as the actors of their steps. The last two steps are taken together. */
  readonly #free: (readonly number[])[] = [];
  readonly #freePairs = new Set<string>();
  #attempts = 0;

  /** The branches that are known and not yet walked. */
  get left(): number {
    return this.#open.length + this.#free.length;
  }

  /** Needs `left > 0`, and the end of the walk before it. */
  next(): Walk {
    // A race that needs no luck is easier to confirm, so the orders with one preemption come first.
    const isFreeDue = this.#open.length === 0 || (this.#open[0]?.preemptions ?? 0) > 1;
    const free = isFreeDue ? this.#free.shift() : undefined;
    if (free !== undefined) return freeWalk(free);
    const planned = pathTo(this.#open[0]);
    const path: Branch[] = [];
    /** The steps of `path` as this walk has them. Its plan has those of earlier walks, which used other keys. */
    const steps: Step[] = [];
    let state: WalkEnd = 'new';
    let last: Step | undefined;
    const choose = (offered: readonly Step[]): Step => {
      const known = state === 'new' ? planned[path.length] : undefined;
      if (known !== undefined && !isSameOffer(known.fork.offered, offered)) state = 'strayed';
      if (state === 'new') this.#noteFreePairs(offered, steps);
      const branch = state === 'new' ? (known ?? firstBranch(offered, path.at(-1), last)) : undefined;
      if (branch !== undefined) path.push(branch);
      else if (state === 'new') state = 'repeated';
      last = stepOf(offered, (branch?.step ?? last)?.actor);
      if (branch !== undefined) steps.push(last);
      return last;
    };
    const end = ({ isWhole } = { isWhole: true }): WalkEnd => {
      if (!isWhole || path.length < planned.length) state = 'strayed';
      if (state === 'strayed' && ++this.#attempts < ATTEMPTS) return state;
      this.#open.shift();
      this.#attempts = 0;
      if (state === 'strayed') this.strayed++;
      else this.#reverseRaces(path, steps, Math.max(0, planned.length - 1));
      if (state === 'new') this.tried++;
      return state;
    };
    return { choose, end };
  }

  #noteFreePairs(offered: readonly Step[], before: readonly Step[]): void {
    for (const one of offered.filter(({ isInseparable }) => isInseparable)) {
      for (const other of offered) {
        const pair = [one.label, other.label].sort().join('\n');
        if (one === other || this.#freePairs.has(pair) || !conflict(one.footprint, other.footprint)) continue;
        this.#freePairs.add(pair);
        for (let walk = 0; walk < FREE_WALKS; walk++) {
          this.#free.push([...before, ...(walk % 2 === 0 ? [one, other] : [other, one])].map(({ actor }) => actor));
        }
      }
    }
  }

  /** Two steps race if they conflict, and no other step stands between them. Those before `from` are done already. */
  #reverseRaces(path: readonly Branch[], steps: readonly Step[], from: number): void {
    /** For each step and each actor, the place of that actor's last step that must come before it, or is it. */
    const clocks: Map<number, number>[] = [];
    for (const [at, step] of steps.entries()) {
      const clock = new Map<number, number>();
      const rivals: { before: number; cost: number }[] = [];
      for (let before = at - 1; before >= 0; before--) {
        const other = steps[before];
        if (other === undefined || (clock.get(other.actor) ?? -1) >= before) continue;
        if (other.actor !== step.actor && !conflict(other.footprint, step.footprint)) continue;
        if (other.actor !== step.actor && at >= from) {
          rivals.push({ before, cost: isWeak(other.footprint, step.footprint) ? WEAK_COST : 0 });
        }
        for (const [actor, place] of clocks[before] ?? []) clock.set(actor, Math.max(place, clock.get(actor) ?? -1));
      }
      clocks.push(clock.set(step.actor, at));
      for (const { before, cost } of rivals) this.#branchAt(path[before], starters(path, clocks, before), cost);
    }
  }

  /** One of these actors must go first at the fork. If none was ready there, any other may lead to it. */
  #branchAt(branch: Branch | undefined, actors: readonly number[], cost: number): void {
    if (branch === undefined) throw new RangeError('a race has a step that the walk has not');
    const { fork } = branch;
    const ready = fork.offered.filter(({ actor }) => actors.includes(actor));
    const isCovered = ({ actor }: Step): boolean => fork.branches.includes(actor) || fork.asleep.has(actor);
    if (ready.some(isCovered)) return;
    for (const step of ready.length > 0 ? ready.slice(0, 1) : fork.offered.filter((one) => !isCovered(one))) {
      const added = addBranch(fork, step, cost);
      const place = this.#open.findLastIndex((one) => (one?.preemptions ?? 0) <= added.preemptions);
      this.#open.splice(place + 1, 0, added);
    }
  }
}

/** It counts as no order, because nobody knows which one the two steps had. */
function freeWalk(actors: readonly number[]): Walk {
  const left = [...actors];
  return {
    choose(offered) {
      const step = stepOf(offered, left.shift());
      return left.length === 1 ? { ...step, withNext: true } : step;
    },
    end: () => 'repeated',
  };
}

/** The actors that can begin an order in which the last step of `clocks` comes before the step at `before`. */
function starters(path: readonly Branch[], clocks: readonly ReadonlyMap<number, number>[], before: number): number[] {
  const rival = path[before]?.step.actor ?? -1;
  const last = clocks.length - 1;
  /** The first place of each actor among the steps that can move ahead. */
  const firsts = new Map<number, number>();
  const actors: number[] = [];
  for (let at = before + 1; at <= last; at++) {
    const [actor, clock] = [path[at]?.step.actor, clocks[at]];
    if (actor === undefined || clock === undefined || firsts.has(actor)) continue;
    if (at < last && (clock.get(rival) ?? -1) >= before) continue;
    if (![...firsts].some(([other, first]) => (clock.get(other) ?? -1) >= first)) actors.push(actor);
    firsts.set(actor, at);
  }
  return actors;
}

/** Stays with the actor of the step before, if it can. Undefined if all actors are asleep. */
function firstBranch(offered: readonly Step[], via: Branch | undefined, last: Step | undefined): Branch | undefined {
  const asleep = asleepAfter(via);
  // A step that has begun to wait for a lock changes the footprints of the others. Who waits first loses a deadlock.
  for (const { actor, footprint } of offered) if (last && conflict(footprint, last.footprint)) asleep.delete(actor);
  const fork = { offered, asleep, branches: [], via };
  const awake = offered.filter(({ actor }) => !fork.asleep.has(actor));
  return awake.length === 0 ? undefined : addBranch(fork, stepOf(awake, via?.step.actor));
}

function addBranch(fork: Fork, step: Step, cost = 0): Branch {
  const { via, offered, branches } = fork;
  const isPreempted = via?.step.actor !== step.actor && offered.some(({ actor }) => actor === via?.step.actor);
  branches.push(step.actor);
  const preemptions = (via?.preemptions ?? 0) + Number(isPreempted);
  return { fork, step, preemptions: preemptions > 1 ? preemptions + cost : preemptions };
}

function asleepAfter(via: Branch | undefined): Set<number> {
  if (via === undefined) return new Set();
  const { fork, step } = via;
  const earlier = new Set([...fork.asleep, ...fork.branches.slice(0, fork.branches.indexOf(step.actor))]);
  const sleepers = fork.offered.filter((one) => earlier.has(one.actor) && !conflict(one.footprint, step.footprint));
  return new Set(sleepers.map(({ actor }) => actor));
}

function pathTo(last: Branch | undefined): readonly Branch[] {
  const path: Branch[] = [];
  for (let branch = last; branch !== undefined; branch = branch.fork.via) path.push(branch);
  return path.reverse();
}

/** The step of this actor, or else the first one. */
export function stepOf(offered: readonly Step[], actor: number | undefined): Step {
  const step = offered.find((one) => one.actor === actor) ?? offered[0];
  if (step === undefined) throw new RangeError('no step is offered');
  return step;
}

const isSameOffer = (known: readonly Step[], offered: readonly Step[]): boolean =>
  known.length === offered.length &&
  known.every(({ actor, label }, at) => actor === offered[at]?.actor && label === offered[at].label);
