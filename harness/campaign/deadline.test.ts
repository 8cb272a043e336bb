import { expect, test } from 'vitest';
import { scriptedPlan } from '../testing/reproduction.ts';
import type { KnownBug } from './bugs/known-bugs.ts';
import type { Campaign } from './campaign.ts';
import { Deadline, type ReplayPhase } from './deadline.ts';

const campaign = { entries: [], minutes: 1 } as unknown as Campaign;
const bug = { plan: scriptedPlan() } as KnownBug;

test.each([
  [undefined, [bug], 'up to 60 s for replays, 60 s of search, up to 3 min 0 s'],
  [1, [bug], 'up to 30 s for replays, 60 s of search, up to 30 s'],
  [10, [bug], 'up to 5 min 0 s for replays, 60 s of search, up to 5 min 0 s'],
  [10, [], '60 s of search, up to 10 min 0 s'],
])('divides %s extra minutes (case %#)', (minutes, bugs, phases) => {
  const deadline = new Deadline({ searchMs: 60_000, extraMs: minutes && minutes * 60_000 }, campaign, bugs);
  expect(deadline.announcement(0)).toContain(`UTC: ${phases} for shrinking`);
});

test.each([undefined, 0.5, 1, 20])('with %s extra minutes, the last runs end before the printed limit', (minutes) => {
  const deadline = new Deadline({ searchMs: 60_000, extraMs: minutes && minutes * 60_000 }, campaign, []);
  expect(deadline.cutoffMs).toBeLessThan(deadline.totalMs);
});

test('replays get half of the extra time before the search, and afterwards all that is left', () => {
  const deadline = new Deadline({ searchMs: 0, extraMs: 600_000 }, campaign, [bug]);
  const minutesOf = (phase: ReplayPhase) => Math.round(deadline.replayMs(bug, [bug], phase) / 60_000);
  expect([minutesOf('before the search'), minutesOf('after the search')]).toEqual([5, 9]);
});

test.each([
  [10_000, 2],
  [100_000, 4],
])('replays of %i ms that one extra minute has ended need %i', (ms, minutes) => {
  expect(new Deadline({ searchMs: 60_000, extraMs: 60_000 }, campaign, [bug]).extraMinutesFor(ms)).toBe(minutes);
});
