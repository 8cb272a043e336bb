/** A system has one verdict in each command that reads its history from a file. */
import { testWays } from './table.ts';
import { FILES } from './ways.ts';

testWays(FILES);
