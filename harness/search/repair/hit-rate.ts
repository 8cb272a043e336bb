/**
 * Says how many passing runs show that a failure is gone. If one of 200 runs near it had the failure, 400 passes prove little.
 * So the rate is measured while the bug is still there.
 */

import { kindOfRun } from '../../core/run-kind.ts';
import { count } from '../../core/wording.ts';
import { hasEpisodes, type TestPlan } from '../../plan/plan.ts';
import type { Failure, HitRate, Reproduction } from '../../plan/reproduction/reproduction.ts';
import { failsAs } from '../../runner/bug/failure.ts';
import { TOLERANCES } from '../../runner/bug/symptom.ts';
import type { Trying } from '../../runner/run-options.ts';
import { withAnyVictim } from '../../runner/verdict/missed-leader.ts';
import { checkingOnly, costOf, tryCandidate } from '../search.ts';
import { shortRecoveries, withRecovery } from '../short-recovery.ts';

export interface Measuring extends Trying {
  /** In events of the simulation. */
  readonly budget: number;
  /** What each run costs beside its events. */
  readonly runCost: number;
  /** Asks only whether one of so many runs of the first source is a hit. */
  readonly anyOf?: number;
  /** A user waits for the explanation, so a source gets only `BRIEF_BUDGET` for each hit. */
  readonly isBrief?: boolean;
}

/** With fewer hits, a repair would need dozens of times as many runs as the measurement had. */
export const HITS = { fewest: 3, enough: 6 };
const BRIEF_BUDGET = 15_000;
const RUNS = { fewest: 12, most: 600 };
/** The chance to miss a bug that is still there, although an edit has made it twice as rare. */
const [MISS, RARER] = [0.01, 2];

export const NEVER_HIT: HitRate = { of: 'seed', hits: 0, runs: 0 };

/** Stands for the budget of a measurement, which makes fewer runs of a long reproduction. */
const MEASURED_OPERATIONS = 30_000;

export interface ReplayRate extends HitRate {
  /** Its `runs` then include those that are unknown, because nobody has counted how many get a verdict. */
  readonly isAssumed?: true;
}

/** The lowest rate that a measurement could have found, and with which a replay can show a repair. */
function rarestRateOf({ operations }: Reproduction): ReplayRate {
  const runs = Math.max(RUNS.fewest, Math.ceil(MEASURED_OPERATIONS / operations.length));
  return { of: 'schedule', hits: HITS.fewest, runs: Math.min(RUNS.most, runs), isAssumed: true };
}

/**
 * The rate that a replay goes by. If a reproduction has none, its bug may be rare. A planted bug is never
 * repaired, so more runs would decide nothing.
 */
export function hitRateOf(plan: TestPlan, ofFinding: HitRate | undefined): ReplayRate | undefined {
  const { reproduction, bug } = plan;
  const measured = reproduction?.hitRate ?? ofFinding;
  if (measured !== undefined || bug !== null) return measured;
  if (reproduction !== undefined) return rarestRateOf(reproduction);
  return hasEpisodes(plan) ? undefined : NEVER_HIT;
}

/** Takes the first source of runs that hits often enough, or else the best one. */
export async function measureHitRate(
  sources: readonly { readonly of: HitRate['of']; planAt(index: number): TestPlan }[],
  failure: Failure,
  options: Measuring,
): Promise<HitRate> {
  const { anyOf, isBrief } = options;
  const limit =
    anyOf === undefined ? { hits: isBrief ? HITS.fewest : HITS.enough, runs: RUNS.most } : { hits: 1, runs: anyOf };
  let best = NEVER_HIT;
  for (const { of, planAt } of sources) {
    let [hits, passes, runs, events] = [0, 0, 0, 0];
    const hasTime = () =>
      isBrief ? events < (hits + 1) * BRIEF_BUDGET : events < options.budget || runs < RUNS.fewest;
    while (hits < limit.hits && runs < limit.runs && hasTime()) {
      const { result, cost } = await judged(planAt(runs), failure, options);
      if (result === undefined) break;
      runs++;
      events += cost;
      if (failsAs(result.checkers, failure, TOLERANCES.hit)) hits++;
      // Each run that may later count as a pass must count here, or the rate would be too high.
      if ((kindOfRun(result.plan).replaysBy === 'seed' ? withAnyVictim(result) : result).valid === true) passes++;
    }
    if (hits > best.hits || best.runs === 0) best = { of, hits, runs: hits + passes };
    if (anyOf !== undefined || canShowRepair(best)) break;
  }
  return best;
}

/** Most runs near a standstill recover at once, so only the others get the whole time for recovery. */
async function judged(plan: TestPlan, failure: Failure, options: Measuring) {
  let cost = 0;
  const run = async (one: TestPlan) => {
    const result = await tryCandidate(one, options, { isTrial: true, judging: checkingOnly(failure) });
    if (result !== undefined) cost += costOf(options.target, result) + options.runCost;
    return result;
  };
  const whole = plan.reproduction && { ...plan, reproduction: plan.reproduction };
  const [short] = whole ? shortRecoveries(whole).map((seconds) => withRecovery(whole, seconds)) : [];
  const early = short && (await run(short));
  const result = early?.valid === true ? early : await run(plan);
  return { result, cost };
}

export const canShowRepair = ({ hits }: HitRate): boolean => hits >= HITS.fewest;

/** After h hits in n runs, m further runs have none with a chance of about (n / (n + m)) ^ h. */
export const passesForRepair = ({ hits, runs }: HitRate): number => Math.ceil(RARER * runs * (MISS ** (-1 / hits) - 1));

/** A partial fix can make a bug rarer than its file says, which a later night has then measured. */
export const rarerOf = (inFile: HitRate | undefined, later: HitRate | undefined): HitRate | undefined =>
  inFile && later && later.hits * inFile.runs < inFile.hits * later.runs ? later : inFile;

export function tooRareText({ hits, runs }: HitRate): string {
  const why =
    runs === 0
      ? 'It is not known how often runs near it had the failure'
      : `When it was found, ${hits === 0 ? 'none' : `only ${hits}`} of ${count(runs, 'runs')} near it had the failure`;
  return `${why}, so runs that pass do not show a repair: run a campaign, too.`;
}
