/**
 * Replays a failure: runs its plan, several times with real processes, and searches near it if that passes. A file, a
 * folder, a night and `--bisect` all get their answer here. The caller decides which runs are stored.
 */

import type { Op } from '../../../histories/op.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { mayContain } from '../../episodes/serial/race-list.ts';
import { isComplete } from '../../episodes/verdict.ts';
import { repeatsOnlyBySeed, type TestPlan } from '../../plan/plan.ts';
import type { Failure, HitRate } from '../../plan/reproduction/reproduction.ts';
import { failuresOf } from '../../runner/bug/failure.ts';
import { isSameSymptom, lacksSymbols, type Symptom, symptomOf, TOLERANCES } from '../../runner/bug/symptom.ts';
import { OWN_PARTS } from '../../runner/ending/failed-part.ts';
import { untriedLocksIn } from '../../runner/replay/breakpoints.ts';
import { areSameCalls, type Calls } from '../../runner/replay/calls.ts';
import { notValid, type Repeats, type TestResult } from '../../runner/result.ts';
import { withAnyVictim } from '../../runner/verdict/missed-leader.ts';
import { isCutShort } from '../../search/kept-runs.ts';
import {
  type ExactRun,
  exactDoubt,
  gapIn,
  INTERRUPTED,
  type NearbyOptions,
  type Searched,
  searchNearby,
  searchOtherSeeds,
  undecidedIn,
} from '../../search/repair/index.ts';
import { isIdle, outcomeOf } from '../../search/run-pool.ts';

export interface Sought {
  readonly plan: TestPlan;
  readonly failure: Failure;
  /** A known bug may be named after another failure of the same run. */
  readonly identity?: Symptom;
  /** For a plan without a reproduction. */
  readonly hitRate?: HitRate | undefined;
  /** Those of the recorded run of unchanged programs. */
  readonly calls?: Calls | undefined;
}

export interface Replaying extends Omit<NearbyOptions, 'hitRate' | 'isSought' | 'untriedIn'> {
  /** Which violation is the failure. With `own`, the caller sorts the others into bugs, because they may be accepted. */
  readonly symptom: 'any' | 'own';
  /** Tries no other schedules and seeds. */
  readonly isExact?: boolean;
  /** For unchanged programs: so many seeds with the symptom end the search. Default: 1. */
  readonly mostHits?: number;
  /** For real processes. */
  readonly runs?: number | undefined;
  /** Makes a run with all checkers. Undefined after an abort. */
  run(plan: TestPlan, onHistory: (history: readonly Op[]) => void): Promise<TestResult | undefined>;
}

/** It fails if it has a `failure`, or else could not be tried if it has a `doubt`, or else has passed its tries. */
export interface Replay extends Partial<Pick<Searched, 'nearby' | 'found'>> {
  readonly failure?: Failure | undefined;
  readonly doubt?: string | undefined;
  /** The number of runs and orders of statements that were judged, and were free of the failure. */
  readonly passed: number;
  /** The runs of the recorded plan. */
  readonly counts?: Omit<Repeats, 'failure'>;
}

/** How often a failure of real processes is repeated by default. */
export const REAL_RUNS = 5;

export const HIDDEN = 'Its run now fails in another way, which may hide it.';
const WITHOUT_EXACT = 'Replay it without --exact, which also tries other schedules.';

export const hitRateOf = ({ plan, hitRate }: Partial<Pick<KnownRun, 'plan' | 'hitRate'>>): HitRate | undefined =>
  plan?.reproduction?.hitRate ?? hitRate;

/** Some runs of real processes are unknown by chance, as when a fault misses. If most are, the few others may have tried little. */
export const haveMostPassed = ({ runs, passed }: Omit<Repeats, 'failure'>): boolean => 2 * passed > runs;

