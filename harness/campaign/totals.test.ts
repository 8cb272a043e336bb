import { expect, test } from 'vitest';
import type { RunRecord } from './record.ts';
import { notReachedIn } from './totals.ts';

test('a promise is tried if one run of its entry has checked it, whatever the words of the others', () => {
  const untried = { entry: 0, notReached: ['a', 'b', 'c'], untriedPromises: { majorityServes: 'a', risingTerms: 'b' } };
  const withHeld = (entry: number): Partial<RunRecord>[] => [
    untried,
    untried,
    { entry, held: ['promise majorityServes'] },
  ];
  expect([0, 1].map((entry) => notReachedIn(withHeld(entry) as RunRecord[]).join(''))).toEqual(['bc', 'abc']);
});
