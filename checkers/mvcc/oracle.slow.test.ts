/** Compares `revisions` and `watch` with brute force. `npm run fuzz revisions` runs the same for longer. */
import { expect, test } from 'vitest';
import { compare } from '../testing/mvcc/fuzz/compare.ts';

/** Seeds that once showed a difference. */
const REGRESSIONS = [9_228, 18_574, 27_804, 32_582, 206_752];

test('the checkers agree with brute force', async () => {
  const counts = { valid: 0, 'wrong answer': 0, 'wrong watch': 0 };
  for (const seed of [...REGRESSIONS, ...Array.from({ length: 2_500 }, (_, index) => index + 1)]) {
    const { truth, differences } = await compare(seed);
    expect(differences).toEqual([]);
    counts[truth]++;
  }
  // Agreement says little unless each verdict is common.
  expect(Math.min(...Object.values(counts))).toBeGreaterThan(100);
}, 120_000);
