import { expect, test } from 'vitest';
import { pointsWithin } from '../../../nemesis/storage/crash-points.ts';
import { survives } from '../../plan/survived-faults.ts';
import type { Entry } from '../entry.ts';
import { fitsCluster } from './allowed.ts';

test.for([
  [{}, 'crash:points'],
  [{ faults: ['kill', 'disk'] }, 'crash:points'],
  [{ faults: ['disk'] }, 'crash:points+power+torn+last-write+lose-names'],
  [{ faults: ['kill', 'disk:lose-unsynced'] }, 'crash:points+power+kill'],
  [{ faults: ['kill', 'pause', 'disk:lose-unsynced', 'disk:torn-write'] }, 'crash:points+power+torn+last-write+kill'],
  [{ fatal: ['disk'] }, 'crash:points+kill'],
  [{ fatal: ['disk', 'kill'] }, undefined],
] as const)('the variant %j gets %s', ([variant, nemesis]) => {
  expect(pointsWithin((name) => survives(variant, name), true)).toBe(nemesis);
});

test('a single node gets compound only by name', () => {
  const fits = (...fixed: readonly string[]) => fitsCluster({ draws: { version: 1, fixed } } as Entry, 'compound', 1);
  expect([fits(), fits('nemeses')]).toEqual([false, true]);
});
