import { expect, test } from 'vitest';
import { Statements } from './statements.ts';

const process = { node: 'n1', incarnation: 1 };

test('a misspelt field is refused', () => {
  const statement = { name: 'vote', kind: 'never-changes', keys: 3, value: 1 } as const;
  expect(() => new Statements().check(statement, process, 0)).toThrow('the field keys is not one of name, kind, key');
});

test('long values are shown where they differ', () => {
  const statements = new Statements();
  const state = (end: string) =>
    statements.check({ name: 'log', kind: 'agreed', value: 'x'.repeat(200) + end }, process, 0);
  state('first');
  expect(state('second')?.message).toMatch(/stated \.{3}x+second", but it had stated \.{3}x+first"/);
});
