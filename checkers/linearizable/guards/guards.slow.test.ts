/** A mistake in a user's model makes the verdict unknown, and a correct model that looks like one keeps its verdict. */
import { describe, expect, test } from 'vitest';
import type { Json } from '../../../harness/core/json.ts';
import { randomOf } from '../../../harness/core/random.ts';
import type { Operation } from '../../../histories/op.ts';
import { type AnyModel, modelFor } from '../../models/index.ts';
import { bruteForce, randomOperations } from '../../testing/linearizable/oracle.ts';
import { historyFrom, operationsFrom } from '../../testing/operations.ts';
import { SEARCHES } from '../check.ts';
import { checkLinearizable, linearizable } from '../index.ts';
import { workerPoolOf } from '../worker-pool.ts';

interface Parts<S> {
  init(): S;
  put(state: S, value: number): unknown;
  get(state: S): Json | undefined;
  key?(state: S): string;
  /** What `step` returns for a get. */
  result?(isLegal: boolean, state: S): unknown;
}

/** Without types, as in a JavaScript file. */
function modelOf<S>({ init, put, get, key = JSON.stringify, result = (ok, state) => (ok ? [state] : []) }: Parts<S>) {
  const step = (state: S, one: Operation): unknown =>
    one.f === 'put' ? put(state, Number(one.input)) : result(one.outcome !== 'ok' || one.output === get(state), state);
  const describe = ({ f }: Operation): string => f;
  return { name: 'mine', summary: '', fs: ['put', 'get'], init, step, key, describe } as AnyModel;
}

const box: Parts<{ value: number }> = {
  init: () => ({ value: 0 }),
  put: (_, value) => [{ value }],
  get: ({ value }) => value,
};
const list: Parts<number[]> = { init: () => [0], put: (all, value) => [[...all, value]], get: (all) => all.at(-1) };
const flag: Parts<boolean> = { init: () => false, put: (_, value) => [value === 1], get: Number };

const plain: Parts<Json> = { init: () => 0, put: (_, value) => [value], get: (value) => value };
const NONE: number[] = [];

class Hidden {
  readonly #value: number;
  constructor(value: number) {
    this.#value = value;
  }
  read(): number {
    return this.#value;
  }
}
const hidden: Parts<Hidden> = {
  init: () => new Hidden(0),
  put: (_, value) => [new Hidden(value)],
  get: (one) => one.read(),
};

/** Two puts overlap, so the get may find 1 or 2. */
const reading = (found: number) =>
  historyFrom([
    [0, 0, 'invoke', 'put', 1],
    [1, 1, 'invoke', 'put', 2],
    [2, 0, 'ok', 'put'],
    [3, 1, 'ok', 'put'],
    [4, 2, 'invoke', 'get'],
    [5, 2, 'ok', 'get', found],
  ]);

function historiesOf(model: AnyModel): readonly (readonly Operation[])[] {
  const random = randomOf(87);
  const draw = {
    input: () => ({ f: random.pick(['put', 'get']), input: random.int(3) }),
    outputs: (f: string) => (f === 'put' ? [null] : [0, 1, 2]),
  };
  const shape = { operations: 7, span: 12, longest: 4, open: 0.1, wrongOutputs: 0.4 };
  return Array.from({ length: 40 }, () => randomOperations(model, draw, random, shape));
}

const [PAIR, IN_PLACE, JOINS] = [
  'step returned [ok, state]',
  'step changed a state in place',
  'key joins different states',
];

