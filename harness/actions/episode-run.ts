/**
 * The run with episodes that `harness test` makes after the random load of a target with rules. A target without rules
 * has its episodes in the first run, so without this one a first rule would end the search for narrow races.
 */
import { KILL } from '../../nemesis/processes/kill.ts';
import type { FixedOptions } from '../campaign/draws/index.ts';
import { environmentOf } from '../definitions/names.ts';
import { optionsIn } from '../environments/options.ts';
import { EPISODES } from '../episodes/verdict.ts';
import { DEFAULTS, defaultsFor, EPISODES_BY_DEFAULT, type TestPlan } from '../plan/plan.ts';
import { obstacleToEpisodes, planOf } from '../plan/plan-of.ts';
import type { Targeted } from '../plan/test.ts';
import type { EpisodeRun, TestResult } from '../runner/result.ts';
import { checklistOf, overturns } from '../runner/verdict/checklist.ts';

export const hasEpisodeRun = ({ plan, target }: Targeted): boolean =>
  obstacleToEpisodes(plan.workload, target, environmentOf(target, plan.env, plan)) === undefined;

/** Undefined if the target can have no episodes. Of the faults that the user has `given`, only kills fit into them. */
export function episodePlanAfter({ plan, target }: Targeted, given: FixedOptions): TestPlan | undefined {
  if (!hasEpisodeRun({ plan, target })) return undefined;
  const { env, fabric, seed } = plan;
  const { upgradeTo: _ofUpgrades, ...kept } = given;
  return planOf({
    ...defaultsFor(target),
    ...kept,
    ...optionsIn(plan),
    target,
    env,
    fabric,
    seed,
    nemesis: plan.nemesis.split(',').includes(KILL) ? KILL : DEFAULTS.nemesis,
    episodes: EPISODES_BY_DEFAULT,
  });
}

/** Whether it is invalid, could not decide, or has not tried the orders that it was made for. */
export function episodesOverturn(second: TestResult, first: TestResult): boolean {
  const purpose = checklistOf(second).filter(({ name }) => name === EPISODES);
  return overturns(second, first, purpose);
}

export function episodeRunOf({ valid, checkers, tested, replay }: TestResult): EpisodeRun {
  const [because] = Object.values(checkers).flatMap((one) => (one.valid === 'unknown' ? one.because : []));
  return {
    valid,
    ...(valid === 'unknown' && because !== undefined && { because }),
    ...(tested?.episodes && { episodes: tested.episodes }),
    replay,
  };
}
