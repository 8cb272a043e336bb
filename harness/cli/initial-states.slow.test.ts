/** Every checker and every model gets a history that begins in another state than the assumed one. */
import { describe, expect, test } from 'vitest';
import { type ModelName, modelFor, modelNames } from '../../checkers/models/index.ts';
import { type CheckerEntry, type CheckerName, checkerNames, checkers } from '../../checkers/table.ts';
import { historyOf, type Line } from '../../checkers/testing/contents.ts';
import { decodeHistory } from '../../histories/index.ts';
import type { Op } from '../../histories/op.ts';
import { judgeFile } from '../actions/check/judge-history.ts';
import type { FileToJudge } from '../actions/check/judgement.ts';
import { modelOf } from './check-flags.ts';

const { signal } = new AbortController();

type Call = readonly [process: number, f: string, input: object, end?: object | 'fail' | 'info'];

interface Row {
  /** Legal, but not from the assumed state. */
  readonly calls: readonly Call[];
  /** Added to the calls, these are illegal from any state. */
  readonly twin: readonly Call[];
  /** The state of the calls, and another one. Missing if there is no state to name. */
  readonly states?: readonly [right: string, wrong: string];
  /** It assumes no state, so it needs none to pass the calls. */
  readonly assumesNone?: true;
  readonly options?: FileToJudge['options'];
}

/** One call after the other, a second apart. */
function eventsOf(calls: readonly Call[]): Op[] {
  const lines = calls.map(([process, f, input, end = {}], at): Line => [1_000 * (at + 1), process, f, input, end]);
  return historyOf(lines).map((op) => {
    // A transaction is a list, and its invocation has no answers.
    const { steps } = op.value as { steps?: [string, number, number][] };
    if (steps === undefined) return op.type === 'fail' ? { ...op, error: 'held' } : op;
    return { ...op, value: steps.map(([f, key, value]) => [f, key, f === 'r' && op.type !== 'ok' ? null : value]) };
  });
}

const txn = (process: number, ...steps: readonly unknown[]): Call => [process, 'txn', { steps }];
const read = (process: number, value: unknown): Call => [process, 'read', {}, { value }];
const write = (process: number, value: number): Call => [process, 'write', { value }];

const register: Row = {
  calls: [read(0, 0), write(0, 5), read(1, 5)],
  twin: [read(1, 0)],
  states: ['cas-register:0', 'cas-register:1'],
};
const lists = (name: string, f: string): Row => ({
  calls: [txn(0, [f, 1, 5]), txn(1, ['r', 1, [7, 8, 5]])],
  twin: [txn(1, ['r', 1, [8, 5]])],
  states: [`${name}:{"1":[7,8]}`, `${name}:{"1":[7,8,9]}`],
});
const registers = (right: string, wrong: string): Row => ({
  calls: [txn(0, ['r', 1, 0], ['w', 1, 5]), txn(1, ['r', 1, 5], ['r', 2, 0])],
  twin: [txn(1, ['r', 1, 0])],
  states: [right, wrong],
});
const growing = (name: string, f: string): Row => ({
  calls: [
    [0, f, { element: 1 }],
    [1, 'read', {}, { elements: [7, 1] }],
  ],
  twin: [[1, 'read', {}, { elements: [1] }]],
  states: [`${name}:[7]`, `${name}:[7,8]`],
});
const container = (name: string, put: string, take: string): Row => ({
  calls: [
    [0, take, {}, { value: 7 }],
    [0, put, { value: 1 }],
    [1, take, {}, { value: 1 }],
    [1, take, {}, { value: null }],
  ],
  twin: [[1, take, {}, { value: 1 }]],
  states: [`${name}:[7]`, `${name}:[7,8]`],
});
const counter: Row = {
  calls: [[0, 'add', { delta: 1 }], read(1, 101), [0, 'add', { delta: 2 }], read(0, 103), read(1, 103)],
  twin: [read(1, 101)],
  states: ['counter:100', 'counter:101'],
};
const balances = (first: number, second: number): Call => [
  1,
  'read',
  {},
  {
    balances: [
      [0, first],
      [1, second],
    ],
  },
];
const bank: Row = {
  calls: [balances(3, 4), [0, 'transfer', { from: 0, to: 1, amount: 1 }], balances(2, 5)],
  twin: [balances(2, 6)],
  states: ['bank:{"0":3,"1":4}', 'bank:{"0":3,"1":5}'],
  assumesNone: true,
};
const lock = (name: string, states: Row['states'] = [`${name}:5`, `${name}:{}`]): Row => {
  const token = (number: number) => (name.includes('fenced') ? { token: number } : { acquired: true });
  return {
    calls: [
      [0, 'release', { owner: 5, ...(name === 'fenced-lock' && { token: 17 }) }, { released: true }],
      [1, 'acquire', { owner: 1 }, token(18)],
    ],
    twin: [[2, 'acquire', { owner: 2 }, token(19)]],
    states,
  };
};
const permit = (owner: number, acquired: boolean): Call => [owner, 'acquire', { owner, permits: 1 }, { acquired }];

