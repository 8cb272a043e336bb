# Our nightly campaign in containers. Raft, locks and quorum get all the time that the few runs of the others leave.
entries:
  - target: [raft, locks, quorum]
    env: docker
  - target: [kv, shards, regions, elections, contenders, paxos, multi-paxos, epaxos, pbft, redlock]
    env: docker
    runs: 2
