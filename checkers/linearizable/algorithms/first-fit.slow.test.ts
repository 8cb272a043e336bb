/** Tests that the orders of first fit are legal, how many legal histories it decides, and each of its rules. */
import { describe, expect, test } from 'vitest';
import { randomOf } from '../../../harness/core/random.ts';
import { SEED } from '../../../harness/testing/seed.ts';
import type { Operation, Vocabulary } from '../../../histories/op.ts';
import type { KvOps } from '../../../histories/vocabularies.ts';
import { kv } from '../../models/kv.ts';
import type { Model } from '../../models/model.ts';
import { casRegister, type ReadWriteOps, register } from '../../models/registers.ts';
import { randomHistory } from '../../testing/linearizable/algorithms/agreement.ts';
import { operationsFromLines, type Written } from '../../testing/linearizable/algorithms/written.ts';
import { drawKv, drawReadWrite, drawRegister } from '../../testing/linearizable/draws.ts';
import { bruteForce, type Draw } from '../../testing/linearizable/oracle.ts';
import { freshArrays } from '../arrays.ts';
import { replay } from '../replay.ts';
import { Arrangement, type FirstFitOptions, firstFit } from './first-fit.ts';

const CASES = 2_000;

describe.each([
  ['register', 0, 0.9],
  ['register', 1, 0.97],
  ['cas-register', 0, 0.9],
  ['cas-register', 1, 0.95],
  ['kv', 0, 0.9],
  ['kv', 1, 0.95],
] as const)('%s, %d backtracks by operation', (name, backtracks, share) => {
  test(`decides ${100 * share} % of the legal histories, and all its orders are legal`, () => {
    const { legal, found } =
      name === 'register'
        ? counted(register, drawReadWrite, { backtracks })
        : name === 'kv'
          ? counted(kv, drawKv, { backtracks })
          : counted(casRegister, drawRegister, { backtracks });
    expect(legal).toBeGreaterThan(CASES / 5);
    expect(legal).toBeLessThan((CASES * 4) / 5);
    expect(found / legal).toBeGreaterThan(share);
  });
});

function counted<V extends Vocabulary, S>(model: Model<V, S>, draw: Draw<V>, options: FirstFitOptions) {
  const random = randomOf(SEED + 70).fork(model.name);
  const algorithm = firstFit(model, options);
  let legal = 0;
  let found = 0;
  for (let i = 0; i < CASES; i++) {
    const all = randomHistory(model, draw, random, [0, 0, 0.15, 0.3]);
    const operations = model.partition
      ? all.filter((one) => model.partition?.(one) === model.partition?.(all[0] as Operation<V>))
      : all;
    const isLegal = bruteForce(operations, model);
    const decision = algorithm.decide(operations);
    if (isLegal) legal++;
    expect(decision.decision).not.toBe('illegal');
    if (decision.decision !== 'legal') continue;
    found++;
    expect(isLegal).toBe(true);
    replay(operations, decision.order, model);
  }
  return { legal, found };
}

const get = (value: string): readonly ['get', object, object] => ['get', { key: 'x' }, { value }];
const put = (value: string): readonly ['put', object, object] => ['put', { key: 'x', value }, {}];
const append = (value: string): readonly ['append', object, object] => ['append', { key: 'x', value }, {}];

const maps: readonly (readonly [
  what: string,
  order: readonly number[],
  backtracks: number,
  history: readonly Written[],
])[] = [
  [
    'an observation is placed as soon as it is legal',
    [0, 1],
    0,
    [
      [0, 9, ...get('')],
      [1, 2, ...put('a')],
    ],
  ],
  [
    'open appends that a get must see are placed before it',
    [1, 0, 2],
    0,
    [
      [0, 9, ...append('b')],
      [1, 9, ...append('a')],
      [2, 3, ...get('ab')],
    ],
  ],
  [
    'an append is placed after the one that comes first in the next get',
    [1, 0, 2],
    0,
    [
      [0, 2, ...append('b')],
      [1, 9, ...append('a')],
      [3, 4, ...get('ab')],
    ],
  ],
  [
    'a put that nobody saw is hidden before the next put',
    [0, 1, 2],
    0,
    [
      [0, 4, ...put('a')],
      [1, 2, ...put('b')],
      [5, 6, ...get('b')],
    ],
  ],
  [
    'an append that nobody saw is hidden before the next put',
    [0, 1, 2, 3],
    0,
    [
      [0, 1, ...put('a')],
      [2, 6, ...append('x')],
      [3, 4, ...put('b')],
      [7, 8, ...get('b')],
    ],
  ],
  [
    'a put that the next get sees is not hidden',
    [1, 0, 2],
    0,
    [
      [0, 4, ...put('a')],
      [1, 2, ...put('b')],
      [5, 6, ...get('a')],
    ],
  ],
  [
    'the search backtracks if a put should have come first',
    [1, 0, 2],
    1,
    [
      [0, 2, ...append('b')],
      [1, 4, ...put('a')],
      [5, 6, ...get('ab')],
    ],
  ],
];

