/** Tables in the forms of spreadsheets and programs. `npm run fuzz readers` compares their verdicts with the truth. */
import { describe, expect, test } from 'vitest';
import { readHistory } from '../../runs/history-file.ts';
import { type DecodeOptions, decodeHistory, HistoryDecoder } from '../index.ts';

const ROWS = [
  ['client', 'op', 'key', 'value', 'start', 'end', 'status'],
  ['0', 'write', 'x', '1', '0.1', '0.25', 'ok'],
  ['1', 'write', 'x', 'a,b;c', '0.2', '0.4', 'timeout'],
  ['0', 'read', 'x', '1', '0.5', '0.6', 'ok'],
];
const joined = (rows: readonly (readonly string[])[], mark = ','): string =>
  rows.map((row) => `${row.map((cell) => (cell.includes(mark) ? `"${cell}"` : cell)).join(mark)}\n`).join('');
const PLAIN = joined(ROWS);
const withTimes = (spell: (seconds: number) => string): string =>
  PLAIN.replaceAll(/0\.\d+/g, (seconds) => spell(Number(seconds)));
const EPOCH = 1_772_359_200;
const withDurations = PLAIN.replace('start,end', 'start,latency_ms').replaceAll(
  /0(\.\d+),(0\.\d+)/g,
  (_, start, end) => `2026-03-01 10:00:00${start},${Math.round(1_000 * (end - start))}`,
);
const historyOf = (text: string, options?: DecodeOptions) => decodeHistory(text, 'f', options).history;

const [X1, TEXT] = [
  { key: 'x', value: 1 },
  { key: 'x', value: 'a,b;c' },
];
const EXPECTED = [
  { index: 0, time: 0, process: 0, type: 'invoke', f: 'write', value: X1 },
  { index: 1, time: 1e8, process: 1, type: 'invoke', f: 'write', value: TEXT },
  { index: 2, time: 1.5e8, process: 0, type: 'ok', f: 'write', value: X1 },
  { index: 3, time: 3e8, process: 1, type: 'info', f: 'write', value: TEXT, error: 'timeout' },
  { index: 4, time: 4e8, process: 0, type: 'invoke', f: 'read', value: { key: 'x' } },
  { index: 5, time: 5e8, process: 0, type: 'ok', f: 'read', value: X1 },
];

describe('the same history', () => {
  const [header = [], ...body] = ROWS;
  const objects = body.map((row) =>
    Object.fromEntries(row.map((cell, at) => [header[at], /^[\d.]+$/.test(cell) ? Number(cell) : cell])),
  );
  test.each<[string, string, DecodeOptions?]>([
    ['commas', PLAIN],
    ['tabs', joined(ROWS, '\t')],
    ['aligned blanks', joined(ROWS, '   ')],
    ['Markdown', `${joined([header, header.map(() => '---'), ...body], ' | ').replaceAll(/^.+$/gm, '| $& |')}`],
    ['semicolons and decimal commas', `sep=;\r\n${joined(ROWS, ';').replaceAll('0.', '0,').replaceAll('\n', '\r\n')}`],
    ['quotes', ROWS.map((row) => row.map((cell) => `"${cell}"`).join()).join('\n')],
    ['titles and empty rows', `\uFEFFRun of a 5" disk,,\n\n${PLAIN.replaceAll('\n', ',,\n,,,,,,\n')}# end\n`],
    ['other orders', joined([header, ...body.toReversed()].map((row) => row.toReversed()))],
    ['two files in one', joined([header, ...body.slice(0, 1), header, ...body.slice(1)])],
    ['other names', PLAIN.replace(/.*/, 'Thread ID,OPERATION,Key,Val,Start time (s),finishedAt,Result')],
    ['numbers of rows, and nodes', joined(ROWS.map((row, at) => [at ? `${at}` : '', ...row, at ? 'n1' : 'node']))],
    ['whole numbers as fractions', PLAIN.replace('write,x,1,', 'write,x,1.0,')],
    ['dates', withTimes((seconds) => new Date(1_000 * (EPOCH + seconds)).toISOString())],
    ['milliseconds since 1970', withTimes((seconds) => `${1_000 * EPOCH + 1_000 * seconds}`)],
    ['nanoseconds since 1970', withTimes((seconds) => `${EPOCH}${1e9 * seconds}`)],
    ['durations', withDurations],
    ['named columns', PLAIN.replace('start,end', 'von,bis'), { columns: { start: 'von', end: 'BIS' } }],
    ['no header', joined(body, '\t'), { columns: header }],
    ['JSON Lines', objects.map((object) => JSON.stringify(object)).join('\n')],
    ['an array inside an object', JSON.stringify({ operations: objects }, null, 2)],
  ])('from %s', (_, text, options) => {
    expect(historyOf(text, options)).toEqual(EXPECTED);
  });

  test('from UTF-16', async () => {
    async function* pieces() {
      yield Buffer.from(`\uFEFF${joined(ROWS, '\t')}`, 'utf16le');
    }
    expect((await readHistory(pieces(), 'f')).history).toEqual(EXPECTED);
  });

  test('from pieces that end anywhere, with the lines of its rows', () => {
    const rows = Array.from({ length: 5_000 }, (_, at) => `write,"a ""${at}""\nb",${at},${at}\n`);
    const text = `Title\nop,value,start,end\n${rows.join('')}`;
    const decoder = new HistoryDecoder('f');
    for (let at = 0; at < text.length; at += 7) decoder.push(text.slice(at, at + 7));
    const { history, lineOf } = decoder.end();
    expect(history.map(({ value }) => value)).toEqual(
      rows.flatMap((_, at) => Array(2).fill({ value: `a "${at}"\nb` })),
    );
    expect(lineOf?.(9_999)).toBe(10_001);
  });
});

