import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import type { CounterOps } from '../../histories/vocabularies.ts';
import { historyOf, judges, type Line } from '../testing/contents.ts';
import { finalCount } from './counter.ts';

const add: Line = [0, 0, 'add', { delta: 2 }, {}];
const read = (ms: number, process: number, value: number): Line => [ms, process, 'read', {}, { value }];

judges('counter', finalCount, [
  ['a stale read before the final one', true, '', [add, read(10, 1, 0), read(20, 1, 2)]],
  ['one of two clients ends with a stale read', false, 'found 0', [add, read(10, 1, 0), read(20, 2, 2)]],
  ['the final read failed', 'unknown', 'No client ended', [add, read(10, 1, 0), [20, 1, 'read', {}, 'fail']]],
  ['a failed add is counted', false, 'sum to 2', [add, [5, 0, 'add', { delta: 1 }, 'fail'], read(10, 1, 3)]],
  ['an add that began after the read', false, 'sum to 2', [add, read(10, 1, 3), [20, 0, 'add', { delta: 1 }, 'info']]],
  ['a read above all adds', false, 'from 0 to 2', [add, read(10, 1, 90), read(20, 1, 2)]],
  ['a read between two sums', false, 'found 1', [add, read(10, 1, 1), read(20, 1, 2)]],
  ['a read of a later add', false, 'found 4', [add, read(10, 1, 4), [20, 0, 'add', { delta: 2 }, {}], read(30, 1, 4)]],
  ['no add', 'unknown', 'No add', [read(10, 1, 0)]],
]);

// With up to 6 adds of unknown outcome, all 64 subsets are listed.
test('a final read is valid exactly if some subset of the unknown adds explains it', async () => {
  const { signal } = new AbortController();
  const deltas = fc.array(fc.integer({ min: -9, max: 9 }), { maxLength: 6 });
  await fc.assert(
    fc.property(deltas, fc.integer({ min: -15, max: 15 }), async (open, found) => {
      const adds = open.map((delta, at): Line => [5, 2 + at, 'add', { delta }, 'info']);
      const history = historyOf([add, ...adds, read(10, 1, found)]) as Op<CounterOps>[];
      const sums = open.reduce((some, delta) => some.flatMap((sum) => [sum, sum + delta]), [2]);
      expect((await finalCount.check(history, signal)).valid).toBe(sums.includes(found));
    }),
    { numRuns: 1_000 },
  );
});
