import { expect, test } from 'vitest';
import { type AnyChecker, checkAll } from '../../../checkers/checker.ts';
import { bankTotals } from '../../../checkers/contents/bank.ts';
import { durability } from '../../../checkers/contents/durability.ts';
import { logOffsets } from '../../../checkers/contents/log.ts';
import { totalQueue } from '../../../checkers/contents/queue.ts';
import { setElements } from '../../../checkers/contents/set.ts';
import { isolation, levelSentences } from '../../../checkers/isolation/index.ts';
import { linearizable } from '../../../checkers/linearizable/index.ts';
import { casRegister } from '../../../checkers/models/registers.ts';
import { invalid } from '../../../checkers/violation.ts';
import { isFinding } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import { withExtents } from './extent.ts';

type Line = { readonly seconds: number; readonly [field: string]: unknown };

/** Each operation takes 0.1 s and has a client of its own. */
const call = (seconds: number, node: string, f: string, input: unknown, output = input): Line[] => [
  { seconds, process: Math.round(seconds * 10), type: 'invoke', f, value: input },
  { seconds: seconds + 0.1, process: Math.round(seconds * 10), type: 'ok', f, value: output, node },
];
const event = (seconds: number, f: string, value: unknown): Line => ({
  seconds,
  process: 'nemesis',
  type: 'info',
  f,
  value,
});
const kill = (from: number, to: number, node: string): Line[] => {
  const value = { nemesis: 'kill', decision: { nemesis: 'kill', nodes: [node] } };
  return [
    event(from, 'start-kill', value),
    event(from + 0.5, 'start-kill', { ...value, bites: 1, detail: { killed: [node] } }),
    event(to, 'stop-kill', value),
    event(to, 'stop-kill', { ...value, bites: 0 }),
  ];
};
const ending = [
  event(20, 'heal-all', { phase: 'start' }),
  event(20, 'heal-all', { phase: 'done' }),
  event(60, 'recovery-over', { phase: 'done' }),
];

async function judge(checkers: readonly AnyChecker[], lines: readonly Line[][]) {
  const history = lines
    .flat()
    .toSorted((a, b) => a.seconds - b.seconds)
    .map(({ seconds, ...rest }, index) => ({ index, time: Math.round(seconds * 1e9), ...rest }) as Op);
  const { verdicts } = await checkAll(checkers, history, new AbortController().signal);
  return Object.values(withExtents(verdicts, history)).map((verdict) => {
    if (verdict.valid !== false) return {};
    expect(isFinding(JSON.parse(JSON.stringify(verdict.finding)))).toBe(true);
    return { ...verdict.finding, levels: levelSentences(verdict) };
  });
}

const add = (seconds: number, node: string, element: number, key = 0) => call(seconds, node, 'add', { key, element });
const read = (seconds: number, node: string, elements: number[], key = 0) =>
  call(seconds, node, 'read', { key }, { key, elements });

test('a loss has its size, time, nodes and next fault', async () => {
  const adds = [add(1, 'n1', 1), add(2, 'n10', 2), add(3, 'n2', 3), read(3.5, 'n1', [1, 2, 3])];
  const [found] = await judge(
    [setElements],
    [...adds, kill(4, 5, 'n1'), ending, read(21, 'n2', [1]), read(22, 'n3', [1])],
  );
  expect(found).toMatchObject({
    headline: expect.stringMatching(/^2 of 3 acknowledged elements of set 0 are lost\./),
    operations: [{ node: 'n10' }, { node: 'n3' }],
    extent: {
      count: 2,
      lackingNodes: ['n2', 'n3'],
      periods: [{ count: 2, nextFault: { nemesis: 'kill', decidedNs: 4e9, fromNs: 4.5e9 } }],
      sentences: [
        'The 2 missing writes were acknowledged from 2.100 s to 3.100 s, through n2 and n10.',
        'Next fault, begun 900 ms later: n1 is killed (between 4.000 s and 4.500 s).',
        'At the end, reads through n2 and n3 lack at least one of them.',
        'Reads through n1 found at least one of them, last at 3.600 s.',
      ],
    },
  });
});

