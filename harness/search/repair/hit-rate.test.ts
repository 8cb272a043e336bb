import { expect, test } from 'vitest';
import { hitRateOf, rarerOf } from './hit-rate.ts';

test.each([
  [{ hits: 3, runs: 12 }, 'later'],
  [{ hits: 6, runs: 6 }, 'file'],
  [{ hits: 0, runs: 0 }, 'file'],
] as const)('after a night with %j, the rate of the %s counts', (measured, wanted) => {
  const rates = { file: { of: 'seed', hits: 6, runs: 7 }, later: { of: 'seed', ...measured } } as const;
  expect(rarerOf(rates.file, rates.later)).toBe(rates[wanted]);
});

test('other seeds show no repair of a run that was neither shrunk nor measured', () => {
  expect(hitRateOf({ bug: null } as never, undefined)).toMatchObject({ hits: 0, runs: 0 });
});
