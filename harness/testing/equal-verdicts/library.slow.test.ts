/** A system has one verdict through the library. */
import { testWays } from './table.ts';
import { LIBRARY } from './ways.ts';

testWays(LIBRARY);
