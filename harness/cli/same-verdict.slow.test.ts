/** A history gets the same verdict in every format of Jepsen and related tools. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeHistory } from '../../histories/codecs/index.ts';
import type { Op } from '../../histories/op.ts';
import { arbitraryHistory, type Call, lockCall } from '../../histories/testing/arbitrary.ts';
import { forms } from '../../histories/testing/forms.ts';
import { judgeHistory } from '../runner/verdict/judge.ts';

/** Only two values, so that many random histories are valid. */
const few = fc.nat({ max: 1 });
const change = (f: string, name: string) =>
  few.map((one): Call => ({ f, input: { [name]: one }, output: { [name]: one } }));
const look = (f: string, name: string) => few.map((one): Call => ({ f, input: {}, output: { [name]: one } }));

/** Replaces times by positions, because logs have no times. */
const inOrder = (history: readonly Op[]): Op[] =>
  history.map(({ index, process, type, f, value }) => ({ index, time: index, process, type, f, value }) as Op);

test.each<[string, fc.Arbitrary<Call>]>([
  ['cas-register', fc.oneof(change('write', 'value'), look('read', 'value'))],
  ['counter', fc.oneof(change('add', 'delta'), look('read', 'value'))],
  ['unordered-queue', fc.oneof(change('enqueue', 'value'), look('dequeue', 'value'))],
  ['mutex', lockCall],
])('%s', async (model, call) => {
  const verdicts = new Set<unknown>();
  const property = fc.property(arbitraryHistory(call).map(inOrder), async (history) => {
    fc.pre(history.some(({ process, type }) => process !== 'nemesis' && type === 'ok'));
    const judged = Object.entries(forms).map(async ([name, write]) => {
      const { valid } = await judgeHistory(decodeHistory(write(history), name).history, { model });
      return [name, valid] as const;
    });
    const all = await Promise.all(judged);
    verdicts.add(all[0]?.[1]);
    expect(all).toEqual(all.map(([name]) => [name, all[0]?.[1]]));
  });
  await fc.assert(property, { numRuns: 60 });
  // Both verdicts must occur, otherwise the comparison proves little.
  expect([...verdicts]).toEqual(expect.arrayContaining([true, false]));
});
