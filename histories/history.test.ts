import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { assertWellFormed, HistoryBuilder } from './history.ts';
import type { Op, Process } from './op.ts';
import { arbitraryHistory, registerCall } from './testing/arbitrary.ts';

function op(index: number, time: number, process: Process, type: Op['type'], f = 'read'): Op {
  return { index, time, process, type, f, value: null };
}

const invoke = op(0, 5, 0, 'invoke');

const invalid: readonly (readonly [rule: string, at: number, ops: readonly Op[]])[] = [
  ['expected index 1, got 2: indices must be consecutive', 2, [invoke, op(2, 6, 0, 'ok')]],
  ['expected index 0, got 1', 1, [op(1, 5, 0, 'invoke')]],
  ['time must not go backwards: got 4 after 5', 1, [invoke, op(1, 4, 0, 'ok')]],
  ['time must be a whole number of nanoseconds, got 0.5', 0, [op(0, 0.5, 0, 'invoke')]],
  ['time must be a whole number of nanoseconds, got NaN', 0, [op(0, Number.NaN, 0, 'invoke')]],
  ['process must be a whole number from 0, or nemesis, got -1', 0, [op(0, 0, -1, 'invoke')]],
  ['process 0 invokes write, but its read at index 0 is not completed', 1, [invoke, op(1, 6, 0, 'invoke', 'write')]],
  ['completion without an invocation: process 1 has ok read, but no open operation', 1, [invoke, op(1, 6, 1, 'ok')]],
  ['process 0 has ok read, but no open operation', 2, [invoke, op(1, 6, 0, 'ok'), op(2, 7, 0, 'ok')]],
  ['process 0 has fail write, but its open operation is read at index 0', 1, [invoke, op(1, 6, 0, 'fail', 'write')]],
  ['process 0 must not continue', 2, [invoke, op(1, 6, 0, 'info'), op(2, 7, 0, 'invoke')]],
  ['process 0 must not continue', 2, [invoke, op(1, 6, 0, 'info'), op(2, 7, 0, 'ok')]],
  ['nemesis events must have the type info, got invoke read', 0, [op(0, 0, 'nemesis', 'invoke')]],
];

describe('HistoryBuilder', () => {
  it.each(invalid)('refuses: %s', (rule, at, ops) => {
    expect(() => assertWellFormed(ops)).toThrow(new RegExp(`^malformed history at index ${at}: .*${rule}`));
  });

  it('does not store an event that breaks a rule', () => {
    const builder = new HistoryBuilder();
    builder.append(invoke);
    expect(() => builder.append(op(1, 4, 0, 'ok'))).toThrow();
    builder.append(op(1, 6, 0, 'ok'));
    expect(builder.history).toEqual([invoke, op(1, 6, 0, 'ok')]);
    expect(builder.length).toBe(2);
  });

  it('accepts every well-formed history', async () => {
    await fc.assert(fc.property(arbitraryHistory(registerCall), (ops) => assertWellFormed(ops)));
  });
});