test('losses of all keys are split by the faults between them', async () => {
  const adds = [add(4.2, 'n1', 1), add(4.7, 'n2', 2, 1), add(12, 'n2', 3, 1)];
  const faults = [kill(4, 5, 'n1'), kill(8, 9, 'n2')];
  const [found] = await judge([setElements], [...adds, ...faults, ending, read(21, 'n2', []), read(22, 'n2', [], 1)]);
  expect(found).toHaveProperty('extent.sentences', [
    'The 3 missing writes were acknowledged from 4.300 s to 12.100 s, through n1 and n2.',
    '1 of them at 4.300 s. Next fault: n1 is killed (between 4.000 s and 4.500 s).',
    '1 of them at 4.800 s. Faults at that time: n1 is killed (since 4.500 s). Next fault, begun 3.2 s later: n2 is killed (between 8.000 s and 8.500 s).',
    '1 of them at 12.100 s.',
    'At the end, reads through n2 lack at least one of them.',
    'No other operation ever read them.',
  ]);
});

const enqueue = (seconds: number, value: number) => call(seconds, 'n1', 'enqueue', { value });
const dequeue = (seconds: number, value: number | null) => call(seconds, 'n1', 'dequeue', {}, { value });
const append = (seconds: number, value: number, offset: number) =>
  call(seconds, 'n1', 'append', { value }, { value, offset });
const poll = (seconds: number, from: number, records: number[][]) =>
  call(seconds, 'n1', 'poll', { from }, { from, records });
const balance = (seconds: number, amount: number) => call(seconds, 'n1', 'read', {}, { balances: [[0, amount]] });

test.each<[string, AnyChecker, Line[][], unknown]>([
  [
    'a dequeue of unknown outcome may have taken one value',
    totalQueue(),
    [enqueue(1, 1), enqueue(2, 2), dequeue(3, null).slice(0, 1), dequeue(4, null)],
    { how: 'lost', ids: [0, 2], atLeast: 1 },
  ],
  [
    'values come twice',
    totalQueue(),
    [enqueue(1, 1), enqueue(2, 2), enqueue(3, 3), ...[1, 1, 2, 3, 3].map((value, at) => dequeue(4 + at, value))],
    { how: 'repeated', ids: [0, 4] },
  ],
  [
    'a log is cut',
    logOffsets(),
    [append(1, 1, 0), append(2, 2, 1), append(3, 3, 2), poll(4, 0, [[0, 1]]), poll(5, 1, [])],
    { how: 'lost', ids: [2, 4] },
  ],
  [
    'offsets are used again',
    logOffsets(),
    [append(1, 1, 0), append(2, 2, 1), append(3, 3, 0), append(4, 4, 1), poll(5, 0, [[0, 1]]), poll(6, 1, [[1, 4]])],
    { how: 'lost', ids: [2, 4] },
  ],
  ['no poll shows which record an offset has kept', logOffsets(), [append(1, 1, 0), append(2, 2, 0)], undefined],
  [
    'totals differ from the given one',
    bankTotals({ accounts: [0], total: 5 }),
    [balance(1, 4), balance(2, 5), balance(3, 6)],
    { how: 'wrong', ids: [0, 4] },
  ],
  ['the first total may be the wrong one', bankTotals({ accounts: [0] }), [balance(1, 4), balance(2, 5)], undefined],
])('affected operations: %s', async (_, checker, lines, affected) => {
  const [found] = await judge([checker], lines);
  expect(found).toHaveProperty('kind');
  expect(Object(found).affected).toEqual(affected);
});

const txn = (seconds: number, node: string, ...steps: unknown[][]) =>
  call(
    seconds,
    node,
    'txn',
    steps.map(([f, key, value]) => [f, key, f === 'r' ? null : value]),
    steps,
  );
const both = [isolation(), durability({ recoverySeconds: 30, findsInvented: false })];
const appends = [txn(1, 'n1', ['append', 0, 1], ['append', 7, 1]), txn(2, 'n1', ['append', 0, 2])];

