import { expect, test } from 'vitest';
import { randomOf } from '../core/random.ts';
import { simulate } from '../generators/simulate.ts';
import { reentrantLock } from './mutex.ts';

test.each([
  [0, 'info', ['acquire info', 'acquire ok', 'release ok']],
  [1, 'info', ['acquire ok', 'release info', 'acquire ok', 'release ok']],
  [1, 'fail', ['acquire ok', 'release fail', 'release ok']],
] as const)('after the faults, only an unknown outcome makes a client take another lock: %d %s', (at, end, wanted) => {
  const generator = reentrantLock.finalGenerator({ keyCount: 1, nodes: 3, opsPerKey: 10, settings: {} });
  let calls = 0;
  const events = simulate({
    generator,
    concurrency: 1,
    random: randomOf(1),
    complete: () => ({ latencyNs: 1, type: calls++ === at ? end : 'ok', output: {} }),
    maxOps: 10,
  });
  const ends = events.filter(({ type }) => type !== 'invoke').map(({ op, type }) => `${op.f} ${type}`);
  expect(ends).toEqual(wanted);
});
