/** Encoding and decoding of the requests to a group. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type Command, type Query, type Result, shardService } from './messages.ts';
import type { Step } from './transaction.ts';

const { codec } = shardService;
const number = fc.maxSafeNat();
const key = fc.oneof(fc.maxSafeInteger(), fc.string({ unit: 'binary-ascii' }));
const value = fc.option(key);
const of = <T extends string>(...values: readonly T[]) => fc.constantFrom(...values);

const step: fc.Arbitrary<Step> = fc.oneof(
  fc.tuple(of('read'), key),
  fc.tuple(of('write', 'expect'), key, value),
  fc.tuple(of('add'), key, fc.maxSafeInteger(), number),
);
const steps = fc.array(step, { minLength: 1, maxLength: 4 });
const id = fc.tuple(number, number);
const results: fc.Arbitrary<Result> = fc.record({
  is: of('committed', 'prepared', 'refused', 'conflict', 'open', 'done'),
  found: fc.array(value, { maxLength: 3 }),
  number,
});
const commands: fc.Arbitrary<Command> = fc.oneof(
  fc.record({ f: of('transact'), steps }),
  fc.record({ f: of('prepare'), id, steps }),
  fc.record({ f: of('decide'), number, decision: results }),
  fc.record({ f: of('finish'), id, commits: fc.boolean(), closedBelow: number }),
  fc.record({ f: of('close'), numbers: fc.array(number, { maxLength: 3 }) }),
);
const queries: fc.Arbitrary<Query> = fc.oneof(
  fc.record({ f: of('read'), key }),
  fc.record({ f: of('decision'), number }),
);

/** Each kind gets about 50 random values, so swapped fields are found. */
test('every command, query and result survives encoding and decoding', async () => {
  const survive = fc.property(commands, queries, results, (command, query, result) => {
    expect(codec.commandOf(codec.commandFields(command))).toEqual(command);
    expect(codec.queryOf(codec.queryFields(query))).toEqual(query);
    expect(codec.resultOf(codec.resultFields(result))).toEqual(result);
  });
  await fc.assert(survive, { numRuns: 250 });
});

describe('refuses', () => {
  test.each<[string, unknown[], says: string]>([
    ['a transaction without steps', ['transact', []], 'a step'],
    ['an unknown step', ['transact', [['multiply', 'a', 1]]], 'a step of a transaction'],
    ['an amount that is no integer', ['transact', [['add', 'a', 0.5, 0]]], 'an integer'],
    ['an unknown decision', ['decide', 1, ['perhaps', [], 0]], 'a result of a shard'],
    ['an unknown command', ['merge', 7], 'a command of a shard'],
    ['an extra field', ['close', [7], 1], '2 fields'],
  ])('%s', (_what, fields, says) => {
    expect(() => codec.commandOf(fields)).toThrow(says);
  });
});
