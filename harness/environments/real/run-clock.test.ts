import { expect, onTestFinished, test, vi } from 'vitest';
import { RealClock } from './run-clock.ts';

test.each([
  ['has passed', -1e12, 0],
  ['is too far away', 1e18, 2 ** 31 - 1],
])('a time that %s gives Node.js no delay about which it would warn', (_, timeNs, delayMs) => {
  const spy = vi.spyOn(globalThis, 'setTimeout');
  onTestFinished(() => spy.mockRestore());
  new RealClock().at(timeNs, expect.unreachable).cancel();
  expect(spy.mock.calls.map(([, ms]) => ms)).toEqual([delayMs]);
});
