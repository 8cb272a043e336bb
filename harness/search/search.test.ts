/** Tests of delta debugging. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ddmin } from './search.ts';

const numbers = Array.from({ length: 40 }, (_, index) => index);

// With forty items and up to six needed ones, halving cannot succeed by luck.
test('finds exactly the needed items', async () => {
  const needs = fc.uniqueArray(fc.integer({ min: 0, max: 39 }), { maxLength: 6 });
  await fc.assert(
    fc.property(needs, async (needed) => {
      let calls = 0;
      const left = await ddmin(numbers, async (rest) => {
        calls++;
        return needed.every((one) => rest.includes(one));
      });
      expect(left).toEqual(needed.toSorted((a, b) => a - b));
      // Each needed item costs one search by halves, and single items are tried until no more can be removed.
      expect(calls).toBeLessThan(200);
    }),
    { numRuns: 50 },
  );
});

test('keeps one of two sufficient combinations', async () => {
  // Either both of 3 and 17, or 30 alone.
  const holds = async (rest: readonly number[]) => (rest.includes(3) && rest.includes(17)) || rest.includes(30);
  const left = await ddmin(numbers, holds);
  expect([[3, 17], [30]]).toContainEqual(left);
});

test('tries single items again after another one was removed', async () => {
  const holds = async (rest: readonly number[]) =>
    rest.includes(0) && rest.includes(2) && (!rest.includes(1) || rest.includes(4));
  expect(await ddmin([0, 1, 2, 3, 4], holds)).toEqual([0, 2]);
});

test.each([
  [[], []],
  [[7], [7]],
])('minimizes %j to %j', async (items, left) => {
  expect(await ddmin(items, async (rest) => rest.length > 0)).toEqual(left);
});

test('keeps everything if every item is needed', async () => {
  expect(await ddmin(numbers, async (rest) => rest.length === numbers.length)).toEqual(numbers);
});

test('tries nothing more when the search is over', async () => {
  let calls = 0;
  const holds = async () => {
    calls++;
    return false;
  };
  expect(await ddmin(numbers, holds, () => calls === 5)).toEqual(numbers);
  expect(calls).toBe(5);
});