const modelRows: { readonly [name in ModelName]: Row } = {
  register: { ...register, states: ['register:0', 'register:1'] },
  'cas-register': register,
  'multi-register': {
    calls: [txn(0, ['write', 2, 1]), [0, 'txn', { steps: [['read', 1, 4]] }]],
    twin: [txn(0, ['read', 1, 5])],
    states: ['multi-register:{"1":4}', 'multi-register:{"1":5}'],
    assumesNone: true,
  },
  'rw-register': registers('rw-register:0', 'rw-register:{"1":0}'),
  'list-append': lists('list-append', 'append'),
  bank,
  kv: {
    calls: [[0, 'get', { key: 'x' }, { value: 'a' }]],
    twin: [[0, 'get', { key: 'x' }, { value: 'b' }]],
    states: ['kv:a', 'kv:b'],
  },
  counter,
  set: {
    calls: [[0, 'contains', { element: 7 }, { found: true }]],
    twin: [[0, 'contains', { element: 7 }, { found: false }]],
    states: ['set:[7]', 'set:[8]'],
  },
  'g-set': growing('g-set', 'add'),
  'mutable-set': growing('mutable-set', 'add'),
  'fifo-queue': container('fifo-queue', 'enqueue', 'dequeue'),
  'unordered-queue': container('unordered-queue', 'enqueue', 'dequeue'),
  stack: container('stack', 'push', 'pop'),
  'priority-queue': container('priority-queue', 'insert', 'poll'),
  'append-list': growing('append-list', 'append'),
  mutex: lock('mutex'),
  'owner-aware-mutex': lock('owner-aware-mutex'),
  'reentrant-mutex': lock('reentrant-mutex'),
  semaphore: {
    calls: [permit(0, true), permit(1, true), permit(2, true), permit(3, false)],
    twin: [permit(4, true)],
    states: ['semaphore:3', 'semaphore:2'],
  },
  'fenced-lock': lock('fenced-lock', ['fenced-lock:[5,17]', 'fenced-lock:[5,16]']),
  'fenced-mutex': lock('fenced-mutex'),
  'reentrant-fenced-mutex': lock('reentrant-fenced-mutex'),
  'unique-ids': {
    calls: [[0, 'generate', {}, { id: 8 }]],
    twin: [[0, 'generate', {}, { id: 8 }]],
    states: ['unique-ids:[7]', 'unique-ids:[8]'],
    assumesNone: true,
  },
  consensus: {
    calls: [[0, 'propose', { value: 1 }, { decided: 7 }]],
    twin: [[1, 'learn', {}, { decided: 1 }]],
    states: ['consensus:7', 'consensus:8'],
  },
};

