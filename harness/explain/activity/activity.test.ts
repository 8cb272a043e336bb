/** The rules of a node's list and of a loop, on steps that the test makes. */
import { expect, test } from 'vitest';
import { contentIn, plainData } from '../../core/contents.ts';
import type { Json, JsonObject } from '../../core/json.ts';
import { msToNs } from '../../core/time.ts';
import { type Activity, type ActivityStep, type Entry, inOrder } from './activity.ts';
import { Arrivals } from './arrivals.ts';
import { listOf } from './list.ts';
import { loopIn } from './loop.ts';
import { linesOf, standstillSections } from './words.ts';

const END_NS = msToNs(10_000);
const activityOf = (...steps: readonly (readonly ActivityStep[])[]): Activity => ({
  of: 'original',
  source: 'replay',
  nodes: ['n1', 'n2', 'n3'],
  steps: inOrder(...steps),
  fromNs: 0,
  toNs: END_NS,
  endNs: END_NS,
  focusNs: END_NS,
  notes: [],
});
const step = (ms: number, node: string, ...entries: Entry[]): ActivityStep => ({ timeNs: msToNs(ms), node, entries });
const beat = (fields: Json, marks: Partial<Entry> = {}): Entry => ({
  kind: 'in',
  peer: 'n2',
  name: 'beat',
  fields,
  ...marks,
});
const times = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at));

test.each<[string, Entry[], number[]]>([
  ['equal steps', times(9, () => beat({ round: 1 })), [1, 8]],
  ['a counter', times(9, (round) => beat({ round })), [1, 1, 6, 1]],
  ['a counter that stops', times(9, (round) => beat({ round: Math.min(round, 5) })), [1, 1, 3, 1, 3]],
  ['another field that changes', times(9, (round) => beat({ round, term: round < 5 ? 1 : 2 })), [1, 1, 2, 1, 1, 2, 1]],
  ['a counter that falls', times(9, (round) => beat({ round: round % 5 })), [1, 1, 2, 1, 1, 2, 1]],
  ['a second copy', times(9, (at) => beat({}, at === 4 ? { copy: 2 } : {})), [1, 3, 1, 4]],
  ['another sender', times(9, (at) => beat({}, at === 4 ? { peer: 'n3' } : {})), [1, 3, 1, 4]],
  ['the wrong answer', times(9, (at) => beat({}, at === 4 ? { isWitness: true } : {})), [1, 3, 1, 4]],
  ['a restart', times(9, (at) => (at === 4 ? { kind: 'start' } : beat({}))), [1, 3, 1, 1, 3]],
  ['equal statements', times(3, () => ({ kind: 'query', text: 'GET a' })), [1, 1, 1]],
  ['a few writes', times(5, (term) => ({ kind: 'write', fields: { term } })), [1, 1, 1, 1, 1]],
  ['endless writes', times(50, (term) => ({ kind: 'write', fields: { term } })), [1, 1, 47, 1]],
])('folds only repetitions: %s', (_, entries, sizes) => {
  const { rows } = listOf(activityOf(entries.map((entry, at) => step(at, 'n1', entry))), { node: 'n1' });
  expect(rows.map(({ steps }) => steps.length)).toEqual(sizes);
});

test.each([
  ['near', 400, 400],
  ['too far', 100, 440],
])('where the list begins if an operation of the violation is %s', (_, witnessMs, fromMs) => {
  const steps = times(500, (at) =>
    step(at, 'n1', beat({}, { name: `call${at}`, ...(at === witnessMs && { isWitness: true }) })),
  );
  expect(listOf(activityOf(steps), { node: 'n1' }).fromNs).toBe(msToNs(fromMs));
});

test('the last call of a series is shown with its answer, although all answers are equal', () => {
  const calls = times(6, (term) => [
    step(10 * term, 'n1', beat({ term }, { name: 'Raft/Vote' })),
    step(10 * term + 1, 'n1', { kind: 'out', peer: 'n2', name: 'Raft/Vote OK' }),
  ]);
  const { rows } = listOf(activityOf(...calls), { node: 'n1' });
  expect(rows.slice(-3).flatMap((row) => linesOf(row).map(({ text }) => text))).toEqual([
    '7 repetitions: Raft/Vote OK, Raft/Vote',
    'Raft/Vote term=5',
    'Raft/Vote OK',
  ]);
});

