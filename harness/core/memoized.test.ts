import { expect, test, vi } from 'vitest';
import { interned, memoized } from './memoized.ts';

test('a result is computed once, until many other keys have come', () => {
  const compute = vi.fn((key: number) => 2 * key);
  const doubled = memoized(compute);
  expect([0, 1, 0].map(doubled)).toEqual([0, 2, 0]);
  expect(compute).toHaveBeenCalledTimes(2);
  for (let key = 2; key <= 1_000; key++) doubled(key);
  doubled(0);
  expect(compute).toHaveBeenLastCalledWith(0);
});

test.each(['n1', '', '7', '__proto__'])('the text "%s" stays the same', (text) => {
  expect(interned(text)).toBe(text);
});