const old = { key: 'a', value: 'x', mod: 7, create: 5, version: 2 };
const changed = { ...old, value: 'y', mod: 8, version: 3 };
const range = (revision: number, ...found: readonly object[]): Call => [
  0,
  'range',
  { prefix: '' },
  { found, revision },
];
const watched = (...events: readonly object[]): Call => [
  1,
  'watch',
  { prefix: '', from: 8 },
  { messages: events.map((event) => ({ events: [event] })) },
];
const inStore = [range(7, old), [0, 'put', { key: 'a', value: 'y' }, { revision: 8 }], range(8, changed)] as const;
const storeAt = (revision: number): string => `mvcc:${JSON.stringify({ revision, keys: [old] })}`;
const grant = (lease: number, ttlMs: number, revision: number): readonly Call[] => [
  [0, 'grant', { lease, ttlMs }],
  [0, 'put', { key: 'b', value: String(lease), lease }, { revision }],
  range(revision + 1, changed),
];

const claim = (owner: number, ttlMs = 500) => ({ resource: 'r', owner, ttlMs });
const granted = (owner: number, token: number, ttlMs?: number): Call => [
  owner,
  'tryAcquire',
  claim(owner, ttlMs),
  { token, waitedMs: 0 },
];
const stored = (owner: number, token: number): Call => [owner, 'store', { resource: 'r', owner }, { token }];
const audit = (value: number, ...effects: readonly object[]): Call => [
  9,
  'read',
  { resource: 'r' },
  { value, effects },
];
const job = (owner: number, outcome: string): Call => [owner, 'runJob', claim(owner), { token: 40 + owner, outcome }];

const before = { value: 'old', stamp: [4, 'n1'] };
const written = { value: 'new', stamp: [5, 'n1'] };
const replicas = (key: string, ...held: readonly (readonly object[])[]): Call => [
  2,
  'replicas',
  { key },
  { states: held.map((found, at) => ({ node: `n${at + 1}`, found, context: {} })) },
];
const versions: Row = {
  calls: [
    [1, 'get', { key: 'x' }, { found: [before], context: {} }],
    [0, 'put', { key: 'y', value: 'new' }, { stamp: written.stamp }],
    replicas('x', [before], [before]),
    replicas('y', [written], [written]),
  ],
  twin: [replicas('y', [], [])],
  states: ['versions:{"x":["old"]}', 'versions:{"x":["other"]}'],
};

const leads = (node: string, leader: string | null, atEnd = true): Call => [
  0,
  'whoLeads',
  { node, atEnd },
  { leader, term: 40, reign: leader === node ? node : null },
];
const waiting = Array.from({ length: 6 }, () => leads('n1', 'n1', false));
const enter = (key: string, owner: number, parties: number): Call => [
  owner,
  'enter',
  { key, owner, parties, timeoutMs: 1 },
  { passed: true },
];
const announced: Call = [0, 'announce', { instance: 'a', ttlMs: 60_000 }];
const followed = (...seen: readonly number[]): Call => [
  1,
  'follow',
  { forMs: 1 },
  { seen: seen.map((one) => [one, one]) },
];

/** These judge the test and its faults, and no object. */
const OF_THE_TEST = 'judges no object';

