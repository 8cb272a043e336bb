name: xsync
nodes: [1, 1]
ports: 8080
promises: { survivesRestart: false }
local: { command: "{{folder}}/lib/bin/wrapper {{host}} {{port}}" }
workloads: [set]
wrapper: { request: POST /invoke, fail: 409 }
