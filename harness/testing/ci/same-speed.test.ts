/** What the comparison of speed counts as a loss. The times are given, and nothing is measured. */
import { expect, test } from 'vitest';

const { problemOf } = await import(new URL('../../../scripts/same-speed-commands.mjs', import.meta.url).href);
const before = { seconds: 10, operations: 100, faults: 100, plans: 'a' };

test.each([
  [{ seconds: 11, faults: 110 }, undefined],
  [{ seconds: 12 }, 'SLOWER'],
  [{ seconds: 7, operations: 50 }, 'NOT COMPARABLE: the runs did less work'],
  [{ seconds: 7, faults: 50 }, 'NOT COMPARABLE: the runs did less work'],
  [{ seconds: 7, faults: 80 }, undefined],
  [{ plans: 'b' }, 'NOT COMPARABLE: the same journal gave other plans'],
])('%j gives %s', (change, problem) => expect(problemOf(before, { ...before, ...change })).toBe(problem));
