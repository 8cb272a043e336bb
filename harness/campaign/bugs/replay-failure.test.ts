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

const UNKNOWN_RUNS = {
  missed: { checker: 'nemesis', state: 'nothing to judge', because: 'No fault had an effect.' },
  undecided: { checker: 'linearizable', state: 'undecided', because: 'The check ran out of time.' },
};

test.each([
  [[], undefined],
  [['missed', 'missed'], undefined],
  [['missed', 'missed', 'missed'], UNKNOWN_RUNS.missed.because],
  [['missed', 'missed', 'missed', 'missed'], UNKNOWN_RUNS.missed.because],
  [['undecided'], UNKNOWN_RUNS.undecided.because],
] as const)('five runs of real processes, of which these are unknown: %j', async (unknown, doubt) => {
  const plan = { ...simulated, env: 'local' } as const;
  const failure = { checker: 'linearizable', shape: 'stale-read', because: 'Stale read.' };
  const left = unknown.map((kind) => UNKNOWN_RUNS[kind]);
  const run = async () => {
    const passed = { ...result, plan, interrupted: false, valid: true, checkers: {} };
    const next = left.shift();
    if (next === undefined) return passed;
    const { checker: name, state, because } = next;
    const checkers = { [name]: { valid: 'unknown', because } };
    return { ...passed, valid: 'unknown', checkers, checklist: [{ name, state }] };
  };
  const replay = await replayFailure({ plan, failure }, { symptom: 'any', run } as never);
  expect([replay.passed, replay.doubt]).toEqual([5 - unknown.length, doubt]);
});
