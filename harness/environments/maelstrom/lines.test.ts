import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { bytesOf, LineReader, lineOf, parseLine, typeOf } from './lines.ts';

test('a body is passed on as the node wrote it', () => {
  const body = '{"id": 18446744073709551615, "x": 1.0, "text": "}\\"{", "2": [], "1": {}}';
  const message = parseLine(`{"id": 7, "body": ${body}, "dest": "n1", "src": "n0"}\r`);
  expect(message).toEqual({ src: 'n0', dest: 'n1', body });
  expect(lineOf(3, { src: 'n0', dest: 'n1', body })).toBe(`{"id":3,"src":"n0","dest":"n1","body":${body}}\n`);
});

test('every body is found in its line', async () => {
  await fc.assert(
    fc.property(fc.dictionary(fc.string(), fc.jsonValue()), fc.string(), fc.string(), (body, src, dest) => {
      expect(parseLine(JSON.stringify({ src, body, dest }))).toEqual({ src, dest, body: JSON.stringify(body) });
    }),
  );
});

test.each([
  ['', 'is empty'],
  ['Listening...', 'is not one JSON object'],
  ['{"src":"n0","dest":"c1","body":{}}{"src":"n0","dest":"c1","body":{}}', 'is not one JSON object'],
  ['[1]', 'is not a JSON object'],
  ['{"src":"n0","dst":"c1","body":{}}', 'has the field "dst"'],
  ['{"dest":"c1","body":{}}', 'has no src'],
  ['{"src":"n0","dest":null,"body":{}}', 'has the dest null, and not a name'],
  ['{"src":"n0","dest":"c1","body":"{}"}', 'has the body "{}", and not an object'],
  ['{"src":"n0","dest":"c1","body":{},"id":"a"}', 'has the id "a"'],
  ['{"src":"n0","dest":"c1","body":{"a":[-1e999]}}', 'has a number above 1e308'],
  [`{"src":"n0","dest":"c1","body":{"a":${'['.repeat(5_000)}${']'.repeat(5_000)}}}`, 'is nested more than 500'],
])('refuses line %#', (line, problem) => {
  expect(parseLine(line)).toEqual({ problem: expect.stringContaining(problem) });
});

test('lines may arrive in pieces, and an endless one is cut', () => {
  const lines: [string, boolean][] = [];
  const reader = new LineReader(5, (line, isCut) => lines.push([line, isCut]));
  for (const piece of ['a', 'b\nc\n\nd', 'efg', 'hi', 'j']) reader.add(piece);
  expect(lines).toEqual([
    ['ab', false],
    ['c', false],
    ['', false],
    ['defghi', true],
  ]);
  expect(reader.rest).toBe('j');
});

test.each([
  ['{"type":"read"}', 'read'],
  ['{"inner":{"type":"x"}, "type": "append_entries"}', 'append_entries'],
  ['{"type":7}', 'message'],
  ['{}', 'message'],
])('%s is named %s', (body, name) => {
  expect(typeOf(bytesOf(body))).toBe(name);
});
