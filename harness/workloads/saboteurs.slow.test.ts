/** The short form of the table of saboteurs, for the gate: the ready workloads, and lists at three isolation levels. */
import { readyRows, testRows, transactionRows } from './saboteur-table.support.ts';

testRows([...readyRows, ...transactionRows.short]);