test.each(['\t', ';', '|'])('without a header, %j separates cells that have more commas', (mark) => {
  const text = ['put', '[1,2,3,4,5,6]', '0,5', '1,5'].join(mark);
  const [call] = historyOf(text, { columns: ['op', 'value', 'start', 'end'] });
  expect(call?.value).toEqual({ value: [1, 2, 3, 4, 5, 6] });
});

test('orders dates to the nanosecond, across zones and years', () => {
  const dates = [
    '2020-01-01T00:00:00.000000001Z',
    '2020-01-01T00:00:00.000000002Z',
    '2026-03-01T11:00:00.99+01:00',
    '2026-03-01T10:00:00.999999999Z',
    '2026-03-01T10:00:01Z',
    '2026-03-01 09:00:01.000000001 -0100',
  ];
  for (const rows of [[...dates.entries()], [...dates.entries()].reverse()]) {
    const history = historyOf(
      `op,value,start,end\n${rows.map(([at, date]) => `put,${at},${date},${date}\n`).join('')}`,
    );
    expect(history.map(({ value }) => value)).toEqual(dates.flatMap((_, value) => [{ value }, { value }]));
  }
});

test('reads the spans of OpenTelemetry whose attributes are named', () => {
  const span = (name: string, start: number, attributes: object[], status = {}) => ({
    name,
    startTimeUnixNano: `${EPOCH}00000000${start}`,
    endTimeUnixNano: `${EPOCH}00000000${start + 1}`,
    attributes,
    status,
  });
  const of = (op: string) => [
    { key: 'db.op', value: { stringValue: op } },
    { key: 'app.value', value: { intValue: '7' } },
    { key: 'app.key', value: { stringValue: op } },
  ];
  const spans = [
    span('parent', 0, []),
    span('db', 1, of('SET'), { code: 2, message: 'timeout' }),
    span('db', 3, of('GET')),
  ];
  const text = JSON.stringify({ resourceSpans: [{ scopeSpans: [{ spans }] }] });
  expect(() => historyOf(text)).toThrow(/^f:1: these are OpenTelemetry spans: .* --columns op=/);
  expect(decodeHistory(text, 'f', { columns: { op: 'db.op', value: 'app.value' } })).toMatchObject({
    warnings: ['f: ignored the spans without db.op (1)'],
    doubts: [{ name: 'field.app.key' }],
    history: [{ f: 'write', value: { value: 7 } }, { type: 'info' }, { f: 'read' }, { time: 3, value: { value: 7 } }],
  });
});

