/** What an own model needs for a pass, and what its guards may cost. Costs are counted, and the clock is a fake. */
import { afterEach, expect, test, vi } from 'vitest';
import type { Json } from '../../../harness/core/json.ts';
import type { Operation } from '../../../histories/op.ts';
import { check } from '../../index.ts';
import type { AnyModel } from '../../models/index.ts';
import { historyFrom, operationsFrom } from '../../testing/operations.ts';
import { checkLinearizable, linearizable } from '../index.ts';

afterEach(() => vi.restoreAllMocks());

type Call = readonly [f: string, input: Json, output?: Json];
const inRounds = (calls: readonly Call[], width = 1) =>
  operationsFrom(
    calls.map(([f, input, output = null], at) => [
      f,
      input,
      output,
      2 * Math.floor(at / width),
      2 * Math.floor(at / width) + 1,
    ]),
  );
const puts = (length: number): Call[] => Array.from({ length }, (_, at) => ['put', at + 1]);

function modelOf<S>(
  initial: S,
  put: (state: S, one: Operation) => S[],
  fits: (state: S, output: Json, input: Json) => boolean,
): AnyModel {
  const step = (state: S, one: Operation) =>
    one.f === 'put' ? put(state, one) : one.outcome !== 'ok' || fits(state, one.output, one.input) ? [state] : [];
  const key = (state: S) => JSON.stringify(state instanceof Set ? [...state].sort() : state);
  return { name: 'mine', summary: '', fs: ['put', 'get'], init: () => initial, step, key, describe: ({ f }) => f };
}

const cell = (initial: Json, fits = (state: Json, output: Json, _input: Json) => state === output) =>
  modelOf(initial, (_, { input }) => [input], fits);
const setWith = (fits: (all: Set<Json>, output: Json, input: Json) => boolean) =>
  modelOf(new Set<Json>(), (all, { input }) => [new Set(all).add(input)], fits);
const counted = setWith((all, size) => all.size === size);

test.each<[string, AnyModel, readonly Call[]]>([
  ['one read of null', cell(null), [['get', null]]],
  ['one read of an empty list', cell([], (state, output) => String(state) === String(output)), [['get', null, []]]],
  [
    'one 404 among lenient statuses',
    setWith((all, status, key) => status !== 404 || !all.has(key)),
    [['get', 'a', 404]],
  ],
  [
    'one answer without its field',
    cell(null, (state, output) => (Object(output).value ?? null) === state),
    [['get', null, {}]],
  ],
  [
    'one condition on a key that the state lacks',
    modelOf({}, (all, { input }) => (Object(input).unless in all ? [] : [{ ...all, y: 1 }]), Boolean),
    [['put', { unless: 'x' }]],
  ],
  [
    'one read whose input says that it is no write',
    modelOf<number>(0, (sum, one) => (one.input ? [sum + 1] : Object(one).output === sum > 1e9 ? [sum] : []), Boolean),
    [['put', 0, false]],
  ],
  ['one echo', cell(0, (_, output, input) => output === input), [['get', 'a', 'a']]],
  ['one grant of three', modelOf<number>(0, (held) => (held < 3 ? [held + 1] : []), Boolean), puts(1)],
  [
    'one grant of a set of five',
    modelOf(new Set<Json>(), (all, { input }) => (all.size < 5 ? [new Set(all).add(input)] : []), Boolean),
    puts(1),
  ],
  ['one read after many writes', cell(0), [...puts(300), ['get', null, 300]]],
  ['one read in the last part', { ...cell(0), partition: ({ input }) => String(input) }, [...puts(300), ['get', 0, 0]]],
])('%s is evidence', async (_name, model, calls) => {
  expect(await check(inRounds(calls), model)).toMatchObject({ valid: true });
});

test.each<[string, AnyModel, readonly Call[]]>([
  ['writes', cell(0), puts(300)],
  ['validated writes', modelOf<number>(0, (_, { input }) => (input === 1 ? [1] : []), Boolean), [['put', 1, 1]]],
  [
    'writes with a status',
    modelOf<Json>(0, (_, one) => (Object(one).output === 'OK' ? [one.input] : []), Boolean),
    [['put', 1, 'OK']],
  ],
  [
    'writes with a status that change nothing',
    modelOf<Json>(0, (_, one) => (Object(one).output === 'OK' ? [one.input] : []), Boolean),
    [['put', 0, 'OK']],
  ],
  [
    'additions of 0 with a status',
    modelOf<number>(0, (sum, one) => (Object(one).output === 'OK' ? [sum + Number(one.input)] : []), Boolean),
    [['put', 0, 'OK']],
  ],
  ['reads of nothing that are not compared', cell(0, () => true), [...puts(1), ['get', null]]],
])('%s are no evidence', async (_name, model, calls) => {
  expect(await check(inRounds(calls), model)).toMatchObject({ valid: 'unknown', nothingToJudge: true });
});

type Step = (state: { n: number }, input: Json, output: Json) => { n: number }[];

