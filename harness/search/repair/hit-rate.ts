/**
 * Measures how often the runs near a failure hit it, while the bug is still there. A replay prints this rate beside the
 * number of its passes: if one of 200 runs had the failure, 400 passes prove little.
 */

import type { Op } from '../../../histories/op.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import type { TestPlan } from '../../plan/plan.ts';
import type { Failure, HitRate } from '../../plan/reproduction/reproduction.ts';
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
  onHit?(history: readonly Op[]): void;
}

/** With fewer hits, the rate is mostly chance. */
export const HITS = { fewest: 3, enough: 6 };
const BRIEF_BUDGET = 15_000;
const RUNS = { fewest: 12, most: 600 };

export const NEVER_HIT: HitRate = { of: 'seed', hits: 0, runs: 0 };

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
      const { result, cost, history } = await judged(planAt(runs), failure, options);
      if (result === undefined) break;
      runs++;
      events += cost;
      if (failsAs(result.checkers, failure, TOLERANCES.hit)) {
        hits++;
        options.onHit?.(history);
      }
      // Each run that may later count as a pass must count here, or the rate would be too high.
      if ((kindOfRun(result.plan).replaysBy === 'seed' ? withAnyVictim(result) : result).valid === true) passes++;
    }
    if (hits > best.hits || best.runs === 0) best = { of, hits, runs: hits + passes };
    if (anyOf !== undefined || hasEnoughHits(best)) break;
  }
  return best;
}

/** Most runs near a standstill recover at once, so only the others get the whole time for recovery. */
async function judged(plan: TestPlan, failure: Failure, options: Measuring) {
  let cost = 0;
  let history: readonly Op[] = [];
  const onHistory = (recorded: readonly Op[]): void => {
    history = recorded;
  };
  const run = async (one: TestPlan) => {
    const result = await tryCandidate(one, options, { isTrial: true, judging: checkingOnly(failure), onHistory });
    if (result !== undefined) cost += costOf(options.target, result) + options.runCost;
    return result;
  };
  const whole = plan.reproduction && { ...plan, reproduction: plan.reproduction };
  const [short] = whole ? shortRecoveries(whole).map((seconds) => withRecovery(whole, seconds)) : [];
  const early = short && (await run(short));
  const result = early?.valid === true ? early : await run(plan);
  return { result, cost, history };
}

export const hasEnoughHits = ({ hits }: HitRate): boolean => hits >= HITS.fewest;
