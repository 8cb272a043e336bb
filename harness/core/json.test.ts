import { expect, it } from 'vitest';
import { parseJson } from './input.ts';
import { type Json, stringifyJson } from './json.ts';

it.each([
  ['9007199254740993', 9007199254740993n],
  ['[-9007199254740993,1]', [-9007199254740993n, 1]],
  [
    '{"value":1541815603606036481,"text":"1541815603606036481"}',
    { value: 1541815603606036481n, text: '1541815603606036481' },
  ],
  ['9007199254740991', 9007199254740991],
  ['["€",9007199254740993,"😀"]', ['€', 9007199254740993n, '😀']],
  ['{"__proto__":9007199254740993}', { ['__proto__']: 9007199254740993n }],
])('keeps every digit of %s', (text, value) => {
  expect(parseJson(text)).toEqual(value);
  expect(stringifyJson(value as Json)).toBe(text);
});

it('reads different notations of a number as the same value', () => {
  expect(parseJson('1e20')).toBe(parseJson('100000000000000000000'));
  expect(parseJson('1e3')).toBe(1000);
  expect(() => parseJson('1e999')).toThrow(SyntaxError);
});

it.each([undefined, 2])('writes the same text as JSON.stringify, and also bigints, with indentation %s', (space) => {
  const value = { a: [1, [], {}, undefined, null], b: undefined, c: { d: 'x"', e: new Date(0) }, f: true };
  const text = JSON.stringify([value, 7], undefined, space);
  expect(stringifyJson([value, 7n], space)).toBe(text);
});
