# The target of examples/lockstep/go, with the program that the field suite builds.
name: etcd-raft
nodes: [3, 5]
workloads: [register]
promises: consensus
lockstep:
  command: ./lib/bin/wrapper
  operator: [snapshot, transfer, changeMembers]
environment: { GOMAXPROCS: 1 }
settings:
  # Campaigns keep it on. Otherwise a node with old members can stay ahead of the term of the only electable node.
  pre-vote: ["on", "off"]
  check-quorum: ["on", "off"]
  batches: [large, small]
  snapshot-entries: ["200", "10"]
  apply-changes: [at-once, slowly]
variants:
  - workloads: [register]
    settings:
      check-quorum: ["on", "off"]
      batches: [large, small]
      snapshot-entries: ["200", "10"]
      apply-changes: [at-once, slowly]
