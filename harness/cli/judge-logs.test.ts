/** Home-made logs of events, and the usual operations of maps, counters and queues. */
import { expect, test } from 'vitest';
import { type DecodeOptions, decodeHistory } from '../../histories/index.ts';
import { judgeFile } from '../actions/check/judge-history.ts';
import { judgeHistory } from '../runner/verdict/judge.ts';

const { signal } = new AbortController();

function judge(text: string, assumed = {}, options: DecodeOptions = {}) {
  return judgeFile({
    ...decodeHistory(text, 'f', options),
    name: 'f',
    model: options.model,
    nil: undefined,
    assumed,
    judging: { signal },
  });
}

/** Writes 1 and 2, and then reads. */
const logOf = (form: Form, read: number): string =>
  [...form('put', 1, 0), ...form('put', 2, 1), ...form('get', read, 2)]
    .map((one) => `${typeof one === 'string' ? one : JSON.stringify(one)}\n`)
    .join('');
type Form = (op: string, value: number, id: number) => readonly unknown[];
const sent = (op: string, value: number) => (op === 'put' ? value : undefined);
const got = (op: string, value: number) => (op === 'get' ? value : undefined);

test.each<[string, Form, string?]>([
  [
    'the events of Porcupine',
    (Op, v, Id) => [
      { ClientId: 0, Kind: false, Value: { Op, Key: 'x', Value: sent(Op, v) ?? 0 }, Id },
      { ClientId: 0, Kind: true, Value: { Value: got(Op, v) ?? 0 }, Id },
    ],
  ],
  [
    'requests and responses',
    (type, v, id) => [
      { id, ev: 'call', request: { type, key: 'x', value: sent(type, v) } },
      { id, ev: 'ret', response: { ok: true, value: got(type, v) } },
    ],
  ],
  [
    'enums of Rust',
    (op, v, id) => [
      { id, kind: 'Invoke', op: { [op]: { key: 'x', value: sent(op, v) } } },
      { id, kind: 'Return', result: got(op, v) ?? 'Ok' },
    ],
  ],
  [
    'lists of arguments',
    (op, v, thread) => [
      { thread, type: 'call', op, args: op === 'put' ? ['x', v] : ['x'] },
      { thread, type: 'return', result: got(op, v) },
    ],
  ],
  [
    'short names',
    (f, v, id) => [
      { p: 1, type: 'invoke', f, k: 'x', v: sent(f, v), t: 2 * id },
      { p: 1, type: 'ok', f, k: 'x', v, t: 2 * id + 1 },
    ],
  ],
  [
    'a status in the result',
    (op, v, id) => [
      { id: 2 * id, client: 'a', type: 'invoke', op, value: sent(op, v) },
      { id: 2 * id + 1, client: 'a', type: 'return', result: 'ok', value: v },
    ],
  ],
  [
    'two fields for times',
    (op, v, id) => [
      { id, type: 'call', op, value: sent(op, v), call_ns: 2 * id + 1 },
      { id, type: 'return', value: v, return_ns: 2 * id + 2 },
    ],
  ],
  [
    'answers with the number of their request',
    (op, v, req) => [
      { req, event: 'call', op, value: sent(op, v) },
      { req, event: 'answer', result: got(op, v) },
    ],
  ],
  ['two times in a list', (op, value, id) => [{ op, value, realTime: [2 * id, 2 * id + 1] }]],
  ['two times in an object', (op, value, id) => [{ op, value, time: { end: 2 * id + 1, begin: 2 * id } }]],
  [
    'EDN',
    (op, v, id) => [
      `{:id ${id} :type :call :op :${op} :key "x" :arg ${sent(op, v) ?? 'nil'}}`,
      `{:id ${id} :type :return :ret ${got(op, v) ?? 'nil'}}`,
    ],
  ],
  [
    'the pairs of Jepsen',
    (op, v) => [
      { client: 0, type: 'invoke', op, value: ['x', sent(op, v)] },
      { client: 0, type: 'ok', op, value: ['x', v] },
    ],
  ],
  [
    'a key and a result in one field',
    (op, v) => [
      { client: 0, type: 'call', op, a: 'x', b: sent(op, v) },
      { client: 0, type: 'ok', a: got(op, v) },
    ],
    'value=b,result=a,key=a',
  ],
  [
    'other names',
    (name, v, id) => [
      { id, client: 0, type: 'invoke', name, path: 'x', hash: sent(name, v) },
      { id, client: 0, type: 'return', seen: got(name, v) },
    ],
    'op=name,value=hash,result=seen',
  ],
  [
    'rows with other names',
    (op, v, id) => [
      { op, data: sent(op, v), result: { value: got(op, v) }, invoke_tick: 2 * id, return_tick: 2 * id + 1 },
    ],
    'start=invoke_tick,end=return_tick,value=data',
  ],
])('%s', async (_, form, flag) => {
  if (flag !== undefined) expect(() => judge(logOf(form, 2))).toThrow(/--columns \w+=NAME.*--skeleton/);
  const options =
    flag === undefined ? {} : { columns: Object.fromEntries(flag.split(',').map((part) => part.split('='))) };
  for (const read of [1, 2]) {
    const { valid, because } = await judge(logOf(form, read), {}, options);
    expect(valid, because).toBe(read === 2);
  }
});

