import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Op } from './op.ts';
import { operationsOf, precedes } from './operations.ts';
import { arbitraryHistory, registerCall } from './testing/arbitrary.ts';

type Row = readonly [time: number, process: number, type: Op['type'], value?: number];

function history(...rows: readonly Row[]): Op[] {
  return rows.map(([time, process, type, value = 0], index) => ({ index, time, process, type, f: 'write', value }));
}

const spans = (ops: readonly Op[]) => operationsOf(ops).map((o) => [o.process, o.call, o.return]);

describe('operationsOf', () => {
  it('drops failed operations and nemesis events, and keeps operations with an unknown outcome open', () => {
    const ops: Op[] = [
      { index: 0, time: 0, process: 'nemesis', type: 'info', f: 'kill', value: 'n1' },
      { index: 1, time: 1, process: 0, type: 'invoke', f: 'write', value: 1 },
      { index: 2, time: 2, process: 1, type: 'invoke', f: 'write', value: 2 },
      { index: 3, time: 3, process: 2, type: 'invoke', f: 'write', value: 3 },
      { index: 4, time: 4, process: 3, type: 'invoke', f: 'read', value: null },
      { index: 5, time: 5, process: 0, type: 'fail', f: 'write', value: 1 },
      { index: 6, time: 6, process: 1, type: 'info', f: 'write', value: 2, error: 'timed out' },
      { index: 7, time: 7, process: 3, type: 'ok', f: 'read', value: 3 },
    ];
    const open = { return: Infinity, returnTime: Infinity, outcome: 'info' };
    expect(operationsOf(ops)).toEqual([
      { id: 2, process: 1, f: 'write', input: 2, call: 2, callTime: 2, ...open, error: 'timed out' },
      { id: 3, process: 2, f: 'write', input: 3, call: 3, callTime: 3, ...open },
      {
        id: 4,
        process: 3,
        f: 'read',
        input: null,
        call: 4,
        callTime: 4,
        return: 7,
        returnTime: 7,
        outcome: 'ok',
        output: 3,
        completion: 7,
      },
    ]);
  });

  it('refuses events that cannot be paired', () => {
    expect(() => operationsOf(history([1, 0, 'invoke'], [2, 0, 'invoke']))).toThrow('op 1: process 0 already has');
    expect(() => operationsOf(history([1, 0, 'ok']))).toThrow(
      'op 0: process 0 completes an operation that it never invoked',
    );
  });
});

describe('equal times', () => {
  it('makes a call and a return at the same time concurrent, in any order', () => {
    const ops = history([1, 0, 'invoke'], [5, 0, 'ok'], [5, 1, 'invoke'], [9, 1, 'ok']);
    expect(spans(ops)).toEqual([
      [0, 0, 2],
      [1, 1, 3],
    ]);
  });

  it('orders the operations of one process, and no others', () => {
    const ops = history(
      [1, 0, 'invoke'],
      [1, 1, 'invoke'],
      [5, 1, 'ok'],
      [5, 1, 'invoke'],
      [5, 0, 'ok'],
      [5, 0, 'invoke'],
      [6, 0, 'ok'],
      [6, 1, 'ok'],
    );
    // Two independent pairs. No total order of the events gives exactly these two.
    const operations = operationsOf(ops);
    const pairs = operations.flatMap((a) => operations.filter((b) => precedes(a, b)).map((b) => [a.id, b.id]));
    expect(pairs).toEqual([
      [0, 5],
      [1, 3],
    ]);
  });

  it('uses the order of the file if the history has no clock', () => {
    const ops = history([0, 0, 'invoke'], [0, 0, 'ok'], [0, 1, 'invoke'], [0, 1, 'ok']);
    expect(spans(ops)).toEqual([
      [0, 0, 1],
      [1, 2, 3],
    ]);
  });
});

describe('precedes', () => {
  it('orders operations only by time and by process', async () => {
    await fc.assert(
      fc.property(arbitraryHistory(registerCall), (ops) => {
        const operations = operationsOf(ops);
        const hasClock = ops.some(({ time }) => time !== ops[0]?.time);
        for (const a of operations) {
          expect(a.call).toBeLessThan(a.return);
          for (const b of operations) {
            if (a === b) continue;
            const isOver = hasClock ? a.returnTime < b.callTime : a.outcome === 'ok' && (a.completion ?? 0) < b.id;
            expect(precedes(a, b)).toBe(isOver || (a.process === b.process && a.id < b.id));
          }
        }
        const ranks = operations.flatMap((o) => (o.outcome === 'ok' ? [o.call, o.return] : [o.call]));
        expect(new Set(ranks).size).toBe(ranks.length);
      }),
    );
  });
});
