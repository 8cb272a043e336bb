/**
 * Orders the baseline runs so that the first minute of a campaign has every kind of fault. If they are too dear for that,
 * each kind gets a short run first, and its long one later.
 */
import { sum } from '../../../nemesis/aiming/victims.ts';
import { familyOf } from '../../../nemesis/decisions/decision.ts';
import { isTrials, wordsOfTrials } from '../../../nemesis/scenarios/trials.ts';
import { isStall } from '../../../nemesis/stalls/stall.ts';
import { POINTS } from '../../../nemesis/storage/crash-points.ts';
import { POWER_OF_ONE } from '../../../nemesis/storage/disk.ts';
import type { Target } from '../../../targets/target.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { nemesesOf } from '../../definitions/names.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { choices, type Entry, isFixed } from '../entry.ts';
import { secondsOf } from './cost.ts';
import { kindsOfTrial } from './faults.ts';
import { samplePlan } from './plan.ts';
import type { Profile, Subject } from './profile.ts';
import { BRIEF_STALLS, LOST_SYNC } from './rows/searches.ts';

const MINUTE = 60;
/** What a short run may cost beyond its start. The first limit with which all kinds fit into the minute applies. */
const LIMITS = { longest: 12, others: [10, 8, 6, 5, 4, 3, 2] };
/** A fault has to begin and to end, with an election in between. */
const LEAST = { seconds: 5, decisions: 4 };
/** A run that would keep more of its time stays whole, which saves the start of another cluster. */
const MOST_KEPT = 0.7;

/** A user who sets the faults or their times has chosen the runs. A given number of real runs may leave room for no others. */
export const beginsWithShortRuns = (entry: Entry): boolean =>
  (kindOfRun(entry).hasVirtualTime || entry.usesAllMinutes === true) &&
  !['nemeses', 'timeLimitSeconds', 'nemesisIntervalSeconds'].some((field) => isFixed(entry, field));

/** A kind is a family of nemeses, or one of the searches that the family alone does not make. */
export function kindsIn({ nemesis }: Pick<TestPlan, 'nemesis'>, target: Target): readonly string[] {
  return nemesis.split(',').flatMap((text) => {
    const name = text.replace(/@.*/, '');
    if (isTrials(name, target.nemeses)) return wordsOfTrials(name).names.flatMap((one) => kindsOfTrial(one, target));
    if (name.startsWith(POINTS)) return POINTS;
    // Brief and late stalls differ only in their length, so one run in the first minute is enough for both.
    if (isStall(name)) return name.replace(/^stall:(?:brief|late)\b.*/, BRIEF_STALLS);
    if (name === LOST_SYNC || name === POWER_OF_ONE) return name;
    const family = nemesesOf(target)[familyOf(name)];
    return family?.isCombination && !family.of()?.scenario ? [] : familyOf(name);
  });
}

interface Run {
  readonly profile: Profile;
  readonly plan: TestPlan;
}

/** Each profile must be drawable. */
export function withKindsFirst(profiles: readonly Profile[], subject: Subject): readonly Profile[] {
  const { entry, target } = subject;
  if (!beginsWithShortRuns(entry)) return profiles;
  const runs = profiles.map((profile) => sampleOf(profile, subject));
  // The minute of a real cluster has no room for another start, so these power failures come right after it.
  const seen = new Set<string>(kindOfRun(entry).hasVirtualTime ? [] : [POWER_OF_ONE]);
  const first = runs.filter(({ plan }) => {
    const before = seen.size;
    for (const kind of plan.episodes === undefined ? kindsIn(plan, target) : ['episodes']) seen.add(kind);
    return seen.size > before;
  });
  const fits = (some: readonly Run[]): boolean => sum(some.map(({ plan }) => secondsOf(plan, target))) <= MINUTE;
  const untilLast = runs.slice(0, runs.findLastIndex((run) => first.includes(run)) + 1);
  if (fits(untilLast) && untilLast.every((run) => shortened(run, LIMITS.longest, target) === run)) return profiles;

  const cheap = first.map(({ profile }) => sampleOf({ ...profile, cheapWorkloads: 1 }, subject));
  const within = (limit: number) => cheap.map((run) => shortened(run, limit, target));
  const short = LIMITS.others.reduce((some, limit) => (fits(some) ? some : within(limit)), within(LIMITS.longest));
  const opening = short.map(({ profile }) => profile);
  return [...opening, ...profiles.filter(({ name }) => !opening.some((one) => one.name === name))];
}

const sampleOf = (profile: Profile, { entry, target }: Subject): Run => ({
  profile,
  plan: samplePlan(entry, profile, target),
});

/** Trials, scenarios and episodes end when they are done, so they stay as they are. */
function shortened(run: Run, limit: number, target: Target): Run {
  const { profile, plan } = run;
  const { name, amounts, onlyFault } = profile;
  if (onlyFault === undefined || nemesesOf(target)[onlyFault.name]?.isCombination) return run;
  const load = secondsOf(plan, target) - secondsOf({ ...plan, timeLimitSeconds: 0 }, target);
  const seconds = Math.max(LEAST.seconds, Math.floor((plan.timeLimitSeconds * limit) / load));
  const kept = seconds / plan.timeLimitSeconds;
  if (kept > MOST_KEPT) return run;
  const decisions = onlyFault.decisions && Math.max(LEAST.decisions, Math.round(kept * onlyFault.decisions));
  return {
    profile: {
      ...profile,
      name: `${name} (short)`,
      amounts: { ...amounts, timeLimitSeconds: choices(seconds) },
      onlyFault: { ...onlyFault, decisions },
    },
    plan: { ...plan, timeLimitSeconds: seconds },
  };
}
