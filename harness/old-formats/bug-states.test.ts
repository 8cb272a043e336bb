import { expect, test } from 'vitest';
import { presentNight, presentState, presentVerdicts } from './bug-states.ts';

test.each([
  [{ state: 'repaired', tries: 400 }, 'passed'],
  [{ state: 'not seen', tries: 3 }, 'passed'],
  [{ state: 'not seen', tries: 0 }, 'not tried'],
  [{ state: 'not seen', tries: 1, isUnjudged: true }, 'not tried'],
  [{ state: 'back again', tries: 1 }, 'back again'],
])('a stored bug with %j is %s', (bug, state) => {
  expect(presentState(bug)).toEqual({ ...bug, state });
});

test.each([
  [{ valid: true, interrupted: false }, [true, true, true]],
  [{ valid: true, interrupted: true }, ['unknown', 'unknown', false]],
  [{ valid: false, validWithoutAccepted: true, interrupted: true }, [false, 'unknown', false]],
])('a stored summary with %j has the verdicts %j', (summary, verdicts) => {
  expect(Object.values(presentVerdicts(summary))).toEqual(verdicts);
});

test('a run that the file of its bug has missed becomes a bug of its own', () => {
  const row = { name: 'lost', plan: 'of the file', isRepaired: true, missedRun: { plan: 'missed' } };
  expect(presentNight({ bugs: [row] }).bugs).toEqual([
    { name: 'lost', plan: 'of the file', hasPassed: true },
    { name: 'lost-again', plan: 'missed', hasPassed: false },
  ]);
});
