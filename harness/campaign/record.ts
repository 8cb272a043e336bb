/**
 * The record of a run in the journal of a campaign. A campaign may have hundreds of thousands of runs, so records are
 * small: the plan is left out, because it can be drawn again from the run's number, and situations are stored as
 * indexes.
 */

import { familyOf } from '../../nemesis/decision.ts';
import { WITHOUT_RULES } from '../episodes/serial/verdict.ts';
import { storedCircumstances } from '../explain/stored-failure.ts';
import type { TestPlan } from '../plan/plan.ts';
import { targetIn, targetNameIn } from '../plan/test.ts';
import type { Circumstances } from '../runner/circumstances.ts';
import { failureOf } from '../runner/failure.ts';
import { hasMissedLeader } from '../runner/missed-leader.ts';
import { type TrialCounts, trialsAndWarningsIn } from '../runner/trial-counts.ts';
import { LOST_WORKER, type RunOutcome } from '../search/run-pool.ts';
import type { DrawnRun, RunNumber } from './campaign.ts';
import type { Way } from './ways.ts';

/**
 * `idle`: no violation, but some checkers had nothing to judge, for example because no fault had an effect. This is
 * normal for random runs. `crashed`: the harness itself threw an error.
 */
export type Outcome = 'valid' | 'invalid' | 'unknown' | 'crashed' | 'idle';

export interface RunRecord extends RunNumber {
  readonly entry: number;
  /** The way in which its plan was drawn. Left out in campaigns of 0.2.0 and earlier. */
  readonly way?: string;
  readonly outcome: Outcome;
  /** A built-in name, or the path of a user's file. */
  readonly target: string;
  readonly env: string;
  readonly nodes: number;
  readonly bug: string | null;
  readonly operations: number;
  readonly virtualMs: number;
  readonly wallMs: number;
  /** Processor time of a simulated run. Left out in campaigns of 0.2.0 and earlier. */
  readonly cpuMs?: number;
  /** Number of faults that were started or changed. */
  readonly faults: number;
  /** Families of nemeses whose faults had an effect. */
  readonly bit: readonly string[];
  /** What the environment could not test, in short clauses. */
  readonly notReached?: readonly string[];
  /** Where the target file meant something else in 0.2.0, such as `cookies`. */
  readonly changedMeanings?: readonly string[];
  /** What the nemesis `trials` has done. */
  readonly trials?: TrialCounts;
  /** What the nodes did that would break a promise which the target has not made: sentences, by their kind. */
  readonly warnings?: { readonly [kind: string]: string };
  /** What its episodes have tried, in lines of text. */
  readonly episodes?: readonly string[];
  /** Why the run is not valid; null if it is. */
  readonly cause: Cause | null;
  /** A sentence, if the campaign was resumed with other code. */
  readonly otherCode?: string;
  /** Of an invalid run. Left out in campaigns of 0.3.0 and earlier. */
  readonly circumstances?: Circumstances;
  /** The situations that were reached, as indexes into the target's list. */
  readonly reached: readonly number[];
  /** Situations that were reached during a fault: `3/kill` is situation 3 during a fault of `kill`. */
  readonly under: readonly string[];
  /** Nemeses of the drawn plan that were left out, because the environment does not support them. */
  readonly without?: readonly string[];
  /** Replaces these fields of the drawn plan: trials end with the campaign, and a failed one is repeated alone. */
  readonly changed?: Pick<TestPlan, 'nemesis' | 'timeLimitSeconds'>;
  /** The folder of the run; null for runs that can be repeated, and are not stored. */
  readonly run: string | null;
  /** Duration of the campaign until the end of this run. */
  readonly atMs: number;
}

export interface Cause {
  readonly checker: string;
  /** The kind of the finding, as in `Failure`. */
  readonly shape: string;
  readonly because: string;
  /** The identity of a race of requests. */
  readonly race?: string;
}

/** Limited by the targets, situations and nemeses of a campaign, and not by the number of its runs. */
const sharedNames = new Map<string, string>();

function sharedName(name: string): string {
  if (!sharedNames.has(name)) sharedNames.set(name, name);
  return sharedNames.get(name) ?? name;
}

/** Replaces the names that most records repeat by one copy of each. It changes the record, because a spread would need more memory. */
export function shareNames(record: RunRecord): RunRecord {
  const { target, way, under, notReached } = record;
  return Object.assign(
    record,
    { target: sharedName(target), under: under.map(sharedName) },
    way && { way: sharedName(way) },
    notReached && { notReached: notReached.map(sharedName) },
  );
}

export interface FinishedRun extends RunNumber {
  readonly drawn: DrawnRun;
  readonly atMs: number;
  readonly run: string | null;
}

