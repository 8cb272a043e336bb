/** Claims about Paxos, for `harness verdicts`. */
import type { Claim } from '../target.ts';

const contention = { timeLimitSeconds: 20, rate: 200, nemesisIntervalSeconds: 1 };

/** One decision after the other, while `packet:duel` is active for about ten seconds. */
const duel = { timeLimitSeconds: 30, rate: 50, nemesisIntervalSeconds: 10, keyCount: 1 };

export const claims: readonly Claim[] = [
  {
    name: 'paxos-agrees',
    claim: 'All clients get the same decision, whatever messages, nodes, disks and clocks do.',
    workload: 'consensus',
    nemesis: 'all',
    options: contention,
    expect: { verdict: 'holds' },
  },
  {
    name: 'paxos-always-terminates',
    claim: 'A decision takes at most two seconds as long as all messages arrive.',
    workload: 'consensus',
    nemesis: 'packet:duel',
    options: { ...duel, limits: { longestOutageMs: 2_000 } },
    expect: { verdict: 'violated', checker: 'limits' },
  },
  {
    name: 'one-proposer-terminates',
    claim: 'A decision takes at most two seconds if all messages arrive and only one node proposes.',
    workload: 'consensus',
    nemesis: 'packet:duel',
    options: { ...duel, concurrency: '1', limits: { longestOutageMs: 2_000 } },
    expect: { verdict: 'holds' },
  },
  {
    name: 'paxos-decides-after-duel',
    claim: 'When proposers no longer interrupt each other, Paxos decides.',
    workload: 'consensus',
    nemesis: 'packet:duel',
    options: duel,
    expect: { verdict: 'holds' },
  },
  {
    name: 'paxos-as-often-written',
    claim:
      'It is enough if an acceptor compares a proposal with its promises, and remembers no ballot when it accepts.',
    workload: 'consensus',
    nemesis: 'packet:loss,packet:reorder',
    bug: 'promise-not-raised-by-accept',
    options: {
      ...contention,
      timeLimitSeconds: 120,
      nodes: 3,
      rate: 1_000,
      concurrency: '60',
      keyCount: 100,
      opsPerKey: 5,
    },
    expect: { verdict: 'violated', checker: 'invariants' },
  },
];
