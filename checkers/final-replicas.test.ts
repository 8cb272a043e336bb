import { expect, test } from 'vitest';
import { convergence } from './replication.ts';

test('a write at the instant at which the final read returns does not hide replicas that differ', async () => {
  const version = { value: 1, stamp: [1, 'n1'] };
  const states = [
    { node: 'n1', found: [version], context: {} },
    { node: 'n2', found: [], context: {} },
  ];
  const history = [
    [1, 0, 'invoke', 'put', { key: 0, value: 1 }],
    [2, 0, 'ok', 'put', { key: 0, ...version }],
    [3, 'nemesis', 'info', 'heal-all', { phase: 'done' }],
    [20, 0, 'invoke', 'replicas', { key: 0 }],
    [21, 0, 'ok', 'replicas', { key: 0, states }],
    [21, 1, 'invoke', 'put', { key: 0, value: 2 }],
    [22, 1, 'ok', 'put', { key: 0, value: 2, stamp: [2, 'n1'] }],
  ].map(([seconds, process, type, f, value], index) => ({
    index,
    time: Number(seconds) * 1e9,
    process,
    type,
    f,
    value,
  }));
  expect((await convergence.check(history as never, {} as never)).valid).toBe(false);
});