describe.each([
  ['a pair', PAIR, modelOf({ ...box, put: (_, value) => [true, { value }], result: (ok, state) => [ok, state] })],
  ['a pair only for gets', PAIR, modelOf({ ...box, result: (ok, state) => [ok, state] })],
  [
    'a pair of booleans',
    PAIR,
    modelOf({ ...flag, put: (_, value) => [true, value === 1], result: (ok, state) => [ok, state] }),
  ],
  [
    'a pair with an array',
    PAIR,
    modelOf({ ...list, put: (_, value) => [true, [value]], result: (ok, state) => [ok, state] }),
  ],
  ['a reversed pair', 'step returned [state, ok]', modelOf({ ...box, result: (ok, state) => [state, ok] })],
  ['a bare object', 'step returned an object', modelOf({ ...box, put: (_, value) => ({ value }) })],
  ['a bare array', 'step returned a state without a list', modelOf({ ...list, put: (all, value) => [...all, value] })],
  ['an async step', 'step returned a promise', modelOf({ ...box, put: async (_, value) => [{ value }] })],
  ['an assignment', IN_PLACE, modelOf({ ...box, put: (state, value) => [Object.assign(state, { value })] })],
  [
    'a shallow copy',
    IN_PLACE,
    modelOf({
      init: () => ({ all: [0] }),
      put: ({ all }, value) => [{ all: all.fill(value) }],
      get: ({ all }) => all[0],
    }),
  ],
  ['String of an object', JOINS, modelOf({ ...box, key: String })],
  [
    'JSON of a Map',
    JOINS,
    modelOf({
      init: () => new Map([[0, 0]]),
      put: (map, value) => [new Map(map).set(0, value)],
      get: (map) => map.get(0),
    }),
  ],
  ['JSON of private fields', JOINS, modelOf(hidden)],
  ['a key with only the length', JOINS, modelOf({ ...list, key: ({ length }) => String(length) })],
])('%s', (_name, mistake, model) => {
  test.each(['auto', ...SEARCHES])('is named by the checker of a run, with %s', async (algorithm) => {
    const verdict = await linearizable(model, { algorithm }).check(reading(1), new AbortController().signal);
    expect(verdict).toMatchObject({
      valid: 'unknown',
      because: expect.stringContaining(`Model mine has a mistake: ${mistake}`),
    });
  });

  test('never gives the opposite verdict', async () => {
    const right = modelOf(box);
    for (const operations of historiesOf(right))
      expect((await checkLinearizable(operations, model)).valid, JSON.stringify(operations)).not.toBe(
        !bruteForce(operations, right),
      );
  });
});

test.each([
  ['booleans', modelOf(flag)],
  ['a coin', modelOf({ ...flag, put: () => [true, false] })],
  ['a flag whose write may be lost', modelOf({ ...flag, put: (state, value) => [value === 1, state] })],
  ['a holder or false', modelOf<number | false>({ init: () => false, put: (_, value) => [false, value], get: Number })],
  [
    'a flag that may stay unset',
    modelOf({ ...plain, init: () => null, put: (state, value) => [value === 1, state], get: Number }),
  ],
  [
    'one constant for all empty lists',
    modelOf({ ...list, init: () => NONE, result: (ok, all) => (ok ? [all] : NONE) }),
  ],
  ['arrays', modelOf(list)],
  [
    'arrays that begin with a boolean',
    modelOf({ init: () => [false, 0], put: (_, value) => [[true, value]], get: (pair) => pair[1] }),
  ],
  [
    'an array that becomes a number',
    modelOf<number[] | number>({ init: () => [], put: (_, value) => [value], get: Number }),
  ],
  ['arrays whose append may be lost', modelOf({ ...list, put: (all, value) => [all, [...all, value]] })],
  ['a key without what no step reads', modelOf({ ...list, key: (all) => String(all.at(-1)) })],
  ['private fields', modelOf({ ...hidden, key: (one) => String(one.read()) })],
])('a correct model with %s has the verdicts of brute force', async (_name, model) => {
  const histories = historiesOf(model);
  const verdicts = await Promise.all(
    histories.map(async (one) => (await checkLinearizable(one, model, { needsEvidence: false })).valid),
  );
  expect(verdicts).toEqual(histories.map((one) => bruteForce(one, model)));
  expect(new Set(verdicts).size).toBe(2);
});