export function recordOf({ drawn, ...done }: FinishedRun, outcome: RunOutcome): RunRecord {
  const { plan, way } = drawn;
  const { circumstances = outcome.valid === false && storedCircumstances(done.run) } = outcome;
  const names = Object.keys(targetIn(plan).situations);
  const reached = Object.entries(outcome.situations).flatMap(([name, { under }]) => {
    const index = names.indexOf(name);
    return index < 0 ? [] : [{ index, families: Object.keys(under) }];
  });
  return {
    ...commonFields(done, drawn),
    outcome: outcomeOf(outcome, way),
    operations: outcome.operations,
    virtualMs: Math.round(outcome.virtualMs),
    wallMs: Math.round(outcome.wallMs),
    ...(done.lane === 'simulated' && outcome.cpuMs !== undefined && { cpuMs: Math.round(outcome.cpuMs) }),
    faults: outcome.faults,
    bit: effectiveFamilies(outcome),
    ...(outcome.changedMeanings && { changedMeanings: outcome.changedMeanings }),
    ...trialsAndWarningsIn([outcome]),
    ...(outcome.notReached && { notReached: outcome.notReached }),
    ...(outcome.episodes && { episodes: outcome.episodes }),
    cause: causeOf(outcome, doubtsIn(outcome, way)),
    ...(circumstances && { circumstances }),
    reached: reached.map(({ index }) => index),
    under: reached.flatMap(({ index, families }) => families.map((family) => `${index}/${family}`)),
  };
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
  };
}

function commonFields({ lane, number, run, atMs }: Omit<FinishedRun, 'drawn'>, { entry, plan, way }: DrawnRun) {
  const { env, nodes, bug } = plan;
  return {
    lane,
    number,
    entry,
    ...(way && { way: way.name }),
    target: targetNameIn(plan),
    env,
    nodes,
    bug,
    run,
    atMs: Math.round(atMs),
  };
}

export function outcomeOf(outcome: RunOutcome, way?: Way): Outcome {
  if (outcome.valid === true) return 'valid';
  if (outcome.valid === false) return 'invalid';
  return doubtsIn(outcome, way).length === 0 ? 'idle' : 'unknown';
}

/**
 * Checkers that are `unknown` if the situation that they judge never came up: no fault had an effect, a function never
 * succeeded, or no lease expired. The totals show whether it came up in any run.
 */
const MAY_LACK_OCCASION = new Set(['nemesis', 'stats', 'expiry']);

/** These doubts are about the run itself, so a larger run would not remove them. */
const OF_THE_RUN = new Set([
  'exceptions',
  'liveness',
  'majority',
  'simulation',
  'machines',
  'nodes',
  'logs',
  'start',
  'lockstep',
  LOST_WORKER,
]);
/** How the built-in checkers say that they had nothing to judge: "No lock was granted", "Nobody has passed a barrier". */
const NOTHING_TO_JUDGE = /^(No|Nobody|Nothing) /;
/** With fewer successful operations, any checker of a workload may have had nothing to judge. */
const FEW_SUCCESSES = 20;

type Doubts = readonly (readonly [checker: string, verdict: { readonly because: string }])[];

/**
 * The verdicts that need the user's attention. A run is not to blame for what never came up because it was small or had
 * faults. Long runs without faults show a checker that never has anything to judge.
 */
export function doubtsIn(
  { problems, ops, faults }: RunOutcome,
  way: Pick<Way, 'isSmall' | 'episodes'> | undefined,
): Doubts {
  const isSmall = way?.isSmall === true;
  const hasFewSuccesses = isSmall && Object.values(ops).reduce((sum, { ok }) => sum + ok, 0) < FEW_SUCCESSES;
  const mayBeIdle = isSmall || (way !== undefined && faults > 0);
  // Episodes send few values, to fresh objects. The random runs after them show a request that never succeeds.
  const mayLackSuccess = way?.episodes === undefined ? undefined : 'requests';
  const isIdle = (checker: string, because: string): boolean =>
    !OF_THE_RUN.has(checker) &&
    !because.startsWith(`The checker ${checker} threw`) &&
    (hasFewSuccesses || checker === mayLackSuccess || (mayBeIdle && NOTHING_TO_JUDGE.test(because)));
  return Object.entries(problems).filter(
    ([checker, { because }]) =>
      !MAY_LACK_OCCASION.has(checker) && !isIdle(checker, because) && !because.startsWith(WITHOUT_RULES),
  );
}

function causeOf({ valid, problems }: RunOutcome, [doubt]: Doubts): Cause | null {
  if (valid === false) return failureOf(problems) ?? null;
  return doubt === undefined ? null : { checker: doubt[0], shape: 'unknown', because: doubt[1].because };
}

function effectiveFamilies({ nemesis, problems }: RunOutcome): readonly string[] {
  if (hasMissedLeader(problems.nemesis)) return [];
  const effective = Object.entries(nemesis).filter(([, { bites }]) => bites > 0);
  return [...new Set(effective.map(([name]) => familyOf(name)))];
}
