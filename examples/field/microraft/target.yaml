# The node of examples/lockstep/java, as the field suite builds it.
name: microraft
summary: Registers on MicroRaft, in lockstep
nodes: [3, 5]
workloads: [register]
promises: consensus
lockstep:
  command: java @jvm.options Node
  # No changeMembers, because a removed leader of 0.7 can loop for ever, which ends the campaign.
  operator: [snapshot, transfer]
forbiddenLogs: [is terminating after a fatal failure]
settings:
  snapshot-every: { kind: whole, low: 1, high: 50000, fallback: 19, describe: Commits between two snapshots }
  batch-size: { kind: whole, low: 1, high: 1000, fallback: 1000, describe: Entries in one append request }
  snapshots-from: [followers, leader]
  # With "off", elections of both versions can deadlock: see Node.adoptTerm.
  adopt-term: ["on", "off"]
variants:
  - workloads: [register]
    settings: { snapshot-every: [5, 19], batch-size: [10, 1000], snapshots-from: [followers, leader] }