/** It checks each `save`, which is a conditional write. `other` is the function under test. */
const versioned = (other: Step): AnyModel => ({
  ...cell({ n: 0 }),
  fs: ['save', 'other'],
  step: (state: { n: number }, one: Operation) => {
    if (one.f === 'other') return other(state, one.input, Object(one).output);
    return Object(one).output === 'OK' && one.input === state.n ? [{ n: state.n + 1 }] : [];
  },
});
const saves = (length: number): Call[] => Array.from({ length }, (_, at) => ['save', at, 'OK']);

test.each<[string, Step, Json]>([
  ['is ignored', (state) => [state], 7],
  ['is ignored, and copies the state', (state) => [{ ...state }], 7],
  ['is false', (state) => [state], false],
  ['is an empty list', (state) => [state], []],
])('a read whose answer %s is undecided, however well the writes are checked', async (_name, other, output) => {
  const result = await check(inRounds([...saves(300), ['other', null, output]]), versioned(other));
  expect(result).toMatchObject({ valid: 'unknown', because: expect.stringContaining('check the answers of other:') });
  expect(result).not.toHaveProperty('nothingToJudge');
});

test('a read whose status is checked and whose value is ignored is undecided', async () => {
  const model = versioned((state, _, output) => (Object(output).status === 200 ? [state] : []));
  const reads = [2, 0].map((n): Call => ['other', null, { status: 200, n }]);
  expect(await check(inRounds([...saves(2), ...reads]), model)).toMatchObject({ valid: 'unknown' });
});

test.each<[string, Step, Json]>([
  ['a read that is compared', (state, _, output) => (output === state.n ? [{ ...state }] : []), 2],
  ['a read that may be stale', (state, _, output) => (Number(output) <= state.n ? [state] : []), 0],
  ['a flush without an answer', (state) => [state], null],
  ['a flush whose answer has no value', (state) => [state], { value: null }],
  ['a flush with the status of the writes', (state, _, output) => (output === 'OK' ? [state] : []), 'OK'],
  ['a write whose status is ignored', () => [{ n: 9 }], 'done'],
  ['a write that happened to change nothing', () => [{ n: 2 }], 'done'],
  ['an attempt that may always fail', (state, _, output) => [output ? { n: 9 } : state], false],
])('%s needs no other evidence', async (_name, other, output) => {
  expect(await check(inRounds([...saves(2), ['other', null, output]]), versioned(other))).toMatchObject({
    valid: true,
  });
});

test('another run of a campaign can make up for one without evidence', async () => {
  const history = historyFrom([
    [0, 0, 'invoke', 'put', 1],
    [1, 0, 'ok', 'put'],
  ]);
  const verdict = await linearizable(cell(0)).check(history, new AbortController().signal);
  expect(verdict).toMatchObject({ valid: 'unknown', nothingToJudge: true });
});

test('a field that no operation has is a mistake, and one that no input has is optional', async () => {
  const operations = inRounds([
    ['put', {}],
    ['get', null, 1],
  ]);
  const adding = (by: (one: Operation) => number | undefined) =>
    modelOf<number>(0, (sum, one) => [sum + (by(one) ?? 1)], Object.is);
  expect(
    await check(
      operations,
      adding((one) => Object(one.input).end),
    ),
  ).toMatchObject({ valid: true });
  expect(
    await check(
      operations,
      adding((one) => Object(one).who),
    ),
  ).toMatchObject({ because: expect.stringContaining('reads operation.who') });
});

test('a field with a fallback in the operation is no mistake', async () => {
  const model = modelOf<Json>(0, (_, one) => [Object(one).value ?? one.input], Object.is);
  expect(await check(inRounds([...puts(2), ['get', null, 1]]), model)).toMatchObject({ valid: false });
});

test('a queue whose key is sorted is not blamed for a legal history', async () => {
  const step = (queue: Json[], one: Operation) =>
    one.f === 'put' ? [[...queue, one.input]] : queue[0] === Object(one).output ? [queue.slice(1)] : [];
  const model: AnyModel = { ...cell([]), step, key: (queue: Json[]) => String(queue.toSorted()) };
  const values = Array.from({ length: 24 }, (_, at) => at);
  const startOf = (value: number) => 2 * (value < 8 ? value : value & ~1);
  const operations = operationsFrom([
    ...values.map((value) => ['put', value, null, startOf(value), startOf(value) + 1] as const),
    ...values.map((at) => ['get', null, at < 8 ? at : at ^ 1, 100 + 2 * at, 101 + 2 * at] as const),
  ]);
  expect(await check(operations, model)).toMatchObject({ valid: 'unknown' });
});

test('a log whose key is sorted is not blamed for a legal history with one read', async () => {
  const log = modelOf<Json[]>(
    [],
    (all, { input }) => [[...all, input]],
    (all, read) => String(all) === String(read),
  );
  const operations = inRounds([...puts(16), ['get', null, puts(16).map((_, at) => (at ^ 1) + 1)]], 2);
  const model: AnyModel = { ...log, key: (all: Json[]) => String(all.toSorted()) };
  expect(await check(operations, model)).toMatchObject({ because: expect.stringContaining('key joins') });
});

const ofClients = (...inputs: Json[]) =>
  inRounds(inputs.map((input) => ['put', input])).map((one, process) => ({ ...one, process }));

