/** The short form of the table of saboteurs, for the gate: the ready workloads, and lists at three isolation levels. */
import { expect, test } from 'vitest';
import { inGate } from '../testing/rows.ts';
import { builtInRows, readyRows, testRows, transactionRows } from '../testing/workloads/saboteur-table.ts';
import { workloads } from './index.ts';
import * as ready from './ready.ts';

testRows([...readyRows, ...transactionRows.short], inGate(110));

/** They have the generators and checkers of a workload with a row. */
const RECIPES = ['lock-recipe', 'election-recipe', 'queue-recipe', 'barrier', 'discovery'];

test('each workload has a row', () => {
  const rows = [...readyRows, ...transactionRows.short, ...transactionRows.rest, ...builtInRows];
  const known = [...rows.map(({ workload }) => workload), ...RECIPES];
  const all = [...Object.values(workloads), ...Object.values(ready).map((create) => create())];
  expect(all.map(({ name }) => name).filter((name) => !known.includes(name))).toEqual([]);
});
