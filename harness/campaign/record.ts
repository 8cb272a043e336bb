/**
 * The record of a run in the journal of a campaign. A campaign may have hundreds of thousands of runs, so records are
 * small: situations are stored as indexes, and a simulated run that has passed all its checks has no plan.
 */

import type { Item } from '../../checkers/checker.ts';
import { familyOf } from '../../nemesis/decisions/decision.ts';
import { wordsOfTrials } from '../../nemesis/scenarios/trials.ts';
import type { Places } from '../../nemesis/stalls/threads.ts';
import { unlessRefused } from '../core/errors.ts';
import { type JsonObject, stringifyJson } from '../core/json.ts';
import { targetNamed } from '../definitions/names.ts';
import { storedCircumstances } from '../explain/stored-failure.ts';
import type { TestPlan } from '../plan/plan.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';
import { planIn } from '../plan/stored-plan.ts';
import { targetIn, targetNameIn } from '../plan/test.ts';
import type { Circumstances } from '../runner/bug/circumstances.ts';
import { failuresByTime } from '../runner/bug/failure.ts';
import type { Calls } from '../runner/replay/calls.ts';
import { type AllowedLosses, type TrialCounts, trialsAndWarningsIn } from '../runner/trials/trial-counts.ts';
import { doubtIn, isIdle, itemsIn, type RunOutcome } from '../search/run-pool.ts';
import type { RunNumber } from './campaign.ts';
import type { DrawnPlan, DrawnRun, Need } from './draws/index.ts';
import { featuresIn } from './features.ts';

/**
 * `idle`: no violation, but some checkers had nothing to judge, for example because no fault had an effect. This is
 * normal for random runs. `crashed`: the harness itself threw an error.
 */
export type Outcome = 'valid' | 'invalid' | 'unknown' | 'crashed' | 'idle';

export interface RunRecord extends RunNumber {
  readonly entry: number;
  /** The name of its profile. */
  readonly way?: string;
  /** What the run was drawn without, because a frequent or accepted finding needs it. */
  readonly leftOut?: Need;
  readonly outcome: Outcome;
  /** A built-in name, or the path of a user's file. */
  readonly target: string;
  readonly env: string;
  readonly nodes: number;
  readonly bug: string | null;
  readonly operations: number;
  readonly virtualMs: number;
  readonly wallMs: number;
  /** Processor time of a simulated run. */
  readonly cpuMs?: number;
  /** Number of faults that were started or changed. */
  readonly faults: number;
  /** Families of nemeses whose faults had an effect. */
  readonly bit: readonly string[];
  readonly workload?: string;
  /** Its settings that differ from the defaults, such as `reads lease`. */
  readonly features?: readonly string[];
  /** The items of its checklist that held, each as its kind and its name: `checker linearizable`. */
  readonly held?: readonly string[];
  readonly notHeld?: readonly Item[];
  /** What the environment could not test, in short clauses. */
  readonly notReached?: readonly string[];
  /** Those of these clauses that are about a promise, by its name. */
  readonly untriedPromises?: { readonly [promise: string]: string };
  /** What the nemesis `trials` has done. */
  readonly trials?: TrialCounts;
  /** The number of crashes at each point of the write path that `crash` has seen. */
  readonly crashPoints?: { readonly [point: string]: number };
  /** The places that threads have passed or were stalled at. A journal leaves out those that its earlier records have. */
  readonly places?: Places;
  /** What the promise `powerFailureLosesSeconds` has allowed in the runs that tested it. */
  readonly losses?: AllowedLosses;
  /** How often each `sometimes` or `reachable` assertion of the nodes has held. */
  readonly sometimes?: { readonly [assertion: string]: number };
  /** The trials that it would have played with enough time. */
  readonly plannedTrials?: readonly string[];
  /** How often another node became the leader. Left out if no node reported that it leads. */
  readonly leaderChanges?: number;
  /** What the nodes did that would break a promise which the target has not made: sentences, by their kind. */
  readonly warnings?: { readonly [kind: string]: string };
  /** What its episodes have tried, in lines of text. */
  readonly episodes?: readonly string[];
  /** Those of these lines that are warnings. */
  readonly episodeWarnings?: readonly string[];
  /** Why the run is not valid; null if it is. */
  readonly cause: Failure | null;
  /** A sentence, if the campaign was resumed with other code. */
  readonly otherCode?: string;
  /** Of an invalid run. */
  readonly circumstances?: Circumstances;
  /** @internal Of an invalid run of unchanged programs. */
  readonly calls?: Calls;
  /** The situations that were reached, as indexes into the target's list. */
  readonly reached: readonly number[];
  /** Those that the target does not declare: all of an invalid run, and of other runs those that an acceptance names. */
  readonly alsoReached?: readonly string[];
  /** Situations that were reached during a fault: `3/kill` is situation 3 during a fault of `kill`. */
  readonly under: readonly string[];
  /** Nemeses of the drawn plan that were left out, because the environment does not support them. */
  readonly without?: readonly string[];
  /** The plan with which it was made, in its stored form. Read it with `storedPlanOf`. */
  readonly plan?: JsonObject;
  /** The folder of the run; null for runs that can be repeated, and are not stored. */
  readonly run: string | null;
  /** Duration of the campaign until the end of this run. */
  readonly atMs: number;
}