const lines = (text: string): string => `${text.replaceAll(' | ', '\n')}\n`;
const rows = (text: string): string =>
  `op,key,value,result,start,end\n${text
    .split(' | ')
    .map((row, at) => `${row},${2 * at},${2 * at + 1}\n`)
    .join('')}`;
/** Each operation is `name,argument,answer`. */
const events = (text: string): string =>
  `client,event,op,value\n${lines(text).replace(/(.*),(.*),(.*)/g, '1,call,$1,$2\n1,return,$1,$3')}`;
const objects = (...all: object[]): string =>
  JSON.stringify(all.map((one, at) => ({ ...one, start: 2 * at, end: 2 * at + 1 })));
const jepsen = (extra: (at: number) => object): string =>
  logOf(
    (op, value, id) =>
      ['invoke', 'ok'].map((type, at) => ({
        process: 0,
        type,
        f: op === 'put' ? 'write' : 'read',
        value: at ? value : sent(op, value),
        time: 2 * id + at,
        ...extra(2 * id + at),
      })),
    1,
  );

/** Rows of `op,expected,new,result`, one after the other. */
const swaps = (text: string, result = 'result'): string =>
  lines(
    [
      `op,expected,new,${result},start,end`,
      ...text.split(' | ').map((row, at) => `${row},${2 * at},${2 * at + 1}`),
    ].join(' | '),
  );

test('a lost update names its two clients', async () => {
  const cas = 'client,op,expected,value,start,end | anna,put,,1,1,2 | ben,cas,1,2,3,6 | cleo,cas,1,3,4,7';
  expect((await judge(lines(cas))).because).toMatch(/^Lost update: clients ("ben" and "cleo"|"cleo" and "ben") both/);
});

