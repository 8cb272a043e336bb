/** Adds to a new reproduction what the runs near it show: how often they fail, and which settings they really need. */

import { awaitedBy } from '../../../nemesis/aiming/cue.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import { isRefused } from '../search.ts';
import { hasEnoughHits, type Measuring } from './hit-rate.ts';
import { historyOf, hitRateNear } from './nearby.ts';
import { withWaits } from './timed-faults.ts';

/** A planted bug is never repaired, and all orders of episodes can be tried. */
export async function withHitRate(plan: ReproductionPlan, measuring: Measuring): Promise<ReproductionPlan> {
  const { reproduction } = plan;
  if (plan.bug !== null || reproduction.episodes !== undefined) return plan;
  const hitRate = await hitRateNear(plan, reproduction.failure, measuring);
  // The original test may have other bugs, so it says nothing about the settings of this one.
  const neededSettings =
    reproduction.neededSettings && hitRate.of === 'schedule' && hasEnoughHits(hitRate)
      ? await stillNeeded(plan, { ...measuring, anyOf: hitRate.runs })
      : undefined;
  const faults = reproduction.faults.some(awaitedBy)
    ? withWaits(reproduction.faults, await historyOf(plan, measuring))
    : reproduction.faults;
  return { ...plan, reproduction: { ...reproduction, ...(neededSettings && { neededSettings }), hitRate, faults } };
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
