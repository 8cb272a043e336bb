name: skipmap
nodes: [1, 1]
ports: 8080
promises: { survivesRestart: false }
local: { command: "{{folder}}/lib/bin/wrapper {{host}} {{port}}" }
workloads: [rw-register]
wrapper: { request: POST /invoke, fail: 409 }
