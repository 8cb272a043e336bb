/**
 * A partial fix can make the replay of a bug pass while other runs still fail. The history keeps one such run, and the bug is
 * not repaired until that run passes, too.
 */

import { kindOfRun } from '../../core/run-kind.ts';
import type { Group } from './grouping.ts';
import type { KnownBug } from './known-bugs.ts';
import { judgeReplay } from './replay-verdict.ts';
import { type Replayed, type ReplayOptions, replayBug } from './replays.ts';

/** Whether only drawn runs have shown a known bug. The replay of real processes misses bugs by chance. */
export function isMissedByReplay({ known, isAccepted, members }: Group): boolean {
  const canRepeat = kindOfRun(members[0].plan).hasVirtualTime || known?.plan?.reproduction?.failure.race !== undefined;
  return known !== undefined && !isAccepted && canRepeat && members.every(({ record }) => record);
}

export async function replayWithMissedRun(bug: KnownBug, options: ReplayOptions): Promise<Replayed> {
  const { missed } = bug;
  if (missed === undefined) return replayBug(bug, options);
  // This comes first, because the search near the file may use up the time.
  const exact = await replayBug(missed, { ...options, isExact: true });
  const own = await replayBug(bug, options);
  const hasFailed = exact.sightings.length > 0 || own.sightings.some(({ proves }) => proves === bug);
  const { evidence, sightings, tries } = hasFailed ? exact : await replayBug(missed, options);
  const { because } = judgeReplay(evidence);
  // These runs say nothing about the file and its acceptance, so they are grouped like drawn ones.
  const others = sightings.map((one) => ({ ...one, replayOf: undefined, proves: undefined }));
  return {
    evidence: own.evidence,
    sightings: [...own.sightings, ...others],
    tries: own.tries + tries,
    missedDoubt: because && `An earlier campaign has also found it in another run. ${because}`,
  };
}

export const MISSED_BY_FILE =
  'Its file no longer fails, but another run does, so the fix may be incomplete. To keep that run as a test, too, copy the file that this campaign has written into the regressions, under a new name.';
