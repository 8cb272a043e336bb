/** The requests of a service in the terminal and in Markdown. */
import { expect, test } from 'vitest';
import type { Action, Interleaving } from '../explain/cause/services/interleaving.ts';
import { causeMarkdown } from './formats/markdown.ts';
import { interleavingText } from './interleaving.ts';
import { gridOf } from './interleaving-grid.ts';
import { lengthOf, styleOf } from './layout.ts';

const source = [
  { file: 'src/db/store.ts', line: 15, code: 'const answer = await fetch(url);' },
  { file: 'src/api.ts', line: 31, code: 'if (a || b) return <T>load(key);' },
];
const call = (timeMs: number, client: string | undefined, text: string): Action => {
  return { timeMs, client, node: 'n2', kind: 'call', text, source };
};
const interleaving: Interleaving = {
  actions: [call(1, 'c1', 'GET /0 -> 200 5'), call(2, undefined, 'PUT /0 <b>|'), call(3, 'c0', 'PUT /0 7 -> 204')],
  omitted: 2,
};
const textAt = (width: number): string => interleavingText(interleaving, { style: styleOf(false), width });

test('each action begins in the column of its client, and unknown ones come last', () => {
  const lines = textAt(80).split('\n');
  const columnOf = (text: string) => lines.find((line) => line.includes(text))?.indexOf(text);
  expect(['GET /0', 'PUT /0 7', 'PUT /0 <b>'].map(columnOf)).toEqual(['client 1', 'client 0', 'unknown'].map(columnOf));
  expect(textAt(80)).toMatch(/db\/store\.ts:15 < api\.ts:31[\s\S]+Not shown: 2 actions[\s\S]+src\/api\.ts:31 +if \(a/);
});

test.each([40, 50, 64, 80, 160])('fits into %i columns', (width) => {
  expect(lengthOf(textAt(width))).toBeLessThanOrEqual(width);
  expect(textAt(width)).toMatch(width <= 64 ? 'client 1: GET /0' : /client 1 +client 0/);
});

test('messages and code stay text in Markdown', () => {
  const markdown = causeMarkdown({ cause: 'Lost update.', steps: [], interleaving });
  expect(markdown).toContain('| 0.0020 |  |  | PUT /0 \\<b\\>\\| (db/store.ts:15 \\< api.ts:31) |');
  expect(markdown).toContain('| src/api.ts:31 | if (a \\|\\| b) return \\<T\\>load(key); |');
});

test('a random token is cut to its start, unless another one begins alike', () => {
  const [token, twin] = ['uoPmaFZ3BqPvlqTX7muyWrRA5GjesaEy', '0b9d6c1e-4f2a-4c1d-9e7b-3a5f8d2c6b1'];
  const texts = [
    `GET /${token}`,
    `key=${token.slice(0, 26)}…`,
    `${twin}0 ${twin}1`,
    'customerGroupsMembershipChannelId',
  ];
  const { rows } = gridOf({ actions: texts.map((text) => call(1, 'c0', text)), omitted: 0 });
  expect(rows.map(({ text }) => text)).toEqual(['GET /uoPmaFZ3…', 'key=uoPmaFZ3…', ...texts.slice(2)]);
});

test('a large application has the same callers once, and the code of all', () => {
  const lineOf = (line: number) => ({ file: 'node_modules/shop/a.js', line, code: `code ${line}`, package: 'shop' });
  const actions = [1, 2, 3, 4, 5, 6, 7, 1].map((at) => ({
    ...call(1, 'c0', 'GET'),
    source: [at, at + 50].map(lineOf),
  }));
  const { rows, code } = gridOf({ actions, omitted: 0 });
  expect([rows[0]?.source, rows[7]?.source, code.length]).toEqual(['shop a.js:1 < a.js:51', 'shop a.js:1', 14]);
});

test.each([1, undefined])('the legend explains transactions only if there is one: %s', (transaction) => {
  const statement = { database: 'db', text: 'select 1', result: '1 row', state: 'done', transaction } as const;
  const { introduction } = gridOf({ actions: [{ ...call(1, 'c0', 'select 1'), statement }], omitted: 0 });
  expect(introduction.includes('[T1]')).toBe(transaction !== undefined);
});
