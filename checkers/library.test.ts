/** Tests the checker as a library, through the entries for Node and for browsers. */
import { readFileSync } from 'node:fs';
import { afterEach, describe, expect, test, vi } from 'vitest';
import type { Json } from '../harness/core/json.ts';
import type { Op } from '../histories/op.ts';
import { operationsOf } from '../histories/operations.ts';
import type { RegisterOps } from '../histories/vocabularies.ts';
import { check as checkInBrowser, loadCore } from './browser.ts';
import { check, checkTransactions, linearizable, models } from './index.ts';
import { modelFor } from './models/index.ts';
import { expectNoNode } from './testing/imports.ts';

const wrote = (index: number, process: number, type: 'invoke' | 'ok', value: number): Op<RegisterOps> => ({
  index,
  time: index,
  process,
  type,
  f: 'write',
  value: { value },
});
const stale: readonly Op<RegisterOps>[] = [
  wrote(0, 0, 'invoke', 1),
  wrote(1, 0, 'ok', 1),
  wrote(2, 0, 'invoke', 2),
  wrote(3, 0, 'ok', 2),
  { index: 4, time: 4, process: 1, type: 'invoke', f: 'read', value: {} },
  { index: 5, time: 5, process: 1, type: 'ok', f: 'read', value: { value: 1 } },
];
const wasm = (): Uint8Array => readFileSync(new URL('../dist/checkers/linearizable/core.wasm', import.meta.url));

afterEach(() => vi.unstubAllGlobals());

describe('check', () => {
  test('judges events in Node', async () => {
    const result = await check(stale, models['cas-register']);
    expect(result).toMatchObject({ valid: false, witness: { operations: [{ id: 0 }, { id: 2 }, { id: 4 }] } });
    const fresh = stale.toSpliced(2, 2).map((op, index) => ({ ...op, index }));
    expect(await check(fresh, models['cas-register'])).toMatchObject({ valid: true, operations: 2 });
  });

  test.each([
    [0, 'No operation completed'],
    [1, 'No operation completed'],
    [4, 'Nothing was observed'],
    [5, 'Nothing was observed'],
  ])('does not pass the first %i events, in which no operation returned a value', async (length, reason) => {
    const expected = { valid: 'unknown', nothingToJudge: true, because: expect.stringContaining(reason) };
    for (const history of [stale.slice(0, length), operationsOf(stale.slice(0, length))])
      expect(await check(history, models['cas-register'])).toMatchObject(expected);
  });

  test('refuses events that cannot be paired', async () => {
    await expect(check(stale.slice(1), models['cas-register'])).rejects.toThrow(/never invoked/);
  });

  type Call = readonly [f: string, input: Json, output: Json, type?: 'ok' | 'fail'];
  const judged = (model: string, ...calls: readonly Call[]) =>
    check(
      calls.flatMap(([f, input, output, type = 'ok'], at): Op[] => [
        { index: 2 * at, time: 2 * at, process: 0, type: 'invoke', f, value: input },
        { index: 2 * at + 1, time: 2 * at + 1, process: 0, type, f, value: output },
      ]),
      modelFor(model),
    );

  test.each<readonly [string, string, Call, (value: number) => Call]>([
    [
      'other fields',
      'register',
      ['write', { value: 1, at: 5 }, { value: 1, at: 6, node: 'n1' }],
      (value) => ['read', { level: 'ONE' }, { value, node: 'n2' }],
    ],
    ['an empty answer', 'register', ['write', { value: 1 }, null], (value) => ['read', { value: null }, { value }]],
    ['no key in answers', 'register', ['write', { key: 1, value: 1 }, {}], (value) => ['read', { key: 1 }, { value }]],
    ['fractions', 'counter', ['add', { delta: 0.5 }, {}], (value) => ['read', {}, { value: value / 2 }]],
    ['a failed call', 'counter', ['add', null, null, 'fail'], (value) => ['read', {}, { value: value - 1 }]],
    [
      'no owner in answers',
      'fenced-lock',
      ['acquire', { owner: 'a' }, { token: 1 }],
      (token) => ['release', { owner: 'a', token }, { released: true }],
    ],
  ])('judges a history with %s', async (_, model, first, second) => {
    expect((await judged(model, first, second(1))).valid).toBe(true);
    expect((await judged(model, first, second(2))).valid).toBe(false);
  });

  test.each<readonly [Call, string]>([
    [['cas', { from: null, to: 1 }, { applied: 'no' }], 'the field applied of the output has the wrong type'],
    [['write', 4, 4], 'the field value of the input is missing'],
    [['read', {}, { key: 'x', value: null }], 'expected no key'],
  ])('refuses %j', async (call, problem) => {
    await expect(judged('cas-register', call)).rejects.toThrow(problem);
  });

  test('leaves an operation that the model lacks undecided', async () => {
    expect((await judged('register', ['increment', {}, {}])).valid).toBe('unknown');
  });

  test('accepts a loaded core in a browser', async () => {
    const core = await loadCore(wasm());
    expect(await checkInBrowser(stale, models['cas-register'], { core })).toMatchObject({ valid: false });
  });

  test('fetches the core from its own folder in a browser', async () => {
    const fetched: string[] = [];
    vi.stubGlobal('fetch', async (url: URL) => {
      fetched.push(url.pathname);
      const { buffer, byteOffset, byteLength } = wasm();
      return { ok: true, arrayBuffer: async () => buffer.slice(byteOffset, byteOffset + byteLength) };
    });
    expect(await checkInBrowser(stale, models['cas-register'])).toMatchObject({ valid: false });
    expect(fetched).toEqual([expect.stringMatching(/checkers\/linearizable\/core\.wasm$/)]);
    vi.stubGlobal('fetch', async () => ({ ok: false }));
    await expect(checkInBrowser(stale, models['cas-register'])).rejects.toThrow(/core\.wasm/);
  });
});

