# ../locks.slow.test.ts compiles one of the programs to `server`. Each has a correct twin, which is flaw=none.
name: races
nodes: [1, 1]
ports: 8080
settings: { flaw: [none, split-cas, early-look, early-ack, stale-fill, closed-feed, lost-copy] }
local: { command: "{{folder}}/server {{host}} {{port}} {{settings.flaw}}" }
ready: { http: /ready }
operations:
  read: { request: "GET /{{key}}" }
  write: { request: "PUT /{{key}}/{{value}}" }
  cas: { request: "POST /{{key}}/{{from}}/{{to}}", refused: 409 }