test('an anomaly is called a lost commit only if the commit stays missing', async () => {
  const reads = (seconds: number, list: number[]) => txn(seconds, 'n2', ['r', 7, [1]], ['r', 0, list]);
  const [lost] = await judge(both, [...appends, reads(5, [1]), ending, reads(50, [1])]);
  expect(lost).toMatchObject({
    kind: 'read-skew',
    headline: expect.stringMatching(/^Lost commit, seen as an anomaly\. Stale read/),
    affected: { ids: [2] },
    operations: [
      { text: 'txn T2: append 0 2' },
      { text: expect.stringMatching(/: read 0 -> \[1\] \(and 1 other key\)$/) },
    ],
    levels: [expect.stringMatching(/^Levels held: strong-session-serializable/)],
  });
  const [early] = await judge(both, [...appends, reads(5, [1]), ending, reads(21, [1])]);
  expect(early).toMatchObject({
    headline: expect.stringMatching(/^Stale read/),
    details: [expect.stringContaining('looks like a lost commit')],
  });
  const [late] = await judge(both, [...appends, reads(5, [1]), reads(6, [1]), ending, reads(50, [1, 2])]);
  expect(late).toMatchObject({ headline: expect.stringMatching(/^Stale read/), details: [] });
});

test('a long list keeps the element in question', async () => {
  const elements = Array.from({ length: 30 }, (_, at) => at + 1);
  const writes = elements.map((element) => txn(element, 'n1', ['append', 0, element]));
  const [found] = await judge([isolation()], [...writes, txn(40, 'n1', ['r', 0, elements.toSpliced(15, 0, 99)])]);
  expect(found).toHaveProperty(
    'operations.0.text',
    'txn T60: read 0 -> [1 2 ... 13 more ... 99 ... 13 more ... 29 30]',
  );
});

test('a stale read names the newest value, its node and the fault', async () => {
  const [found] = await judge(
    [linearizable(casRegister)],
    [
      call(1, 'n1', 'write', { value: 1 }),
      call(2, 'n1', 'cas', { from: 1, to: 0 }, { from: 1, to: 0, applied: true }),
      kill(3, 4, 'n2'),
      call(5, 'n2', 'read', {}, { value: null, error: 20 }),
      kill(6, 7, 'n1'),
    ],
  );
  expect(found).toMatchObject({
    headline: 'Stale read: client 50 got error 20 (no such key), but 0 had been written 2.9 s earlier.',
    extent: {
      sentences: [
        'The marked operation returned at 5.100 s through n2. Last fault before: n2 is killed (3.500 s to 4.000 s).',
      ],
    },
  });
});

test('an anomaly that is counted has its number', async () => {
  const invented = [3, 4, 5].map((seconds) => txn(seconds, 'n1', ['r', seconds, [99]]));
  const [found] = await judge([isolation()], [...appends, ...invented]);
  expect(found).toMatchObject({ details: ['The history has at least 3 cases of this anomaly.'] });
});

test.each([
  [[2], 1, ' there, but client 30 had sent it to key 2 at 3.000 s.'],
  [[2, 3], 1, '.'],
  [[2], 9, '.'],
])('a value that was written to the other keys %j after %i s', async (keys, seconds, end) => {
  const writes = keys.map((key) => call(seconds + key, 'n1', 'write', { key, value: 466 }));
  const [found] = await judge(
    [linearizable(casRegister)],
    [...writes, call(5, 'n2', 'read', { key: 0 }, { key: 0, value: 466 })],
  );
  expect(found).toMatchObject({
    kind: 'unwritten-value',
    headline: `Client 50 read 466 from key 0, which nobody had written${end}`,
  });
});

test('a standstill names the faults at which the service ended, beside the last one', async () => {
  const failed = (seconds: number): Line[] =>
    read(seconds, 'n1', []).map((line) => (line.type === 'ok' ? { ...line, type: 'fail' } : line));
  const stuck = { name: 'liveness', summary: '', check: async () => invalid('no-recovery', 'No recovery.') };
  const [found] = await judge(
    [stuck],
    [read(1, 'n1', []), kill(3, 4, 'n1'), failed(5), kill(8, 9, 'n2'), ending, failed(21)],
  );
  expect(found).toMatchObject({
    extent: {
      sentences: [
        'Faults around the end of service: n1 is killed (3.500 s to 4.000 s).',
        'Last fault before: n2 is killed (8.500 s to 9.000 s).',
      ],
    },
  });
});
