/** A history that is paired key by key has the result of its operations. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { arbitraryHistory, type Call } from '../../histories/fixtures/arbitrary.ts';
import { operationsOf } from '../../histories/operations.ts';
import { modelFor } from '../models/index.ts';
import { checkHistory, checkLinearizable } from './index.ts';

const call: fc.Arbitrary<Call> = fc
  .record({ f: fc.constantFrom('read', 'write', 'write'), key: fc.nat(3), value: fc.nat(1) })
  .map(({ f, key, value }) => ({ f, input: f === 'read' ? { key } : { key, value }, output: { key, value } }));

test.each([
  ['cas-register', [false, true]],
  ['fifo-queue', [true, 'unknown']],
])('for %s', async (name, verdicts) => {
  const seen = new Set<unknown>();
  await fc.assert(
    fc.asyncProperty(arbitraryHistory(call), async (history) => {
      const { elapsedMs: _, ...expected } = await checkLinearizable(operationsOf(history), modelFor(name));
      expect(await checkHistory(history, modelFor(name))).toEqual({ ...expected, elapsedMs: expect.any(Number) });
      seen.add(expected.valid);
    }),
    { numRuns: 200 },
  );
  expect(seen).toEqual(new Set(verdicts));
});
