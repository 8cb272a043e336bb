name: python-raft
nodes: [3, 7]
workloads: [register]
promises: consensus
lockstep:
  command: python3 -B node.py
settings:
  batch: ["64", "16"]
bugs:
  - { name: no-sync, rule: A node sends its messages before its log is synced. }
