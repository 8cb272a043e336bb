# The mode is the number of files.
name: node-shards
nodes: [1, 1]
ports: 8080
settings:
  mode: [files-10, files-100, files-1000]
local:
  command: "node {{folder}}/shards.mjs {{address}} {{directory}} {{settings.mode}}"
ready: { http: /ready }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}" }
