# The mode ok is correct. The program's comments give the failing sequence of each other mode.
name: replicas-store
nodes: [3, 3]
ports: 8080
settings:
  mode:
    - ok
    - lazy-repair # does not sync a read repair, and later takes it for durable
    - drops-suffix # drops the records that were logged during a snapshot
    - wipes-replica # deletes its data after a torn append, and still counts for quorums
local:
  command: "node {{folder}}/replicas.mjs {{address}} {{directory}} {{settings.mode}} {{peers}}"
ready: { http: /ready }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}" }