test.each([
  ['a,b,c\n1,2,3\n', /^f:1: expected a history .* --columns op=NAME/],
  ['{"what": "put", "von": 1, "bis": 2}', /^f:1: .* --columns op=NAME,start=NAME/],
  [
    'op,key,value,von,end\nput,x,1,1,2\n',
    /^f:1: expected a column for start, .* --columns start=NAME, or .*--skeleton/,
  ],
  ['op,value,start,end\n', /^f:1: expected a row for each operation/],
  ['op,value,start,end\nread,5,6\n', /^f:2: expected 4 cells/],
  ['op,value,start,end\nput,1,0,1,0,2\n', /^f:2: expected 4 cells/],
  ['op,value,start,end\nput,"1,1,2\nput,1,1,2\n', /^f:2: expected a quote/],
  ['op,value,start,end\nwirte,1,1,2\n', /^f:2: expected op to be one of read, write, .* got wirte/],
  ['op,value,start,end\nput,1,3,2\n', /^f:2: end is before start/],
  ['op,value,start,end\nput,,1,2\n', /^f:2: expected the value of the put/],
  ['op,value,start,end,status\nput,1,1,,ok\n', /^f:2: expected a time as end/],
  ['op,value,start,end\nput,1,01/03/2026 10:00,01/03/2026 10:01\n', /^f:2: expected start to be a number, or a date/],
  ['op,value,start,end\nput,1,5,2026-03-01T10:00:00Z\n', /^f:2: expected a date/],
  ['op,value,start,end\nput,1,2026-03-01T10:00:00.1Z,2026-03-01T15:00:00.2\n', /^f:2: expected a date with a zone/],
  ['op,value,start,end\nput,1,1.3.2026 10:00,2026-03-01 10:01 +0100\n', /^f:2: expected a date without a zone/],
  ['op,value,start,end\nput,1,1.77236E+12,1.77236E+12\n', /^f:2: .* rounded by a spreadsheet/],
  ['op;value;start;end\nput;1;5;999\nput;2;1.200;1.300\n', /^f:3: .* mark for thousands/],
  ['op,value,start,duration\nput,1,5,1\n', /^f:2: expected units/],
  ['get,1,1,2\nop,value,start,end\nput,1,1,2\n', /^f:1: expected the header of line 2 above this row/],
  [`op,value,start,end${',x'.repeat(1_000)}\n`, /^f:1: expected at most 1,000 columns/],
  // The limit comes before the roles of the columns, which would show the misplaced row, and take minutes for millions.
  [`get,1,1,2${',x'.repeat(1_000)}\nop,value,start,end${',x'.repeat(1_000)}\n`, /^f:2: expected at most 1,000 columns/],
])('refuses table %#', (text, sentence) => {
  expect(() => historyOf(text)).toThrow(sentence);
});

const isDoubted = (error: string): boolean =>
  decodeHistory(`op,value,start,end,status,error\nput,1,1,2,fail,"${error}"\n`, 'f').doubts !== undefined;

test('a failure is a doubt if its request may have arrived', () => {
  const errors = [
    ...['read ECONNRESET', 'Connection reset by peer', 'ConnectionResetError', 'write EPIPE', 'BrokenPipeError', 'EOF'],
    ...['unexpected EOF', 'socket hang up', 'ECONNABORTED', 'context canceled', 'RemoteDisconnected', 'HTTP 502'],
    ...['Connection terminated unexpectedly', 'Lost connection to MySQL server', 'transport is closing', 'ETIMEDOUT'],
    ...['use of closed network connection', 'Empty reply from server', 'NoHttpResponseException', 'fetch failed'],
  ];
  expect(errors.filter((error) => !isDoubted(error))).toEqual([]);
  const certain = ['connect ECONNREFUSED', 'connection failed: Connection refused', 'not leader', 'aborted', '429'];
  expect(certain.filter(isDoubted)).toEqual([]);
});
