/**
 * Divides the time of one entry between its profiles. A run must depend only on the seed and its number, so no clock is
 * read: each profile gets runs in proportion to its share, divided by the estimated cost of its plans.
 */
import { isTrials, TRIALS } from '../../../nemesis/scenarios/trials.ts';
import type { Target } from '../../../targets/target.ts';
import { type Random, randomOf } from '../../core/random.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { speaksMaelstrom } from '../../environments/maelstrom/protocol.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { showsSteps } from '../../plan/survived-faults.ts';
import { type Entry, isFixed, variantsOf } from '../entry.ts';
import { meansOf } from './allowed.ts';
import { baselineRuns, firstTrials } from './baselines.ts';
import { secondsOf, secondsOfSteps } from './cost.ts';
import { withKindsFirst } from './first-minute.ts';
import { drawPlan, isDrawable } from './plan.ts';
import type { Kind, Profile, Subject } from './profile.ts';
import { rowsFor } from './profiles.ts';
import { LONG } from './rows/row.ts';

/** The number of plans from which the mean cost of a profile is estimated. */
const SAMPLES = 12;
/** Its multiples are spread evenly, so every profile gets its part of any few runs in a row, also in a shard. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;
const RUNS_PER_TURN = 5;
const FIRST_TURNS = 1_000;
/** The first runs are cheap, so that none of them takes a large part of a short campaign. */
const EARLY_COST = { first: 600, perRun: 20 };

export interface DrawnPlan {
  readonly plan: TestPlan;
  readonly profile: Profile;
  /** Set if it is a baseline run with a part of these trials. A short campaign must report the others as not tried. */
  readonly allTrials?: readonly string[];
}

export class Mix {
  readonly baselines: readonly Profile[];
  readonly #subject: Subject;
  readonly #turns: readonly Profile[];
  #weights: readonly Weighted<Profile>[] | undefined;

