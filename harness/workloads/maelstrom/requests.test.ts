/** From operations to the bodies of requests, and from answers to outcomes. */
import { expect, test } from 'vitest';
import { DidNotHappen } from '../../../targets/client.ts';
import { parseJson } from '../../core/input.ts';
import type { Json } from '../../core/json.ts';
import { type Body, maelstromWorkloads } from './index.ts';
import { topologyOf } from './settings.ts';

type Name = keyof typeof maelstromWorkloads;

/** The node gives these answers, and then none. */
async function perform(name: Name, f: string, value: Json, ...answers: Body[]) {
  const sent: Body[] = [];
  const request = async (body: Body): Promise<Body> => {
    const answer = answers[sent.push(body) - 1];
    if (answer === undefined) throw new Error('no answer');
    return { type: `${body.type}_ok`, in_reply_to: 1, ...answer };
  };
  const outcome = await maelstromWorkloads[name].invoke(request, { f, value }).then(
    (output) => ({ ok: output }),
    (error: Error) => ({ [error instanceof DidNotHappen ? 'fail' : 'info']: error.message }),
  );
  return { sent, outcome };
}

const error = (code: Json | undefined): Body => ({ type: 'error', code, more: 'is allowed' });
const cas = { key: 1, from: 2, to: 3 };
const steps = [
  ['r', 1, null],
  ['append', 1, 5],
];

test.each<[Name, string, Json, Body, Body, Json]>([
  ['echo', 'echo', { value: 'a' }, { type: 'echo', echo: 'a' }, { echo: 'b', msg_id: 4 }, { value: 'a', echoed: 'b' }],
  [
    'unique-ids',
    'generate',
    {},
    { type: 'generate' },
    parseJson('{"id":9223372036854775809}') as Body,
    { id: 2n ** 63n + 1n },
  ],
  ['broadcast', 'broadcast', { element: 0 }, { type: 'broadcast', message: 0 }, {}, { element: 0 }],
  ['broadcast', 'read', {}, { type: 'read' }, { messages: null }, { elements: [] }],
  ['g-set', 'add', { element: 3 }, { type: 'add', element: 3 }, {}, { element: 3 }],
  ['g-set', 'read', {}, { type: 'read' }, { value: [3] }, { elements: [3] }],
  ['pn-counter', 'add', { delta: -2 }, { type: 'add', delta: -2 }, {}, { delta: -2 }],
  ['g-counter', 'read', {}, { type: 'read' }, { value: 7 }, { value: 7 }],
  ['lin-kv', 'read', { key: 1 }, { type: 'read', key: 1 }, error(20), { key: 1, value: null, error: 20 }],
  ['lin-kv', 'cas', cas, { type: 'cas', ...cas }, {}, { ...cas, applied: true }],
  ['lin-kv', 'cas', cas, { type: 'cas', ...cas }, error(22), { ...cas, applied: false }],
  ['txn-list-append', 'txn', steps, { type: 'txn', txn: steps }, { txn: steps }, steps],
  [
    'kafka',
    'send',
    { key: '7', msg: 1 },
    { type: 'send', key: '7', msg: 1 },
    { offset: 0 },
    { key: '7', msg: 1, offset: 0 },
  ],
  [
    'kafka',
    'poll',
    { offsets: { 7: 0 } },
    { type: 'poll', offsets: { 7: 0 } },
    { msgs: { 7: null } },
    { offsets: { 7: 0 }, msgs: {} },
  ],
  [
    'kafka',
    'assign',
    { keys: ['7'] },
    { type: 'list_committed_offsets', keys: ['7'] },
    { offsets: {} },
    { keys: ['7'], offsets: {} },
  ],
])('%s: %s', async (name, f, value, body, answer, ok) => {
  expect(await perform(name, f, value, answer)).toEqual({ sent: [body], outcome: { ok } });
});

test.each<[string, Body[]]>([
  ['ok', [{}]],
  ['fail', [error(30)]],
  ['info', []],
])('a poll commits its highest offsets, and keeps its records if that ends as %s', async (commit, answers) => {
  const msgs = {
    7: [
      [3, 1],
      [5, 2],
    ],
  };
  const { sent, outcome } = await perform('kafka', 'poll', { offsets: { 7: 3 } }, { msgs }, ...answers);
  expect(sent[1]).toEqual({ type: 'commit_offsets', offsets: { 7: 5 } });
  expect(outcome).toEqual({ ok: { offsets: { 7: 3 }, msgs, commit } });
});

test.each<[string, readonly (Json | undefined)[]]>([
  ['fail', [1, 10, 11, 12, 14, 20, 21, 22, 30]],
  ['info', [0, 13, 2, 1000, '11', null, undefined]],
])('a write ends as %s with the codes %j, and a read always fails', async (type, codes) => {
  for (const code of codes) {
    expect((await perform('g-counter', 'add', { delta: 1 }, error(code))).outcome).toHaveProperty(type);
    expect((await perform('g-counter', 'read', {}, error(code))).outcome).toHaveProperty('fail');
  }
});

test('without an answer, a write is unknown and a read has failed', async () => {
  expect((await perform('lin-kv', 'write', { key: 1, value: 1 })).outcome).toEqual({ info: 'no answer' });
  expect((await perform('lin-kv', 'read', { key: 1 })).outcome).toEqual({ fail: 'no answer' });
});

test.each<[Name, string, Json, Body, string]>([
  ['g-set', 'read', {}, { type: 'read' }, 'read: type must be "read_ok" or "error", got "read"'],
  ['g-set', 'read', {}, { messages: [] }, 'read: the field value is missing, and "messages" is not allowed'],
  ['broadcast', 'broadcast', { element: 1 }, { message: 1 }, 'broadcast: the field "message" is not allowed'],
  ['broadcast', 'read', {}, { messages: [1, '2'] }, 'read: messages[1] must be a whole number, got "2"'],
  ['g-counter', 'read', {}, { value: 1.5 }, 'read: value must be a whole number, got 1.5'],
  ['g-counter', 'read', {}, { value: 1, msg_id: 'a' }, 'read: msg_id must be a whole number'],
  ['kafka', 'poll', { offsets: {} }, { msgs: null }, 'poll: msgs must be an object, got null'],
  ['kafka', 'poll', { offsets: {} }, { msgs: { 7: [5] } }, 'poll: msgs["7"][0] must be a list of length 2, got 5'],
  ['txn-list-append', 'txn', steps, { txn: steps.slice(1) }, 'txn: txn must be a list of length 2'],
  [
    'txn-rw-register',
    'txn',
    [['w', 1, 2]],
    { txn: [['w', 1, 3]] },
    'txn: txn[0][2] must be 2, as in the request, got 3',
  ],
])('%s: a malformed answer to %s names its field (%#)', async (name, f, value, answer, text) => {
  const { outcome } = await perform(name, f, value, answer);
  expect(outcome).toEqual({ info: expect.stringContaining(`malformed answer to ${text}`) });
});

test.each([
  ['grid', 'abcde', 'db eca b ae bd'],
  ['grid', 'a', ''],
  ['line', 'abc', 'b ac b'],
  ['total', 'abc', 'bc ac ab'],
  ['tree', 'abcdef', 'bc ade af b b c'],
  ['tree4', 'abcdefg', 'bcde afg a a a b b'],
])('the topology %s of %s', (name, nodes, expected) => {
  const lists = Object.values(topologyOf(name, [...nodes]));
  expect(lists.map((list) => list.join('')).join(' ')).toBe(expected);
});
