/** Operations with equal timestamps: intervals are closed, and only the operations of one process are ordered. */
import { describe, expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import type { LockOps, RegisterOps } from '../../histories/vocabularies.ts';
import { reentrantMutex } from '../models/locks.ts';
import { casRegister } from '../models/registers.ts';
import { type Line, operationsFrom } from '../testing/operations.ts';
import { algorithmNames, checkLinearizable } from './index.ts';

type Row = readonly [time: number, process: number, type: 'invoke' | 'ok', f: 'write' | 'read', value?: number | null];

const historyOf = (rows: readonly Row[]): Op<RegisterOps>[] =>
  rows.map(([time, process, type, f, value], index) => {
    return { index, time, process, type, f, value: value === undefined ? {} : { value } } as unknown as Op<RegisterOps>;
  });

/** Two processes return and call again at time 5. Only their own operations are ordered. */
const chains: readonly Row[] = [
  [0, 0, 'invoke', 'write', 1],
  [0, 1, 'invoke', 'read'],
  [5, 0, 'ok', 'write', 1],
  [5, 0, 'invoke', 'read'],
  [5, 1, 'ok', 'read', null],
  [5, 1, 'invoke', 'read'],
  [6, 0, 'ok', 'read', 1],
  [6, 1, 'ok', 'read', null],
];

const cases: readonly (readonly [name: string, valid: boolean, rows: readonly Row[]])[] = [
  ['two processes that return and call at the same time', true, chains],
  ['the same without an unrelated read', true, chains.filter(([, process, , f]) => process === 1 || f === 'write')],
  [
    'one process reads the new value and then the old one at the same time',
    false,
    [
      [0, 0, 'invoke', 'write', 1],
      [5, 1, 'invoke', 'read'],
      [5, 1, 'ok', 'read', 1],
      [5, 1, 'invoke', 'read'],
      [5, 1, 'ok', 'read', null],
      [6, 0, 'ok', 'write', 1],
    ],
  ],
  [
    'a process does not read its own write of the same time',
    false,
    [
      [4, 1, 'invoke', 'read'],
      [5, 0, 'invoke', 'write', 1],
      [5, 0, 'ok', 'write', 1],
      [5, 0, 'invoke', 'read'],
      [5, 0, 'ok', 'read', null],
      [6, 1, 'ok', 'read', 1],
    ],
  ],
];

describe.each(cases)('%s', (_name, valid, rows) => {
  const history = historyOf(rows);

  test.each(['auto', 'jit', 'wgl', 'lazy'])('by %s', async (algorithm) => {
    const result = await checkLinearizable(operationsOf(history), casRegister, { algorithm });
    expect(result).toMatchObject(valid ? { valid } : { valid, witness: { minimal: true } });
  });

  test('by polynomial algorithms, which may answer unknown', async () => {
    for (const algorithm of algorithmNames.filter((name) => name.startsWith('register'))) {
      const result = await checkLinearizable(operationsOf(history), casRegister, { algorithm });
      expect([valid, 'unknown']).toContain(result.valid);
    }
  });
});

test('the witness includes later operations of the same time', async () => {
  // The lock is held once and released twice. The acquire that would explain this comes after the second release of the
  // same process.
  const lines: Line<LockOps>[] = [
    ['acquire', { owner: 'a' }, { owner: 'a', acquired: true }, 0, 1],
    ['release', { owner: 'a' }, { owner: 'a', released: true }, 2, 2],
    ['acquire', { owner: 'b' }, { owner: 'b', acquired: false }, 2, 2],
    ['release', { owner: 'a' }, { owner: 'a', released: true }, 2, 2],
    ['acquire', { owner: 'a' }, { owner: 'a', acquired: true }, 2, 2],
  ];
  const processes = [0, 0, 0, 1, 1];
  const operations = operationsFrom(lines).map((one, i) => ({ ...one, process: processes[i] ?? 0 }));
  const result = await checkLinearizable(operations, reentrantMutex);
  expect(result).toMatchObject({ valid: false, witness: { minimal: true } });
});

const CLIENTS = 8;
const PER_INSTANT = 2_000;
const INSTANTS = 4;

/** A correct register with thousands of operations for each tick of its clock. */
function coarse(lastRead?: number): Op<RegisterOps>[] {
  const rows: Row[] = [];
  let value = 0;
  for (let i = 0; i < PER_INSTANT * INSTANTS; i++) {
    const [time, process] = [Math.floor(i / PER_INSTANT), i % CLIENTS];
    if (i % 3 === 0) {
      value++;
      rows.push([time, process, 'invoke', 'write', value], [time, process, 'ok', 'write', value]);
    } else rows.push([time, process, 'invoke', 'read'], [time, process, 'ok', 'read', value]);
  }
  if (lastRead !== undefined) rows.push([INSTANTS, 0, 'invoke', 'read'], [INSTANTS, 0, 'ok', 'read', lastRead]);
  return historyOf(rows);
}

test('decides thousands of operations with the same time', async () => {
  expect((await checkLinearizable(operationsOf(coarse()), casRegister)).valid).toBe(true);
  // The value was overwritten two ticks earlier.
  expect((await checkLinearizable(operationsOf(coarse(1)), casRegister)).valid).toBe(false);
});
