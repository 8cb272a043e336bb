import { expect, test } from 'vitest';
import type { RegisterOps } from '../../histories/vocabularies.ts';
import { type Line, operationsFrom } from '../testing/operations.ts';
import { casRegister, type ReadWriteOps, register } from './registers.ts';

/** The state before, the operation, and the states after it. */
const rules: readonly [number | null, Line<ReadWriteOps>, readonly (number | null)[]][] = [
  [null, ['read', {}, { value: null }, 0, 1], [null]],
  [null, ['read', {}, { value: 0 }, 0, 1], []],
  [3, ['read', {}, { value: 3 }, 0, 1], [3]],
  [3, ['read', {}, undefined, 0], [3]],
  [3, ['write', { value: 4 }, { value: 4 }, 0, 1], [4]],
  [3, ['write', { value: 4 }, undefined, 0], [4]],
];

test.each(rules)('%j under %j becomes %j', (before, line, after) => {
  const [operation] = operationsFrom<ReadWriteOps>([line]);
  expect(operation && register.step(before, operation)).toEqual(after);
});

test('describes operations', () => {
  const operations = operationsFrom<ReadWriteOps>([
    ['read', { key: 'x' }, { key: 'x', value: 3 }, 0, 1],
    ['write', { value: 4 }, undefined, 0],
  ]);
  expect(operations.map((operation) => register.describe(operation))).toEqual(['read x -> 3', 'write 4 -> ?']);
});

/** The state before, the operation, and the states after it. */
const rulesOfCasRegister: readonly [number | null, Line<RegisterOps>, readonly (number | null)[]][] = [
  [null, ['read', {}, { value: null }, 0, 1], [null]],
  [1, ['read', {}, { value: 2 }, 0, 1], []],
  [1, ['read', {}, undefined, 0], [1]],
  [1, ['write', { value: 2 }, { value: 2 }, 0, 1], [2]],
  [1, ['cas', { from: 1, to: 2 }, { from: 1, to: 2, applied: true }, 0, 1], [2]],
  [3, ['cas', { from: 1, to: 2 }, { from: 1, to: 2, applied: true }, 0, 1], []],
  [3, ['cas', { from: 1, to: 2 }, { from: 1, to: 2, applied: false }, 0, 1], [3]],
  [1, ['cas', { from: 1, to: 2 }, { from: 1, to: 2, applied: false }, 0, 1], []],
  [null, ['cas', { from: null, to: 2 }, { from: null, to: 2, applied: true }, 0, 1], [2]],
  [1, ['cas', { from: 1, to: 2 }, undefined, 0], [2]],
  [3, ['cas', { from: 1, to: 2 }, undefined, 0], []],
  [3, ['cas', { from: 1, to: 2 }, { from: 1, to: 2, applied: false, found: 3 }, 0, 1], [3]],
  [3, ['cas', { from: 1, to: 2 }, { from: 1, to: 2, applied: false, found: null }, 0, 1], []],
  [1, ['cas', { from: 1, to: 2 }, { from: 1, to: 2, applied: true, existed: false }, 0, 1], []],
  [0, ['write', { value: null }, { value: null, existed: true }, 0, 1], [null]],
  [null, ['write', { value: null }, { value: null, existed: true }, 0, 1], []],
  [null, ['write', { value: 2 }, { value: 2, found: 0 }, 0, 1], []],
  [0, ['write', { value: 2 }, { value: 2, found: 0 }, 0, 1], [2]],
];

test.each(rulesOfCasRegister)('%j under %j becomes %j', (before, line, after) => {
  const [operation] = operationsFrom<RegisterOps>([line]);
  expect(operation && casRegister.step(before, operation)).toEqual(after);
});

test('the number 1 and the text "1" are different keys', () => {
  const operations = operationsFrom<RegisterOps>([
    ['read', { key: 1 }, undefined, 0],
    ['read', { key: '1' }, undefined, 0],
    ['read', {}, undefined, 0],
  ]);
  expect(new Set(operations.map((operation) => casRegister.partition?.(operation))).size).toBe(3);
});
