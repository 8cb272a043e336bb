/** The rest of the table of saboteurs: all isolation levels, and the workloads of the built-in targets. */

import { builtInRows, testRows, transactionRows } from '../testing/workloads/saboteur-table.ts';

testRows([...transactionRows.rest, ...builtInRows]);
