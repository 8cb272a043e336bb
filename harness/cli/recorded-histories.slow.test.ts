/**
 * `harness check` with histories of other tools: every known format and dialect, most of them in two variants, with the
 * expected exit code and a part of the explanation. Timestamps, headers and keys differ between the variants on
 * purpose.
 */
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { expectRefusal, Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();

/**
 * Splits events such as `0 invoke write 1 | 0 ok write 1` into process, type, function and the rest, which is EDN or
 * JSON.
 */
function eventsOf(lines: string): readonly (readonly [process: string, type: string, f: string, rest: string])[] {
  return lines.split('|').map((line) => {
    const [, process = '', type = '', f = '', rest = ''] = /^\s*(\S+) (\w+) ([\w-]+) ?(.*?)\s*$/.exec(line) ?? [];
    return [process, type, f, rest];
  });
}

const edn = (lines: string): string =>
  eventsOf(lines)
    .map(([process, type, f, value], i) => {
      const [, result = '', error] = /^(.*?)(?:; (.*))?$/.exec(value) ?? [];
      const because = error === undefined ? '' : ` :error ${error}`;
      return `{:process ${process} :type :${type} :f :${f} :value ${result || 'nil'} :time ${i}000${because}}\n`;
    })
    .join('');

const log = (lines: string, header = ''): string =>
  eventsOf(lines)
    .map(
      ([process, type, f, value]) => `${header}${process}\t:${type}\t:${f}\t${(value || 'nil').replace('; ', '\t')}\n`,
    )
    .join('');

const jsonLines = (lines: string): string =>
  eventsOf(lines)
    .map(([process, type, f, value]) => {
      return `{"process":${process},"type":"${type}","f":"${f}","value":${value || 'null'}}\n`;
    })
    .join('');

const WORKER = '2024-11-05 15:17:58,885{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ';
const OLD = 'INFO  jepsen.util - ';

interface Case {
  readonly what: string;
  readonly text: string | Uint8Array;
  readonly code: 0 | 1 | 2;
  readonly says?: string;
  readonly flags?: readonly string[];
}

const staleRead = '0 invoke write 1 | 0 ok write 1 | 0 invoke write 2 | 0 ok write 2 | 1 invoke read | 1 ok read 1';
const goodRead = '0 invoke write 4 | 0 ok write 4 | 1 invoke read | 1 ok read 4';
const nilAfterWrite = '0 invoke write 1 | 0 ok write 1 | 1 invoke read | 1 ok read nil';
const beganAt0 = '0 invoke read | 0 ok read 0 | 0 invoke cas [0 3] | 0 ok cas [0 3] | 0 invoke read | 0 ok read 3';
const beganAt5ByKey = '0 invoke read [7 nil] | 0 ok read [7 5] | 0 invoke write [7 6] | 0 ok write [7 6]';
const refusedCas = '0 invoke write 1 | 0 ok write 1 | 1 invoke cas [1 2] | 1 fail cas [1 2]';
const twoHolders = '3 invoke acquire | 3 ok acquire | 8 invoke acquire | 8 ok acquire';
const drained =
  '0 invoke enqueue 1 | 0 ok enqueue 1 | 0 invoke enqueue 2 | 0 ok enqueue 2 | 1 invoke drain | 1 ok drain [1 2]';
const lostInDrain = drained.replace('[1 2]', '[2]');
const bankRead = '0 invoke transfer {:from 0 :to 1 :amount 5} | 0 ok transfer {:from 0 :to 1 :amount 5}';
const BIG = '9007199254740993';
const NEXT = '9007199254740992';

const porcupine = (input: string, call: number, output: string, end: number | string): string =>
  `{"ClientId":0,"Input":${input},"Call":${call},"Output":${output},"Return":${end}}\n`;

const cases: readonly Case[] = [
  {
    what: 'operations of Porcupine',
    text: `${porcupine('{"op":"put","key":"x","value":1}', 1, 'null', 2)}${porcupine('{"op":"put","key":"x","value":2}', 3, 'null', 4)}${porcupine('{"op":"get","key":"x"}', 5, '{"value":1}', 6)}`,
    code: 1,
    says: 'but 2 had been written',
  },
  {
    what: 'operations of Porcupine as an array, with numbers for their names, and appends',
    text: `[${porcupine('{"Op":1,"Key":"x","Value":"a"}', 1, '{}', 2)},${porcupine('{"Op":2,"Key":"x","Value":"b"}', 3, '{}', 4)},${porcupine('{"Op":0,"Key":"x","Value":""}', 5, '{"Value":"ab"}', 6)}]`.replaceAll(
      '"Call"',
      '"call"',
    ),
    code: 0,
  },
  {
    what: 'a write of Porcupine that never returned',
    text: `${porcupine('{"op":"write","value":1}', 1, 'null', '9223372036854775807')}${porcupine('{"op":"read"}', 5, '1', 6)}`,
    code: 0,
  },
  {
    what: 'history.edn without times',
    text: edn(staleRead).replaceAll(/:time \d+/g, ''),
    code: 1,
    says: '2 had been written before',
  },
  {
    what: 'a vector with times of -1',
    text: `[${edn(staleRead).replaceAll(/:time \d+/g, ':time -1')}]`,
    code: 1,
    says: 'written before',
  },
  { what: 'fractions as times', text: edn(goodRead).replaceAll(/:time \d+/g, ':time 0.5'), code: 0 },
  { what: 'history.txt', text: log(goodRead), code: 0 },
  {
    what: 'jepsen.log',
    text: `${WORKER.replace('util', 'core')}Starting\n${log(staleRead, WORKER)}`,
    code: 1,
    says: 'Stale read',
  },
  { what: 'jepsen.log of an old version', text: log(staleRead, OLD), code: 1, says: 'Stale read: client 1 read 1' },
  { what: 'history.edn.gz', text: gzipSync(edn(staleRead)), code: 1, says: 'Stale read' },
  { what: 'a compressed log', text: gzipSync(log(goodRead, OLD)), code: 0 },
  { what: 'events as JSON lines', text: jsonLines(staleRead), code: 1, says: 'Stale read' },
  {
    what: 'events as a JSON array, with clients and types in capitals',
    code: 1,
    says: 'from key 3',
    text: `[${jsonLines(staleRead)
      .trim()
      .replaceAll('\n', ',\n')
      .replaceAll('"process"', '"key":3,"client"')
      .replaceAll(/"(invoke|ok)"/g, (type) => type.toUpperCase())}]`,
  },
  { what: 'intervals', text: 'enq 5 0 1\nenq 6 2 3\ndeq 6 4 5\n', code: 1, says: '5 was in front of it' },
  {
    what: 'calls and returns',
    text: '# stack\n[1] call push(5)\n[1] return\n[2] call pop()\n[2] return 6\n',
    code: 1,
    says: 'nobody had put in',
  },

  { what: 'a register that started at 0', text: edn(beganAt0), code: 2, says: 'use --model cas-register:0' },
  { what: 'the same with --model', text: log(beganAt0, WORKER), code: 0, flags: ['--model', 'cas-register:0'] },
  { what: 'a key that started at 5', text: log(beganAt5ByKey), code: 2, says: 'if it began at' },
  { what: 'nil after a write', text: edn(nilAfterWrite), code: 2, says: '--nil seen' },
  { what: 'the same as a log', text: log(nilAfterWrite, OLD), code: 2, says: '--nil seen' },
  { what: 'the same as JSON', text: jsonLines(nilAfterWrite.replace('nil', 'null')), code: 2, says: '--nil seen' },
  {
    what: 'the same with --nil seen',
    text: log(nilAfterWrite),
    code: 1,
    says: 'Stale read',
    flags: ['--nil', 'seen'],
  },
  { what: 'a cas that failed because of another value', text: edn(`${refusedCas}; :value-mismatch`), code: 1 },
  {
    what: 'a cas that was never sent',
    text: log(`0 invoke read | 0 ok read | ${refusedCas}; :connection-refused`, OLD),
    code: 0,
  },
  {
    what: 'a cas without a leader',
    text: edn(`0 invoke read | 0 ok read | ${refusedCas}; [:leader-stepping-down "n1"]`),
    code: 0,
  },
  {
    what: 'a read of text after a write of a number',
    text: jsonLines('0 invoke write 83 | 0 ok write 83 | 1 invoke read | 1 ok read "83"'),
    code: 2,
    says: 'wrapped=inner',
  },
  {
    what: 'a read of a vector',
    text: edn('0 invoke write [1 2] | 0 ok write [1 2] | 0 invoke read | 0 ok read [1 2]'),
    code: 0,
  },

  {
    what: 'a lock whose owners are processes',
    text: edn(twoHolders),
    code: 1,
    says: 'Two holders',
    flags: ['--model', 'reentrant-mutex'],
  },
  {
    what: 'a lock whose owner is a client',
    code: 0,
    flags: ['--model', 'reentrant-mutex'],
    text: log(twoHolders.replaceAll('acquire', 'acquire {:client "a"}').replaceAll('  ', ' ')),
  },
  { what: 'a drained queue', text: edn(drained), code: 0 },
  { what: 'a drain that lost an element', text: log(lostInDrain, WORKER), code: 1 },
  {
    what: 'identifiers',
    text: edn('0 invoke generate | 0 ok generate 7 | 1 invoke generate | 1 ok generate 7'),
    code: 1,
    says: 'handed out twice',
  },
  {
    what: 'identifiers in a log',
    text: log('0 invoke generate | 0 ok generate "a" | 1 invoke generate | 1 ok generate "b"'),
    code: 0,
  },
  { what: 'a set', text: log('0 invoke add 1 | 0 ok add 1 | 0 invoke read | 0 ok read #{}', OLD), code: 1 },
  { what: 'a counter', text: jsonLines('0 invoke add 2 | 0 ok add 2 | 0 invoke read | 0 ok read 2'), code: 0 },

  {
    what: 'list-append',
    code: 1,
    says: "T0's append of 1",
    text: edn(
      '0 invoke txn [[:append 3 1]] | 0 ok txn [[:append 3 1]] | 1 invoke txn [[:r 3 nil]] | 1 ok txn [[:r 3 []]]',
    ),
  },
  {
    what: 'list-append without :f',
    code: 0,
    text: edn(
      '0 invoke txn [[:append 3 1]] | 0 ok txn [[:append 3 1]] | 1 invoke txn [[:r 3 nil]] | 1 ok txn [[:r 3 [1]]]',
    ).replaceAll(':f :txn', ''),
  },
  {
    what: 'rw-register',
    code: 1,
    says: 'read key 3 as nil',
    text: log('0 invoke txn [[:w 3 1]] | 0 ok txn [[:w 3 1]] | 1 invoke txn [[:r 3 nil]] | 1 ok txn [[:r 3 nil]]'),
  },
  {
    what: 'transactions as JSON',
    code: 1,
    says: 'read key 3 as nil',
    text: jsonLines(
      '0 invoke txn [["w",3,1]] | 0 ok txn [["w",3,1]] | 1 invoke txn [["r",3,null]] | 1 ok txn [["r",3,null]]',
    ),
  },
  {
    what: 'a bank',
    text: edn(`${bankRead} | 1 invoke read | 1 ok read {0 10 1 10}`),
    code: 1,
    flags: ['--model', 'bank:{"0":10,"1":10}'],
  },
  {
    what: 'a bank whose total changed',
    code: 1,
    text: log(`1 invoke read | 1 ok read {0 10 1 10} | ${bankRead} | 1 invoke read | 1 ok read {0 5 1 10}`, OLD),
  },

  {
    what: 'whole numbers beyond 2^53',
    text: jsonLines(`0 invoke write ${BIG} | 0 ok write ${BIG} | 1 invoke read | 1 ok read ${NEXT}`),
    code: 1,
    says: `read ${NEXT}`,
  },
  {
    what: 'such numbers in a queue',
    text: log(
      `0 invoke enqueue ${BIG} | 0 ok enqueue ${BIG} | 0 invoke enqueue ${NEXT} | 0 ok enqueue ${NEXT} | 1 invoke dequeue | 1 ok dequeue ${NEXT}`,
    ),
    code: 1,
    says: NEXT,
  },
  {
    what: 'such numbers that were in a queue at the start',
    text: edn(`1 invoke dequeue | 1 ok dequeue ${BIG} | 1 invoke dequeue | 1 ok dequeue ${NEXT}`),
    code: 2,
    says: `[${BIG},${NEXT}]`,
  },
  {
    what: 'the same with --model',
    text: log(`1 invoke dequeue | 1 ok dequeue ${BIG} | 1 invoke dequeue | 1 ok dequeue ${NEXT}`),
    code: 0,
    flags: ['--model', `fifo-queue:[${BIG},${NEXT}]`],
  },
  {
    what: 'keys of such numbers with start values',
    text: edn(
      `0 invoke read [${BIG} nil] | 0 ok read [${BIG} 5] | 0 invoke read [${NEXT} nil] | 0 ok read [${NEXT} 6]`,
    ),
    code: 2,
    says: `"${BIG}":5`,
  },
  {
    what: 'the same keys with --model',
    text: edn(
      `0 invoke read [${BIG} nil] | 0 ok read [${BIG} 5] | 0 invoke read [${NEXT} nil] | 0 ok read [${NEXT} 6]`,
    ),
    code: 0,
    flags: ['--model', `cas-register:{"${BIG}":5,"${NEXT}":6}`],
  },
  {
    what: 'a counter of such numbers',
    text: edn(`0 invoke add ${BIG} | 0 ok add ${BIG} | 0 invoke add 1 | 0 ok add 1 | 1 invoke read | 1 ok read ${BIG}`),
    code: 1,
    says: BIG,
  },
  {
    what: 'a counter that grows beyond 2^53',
    text: edn(
      '0 invoke add 9007199254740991 | 0 ok add 9007199254740991 | 0 invoke add 2 | 0 ok add 2 | 1 invoke read | 1 ok read 9007199254740993',
    ),
    code: 0,
  },
  {
    what: 'a set of such numbers',
    text: jsonLines(`0 invoke add ${BIG} | 0 ok add ${BIG} | 1 invoke read | 1 ok read [${NEXT}]`),
    code: 1,
    says: NEXT,
  },
  {
    what: 'a priority queue of such numbers',
    text: edn(
      `0 invoke insert ${BIG} | 0 ok insert ${BIG} | 0 invoke insert ${NEXT} | 0 ok insert ${NEXT} | 1 invoke poll | 1 ok poll ${BIG}`,
    ),
    code: 1,
    says: BIG,
  },
  {
    what: 'owners with such numbers',
    text: edn(
      `0 invoke acquire {:client ${BIG}} | 0 ok acquire {:client ${BIG}} | 1 invoke acquire {:client ${NEXT}} | 1 ok acquire {:client ${NEXT}}`,
    ),
    code: 1,
    says: `given to ${NEXT}`,
    flags: ['--model', 'reentrant-mutex'],
  },
  {
    what: 'transactions with such numbers',
    text: log(
      `0 invoke txn [[:w ${BIG} ${BIG}]] | 0 ok txn [[:w ${BIG} ${BIG}]] | 1 invoke txn [[:r ${BIG} nil]] | 1 ok txn [[:r ${BIG} ${NEXT}]]`,
    ),
    code: 1,
    says: NEXT,
  },
  {
    what: 'a bank with such balances',
    text: edn(
      `1 invoke read | 1 ok read {0 ${BIG} 1 10} | 0 invoke transfer {:from 0 :to 1 :amount 2} | 0 ok transfer {:from 0 :to 1 :amount 2} | 1 invoke read | 1 ok read {0 ${NEXT} 1 12}`,
    ),
    code: 1,
    says: NEXT,
  },
  {
    what: 'keys of such numbers',
    text: edn(
      `0 invoke write [${BIG} 1] | 0 ok write [${BIG} 1] | 0 invoke write [${NEXT} 2] | 0 ok write [${NEXT} 2] | 1 invoke read [${BIG} nil] | 1 ok read [${BIG} 1]`,
    ),
    code: 0,
  },
  {
    what: 'events with the same time',
    text: edn('0 invoke write 1 | 1 invoke read | 0 ok write 1 | 1 ok read 1 | 2 invoke read | 2 ok read 1').replaceAll(
      /:time \d+/g,
      ':time 7',
    ),
    code: 0,
  },
  {
    what: 'a long value',
    text: jsonLines(`0 invoke write 1 | 0 ok write 1 | 1 invoke read | 1 ok read "${'ab'.repeat(3000)}"`),
    code: 1,
    says: 'more characters',
  },
];

describe('checks', () => {
  test.each(cases.map((one) => [one.what, one] as const))(
    '%s',
    async (_what, { text, code, says = '', flags = [] }) => {
      const result = await sandbox.run(['check', '-', ...flags], { stdin: text, columns: 80, env: { NO_COLOR: '1' } });
      expect(result).toMatchObject({ code, out: expect.stringMatching(['VALID', 'INVALID', 'UNKNOWN'][code] ?? '') });
      expect(result.out.replace(/\s+/g, ' ')).toContain(says);
      expect(Math.max(...result.out.split('\n').map((line) => line.length))).toBeLessThanOrEqual(80);
    },
  );
});

describe('refuses', () => {
  test.each([
    ['a result', '{:valid? true, :count 5}', /this file has results, not a history/],
    [
      'the file of a bug',
      '{"accepted":null,"finding":{"firstNight":null},"target":"a","timeLimitSeconds":1}',
      /run it with: harness replay/,
    ],
    ['a result with more fields', '{:stats {:valid? true}\n :valid? false}', /this file has results, not a history/],
    [
      'operations of Porcupine with unknown fields',
      porcupine('{"a":1}', 1, '2', 3),
      /:1: expected a column for op, .* --columns op=NAME/,
    ],
    ['a damaged last line', `${jsonLines(goodRead)}{"process":0,"type":"inv\n`, /:5: /],
    ['a damaged line in the middle', `${log('0 invoke read')}0\t:okay\t:read\t1\n${log('0 ok read')}`, /:2: .*:okay/],
  ])('%s', async (_what, text, sentence) => {
    expectRefusal(await sandbox.run(['check', '-'], { stdin: text }), sentence);
  });
});
