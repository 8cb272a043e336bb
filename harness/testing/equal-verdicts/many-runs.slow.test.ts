/** A system has one verdict in a series, in short runs, and in a run that ends early. */
import { testWays } from './table.ts';
import { MANY_RUNS } from './ways.ts';

testWays(MANY_RUNS);