const checkerRows: { readonly [name in CheckerName]: Row | readonly Row[] | typeof OF_THE_TEST } = {
  linearizable: register,
  isolation: [registers('rw-register:0', 'rw-register:1'), lists('list-append', 'append'), lists('rows', 'add')],
  consistency: [
    { ...register, options: { 'at-least': 'causal' } },
    { ...register, options: { 'at-least': 'linearizable' } },
    // Only a stale read shows the state.
    { ...register, calls: [write(0, 5), read(1, 0)], twin: [read(0, 0)], options: { 'at-least': 'sequential' } },
  ],
  stats: OF_THE_TEST,
  availability: OF_THE_TEST,
  exceptions: OF_THE_TEST,
  liveness: OF_THE_TEST,
  nemesis: OF_THE_TEST,
  set: growing('g-set', 'add'),
  counter,
  'total-queue': container('fifo-queue', 'enqueue', 'dequeue'),
  log: {
    calls: [
      [0, 'append', { value: 'a' }, { offset: 2 }],
      [
        1,
        'poll',
        { from: 0 },
        {
          records: [
            [0, 'x'],
            [1, 'x'],
            [2, 'a'],
          ],
        },
      ],
    ],
    twin: [[1, 'poll', { from: 3 }, { records: [[3, 'y']] }]],
    states: ['log:2', 'log:3'],
  },
  bank,
  echo: {
    calls: [[0, 'echo', { value: 1 }, { echoed: 1 }]],
    twin: [[0, 'echo', { value: 2 }, { echoed: 1 }]],
    assumesNone: true,
  },
  revisions: [
    { calls: inStore, twin: [range(7, old)], states: [storeAt(7), storeAt(8)] },
    // The key is overwritten before anybody reads it.
    { calls: inStore.slice(1), twin: [range(8)], states: [storeAt(7), 'mvcc:{"revision":7}'] },
  ],
  watch: { calls: [...inStore, watched(changed)], twin: [watched(changed, changed)], states: [storeAt(7), storeAt(8)] },
  leases: { calls: [...inStore, ...grant(1, 500, 9)], twin: grant(2, 60_000, 11), states: [storeAt(7), storeAt(8)] },
  tokens: { calls: [granted(0, 40), granted(1, 41)], twin: [granted(2, 39)], assumesNone: true },
  belief: { calls: [granted(0, 40), granted(1, 41, 9_000)], twin: [granted(2, 42)], assumesNone: true },
  expiry: {
    calls: [
      [0, 'tryAcquire', claim(0), 'fail'],
      [0, 'tryAcquire', claim(0), 'fail'],
      granted(0, 40),
      granted(1, 41, 9_000),
    ],
    twin: [granted(2, 42)],
    states: ['lock-service:{"r":{"heldMs":1500}}', 'lock-service:{"r":{"heldMs":500}}'],
  },
  'fenced-writes': { calls: [stored(0, 40), granted(1, 41)], twin: [stored(0, 40)], assumesNone: true },
  'lost-updates': {
    calls: [[0, 'increment', claim(0), { token: 40, value: 101 }], audit(101)],
    twin: [audit(100)],
    states: ['lock-service:{"r":{"count":100}}', 'lock-service:{"r":{"count":99}}'],
  },
  'exactly-once': { calls: [job(0, 'done'), audit(0, { owner: 7, token: 3 })], twin: [audit(0)], assumesNone: true },
  'acknowledged-writes': versions,
  convergence: { ...versions, twin: [replicas('y', [written], [])] },
  'last-write': {
    ...versions,
    twin: [[0, 'put', { key: 'y', value: 'newer' }, { stamp: [3, 'n2'] }], replicas('y', [written])],
    calls: [[0, 'put', { key: 'x', value: 'new' }, { stamp: [3, 'n2'] }], ...versions.calls],
    states: ['versions:{"x":["other"]}', 'versions:{"x":["old"]}'],
    assumesNone: true,
  },
  siblings: versions,
  'one-leader': {
    calls: [leads('n1', 'n1'), leads('n2', 'n1')],
    twin: [leads('n2', 'n2'), leads('n1', 'n1')],
    assumesNone: true,
  },
  'agreed-leader': {
    calls: [...waiting, leads('n1', 'n1'), leads('n2', 'n1')],
    twin: [leads('n2', 'n2')],
    assumesNone: true,
  },
  // A twin cannot take back an answer, so `leadership.test.ts` has the violation.
  'leader-returns': { calls: [...waiting, leads('n1', 'n1')], twin: [], assumesNone: true },
  barrier: { calls: [enter('a', 0, 1)], twin: [enter('b', 1, 2)], assumesNone: true },
  discovery: {
    calls: [announced, [1, 'find', {}, { instances: ['old', 'a'] }]],
    twin: [[1, 'find', {}, { instances: ['old'] }]],
    assumesNone: true,
  },
  configuration: { calls: [followed(40, 41, 42)], twin: [followed(40, 42)], assumesNone: true },
};

