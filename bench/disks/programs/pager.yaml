# The mode ok is correct. The program's comments give the failing sequence of each other mode.
name: pager-store
nodes: [1, 1]
ports: 8080
settings:
  mode:
    - ok
    - no-salt # accepts the undo records of an earlier transaction
    - rollback-order # clears the journal before the restored pages are durable
local:
  command: "{{folder}}/pager {{address}} {{directory}} {{settings.mode}}"
ready: { http: /ready }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}" }
