# Our nightly campaign with real processes. Raft, locks and quorum get all the time that the few runs of the others leave.
entries:
  - target: [raft, locks, quorum]
    env: local
  - target: [kv, shards, regions, elections, contenders, paxos, multi-paxos, epaxos, pbft, redlock]
    env: local
    runs: 2
