# Registers on Raft are linearizable, all replicas apply the same commands, and a majority serves.
name: hashicorp-raft
nodes: 3
workloads: [register]
promises: consensus
settings: { snapshots: [usual, often], fast-heartbeats: ["on", "off"] }
ports: { http: 8080, raft: 7000 }
sharesAddresses: true
lists: { all: { each: "{{address}}={{address.raft}}" } }
local: { command: "lib/bin/wrapper {{address}} {{address.raft}} {{all}} {{settings.snapshots}} {{settings.fast-heartbeats}}" }
ready: { http: /ready }
status: { http: /status, role: body.role, primary: Leader, term: body.term }
wrapper: { request: POST /invoke, fail: 503, operator: [snapshot, transfer] }
