/** The error of a monotonic clock under changes of its rate. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeSlope, encodeSlope, errorAt, nextSlope, SLOPE_BYTES } from './monotonic-slope.ts';

const CORRECT = decodeSlope(Buffer.alloc(SLOPE_BYTES));
const SECOND = 1_000_000_000n;

test.each([250_000, -250_000])('a drift of %i ppm is undone as fast as it grew', (ppm) => {
  const drifting = nextSlope(CORRECT, ppm, 100n * SECOND);
  const healed = nextSlope(nextSlope(drifting, 0, 104n * SECOND), 0, 105n * SECOND);
  const errors = [104n, 106n, 108n, 500n].map((at) => Number(errorAt(healed, at * SECOND) * BigInt(Math.sign(ppm))));
  expect(errors).toEqual([1e9, 0.5e9, 0, 0]);
});

test('no change of the rate makes the clock jump or go backward, and the error ends after the last one', async () => {
  const ppm = fc.oneof(fc.constant(0), fc.integer({ min: -999_999, max: 3_000_000 }));
  await fc.assert(
    fc.property(fc.array(fc.tuple(ppm, fc.bigInt(1n, 100n * SECOND))), (changes) => {
      let [slope, nowNs] = [CORRECT, 10n ** 15n];
      for (const [rate, lastsNs] of changes) {
        const before = errorAt(slope, nowNs);
        slope = decodeSlope(encodeSlope(nextSlope(slope, rate, nowNs)));
        expect(errorAt(slope, nowNs)).toBe(before);
        nowNs += lastsNs;
        expect(errorAt(slope, nowNs) - before).toBeGreaterThanOrEqual(-lastsNs);
      }
      expect(Math.abs(Number(errorAt(nextSlope(slope, 0, nowNs), 2n ** 63n)))).toBeLessThan(10);
    }),
  );
});
