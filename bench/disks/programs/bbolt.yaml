# no-sync sets Options.NoSync. Only with concurrent-reads may a read begin during a commit (docs/found.md).
name: bbolt-store
nodes: [1, 1]
ports: 8080
settings:
  mode: [sync, concurrent-reads, no-sync]
local:
  command: "{{folder}}/bbolt/bbolt {{address}} {{directory}} {{settings.mode}}"
ready: { http: /ready }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}" }
