/** Compares the fast EDN parser with the library on the kinds of values that histories have. */
import { parseEDNString } from 'edn-data';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { EdnReader } from './edn-reader.ts';

const reader = new EdnReader();
const parseSimpleEdn = (text: string) => reader.whole(text);

const scalar = fc.oneof(
  fc.constantFrom('nil', 'true', 'false', ':ok', ':a/b', '-1.5', '2.5e3', '+7', '0'),
  fc.integer().map(String),
  fc.string().map((text) => JSON.stringify(text)),
);
const { value } = fc.letrec<{ value: string }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    scalar,
    fc.array(tie('value'), { maxLength: 4 }).map((all) => `[${all.join(' ')}]`),
    fc.array(tie('value'), { maxLength: 4 }).map((all) => `( ${all.join(', ')}) ; a comment\n`),
    tie('value').map((only) => `#{${only}}`),
    fc.array(fc.tuple(scalar, tie('value')), { maxLength: 3 }).map((all) => `{${all.flat().join(' ')}}`),
  ),
}));

test('returns the same values as the library', async () => {
  await fc.assert(
    fc.property(value, (text) => {
      const options = { mapAs: 'map', setAs: 'array', listAs: 'array', keywordAs: 'string', charAs: 'string' } as const;
      expect(parseSimpleEdn(text)).toEqual(parseEDNString(text, options));
    }),
    { numRuns: 500 },
  );
});

test.each([
  [
    '[[:r :x [:a "a" ":a"]] [:append "x" 1]]',
    [
      ['r', ':x', [':a', 'a', '":a"']],
      ['append', 'x', 1],
    ],
  ],
  ['[[:w 1 9007199254740993]]', [['w', 1, 9007199254740993n]]],
  ['#{10 9}', [9, 10]],
  ['#{#{:b :a} "1" 1}', ['1', 1, ['a', 'b']]],
  // These are not micro-operations but the value of a register with a key.
  ['[:k [:a :b]]', ['k', ['a', 'b']]],
])('parses %s', (text, expected) => expect(parseSimpleEdn(text)).toEqual(expected));

test.each(['#inst "2026-01-05"', '[1 2', '\\a', '1 2', '{:a}', '##Inf', 'symbol'])(
  'does not parse %s, which the library handles',
  (text) => expect(parseSimpleEdn(text)).toBeUndefined(),
);
