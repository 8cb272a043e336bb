/** A system has one verdict in campaigns and in their replays. */
import { testWays } from './table.ts';
import { CAMPAIGNS } from './ways.ts';

testWays(CAMPAIGNS);
