# One small service for each package. ../rows.ts has the nodes, the workload and the faults that fit each.
name: packages
nodes: [1, 2]
ports: 8080
settings:
  package:
    - proper-lockfile
    - write-file-atomic
    - cacache
    - lowdb
    - lru-cache
    - croner
    - p-queue
    - rate-limiter-flexible
    - keyv
    - better-sqlite3
  variant: [correct, faulty]
local:
  command: node {{folder}}/{{settings.package}}.mjs
environment:
  HOST: "{{host}}"
  PORT: "{{port}}"
  VARIANT: "{{settings.variant}}"
  OWN: "{{directory}}"
  SHARED: "{{folder}}/shared"
workloads: [counter, rw-register, set, unique-ids, exclusive-lock]
wrapper: { request: POST /invoke, fail: 503 }