test.each<[JsonObject, string[]]>([
  [{ role: 'node', primary: false }, []],
  [{ role: 'up' }, []],
  [{ role: 'down' }, ['n1: node', 'n2: down']],
  [{ role: 'node', paused: true }, ['n1: node', 'n2: node (paused)']],
  [{ role: 'node', term: 2 }, ['n1: node', 'n2: node term=2']],
])('the nodes of a standstill are listed only if a status says something: %j', (status, lines) => {
  const nodes = [
    { node: 'n1', status: { role: 'node' } },
    { node: 'n2', status },
  ];
  expect(standstillSections({ of: 'original', atNs: END_NS, nodes })[2].lines).toEqual(lines);
});

test('the list ends at the violation, and without one it begins at the start', () => {
  const all = activityOf(times(3_000, (at) => step(at, 'n1', { kind: 'status', fields: { left: 3_000 - at } })));
  const list = (focusNs?: number) => listOf({ ...all, focusNs }, { node: 'n1', rows: 10 });
  expect(list(msToNs(2_000))).toMatchObject({ fromNs: msToNs(1_991), toNs: msToNs(2_000), status: { left: 1_010 } });
  expect(list()).toMatchObject({ fromNs: 0, toNs: msToNs(9) });
});

test.each<[Partial<Entry>, string]>([
  [{ name: 'Log/Push ABORTED', fields: { 'grpc-message': 'a conflict' } }, 'Log/Push ABORTED "a conflict"'],
  [{ name: 'PUT /log 409', text: 'a conflict' }, 'PUT /log 409 "a conflict"'],
  [{ name: 'PUT /log 200', text: 'a body' }, 'PUT /log 200'],
])('a refusal before a standstill keeps its text: %j', (answer, text) => {
  const loop = loopIn(activityOf([step(9_000, 'n1', { kind: 'out', peer: 'n2', ...answer })]));
  const [{ lines }] = standstillSections({ of: 'original', atNs: END_NS, nodes: [], loop });
  expect(lines.at(-1)).toBe(`The last messages outside of this: n1 sent ${text} at 9.000 s.`);
});

test('marks late and overtaken messages, and further copies', () => {
  const arrivals = new Arrivals();
  const sent = (message: number) => ({ message, from: 'n2', to: 'n1', sentNs: msToNs(message), copies: 0 });
  const [first, second] = [sent(0), sent(1)];
  const all = [arrivals.add(second, msToNs(2)), arrivals.add(first, msToNs(50)), arrivals.add(second, msToNs(60))];
  const steps = [step(0, 'n1', ...all.map((one) => arrivals.entryOf(one, {})))];
  expect(linesOf({ steps, isFolded: false }).map(({ mark }) => mark)).toEqual([
    '',
    '[late, overtaken, sent at 0.0000]',
    '[second copy, sent at 0.0010]',
  ]);
});

test('a long list loses its middle, and no field after it', () => {
  const row = { steps: [step(0, 'n1', beat({ log: times(9, (at) => at), index: 0, id: '0' }))], isFolded: false };
  expect(linesOf(row)[0]?.text).toBe('beat log=[0 1 2 (3 more) 6 7 8] index=0 id="0"');
  expect(linesOf(row, true)[0]?.text).toContain('[0 1 2 3 4 5 6 7 8]');
});

test('equal messages share a line only if they go to different peers', () => {
  const entries = ['n2', 'n3', 'n2'].map((peer): Entry => ({ kind: 'out', peer, name: 'beat' }));
  const lines = linesOf({ steps: [step(0, 'n1', ...entries)], isFolded: false });
  expect(lines.map(({ label }) => label)).toEqual(['to n2,n3', 'to n2']);
});

test('reads any value and any bytes', () => {
  const value: { [name: string]: unknown } = { map: new Map([[1, new Set([2n])]]), bytes: new Uint8Array(2) };
  value.self = value;
  expect(plainData(value)).toEqual({ map: { 1: [2n] }, bytes: '(2 bytes)', self: '(nested too deeply)' });
  expect(contentIn(Buffer.from('{"a":1}\n{"a":2}\n')).fields).toEqual([{ a: 1 }, { a: 2 }]);
  expect(contentIn(Buffer.from('{"password":"abc')).text).toBe('{"password":"***"');
});

test('a loop has each kind once, a request before its answer, and no burst that has ended', () => {
  const out = (peer: string, name: string, fields: Json): Entry => ({ kind: 'out', peer, name, fields });
  const loop = loopIn(
    activityOf(
      times(100, (at) => step(100 * at + 1, 'n2', out('n1', 'no', { hint: at % 2 }))),
      times(100, (term) => step(100 * term, 'n1', out('n2', 'vote', { term, index: 4 }))),
      times(5, (at) => step(5_000 + at, 'n1', out('n3', 'snapshot', {}))),
    ),
  );
  expect(standstillSections({ of: 'original', atNs: END_NS, nodes: [], loop })[0].lines).toEqual([
    'n3 sends nothing.',
    'n1 -> n2: vote term=98 index=4 (every 100 ms; growing: term)',
    'n2 -> n1: no hint=0 (every 100 ms; varying: hint)',
    '5 messages of kinds that do not repeat.',
    'The last messages outside of this: n1 sent snapshot at 5.004 s.',
  ]);
});

