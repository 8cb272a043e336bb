import { expect, test } from 'vitest';
import { countedMs } from './thread-time.ts';

test.each([
  ['computes all the time', 500, false, 500],
  ['gets a tenth of a processor', 50, false, 50],
  ['gets no processor', 0, false, 0],
  ['sleeps', 0, true, 500],
  ['is measured together with other threads', 1500, true, 500],
])('of 500 ms in which a thread %s', (_name, processorMs, isSleeping, expected) => {
  expect(countedMs({ processorMs: 70, isSleeping }, { processorMs: 70 + processorMs, isSleeping }, 500)).toBe(expected);
});
