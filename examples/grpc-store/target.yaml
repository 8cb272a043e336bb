name: grpc-store
nodes: 3
ports: 7000
proto: store.proto
settings: { mistake: [none, local-fallback] }
local:
  command: bin/server -listen {{address}} -nodes {{addresses}} -mistake {{settings.mistake}}
workloads: [rw-register]
wrapper:
  command: bin/client {{listen}} {{address}}
  request: POST /invoke
