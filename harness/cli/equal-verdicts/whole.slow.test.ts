/** The whole table of equal verdicts. */
import { ALL_CELLS, testCells } from './table.support.ts';

testCells(ALL_CELLS);
