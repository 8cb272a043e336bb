# The mode ok is correct. The program's comments give the failing sequence of each other mode.
name: bitcask-store
nodes: [1, 1]
ports: 8080
settings:
  mode:
    - ok
    - stale-hint # replaces a segment while its old hint file exists
local:
  command: "node {{folder}}/bitcask.mjs {{address}} {{directory}} {{settings.mode}}"
ready: { http: /ready }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}" }