test('the browser entry imports no modules of Node', () => {
  expect(expectNoNode([new URL('./browser.ts', import.meta.url)])).toBeGreaterThan(30);
});

describe('the events of a program', () => {
  type Timed = readonly [process: number, time: number, f: 'read' | 'write', value: unknown];
  const eventsOf = (...calls: readonly Timed[]): Op[] =>
    calls.flatMap(([process, time, f, value], at) => [
      { index: 2 * at, time, process, type: 'invoke', f, value: f === 'read' ? {} : { value } },
      { index: 2 * at + 1, time: time + 1, process, type: 'ok', f, value: { value } },
    ]) as Op[];
  const model = modelFor('register');
  const validOf = async (history: readonly Op[]) => (await check(history, model)).valid;

  test('are sorted by time if they are listed client by client', async () => {
    expect(await validOf(eventsOf([0, 0, 'write', 1], [0, 10, 'write', 2], [1, 4, 'read', 1]))).toBe(true);
    const late = eventsOf([0, 0, 'write', 1], [1, 20, 'read', 1], [2, 10, 'write', 2]);
    expect(await check(late, model)).toMatchObject({ valid: false, witness: { blocked: 2 } });
    expect((await linearizable(model).check(late, new AbortController().signal)).valid).toBe(false);
    const asTxn = (op: Op, at: number): Op => {
      const [isRead, value] = [op.f === 'read', at < 4 ? 1 : 2];
      return { ...op, f: 'txn', value: [[isRead ? 'r' : 'w', 'x', isRead && op.type !== 'ok' ? null : value]] };
    };
    expect(checkTransactions(late.map(asTxn)).levels).toMatchObject({
      'strict-serializable': false,
      serializable: true,
    });
  });

  test('get a verdict if it holds by their times and by their order', async () => {
    const steppedBack = (read: number) => eventsOf([0, 0, 'write', 1], [0, 10, 'write', 2], [0, 4, 'read', read]);
    expect(await check(steppedBack(1), model)).toMatchObject({
      valid: 'unknown',
      because: expect.stringContaining('backwards'),
    });
    expect(await validOf(steppedBack(3))).toBe(false);
  });

  test.each<readonly [string, (value: number) => unknown]>([
    ['dates', (value) => new Date(value)],
    ['maps with a date', (value) => ({ at: [new Date(value)] })],
    ['Map', (value) => new Map([['x', value]])],
    ['Set', (value) => new Set([value])],
    ['ArrayBuffer', (value) => Uint8Array.of(value).buffer],
    ['DataView', (value) => new DataView(Uint8Array.of(0, value).buffer, 1)],
    ['RegExp', (value) => new RegExp(`${value}`)],
  ])('may have %s as values', async (_, make) => {
    const reading = (value: number) =>
      validOf(eventsOf([0, 0, 'write', make(1)], [0, 2, 'write', make(2)], [1, 4, 'read', make(value)]));
    expect([await reading(1), await reading(2)]).toEqual([false, true]);
  });

  test.each([
    ['rw-register', 'w', (time: number) => new Date(time)],
    ['list-append', 'append', (time: number) => [new Date(1), new Date(time)]],
  ])('may have dates in the transactions of %s', async (name, f, read) => {
    const reading = async (time: number) => {
      const steps = [
        [f, 'x', new Date(1)],
        [f, 'x', new Date(2)],
        ['r', 'x', read(time)],
      ];
      const events = eventsOf([0, 0, 'write', 0], [0, 2, 'write', 0], [1, 4, 'read', 0]).map((op, at) => ({
        ...op,
        f: 'txn',
        value: [at === 4 ? ['r', 'x', null] : steps[at >> 1]],
      }));
      return (await check(events as Op[], modelFor(name))).valid;
    };
    expect([await reading(1), await reading(2)]).toEqual([false, true]);
  });

  const serial = (f: string, ...operations: readonly (readonly unknown[])[]) =>
    operations
      .flatMap(([input, output = input]) => [
        ['invoke', input],
        ['ok', output],
      ])
      .map(([type, value], index) => ({ index, time: index, process: 0, type, f, value })) as Op[];

  test.each(['rw-register', 'multi-register'])('may have dates as the keys of %s', async (name) => {
    const reading = async (value: number | null) => {
      const events = serial(
        'txn',
        [[['w', new Date(1), 1]]],
        [[['r', new Date(1), null]], [['r', new Date(1), value]]],
      );
      return (await check(events, modelFor(name))).valid;
    };
    expect([await reading(null), await reading(1)]).toEqual([false, true]);
  });

  test.each([
    ['dates', () => new Date(1)],
    ['vectors', () => [1, 2]],
  ])('may have %s as the keys of kv', async (_, key) => {
    const reading = async (value: string) => {
      const events = serial('put', [{ key: key(), value: 'a' }], [{ key: key() }, { key: key(), value }]);
      const history = events.map((op, at) => (at < 2 ? op : { ...op, f: 'get' }));
      return (await check(history as Op[], modelFor('kv'))).valid;
    };
    expect([await reading(''), await reading('a')]).toEqual([false, true]);
  });

  const hidden = new WeakMap();
  test.each([
    ['register', 'write', { value: { of: hidden } }],
    ['register', 'write', { value: new Set([hidden]) }],
    ['register', 'write', { value: new Map([['x', hidden]]) }],
    ['register', 'write', { key: hidden, value: 1 }],
    ['rw-register', 'txn', [['w', 'x', hidden]]],
    ['list-append', 'txn', [['append', hidden, 1]]],
  ])('are refused with contents that are hidden: %s, %s %o', async (name, f, value) => {
    await expect(check(serial(f, [value]), modelFor(name))).rejects.toThrow('without visible contents');
    if (f === 'txn') expect(checkTransactions(serial(f, [value])).unknownBecause).toContain('without visible contents');
  });

  test.each([
    ['register', 'use modelFor("register")'],
    [undefined, 'got undefined: models has register'],
    [models, 'without step'],
  ])('are not judged by something that is no model, case %#', async (other, sentence) => {
    await expect(check([], other as unknown as typeof model)).rejects.toThrow(sentence);
  });
});
