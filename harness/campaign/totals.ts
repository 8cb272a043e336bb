/**
 * Adds up the runs of a campaign. Totals depend only on the records, so interruptions do not change them, and the
 * totals of all shards together are those of one campaign.
 */

import { familyOf } from '../../nemesis/decisions/decision.ts';
import { traitsOf } from '../../nemesis/index.ts';
import { STALL } from '../../nemesis/stalls/stall.ts';
import { isService } from '../../targets/target.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { targetNamed } from '../definitions/names.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';
import {
  type AllowedLosses,
  type PlaceCounts,
  placeCounts,
  type TrialCounts,
  trialsAndWarningsIn,
} from '../runner/trials/trial-counts.ts';
import { decide } from '../runner/verdict/decide.ts';
import type { Part } from '../runner/verdict/parts.ts';
import type { Campaign } from './campaign.ts';
import { realCount } from './campaign.ts';
import { checklistsOf, demandsOf, wantedNemeses } from './checklists.ts';
import { needText } from './draws/index.ts';
import { isFixed } from './entry.ts';
import type { FailedReplay } from './failed-replays.ts';
import { type FeatureRuns, hardlyRun } from './features.ts';
import { heldItem, type Outcome, type RunRecord } from './record.ts';
import { missedByTrials } from './trial-order.ts';

export interface Totals extends DrawnTotals {
  /** Failures by their cause, the most frequent first. */
  readonly failures: readonly FailureGroup[];
  /** The invalid runs among the replays of earlier failures. All other fields count only the drawn runs. */
  readonly failedReplays: readonly FailedReplay[];
}

export interface DrawnTotals {
  readonly runs: number;
  readonly outcomes: { readonly [outcome in Outcome]: number };
  readonly virtualMs: number;
  /** Processor time of the simulated runs, with their threads, and on Linux with their database servers. */
  readonly cpuMs: number;
  readonly elapsedMs: number;
  readonly operations: number;
  readonly faults: number;
  readonly targets: { readonly [target: string]: TargetTotals };
  /** The runs by their profile. */
  readonly ways: { readonly [way: string]: TargetTotals };
  /** The number of runs that were drawn without a fault or setting, because a frequent or accepted finding needs it. */
  readonly runsWithout: { readonly [need: string]: number };
  /** What the episodes have tried, in lines of text such as `all 6 orders of pay and pay`. */
  readonly episodes: readonly string[];
  /** Those of these lines that are warnings. */
  readonly episodeWarnings?: readonly string[];
  readonly environments: { readonly [env: string]: number };
  /** Environments without a run, although this shard should have tested them. */
  readonly idleEnvironments: readonly string[];
  /** The targets of the entries without any run. */
  readonly idleTargets?: readonly string[];
  /** Families of nemeses whose faults had no effect in any run, or were never drawn. */
  readonly notTried: readonly string[];
  /** The settings and own nemeses of targets that were in hardly any run. */
  readonly hardlyRun?: readonly FeatureRuns[];
  /** What most runs of a target could not test, in short clauses such as `power failures and disk errors on db`. */
  readonly notReached: readonly string[];
  /** What the nemesis `trials` has done. */
  readonly trials?: TrialCounts;
  /** The number of crashes at each point of the write path that `crash` has seen. */
  readonly crashPoints?: { readonly [point: string]: number };
  /** The number of places that the threads have passed under the nemesis `stall`, and of those at which one was stalled. */
  readonly places?: PlaceCounts;
  /** What the promise `powerFailureLosesSeconds` has allowed in the runs that tested it. */
  readonly losses?: AllowedLosses;
  /** How often each `sometimes` or `reachable` assertion of the nodes has held. */
  readonly sometimes?: { readonly [assertion: string]: number };
  /** How often another node became the leader. Left out if no node reported that it leads. */
  readonly leaderChanges?: number;
  /** What the nodes did that would break a promise which the target has not made: sentences, by their kind. */
  readonly warnings?: { readonly [kind: string]: string };
  /** Those of `notTried` that make the verdict unknown. */
  readonly toothless: readonly string[];
  /** What some or all runs of an entry have not judged. */
  readonly parts: readonly CampaignPart[];
  readonly planted: readonly PlantedBugTotals[];
  readonly coverage: CoverageTotals;
  /** For a merged campaign: one sentence for each shard that is missing, unfinished or damaged. */
  readonly missing: readonly string[];
}

export interface CampaignPart extends Part {
  /** The command that repeats a run which has not judged it. */
  readonly replay?: string;
}

interface TargetTotals {
  readonly runs: number;
  readonly virtualMs: number;
  readonly wallMs: number;
}

/** All runs that failed with the same cause. */
export interface FailureGroup extends Failure {
  readonly target: string;
  readonly bug: string | null;
  readonly outcome: Outcome;
  readonly times: number;
  /** The run to look at: the one with the fewest operations. */
  readonly best: RunRecord;
}