test.each<[what: string, text: string, verdict: boolean | string, assumed?: object]>([
  ...['(empty)', 'ErrEmpty', '<none>', 'redis: nil', 'leer', '0'].map((word): [string, string, string] => [
    word,
    rows(`deq,,,${word} | enq,,a, | deq,,,a`),
    'taken',
  ]),
  ['a word that is illegal as nothing', rows('put,x,a, | get,x,,gone'), false],
  ['a word that was written', rows('enq,,gone, | deq,,,gone | deq,,,gone'), false],
  [
    'a word beside appends',
    rows('append,x,a, | append,x,b, | get,x,,ab | del,x,, | get,x,,gone'),
    true,
    { taken: 'empty:gone' },
  ],
  ['a wrapped value', rows('put,x,1, | get,x,,Some(1)'), 'wrapped'],
  ['a wrapped value that is stale', rows('put,x,1, | put,x,2, | get,x,,get_ok:1'), false],
  ['a cas with a map', rows('put,x,1, | cas,x,"{""new"":2,""old"":1}",true | get,x,,2'), true],
  ['previous values', rows('put,x,a, | put,x,b,a | remove,x,,b'), true],
  ['puts that all found nothing', rows('put,x,a, | put,x,b, | get,x,,b'), false, { 'field.result': 'previous' }],
  ['a name for the previous value', rows('getset,x,a, | getset,x,b,'), false],
  ['echoes', rows('put,x,a,a | put,x,b,b | get,x,,b'), true],
  ['counts', rows('incr,x,,0 | incr,x,,1'), 'field.result'],
  ['previous counts', rows('incr,x,,0 | incr,x,5,1 | decr,x,,6'), true, { 'field.result': 'previous' }],
  ['the same count twice', rows('incrementAndGet,x,,1 | incrementAndGet,x,,1'), false],
  ['a counter that began later', rows('getAndAdd,x,1,7 | get,x,,8'), ''],
  ['counts as values', lines('op,value,start,end | incr,1,1,2 | incr,2,3,4 | get,2,5,6'), 'field.value'],
  ...[1, 2].flatMap((size): [string, string, boolean][] => [
    [`a map of ${size}`, rows(`put,x,a, | put,y,a, | del,x,, | size,,,${size}`), size === 1],
    [`texts of ${size}`, rows(`append,x,a, | put,y,a, | del,x,, | size,,,${size}`), size === 1],
    [`a set of ${size}`, rows(`add,,a,true | add,,a,false | size,,,${size}`), size === 1],
    [`a stack of ${size}`, rows(`push,,a, | len,,,${size}`), size === 1],
  ]),
  ['another spelling in the answer', lines('client,type,op,value | 0,call,GET, | 0,return,get,'), true],
  ['only a cas', rows('put,x,1, | cas,x,1->2,true'), true],
  ['only writes', rows('put,x,1,'), ''],
  [
    'a call without an answer',
    lines('client,type,op,value | 0,call,put,1 | 0,call,get, | 0,return,get,1'),
    'unanswered',
  ],
  ['another event', lines('client,type,op,value | ,init,,1 | 0,call,get, | 0,return,get,1'), 'other-events'],
  ['a field that Jepsen ignores', jepsen((at) => (at % 2 ? { tstag: at } : {})), false],
  ['a label', jepsen(() => ({ level: 30, service: { name: 'kv' } })), false],
  ['a field that denies an ok', jepsen((at) => (at === 3 ? { status: 500 } : {})), 'field.status'],
  [
    'an ok that timed out',
    jepsen((at) => (at === 3 ? { timed_out: true } : {})),
    true,
    { 'field.timed_out': 'unknown' },
  ],
  ['an ok with an object as its error', jepsen((at) => (at === 3 ? { err: { code: 503 } } : {})), 'field.err'],
  [
    'a failure that may have happened',
    jepsen((at) => (at === 3 ? { type: 'fail', indeterminate: true } : at === 5 ? { value: 2 } : {})),
    'field.indeterminate',
  ],
  [
    'a late read that found nothing',
    jepsen(() => ({ time: undefined })).repeat(20) +
      jepsen((at) => ({ time: undefined, ...(at === 5 && { found: false }) })),
    'field.found',
  ],
  ['a write with a condition', jepsen((at) => (at === 2 ? { expected: 7 } : {})), 'field.expected'],
  ['one key in two tables', jepsen((at) => ({ key: 'k', table: at === 2 || at === 3 ? 'b' : 'a' })), 'field.table'],
  [
    'an unusual word with the flag for usual ones',
    rows('enq,,a, | deq,,,a | deq,,,ghost'),
    'unwritten',
    { taken: 'empty' },
  ],
  ['0 from a queue that says -1', rows('deq,,,-1 | enq,,5, | deq,,,5 | deq,,,0'), false, { taken: 'empty' }],
  ['counts that equal their amounts', events('addAndGet,1,1 | addAndGet,1,1 | get,,2'), 'field.value'],
  ['echoed amounts', events('getAndAdd,5,5 | get,,5'), true, { 'field.value': 'ignored' }],
  ['negative counts', lines('op,value,start,end | decr,-1,1,2 | decr,-2,3,4'), true, { 'field.value': 'new' }],
  ['a header', `{"model":"register"}\n${jepsen(() => ({}))}`, false],
  ['a header with a state', `{"init":1}\n${jepsen(() => ({}))}`, 'field.init'],
  ['a header with an empty state', `{"init":{}}\n${jepsen(() => ({}))}`, false],
  ['a header with a model and its state', `{"model":"cas-register:5"}\n${jepsen(() => ({}))}`, 'field.model'],
  ['a flag on one call', jepsen((at) => ({ key: 'k', ...(at === 2 && { lwt: true }) })), false],
  ['a write that expects 0', jepsen((at) => (at === 2 ? { expected: 0 } : {})), 'field.expected'],
  ['a write that expects null', jepsen((at) => (at === 2 ? { expected: null } : {})), 'field.expected'],
  [
    'a row that expects null',
    objects({ op: 'put', value: 1 }, { op: 'put', value: 2, expected: null }, { op: 'get', value: 2 }),
    'field.expected',
  ],
  [
    'a delete that expects null',
    objects({ op: 'put', value: 1 }, { op: 'delete', expected: null }, { op: 'get', value: null }),
    false,
    { 'field.expected': 'condition' },
  ],
  ['a first put that expects null', objects({ op: 'put', value: 1, expected: null }, { op: 'get', value: 1 }), true],
  [
    'a stale read beside an expected null',
    objects({ op: 'put', value: 1, expected: null }, { op: 'put', value: 2 }, { op: 'get', value: 1 }),
    false,
  ],
  [
    'null beside empty cells',
    'op,value,expected,start,end\nput,1,,1,2\nput,2,None,3,4\nget,2,,5,6\n',
    'field.expected',
  ],
  ...[1, 'ann'].map((value): [string, string, string] => [
    `a put-if-absent that answers the ${value} that it found`,
    objects(
      { op: 'put', value, expected: null, result: null },
      { op: 'put', value: 8, expected: null, result: value },
      { op: 'get', result: value },
    ),
    'field.expected',
  ]),
  ...['null', 'None', '-', '0'].flatMap((cell): [string, string, boolean | string, object?][] => {
    const [alone = '', mixed = ''] = ['get,2,,5,6', 'put,3,2,5,6 | get,3,,7,8'].map((rest) =>
      lines(`op,value,expected,start,end | put,1,${cell},1,2 | put,2,${cell},3,4 | ${rest}`),
    );
    const condition = { 'field.expected': 'condition' };
    return [
      [`${cell} in every put`, alone, 'field.expected'],
      [`${cell} in every put, as a condition`, alone, false, condition],
      [`${cell} in every put, as a filler`, alone, true, { ...condition, 'blank-condition': 'none' }],
      [`${cell} beside a condition`, mixed, 'blank-condition', condition],
      [`${cell} as a filler`, mixed, true, { ...condition, 'blank-condition': 'none' }],
      [`${cell} as a condition`, mixed, false, { ...condition, 'blank-condition': 'condition' }],
    ];
  }),
  [
    'a put-if-absent in a CSV that answers what it found',
    lines('op,value,expected,result,start,end | put,ann,null,null,1,2 | put,bob,null,ann,3,4 | get,,,ann,5,6'),
    'field.expected',
  ],
  [
    'rows with all fields',
    objects({ op: 'put', value: 2, expected: null }, { op: 'get', value: 2, expected: null }),
    true,
  ],
  ['a struct with all fields', jepsen(() => ({ expected: 0 })), false],
  ['a default table', jepsen((at) => ({ key: 'k', ...(at === 2 && { table: 'b' }) })), 'field.table'],
  [
    'pairs in two tables',
    jepsen((at) => ({ value: ['k', [1, 1, 2, 2, null, 1][at]], table: 'aabbaa'[at] })),
    'field.table',
  ],
  [
    'a pair that was not found',
    jepsen((at) => ({ value: ['k', at === 4 ? null : 1], ...(at === 5 && { found: 0 }) })),
    'field.found',
  ],
  [
    'a failure with the code of a timeout',
    jepsen((at) => (at === 3 ? { type: 'fail', err: 504 } : at === 5 ? { value: 2 } : {})),
    'field.err',
  ],
  [
    'a status beside an interval',
    logOf(
      (op, value, at) => [
        { op, value, invocation: 'i', response: at === 1 ? 'timeout' : 'ok', interval: [2 * at, 2 * at + 1] },
      ],
      1,
    ),
    true,
    { 'field.invocation.name': 'ignored' },
  ],
  ['counts or echoes', events('incr,1,1 | incr,1,1 | get,,2'), 'field.value'],
  ['a previous value that equals the new one', events('set,1,1 | getset,1,1 | get,,1'), true],
  ['an answer that equals its element', events('add,0,1 | contains,0,0'), false],
  ['a timeout among echoes', events('put,1,1 | put,2,timeout | get,,1'), true],
  ['a read with a value only in its call', events('put,2,2 | get,2,'), 'field.value'],
  [
    'named counts as values',
    lines('op,value,start,end | getAndIncrement,0,1,2 | getAndIncrement,0,3,4 | get,2,5,6'),
    false,
  ],
  ['many counts', rows(Array.from({ length: 10 }, (_, at) => `incr,x,,${at + 1}`).join(' | ')), true],
  [
    'counts as texts',
    objects({ op: 'incr', result: '1' }, { op: 'incr', result: '1' }),
    false,
    { 'field.result': 'new' },
  ],
  [
    'a column for previous values',
    rows('put,x,a, | put,x,b, | get,x,,b').replace('result', 'previous'),
    'field.previous',
  ],
  ...['(nil)', 'None', ''].flatMap((cell): [string, string, boolean | string, object?][] => {
    const withRead = (read: number) => swaps(`set,,1,OK | cas,5,2,${cell} | get,,,${read}`);
    return [
      [`a cas that answers "${cell}"`, withRead(1), 'silent-cas'],
      [`a refused cas that answers "${cell}"`, withRead(1), true, { 'silent-cas': 'refused' }],
      [`a wrong read after a cas that answers "${cell}"`, withRead(2), false],
    ];
  }),
  ['a nil beside a set that answers 1', swaps('set,,1,1 | cas,5,2,nil | get,,,1'), 'silent-cas'],
  ...['previous', 'result'].flatMap((name): [string, string, boolean | string][] => {
    const after = (value: number) => swaps(`set,,${value},,ok | cas,7,8,,mismatch | cas,0,2,0,ok`, `${name},status`);
    return [
      [`a cas from 0 with 0 as its ${name}`, after(0), true],
      [`a wrong cas from 0 with 0 as its ${name}`, after(5), false],
    ];
  }),
  [
    'a 0 beside ok and mismatch',
    swaps('set,,5,,ok | cas,7,8,,mismatch | cas,6,2,0,ok', 'result,status'),
    'field.result',
  ],
  ['a 0 beside an ok that only means an answer', swaps('set,,5,,ok | cas,6,2,0,ok', 'result,status'), true],
  ['a register from 0 with previous values', swaps('set,,0,,ok | cas,0,2,0,ok | get,,,2,ok', 'previous,status'), true],
  ['the answers of redis-py', swaps('set,,1,True | cas,5,2,None | get,,,1'), 'silent-cas'],
  ['a blank status that means ok', swaps('set,,1,ok | cas,1,2,', 'status'), true, { blank: 'ok' }],
  ['a cas that found nil', swaps('set,,1, | del,,, | cas,1,2,nil | get,,,nil', 'previous'), true],
  [
    'a cas that found nil, on request',
    swaps('set,,1, | del,,, | cas,1,2,nil | get,,,nil'),
    true,
    { 'cas-result': 'found' },
  ],
  [
    'an ignored previous value',
    swaps('set,,1,,ok | cas,1,2,1,ok | cas,1,3,2,ok', 'previous,status'),
    false,
    { 'field.previous': 'ignored' },
  ],
  ['a cas that wrongly found nil', swaps('set,,1, | cas,1,2,nil | get,,,2', 'previous'), 'cas-result'],
  ...[
    ['with mismatches', 'cas,7,8,,mismatch | ', 'field.previous'],
    ['alone', '', 'cas-result'],
  ].map(([what, more, doubt = '']): [string, string, string] => [
    `two cas from one value that say ok, ${what}`,
    swaps(`set,,10,,ok | ${more}cas,10,20,10,ok | cas,10,30,20,ok`, 'previous,status'),
    doubt,
  ]),
  [
    'a cas without a status or a found value',
    swaps('set,,10,,ok | cas,50,20,10,ok | cas,10,30,, | get,,,30,ok', 'result,status'),
    'silent-cas',
    { 'cas-result': 'found' },
  ],
  ['a file that confirms no change', swaps('set,,1, | cas,1,2, | cas,1,3,false | get,,,2'), true],
  ['a cas that answers 1 or 0', swaps('set,,1, | cas,1,2,1 | cas,1,3,0 | get,,,2'), true],
  ['two that answer 1', swaps('set,,7, | cas,7,2,1 | cas,7,3,1 | get,,,3'), false],
  ['a cas that may have found 1', swaps('set,,1, | cas,5,2,1 | get,,,1'), 'cas-result'],
  ['a cas that found 10', swaps('set,,10, | cas,50,20,10 | cas,10,30,10 | get,,,30'), true, { 'cas-result': 'found' }],
  ['a cas that found 40', swaps('set,,10, | cas,50,20,40 | cas,10,30,10 | get,,,30'), false, { 'cas-result': 'found' }],
  ['a cas with a previous value', swaps('set,,1, | cas,0,2,1 | cas,1,0,1 | cas,0,1,0', 'previous'), true],
  ['a cas with a wrong previous value', swaps('set,,2, | cas,2,3,1', 'previous'), 'cas-result'],
  [
    'a status that means mismatch',
    lines('op,expected,value,status,start,end | put,,1,OK,1,2 | cas,1,2,CAS_FAILED,3,4'),
    false,
    { 'status.CAS_FAILED': 'mismatch' },
  ],
  ['0 as the previous value', rows('put,x,0, | put,x,5,0 | put,x,6,0 | get,x,,6'), 'field.result'],
  ['a text that is read as a number', objects({ op: 'put', value: '8' }, { op: 'get', value: 8 }), 'wrapped'],
])('%s', async (_, text, verdict, assumed = {}) => {
  const { valid, dependsOn = [], because } = await judge(text, assumed);
  expect(valid === 'unknown' ? dependsOn.join() : valid, because).toBe(verdict);
});

