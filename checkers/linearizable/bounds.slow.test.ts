/**
 * The limits of a check, and large histories. `hard` needs 2^24 sets of writes to refute its last read with the plain
 * search, which no limit below allows.
 */
import { describe, expect, test } from 'vitest';
import type { RegisterOps, RegisterValue } from '../../histories/vocabularies.ts';
import type { Model } from '../models/model.ts';
import { casRegister } from '../models/registers.ts';
import { type Line, operationsFrom } from '../testing/operations.ts';
import { checkLinearizable } from './index.ts';

const hard = operationsFrom<RegisterOps>([
  ...Array.from({ length: 24 }, (_, i): Line<RegisterOps> => ['write', { value: i }, { value: i }, 0, 10]),
  ['read', {}, { value: -1 }, 11, 12],
]);
const easy = operationsFrom<RegisterOps>([['write', { value: 1 }, { value: 1 }, 0, 1]]);

const plain = { algorithm: 'wgl' };

const loopForever = (): never => {
  for (;;) {}
};

describe('the verdict is unknown', () => {
  test('when the memory limit is reached, and the result has the progress', async () => {
    const result = await checkLinearizable(hard, casRegister, { ...plain, memoryLimitBytes: 2 ** 20 });
    expect(result).toMatchObject({ valid: 'unknown', because: expect.stringContaining('memory limit of 1 MiB') });
    if (result.valid === 'unknown')
      expect(result.progress).toMatchObject([{ operations: 25, placed: 24, blocked: 24 }]);
  });

  test.each([
    ['step', /did not return from operation 0 \(write\) within the time limit/, { step: () => loopForever() }],
    ['operationClass', /did not return from operation 0/, { operationClass: () => loopForever() }],
    ['partition', /partition on operation 0 \(write\): did not return/, { partition: () => loopForever() }],
    ['init', /did not return within the time limit/, { init: () => loopForever() }],
  ] as const)('when %s of a model does not return', async (_method, reason, method) => {
    const { partition: _, ...whole } = casRegister;
    const endless: Model<RegisterOps, RegisterValue> = { ...whole, name: 'endless', ...method };
    const result = await checkLinearizable(easy, endless, { timeLimitMs: 1_000 });
    expect(result).toMatchObject({ valid: 'unknown', because: expect.stringMatching(reason) });
    // The core still works after the interruption.
    expect(await checkLinearizable(easy, casRegister, { algorithm: 'jit' })).toMatchObject({ valid: true });
  });

  test('when the memory limit is too small for the history', async () => {
    const result = await checkLinearizable(easy, casRegister, { ...plain, memoryLimitBytes: 1_000 });
    expect(result).toMatchObject({ valid: 'unknown', because: expect.stringContaining('memory limit') });
  });

  test('when the memory limit is too small for the states of the model', async () => {
    const counter = Array.from(
      { length: 2_000 },
      (_, i): Line<RegisterOps> => ['write', { value: i }, { value: i }, i, i],
    );
    const { requires: _requires, produces: _produces, ...unhinted } = casRegister;
    const heavy = { ...unhinted, key: (state: unknown) => `${state}${'x'.repeat(1_000)}` };
    const result = await checkLinearizable(operationsFrom<RegisterOps>(counter), heavy, { memoryLimitBytes: 2 ** 21 });
    expect(result).toMatchObject({ valid: 'unknown', because: expect.stringContaining('memory limit') });
  });

  test('when the time limit is reached', async () => {
    const result = await checkLinearizable(hard, casRegister, { ...plain, timeLimitMs: 30 });
    expect(result).toMatchObject({ valid: 'unknown', because: expect.stringContaining('time limit of 30 ms') });
  });

  test('when the search is aborted', async () => {
    const controller = new AbortController();
    setTimeout(() => controller.abort(), 20);
    const result = await checkLinearizable(hard, casRegister, { ...plain, signal: controller.signal });
    expect(result).toMatchObject({ valid: 'unknown', because: expect.stringContaining('aborted') });
  });

  test('when the model throws an error, and the reason names the operation', async () => {
    const broken: Model<RegisterOps, unknown> = {
      ...(casRegister as Model<RegisterOps, unknown>),
      step() {
        throw new Error('broken model');
      },
    };
    const result = await checkLinearizable(easy, broken);
    expect(result).toMatchObject({
      valid: 'unknown',
      because: expect.stringMatching(/operation 0 \(write\): broken model/),
    });
  });

  test('when the model does not support a function', async () => {
    const operations = operationsFrom<{ swap: { input: null; output: null } }>([['swap', null, null, 0, 1]]);
    const result = await checkLinearizable(operations, casRegister as never);
    expect(result).toMatchObject({ valid: 'unknown', because: expect.stringContaining('Operation 0 is a swap') });
  });
});

test('the just-in-time search decides the hard history', async () => {
  const result = await checkLinearizable(hard, casRegister, { algorithm: 'jit', memoryLimitBytes: 2 ** 20 });
  expect(result).toMatchObject({ valid: false, algorithm: 'jit', witness: { blocked: 24 } });
});

test('the history is illegal if one key is illegal and another one is undecided', async () => {
  const keyed = hard.map((operation) => ({ ...operation, input: { ...operation.input, key: 'hard' } }));
  const bad = operationsFrom<RegisterOps>([['read', { key: 'bad' }, { key: 'bad', value: 9 }, 0, 1]]);
  const operations = [...keyed, ...bad] as typeof hard;
  const result = await checkLinearizable(operations, casRegister, { ...plain, memoryLimitBytes: 2 ** 20 });
  expect(result).toMatchObject({ valid: false, witness: { key: '"bad"' } });
});

test('decides 20,000 operations with 10,000 values, for which all tables must grow', async () => {
  const lines = Array.from({ length: 10_000 }, (_, i): Line<RegisterOps>[] => [
    ['write', { value: i }, { value: i }, 10 * i, 10 * i + 12],
    ['read', {}, { value: i }, 10 * i + 5, 10 * i + 14],
  ]).flat();
  const result = await checkLinearizable(operationsFrom<RegisterOps>(lines), casRegister);
  expect(result).toMatchObject({ valid: true, operations: 20_000 });
});