interface PlantedBugTotals {
  readonly target: string;
  readonly bug: string;
  /** Number of runs with this bug, and number of those that found it. */
  readonly runs: number;
  readonly found: number;
  /** Number of runs until the bug was found for the first time. */
  readonly firstAfter: number | null;
}

interface CoverageTotals {
  readonly reached: number;
  readonly all: number;
  /** Number of pairs of a situation and a fault that was active when it was reached. */
  readonly pairs: number;
  readonly situations: readonly { readonly target: string; readonly name: string; readonly runs: number }[];
}

/** Follows the name of a profile in `ways`. */
export const IN_REAL_TIME = ' in real time';

export function totalsOf(campaign: Campaign, all: readonly RunRecord[], missing: readonly string[] = []): DrawnTotals {
  const records = [...all].sort((a, b) => a.number - b.number);
  const sum = (of: (record: RunRecord) => number, over = records) => over.reduce((total, one) => total + of(one), 0);
  const simulated = records.filter(({ lane }) => lane === 'simulated');
  const outcomes = { valid: 0, invalid: 0, unknown: 0, crashed: 0, idle: 0 };
  for (const { outcome } of records) outcomes[outcome]++;
  const environments = countBy(records, ({ env }) => env);
  const { parts } = decide(checklistsOf(campaign, records, 'drawn'), demandsOf(campaign, records.length));
  const unjudged = parts.filter(({ kind, state }) => kind === 'nemesis' && state === 'not judged');
  const toothless = [...new Set(unjudged.map(({ name }) => familyOf(name)))];
  const { places, ...evidence } = trialsAndWarningsIn(records);
  return {
    runs: records.length,
    outcomes,
    virtualMs: sum(({ virtualMs }) => virtualMs),
    cpuMs: processorMsOf(records),
    elapsedMs: Math.max(0, ...latest(all).map(({ atMs }) => atMs)),
    operations: sum(({ operations }) => operations),
    faults: sum(({ faults }) => faults),
    targets: totalsBy(simulated, ({ target }) => target),
    ways: totalsBy(records, ({ way, lane }) => (way !== undefined && lane === 'real' ? `${way}${IN_REAL_TIME}` : way)),
    runsWithout: countBy(
      records.flatMap(({ leftOut }) => leftOut ?? []),
      needText,
    ),
    episodes: episodesIn(records, 'episodes'),
    episodeWarnings: episodesIn(records, 'episodeWarnings'),
    environments,
    idleEnvironments: idleEnvironmentsOf(campaign, environments),
    idleTargets: idleTargetsOf(campaign, records),
    notTried: untriedFamilies(campaign, records, toothless),
    hardlyRun: hardlyRunIn(campaign, records),
    notReached: [...notReachedIn(records), ...missedByTrials(campaign, records)],
    ...evidence,
    ...(places && { places: placeCounts(places) }),
    toothless,
    parts,
    planted: plantedIn(campaign, records),
    coverage: coverageOf(campaign, simulated),
    missing: [...new Set([...missing, ...records.flatMap(({ otherCode }) => otherCode ?? [])])],
  };
}

/** The time of a core that the simulated ones among these runs took. Every speed on a core is measured by it. */
export const processorMsOf = (records: readonly RunRecord[]): number =>
  records.reduce((sum, { lane, cpuMs, wallMs }) => sum + (lane === 'simulated' ? (cpuMs ?? wallMs) : 0), 0);

const hardlyRunIn = ({ entries }: Campaign, records: readonly RunRecord[]): readonly FeatureRuns[] =>
  entries.flatMap((entry, index) => {
    const runs = records.filter((record) => record.entry === index && record.features !== undefined);
    return runs.length > 0 ? hardlyRun(entry, targetNamed(entry.target), runs) : [];
  });

/** A single run may lack what the others have, such as a leader or several nodes. */
export function notReachedIn(records: readonly RunRecord[]): readonly string[] {
  const clauses = [...Map.groupBy(records, ({ entry }) => entry).values()].flatMap((runs) => {
    // Only a share of the runs has a probe, so one run that has checked a promise is enough.
    const held = new Set(runs.flatMap((run) => run.held ?? []));
    const open = runs.flatMap(({ notReached = [], untriedPromises = {} }) => {
      const checked = Object.keys(untriedPromises).filter((name) => held.has(`promise ${name}`));
      return notReached.filter((clause) => !checked.some((name) => untriedPromises[name] === clause));
    });
    return [...Map.groupBy(open, String)].flatMap(([clause, times]) => (times.length > runs.length / 2 ? clause : []));
  });
  return [...new Set(clauses)];
}

