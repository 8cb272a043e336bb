/** `--mapping`, `--join`, `--skeleton` and `--model FILE`, as a user types them. */
import { readFileSync, writeFileSync } from 'node:fs';
import { gzipSync, inflateRawSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { check, modelFor } from '../../checkers/index.ts';
import type { Op } from '../../histories/op.ts';
import type { Judgement } from '../actions/check/judgement.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
type Text = string | Buffer;

function run(texts: readonly Text[], mapping: string | undefined, ...words: string[]) {
  const paths = texts.map((text, at) => {
    writeFileSync(sandbox.path(`h${at}`), text);
    return sandbox.path(`h${at}`);
  });
  const flags = mapping === undefined ? [] : ['--mapping', sandbox.write('m.mjs', mapping)];
  return sandbox.run([...words, ...paths, ...flags, ...(paths.length > 1 ? ['--join'] : [])]);
}

async function judge(texts: readonly Text[], mapping?: string, ...flags: string[]): Promise<Judgement> {
  const { out, err } = await run(texts, mapping, 'check', '--json', ...flags);
  expect(out, err).not.toBe('');
  return JSON.parse(out);
}

const lines = (records: readonly object[]): string => records.map((one) => `${JSON.stringify(one)}\n`).join('');
const inTurn = (...records: readonly object[]) =>
  records.map((one, at) => ({ outcome: 'ok', start: 2 * at, end: 2 * at + 1, ...one }));
const AS_IS = 'export const read = (record) => record;';
const example = (name: string): string =>
  readFileSync(new URL(`../../examples/histories/${name}`, import.meta.url), 'utf8');
const [STORE, OF_STORE] = [example('store.jsonl'), example('store-mapping.mjs')];

const TABLE = 'was,wert,von,bis\nS,ä,1,2\nS,"b, c",3,4\nL,ä,5,6\n';
const OF_TABLE =
  "export const read = (r) => ({ op: { S: 'write', L: 'read' }[r.was], value: r.wert, start: r.von, end: r.bis, outcome: 'ok' });";
const padded = (table: string, blank: string): string =>
  table.replaceAll(/(?:"[^"]*")+|[^,\n]+/g, `${blank}$&${blank}`);
const RECORDS = [
  ['S', 'ä'],
  ['S', 'b, c'],
  ['L', 'ä'],
].map(([was, wert], at) => ({ was, wert, von: 2 * at + 1, bis: 2 * at + 2 }));

test.each<[string, Text, number, string?]>([
  ['CSV', TABLE, 4],
  ['a byte order mark and CR LF', `\uFEFF${TABLE.replaceAll('\n', '\r\n')}`, 4],
  ['UTF-16', Buffer.from(`\uFEFF${TABLE}`, 'utf16le'), 4],
  ['gzip without the last line break', gzipSync(TABLE.trim()), 4],
  ['semicolons below a title', `Export;;;\n\n${TABLE.replaceAll(',', ';')}`, 6],
  ['no header', TABLE.replace(/.*\n/, ''), 3, "export const header = ['was', 'wert', 'von', 'bis'];"],
  ['blanks around all cells', padded(TABLE, ' ').slice(0, -1), 4],
  ['tabs around all cells', padded(TABLE, '\t'), 4],
  ['blanks around some values', TABLE.replace('L,ä', ' L ,\u00a0ä '), 4],
  ['blanks in quotes, which count', padded(TABLE.replace('b, c', 'ä '), ' '), 4],
  ['blanks and a cell of many pieces', padded(TABLE.replace('b, c', ' "" , \n'.repeat(30_000)), ' '), 30_004],
  [
    'blanks, and a header that is also stated',
    padded(TABLE, ' '),
    4,
    "export const header = ['was', 'wert', 'von', 'bis'];",
  ],
  ['JSON Lines', lines(RECORDS).trim(), 3],
  ['more than one piece', lines(RECORDS.map((one) => ({ ...one, pad: 'x'.repeat(60_000) }))), 3],
  ['an array', JSON.stringify(RECORDS, null, 1), 14],
  ['a list in an object', JSON.stringify({ version: 1, note: '[{', ops: RECORDS }, null, 1), 17],
  ['EDN', lines(RECORDS).replaceAll(/"(\w+)":/g, ':$1 '), 3],
])('finds the stale read and its line in %s', async (_, text, line, more = '') => {
  const { finding } = await judge([text], OF_TABLE + more);
  expect([finding?.kind, finding?.operations.at(-1)?.lines]).toEqual(['stale-read', [line]]);
});

const write = { op: 'write', value: 1 };
const refused = { op: 'cas', from: 7, to: 8, applied: false };
const read = (value: unknown) => ({ op: 'read', value });

test.each<[string, object[], boolean, string?]>([
  ['a cas that found the value', [write, { ...refused, found: 1 }], true],
  ['a cas that found nothing', [write, { ...refused, existed: false }], false],
  [
    'equal documents',
    [
      { ...write, value: { a: [1] } },
      { ...write, found: { a: [1] } },
    ],
    true,
  ],
  ['a late write after a timeout', [{ ...write, outcome: 'unknown', end: -1 }, read(null), read(1)], true],
  ['a failed write that is read', [{ ...write, outcome: 'fail' }, read(1)], false],
  ['a start that is not stated', [read(0), write], false],
  ['a start that is stated', [read(0), write], true, 'export const first = 0;'],
  ['a counter', [{ op: 'add', delta: 2 }, read(2)], true, "export const model = 'counter';"],
  [
    'transactions',
    [
      ['append', 'x', 1],
      ['r', 'x', []],
    ].map((step) => ({ op: 'txn', input: [step], output: [step] })),
    false,
    "export const model = 'list-append';",
  ],
])('judges %s', async (_, records, valid, more = '') => {
  expect((await judge([lines(inTurn(...records))], AS_IS + more)).valid).toBe(valid);
});

test('shows how each kind of row was read, with and without a mapping', async () => {
  const { valid, rowKinds } = await judge([STORE], OF_STORE);
  expect(valid).toBe(false);
  expect(rowKinds?.[2]).toMatchObject({
    count: 2,
    line: 3,
    meaning: 'write key="a" value=null -> existed=true',
    unused: ['node'],
  });
  const guessed = await judge(
    ['op,expected,new,result,start,end\nset,,1,,1,2\ncas,5,2,nil,3,4\n'],
    undefined,
    '--assume',
    'silent-cas=applied',
  );
  expect(guessed.rowKinds?.[1]).toEqual({
    count: 1,
    line: 3,
    example: 'op="cas" expected=5 new=2 result="nil"',
    meaning: 'cas from=5 to=2 -> applied=true',
    unused: ['result'],
  });
});

const FORGETFUL = OF_STORE.replace('existed: out.hit ?? false,', '');

test.each([
  ['node', STORE, OF_STORE.replace("'node'", '')],
  ['thrown', STORE.replace('"call":7', '"thrown":{},"call":7'), OF_STORE],
  ['out.hit', STORE.replace('true', 'false'), FORGETFUL],
  ['out.hit', STORE.replace('"hit":true', ''), FORGETFUL],
])('is unknown if %s varies and is not read', async (name, text, mapping) => {
  expect(await judge([text], mapping)).toMatchObject({ valid: 'unknown', unreadFields: [name] });
});

const OF_LOG = `export const header = ['line'];
  export const pair = ({ line }) => /^\\d/.exec(line)?.[0] ?? null;
  export const read = ({ call, answer }) => ({
    op: call.line.split(' ')[1], value: (answer ?? call).line.split(' ')[2], outcome: answer ? 'ok' : 'unknown' });`;

test('pairs lines, whose order counts in one file only', async () => {
  const [legal, early] = ['started\n1 read\n2 write a\n1 got a\n', '1 read\n1 got a\n2 write a\n'];
  expect(await judge([legal], OF_LOG)).toMatchObject({ valid: true, outcomes: { ok: 1, info: 1 } });
  expect((await judge([early], OF_LOG)).valid).toBe(false);
  expectRefusal(await run([legal, early], OF_LOG, 'check'), '--join needs times');
});

test.each<[object, string, string | RegExp]>([
  [
    { op: 'x' },
    "export const read = (r) => r.op === 'x' ? undefined : r;",
    'h1:2: the mapping does not know this record',
  ],
  [
    { op: 'x' },
    "\nexport const read = (r) => r.op === 'x' ? JSON.parse('{') : r;",
    /h1:2: the mapping threw at .*m.mjs:2: /,
  ],
  [{ op: 'x' }, AS_IS, 'h1:2: expected read to return an op of model cas-register'],
  [{ op: 'read' }, AS_IS, 'the field value is missing'],
  [{ ...write, exists: true }, AS_IS, '"exists" does not belong'],
  [{ ...refused, found: true }, AS_IS, 'return true or false as existed'],
  [{ ...write, outcome: 'info' }, AS_IS, 'the outcome "ok", "fail" or "unknown"'],
  [{ ...write, end: 0 }, AS_IS, 'end is before start'],
  [{ ...write, end: '2026-01-01T00:00:00Z' }, AS_IS, 'times of one form'],
  [write, 'export const read = async (r) => r;', 'remove its async'],
  [write, `${AS_IS} export const frist = 0;`, 'got frist'],
  [write, 'export const ignore = [];', 'export read as a function'],
])('refuses mistake %#', async (record, mapping, sentence) => {
  expectRefusal(await run([lines(inTurn(write)), lines(inTurn(write, record))], mapping, 'check'), sentence);
});

type Row = readonly [client: number, op: string, value: number, start: number];
const eventsOf = (rows: readonly Row[], wrap: (value: number | undefined) => unknown) =>
  rows.flatMap(([process, f, value, time], at) => [
    { index: 2 * at, time, process, type: 'invoke', f, value: wrap(f === 'read' ? undefined : value) },
    { index: 2 * at + 1, time: time + 1, process, type: 'ok', f, value: wrap(value) },
  ]);

test.each<[string, (rows: readonly Row[]) => string, string?]>([
  ['tables', (rows) => `client,op,value,start,end\n${rows.map((row) => `${row},${row[3] + 1}`).join('\n')}`],
  [
    'logs',
    (rows) =>
      `event,client,op,value,time\n${rows.map(([id, op, value, at]) => `call,${id},${op},${op === 'read' ? '' : value},${at}\nreturn,${id},${op},${value},${at + 1}`).join('\n')}`,
  ],
  ['our events', (rows) => lines(eventsOf(rows, (value) => ({ value })))],
  [
    'EDN',
    (rows) =>
      lines(eventsOf(rows, (value) => value ?? null))
        .replaceAll(/"(\w+)":?/g, ':$1 ')
        .replaceAll('null', 'nil'),
  ],
  [
    'mapped files',
    (rows) =>
      lines(rows.map(([client, op, value, start]) => ({ client, op, value, start, end: start + 1, outcome: 'ok' }))),
    AS_IS,
  ],
])('joins %s', async (_, textOf, mapping) => {
  for (const last of [5, 6]) {
    const texts = [
      textOf([
        [1, 'write', 5, 1],
        [1, 'read', last, 7],
      ]),
      textOf([[2, 'write', 6, 3]]),
    ];
    expect(await judge(texts, mapping)).toMatchObject({ valid: last === 6, operations: 3 });
  }
});

test('names the line of the joined file that is damaged', async () => {
  const texts = ['1,2', '4,3'].map((times) => `op,value,start,end\nput,1,${times}\n`);
  expectRefusal(await run(texts, undefined, 'check'), /^[^+]*h1:2: end is before start/);
});

test('does not take the only row of a joined file for its header', async () => {
  expectRefusal(await run([TABLE.replace(/L.*\n/, ''), 'L,ä,5,6\n'], OF_TABLE, 'check'), 'h1:1: expected a header');
});

test('does not take an answer in the next file for a call that timed out', async () => {
  const mapping = `export const pair = (r) => (r.side === 'note' ? null : r.id);
    export const read = ({ call, answer }) => ({
      op: call.op, value: (answer ?? call).value, start: call.t, end: answer?.t, outcome: answer ? 'ok' : 'unknown' });`;
  const log = [write, read(1), read(null)].flatMap((one, id) => [
    { id, side: 'call', op: one.op, t: 2 * id },
    { id, side: 'return', ...one, t: 2 * id + 1 },
  ]);
  const [first, second] = [lines(log.slice(0, 5)), lines(log.slice(5))];
  expect((await judge([first], mapping)).valid).toBe(true);
  expect(await judge([first, second], mapping)).toMatchObject({ valid: 'unknown', unreadFields: ['call.side'] });
});

test.each([
  // A write without an answer is legal, and observes nothing.
  [{ found: true }, 'unknown'],
  [{ existed: 1 }, 'unknown'],
  [{ found: true, existed: true }, false],
])('the library tells the answers of a register from the fields of a program in %j', async (more, valid) => {
  const events = eventsOf([[0, 'write', 1, 1]], (value) => ({ value, ...more }));
  expect((await check(events as Op[], modelFor('cas-register'))).valid).toBe(valid);
});

test('joins the empty list of an idle client, and a single record with an empty list', async () => {
  const texts = [{ ops: inTurn({ ...write, key: null }) }, { ops: [] }, { ops: null }, ...inTurn(read([]))];
  expect(
    await judge(
      texts.map((one) => lines([one])),
      AS_IS,
    ),
  ).toMatchObject({ valid: false, operations: 2 });
});

test('refuses keys of two types, which would hide a stale read', async () => {
  const text = lines(inTurn({ ...write, key: 1 }, { ...read(null), key: '1' }));
  expectRefusal(await run([text], AS_IS, 'check'), 'h0:2: only some keys are texts');
});

test('names a line above JSON that is no record', async () => {
  expectRefusal(await run([`// export\n${STORE}`], OF_STORE, 'check'), 'h0:1: expected a record as a JSON object');
});

test('a refusal offers a skeleton, which loads and knows no record yet', async () => {
  expectRefusal(await run([TABLE], undefined, 'check'), '--skeleton');
  const { out } = await run([TABLE], undefined, 'check', '--skeleton');
  expect(out).toContain('{"was":"L","wert":"ä","von":"5","bis":"6"}');
  expectRefusal(await run([TABLE], out, 'check'), 'h0:2: the mapping does not know');
});

const tickets = (more = ''): string =>
  sandbox.write(
    'tickets.mjs',
    `export default { fs: ['draw'], init: () => 0, key: String, step: (last, { output }) => (output.n === last + 1 ? [output.n] : []), ${more} };`,
  );

test('a table with the operations of an own model leads to a skeleton that has them', async () => {
  const table = 'op,value,start,end\ndraw,1,1,2\n';
  expectRefusal(await run([table], undefined, 'check', '--model', tickets()), '--skeleton');
  const { out } = await run([table], undefined, 'check', '--model', tickets(), '--skeleton');
  const filled = out
    .replace('record.RESULT', '{ n: Number(record.value) }')
    .replaceAll(/\.[A-Z]+/g, (name) => name.toLowerCase());
  expect((await judge([table], filled, '--model', tickets())).valid).toBe(true);
});

test.each([
  ['', false],
  ['partition: ({ input }) => input.tenant', false],
  ['partition: ({ input }) => input.key', true],
])('says if an own model with "%s" has judged all keys as one object', async (partition, isApart) => {
  const text = lines(inTurn({ op: 'draw', key: 'a', n: 1 }, { op: 'draw', key: 'b', n: 1 }));
  const { valid, notes } = await judge([text], AS_IS, '--model', tickets(partition));
  expect([valid, String(notes).includes('as one object')]).toEqual([isApart, !isApart]);
});

test('says that the operation at which a model threw has no output', async () => {
  const text = lines(inTurn({ op: 'draw', outcome: 'unknown' }, { op: 'draw', n: 2 }));
  expect(await judge([text], AS_IS, '--model', tickets())).toMatchObject({
    valid: 'unknown',
    because: expect.stringContaining('it has no output'),
  });
});

test('checks, explains and draws with a model from a file', async () => {
  const model = sandbox.write(
    'tickets.ts',
    `export default { fs: ['draw'], init: (): number => 0, key: String,
    step: (last: number, { output }) => (output === last + 1 ? [output] : []), describe: ({ output }) => 'ticket ' + output };`,
  );
  const draws = (last: number) => [lines(inTurn({ op: 'draw', output: 1 }, { op: 'draw', output: last }))];
  expect(await judge(draws(2), AS_IS, '--model', model)).toMatchObject({ valid: true, model: 'tickets.ts' });
  const events = lines(
    eventsOf(
      [
        [0, 'draw', 1, 1],
        [0, 'draw', 3, 3],
      ],
      (value) => value,
    ),
  );
  expect((await run([events], undefined, 'inspect', '--model', model)).out).toMatch(/^INVALID.*ticket 3/s);
  expect((await run(draws(3), AS_IS, 'report', '--model', model, '--out', 'a.html')).out).toMatch(/^INVALID/);
  const [, packed = ''] = /id="harness-report">([^<]+)/.exec(readFileSync(sandbox.path('a.html'), 'utf8')) ?? [];
  expect(JSON.parse(String(inflateRawSync(Buffer.from(packed, 'base64')))).file.texts).toEqual({
    0: 'ticket 1',
    2: 'ticket 3',
  });
  expectRefusal(
    await run([lines(inTurn(write))], AS_IS, 'check', '--model', model),
    'h0:1: expected an operation of model tickets.ts',
  );
});
