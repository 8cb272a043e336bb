/** The transcripts of the lessons. */

import { testGeneratedParts } from './current.ts';

testGeneratedParts([
  ['docs/tutorials/leader-election.md', ['Two leaders at the same time', 'longestOutageMs', 'VALID']],
  ['docs/tutorials/five-ways-to-agree.md', ['delays', 'kill:']],
  ['docs/tutorials/zones.md', ['epaxos', 'LOCAL_QUORUM', 'Stale read']],
  ['docs/tutorials/when-you-do-not-need-consensus.md', ['attacked alone', 'Stale read', 'against real time']],
  ['docs/tutorials/protocols.md', ['INVALID  bank']],
  ['docs/tutorials/recipes.md', ['both believed']],
  ['docs/tutorials/promises.md', ['<- impossible']],
]);