test.each([
  [rows('offer,,1, | rotate,,,'), /^f:3: .*got "rotate"/],
  [lines('client,type,op,value | 0,call,put,1 | 0,return,get,1'), /^f:3: expected an open call/],
  [lines('n,type,op,value | 1,call,put,1 | 2,call,put,2 | 1,ok,, | 2,ok,,'), /--columns id=NAME/],
  [rows('append,,ab, | length,,,2'), /^f:3: expected a key.*--columns key=/],
  ['{"op":"get","value":1,"time":[5,900]}', /expected a column for start/],
  [rows('put,x,null, | size,,,1'), /^f:2: expected a value that is not empty/],
  [rows('decr,,-1, | get,,,-1'), /^f:2: expected an amount from 0/],
  [lines('1 Call Write 1 | 1 Return Write'), /--skeleton/],
  [lines('1 call put x 1 | 1 return put | 2 call get x | 2 return get 1'), /if it has no header/],
  [lines('a,put,x,1,5,6'), /if it has no header/],
  [events('add,1,1 | add,1,1 | contains,1,1'), /expected true or false/],
])('refuses log %#', (text, sentence) => {
  expect(() => judge(text)).toThrow(sentence);
});

test.each([
  rows('get,x,,2 | put,x,2,'),
  rows('deq,,,2 | enq,,2,'),
  rows('get,x,,b | append,x,b,'),
  rows('contains,,2,true | add,,3,true'),
  rows('get,x,,2 | incr,x,,'),
  lines('0 :invoke :release nil | 0 :ok :release nil | 0 :invoke :acquire nil | 0 :ok :acquire nil'),
])('names a flag for each of two initial states %#', async (text) => {
  const { because = '' } = await judge(text);
  const judged = [...because.matchAll(/use --model '?([^'.]+)/g)].map(([, model = '']) => judge(text, {}, { model }));
  expect(
    (await Promise.all(judged)).map(({ valid }) => valid),
    because,
  ).toEqual([true, false]);
});

