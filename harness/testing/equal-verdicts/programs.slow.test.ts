/** A system has one verdict as real processes and as an unchanged program in the simulation. */
import { testWays } from './table.ts';
import { PROGRAMS } from './ways.ts';

testWays(PROGRAMS);
