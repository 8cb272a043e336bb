/** The explanation of an illegal history: its first sentence and its witness. */
import { expect, test } from 'vitest';
import type { RegisterOps } from '../../histories/vocabularies.ts';
import { casRegister } from '../models/registers.ts';
import { type Line, operationsFrom } from '../testing/operations.ts';
import { checkLinearizable, type LinearizabilityResult, linearizable } from './index.ts';

async function refute(lines: readonly Line<RegisterOps>[]): Promise<LinearizabilityResult & { valid: false }> {
  const result = await checkLinearizable(operationsFrom<RegisterOps>(lines), casRegister, { algorithm: 'jit' });
  if (result.valid !== false) throw new Error(`expected an illegal history, got ${result.valid}`);
  return result;
}

const write = (value: number, at: number): Line<RegisterOps> => ['write', { value }, { value }, at, at + 1];
const read = (value: number, at: number): Line<RegisterOps> => ['read', {}, { value }, at, at + 1];

test('shows a stale read with the write that it returned and the write that it missed, and nothing else', async () => {
  const noise = [0, 1, 2, 3].flatMap((i) => [write(i, 4 * i), read(i, 4 * i + 2)]);
  const result = await refute([...noise, write(7, 20), write(8, 22), read(8, 24), read(7, 26), write(9, 28)]);
  expect(result.witness.minimal).toBe(true);
  expect(result.witness.operations.map(({ text }) => text)).toEqual(['write 7', 'write 8', 'read -> 7']);
  expect(result.because).toBe('Stale read: client 11 read 7, but 8 had been written 3 ns earlier.');
});

const cas = (from: number, to: number, at: number): Line<RegisterOps> => {
  return ['cas', { from, to }, { from, to, applied: true }, at, at + 3];
};

test('names a lost update if two clients replaced the same value', async () => {
  const result = await refute([write(5, 0), cas(5, 6, 2), cas(5, 7, 3)]);
  expect(result.because).toBe('Lost update: clients 2 and 1 both replaced 5, by 7 and by 6.');
  // The value was written twice, so both could replace it.
  const other = await refute([write(5, 0), cas(5, 6, 2), write(5, 10), cas(5, 7, 12), cas(5, 8, 16)]);
  expect(other.because).toMatch(/^Lost update: client 4 replaced 5, but 7 had been written/);
});

test('says why the value of a compare-and-set cannot be read after a write that has overtaken it', async () => {
  const overtaken: Line<RegisterOps> = ['cas', { from: 5, to: 6 }, { from: 5, to: 6, applied: true }, 2, 9];
  const result = await refute([write(5, 0), overtaken, write(7, 4), read(6, 10)]);
  expect(result.because).toBe(
    'Client 3 read 6, but 7 had been written 5 ns earlier, and the compare-and-set from 5 to 6 could only succeed before that write.',
  );
});

test('names the key of an unexplained operation apart from its values', async () => {
  // Each answer has an order of its own, but both together have none.
  const result = await refute([
    ['write', { key: 0, value: 1 }, { key: 0, value: 1 }, 0, 3],
    ['write', { key: 0, value: 2 }, { key: 0, value: 2 }, 0, 3],
    ['read', { key: 0 }, { key: 0, value: 1 }, 4, 6],
    ['cas', { key: 0, from: 1, to: 3 }, { key: 0, from: 1, to: 3, applied: false }, 7, 8],
  ]);
  expect(result.because).toMatch(/explains "cas 1 to 3 -> not applied" by client 3 \(operation \d+, key 0,/);
});

test('does not delete a legal write to explain a violation', async () => {
  // Without the second write of 1, the read of 1 would also look stale. Only the read of 5 is wrong.
  const result = await refute([write(1, 0), write(2, 2), write(1, 4), read(1, 6), read(5, 8)]);
  expect(result.witness.operations.map(({ text }) => text)).toEqual(['read -> 5']);
});

test('shows a read from the future with the write that came later', async () => {
  const result = await refute([read(1, 0), write(1, 4)]);
  expect(result.witness.operations.map(({ text }) => text)).toEqual(['read -> 1', 'write 1']);
});

test('says for each pending operation why it does not help', async () => {
  const open: Line<RegisterOps> = ['cas', { from: 9, to: 3 }, undefined, 0];
  const beside: Line<RegisterOps> = ['write', { value: 4 }, { value: 4 }, 2, 9];
  const { witness } = await refute([write(1, 0), open, beside, read(3, 4)]);
  expect(witness.rejected.map(({ operation, why }) => `${operation.text}: ${why}`)).toEqual([
    'cas 9 to 3 -> ?: is illegal while the state is 4',
    'read -> 3: is illegal while the state is 4',
  ]);
  expect(witness.prefix.states).toEqual(['4', '1']);
});

test('the verdict is JSON, and a history without completed operations is unknown', async () => {
  const checker = linearizable(casRegister);
  const { signal } = new AbortController();
  const base = { index: 0, time: 0, process: 0 };
  const bad = await checker.check(
    [
      { ...base, type: 'invoke', f: 'read', value: {} },
      { ...base, index: 1, time: 5, type: 'ok', f: 'read', value: { value: 3 } },
    ],
    signal,
  );
  expect(bad).toMatchObject({
    valid: false,
    evidence: { algorithm: 'register-zones', operations: 1, model: 'cas-register' },
  });
  expect(JSON.parse(JSON.stringify(bad))).toEqual(bad);
  expect(await checker.check([], signal)).toMatchObject({
    valid: 'unknown',
    because: expect.stringContaining('No operation'),
  });
  const torn = [{ ...base, type: 'ok', f: 'read', value: { value: 3 } } as const];
  expect(await checker.check(torn, signal)).toMatchObject({
    valid: 'unknown',
    because: expect.stringContaining('paired'),
  });
});
