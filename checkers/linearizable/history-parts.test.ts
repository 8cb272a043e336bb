/** A history that is paired key by key has the result of its operations. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import { arbitraryHistory, type Call } from '../../histories/testing/arbitrary.ts';
import { modelFor } from '../models/index.ts';
import { historyOf, type Line } from '../testing/contents.ts';
import { checkHistory, checkLinearizable } from './index.ts';
import { withOrigin } from './kinds/index.ts';

const call: fc.Arbitrary<Call> = fc
  .record({ f: fc.constantFrom('read', 'write', 'write'), key: fc.nat(3), value: fc.nat(1) })
  .map(({ f, key, value }) => ({ f, input: f === 'read' ? { key } : { key, value }, output: { key, value } }));

const READ_OF_FAILED_WRITE: Op[] = [
  { index: 0, time: 0, process: 0, type: 'invoke', f: 'write', value: { key: 0, value: 0 } },
  { index: 1, time: 1, process: 0, type: 'fail', f: 'write', value: { key: 0, value: 0 } },
  { index: 2, time: 2, process: 1, type: 'invoke', f: 'read', value: { key: 0 } },
  { index: 3, time: 3, process: 1, type: 'ok', f: 'read', value: { key: 0, value: 0 } },
];

test.each([
  ['cas-register', [false, true]],
  ['fifo-queue', [true, 'unknown']],
])('for %s', async (name, verdicts) => {
  const seen = new Set<unknown>();
  await fc.assert(
    fc.property(arbitraryHistory(call), async (history) => {
      const paired = await checkLinearizable(operationsOf(history), modelFor(name));
      // Operations leave out what failed, so only the history can name such a write.
      const expected = paired.valid === false ? withOrigin(paired, history) : paired;
      expect(await checkHistory(history, modelFor(name))).toEqual({ ...expected, elapsedMs: expect.any(Number) });
      seen.add(expected.valid);
    }),
    { numRuns: 200, examples: [[READ_OF_FAILED_WRITE]] },
  );
  expect(seen).toEqual(new Set(verdicts));
});

test.each([
  [2, '2 of 3 keys have a violation.', 2],
  [5_001, 'At least 2 of 3 keys have a violation.', undefined],
])('shows the key that went wrong first, with %i operations on the last key', async (length, sentence, failingKeys) => {
  const history = historyOf([
    [0, 0, 'write', { key: 0, value: 1 }, {}],
    [2, 0, 'write', { key: 1, value: 1 }, {}],
    [4, 0, 'write', { key: 1, value: 2 }, {}],
    [6, 0, 'read', { key: 1 }, { value: 1 }],
    [8, 0, 'read', { key: 0 }, { value: 7 }],
    ...Array.from({ length }, (_, at): Line => [10 + 2 * at, 0, 'write', { key: 2, value: at }, {}]),
  ]);
  const result = await checkHistory(history, modelFor('register'));
  const { kind, details, facts } = result.valid === false ? result.finding : expect.unreachable();
  expect([kind, details.at(-1), facts.failingKeys]).toEqual(['stale-read', sentence, failingKeys]);
  expect(facts).toMatchObject({ key: 1, laterKind: 'unwritten-value' });
});
