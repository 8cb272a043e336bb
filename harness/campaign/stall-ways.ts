/**
 * The ways that stall single threads of simulated servers, one for each form. Their load is light, because a race needs one
 * request at the right place, and the time is better spent on more places. As in ways.ts, a change after a release needs a
 * new `DRAWS_VERSION`.
 */
import { resolveNemesis } from '../../nemesis/index.ts';
import { STALL } from '../../nemesis/stalls/stall.ts';
import type { Target } from '../../targets/target.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { nemesesOf } from '../definitions/names.ts';
import { choices, drawsRealisticFaults, type Entry, range } from './entry.ts';
import { isDrawable } from './swarm.ts';
import type { Way } from './ways.ts';

/** `operators` is the share of runs that also have requests of the target, such as compactions. */
const FORMS = [
  { form: 'kill', name: 'stalls and kills', share: 700, rate: range(20, 40), seconds: 60, operators: 0.3 },
  { form: 'freeze', name: 'stalls of leaders', share: 700, rate: range(10, 20), seconds: 150, operators: 0.3 },
  { form: 'late', name: 'stalls', share: 350, rate: range(30, 60), seconds: 40, operators: 0.8 },
];

export function stallWays(entry: Entry, target: Target): readonly Way[] {
  if (!drawsRealisticFaults(entry) || !kindOfRun(entry).stallsThreads) return [];
  if (!resolveNemesis(STALL, nemesesOf(target))?.needsThreads) return [];
  return FORMS.map(
    ({ form, name, share, rate, seconds, operators }): Way => ({
      name,
      share,
      amounts: {
        nodes: choices(3),
        clients: range(6, 9),
        rate,
        timeLimitSeconds: choices(seconds),
        keyCount: choices(1, 2),
        opsPerKey: choices(50, 200),
        opTimeoutSeconds: choices(1),
      },
      maxCost: Number.POSITIVE_INFINITY,
      nemesisCounts: [0],
      onlyFault: { name: `${STALL}:${form}`, decisions: 0, ownRequests: operators },
      failoverSeconds: [0],
      zones: 0,
      extremes: 1,
      // A race mostly damages one key of one replica, which the next write would hide.
      countingWorkloads: 0.75,
      readBack: 1,
      isSmall: true,
    }),
  ).filter((way) => isDrawable(entry, way, target));
}
