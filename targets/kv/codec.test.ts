/** Encoding and decoding of requests to the key-value store, and requests that are refused before they reach the log. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Comparison, KeyVersion, TxnAction } from '../../histories/vocabularies.ts';
import { kvService } from './codec.ts';
import type { Command, Query, Result } from './messages.ts';

const { codec } = kvService;
const number = fc.maxSafeNat();
const positive = fc.integer({ min: 1 });
const text = fc.string({ unit: 'binary-ascii' });
const key = fc.string({ minLength: 1, unit: 'binary-ascii' });
const of = <T extends string>(...values: readonly T[]) => fc.constantFrom(...values);

const comparison: fc.Arbitrary<Comparison> = fc.oneof(
  fc.tuple(key, of('value'), of('=', '!=', '<', '>'), text),
  fc.tuple(key, of('version', 'create', 'mod'), of('=', '!=', '<', '>'), number),
);
const action: fc.Arbitrary<TxnAction> = fc.oneof(
  fc.tuple(of('get', 'remove'), key),
  fc.tuple(of('put'), key, text),
  fc.tuple(of('put'), key, text, positive),
);
const actions = fc.uniqueArray(action, { maxLength: 4, selector: ([, named]) => named });
const numbers = { create: number, mod: number, version: number };
const version: fc.Arbitrary<KeyVersion> = fc.oneof(
  fc.record({ key, value: fc.option(text), ...numbers }),
  fc.record({ key, value: text, ...numbers, lease: positive }),
);

const commands: fc.Arbitrary<Command> = fc.oneof(
  fc.record({ f: of('txn'), compare: fc.array(comparison, { maxLength: 3 }), success: actions, failure: actions }),
  fc.record({ f: of('grant'), lease: positive, ttlMs: positive }),
  fc.record({ f: of('keepAlive', 'revoke'), lease: positive }),
  fc.record({ f: of('expire'), lease: positive, renewals: number }),
  fc.record({ f: of('compact'), revision: number }),
);
const queries: fc.Arbitrary<Query> = fc.oneof(
  fc.record({ f: of('range'), prefix: text, at: number, isSerializable: fc.boolean() }),
  fc.record({ f: of('watch'), prefix: text, from: number }),
);
const results: fc.Arbitrary<Result> = fc.oneof(
  fc.record({
    is: of('committed'),
    revision: number,
    succeeded: fc.boolean(),
    results: fc.array(fc.oneof(version, fc.boolean(), fc.constant(null)), { maxLength: 3 }),
  }),
  fc.record({ is: of('found'), revision: number, versions: fc.array(version, { maxLength: 3 }) }),
  fc.record({ is: of('events'), revision: number, versions: fc.array(version, { maxLength: 3 }), progress: number }),
  fc.record({ is: of('compacted'), revision: number, first: number }),
  fc.record({ is: of('done'), revision: number }),
  fc.record({ is: of('refused'), revision: number, reason: text }),
);

/** Each kind gets about 50 random values, so swapped fields are found. */
test('every command, query and result survives encoding and decoding', async () => {
  const survive = fc.property(commands, queries, results, (command, query, result) => {
    expect(codec.commandOf(codec.commandFields(command))).toEqual(command);
    expect(codec.queryOf(codec.queryFields(query))).toEqual(query);
    expect(codec.resultOf(codec.resultFields(result))).toEqual(result);
  });
  await fc.assert(survive, { numRuns: 300 });
});

describe('refuses', () => {
  const twice = [
    ['put', 'a', '1'],
    ['remove', 'a'],
  ];
  test.each<[string, unknown[], says: string]>([
    ['a transaction that writes a key twice', ['txn', [], twice, []], 'each key only once'],
    ['a key without a name', ['txn', [], [['put', '', '1']], []], 'a key'],
    ['an unknown action', ['txn', [], [['append', 'a', '1']], []], 'get, put or remove'],
    ['an unknown comparison', ['txn', [['a', 'value', '~', '1']], [], []], 'a comparison'],
    ['a comparison of something unknown', ['txn', [['a', 'size', '=', 1]], [], []], 'something to compare'],
    ['a lease with a TTL of 0', ['grant', 7, 0], 'a number of at least 1'],
    ['lease 0, which means none', ['grant', 0, 7], 'a number of at least 1'],
    ['an unknown command', ['merge', 7], 'a command of the key-value store'],
    ['an extra field', ['revoke', 7, 1], '2 fields'],
  ])('%s', (_what, fields, says) => {
    expect(() => codec.commandOf(fields)).toThrow(says);
  });
});
