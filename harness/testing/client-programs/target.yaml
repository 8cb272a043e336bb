name: lines
nodes: 2
ports: 7000
settings:
  node-flaw: [none, stays-out]
  flaw: [none, names-node, names-nothing, fails-over, stays-stuck, crashes, hangs, hangs-once, connects-late, drops, logs-defect, ends, deaf]
local:
  command: python3 -B {{folder}}/node.py {{address}} {{first}} {{settings.node-flaw}} 1
upgrade:
  local:
    command: python3 -B {{folder}}/node.py {{address}} {{first}} {{settings.node-flaw}} 2
workloads: [rw-register, mutex, leadership-lease]
wrapper:
  command: python3 -B {{folder}}/client.py {{listen.host}} {{listen.port}} {{address}}
  environment: { FLAW: "{{settings.flaw}}", FIRST: "{{first}}" }
  request: POST /invoke
  fail: 503
  operator: [snapshot]
