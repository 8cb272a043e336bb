/**
 * Answers whether a failure is repaired, once its exact run passes. Code outside this folder imports only this file.
 *
 * - `nearby.ts` leads the search, and is the place to begin. It tries the schedules of `variations.ts`, the times of
 *   `timed-faults.ts`, and other seeds.
 * - `hit-rate.ts` says how many passing runs are enough. `measured.ts` adds that rate to a new reproduction.
 * - `calm-run.ts` checks that the operations still work at all.
 * - `late-recovery.ts` tells a slow recovery from a cluster that hangs, with the runs of `retries.ts` and `postponed.ts`.
 */
export { canShowRepair, HITS, hitRateOf, NEVER_HIT, passesForRepair, rarerOf } from './hit-rate.ts';
export { withHitRate } from './measured.ts';
export {
  type ExactRun,
  exactDoubt,
  gapIn,
  hitRateNear,
  INTERRUPTED,
  type NearbyOptions,
  type Searched,
  searchNearby,
  searchOtherSeeds,
} from './nearby.ts';
