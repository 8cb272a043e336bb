import { expect, test } from 'vitest';
import { obstacleIn, partsOf } from './schema-parts.ts';

test.each(['\n', '\r\n'])('the rows of COPY are no SQL, with the line end %j', (end) => {
  const rows = ["it's", '\\restrict a', 'create database b;', '\\\\.', ''].join(end);
  const text = [
    '\\restrict k',
    'COPY "a;" (b) FROM stdin;',
    `${rows}\\.`,
    'copy e from stdin;',
    '\\.',
    '\\c shop',
    'select 1',
  ].join(end);
  const [first, second] = partsOf(text, 'postgres');
  expect(obstacleIn(text)).toBeUndefined();
  expect(first?.sql.replaceAll(/\s+/g, ' ')).toBe(' COPY "a;" (b) FROM stdin; copy e from stdin; ');
  expect(first?.copies).toEqual([
    { line: 3, rows },
    { line: 9, rows: '' },
  ]);
  expect(second).toMatchObject({ line: 10, database: 'shop' });
});

test('only a dump loses statements, and never in a quoted text', () => {
  const [own, quoted] = ['SET transaction_timeout = 0;\nBEGIN;\n', 'do $a$\nCOMMIT;\ncopy a from stdin;\n\\i b\n$a$'];
  const head = '-- PostgreSQL database dump\n';
  const sent = [own + quoted, head + own + quoted].map((text) => [...partsOf(text, '')][0]?.sql);
  expect(sent).toEqual([own + quoted, `${head}\n\n${quoted}`]);
});

test.each([
  ['\n\\i more.sql', 2, 'command of psql'],
  ['\n\ncopy a from stdin;\n1\n', 3, 'file is complete'],
  ['PGDMP\x01', 1, 'pg_restore'],
])('%j is refused', (text, line, words) => {
  expect(obstacleIn(text)).toEqual({ line, text: expect.stringContaining(words) });
});