test('false is a state of a model that is seen to refuse with an empty list', async () => {
  const model = modelOf({ ...plain, put: (_, value) => [false, value] });
  const histories = historiesOf(model).filter((all) => all.some(({ f, outcome }) => f === 'get' && outcome === 'ok'));
  const verdicts = await Promise.all(histories.map(async (one) => (await checkLinearizable(one, model)).valid));
  expect(verdicts).toEqual(histories.map((one) => bruteForce(one, model)));
  expect(new Set(verdicts).size).toBe(2);
});

type Call = readonly [f: string, input: Json, output?: Json];
const inSequence = (calls: readonly Call[]) =>
  operationsFrom(calls.map(([f, input, output = null], at) => [f, input, output, 2 * at, 2 * at + 1]));
const unknownFor = (mistake: string) => ({ valid: 'unknown', because: expect.stringContaining(mistake) });

test.each([
  ['refusals', modelOf({ ...plain, init: () => null, result: (ok, state) => (ok ? [state] : [false, null]) })],
  ['gets', modelOf({ ...plain, init: () => null, result: (ok, state) => [ok, state] })],
])('null does not hide a pair only for %s', async (_name, model) => {
  const operations = inSequence([
    ['get', null],
    ['put', 1],
    ['get', null, 3],
  ]);
  expect(await checkLinearizable(operations, model)).toMatchObject(unknownFor(PAIR));
});

test('a change that the key does not show refutes no legal history', async () => {
  const model = modelOf({
    init: () => new Map([[0, 0]]),
    put: (map, value) => [map.set(0, value)],
    get: (map) => map.get(0),
  });
  expect(await linearizable(model).check(reading(1), new AbortController().signal)).toMatchObject(
    unknownFor('two answers'),
  );
  const right = modelOf(box);
  for (const operations of historiesOf(right))
    expect((await checkLinearizable(operations, model)).valid).not.toBe(!bruteForce(operations, right));
});

test.each([300, 301])('a change after %i steps does not reach the next part through init', async (length) => {
  const shared = { value: 0 };
  const model = modelOf({
    ...box,
    init: () => shared,
    put: (state, value) => [Object.assign(state, value > 0 && { value })],
  });
  const operations = inSequence([...Array.from({ length }, (_, i): Call => ['put', -i]), ['put', 7], ['get', null, 7]]);
  expect(await checkLinearizable(operations, { ...model, partition: ({ f }) => f })).toMatchObject(
    unknownFor(IN_PLACE),
  );
});

test('operations whose fields have another order are not one class', async () => {
  const step = (state: unknown, { f, input }: Operation) =>
    f === 'put' || JSON.stringify(input) === state ? [JSON.stringify(input)] : [];
  const operations = inSequence([
    ['put', { a: 1, b: 1 }],
    ['put', { b: 1, a: 1 }],
    ['get', { a: 1, b: 1 }],
  ]);
  expect((await checkLinearizable(operations, { ...modelOf(plain), step })).valid).toBe(false);
});

test('the twins of a nondeterministic model do not multiply without end', async () => {
  let puts = 0;
  const put = (all: number[], value: number) => {
    if (++puts > 20_000) throw new Error('too many steps');
    return [all, [...all, value]];
  };
  const model = modelOf({ ...list, put, key: (all) => String(all.at(-1)) });
  const operations = inSequence([...Array.from({ length: 40 }, (_, i): Call => ['put', i % 5]), ['get', null, 9]]);
  expect((await checkLinearizable(operations, model)).valid).toBe(false);
});

test.each(['cas-register', 'cas-register:0'])('no thread searches %s in place of a changed copy of it', (name) => {
  const copy = { ...modelFor(name), key: () => '' };
  expect([modelFor(name), copy].map(workerPoolOf(2).accepts)).toEqual([true, false]);
});
