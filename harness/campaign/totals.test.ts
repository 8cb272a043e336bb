import { expect, test } from 'vitest';
import { presentFailure } from '../plan/reproduction/old-shapes.ts';
import type { RunRecord } from './record.ts';
import { failuresIn, notReachedIn } from './totals.ts';

test.each([
  ['linearizable', ['read fits nowhere', 'cas fits nowhere', 'stale-read', 'not-linearizable'], [4]],
  ['linearizable', ['unwritten-value', 'not-linearizable', 'stale-read', 'stale-read'], [3, 1]],
  ['tokens', ['client got with token at s', 'Client got with token at s', 'token-went-back'], [3]],
  ['seats', ['Hamlet seat was sold twice', 'Faust seat was sold twice', 'violation'], [3]],
])('groups the failures of %s %j, also those that an old version recorded', (checker, shapes, causes) => {
  const run = { target: 'raft', bug: null, outcome: 'invalid', operations: 1, virtualMs: 1 };
  const records = shapes.map(
    (shape) => ({ ...run, cause: presentFailure({ checker, shape, because: 'It is wrong.' }, undefined) }) as RunRecord,
  );
  expect(failuresIn(records).map(({ times }) => times)).toEqual(causes);
});

test('a promise is tried if one run of its entry has checked it, whatever the words of the others', () => {
  const untried = { entry: 0, notReached: ['a', 'b', 'c'], untriedPromises: { majorityServes: 'a', risingTerms: 'b' } };
  const withHeld = (entry: number): Partial<RunRecord>[] => [
    untried,
    untried,
    { entry, held: ['promise majorityServes'] },
  ];
  expect([0, 1].map((entry) => notReachedIn(withHeld(entry) as RunRecord[]).join(''))).toEqual(['bc', 'abc']);
});
