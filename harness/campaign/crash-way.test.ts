import { expect, test } from 'vitest';
import { pointsWithin } from '../../nemesis/storage/crash-points.ts';
import { survives } from '../plan/survived-faults.ts';
import { fitsCluster } from './drawn-faults.ts';
import { DRAWS_VERSION, type Entry } from './entry.ts';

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

test('a single node gets compound only by name, or in an old journal', () => {
  const fits = (draws: Entry['draws']) => fitsCluster({ draws } as Entry, 'compound', 1);
  expect(fits({ version: DRAWS_VERSION, fixed: [] })).toBe(false);
  expect(fits({ version: DRAWS_VERSION, fixed: ['nemeses'] })).toBe(true);
  expect(fits({ version: 5, fixed: [] })).toBe(true);
});