test.each(maps)('%s', (_, order, backtracks, history) => {
  const operations = operationsFromLines<KvOps>(...history);
  const decision = firstFit(kv, { backtracks }).decide(operations);
  expect(decision.decision === 'legal' ? [...decision.order] : decision).toEqual(order);
  if (backtracks > 0) expect(firstFit(kv, { backtracks: 0 }).decide(operations).decision).toBe('undecided');
});

test('histories above the length limit stay undecided', () => {
  const operations = operationsFromLines<KvOps>([0, 1, ...put('a')], [2, 3, ...get('a')]);
  expect(firstFit(kv, { backtracks: 1, mostOperations: 2 }).decide(operations).decision).toBe('legal');
  expect(firstFit(kv, { backtracks: 1, mostOperations: 1 }).decide(operations)).toMatchObject({
    decision: 'undecided',
    because: 'The history is too long.',
  });
});

test('the search stops at its step limit', () => {
  // Every write can be placed at any time, and no order lets the last two reads see the first two writes in this order.
  const writes = Array.from({ length: 40 }, (_, i): Written => [i, 100 + i, 'write', { value: i }, {}]);
  const operations = operationsFromLines<ReadWriteOps>(
    ...writes,
    [200, 201, 'read', {}, { value: 0 }],
    [202, 203, 'read', {}, { value: 1 }],
  );
  let steps = 0;
  const counting: typeof register = {
    ...register,
    step(state, operation) {
      steps++;
      return register.step(state, operation);
    },
  };
  expect(firstFit(counting, { backtracks: 1_000 }).decide(operations).decision).toBe('undecided');
  expect(steps).toBeLessThan(70 * operations.length);
});

const COUNT = 12;

/** A simple implementation of Arrangement: hidden operations are directly before the one that hides them. */
interface Simple {
  readonly open: readonly number[];
  readonly order: readonly number[];
  readonly called: number;
}

test('an arrangement agrees with a simple implementation after any steps and undos', () => {
  const random = randomOf(SEED + 3);
  for (let round = 0; round < 300; round++) {
    const arrangement = new Arrangement(COUNT, freshArrays);
    let simple: Simple = { open: [], order: [], called: 0 };
    const marks: { readonly mark: number; readonly simple: Simple }[] = [];
    for (let step = 0; step < 60; step++) {
      const position = simple.open[random.int(Math.max(1, simple.open.length))];
      const under = simple.order.at(-1);
      const what = random.int(6);
      if (what === 0) marks.push({ mark: arrangement.mark(), simple });
      else if (what === 1 && marks.length > 0) {
        const back = marks.splice(random.int(marks.length))[0];
        arrangement.undo(back?.mark ?? 0);
        simple = back?.simple ?? simple;
      } else if (what === 2 && simple.called < COUNT) {
        const isPlacedAtOnce = random.chance(0.3);
        if (isPlacedAtOnce) arrangement.callAndPlace(simple.called);
        else arrangement.call(simple.called);
        const { open, order, called } = simple;
        simple = isPlacedAtOnce
          ? { open, order: [...order, called], called: called + 1 }
          : { open: [...open, called], order, called: called + 1 };
      } else if (what >= 3 && position !== undefined) {
        const open = simple.open.filter((one) => one !== position);
        if (what === 3 && under !== undefined) {
          arrangement.hide(position, under);
          simple = { ...simple, open, order: [...simple.order.slice(0, -1), position, under] };
        } else {
          arrangement.place(position);
          simple = { ...simple, open, order: [...simple.order, position] };
        }
      }
      expect([...arrangement.order()]).toEqual(simple.order);
      expect(openOf(arrangement)).toEqual(simple.open);
      const all = Array.from({ length: COUNT }, (_, i) => i);
      expect(all.filter((i) => arrangement.isPlaced(i) !== simple.order.includes(i))).toEqual([]);
    }
  }
});

function openOf(arrangement: Arrangement): number[] {
  const open: number[] = [];
  for (let i = arrangement.first; i !== arrangement.end; i = arrangement.after(i)) open.push(i);
  return open;
}
