/** The default search for a user's model. Budgets are configurations, so nothing here depends on the machine. */
import { expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import { casRegister } from '../models/registers.ts';
import { modelOfTable, type TableOps } from '../testing/linearizable/automata.ts';
import { drawRegister } from '../testing/linearizable/draws.ts';
import { randomOperations } from '../testing/linearizable/oracle.ts';
import { type Line, operationsFrom } from '../testing/operations.ts';
import { checkLinearizable } from './index.ts';

test.each([1, 2, 3])(
  'needs no hints for a register of which a tenth of the operations time out, seed %i',
  async (seed) => {
    const { name, summary, fs, init, step, key, describe } = casRegister;
    const shape = { operations: 1_000, span: 10_000, longest: 200, open: 0.1, wrongOutputs: 0 };
    const operations = randomOperations(casRegister, drawRegister, randomOf(seed), shape);
    const result = await checkLinearizable(operations, { name, summary, fs, init, step, key, describe });
    expect(result.valid).toBe(true);
    expect(result.configurations).toBeLessThan(100_000);
  },
);

/** Row 0 must come first, although it returns last. Without it, all sets of the toggles are dead ends. */
const TOGGLES = 40;
const model = modelOfTable([
  [[2], [], [], [], []],
  [[], [], [2], [2], []],
  ...Array.from({ length: TOGGLES }, () => [[1], [4], [3], [2], [1]]),
]);
const trap = operationsFrom<TableOps>([
  ['apply', 0, null, 0, 200],
  ...Array.from({ length: TOGGLES }, (_, i): Line<TableOps> => ['apply', 2 + i, null, 1 + i, 100 + i]),
  ['apply', 1, null, 300, 301],
]);

test('another search decides where the first one is lost', async () => {
  const result = await checkLinearizable(trap, model);
  expect(result).toMatchObject({ valid: true, algorithm: 'wgl' });
  expect(result.configurations).toBeLessThan(100_000);
});

test('each search gets the whole memory if its share was not enough', async () => {
  const result = await checkLinearizable(trap, model, { memoryLimitBytes: 2 ** 20 });
  expect(result).toMatchObject({ valid: true, algorithm: 'wgl' });
});

test('a search that reaches a limit names the hints that the model lacks', async () => {
  const options = { algorithm: 'lazy', memoryLimitBytes: 2 ** 19 };
  const result = await checkLinearizable(trap, { ...model, readonly: () => false }, options);
  const because =
    /limit .* Hints in model table can shorten the search: partition for [^,]*, overwrites for [^,]*, reach for/;
  expect(result).toMatchObject({ valid: 'unknown', because: expect.stringMatching(because) });
});

test.each([
  [(state: number) => `the door is at ${state}.`, ['The model refuses it: the door is at 0.']],
  [() => undefined, []],
  [() => JSON.parse('{'), []],
])('an explanation has the reason of the model, if it gives one: %#', async (describeRefusal, reasons) => {
  const result = await checkLinearizable(trap.slice(-1), { ...model, describeRefusal });
  expect(result.valid === false && result.finding.headline.split('. ').slice(1)).toEqual(reasons);
});
