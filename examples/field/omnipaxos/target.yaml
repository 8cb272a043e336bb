# The field suite builds this node with the adapter of examples/lockstep/rust.
name: omnipaxos
nodes: [3, 5]
workloads: [register]
promises: consensus
lockstep:
  command: lib/bin/omnipaxos-node
  operator: [snapshot]
settings:
  snapshots: ["off", "on"]
  batch: ["1", "3"]
variants:
  - workloads: [register]
    settings: { snapshots: ["off", "on"], batch: ["1", "3"] }