export async function replayFailure(sought: Sought, options: Replaying): Promise<Replay> {
  const { plan } = sought;
  const { symptom, isExact = false, mostHits = 1, signal } = options;
  // The gate orders the statements of real processes, too. So only a plan without a reproduction depends on their timing.
  const isTimed = !kindOfRun(plan).hasVirtualTime && plan.reproduction === undefined;
  const wanted = kindOfRun(plan).hasVirtualTime ? 1 : (options.runs ?? (isTimed && !isExact ? REAL_RUNS : 1));
  const counts = { runs: 0, passed: 0, failed: 0 };
  let last: ExactRun | undefined;
  let failure: Failure | undefined;
  let excused: string | undefined;
  let firstDoubt: string | undefined;
  do {
    last = await runOnce(plan, options);
    if (last === undefined || isCutShort(last.result)) break;
    const { result } = last;
    counts.runs++;
    if (result.valid === true) counts.passed++;
    if (result.valid === false) counts.failed++;
    failure ??= soughtIn(result, sought, options);
    excused ??= excusedFailureIn(result) ?? (isTimed ? undecidedIn(result, sought.failure) : undefined);
    firstDoubt ??= doubtOf(result, sought);
  } while (counts.runs < wanted && !signal?.aborted && (failure === undefined || symptom === 'any'));

  const seen = { counts, passed: counts.passed };
  if (last === undefined || (failure === undefined && counts.runs < wanted))
    return { ...seen, failure, doubt: excused ?? INTERRUPTED };
  const { result } = last;
  // After a rebuild, the recorded seed may have hit another bug, as any other seed may. The conditions decide.
  const mayBeOther = symptom === 'own' && repeatsOnlyBySeed(plan) && !provingFailure(result, sought);
  if (failure !== undefined && !mayBeOther) return { ...seen, failure };
  if (failure !== undefined && (isExact || mostHits === 1)) return { ...seen, doubt: HIDDEN };
  const gap = excused ?? gapIn(result) ?? untriedLocksIn(result, sought);
  if (gap !== undefined) return { ...seen, doubt: gap };
  if (isTimed) return { ...seen, doubt: haveMostPassed(counts) ? undefined : firstDoubt };
  if (isExact) {
    const doubt = result.valid === false ? HIDDEN : exactDoubt(result, WITHOUT_EXACT);
    return { ...seen, doubt: doubt ?? doubtOf(result, sought) };
  }
  // If the recorded checker has held beside another violation, the variations without that one can still try the failure.
  const hasHeld = result.checkers[sought.failure.checker]?.valid === true;
  if (doubtOf(result, sought) === HIDDEN && !mayBeOther && !hasHeld) return { ...seen, doubt: HIDDEN };
  const near = await (repeatsOnlyBySeed(plan) ? searchSeeds : searchNear)(sought, last, options);
  return { ...near, counts, passed: counts.passed + near.passed };
}

/** A failure after a gap may be the one that is sought, however many other tries pass. */
function excusedFailureIn({ checkers }: TestResult): string | undefined {
  const verdict = checkers[OWN_PARTS];
  return verdict?.valid === 'unknown' && verdict.evidence?.afterwards !== undefined ? verdict.because : undefined;
}

async function runOnce(plan: TestPlan, { run, onInvalid }: Replaying): Promise<ExactRun | undefined> {
  let history: readonly Op[] = [];
  const result = await run(plan, (recorded) => {
    history = recorded;
  });
  if (result?.valid === false) onInvalid?.(result);
  return result && { result: withAnyVictim(result), history };
}

async function searchNear(sought: Sought, exact: ExactRun, options: Replaying): Promise<Replay> {
  const { plan } = sought;
  const search: NearbyOptions = {
    ...options,
    hitRate: hitRateOf(sought),
    ...(options.symptom === 'own' && { isSought: (result) => provingFailure(result, sought) !== undefined }),
  };
  const { passing, ...searched } = await (plan.reproduction === undefined
    ? searchOtherSeeds(plan, sought.failure, search)
    : searchNearby({ ...plan, reproduction: plan.reproduction }, exact, search));
  const { found, nearby, doubt } = searched;
  if (found !== undefined) {
    const { episodes } = nearby;
    const hasAllOrders = episodes?.groupsLeft === 0 && episodes.groups.every((group) => isComplete(group, episodes));
    const failure = soughtIn(found.result, sought, options);
    return { ...searched, failure, doubt: hasAllOrders ? doubtOf(found.result, sought) : HIDDEN };
  }
  const isReplaced = exact.result.valid === false && searched.passed > 0;
  if (passing === undefined)
    return { ...searched, doubt: doubt ?? (isReplaced ? undefined : doubtOf(exact.result, sought)) };
  // This schedule stands in for the exact one, and the search has asked only one checker about it.
  const { result } = (await runOnce(passing, options)) ?? {};
  if (result === undefined) return { ...searched, doubt: INTERRUPTED };
  const failure = soughtIn(result, sought, options);
  return { ...searched, failure, doubt: exactDoubt(result) ?? doubtOf(result, sought) };
}

