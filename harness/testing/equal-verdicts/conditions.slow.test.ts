/** A system has one verdict under episodes, scenarios and other conditions that must not matter to it. */
import { testWays } from './table.ts';
import { CONDITIONS } from './ways.ts';

testWays(CONDITIONS);
