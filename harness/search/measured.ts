/** Adds to a new reproduction what the runs near it show: how often they fail, and which settings they really need. */

import { awaitedBy } from '../../nemesis/cue.ts';
import type { ReproductionPlan } from '../plan/plan.ts';
import type { Reproduction } from '../plan/reproduction/reproduction.ts';
import { canShowRepair, type Measuring } from './hit-rate.ts';
import { historyOf, hitRateNear } from './nearby.ts';
import { isRefused } from './search.ts';
import { timedPlan, withWaits } from './timed-faults.ts';

/** A planted bug is never repaired, and all orders of episodes can be tried. */
export async function withHitRate(plan: ReproductionPlan, measuring: Measuring): Promise<ReproductionPlan> {
  const { reproduction } = plan;
  if (plan.bug !== null || reproduction.episodes !== undefined) return plan;
  const hitRate = await hitRateNear(plan, reproduction.failure, measuring);
  // The original test may have other bugs, so it says nothing about the settings of this one.
  const neededSettings =
    reproduction.neededSettings && hitRate.of === 'schedule' && canShowRepair(hitRate)
      ? await stillNeeded(plan, { ...measuring, anyOf: hitRate.runs })
      : undefined;
  const timed = reproduction.faults.some(awaitedBy) && (await measuredByClock(plan, measuring));
  return { ...plan, reproduction: { ...reproduction, ...(neededSettings && { neededSettings }), hitRate, ...timed } };
}

/** Few replays need the rate without cues, so it gets only this share of the budget. */
const TIMED_SHARE = 0.25;

async function measuredByClock(plan: ReproductionPlan, measuring: Measuring): Promise<Partial<Reproduction>> {
  const { reproduction } = plan;
  const faults = withWaits(reproduction.faults, await historyOf(plan, measuring));
  const timed = timedPlan({ plan: { ...plan, reproduction: { ...reproduction, faults } }, target: measuring.target });
  const limits = { ...measuring, budget: TIMED_SHARE * measuring.budget, skipsSeeds: true };
  return { faults, timedHitRate: timed && (await hitRateNear(timed, reproduction.failure, limits)) };
}

/** Any setting can shift the timing of a fragile run. It is not needed if another schedule fails with its default. */
async function stillNeeded(plan: ReproductionPlan, measuring: Measuring): Promise<readonly string[]> {
  const [{ failure, neededSettings = [] }, { target }] = [plan.reproduction, measuring];
  const needed: string[] = [];
  for (const [name, { fallback }] of Object.entries(target.settings)) {
    if (!neededSettings.includes(name)) continue;
    const reset = { ...plan, settings: { ...plan.settings, [name]: fallback } };
    if (isRefused(reset, target) || (await hitRateNear(reset, failure, measuring)).hits === 0) needed.push(name);
  }
  return needed;
}