  constructor(entry: Entry, target: Target, { hasGivenFaults = false } = {}) {
    const kind = kindOf(entry, target, hasGivenFaults);
    const playsTrials = !hasGivenFaults && mayPlayTrials(entry, target, kind);
    this.#subject = { entry, target, kind, playsTrials, hasGivenFaults };
    const baselines = hasGivenFaults ? [] : baselineRuns(this.#subject);
    this.baselines = withKindsFirst(baselines, this.#subject);
    this.#turns = rowsFor(this.#subject)
      .filter(({ shares }) => shares[kind] === 'turn')
      .flatMap((row): readonly Profile[] =>
        row.repeats
          ? baselines.filter(({ length }) => length === row.repeats).map((one) => ({ ...one, name: row.name }))
          : [row].filter((one) => isDrawable(entry, one, target)),
      );
  }

  /** `number` counts the runs after the baseline runs, and `random` is the stream of this one. Throws UserError. */
  draw({ seed, number }: { readonly seed: number; readonly number: number }, random: Random): DrawnPlan {
    const { entry, target } = this.#subject;
    const turns = this.#turns.length === 0 ? 0 : Math.floor((number + 1) / RUNS_PER_TURN);
    const due = (number + 1) % RUNS_PER_TURN === 0 ? this.#turns[turns % this.#turns.length] : undefined;
    if (due !== undefined) return { plan: drawPlan(entry, due, random, target), profile: due };
    this.#weights ??= weightsOf(this.#subject);
    const [weights, start] = [this.#weights, randomOf(seed).fork('ways').float()];
    const profileAt = (index: number): Profile => weightedAt((start + index * GOLDEN_RATIO) % 1, weights) ?? LONG;
    const profile = profileAt(number - turns);
    const earlier = () => [...this.baselines, ...Array.from({ length: number - turns }, (_, at) => profileAt(at))];
    const drawn = withTurn(withEarlyCost(entry, profile, number), seed, earlier);
    return { plan: drawPlan(entry, drawn, random, target), profile };
  }

  /** Takes one of `baselines`. */
  baselineFor(profile: Profile, seed: number): Profile {
    return withTurn(profile, seed, () => this.baselines.slice(0, this.baselines.indexOf(profile)));
  }
}

/** The seed chooses the first turn, so that short campaigns do not try the same places every night. */
function withTurn(profile: Profile, seed: number, earlier: () => readonly Profile[]): Profile {
  const { onlyFault } = profile;
  if (!onlyFault?.countsTurns) return profile;
  const first = randomOf(seed).fork('first turn').int(FIRST_TURNS);
  const turn = first + earlier().filter((one) => one.onlyFault?.countsTurns).length;
  return { ...profile, onlyFault: { ...onlyFault, turn } };
}

const mixes = new WeakMap<Entry, Mix>();

/** A mix needs hundreds of draws, so each entry keeps its own. */
export const mixOf = (entry: Entry, target: Target): Mix =>
  mixes.getOrInsertComputed(entry, () => new Mix(entry, target));

function kindOf(entry: Entry, target: Target, hasGivenFaults: boolean): Kind {
  const { hasRealPrograms, hasVirtualTime } = kindOfRun(entry);
  if (hasRealPrograms) return hasVirtualTime ? 'binaries' : 'real';
  if (!hasGivenFaults && mayHaveAdversary(entry, target)) return 'protocol';
  return target.services === undefined ? 'plain' : 'services';
}

/** Faults at steps have no interval, so a user who sets one gets faults by the clock. */
const mayHaveAdversary = (entry: Entry, target: Target): boolean =>
  showsSteps(target, entry.env) &&
  !isFixed(entry, 'nemesisIntervalSeconds') &&
  variantsOf(target).some(
    (variant) =>
      variant.workloads.some((one) => entry.workloads.includes(one)) && meansOf(entry, variant, target).length > 0,
  );

/** A user who sets the length of runs or the interval of faults gets faults by the clock. */
const mayPlayTrials = (entry: Entry, target: Target, kind: Kind): boolean =>
  kindOfRun(entry).aimsFaultsBy === 'trials' &&
  !speaksMaelstrom(target) &&
  isTrials(TRIALS, target.nemeses) &&
  !['timeLimitSeconds', 'nemesisIntervalSeconds'].some((field) => isFixed(entry, field)) &&
  isDrawable(entry, firstTrials({ entry, kind }), target);

/** The costs depend on the entry: with `--time-limit 60`, a tiny run costs nearly as much as any other. */
function weightsOf(subject: Subject): readonly Weighted<Profile>[] {
  const { entry, target, kind } = subject;
  return rowsFor(subject).flatMap((row) => {
    const share = row.shares[kind];
    if (typeof share !== 'number') return [];
    // A row that needs no particular fault throws instead, because then the user's options cannot run.
    if ((row.onlyFault ?? row.focus) && !isDrawable(entry, row, target)) return [];
    const costs = Array.from({ length: SAMPLES }, (_, i) =>
      row.adversarySteps && !isFixed(entry, 'timeLimitSeconds')
        ? secondsOfSteps(row.adversarySteps)
        : secondsOf(drawPlan(entry, row, randomOf(i).fork('cost'), target), target),
    );
    return { value: row, weight: share / costs.reduce((sum, cost) => sum + cost) };
  });
}

function withEarlyCost(entry: Entry, profile: Profile, number: number): Profile {
  if (kindOfRun(entry).hasRealPrograms) return profile;
  const { maxCost = Infinity } = profile;
  return { ...profile, maxCost: Math.min(maxCost, EARLY_COST.first + number * EARLY_COST.perRun) };
}

interface Weighted<T> {
  readonly value: T;
  readonly weight: number;
}

/** `position` is in [0, 1). Undefined if there are no choices. */
export function weightedAt<T>(position: number, choices: readonly Weighted<T>[]): T | undefined {
  let remaining = position * choices.reduce((sum, { weight }) => sum + weight, 0);
  for (const { value, weight } of choices) {
    remaining -= weight;
    if (remaining < 0) return value;
  }
  return choices.at(-1)?.value;
}
