import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Op } from '../op.ts';
import { operationsOf } from '../operations.ts';
import { arbitraryHistory, type Call, counterCall, queueCall, txnCall } from '../testing/arbitrary.ts';
import { forms } from '../testing/forms.ts';
import { decodeHistory } from './index.ts';

const value = fc.oneof(fc.nat(), fc.string());
const registerCall: fc.Arbitrary<Call> = fc
  .record({ f: fc.constantFrom('read', 'write'), value })
  .map(({ f, value }) => {
    return { f, input: f === 'read' ? {} : { value }, output: { value } };
  });

const small = fc.nat({ max: 3 });
/** All operations have a key, as in Jepsen's independent tests. */
const keyedCall: fc.Arbitrary<Call> = fc
  .record({ f: fc.constantFrom('read', 'write', 'cas'), key: small, from: small, to: small, applied: fc.boolean() })
  .map(({ f, key, from, to, applied }) => {
    if (f === 'cas') return { f, input: { key, from, to }, output: { key, from, to, applied } };
    return { f, input: f === 'read' ? { key } : { key, value: to }, output: { key, value: to } };
  });
const setCall: fc.Arbitrary<Call> = fc.oneof(
  small.map((element) => ({ f: 'add', input: { element }, output: { element } })),
  fc.uniqueArray(small).map((elements) => ({ f: 'read', input: {}, output: { elements } })),
);

/**
 * Removes what logs do not have: times become the order of the file, and errors are removed because their text can
 * differ.
 */
const withoutTimes = (history: readonly Op[]): Op[] =>
  history.map(({ index, process, type, f, value }) => ({ index, time: index, process, type, f, value }) as Op);

/** Returns the operations that a checker gets. Checkers are deterministic, so equal operations have equal verdicts. */
const checkedOperations = (text: string, name: string) =>
  operationsOf(decodeHistory(text, name).history).map(({ f, input, call, return: end, ...rest }) => {
    return { f, input, call, end, output: rest.outcome === 'ok' ? rest.output : undefined };
  });

describe.each([
  ['queues', queueCall],
  ['counters', counterCall],
  ['registers', registerCall],
  ['registers with keys', keyedCall],
  ['sets', setCall],
  ['transactions', txnCall],
])('%s', (_name, call) => {
  it('decode to the same operations in every format', async () => {
    await fc.assert(
      fc.property(arbitraryHistory(call).map(withoutTimes), (history) => {
        fc.pre(history.some(({ process, type }) => process !== 'nemesis' && type === 'invoke'));
        const [first, ...others] = Object.entries(forms).map(([name, write]) => ({
          name,
          read: checkedOperations(write(history), name),
        }));
        for (const { name, read } of others) expect(read, name).toEqual(first?.read);
      }),
      { numRuns: 50 },
    );
  });
});
