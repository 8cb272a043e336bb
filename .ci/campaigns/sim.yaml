# Our nightly campaign in the simulation. Raft, locks and quorum get about two thirds of the runs.
entries:
  - target: [raft, locks, quorum]
    share: 6
  - target: [kv, shards, regions, elections, contenders, paxos, multi-paxos, epaxos, pbft, redlock]
