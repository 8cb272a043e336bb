# Build the server first: cc -g -O1 -pthread -o server server.c
name: threaded-server
nodes: [1, 1]
ports: 8080
settings:
  mistake:
    - none
    - stale-fill # a read puts an old value into the cache
    - early-index # a checkpoint claims a record that it lacks
    - split-cas # a compare-and-set releases its lock before it writes
local:
  command: "{{folder}}/server {{host}} {{port}} {{settings.mistake}}"
ready: { http: /ready }
operations:
  read: { request: "GET /{{key}}" }
  write: { request: "PUT /{{key}}/{{value}}" }
  cas: { request: "POST /{{key}}/{{from}}/{{to}}", refused: 409 }
