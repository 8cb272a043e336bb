/**
 * Replays a failure: runs its plan, several times with real processes, and searches near it if that passes. It returns
 * what it saw. `judgeReplay` decides what that means, and the caller decides which runs are stored.
 */

import type { Op } from '../../../histories/op.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { mayContain } from '../../episodes/serial/race-list.ts';
import { isComplete } from '../../episodes/verdict.ts';
import { repeatsOnlyBySeed, type TestPlan } from '../../plan/plan.ts';
import type { Failure, HitRate } from '../../plan/reproduction/reproduction.ts';
import { failuresOf } from '../../runner/bug/failure.ts';
import { isSameSymptom, type Symptom, TOLERANCES } from '../../runner/bug/symptom.ts';
import { OWN_PARTS } from '../../runner/ending/failed-part.ts';
import { areSameCalls, type Calls } from '../../runner/replay/calls.ts';
import { notValid, type TestResult } from '../../runner/result.ts';
import { withAnyVictim } from '../../runner/verdict/missed-leader.ts';
import { isCutShort } from '../../search/kept-runs.ts';
import {
  type ExactRun,
  exactDoubt,
  gapIn,
  hitRateOf,
  INTERRUPTED,
  NEVER_HIT,
  type NearbyOptions,
  type Searched,
  searchNearby,
  searchOtherSeeds,
} from '../../search/repair/index.ts';
import { isIdle, outcomeOf } from '../../search/run-pool.ts';
import type { ReplayEvidence, ReplayRules } from './replay-verdict.ts';

export interface Sought {
  readonly plan: TestPlan;
  readonly failure: Failure;
  /** A known bug may be named after another failure of the same run. */
  readonly identity?: Symptom;
  /** For a plan without a reproduction. */
  readonly hitRate?: HitRate | undefined;
  /** Those of the recorded run of unchanged programs. */
  readonly calls?: Calls | undefined;
  /** An earlier night has made all the runs that show a repair. */
  readonly wasRepaired?: boolean | undefined;
}

export interface Replaying extends Pick<NearbyOptions, 'target' | 'signal' | 'onProgress' | 'onInvalid'> {
  readonly rules: ReplayRules;
  /** Tries no other schedules and seeds. */
  readonly isExact?: boolean;
  /** For unchanged programs: so many seeds with the symptom end the search. Default: 1. */
  readonly mostHits?: number;
  /** For real processes. */
  readonly runs?: number | undefined;
  /** Makes a run with all checkers. Undefined after an abort. */
  run(plan: TestPlan, onHistory: (history: readonly Op[]) => void): Promise<TestResult | undefined>;
}

export type Replay = ReplayEvidence & Partial<Pick<Searched, 'nearby' | 'found'>>;

export const SAME_RULE = 'A run near it still breaks the same rule.';
const WITHOUT_EXACT = 'Replay it without --exact, which also tries other schedules.';
const ONE_SEED =
  'Each build of a program makes another run of the same seed, so this does not show a repair: replay it without --exact.';

