import { expect, test } from 'vitest';
import { randomOf } from '../core/random.ts';
import { simulate } from '../generators/simulate.ts';
import { reentrantLock } from './mutex.ts';

test('a client whose acquire after the faults had no answer acquires another lock', () => {
  const generator = reentrantLock.finalGenerator({ keyCount: 1, nodes: 3, opsPerKey: 10, settings: {} });
  let calls = 0;
  const events = simulate({
    generator,
    concurrency: 1,
    random: randomOf(1),
    complete: () => ({ latencyNs: 1, type: calls++ === 0 ? 'info' : 'ok', output: {} }),
    maxOps: 10,
  });
  const ends = events.filter(({ type }) => type !== 'invoke').map(({ op, type }) => `${op.f} ${type}`);
  expect(ends).toEqual(['acquire info', 'acquire ok', 'release ok']);
});
