# Build it in this folder, with Go 1.27 or newer: go build -o node .
name: etcd-raft
nodes: [3, 5]
workloads: [register]
promises: { majorityServes: true, oneLeaderPerTerm: true, risingTerms: true, survivesFailedSync: true }
lockstep:
  command: ./node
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
bugs:
  - name: no-sync
    rule: A node syncs its vote and its entries before it acknowledges them.
