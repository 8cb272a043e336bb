import { expect, test } from 'vitest';
import { callOf, describedWorkloads } from './described.ts';

const queue = describedWorkloads.queue({ redelivers: true });

test('a ready workload is recognized under another name', () => {
  expect(callOf({ ...queue, name: 'orders' })).toEqual({ ready: 'queue', options: { redelivers: true } });
});

test.each([
  { kindOf: () => 'one' },
  { independent: { reads: ['dequeue'] } },
  { model: 'fifo-queue' },
  { checkers: () => [] },
])('with %o it is the own workload of its target', (change) => expect(callOf({ ...queue, ...change })).toBeUndefined());