/** Limited by the targets, situations and nemeses of a campaign, and not by the number of its runs. */
const sharedNames = new Map<string, string>();

function sharedName(name: string): string {
  if (!sharedNames.has(name)) sharedNames.set(name, name);
  return sharedNames.get(name) ?? name;
}

/** Replaces the names that most records repeat by one copy of each. It changes the record, because a spread would need more memory. */
export function shareNames(record: RunRecord): RunRecord {
  const { target, way, under, notReached, held, features } = record;
  return Object.assign(
    record,
    { target: sharedName(target), under: under.map(sharedName) },
    way && { way: sharedName(way) },
    features && { features: features.map(sharedName) },
    held && { held: held.map(sharedName) },
    notReached && { notReached: notReached.map(sharedName) },
  );
}

/** Each run of a large server reaches thousands of places, and the totals need only their union. */
export function withNewPlaces(record: RunRecord, earlier: readonly RunRecord[]): RunRecord {
  const { places } = record;
  if (places === undefined) return record;
  const added = (field: keyof Places): readonly number[] => {
    const known = new Set(earlier.flatMap((one) => one.places?.[field] ?? []));
    return places[field].filter((place) => !known.has(place));
  };
  return { ...record, places: { reached: added('reached'), tried: added('tried') } };
}

export interface FinishedRun extends RunNumber {
  readonly drawn: DrawnRun;
  /** The plan that has run, which in real time may lack nemeses or trials of the drawn one. */
  readonly plan: TestPlan;
  readonly atMs: number;
  readonly run: string | null;
}

export function recordOf(
  { drawn, ...done }: FinishedRun,
  outcome: RunOutcome,
  watched: readonly string[] = [],
): RunRecord {
  const { plan } = drawn;
  const { circumstances = outcome.valid === false && storedCircumstances(done.run) } = outcome;
  const names = Object.keys(targetIn(plan).situations);
  const reached = Object.entries(outcome.situations).flatMap(([name, { under }]) => {
    const index = names.indexOf(name);
    return index < 0 ? [] : [{ index, families: Object.keys(under) }];
  });
  const alsoReached = Object.keys(outcome.situations).filter(
    (name) => !names.includes(name) && (outcome.valid === false || watched.includes(name)),
  );
  const checklist = checklistFields(itemsIn(outcome));
  // A valid run can be the example of a check that no run has judged. A real one tells how long the next will take.
  const needsPlan =
    outcome.valid !== true || checklist.notHeld?.some(({ attempts }) => attempts !== 0) || done.lane === 'real';
  return {
    ...commonFields(done, drawn),
    outcome: outcomeOf(outcome),
    operations: outcome.operations,
    virtualMs: Math.round(outcome.virtualMs),
    wallMs: Math.round(outcome.wallMs),
    ...(done.lane === 'simulated' && outcome.cpuMs !== undefined && { cpuMs: Math.round(outcome.cpuMs) }),
    faults: outcome.faults,
    workload: plan.workload,
    features: featuresIn(targetIn(plan), plan.settings),
    ...checklist,
    ...trialsAndWarningsIn([outcome]),
    ...(drawn.profile.trials && { plannedTrials: plannedTrialsOf({ ...drawn, plan }) }),
    ...(outcome.notReached && { notReached: outcome.notReached }),
    ...(outcome.untriedPromises && { untriedPromises: outcome.untriedPromises }),
    ...(outcome.episodes && { episodes: outcome.episodes }),
    ...(outcome.episodeWarnings && { episodeWarnings: outcome.episodeWarnings }),
    cause: causeOf(outcome),
    ...(circumstances && { circumstances }),
    ...(outcome.calls && { calls: outcome.calls }),
    reached: reached.map(({ index }) => index),
    ...(alsoReached.length > 0 && { alsoReached }),
    under: reached.flatMap(({ index, families }) => families.map((family) => `${index}/${family}`)),
    ...(needsPlan && { plan: storedForm(done.plan) }),
  };
}

