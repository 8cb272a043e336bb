# The mode ok is correct. The program's comments give the failing sequence of each other mode.
name: lsm-store
nodes: [1, 1]
ports: 8080
settings:
  mode:
    - ok
    - unsynced-edit # removes the inputs of a compaction without syncing the MANIFEST
    - reuses-number # takes the number of the next log from the MANIFEST alone
local:
  command: "{{folder}}/lsm {{address}} {{directory}} {{settings.mode}}"
ready: { http: /ready }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}" }