test('a segment with a part of a call does not make its fields vary', () => {
  const vote = (at: number): Entry => ({
    kind: 'out',
    peer: 'n2',
    name: 'Raft/Vote',
    fields: at % 2 ? { term: at, index: 4 } : undefined,
  });
  const { messages } = loopIn(activityOf(times(100, (at) => step(100 * at, 'n1', vote(at)))));
  expect(messages).toMatchObject([{ fields: { index: 4 }, growing: ['term'], varying: [] }]);
});

const ANSWERED = 'health checks of gRPC, which are answered.';

test.each<[string, Partial<Entry> | undefined, number, string[]]>([
  ['come last', {}, 100, ['n3 -> n1: Log/Fence', `Also ${ANSWERED}`]],
  [
    'leave room for the last other call',
    {},
    1,
    ['n3 sends nothing.', `Only ${ANSWERED}`, 'Last: n3 sent Log/Fence at 0.002 s.'],
  ],
  [
    'are told without an answer',
    undefined,
    100,
    ['n2 sends nothing.', 'n1 -> n2: Health/Check', 'n3 -> n1: Log/Fence'],
  ],
  ...[{ name: 'Health/Check UNAVAILABLE' }, { fields: { status: 'NOT_SERVING' } }, { lost: 'loss' as const }].map(
    (answer): [string, Partial<Entry>, number, string[]] => [
      `are told with ${JSON.stringify(answer)}`,
      answer,
      100,
      ['n1 -> n2: Health/Check', 'n2 -> n1: ', 'n3 -> n1: Log/Fence'],
    ],
  ),
])('health checks %s', (_, answer, calls, starts) => {
  const sends = (length: number, ms: number, from: string, entry: Omit<Entry, 'kind'>) =>
    times(length, (at) => step(100 * at + ms, from, { kind: 'out', ...entry }));
  const activity = activityOf(
    sends(100, 0, 'n1', { peer: 'n2', name: 'Health/Check' }),
    sends(answer ? 100 : 0, 1, 'n2', { peer: 'n1', name: 'Health/Check OK', ...answer }),
    sends(calls, 2, 'n3', { peer: 'n1', name: 'Log/Fence' }),
  );
  const [{ lines }] = standstillSections({ of: 'original', atNs: END_NS, nodes: [], loop: loopIn(activity) }, true);
  expect(lines.toSorted()).toEqual(starts.toSorted().map((start) => expect.stringContaining(start)));
  if (calls > 1 && starts.length === 2) expect(lines.at(-1)).toContain(ANSWERED);
});

test('a cluster may also send nothing', () => {
  const [{ lines }] = standstillSections({ of: 'original', atNs: END_NS, nodes: [], loop: loopIn(activityOf()) });
  expect(lines).toEqual(['Nothing is sent for 6.7 s.']);
});

test('the short form begins with the replica that is behind, and ends with clients and paused nodes', () => {
  const sends = (ms: number, from: string, peer: string, name: string) =>
    times(100, (at) => step(100 * at + ms, from, { kind: 'out', peer, name }));
  const activity = activityOf(
    sends(0, 'n2', 'c1', 'refuse'),
    sends(1, 'n2', 'n1', 'snapshot'),
    sends(2, 'n3', 'n2', 'appended'),
    sends(3, 'n2', 'n4', 'snapshot'),
    sends(4, 'n4', 'n2', 'busy'),
  );
  const names = ['n1', 'n2', 'n3', 'n4'];
  const nodes = names.map((node) => ({ node, status: { role: 'up', paused: node === 'n1', id: node } }));
  const loop = loopIn({ ...activity, nodes: names });
  const sections = standstillSections({ of: 'shrunk', atNs: END_NS, nodes, loop, behind: ['n4'] }, true);
  expect(sections.map(({ lines }) => lines.map((line) => line.split(':')[0]))).toEqual([
    ['n2 -> n4', 'n4 -> n2', 'n3 -> n2', 'n1 sends nothing.', 'n2 -> clients', 'n2 -> n1'],
    [],
    ['n4', 'n2', 'n3', 'n1'],
  ]);
});
