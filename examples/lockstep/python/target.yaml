name: python-raft
nodes: [3, 7]
workloads: [register]
promises: { majorityServes: true, oneLeaderPerTerm: true, risingTerms: true, survivesFailedSync: true }
lockstep:
  command: python3 -B node.py
settings:
  batch: ["64", "16"]
bugs:
  - { name: no-sync, rule: A node sends its messages before its log is synced. }