test('every checker and every model has a row', () => {
  expect(Object.keys(checkerRows).sort()).toEqual(checkerNames.toSorted());
  expect(Object.keys(modelRows).sort()).toEqual(modelNames.toSorted());
});

const ofCheckers = Object.entries(checkerRows).flatMap(([name, rows]) =>
  rows === OF_THE_TEST
    ? []
    : [rows].flat().map((row) => ({ name, checker: name as CheckerName, model: undefined, row })),
);
const ofModels = Object.entries(modelRows).map(([model, row]) => ({
  name: `model ${model}`,
  checker: 'linearizable' as const,
  model,
  row,
}));

describe.each([...ofCheckers, ...ofModels])('$name', ({ checker, model, row }) => {
  const { calls, twin, states, assumesNone, options = {} } = row;
  const judge = (some: readonly Call[], state = model, facts: FileToJudge['facts'] = {}) =>
    judgeFile({
      name: 'h',
      history: eventsOf(some),
      isNilSeen: true,
      nil: undefined,
      ...modelOf(state),
      checkers: [checker],
      options,
      facts,
      judging: { signal },
    });
  /** Without the answers that fit each other, these cannot tell what is wrong. */
  const wrong = checker === 'watch' || checker === 'leases' ? 'unknown' : false;

  test('is unknown only if it has assumed a state, and its advice works', async () => {
    const { valid, because = '' } = await judge(calls);
    expect(valid, because).toBe(assumesNone ? true : 'unknown');
    if (assumesNone) return;
    const advised = Array.from(
      because.matchAll(/use --model (?:'([^']+)'|(\S+)\.)/g),
      ([, quoted, plain]) => quoted ?? plain,
    );
    const verdicts = await Array.fromAsync(advised, async (state) => (await judge(calls, state)).valid);
    expect(verdicts, because).toEqual(wrong === false ? [true, false] : [true]);
    expect((await judge(calls, model, { beginsEmpty: true })).valid, 'if the state is known').toBe(wrong);
  });

  test.runIf(states)('takes the state that is named', async () => {
    expect(await judge(calls, states?.[0])).toMatchObject({ valid: true });
    expect(await judge(calls, states?.[1])).toMatchObject({ valid: wrong });
  });

  test.runIf(twin.length > 0)('finds what is illegal from any state', async () => {
    for (const state of [model, states?.[0]])
      expect(await judge([...calls, ...twin], state)).toMatchObject({ valid: false });
  });

  // The promise of echo is that every request gets an answer.
  test.runIf(checker !== 'echo')('passes nothing if no outcome is known', async () => {
    const open = calls.map(([, f, input], at): Call => [at, f, input, 'info']);
    expect(await judge(open, states?.[0])).toMatchObject({ valid: 'unknown' });
  });
});

describe.each(ofCheckers)('$name in the library', ({ checker, row: { calls, twin, states, options = {} } }) => {
  test('takes the state, and the times of events that are listed by client', async () => {
    const { model = 'register', initial } = modelOf(states?.[0]);
    const { create }: CheckerEntry = checkers[checker];
    const made = create({ model: modelFor(model), initial: initial?.state, options, concurrency: 1, nemeses: [] });
    for (const [some, valid] of [
      [calls, true],
      [[...calls, ...twin], twin.length === 0],
    ] as const) {
      const byClient = eventsOf(some).toSorted((a, b) => Number(b.process) - Number(a.process));
      const verdict = await made.check(
        byClient.map((op, index) => ({ ...op, index })),
        signal,
      );
      expect(verdict).toMatchObject({ valid });
    }
  });
});

