# Build it first: cargo build --release
# The library brings its own protoc, except for Apple silicon: there, install protoc 3.x.
name: raft-rs
nodes: [3, 5]
workloads: [register]
promises: { majorityServes: true, oneLeaderPerTerm: true, risingTerms: true, survivesFailedSync: true }
lockstep:
  command: target/release/node
  operator: [snapshot, transfer, changeMembers]
settings:
  check-quorum: ["on", "off"]
  skip-bcast-commit: ["off", "on"]
  max-size-per-msg: ["4096", "0"]
  max-inflight-msgs: ["256", "2"]
  snapshot-entries: ["200", "10"]
  # With their second values, raft 0.7.0 can fail, so campaigns do not draw them.
  pre-vote: ["on", "off"] # after a change of members, a stale node outruns the term of the only electable one
  batch-append: ["off", "on"] # a follower acknowledges entries that it does not have
  follower-reads: ["off", "on"] # a duplicate of a forwarded read confirms a stale one
  priorities: ["off", "on"] # a panic in the first election
  step-down: ["on", "off"] # a removed leader panics, or blocks all writes
variants:
  - workloads: [register]
    settings:
      check-quorum: ["on", "off"]
      skip-bcast-commit: ["off", "on"]
      max-size-per-msg: ["4096", "0"]
      max-inflight-msgs: ["256", "2"]
      snapshot-entries: ["200", "10"]
bugs:
  - name: no-sync
    rule: A node syncs its entries and its vote before it sends the messages that depend on them.
