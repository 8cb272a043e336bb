/**
 * The baseline runs, with which each entry of a campaign begins: one with episodes if it can, one without faults, and one
 * for each simple fault that has broken many systems. The nemeses say which faults these are. This file gives them their
 * load and their order, and leaves out those that the entry does not allow.
 */

import { familyOf } from '../../../nemesis/decisions/decision.ts';
import { resolveNemesis, traitsOf } from '../../../nemesis/index.ts';
import { POWER_OF_ONE } from '../../../nemesis/storage/disk.ts';
import type { Baseline } from '../../../nemesis/traits.ts';
import { isService } from '../../../targets/target.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { environmentOf, nemesesOf } from '../../definitions/names.ts';
import { mostLostSeconds } from '../../definitions/promises/lost-seconds.ts';
import { speaksMaelstrom } from '../../environments/maelstrom/protocol.ts';
import { DEFAULTS, EPISODES_BY_DEFAULT } from '../../plan/plan.ts';
import { aimsOrdinaryFaults } from '../../plan/survived-faults.ts';
import { choices, isFixed, range } from '../entry.ts';
import { beginsWithShortRuns, kindsIn } from './first-minute.ts';
import { isDrawable, samplePlan } from './plan.ts';
import type { Pace, Profile, Subject } from './profile.ts';
import { rowsFor } from './profiles.ts';
import { OVERLAPPING, SHORT_TRIALS, TRIALS } from './rows/clusters.ts';
import { type Load, steady } from './rows/searches.ts';

type Size = Load & Pace;
type Sizes = { readonly calm: Size; readonly brief: Size; readonly plain: Size } & {
  readonly [length in Baseline['length']]?: Size;
};

/** Apart from the plain tests, they cost as much as a few tiny runs of the mix. */
const OF_PROGRAMS: Sizes = {
  calm: { seconds: choices(2), rate: 40 },
  brief: { seconds: choices(4), decisions: 4, rate: 40 },
  failover: { seconds: choices(6), decisions: 6, rate: 40 },
  outage: { seconds: choices(40), decisions: 2, rate: 2 },
  plain: { seconds: choices(30), decisions: 16, rate: 25 },
};

/** Idle virtual time is cheap, and requests are not. An outage lasts 10 to 120 s, and the load goes on after it. */
const OF_SIMULATED_SERVICES: Sizes = {
  calm: { seconds: choices(2), rate: 40 },
  brief: { seconds: choices(6), decisions: 4, rate: 30 },
  failover: { seconds: choices(12), decisions: 6, rate: 20 },
  flapping: { seconds: choices(12), decisions: 40, rate: 10 },
  interruption: { seconds: choices(12), decisions: 16, rate: 10 },
  outage: { seconds: range(60, 240), decisions: 3, rate: 0.5 },
  plain: { seconds: choices(30), decisions: 10, rate: 10 },
};

/** An outage lasts 10 to 30 s. */
const OF_REAL_CLUSTERS: Sizes = {
  calm: { seconds: choices(5), rate: 60 },
  brief: { seconds: choices(12), decisions: 4, rate: 60 },
  failover: { seconds: choices(20), decisions: 6, rate: 60 },
  outage: { seconds: choices(40), decisions: 2, rate: 5 },
  plain: { seconds: choices(20), decisions: 8, rate: 60 },
};

/** Only episodes in real time have a time limit. A client has to wait while the statements of the others pass. */
const OF_EPISODES: Size = { seconds: choices(DEFAULTS.timeLimitSeconds), rate: 1 };

/** Marks baseline runs in journals and JSON. */
const PREFIX = 'classic: ';

/** The name of the baseline run, such as `kill all`, if this is the profile of one. */
export const baselineName = (profile = ''): string | undefined =>
  profile.startsWith(PREFIX) ? profile.slice(PREFIX.length) : undefined;

interface BaselineRun extends Profile {
  readonly length?: Baseline['length'];
}