test.each<[string, (one: Operation) => unknown, boolean | string]>([
  ['with a constant default', ({ input }) => Object(input).client ?? 0, 'unknown'],
  ['from a copy', ({ input }) => ({ ...Object(input) }).client, 'unknown'],
  ['with a fallback', ({ input, process }) => Object(input).client ?? process, false],
  ['from a copy with a fallback', ({ input, process }) => ({ ...Object(input) }).client ?? process, false],
])('two holders do not pass a lock that reads the withheld client %s', async (_name, who, valid) => {
  const lock = modelOf<unknown>(
    'free',
    (by, one) => (by === 'free' || by === `${who(one)}` ? [`${who(one)}`] : []),
    Boolean,
  );
  const model: AnyModel = { ...lock, operationClass: (one) => `${who(one)}` };
  expect(await checkLinearizable(ofClients({}, {}), model, { withheld: ['client'] })).toMatchObject({ valid });
});

test.each<[Json, (input: { key: string; client: string }) => string, string]>([
  [{}, ({ key }) => String(key), 'Nothing was observed'],
  [{ key: null }, ({ key }) => key, 'partition returned nothing'],
  [{ key: 'undefined' }, ({ key }) => key, 'Nothing was observed'],
  [{ key: 'b' }, ({ key, client }) => `${client}/${key}`, 'partition reads input.client'],
])('the part of %j beside others is examined', async (last, partOf, because) => {
  const model: AnyModel = { ...cell(0), partition: ({ input }) => partOf(Object(input)) };
  const result = await checkLinearizable(ofClients({ key: 'a' }, { key: 'a' }, last), model, { withheld: ['client'] });
  expect(result).toMatchObject({ because: expect.stringContaining(because) });
});

test('a kind of operation whose key is always missing has no part, also as a text', async () => {
  const model: AnyModel = { ...cell(0), partition: ({ input }) => String(Object(input).key) };
  const result = await check(
    inRounds([
      ['put', { key: 'a' }],
      ['get', {}, 0],
    ]),
    model,
  );
  expect(result).toMatchObject({ because: expect.stringContaining('partition returned nothing') });
});

async function stepsOf(operations: readonly Operation[], model: AnyModel): Promise<number> {
  let steps = 0;
  const step: AnyModel['step'] = (state, one) => {
    steps++;
    return model.step(state, one);
  };
  expect((await checkLinearizable(operations, { ...model, step }, { explain: false })).valid).toBe(false);
  return steps;
}

const miscounted = inRounds([...puts(120), ['get', null, 119]], 6);

test('a set in the state at most doubles the steps of a refutation', async () => {
  const sorted = modelOf<Json[]>(
    [],
    (all, { input }) => [[...all, input].sort()],
    (all, size) => all.length === size,
  );
  expect(await stepsOf(miscounted, counted)).toBeLessThan(2 * (await stepsOf(miscounted, sorted)));
});

test('both states after a timeout cost as many steps as one, also as a copy', async () => {
  const operations = inRounds([...puts(8), ['get', null, -1]]).map(
    (one): Operation => (one.f === 'put' ? { ...one, outcome: 'info', return: Infinity } : one),
  );
  const stepsWith = (old: (state: { sum: number }) => { sum: number }[]) =>
    stepsOf(
      operations,
      modelOf(
        { sum: 0 },
        (state, { input }) => [...old(state), { sum: state.sum + Number(input) }],
        ({ sum }, output) => sum === output,
      ),
    );
  const steps = await stepsWith(() => []);
  expect([await stepsWith((state) => [state]), await stepsWith((state) => [{ ...state }])]).toEqual([steps, steps]);
});

test('the time limit ends guards and explanation, and neither withdraws a violation nor blames the model', async () => {
  const operations = inRounds([...puts(12), ['get', null, 11]], 3);
  let [now, isRefuted] = [0, false];
  vi.spyOn(performance, 'now').mockImplementation(() => now);
  const step: AnyModel['step'] = (state, one) => {
    now += 2;
    return counted.step(state, one);
  };
  for (const timeLimitMs of [100, 500, 1_000, 1_500, 2_000, 2_500, 3_000, 4_000]) {
    now = 0;
    const result = await checkLinearizable(operations, { ...counted, step }, { timeLimitMs, interrupter: undefined });
    isRefuted ||= result.valid === false;
    expect(result).toMatchObject(isRefuted ? { valid: false } : { because: expect.stringMatching(/^The time limit/) });
    expect(now).toBeLessThan(timeLimitMs + 100);
  }
  expect(isRefuted).toBe(true);
});

test('many parts share one call of the interrupter', async () => {
  vi.spyOn(performance, 'now').mockReturnValue(0);
  let calls = 0;
  const interrupter = <T>(call: () => T): T => {
    calls++;
    return call();
  };
  const model: AnyModel = { ...cell(0), partition: ({ input }) => String(input) };
  const { valid } = await checkLinearizable(inRounds([['get', 0, 0], ...puts(100)]), model, {
    timeLimitMs: 1,
    interrupter,
  });
  expect([valid, calls]).toEqual([true, 3]);
});