test.each([
  ['consistency', register],
  ['set', growing('g-set', 'add')],
  ['counter', counter],
  ['total-queue', container('fifo-queue', 'enqueue', 'dequeue')],
  ['isolation', lists('list-append', 'append')],
  ['isolation', registers('rw-register:0', '')],
] as const)('linearizable and %s agree in one output', async (name, { calls, states }) => {
  for (const [state, valid] of [
    [undefined, 'unknown'],
    [states?.[0], true],
  ] as const) {
    const file = { name: 'h', history: eventsOf(calls), isNilSeen: true, nil: undefined, judging: { signal } };
    const judged = await judgeFile({ ...file, ...modelOf(state), checkers: ['linearizable', name] });
    expect(judged).toMatchObject({ valid, checkers: { linearizable: { valid }, [name]: { valid } } });
  }
});

test('a read that overlaps the first write suggests a state only if the history then passes', async () => {
  const early: readonly Line[] = [
    [0, 0, 'write', { value: 1 }, {}, 100],
    [1, 1, 'read', {}, { value: 1 }],
    [3, 1, 'write', { value: 2 }, {}],
  ];
  const judge = (...lines: readonly Line[]) =>
    judgeFile({
      name: 'h',
      history: historyOf([...early, ...lines]),
      isNilSeen: true,
      nil: undefined,
      model: undefined,
      options: { 'at-least': 'causal' },
      judging: { signal },
    });
  expect(await judge([5, 1, 'read', {}, { value: 1 }])).toMatchObject({ valid: 'unknown', legalAs: 'cas-register:1' });
  const lost = await judge([5, 1, 'read', {}, { value: null }]);
  expect([lost.valid, lost.notes]).toEqual([false, undefined]);
});

test('a file with leases is also judged by its true times if they go backwards', async () => {
  const events = [
    [0, 'invoke', 900, {}],
    [1, 'invoke', 0, {}],
    [1, 'ok', 950, { token: 1, waitedMs: 0 }],
    [0, 'ok', 960, { token: 2, waitedMs: 0 }],
  ] as const;
  const lines = events.map(([process, type, ms, answer]) =>
    JSON.stringify({ process, type, f: 'tryAcquire', time: ms * 1e6, value: { ...claim(process), ...answer } }),
  );
  const file = { ...decodeHistory(lines.join('\n'), 'h'), name: 'h', nil: undefined, judging: { signal } };
  expect(await judgeFile({ ...file, checkers: ['expiry'] })).toMatchObject({ valid: 'unknown', dependsOn: ['order'] });
  expect(await judgeFile({ ...file, checkers: ['expiry'], assumed: { order: 'times' } })).toMatchObject({
    valid: true,
  });
});

test('more than a thousand registers may begin at one value', async () => {
  const history = eventsOf(Array.from({ length: 1_001 }, (_, key): Call => [0, 'read', { key }, { value: 3 }]));
  const file = { name: 'h', history, isNilSeen: true, nil: undefined, model: undefined, judging: { signal } };
  expect(await judgeFile(file)).toMatchObject({ valid: 'unknown', legalAs: 'cas-register:3' });
});

test.each([
  ['a,6 a,7', {}, 'unknown', 'counter:5'],
  ['a,-4 a,-3', {}, 'unknown', 'counter:-5'],
  ['a,6 b,1 c,3', {}, 'unknown', 'counter:{"a":5,"c":2}'],
  ['a,6 a,7', { beginsEmpty: true }, false, undefined],
  ['a,6 a,6', {}, false, undefined],
  ['a,1 a,2', {}, true, undefined],
] as const)('increments that answer %s, with the facts %j', async (counts, facts, valid, legalAs) => {
  const rows = counts.split(' ').map((one, at) => `incrementAndGet,${one},${2 * at},${2 * at + 1}`);
  const decoded = decodeHistory(['op,key,result,start,end', ...rows].join('\n'), 'h');
  const file = { ...decoded, name: 'h', nil: undefined, judging: { signal } };
  const judged = await judgeFile({ ...file, facts: { ...decoded.facts, ...facts } });
  expect([judged.valid, judged.legalAs], judged.because).toEqual([valid, legalAs]);
});
