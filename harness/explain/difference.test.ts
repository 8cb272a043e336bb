import { expect, test } from 'vitest';
import type { OpenedRun } from '../../histories/index.ts';
import { differenceText } from '../report/difference.ts';
import { canvas } from '../testing/report.ts';
import { differenceOf } from './difference.ts';

/** Each client begins a read of its key at its time. */
const runOf = (times: readonly number[], lastKey: number) =>
  ({
    messages: () => undefined,
    states: () => undefined,
    history: () => ({
      history: times.map((time, process) => ({
        time,
        process,
        type: 'invoke',
        f: 'read',
        value: process === times.length - 1 ? lastKey : 0,
      })),
    }),
  }) as unknown as OpenedRun;

test.each([
  ['the last three common events', [1, 2, 3, 4, 5, 6, 6], 3, false],
  ['all common events of its instant, and says that they are sorted', [1, 6, 6, 6, 6, 6, 6], 5, true],
])('a difference shows %s', (_, times, shown, hasNote) => {
  const difference = differenceOf(runOf(times, 1), runOf(times, 2));
  expect(difference?.before).toHaveLength(shown);
  expect(differenceText(difference, canvas(200)).includes('sorted by kind')).toBe(hasNote);
});
