/** `harness check` with the workloads, short forms and flags of other tools, and with checkers that are chosen by name. */
import { mkdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import * as library from '../../checkers/index.ts';
import { decodeHistory, operationsOf } from '../../histories/index.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const answer = (file: string): string =>
  fileURLToPath(new URL(`../../histories/fixtures/answers/${file}`, import.meta.url));

/** Events such as `0 ok read [1 2]`, separated by `|`. The process `-` is left out. More fields may follow the value. */
const edn = (events: string): string =>
  events
    .split('|')
    .map((event) => {
      const [, process, type, f, rest] = /^\s*(\S+) (\w+) (\w+) ?(.*?)\s*$/.exec(event) ?? [];
      return `{${process === '-' ? '' : `:process ${process} `}:type :${type} :f :${f} :value ${rest || 'nil'}}\n`;
    })
    .join('');

/** An operation that completes before the next one begins. */
const op = (process: number | string, f: string, input = '', output = input, type = 'ok'): string =>
  `${process} invoke ${f} ${input} | ${process} ${type} ${f} ${output}`;
const all = (...operations: readonly string[]): string => edn(operations.join('|'));

const FINAL = ':final? true';
const finalRead = (process: number, found: string): string => op(process, 'read', `nil ${FINAL}`, `${found} ${FINAL}`);
const send = (offset: number | 'nil', value: number, key = 'a'): string =>
  op(0, 'send', `[[:send "${key}" ${value}]]`, `[[:send "${key}" [${offset} ${value}]]]`);
const pollOf = (process: number, records: string): string => op(process, 'poll', '[[:poll]]', `[[:poll ${records}]]`);
const poll = (records: string): string => pollOf(1, records);
const assign = (keys: string): string => op(1, 'assign', keys);
const seek = op(1, 'assign', '["a"] :seek-to-beginning? true');
const sent = [send(0, 7), send(1, 8), send(2, 9)];
const skipping = [op(1, 'subscribe', '["a"]'), poll('{"a" [[0 7]]}'), poll('{"a" [[2 9]]}'), poll('{}')];
const sessions = edn('0 ok write [:door 1] | 0 ok write [:door 2] | 1 ok read [:door 2] | 1 ok read [:door 1]');
const staleSet = all(op(0, 'add', '1'), op(1, 'read', '', '[]'), op(1, 'read', '', '[1]'));
const staleList = all(op(0, 'txn', '[[:append 1 5]]'), op(1, 'txn', '[[:r 1]]', '[[:r 1 []]]'));
const twice = all(op(0, 'enqueue', '1'), op(1, 'dequeue', '', '1'), op(1, 'dequeue', '', '1'));
const overdrawn = all(
  op(0, 'read', '', '{0 2, 1 10}'),
  op(0, 'transfer', '{:from 0 :to 1 :amount 5}'),
  op(0, 'read', '', '{0 -3, 1 15}'),
);
const rows = op(9, 'init', '{1 1, 2 2}');
const document = (text: string, read: string): string =>
  all(op(0, 'txn', `[[:w 1 ${text}]]`), op(1, 'txn', '[[:r 1 nil]]', `[[:r 1 ${read}]]`));

type Case = readonly [what: string, text: string, flags: string, code: 0 | 1 | 2, says: string];

const cases: readonly Case[] = [
  [
    'a broadcast that never arrives',
    all(op(0, 'broadcast', '4'), finalRead(0, '[4]'), finalRead(1, 'nil')),
    '',
    1,
    'Element 4 is lost',
  ],
  [
    'a broadcast that arrives twice',
    all(op(0, 'broadcast', '4'), finalRead(1, '[4 4]')),
    '',
    0,
    'line 4 has a message twice',
  ],
  [
    'a final read that a later one corrects',
    all(op(0, 'broadcast', '4'), finalRead(1, '[]'), finalRead(2, '[4]')),
    '',
    1,
    'Element 4 is lost',
  ],
  [
    'an earlier read that is not final',
    all(op(0, 'broadcast', '4'), op(1, 'read', '', '[]'), finalRead(2, '[4]')),
    '',
    0,
    'passes',
  ],
  [
    'a skip without :assign',
    all(
      ...sent,
      poll('{"a" [[0 7]]}'),
      poll('{"a" [[2 9]]}'),
      op(2, 'poll', '[[:poll]]', '[[:poll {"a" [[0 7] [1 8] [2 9]]}]]'),
    ),
    '',
    1,
    'skip',
  ],
  [
    'polls in order without :assign',
    all(...sent, poll('{"a" [[0 7]]}'), poll('{}'), poll('{"a" [[1 8] [2 9]]}')),
    '',
    0,
    'passes',
  ],
  [
    'polls after :subscribe',
    all(...sent, op(1, 'subscribe', '["a"]'), poll('{"a" [[0 7] [1 8] [2 9]]}')),
    '',
    0,
    'may skip records that another one has polled',
  ],
  ['a record that the group passed over', all(...sent, ...skipping), '', 1, 'skipped offset 1'],
  ['the same, if another consumer got it', all(...sent, ...skipping, pollOf(2, '{"a" [[1 8]]}')), '', 0, 'passes'],
  [
    'the same, if a poll that timed out may have got it',
    all(...sent, op(2, 'poll', '[[:poll]]', '[[:poll]]', 'info'), ...skipping),
    '',
    2,
    'read with a gap',
  ],
  ['a first poll after records that nobody got', all(...sent, poll('{"a" [[2 9]]}')), '', 1, 'skipped offset 0'],
  ['a send without an offset', all(send(0, 7), send('nil', 8), seek, poll('{"a" [[0 7] [1 8]]}')), '', 0, 'passes'],
  ['the same, out of order', all(send(1, 7), send('nil', 8), seek, poll('{"a" [[0 8] [1 7]]}')), '', 1, 'got offset 0'],
  ['the same, if nobody polls it', all(send(0, 7), send('nil', 8), seek, poll('{"a" [[0 7]]}')), '', 2, 'may be lost'],
  [
    'a send that completes with its value alone',
    all(op(0, 'send', '[[:send "a" 7]]'), poll('{"a" [[0 7]]}')),
    '',
    0,
    'passes',
  ],
  ['a polled record without an offset', all(...sent, seek, poll('{"a" [[0 7] [nil 8] [2 9]]}')), '', 0, 'passes'],
  ['the same, after a gap', all(...sent, seek, poll('{"a" [[0 7] [nil 9]]}')), '', 1, 'skipped offset 1'],
  ['completions of registers', sessions, '--at-least monotonic-reads', 1, 'Not monotonic-read consistent'],
  ['the same, at a level that holds', sessions, '--at-least read-your-writes', 0, 'passes'],
  [
    'completions that are linearizable only key by key',
    edn('0 ok write [1 1] | 0 ok read [2 nil] | 1 ok write [2 1] | 1 ok read [1 nil]'),
    '--at-least sequential --nil seen',
    1,
    'Not sequentially consistent',
  ],
  [
    'completions at a level of real time',
    edn('0 ok write 1 | 1 ok read 1'),
    '--at-least linearizable',
    2,
    'no real time',
  ],
  [
    'keys that are symbols',
    edn('0 ok write [x 1] | 1 ok read [x 0]'),
    '--at-least causal --model cas-register:{"x":0}',
    0,
    'passes',
  ],
  ['completions of a set', edn(`0 ok add 1 | 1 ok read [] | 1 ok read [1] ${FINAL}`), '', 0, 'passes'],
  ['the same, with a loss', edn(`0 ok add 1 | 1 ok read [] ${FINAL}`), '', 1, 'Element 1 is lost'],
  [
    'the same, sorted by process',
    edn(`0 ok add 1 | 0 ok read [1] ${FINAL} | 1 ok add 2 | 1 ok read [1 2] ${FINAL}`),
    '',
    1,
    'Element 2 is lost',
  ],
  [
    'the same, without a loss',
    edn(`0 ok add 1 | 0 ok read [1 2] ${FINAL} | 1 ok add 2 | 1 ok read [1 2] ${FINAL}`),
    '',
    0,
    'passes',
  ],
  [
    'the same, with a late line of another process',
    edn(`0 ok add 1 | 1 ok read [] ${FINAL} | 2 info add 2 | 0 ok read [1] ${FINAL}`),
    '',
    1,
    'Element 1 is lost',
  ],
  ['the same, if the read may be early', edn('0 ok add 1 | 1 ok read []'), '--checker set', 2, 'not read at the end'],
  ['completions of a counter', edn(`0 ok add 1 | 2 info add 2 | 1 ok read 2 ${FINAL}`), '', 1, 'found 2'],
  ['completions of a queue', edn('0 ok enqueue 1 | 1 ok drain [1]'), '--checker total-queue', 0, 'passes'],
  [
    'the same, with a loss',
    edn('0 ok enqueue 1 | 0 ok enqueue 2 | 1 ok drain [2]'),
    '--checker total-queue',
    1,
    'is lost',
  ],
  [
    'a drain on the first line',
    edn('1 ok drain [2] | 0 ok enqueue 1 | 0 ok enqueue 2'),
    '--checker total-queue',
    1,
    'is lost',
  ],
  [
    'a drain before more work',
    edn('0 ok drain [] | 0 ok enqueue 1 | 0 ok drain [1]'),
    '--checker total-queue',
    0,
    'passes',
  ],
  ['completions of identifiers', edn('0 ok generate 1 | 1 ok generate 1'), '', 1, 'twice'],
  [
    'completions of a log',
    edn('0 ok send [[:send 1 [0 7]]] | 1 ok poll [[:poll {1 [[0 7]]}]]'),
    '',
    2,
    'only completions',
  ],
  ['the same, with a violation', edn('0 ok send [[:send 1 [0 7]]] | 1 ok send [[:send 1 [0 8]]]'), '', 1, 'two values'],
  [
    'a set that was not empty, and whose checker was guessed',
    all(op(0, 'add', '1'), finalRead(1, '[7 1]')),
    '',
    2,
    "use --model 'g-set:[7]' --checker set.",
  ],
  ['a queue that began with a map', all(op(1, 'dequeue', '', '{:id 1}')), '', 2, 'which --model cannot name'],
  [
    'clients with names',
    all(op('"n1"', 'write', '1'), op('"n0"', 'write', '2'), op('"n0"', 'read', '', '1')),
    '',
    1,
    'client 0 is "n1", client 1 is "n0"',
  ],
  ['a file without times', staleSet, '', 1, 'The file has no times'],
  [
    'transactions of PolySI',
    'w(1,5,7,100)\nw(2,5,7,100)\nr(1,5,3,200)\nr(2,0,3,200)\n',
    '',
    1,
    'In the file, T0 begins on line 1, T2 begins on line 3',
  ],
  [
    'JSON with an index and names',
    ['invoke', 'ok']
      .map(
        (type, index) =>
          `${JSON.stringify({ index, time: index, process: 'a', type, f: 'txn', value: [['r', 0, null]] })}\n`,
      )
      .join(''),
    '',
    0,
    'VALID',
  ],
  ['a broadcast that is never read', all(op(0, 'broadcast', '4')), '', 2, 'not read at the end'],
  ['a stale read of a set', staleSet, '', 1, 'use --checker set, which it passes'],
  ['the same, with the checker', staleSet, '--checker set', 0, 'passes the checker set'],
  ['the same, as in elle-cli', staleSet, '-m set-full', 0, 'passes the checker set'],
  ['the same, with both checkers', staleSet, '--checker set,linearizable', 1, '1 of 2 checkers passed'],
  ['a counter that ends too low', all(op(0, 'add', '2'), finalRead(1, '0')), '', 1, 'adds sum to 2'],
  ['an echo', all(op(0, 'echo', '"a"', '{:type "echo_ok" :echo "a"}')), '', 0, 'checker echo'],
  ['a wrong echo', all(op(0, 'echo', '"a"', '{:type "echo_ok" :echo "b"}')), '', 1, 'sent "a", but got "b" back'],
  ['no echo', all(op(0, 'echo', '"a"', '"a" :error :net-timeout', 'info')), '', 1, 'no echo (net-timeout)'],
  [
    'a poll that skips',
    all(assign('["a"]'), ...sent, poll('{"a" [[0 7]]}'), poll('{"a" [[2 9]]}')),
    '',
    1,
    'skipped offset 1',
  ],
  [
    'a poll that goes back',
    all(assign('["a"]'), ...sent, poll('{"a" [[0 7] [1 8]]}'), poll('{"a" [[1 8] [2 9]]}')),
    '',
    1,
    'got offset 1',
  ],
  [
    'the same, after the key was given up',
    all(
      assign('["a"]'),
      ...sent,
      poll('{"a" [[0 7] [1 8]]}'),
      assign('[]'),
      assign('["a"]'),
      poll('{"a" [[1 8] [2 9]]}'),
    ),
    '',
    0,
    'checker log',
  ],
  [
    'a poll of two keys',
    all(send(0, 7), send(0, 7, 'b'), poll('{"a" [[0 7]], "b" [[0 6]]}')),
    '',
    1,
    'polled 6 of partition "b"',
  ],
  [
    'a record that final polls lack',
    all(...sent, seek, poll('{"a" [[0 7] [1 8]]}'), poll('{}')),
    '',
    1,
    'Offset 2 of partition "a" is lost',
  ],
  [
    'final polls without their records',
    all(...sent, poll('{"a" [[0 7]]}'), seek, poll('')),
    '',
    2,
    'does not say what some polls returned',
  ],
  [
    'the same, if only polled records count',
    all(...sent, poll('{"a" [[0 7]]}'), seek, poll('')),
    '--unread',
    0,
    'passes',
  ],
  ['the same, if no record was polled', all(...sent, seek, poll('')), '', 2, 'No poll returned a record'],
  ['a value that is delivered twice', twice, '--checker total-queue', 1, 'delivered twice'],
  ['the same, if that is allowed', twice, '--redelivers', 0, 'checker total-queue'],
  ['an overdrawn account', overdrawn, '', 0, 'fails --checker bank, the test of Jepsen: Account 0 is overdrawn'],
  ['the same, at a level', overdrawn, '--level serializable', 1, 'Account 0 is overdrawn'],
  ['the same, if that is allowed', overdrawn, '--model bank --allow-negative-balances', 0, 'checker bank'],
  ['another total', overdrawn, '--allow-negative-balances --total-amount 13', 1, 'hold 13 together'],
  [
    'a weaker level of registers',
    all(op(0, 'write', '1'), op(0, 'write', '2'), op(1, 'read', '', '1')),
    '--at-least sequential',
    0,
    'Not linearizable',
  ],
  [
    'no level of registers',
    all(op(0, 'write', '5'), op(0, 'read', '', '5'), op(0, 'read', '', '99')),
    '--checker consistency',
    1,
    'No level of consistency',
  ],
  [
    'any level of registers',
    all(op(0, 'write', '1'), op(0, 'write', '2'), op(1, 'read', '', '1')),
    '--checker consistency',
    0,
    'sequentially consistent',
  ],
  ['checkers that only report', staleSet, '--checker stats,availability,exceptions', 2, 'No promise was checked'],
  ['one of them beside a promise', staleSet, '--checker stats,set', 0, 'all 2 checkers passed'],
  ['faults that a file does not record', staleSet, '--checker nemesis', 2, 'does not record'],
  [
    "Elle's name of a level",
    staleList,
    '--model list-append --consistency-models strong-serializable',
    1,
    'not strict-serializable',
  ],
  ['several levels', staleList, '-c PL-3,strong-read-committed', 0, 'VALID'],
  [
    'several levels, of which one fails',
    staleList,
    '-c serializable,strong-snapshot-isolation',
    1,
    'not strong-snapshot-isolation',
  ],
  [
    'a first state and a level',
    all(op(0, 'txn', '[[:r 1 nil]]', '[[:r 1 0]]')),
    '--model rw-register:0 --level serializable',
    0,
    'VALID',
  ],
  ['another first state', all(op(0, 'txn', '[[:r 1 nil]]', '[[:r 1 0]]')), '--model rw-register:1', 1, 'INVALID'],
  [
    'completions, whose order is no real time',
    edn('0 ok txn [[:append 1 5]] | 1 ok txn [[:r 1 []]]'),
    '',
    0,
    'because the file has no real time',
  ],
  [
    'the same, at a level of real time',
    edn('0 ok txn [[:append 1 5]] | 1 ok txn [[:r 1 []]]'),
    '--level strict-serializable',
    2,
    'cannot show strict-serializable',
  ],
  [
    'completions in one session',
    edn('0 ok txn [[:append 1 5]] | 0 ok txn [[:r 1 []]]'),
    '',
    1,
    'not strong-session-serializable',
  ],
  [
    'completions without processes',
    edn('- ok txn [[:append 1 5]] | - ok txn [[:r 1 []]]'),
    '--level strong-session-serializable',
    2,
    'no real time and no processes',
  ],
  [
    'a stale read without processes',
    all(op('-', 'txn', '[[:append 1 5]]'), op('-', 'txn', '[[:r 1]]', '[[:r 1 []]]')),
    '',
    1,
    'not strict-serializable',
  ],
  [
    'a long fork',
    edn(
      '0 ok write [[:w 0 1]] | 1 ok write [[:w 1 1]] | 2 ok read [[:r 0 1] [:r 1 nil]] | 3 ok read [[:r 0 nil] [:r 1 1]]',
    ),
    '--model long-fork',
    1,
    'not snapshot-isolation',
  ],
  ['a map in another order', document('{:a 1 :b 2}', '{:b 2 :a 1}'), '', 0, 'VALID'],
  ['vectors that differ in their quotes', document('["a b"]', '["a" "b"]'), '', 1, 'nobody wrote'],
  [
    'a write of a new row',
    all(op(0, 'txn', '[[:w :x 1]]'), op(1, 'txn', '[[:rp :true nil]]', '[[:rp :true {:x 1}]]')),
    '',
    0,
    'VALID',
  ],
  ['a lost row', all(rows, op(0, 'txn', '[[:r 1 nil]]')), '', 1, 'did not find row 1'],
  [
    'a row that does not match',
    all(rows, op(0, 'txn', '[[:rp [:= 1] nil]]', '[[:rp [:= 1] {1 1, 2 2}]]')),
    '',
    1,
    'got row 2, whose value does not match',
  ],
  [
    'the text of PolySI, which begins at 0',
    'r(1,0,0,0)\r\nw(1,5,0,0)\r\n\r\nr(1,5,1,1)\r\n',
    '',
    0,
    'are strong-session-serializable',
  ],
  ['a session of PolySI that misses its write', 'w(1,5,0,0)\nr(1,0,0,1)\n', '', 1, 'not strong-session-serializable'],
  ['an aborted write of PolySI', 'w(1,5,0,-1)\nr(1,5,1,1)\n', '--level read-committed', 1, 'G1a'],
  [
    'named processes',
    edn('"a" invoke write 1 | :b invoke read | "a" ok write 1 | :b ok read 1'),
    '',
    0,
    'Assumed model cas-register',
  ],
  ['a get of nil after a put', all(op(0, 'put', '[1 2]'), op(1, 'get', '[1 nil]')), '', 1, 'read null from key 1'],
  [
    'a get with the key alone',
    all(op(0, 'put', '["x" 2]'), op(1, 'get', '"x"', '2'), op(1, 'delete', '"x"'), op(1, 'get', '"x"', '["x" nil]')),
    '',
    0,
    'VALID',
  ],
  [
    'appends with pairs',
    all(op(0, 'put', '[1 "a"]'), op(0, 'append', '[1 "b"]'), op(1, 'get', '[1 nil]', '[1 "ab"]')),
    '',
    0,
    'model kv',
  ],
  [
    'a fence that falls',
    all(
      op(0, 'acquire', '{:owner "a"}', '{:owner "a" :fence 2}'),
      op(0, 'release', '{:owner "a"}'),
      op(1, 'acquire', '{:owner "b"}', '{:owner "b" :fence 1}'),
    ),
    '',
    1,
    'model fenced-lock',
  ],
  [
    'fences as in Hazelcast',
    all(
      op(0, 'acquire', '"a"', '{:client "a" :fence 2}'),
      op(1, 'release', '"b"', '"b"', 'fail'),
      op(0, 'release', '"a"', '{:client "a" :fence 0}'),
      op(1, 'acquire', '"b"', '{:client "b" :fence 3}'),
    ),
    '',
    0,
    'model fenced-lock',
  ],
  [
    'an owner that only the completion names',
    all(op(0, 'acquire', '', '{:owner "a" :token 2}'), op(1, 'acquire', '', '{:owner "b" :token 3}')),
    '',
    1,
    'model fenced-lock',
  ],
  [
    'a vector in a register of numbers',
    all(op(0, 'write', '7'), op(1, 'read', '', '[7]')),
    '--model register',
    1,
    'nobody had written',
  ],
  ['a vector as the first state', all(op(0, 'read', '', '[1 2]')), '--model register:[1,2]', 0, 'VALID'],
];

test.each(cases)('%s', async (_what, text, flags, code, says) => {
  const result = await sandbox.run(`check ${sandbox.write('h.edn', text)} ${flags}`);
  expect(result.code, result.out + result.err).toBe(code);
  expect(result.out.replaceAll(/\s+/g, ' ')).toContain(says);
  expect(result.out).not.toContain('--recovery');
});

test('invented invocations reach neither the library nor an export', async () => {
  const transactions = edn('0 ok txn [[:append 1 5]] | 1 ok txn [[:r 1 []]]');
  expect(() => decodeHistory(sessions, 'h')).toThrow('h:1: expected invocations, got only completions');
  expect(decodeHistory(transactions, 'h').facts).toMatchObject({ lacksRealTime: true });
  for (const line of [`${sandbox.write('a', sessions)} --at-least causal`, sandbox.write('b', transactions)])
    expectRefusal(await sandbox.run(`export ${line} --format edn`), 'has no invocations');
});

test('a run of a built-in workload has no other initial state', async () => {
  const event = (type: string, index: number) =>
    `${JSON.stringify({ index, time: index, process: 0, type, f: 'dequeue', value: index === 0 ? {} : { value: 7 } })}\n`;
  const history = sandbox.write('history.jsonl', ['invoke', 'ok'].map(event).join(''));
  for (const [workload, code] of [
    ['built-in', 1],
    ['own', 2],
  ] as const) {
    sandbox.write('plan.json', JSON.stringify({ promise: { workload } }));
    expect((await sandbox.run(`check ${history} --checker total-queue`)).code).toBe(code);
  }
});

describe('refusals', () => {
  const ours = (f: string, value: string): string =>
    `{"index":0,"time":0,"process":0,"type":"invoke","f":"${f}","value":${value}}\n`;

  test.each([
    [ours('write', '{"key":"a"}'), '', /:1: .* the field value is missing/],
    [ours('tryAcquire', '{"resource":"r","owner":1}'), '', /:1: .* the field ttlMs is missing/],
    [ours('tryAcquire', '{"resource":"r","owner":1,"ttlMs":5}'), '', /choose with --checker: tokens, belief/],
    [ours('frobnicate', '{}'), '', /:1: no model supports the operation frobnicate/],
    [`; a comment\n\n${staleSet}`, '--checker counter', /:3: expected a valid input of add for checker counter/],
    [staleSet, '--checker sett', /did you mean set/],
    [staleSet, '--checker set --redelivers', /add total-queue to --checker/],
    [staleSet, '--level serializable', /judges transactions and banks/],
    [overdrawn, '--level read-committed', /total of a bank may change/],
    [staleList, '--model rw-register --level serializable', /:1: expected a valid input of txn for model rw-register/],
    [twice, '--model counter:1 --redelivers', /as --model fifo-queue:STATE, got a state of counter/],
    [twice, '--model log:1', /names a state of log, and this is a history of fifo-queue/],
    [staleList, '--model log:1', /names a state of log, and this is a history of transactions/],
    [all(...sent), '--model log:x', /--model log takes its next offset/],
    [sessions, '', /needs the invocations.* use --checker consistency/],
    [edn(`0 ok read [] ${FINAL} | 0 ok add 1`), '', /:2: .* after the final read of line 1 in its process, got add/],
    [sessions, '--checker liveness', /the checker liveness needs the invocations/],
    [all(send(0, 7), poll('{"a" [[nil 8]]}')), '', /:4: .*an offset for 8, which was sent 0 times/],
    [staleList, '--anomalies G1c', /use --level read-committed/],
    [edn('- invoke txn [[:r 1]] | - invoke txn [[:r 2]]'), '', /:2: expected a process, because the txn of line 1/],
    [all(send(0, 7), op(0, 'txn', '[[:poll]]')), '', /:3: .*transactions of Kafka are not judged/],
    ['w(1,5,0,0)\nr(1,5,1,0)\n', '', /:2: expected session 0 for transaction 0, got 1/],
    ['w(1,5,0,0)\nr(1,5,1)\n', '', /:2: expected r\(key,value,session,transaction\)/],
  ])('%s with "%s"', async (text, flags, message) => {
    expectRefusal(await sandbox.run(`check ${sandbox.write('h', text)} ${flags}`), message);
  });

  test.each([
    ['extra-field.jsonl', /:1: .* the field "remarks" does not belong to it/],
    ['other-key-in-completion.jsonl', /:2: ok write: expected key to be "SEAT", as in the invocation, got "seat"/],
  ])('%s', async (file, message) => expectRefusal(await sandbox.run(['check', answer(file)]), message));
});

test('the directory of a run says what its test promised', async () => {
  mkdirSync(sandbox.path('run/node-logs'), { recursive: true });
  sandbox.write('run/history.edn', staleSet);
  const check = async () => (await sandbox.json(`check ${sandbox.path('run')}`)).result;
  expect(await check()).toMatchObject({ valid: true, assumed: expect.stringContaining('a run of Maelstrom') });
  // Its registers begin unset, so no other start state excuses a read.
  sandbox.write('run/history.edn', all(op(0, 'read', '[0 nil]', '[0 3]')));
  expect(await check()).toMatchObject({ valid: false });
  sandbox.write('run/history.edn', staleList);
  expect(await check()).toMatchObject({ valid: false, level: 'strict-serializable' });
  sandbox.write('run/jepsen.log', '{:rate 5.0\n :consistency-models (:read-committed)\n :topology :grid}\n');
  expect(await check()).toMatchObject({ valid: true, level: 'read-committed' });
});

test('the library compares vectors by their contents', async () => {
  const read = (text: string) => decodeHistory(text, 'h.edn').history;
  const queue = (taken: string) => read(all(op(0, 'enqueue', '[1 2 3]'), op(1, 'dequeue', '', taken)));
  for (const algorithm of ['auto', 'wgl'] as const) {
    const valid = async (taken: string) =>
      (await library.check(queue(taken), library.modelFor('fifo-queue'), { algorithm })).valid;
    expect([await valid('[1 2 3]'), await valid('[1 2 4]')]).toEqual([true, false]);
  }
});

test.each([
  ['cas', { from: null, to: 1 }, { from: null, to: 1 }, 'the field applied of the output is missing'],
  ['read', {}, 4, 'the field value of the output is missing'],
  ['read', { key: 'a' }, { key: 'b', value: null }, 'as in the invocation'],
])('the library refuses a malformed %s: %#', async (f, input, output, says) => {
  const history = [
    { index: 0, time: 0, process: 0, type: 'invoke', f, value: input },
    { index: 1, time: 1, process: 0, type: 'ok', f, value: output },
  ] as const;
  const model = library.modelFor('cas-register');
  await expect(library.check(history, model)).rejects.toThrow(says);
  await expect(library.check(operationsOf(history), model)).rejects.toThrow(says);
});

test.each([
  ['{"a": [{"process": 0, "type": "invoke"}], "b": [{"process": 1, "type": "invoke"}]}', 'one list of events'],
  ['{"process": 0, "type": "\u202e"}', '\\u202e'],
  [all(op(0, 'broadcast', '1', '7'), finalRead(1, '[1]')), 'as in the invocation, got 7'],
  [all(op(0, 'enqueue', '1', '7'), op(1, 'dequeue', '', '1')), 'as in the invocation, got 7'],
  [all(op(0, 'transfer', '{:from 0 :to 1 :amont 3}')), 'a whole number as :amount'],
])('a refusal names what is wrong: %#', async (text, says) => {
  expectRefusal(await sandbox.run(`check ${sandbox.write('history.edn', text)}`), says);
});