export async function replayFailure(sought: Sought, options: Replaying): Promise<Replay> {
  const { plan } = sought;
  const { rules, isExact = false, mostHits = 1, signal } = options;
  const isTimed = dependsOnTiming(plan, options);
  const wanted = kindOfRun(plan).hasVirtualTime ? 1 : (options.runs ?? rules.realRuns[isTimed ? 'timed' : 'ordered']);
  // In an exact replay no search follows, which would rule the race out.
  const mayHide = (result: TestResult) => (isExact && !isTimed) || !hasOnlyOtherRaces(result, sought);
  const counts = { runs: 0, passed: 0, failed: 0, hiding: 0 };
  let last: ExactRun | undefined;
  let failure: Failure | undefined;
  let doubt: string | undefined;
  do {
    last = await runOnce(plan, options);
    if (last === undefined || isCutShort(last.result)) break;
    const { result } = last;
    counts.runs++;
    if (result.valid === true) counts.passed++;
    if (result.valid === false) counts.failed++;
    if (result.valid === false && mayHide(result)) counts.hiding++;
    failure ??= soughtIn(result, sought, rules);
    doubt ??= excusedFailureIn(result);
  } while (counts.runs < wanted && !signal?.aborted && (failure === undefined || rules.countsFailures));

  if (last === undefined || counts.runs === 0) return { counts, doubt: INTERRUPTED };
  // After a rebuild, the recorded seed may have hit another bug, as any other seed may.
  if (
    failure !== undefined &&
    repeatsOnlyBySeed(plan) &&
    rules.symptom === 'own' &&
    !provingFailure(last.result, sought)
  )
    return { counts, ...(mostHits > 1 && !isExact && (await searchSeeds(sought, last, options))) };
  if (failure !== undefined || counts.hiding > 0) return { counts, failure };
  if (doubt !== undefined) return { counts, doubt };
  const gap = gapIn(last.result);
  if (gap !== undefined) return { counts, undecided: gap };
  if (isTimed) return { counts, passesNeeded: rules.passesNeeded(wanted), undecided: undecidedIn(last.result) };
  if (isExact && repeatsOnlyBySeed(plan)) return { counts, ...passOf(last.result, sought), weakness: ONE_SEED };
  if (isExact) return { counts, ...passOf(last.result, sought), doubt: exactDoubt(last.result, WITHOUT_EXACT) };
  return { counts, ...(await searchNear(sought, last, options)) };
}

/** A failure after a gap may be the one that is sought, however many other tries pass. */
function excusedFailureIn({ checkers }: TestResult): string | undefined {
  const verdict = checkers[OWN_PARTS];
  return verdict?.valid === 'unknown' && verdict.evidence?.afterwards !== undefined ? verdict.because : undefined;
}

/** The gate orders the statements of real processes, too. So all orders of a reproduction can show its repair. */
function dependsOnTiming(plan: TestPlan, { rules, isExact = false }: Replaying): boolean {
  if (kindOfRun(plan).hasVirtualTime) return false;
  if (plan.reproduction === undefined) return true;
  return rules.ordersDecide === 'races' && (isExact || plan.reproduction.failure.race === undefined);
}

async function runOnce(plan: TestPlan, { run, rules, onInvalid }: Replaying): Promise<ExactRun | undefined> {
  let history: readonly Op[] = [];
  const result = await run(plan, (recorded) => {
    history = recorded;
  });
  if (result?.valid === false) onInvalid?.(result);
  return result && { result: rules.allowsAnyVictim ? withAnyVictim(result) : result, history };
}

async function searchNear(sought: Sought, exact: ExactRun, options: Replaying): Promise<Replay> {
  const { plan } = sought;
  const { rules } = options;
  if (repeatsOnlyBySeed(plan)) return searchSeeds(sought, exact, options);
  const search: NearbyOptions = {
    ...options,
    hitRate: sought.wasRepaired ? undefined : hitRateOf(plan, sought.hitRate),
    ...(rules.symptom === 'own' && { isSought: (result) => provingFailure(result, sought) !== undefined }),
  };
  const { nearby, found, passing, doubt, weakness } = await (plan.reproduction === undefined
    ? searchOtherSeeds(plan, sought.failure, search)
    : searchNearby({ ...plan, reproduction: plan.reproduction }, exact, search));
  if (found !== undefined) {
    const { episodes } = nearby;
    const hasAllOrders = episodes?.groupsLeft === 0 && episodes.groups.every((group) => isComplete(group, episodes));
    const isHiddenNearby = !(hasAllOrders && hasOnlyOtherRaces(found.result, sought));
    const failure = soughtIn(found.result, sought, rules);
    return { nearby, found, failure, isHiddenNearby, ...passOf(exact.result, sought) };
  }
  if (passing === undefined) return { nearby, doubt, weakness, ...passOf(exact.result, sought) };
  // This schedule stands in for the exact one, and the search has asked only one checker about it.
  const { result } = (await runOnce(passing, options)) ?? {};
  if (result === undefined) return { nearby, doubt: INTERRUPTED };
  return {
    nearby,
    weakness,
    failure: soughtIn(result, sought, rules),
    doubt: exactDoubt(result),
    ...passOf(result, sought),
  };
}

