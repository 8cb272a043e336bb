/** A system has one verdict in whichever language and from whichever copy of the package its target is loaded. */
import { testWays } from './table.ts';
import { LOADING } from './ways.ts';

testWays(LOADING);
