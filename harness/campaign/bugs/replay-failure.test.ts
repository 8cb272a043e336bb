import { expect, test } from 'vitest';
import { OWN_PARTS, verdictOnPart } from '../../runner/ending/failed-part.ts';
import { result, plan as simulated } from '../../testing/report.ts';
import { replayFailure } from './replay-failure.ts';

test.each([
  ['a failure after a gap', { gap: 'passed', afterwards: 'Stale read.' }, true],
  ['a failed part', {}, false],
] as const)('judges passes of real processes beside one try with %s', async (_, what, hasDoubt) => {
  const plan = { ...simulated, env: 'local' } as const;
  const failure = { checker: 'linearizable', shape: 'stale-read', because: 'Stale read.' };
  const verdict = verdictOnPart({ part: 'the clock of n1', why: 'it jumped', timeNs: 1, ...what });
  let runs = 0;
  const run = async () =>
    ++runs === 1
      ? ({ ...result, plan, interrupted: false, valid: 'unknown', checkers: { [OWN_PARTS]: verdict } } as const)
      : { ...result, plan, interrupted: false, valid: true, checkers: {} };
  const replay = await replayFailure({ plan, failure }, { symptom: 'own', run } as never);
  expect([replay.passed, replay.doubt !== undefined]).toEqual([4, hasDoubt]);
});
