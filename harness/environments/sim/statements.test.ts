import { expect, test } from 'vitest';
import type { Json } from '../../core/json.ts';
import { Statements } from './statements.ts';

/** The keys of a row are equal. Some have a number as their id, depending on the first key of their invariant. */
const ROWS: readonly (readonly Json[])[] = [
  [
    { a: 0, b: 1 },
    { b: 1, a: 0 },
    { a: -0, b: 1n, c: undefined },
  ],
  [{ a: 1, b: 0 }],
  [{ a: 2 ** 15, b: 0 }],
  [{ a: 1 }, { a: 1, b: undefined }],
  [{ b: 1 }],
  [{ a: '1' }],
  [{ a: 1.5 }],
  [{ a: 1, b: 0, c: 0 }],
  [{}],
  [1],
];

test('only statements with equal keys are compared, whichever key came first', () => {
  const process = { node: 'n1', incarnation: 1 };
  const keys = ROWS.flatMap((row, value) => row.map((key) => ({ name: 'x', kind: 'agreed' as const, key, value })));
  const ofEachRow = keys.filter(({ value }, at) => value !== keys[at - 1]?.value);
  for (const first of keys) {
    for (const last of keys) {
      const statements = new Statements();
      expect([first, ...ofEachRow].filter((one) => statements.check(one, process, 0))).toEqual([]);
      expect(statements.check({ ...last, value: -1 }, process, 0)?.message).toContain(`had stated ${last.value} `);
    }
  }
});