/** After a rebuild, the recorded seed is no better than any other. So each one with the symptom counts. */
async function searchSeeds(sought: Sought, exact: ExactRun, options: Replaying): Promise<Replay> {
  const { symptom, mostHits = 1 } = options;
  const hits = new Set<number>();
  const { passing, ...searched } = await searchOtherSeeds(sought.plan, sought.failure, {
    ...options,
    hitRate: sought.hitRate,
    untriedIn: (result) => untriedLocksIn(result, sought),
    isSought: (result) => soughtIn(result, sought, options) !== undefined && hits.add(result.seed).size >= mostHits,
  });
  if (searched.found !== undefined && symptom === 'any')
    return { ...searched, failure: soughtIn(searched.found.result, sought, options) };
  // In so short a run, the faults of the recorded seed may now have no effect, or hit another bug. Another seed stands in.
  const needsOther = exact.result.valid === false || isIdle(outcomeOf(exact.result));
  const { result } = (needsOther && passing && !searched.doubt && (await runOnce(passing, options))) || exact;
  return { ...searched, doubt: searched.doubt ?? doubtOf(result, sought) };
}

/** Why this run does not pass. */
function doubtOf(result: TestResult, sought: Sought): string | undefined {
  if (result.valid === false && !hasOnlyOtherRaces(result, sought)) return HIDDEN;
  const reason = notValid(result.checkers).find(([, { valid }]) => valid === 'unknown')?.[1].because;
  return reason ?? (result.valid === 'unknown' ? 'Its run was not judged.' : undefined);
}

/** A run goes on after a race, so that one hides no other, unless it contains it. */
function hasOnlyOtherRaces({ valid, checkers }: TestResult, { identity }: Sought): boolean {
  const sought = identity?.race;
  if (valid !== false || sought === undefined) return false;
  return failuresOf(checkers).every(({ race }) => race !== undefined && !mayContain(race, sought));
}

type Run = Pick<TestResult, 'plan' | 'checkers'> & Pick<Sought, 'calls'>;
type KnownRun = Omit<Sought, 'plan'> & { readonly plan: TestPlan | undefined };

const soughtIn = (run: Run, sought: Sought, { symptom }: Replaying): Failure | undefined =>
  symptom === 'any' ? failuresOf(run.checkers)[0] : withSymptomOf(run, sought);

function withSymptomOf({ checkers }: Run, { identity, failure }: KnownRun): Failure | undefined {
  const like = (wanted: Symptom | Failure) =>
    failuresOf(checkers).find((one) => isSameSymptom(wanted, one, TOLERANCES.knownBug));
  const withSymbols = () => failuresOf(checkers).find((one) => lacksSymbols(symptomOf(failure), symptomOf(one)));
  return (identity && like(identity)) ?? like(failure) ?? withSymbols();
}

/** The failure by which a run proves that the bug is still there. A whole test with another seed or other calls may have hit another bug. */
export function provingFailure(run: Run, bug: KnownRun): Failure | undefined {
  const { plan, calls } = run;
  if (repeatsOnlyBySeed(plan) && !(calls && bug.calls && areSameCalls(calls, bug.calls))) return undefined;
  const hasItsEvents =
    plan.reproduction !== undefined ||
    (kindOfRun(plan).hasVirtualTime && !bug.plan?.reproduction && plan.seed === bug.plan?.seed);
  return hasItsEvents ? withSymptomOf(run, bug) : undefined;
}
