# The mode sets Options.NoSync.
name: bbolt-store
nodes: [1, 1]
ports: 8080
settings:
  mode: [sync, no-sync]
local:
  command: "{{folder}}/bbolt/bbolt {{address}} {{directory}} {{settings.mode}}"
ready: { http: /ready }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}" }
