import { expect, test } from 'vitest';
import { judgeReplay, REPLAY_RULES, type ReplayEvidence } from './replay-verdict.ts';

const failure = { checker: 'linearizable', shape: 'stale-read', because: 'Stale read.' };
const runs = (passed: number, failed = 0, unknown = 0) => ({
  runs: passed + failed + unknown,
  passed,
  failed,
  hiding: failed,
});

test.each<[string, ReplayEvidence, string, string?]>([
  ['no evidence', {}, 'not judged'],
  ['an unknown run', { counts: runs(0, 0, 1), hasPassed: false }, 'not judged'],
  ['a pass', { counts: runs(1), hasPassed: true }, 'repaired'],
  ['a pass that tests nothing', { counts: runs(1), hasPassed: true, doubt: 'It does not fit.' }, 'not judged'],
  ['the failure beside a pass and a doubt', { failure, hasPassed: true, doubt: 'Interrupted.' }, 'still fails'],
  ['another failure', { counts: runs(0, 1) }, 'not judged', 'not seen'],
  ['another failure in some runs', { counts: runs(2, 1) }, 'not seen'],
  ['another failure near it', { counts: runs(1), hasPassed: true, isHiddenNearby: true }, 'not judged', 'not seen'],
])('judges %s', (_, evidence, state, ifAccepted = state) => {
  expect([false, true].map((isAccepted) => judgeReplay(evidence, { isAccepted }).state)).toEqual([state, ifAccepted]);
});

test.each([
  [runs(20), 'repaired', 'not seen', 'repaired'],
  [runs(10, 0, 10), 'not seen', 'not seen', 'repaired'],
  [runs(9, 0, 11), 'not seen', 'not seen', 'not seen'],
  [runs(30, 1), 'not seen', 'not seen', 'not seen'],
  [runs(0, 0, 20), 'not judged', 'not judged', 'not judged'],
])('real processes with %j: a file is %s, a folder %s, a commit %s', (counts, ...states) => {
  const needed = Object.values(REPLAY_RULES).map((rules) => rules.passesNeeded(counts.runs));
  expect(needed.map((passesNeeded) => judgeReplay({ counts, passesNeeded }).state)).toEqual(states);
});
