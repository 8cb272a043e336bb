# A mode is journal_mode and synchronous.
name: sqlite-store
nodes: [1, 1]
ports: 8080
settings:
  mode: [wal-full, delete-extra, truncate-full, delete-full, wal-normal, delete-off, memory-full, off-full]
local:
  command: "{{folder}}/sqlite {{address}} {{directory}} {{settings.mode}}"
ready: { http: /ready }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}" }
