# Build with Java 25 or newer: mvn -q dependency:copy-dependencies -DoutputDirectory=lib && javac -cp 'lib/*' -d lib *.java
name: microraft
summary: Registers on MicroRaft, in lockstep
nodes: [3, 5]
workloads: [register]
# A removed node returns as a new member with term 0, so an invariant checks the terms of each member instead.
promises: { majorityServes: true, oneLeaderPerTerm: true, risingTerms: false, survivesFailedSync: true }
lockstep:
  command: java @jvm.options Node
  # If one of four members is removed, MicroRaft 0.9 rarely elects two leaders in one term, or loses a committed entry.
  operator: [snapshot, transfer, changeMembers]
forbiddenLogs: [is terminating after a fatal failure]
settings:
  # From 20 on, `operator` can trigger a bug of MicroRaft 0.9: a snapshot soon after another one moves the start of the log backward.
  snapshot-every: { kind: whole, low: 1, high: 50000, fallback: 19, describe: Commits between two snapshots }
  batch-size: { kind: whole, low: 1, high: 1000, fallback: 1000, describe: Entries in one append request }
  snapshots-from: [followers, leader]
  # With "off", elections can deadlock: see Node.adoptTerm.
  adopt-term: ["on", "off"]
  # With go-on, the leader can fail: see Node.onOperation.
  during-transfer: [refuse, go-on]
variants:
  - workloads: [register]
    settings: { snapshot-every: [5, 19], batch-size: [10, 1000], snapshots-from: [followers, leader] }
bugs:
  - name: no-sync
    rule: RaftStore.flush must not return before the log is durable.
