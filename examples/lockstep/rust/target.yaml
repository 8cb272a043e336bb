# Build it first: cargo build --release
# The library brings its own protoc, except for Apple silicon: there, install protoc 3.x.
name: raft-rs
nodes: [3, 5]
workloads: [register]
lockstep:
  command: target/release/node
  operator: [snapshot, transfer, changeMembers]
settings:
  pre-vote: ["on", "off"]
  check-quorum: ["on", "off"]
  batch-append: ["off", "on"]
  skip-bcast-commit: ["off", "on"]
  max-size-per-msg: ["4096", "0"]
  max-inflight-msgs: ["256", "2"]
  snapshot-entries: ["200", "10"]
  # With their second values, these meet bugs of raft 0.7.0, so campaigns do not draw them.
  follower-reads: ["off", "on"]
  priorities: ["off", "on"]
  step-down: ["on", "off"]
variants:
  - workloads: [register]
    settings:
      pre-vote: ["on", "off"]
      check-quorum: ["on", "off"]
      batch-append: ["off", "on"]
      skip-bcast-commit: ["off", "on"]
      max-size-per-msg: ["4096", "0"]
      max-inflight-msgs: ["256", "2"]
      snapshot-entries: ["200", "10"]
bugs:
  - name: no-sync
    rule: A node syncs its entries and its vote before it sends the messages that depend on them.
