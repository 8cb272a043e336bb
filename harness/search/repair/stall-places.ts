/**
 * Finds the places of a function in the present build. The number of a place holds for one build, and stalls at all places of a
 * large server rarely hit the right one. So the replay of a race would pass although only the addresses have moved.
 */

import { functionOf, ownFrames, SHOWN_FRAMES } from '../../../histories/runs/frames.ts';
import { placesIn, surveyOf, withPlaces } from '../../../nemesis/stalls/stall.ts';
import type { CodeAddress } from '../../environments/environment.ts';
import { symbolized } from '../../environments/sim/binaries/stack/symbols.ts';
import type { TestPlan } from '../../plan/plan.ts';
import { tryRun } from '../../runner/run.ts';
import type { Trying } from '../../runner/run-options.ts';

export interface AimedStalls {
  /** The function of the stall, and then its callers. */
  readonly stalledIn: readonly string[];
  /** The same faults, with stalls only in the first of these functions that the load reaches. */
  readonly plan: TestPlan;
  /** The load has not reached the function itself. A caller may hold none of the window, so a pass shows nothing. */
  readonly isOnlyCaller: boolean;
}

const SECONDS = { survey: 10, aimed: 20 };
/** A repair may move the locks of a function into a helper. */
const INNER_FRAMES = 2;

/** `known` comes from an earlier build. Undefined if the plan has no place, or no symbol names its function. */
export async function aimedStalls(
  plan: TestPlan,
  trying: Trying,
  known?: readonly string[],
): Promise<AimedStalls | undefined> {
  const [place] = placesIn(plan.nemesis);
  if (place === undefined && known === undefined) return undefined;
  const functions = await functionsOfPlaces(plan, trying);
  const stalledIn = known ?? functions.get(place ?? 0) ?? [];
  for (const name of stalledIn) {
    const places = [...functions].flatMap(([id, own]) => (own.slice(0, INNER_FRAMES).includes(name) ? id : []));
    if (places.length === 0) continue;
    const timeLimitSeconds = Math.min(plan.timeLimitSeconds, SECONDS.aimed);
    const nemesis = withPlaces(plan.nemesis, places);
    return { stalledIn, plan: { ...plan, nemesis, timeLimitSeconds }, isOnlyCaller: name !== stalledIn[0] };
  }
  return undefined;
}

/** One run that only lists the places. Its verdict does not count. */
async function functionsOfPlaces(plan: TestPlan, trying: Trying): Promise<ReadonlyMap<number, readonly string[]>> {
  const stacks = new Map<number, readonly CodeAddress[]>();
  const timeLimitSeconds = Math.min(plan.timeLimitSeconds, SECONDS.survey);
  const survey = { ...plan, nemesis: surveyOf(plan.nemesis), timeLimitSeconds };
  await tryRun(survey, trying, { isTrial: true, onPlace: (id, callers) => stacks.set(id, callers) });
  const named = symbolized([...stacks.values()]).map((stack) =>
    ownFrames(stack).flatMap((frame) => functionOf(frame) ?? []),
  );
  return new Map([...stacks.keys()].map((id, at) => [id, named[at]?.slice(0, SHOWN_FRAMES) ?? []]));
}

export const lostPlaceDoubt = ([name]: readonly string[]): string =>
  `The failure needed a stall in ${name}, and the load reaches no place in that function. ` +
  'Build the program with symbols. If another function has its code now, put that name first in finding.hitRate.stalledIn.';