/** A plan has only the placeholders of secrets. */
export const storedForm = (plan: TestPlan): JsonObject => JSON.parse(stringifyJson(plan));

/** Undefined if the journal lacks the plan, or if the target has changed and refuses it. */
export function storedPlanOf({ plan, target }: RunRecord): TestPlan | undefined {
  const own = targetNamed(target);
  return plan && unlessRefused(() => planIn(plan, 'the journal', own.file && own));
}

/** Why a run is not valid. */
export const failureOf = ({ cause }: RunRecord): Failure =>
  cause ?? { checker: 'journal', shape: 'violation', because: 'The journal does not say why.' };

/** Such a run cannot be matched with any bug, so no acceptance covers it. */
export const isViolationWithoutPlan = (record: RunRecord): boolean =>
  record.outcome === 'invalid' && record.bug === null && storedPlanOf(record) === undefined;

export function situationsOf({ target, reached, alsoReached = [] }: RunRecord): readonly string[] {
  const names = Object.keys(targetNamed(target).situations);
  return [...reached.flatMap((index) => names[index] ?? []), ...alsoReached];
}

/** The record of a run that ended with an error of the harness. */
export function crashRecord({ drawn, ...done }: FinishedRun, error: unknown): RunRecord {
  const because = error instanceof Error ? (error.stack ?? error.message) : String(error);
  const [shape = ''] = because.split('\n');
  const nothing = { operations: 0, virtualMs: 0, wallMs: 0, faults: 0, bit: [], reached: [], under: [] };
  return {
    ...commonFields(done, drawn),
    ...nothing,
    outcome: 'crashed',
    cause: { checker: 'harness', shape: shape.replaceAll(/\d+/g, 'N'), because },
    plan: storedForm(done.plan),
  };
}

function commonFields(
  { lane, number, run, atMs }: Omit<FinishedRun, 'drawn'>,
  { entry, plan, profile, leftOut }: DrawnRun,
) {
  const { env, nodes, bug } = plan;
  return {
    lane,
    number,
    entry,
    way: profile.name,
    ...(leftOut && { leftOut }),
    target: targetNameIn(plan),
    env,
    nodes,
    bug,
    run,
    atMs: Math.round(atMs),
  };
}

export function outcomeOf(outcome: RunOutcome): Outcome {
  if (outcome.valid === true) return 'valid';
  if (outcome.valid === false) return 'invalid';
  return isIdle(outcome) ? 'idle' : 'unknown';
}

function causeOf(outcome: RunOutcome): Failure | null {
  if (outcome.valid === false) return failuresByTime(outcome.problems)[0] ?? null;
  const doubt = doubtIn(outcome);
  return doubt === undefined ? null : { checker: doubt.name, shape: 'unknown', because: doubt.because ?? '' };
}

function checklistFields(items: readonly Item[]): Pick<RunRecord, 'bit' | 'held' | 'notHeld'> {
  const [held, notHeld] = [
    items.filter(({ state }) => state === 'held'),
    items.filter(({ state }) => state !== 'held'),
  ];
  return {
    bit: [...new Set(held.flatMap(({ kind, name }) => (kind === 'nemesis' ? familyOf(name) : [])))],
    held: held.map(({ kind, name }) => `${kind} ${name}`),
    ...(notHeld.length > 0 && { notHeld }),
  };
}

const heldItems = new Map<string, Item>();

/** The item for an element of `held`. All records share it. */
export function heldItem(text: string): Item {
  const space = text.indexOf(' ');
  return heldItems.getOrInsertComputed(text, () => ({
    kind: text.slice(0, space) as Item['kind'],
    name: text.slice(space + 1),
    state: 'held',
  }));
}

/** For a run whose profile has trials. */
export const plannedTrialsOf = ({ plan, allTrials }: Pick<DrawnPlan, 'plan' | 'allTrials'>): readonly string[] =>
  allTrials ?? wordsOfTrials(plan.nemesis).names;
