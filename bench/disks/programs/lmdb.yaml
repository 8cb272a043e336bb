# The modes are the default, MDB_WRITEMAP, MDB_NOMETASYNC and MDB_NOSYNC.
name: lmdb-store
nodes: [1, 1]
ports: 8080
settings:
  mode: [sync, write-map, no-meta-sync, no-sync]
local:
  command: "{{folder}}/lmdb {{address}} {{directory}} {{settings.mode}}"
ready: { http: /ready }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}" }
