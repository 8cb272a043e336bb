/** A system has one verdict when its stored run is checked again. */
import { testWays } from './table.ts';
import { STORED_RUNS } from './ways.ts';

testWays(STORED_RUNS);
