/** Compares the short way through transactions on registers with the search, on histories that need many choices. */
import { expect, test } from 'vitest';
import { isStrictOrder } from '../../checkers/isolation/order/schedule.ts';
import { transactionsOf } from '../../checkers/isolation/transactions.ts';
import { compareWays } from '../../checkers/testing/isolation/fuzz/compare.ts';
import { historyOf, type Txn } from '../../checkers/testing/isolation/history.ts';
import { randomOf } from '../../harness/core/random.ts';
import type { Op } from '../../histories/op.ts';
import { loadHistory } from './loads.ts';

const HISTORIES = 150;

test('the schedule finds an order if and only if the search does', () => {
  let scheduled = 0;
  for (let seed = 0; seed < HISTORIES; seed++) {
    const random = randomOf(seed);
    const load = {
      clients: random.pick([4, 20, 60]),
      keys: random.pick([2, 5, 12]),
      steps: random.pick([2, 4, 6]),
      reads: 0.5,
      updates: random.pick([0, 0.5]),
      unknown: random.pick([0, 0.1]),
    };
    const events = loadHistory({ kind: 'load', load, size: 100, seed });
    // A return that comes earlier may make the history illegal. With a coarse clock, only sessions order some events.
    const [tick, haste] = [random.pick([1, 1, 4]), random.pick([0, 0.03])];
    const calls = new Map<Op['process'], number>();
    const history = events
      .map((op) => {
        if (op.type === 'invoke') calls.set(op.process, op.time);
        const time = random.chance(haste) ? (calls.get(op.process) ?? 0) : op.time;
        return { ...op, time: Math.floor(time / tick) };
      })
      .sort((a, b) => a.time - b.time);
    const { isScheduled, ...rest } = compareWays(history);
    expect([seed, rest]).toEqual([seed, {}]);
    if (isScheduled) scheduled++;
  }
  expect(scheduled).toBeGreaterThan(HISTORIES / 2);
  expect(scheduled).toBeLessThan(HISTORIES - 10);
});

test.each([
  ['a legal order', [0, 1, 3], true],
  ['an unknown outcome that took effect', [0, 1, 3, 4], true],
  ['a wrong read', [1, 0, 3], false],
  ['a failed transaction', [0, 1, 2, 3], false],
  ['a missing transaction', [0, 1], false],
  ['a transaction twice', [0, 0, 1, 3], false],
  ['a transaction after its return', [0, 3, 1], false],
])('the replay of a schedule judges %s', (_name, order, isLegal) => {
  const write = (process: number, key: string, type = 'ok'): Txn => [process, [['w', key, process]], type];
  const history = historyOf(
    [write(1, 'x'), [2, [['r', 'x', 1]]]],
    [write(3, 'y', 'fail'), write(4, 'y'), write(5, 'y', 'info')],
  );
  expect(isStrictOrder(transactionsOf(history), Int32Array.from(order))).toBe(isLegal);
});

test('the replay of a schedule keeps the order of a session whose times are equal', () => {
  const events = historyOf([[1, [['w', 'x', 1]]]], [[1, [['w', 'x', 2]]]]);
  const txns = transactionsOf(events.map((op, at) => ({ ...op, time: (at + 1) >> 1 })));
  expect([Int32Array.of(0, 1), Int32Array.of(1, 0)].map((order) => isStrictOrder(txns, order))).toEqual([true, false]);
});
