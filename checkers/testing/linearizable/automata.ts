/**
 * Models that are random tables, and histories for them. The lazy search learns from the steps that it has seen, so it
 * needs operations that look like a read or a write in most states, and do something else in a few.
 */
import type { Random } from '../../../harness/core/random.ts';
import type { Operation } from '../../../histories/op.ts';
import type { Model } from '../../models/model.ts';
import { outOfRange } from '../../out-of-range.ts';

/** The input is a row of the table. */
export type TableOps = { apply: { input: number; output: null } };

/** For each row and state, the states that may follow. */
export type Table = readonly (readonly (readonly number[])[])[];

export const modelOfTable = (table: Table): Model<TableOps, number> => ({
  name: 'table',
  summary: 'Looks each step up.',
  fs: ['apply'],
  init: () => 0,
  step: (state, { input }) => table[input]?.[state] ?? outOfRange(),
  key: String,
  describe: ({ input }) => `row ${input}`,
});

export function randomTable(random: Random): Table {
  const states = random.between(3, 9);
  const branches = random.pick([0, 0, 0.1]);
  return Array.from({ length: random.between(3, 12) }, () => {
    const [refuses, stays] = [random.pick([0, 0.3, 0.8]), random.pick([0, 0.6, 0.8])];
    const usual = random.int(states);
    return Array.from({ length: states }, (_, state) => {
      if (random.chance(refuses)) return [];
      const next = random.chance(stays) ? state : random.pick([usual, random.int(states)]);
      return random.chance(branches) ? [next, random.int(states)] : [next];
    });
  });
}

/** A walk through the table that prefers changes, because few other orders are legal then. It may have wrong steps. */
export function randomWalk(table: Table, length: number, random: Random): Operation<TableOps>[] {
  const [spread, open, wrong] = [random.between(1, 7), random.pick([0, 0.15, 0.35]), random.pick([0, 2 / length])];
  const rows = [...table.keys()];
  const operations: Operation<TableOps>[] = [];
  for (let id = 0, state = 0; id < length; id++) {
    const after = (row: number): readonly number[] => table[row]?.[state] ?? outOfRange();
    const mayStay = random.chance(0.2);
    const isWrong = random.chance(wrong);
    const fitting = rows.filter((row) => isWrong !== after(row).some((next) => mayStay || next !== state));
    const input = random.pick(fitting.length > 0 ? fitting : rows);
    const isOpen = random.chance(open);
    if (after(input).length > 0 && (!isOpen || random.chance(0.8))) state = random.pick(after(input));
    const call = length + spread + id - random.int(isOpen && random.chance(0.3) ? length : spread);
    const end = isOpen ? Infinity : length + spread + id + random.int(spread);
    const isLatest = (one: Operation<TableOps>) =>
      operations.findLast(({ process }) => process === one.process) === one;
    const tied = random.chance(0.2) ? operations.find((one) => one.return === call && isLatest(one)) : undefined;
    const times = { call, callTime: call, return: end, returnTime: end };
    const answer = isOpen ? ({ outcome: 'info' } as const) : ({ outcome: 'ok', output: null } as const);
    operations.push({ id, process: tied?.process ?? id, f: 'apply', input, ...times, ...answer });
  }
  return operations.sort((a, b) => a.call - b.call);
}