test.each([
  [lines('op,value,start,end | decr,-1,1,2 | decr,-1,3,4 | get,-2,5,6'), 'signed amount'],
  [rows('incr,x,,1 | incr,x,,1'), 'is undecided if it is only an echo'],
  [rows('put,x,1, | get,x,,Some(1) | del,x,, | get,x,,gone'), 'With --assume wrapped=inner: '],
  [jepsen((at) => (at === 2 ? { expected: null } : {})), 'as a cas'],
  [events('put,1,1 | put,2,2 | get,,1'), 'had been written before'],
])('says only what is true %#', async (text, sentence) => {
  expect((await judge(text)).because).toContain(sentence);
});

test.each([
  [`{"initial":5,"ops":${objects({ op: 'get', value: null })}}`, 'cas-register:5'],
  [rows('get,x,,0 | put,x,a, | get,x,,a'), 'cas-register:null'],
])('a named initial state decides %#', async (text, model) => {
  expect((await judge(text)).valid).toBe('unknown');
  expect((await judge(text, {}, { model })).valid).toBe(false);
});

test('the advised state of a used store has all its keys', async () => {
  const text = lines(
    '0 :invoke :read [1 nil] | 0 :ok :read [1 "a"] | 0 :invoke :cas [2 [nil "b"]] | 0 :fail :cas [2 [nil "b"]] | 0 :invoke :read [3 nil] | 0 :ok :read [3 "c"]',
  );
  const assumed = { 'failed-cas': 'compared' };
  const model = 'cas-register:{"1":"a","2":"some value","3":"c"}';
  expect((await judge(text, assumed)).because).toContain(model);
  expect((await judge(text, assumed, { model })).valid).toBe(true);
});

test('a call and its answer keep their lines', () => {
  const { history, lineOf } = decodeHistory(
    lines('id,type,op,value | 1,call,put,1 | 2,call,get, | 2,ok,,1 | 1,ok,,'),
    'f',
  );
  expect(history.map(({ f, index }) => `${f} ${lineOf?.(index)}`)).toEqual(['write 2', 'read 3', 'read 4', 'write 5']);
});

test('the library passes no history that observed nothing', async () => {
  const { history } = decodeHistory(rows('put,x,1, | get,x,,timeout'), 'f');
  expect(await judgeHistory(history, { model: 'register' })).toMatchObject({
    valid: 'unknown',
    outcomes: { ok: 1, fail: 0, info: 1 },
  });
});
