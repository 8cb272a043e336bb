# c.yaml describes the modes.
name: node-store
nodes: [1, 1]
ports: 8080
settings:
  mode:
    [ok-log, ok-dsync, ok-replace, ok-slots, ok-head, ok-checkpoint, ok-segments, no-sync, answer-first, no-dir-sync,
     rename-first, truncates, wrong-range, head-first, two-files, trusts-size, torn-tail, cut-first, segment-name,
     old-data, forgets-old, recovery-rewrites, recovery-no-sync, first-file, first-start, retries-sync,
     ignores-enospc, short-write]
local:
  command: "node {{folder}}/stores.mjs {{address}} {{directory}} {{settings.mode}}"
ready: { http: /ready }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}" }