function episodesIn(records: readonly RunRecord[], field: 'episodes' | 'episodeWarnings'): readonly string[] {
  const runs = records.filter(({ episodes }) => episodes !== undefined);
  return runs.flatMap(({ [field]: lines = [], target, env }) =>
    lines.map((line) => (runs.length === 1 ? line : `${target} in ${env}: ${line}`)),
  );
}

/** Records are almost in the order of their ends, so the end of the campaign is among the latest ones. */
const latest = (records: readonly RunRecord[]) => records.slice(-64);

function countBy<T>(things: readonly T[], name: (thing: T) => string): { [name: string]: number } {
  const counts: { [name: string]: number } = {};
  for (const thing of things) counts[name(thing)] = (counts[name(thing)] ?? 0) + 1;
  return counts;
}

function totalsBy(records: readonly RunRecord[], nameOf: (record: RunRecord) => string | undefined) {
  const totals: { [name: string]: TargetTotals } = {};
  for (const record of records) {
    const { virtualMs, wallMs } = record;
    const name = nameOf(record);
    if (name === undefined) continue;
    const known = totals[name] ?? { runs: 0, virtualMs: 0, wallMs: 0 };
    totals[name] = {
      runs: known.runs + 1,
      virtualMs: known.virtualMs + virtualMs,
      wallMs: known.wallMs + wallMs,
    };
  }
  return totals;
}

function idleEnvironmentsOf(campaign: Campaign, done: { readonly [env: string]: number }): readonly string[] {
  const hasTurn = realCount(campaign) > 0;
  const wanted = campaign.entries.filter((entry) => kindOfRun(entry).hasVirtualTime || hasTurn).map(({ env }) => env);
  return [...new Set(wanted)].filter((env) => (done[env] ?? 0) === 0);
}

function idleTargetsOf({ entries }: Campaign, records: readonly RunRecord[]): readonly string[] {
  const tested = new Set(records.map(({ entry }) => entry));
  return [...new Set(entries.flatMap(({ target }, entry) => (tested.has(entry) ? [] : target)))];
}

/** `compound` pauses nodes, too, and `crash:power` is a fault of `disk`. */
function untriedFamilies(
  { entries }: Campaign,
  records: readonly RunRecord[],
  toothless: readonly string[],
): readonly string[] {
  const effective = [...new Set(records.flatMap(({ bit }) => bit))];
  const tried = effective.flatMap((family) => [family, ...(traitsOf(family).tries?.([], false) ?? [])]);
  for (const { kind, name } of [...new Set(records.flatMap(({ held = [] }) => held))].map(heldItem)) {
    if (kind !== 'nemesis') continue;
    const { sharpens = {} } = traitsOf(name);
    const named = new Set(
      name
        .split(/[:+]/)
        .flatMap((word) => sharpens[word] ?? [])
        .map(familyOf),
    );
    // With several of them, the record does not say which one had the effect.
    if (named.size === 1) tried.push(...named);
  }
  const families = new Set(entries.flatMap(wantedNemeses).map(familyOf));
  if (entries.some((entry) => kindOfRun(entry).stallsThreads && !isFixed(entry, 'nemeses'))) families.add(STALL);
  return [...families].filter((family) => toothless.includes(family) || !tried.includes(family));
}

function plantedIn({ entries }: Campaign, records: readonly RunRecord[]): readonly PlantedBugTotals[] {
  const wanted = entries.flatMap(({ target, bugs }) => bugs.map((bug) => JSON.stringify([target, bug])));
  return [...new Set(wanted)].map((key) => {
    const [target, bug] = JSON.parse(key) as [string, string];
    const own = records.filter((record) => record.target === target && record.bug === bug);
    const first = own.findIndex(({ outcome }) => outcome === 'invalid');
    const found = own.filter(({ outcome }) => outcome === 'invalid').length;
    return { target, bug, runs: own.length, found, firstAfter: first < 0 ? null : first + 1 };
  });
}

function coverageOf({ entries }: Campaign, records: readonly RunRecord[]): CoverageTotals {
  // In real time, only services report situations: with assertions in their logs.
  const reporting = entries.filter((entry) => kindOfRun(entry).hasVirtualTime || isService(targetNamed(entry.target)));
  const targets = [...new Set(reporting.map(({ target }) => target))];
  const situations = targets.flatMap((target) => {
    const own = records.filter((record) => record.target === target);
    return Object.keys(targetNamed(target).situations).map((name, index) => {
      return { target, name, runs: own.filter(({ reached }) => reached.includes(index)).length };
    });
  });
  const pairs = new Set<string>();
  for (const { target, under } of records) for (const pair of under) pairs.add(`${target}/${pair}`);
  return {
    reached: situations.filter(({ runs }) => runs > 0).length,
    all: situations.length,
    pairs: pairs.size,
    situations,
  };
}