/** One profile for each run, the short ones first. Of several with one name, the first possible one is used. */
export function baselineRuns(subject: Subject): readonly BaselineRun[] {
  const { entry, target, playsTrials } = subject;
  const sizes = sizesOf(subject);
  const ofRows = rowsFor(subject).flatMap((row) => (row.baseline ? firstOf(row, row.baseline) : []));
  const all: readonly BaselineRun[] = [
    { ...simple(subject, OF_EPISODES, { name: 'episodes' }), episodes: EPISODES_BY_DEFAULT },
    // Trials have the simple faults, without a new cluster for each.
    ...(playsTrials
      ? trialRuns(subject, ofRows)
      : [
          simple(subject, sizes.calm, { name: 'no fault' }),
          ...simpleFaults(subject, ['brief']),
          // The longer runs of a service take seconds each.
          ...(isService(target) ? ofRows : []),
          ...singlePowerFailures(subject),
          ...simpleFaults(subject, ['failover', 'flapping', 'interruption', 'outage']),
        ]),
    ...latePowerFailures(subject),
    // The author of a scenario expects a bug there, so it must not wait for its turn in the mix.
    ...Object.entries(target.nemeses)
      .filter(([name, family]) => family.isCombination && entry.nemeses.includes(name) && family.of()?.scenario)
      .map(([name]) => simple(subject, sizes.brief, { name: `scenario ${name}`, nemesis: name })),
    ...plainTests(subject),
    ...ofRows,
  ];
  const runs = possibleOf(all, subject);
  return [...runs, ...possibleOf(otherKinds(subject, runs), subject)];
}

function possibleOf(all: readonly BaselineRun[], { entry, target }: Subject): readonly BaselineRun[] {
  const possible = all
    .map((one) => ({ ...one, name: `${PREFIX}${one.name}`, extremes: 0 }))
    .filter((one) => isDrawable(entry, one, target));
  return possible.filter(({ name }, i) => possible.findIndex((other) => other.name === name) === i);
}

/** The first run of a row leaves less to chance than those of the mix. */
const firstOf = (row: Profile, name: string): Profile => ({
  ...row,
  name,
  ...(row.cheapWorkloads && { cheapWorkloads: 1 }),
  ...(row.racingWorkloads && { racingWorkloads: 1 }),
});

/** A brief run for each family that these runs lack, such as the target's own. A user who names faults gets them anyway. */
function otherKinds(subject: Subject, runs: readonly Profile[]): readonly Profile[] {
  const { entry, target } = subject;
  if (isFixed(entry, 'nemeses')) return [];
  const tried = new Set(runs.flatMap((run) => kindsIn(samplePlan(entry, run, target), target)));
  return listedFaults(subject)
    .filter((nemesis) => !aimsOrdinaryFaults(nemesis) && kindsIn({ nemesis }, target).some((kind) => !tried.has(kind)))
    .map((nemesis) => simple(subject, sizesOf(subject).brief, { name: familyOf(nemesis), nemesis }));
}

/** The whole family comes before a shape such as `clock:drift`. */
function listedFaults({ entry, target }: Subject): readonly string[] {
  const listed = [...entry.nemeses, ...target.variants.flatMap(({ faults = [] }) => faults)];
  return [...new Set([...listed.map(familyOf), ...listed])];
}

function sizesOf({ entry, target }: Subject): Sizes {
  if (kindOfRun(entry).hasRealPrograms) return OF_REAL_CLUSTERS;
  return isService(target) ? OF_SIMULATED_SERVICES : OF_PROGRAMS;
}

function simple({ entry }: Subject, size: Size, { name, nemesis }: { name: string; nemesis?: string }): Profile {
  return {
    ...steady({ ...size, hasRealPrograms: kindOfRun(entry).hasRealPrograms }),
    name,
    ...(nemesis !== undefined && { onlyFault: { name: nemesis, decisions: size.decisions } }),
  };
}

