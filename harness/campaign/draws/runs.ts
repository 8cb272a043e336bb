/** Gives each number of a campaign its entry and its plan. The first numbers of each entry are its baseline runs. */
import { wordsOfTrials } from '../../../nemesis/scenarios/trials.ts';
import type { Target } from '../../../targets/target.ts';
import { type Random, randomOf } from '../../core/random.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { targetNamed } from '../../definitions/names.ts';
import { type Campaign, countedRounds, type RunNumber } from '../campaign.ts';
import type { Entry } from '../entry.ts';
import { drawWithout, type Need } from './left-out.ts';
import { type DrawnPlan, mixOf, weightedAt } from './mix.ts';
import { drawPlan } from './plan.ts';
import type { Profile } from './profile.ts';

export interface DrawnRun extends DrawnPlan {
  /** The index of its entry. */
  readonly entry: number;
  /** What the run is drawn without, because a frequent or accepted finding needs it. */
  readonly leftOut?: Need | undefined;
}

/** `own` replaces the target that the entries name. Throws UserError. */
export function drawRun(
  { seed, entries }: Pick<Campaign, 'seed' | 'entries'>,
  { lane, number, leftOut }: RunNumber & Pick<DrawnRun, 'leftOut'>,
  own?: Target,
): DrawnRun {
  const targetOf = (entry: Entry): Target => own ?? targetNamed(entry.target);
  const baselinesOf: BaselinesOf = (entry) => mixOf(entry, targetOf(entry)).baselines;
  const baselines =
    lane === 'real' ? realBaselines(entries, number, baselinesOf) : simulatedBaselines(entries, baselinesOf);
  const baseline = baselines.get(number);
  // The simulated mix counts from 0, so a further baseline run does not change its plans.
  const inMix = lane === 'real' ? number : number - baselines.size;
  const random = randomOf(seed).fork(baseline ? `classic/${lane}/${number}` : `${lane}/${inMix}`);
  const index = baseline?.entry ?? (lane === 'real' ? realEntry(entries, number) : simulatedEntry(entries, random));
  const entry = index === undefined ? undefined : entries[index];
  if (index === undefined || entry === undefined) throw new RangeError(`no ${lane} run has the number ${number}`);
  const target = targetOf(entry);
  if (baseline) {
    const { someTrials, ...whole } = baseline.profile;
    const allTrials = someTrials && wordsOfTrials(drawPlan(entry, whole, random, target).nemesis).names;
    const profile = mixOf(entry, target).baselineFor(baseline.profile, seed);
    return { ...baseline, plan: drawPlan(entry, profile, random, target), ...(allTrials && { allTrials }) };
  }
  const draw = (stream: Random): DrawnPlan => mixOf(entry, target).draw({ seed, number: inMix }, stream);
  const without = leftOut && drawWithout(leftOut, target, (attempt) => draw(random.fork(`without/${attempt}`)));
  return without === undefined ? { entry: index, ...draw(random) } : { entry: index, ...without, leftOut };
}

/** By the numbers of their runs. */
type Baselines = ReadonlyMap<number, Pick<DrawnRun, 'entry' | 'profile'>>;
type BaselinesOf = (entry: Entry) => readonly Profile[];

const known = new WeakMap<readonly Entry[], Baselines>();

/** In rounds, so that each entry has its first baseline run before any has its second. */
const simulatedBaselines = (entries: readonly Entry[], baselinesOf: BaselinesOf): Baselines =>
  known.getOrInsertComputed(entries, () => {
    const all = entries.flatMap((one, entry) =>
      kindOfRun(one).hasVirtualTime ? baselinesOf(one).map((profile, round) => ({ entry, profile, round })) : [],
    );
    return new Map(all.sort((a, b) => a.round - b.round).map(({ entry, profile }, i) => [i, { entry, profile }]));
  });

/** Those up to the number `last`. They take the first turns of their entries. */
function realBaselines(entries: readonly Entry[], last: number, baselinesOf: BaselinesOf): Baselines {
  const left = entries.map((entry) => (kindOfRun(entry).hasVirtualTime ? [] : [...baselinesOf(entry)]));
  const counted = countedRounds(entries);
  const end = Math.min(last + 1, counted.length + entries.length * left.flat().length);
  const baselines = new Map<number, { entry: number; profile: Profile }>();
  for (let number = 0; number < end; number++) {
    const entry = counted[number] ?? realEntry(entries, number);
    const profile = entry === undefined ? undefined : left[entry]?.shift();
    if (entry !== undefined && profile !== undefined) baselines.set(number, { entry, profile });
  }
  return baselines;
}

/** After the rounds of the entries that have a number of runs, the others take turns. Without others, the rounds repeat. */
function realEntry(entries: readonly Entry[], number: number): number | undefined {
  const counted = countedRounds(entries);
  const endless = entries.flatMap((entry, i) => (entry.usesAllMinutes ? [i] : []));
  const later = endless.length > 0 ? endless : counted;
  return counted[number] ?? later[(number - counted.length) % later.length];
}

const simulatedEntry = (entries: readonly Entry[], random: Random): number | undefined =>
  weightedAt(
    random.fork('entry').float(),
    entries.flatMap((entry, i) => (kindOfRun(entry).hasVirtualTime ? { value: i, weight: entry.share } : [])),
  );
