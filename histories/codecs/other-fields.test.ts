import { expect, test } from 'vitest';
import { Guesses } from './doubts.ts';
import type { RawEvent } from './edn.ts';
import { OtherFields } from './other-fields.ts';

const TYPES = ['invoke', 'ok', 'invoke', 'info'];

test.each([
  ['level', [30, 30, 30, 30], false],
  ['level', [30, 30, 30, 40], false],
  ['v', [0, 0, 0, 0], false],
  ['sampled', [true, true, true, true], false],
  ['service', TYPES.map(() => new Map([['name', 'kv']])), false],
  ['object', [1, 1, 2, 2].map((id) => new Map([['id', id]])), true],
  ['k', [1, 1, 2, 2], true],
  ['ttl', [5, 5, null, null], true],
  ['status', [500, 500, 500, 500], true],
  ['ok', [false, false, false, false], true],
])('the field %s with the values %j is a doubt: %s', (name, values, isDoubt) => {
  const [fields, guesses] = [new OtherFields('history.json'), new Guesses()];
  TYPES.forEach((type, at) => {
    fields.add(
      { line: at + 1, time: at, process: 0, type, f: 'write', value: 1 } as RawEvent,
      new Map([[name, values[at]]]),
    );
  });
  fields.meanings(guesses, []);
  expect(guesses.doubts.map((doubt) => doubt.name)).toEqual(isDoubt ? [`field.${name}`] : []);
});