/** After a rebuild, the recorded seed is no better than any other. So each one with the symptom counts. */
async function searchSeeds(sought: Sought, exact: ExactRun, options: Replaying): Promise<Replay> {
  const { plan, hitRate = NEVER_HIT, wasRepaired } = sought;
  const { mostHits = 1 } = options;
  const hits = new Set<number>();
  const { passing, ...searched } = await searchOtherSeeds(plan, sought.failure, {
    ...options,
    allowsAnyVictim: options.rules.allowsAnyVictim,
    hitRate: wasRepaired ? undefined : hitRate,
    isSought: (result) => withSymptomOf(result, sought) !== undefined && hits.add(result.seed).size >= mostHits,
  });
  // The conditions of the known bugs decide to which of them these runs belong.
  if (hits.size > 0) return { ...searched, weakness: SAME_RULE, ...passOf(exact.result, sought) };
  // In so short a run, the faults of the recorded seed may now have no effect. Another seed stands in for it then.
  const wasIdle = isIdle(outcomeOf(exact.result));
  const { result } = (wasIdle && passing && !searched.doubt && (await runOnce(passing, options))) || exact;
  return { ...searched, ...passOf(result, sought) };
}

function passOf(result: TestResult, sought: Sought): Pick<ReplayEvidence, 'hasPassed' | 'undecided'> {
  const undecided = undecidedIn(result);
  const isFree = result.valid === true || hasOnlyOtherRaces(result, sought);
  return { hasPassed: isFree && undecided === undefined, undecided };
}

const undecidedIn = ({ checkers }: TestResult): string | undefined =>
  notValid(checkers).find(([, { valid }]) => valid === 'unknown')?.[1].because;

/** A run goes on after a race, so that one hides no other, unless it contains it. */
function hasOnlyOtherRaces({ valid, checkers }: TestResult, { identity }: Sought): boolean {
  const sought = identity?.race;
  if (valid !== false || sought === undefined) return false;
  return failuresOf(checkers).every(({ race }) => race !== undefined && !mayContain(race, sought));
}

type Run = Pick<TestResult, 'plan' | 'checkers'> & Pick<Sought, 'calls'>;

const soughtIn = (run: Run, sought: Sought, { symptom }: ReplayRules): Failure | undefined =>
  symptom === 'any' ? failuresOf(run.checkers)[0] : withSymptomOf(run, sought);

function withSymptomOf({ checkers }: Run, { identity, failure }: Omit<Sought, 'plan'>): Failure | undefined {
  const like = (wanted: Symptom | Failure) =>
    failuresOf(checkers).find((one) => isSameSymptom(wanted, one, TOLERANCES.knownBug));
  return (identity && like(identity)) ?? like(failure);
}

/** The failure by which a run proves that the bug is still there. A whole test with another seed or other calls may have hit another bug. */
export function provingFailure(
  run: Run,
  bug: Omit<Sought, 'plan'> & { readonly plan: TestPlan | undefined },
): Failure | undefined {
  const { plan, calls } = run;
  if (repeatsOnlyBySeed(plan) && !(calls && bug.calls && areSameCalls(calls, bug.calls))) return undefined;
  const hasItsEvents =
    plan.reproduction !== undefined ||
    (kindOfRun(plan).hasVirtualTime && !bug.plan?.reproduction && plan.seed === bug.plan?.seed);
  return hasItsEvents ? withSymptomOf(run, bug) : undefined;
}
