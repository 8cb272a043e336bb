name: storing
nodes: [1, 1]
ports: 8080
workloads: [rw-register]
settings: { habit: [none, lies, logs, sparse] }
local: { command: [node, "{{folder}}/server.mjs"] }
environment: { HABIT: "{{settings.habit}}", HOST: "{{host}}", PORT: "{{port}}" }
operations:
  read: { request: "GET /{{key}}", absent: 404 }
  write: { request: "PUT /{{key}}", body: "{{value}}" }
