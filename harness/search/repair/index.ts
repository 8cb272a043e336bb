/**
 * Looks for what is left of a failure, once its exact run passes. Code outside this folder imports only this file.
 *
 * - `nearby.ts` leads the search, and is the place to begin. It tries the schedules of `variations.ts`, the times of
 *   `timed-faults.ts`, and other seeds. `tries.ts` makes these runs, within their limits.
 * - `hit-rate.ts` measures how often such runs hit the failure. `measured.ts` adds that rate to a new reproduction.
 * - `stall-places.ts` finds the place of a stall again after a rebuild.
 * - `calm-run.ts` checks that the operations still work at all.
 * - `late-recovery.ts` tells a slow recovery from a cluster that hangs, with the runs of `retries.ts` and `postponed.ts`.
 */
export { HITS, hasEnoughHits, NEVER_HIT } from './hit-rate.ts';
export { withHitRate } from './measured.ts';
export {
  type ExactRun,
  exactDoubt,
  hitRateNear,
  INTERRUPTED,
  type Searched,
  searchNearby,
  searchOtherSeeds,
} from './nearby.ts';
export { type Found, gapIn, type NearbyOptions, undecidedIn } from './tries.ts';