function simpleFaults(subject: Subject, lengths: readonly Baseline['length'][]): readonly BaselineRun[] {
  const { entry, target } = subject;
  const { offers } = environmentOf(target, entry.env, entry.options);
  const { services } = target;
  const system = {
    services: services?.filter(({ role }) => role !== 'once'),
    hasRealDisks: !kindOfRun(entry).hasRealPrograms && services?.some(({ use }) => use !== undefined) === true,
    handlesMessages: speaksMaelstrom(target),
  };
  const families = nemesesOf(target);
  const offered = Object.keys(families)
    .flatMap((family) => traitsOf(family).baselines?.(system) ?? [])
    .filter(({ nemesis }) => resolveNemesis(nemesis, families)?.needs.every((kind) => offers.has(kind)))
    .toSorted((a, b) => Number(a.isSubstitute === true) - Number(b.isSubstitute === true));
  return lengths.flatMap((length) => {
    const size = sizesOf(subject)[length];
    if (size === undefined) return [];
    return offered.filter((one) => one.length === length).map((one) => ({ ...simple(subject, size, one), length }));
  });
}

/**
 * Only a power failure leaves the peers of a node with half-open connections. A peer notices that as soon as it sends
 * something, such as a request for a key that it has not cached. So the run stays on one key, and has many failures.
 */
function singlePowerFailures(subject: Subject): readonly Profile[] {
  const { entry, target } = subject;
  if (!isService(target) || speaksMaelstrom(target)) return [];
  const size = { seconds: choices(12), decisions: kindOfRun(entry).hasRealPrograms ? 12 : 24, rate: 25 };
  const run = simple(subject, size, { name: 'power failures of one', nemesis: POWER_OF_ONE });
  const profile = { ...run, amounts: { ...run.amounts, keyCount: choices(1), opsPerKey: choices(100) } };
  return isDrawable(entry, profile, target) && samplePlan(entry, profile, target).nodes > 1 ? [profile] : [];
}

/** The promise `powerFailureLosesSeconds` is tested only by a power failure that comes later than that after a write. */
function latePowerFailures(subject: Subject): readonly Profile[] {
  const lostSeconds = mostLostSeconds(subject.target.promises);
  if (lostSeconds === undefined) return [];
  const { rate } = sizesOf(subject).plain;
  const decisions = kindOfRun(subject.entry).hasRealPrograms ? 6 : 12;
  const seconds = Math.ceil(2 * lostSeconds * decisions);
  const size = { seconds: choices(seconds), decisions, rate: Math.min(rate, (30 * rate) / seconds) };
  return [simple(subject, size, { name: 'late power failures', nemesis: 'disk:lose-unsynced+all' })];
}

function plainTests(subject: Subject): readonly Profile[] {
  return listedFaults(subject).flatMap((nemesis): readonly Profile[] => {
    const name = traitsOf(nemesis).plainTest;
    if (name === undefined) return [];
    return [{ ...simple(subject, sizesOf(subject).plain, { name, nemesis }), prefersDefaults: true }];
  });
}

/** A real cluster is too slow to start for two short runs of trials. */
const FIRST_REAL_TRIALS: Profile = { ...TRIALS, name: 'trials (short)', someTrials: 'each kind' };

export function firstTrials({ entry, kind }: Pick<Subject, 'entry' | 'kind'>): Profile {
  return inOrder(kind === 'binaries' ? SHORT_TRIALS : beginsWithShortRuns(entry) ? FIRST_REAL_TRIALS : TRIALS);
}

function inOrder(trials: Profile): Profile {
  const amounts = { ...trials.amounts, nodes: choices(3), clients: choices(10) };
  return { ...trials, amounts, trials: 'in order', extremes: 0 };
}

/** A real cluster plays all trials in one run, which finds more than any other. */
function trialRuns(subject: Subject, ofRows: readonly Profile[]): readonly Profile[] {
  const [first, overlapping] = [firstTrials(subject), { ...OVERLAPPING, name: 'paused and isolated' }];
  const single = singlePowerFailures(subject);
  if (subject.kind === 'binaries') return [first, ...ofRows, ...single, overlapping, ...laterTrials(first, subject)];
  return [first, ...single, inOrder(TRIALS), ...ofRows, overlapping];
}

/** The runs for the trials that the first one leaves out. */
function laterTrials(first: Profile, subject: Subject): readonly Profile[] {
  const { count } = SHORT_TRIALS.someTrials;
  const parts = Math.ceil((subject.target.trials?.().trials.length ?? 0) / count);
  return Array.from({ length: parts }, (_, part) => ({
    ...first,
    name: `${first.name} ${part + 1}`,
    someTrials: { from: part * count, count },
  })).slice(1);
}
