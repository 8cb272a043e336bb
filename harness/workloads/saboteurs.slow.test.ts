/** The first part of the table of saboteurs: the ready workloads, and lists at three isolation levels. */
import { expect, test } from 'vitest';
import { targetNamed } from '../definitions/names.ts';
import {
  builtInRows,
  readyRows,
  runCell,
  testHolders,
  testRows,
  transactionRows,
} from '../testing/workloads/saboteur-table.ts';
import { type Saboteur, saboteurs } from '../testing/workloads/saboteurs.ts';
import { workloads } from './index.ts';
import * as ready from './ready.ts';

testRows([...readyRows, ...transactionRows.short]);
testHolders(builtInRows);

test('the adversary hides no saboteur, and is none itself', async () => {
  const target = targetNamed('raft');
  const row = { name: 'raft', target, workload: 'rw-register', writes: ['write'], observes: ['read'] };
  const verdictWith = async (saboteur: Saboteur) => (await runCell(row, saboteur, 'adversary')).result.valid;
  expect(await verdictWith(() => (operation, send) => send(operation))).toBe(true);
  const chosen = Object.entries(saboteurs).filter(([name]) => /^answers|write$/.test(name));
  for (const [name, saboteur] of chosen) expect(await verdictWith(saboteur), name).not.toBe(true);
});

/** They have the generators and checkers of a workload with a row. */
const RECIPES = ['lock-recipe', 'election-recipe', 'queue-recipe', 'barrier', 'discovery'];

test('each workload has a row', () => {
  const rows = [...readyRows, ...transactionRows.short, ...transactionRows.rest, ...builtInRows];
  const known = [...rows.map(({ workload }) => workload), ...RECIPES];
  const all = [...Object.values(workloads), ...Object.values(ready).map((create) => create())];
  expect(all.map(({ name }) => name).filter((name) => !known.includes(name))).toEqual([]);
});
