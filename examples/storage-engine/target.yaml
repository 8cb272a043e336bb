name: storage-engine
nodes: [1, 1]
ports: 8080
settings:
  repaired: ["no", "yes"]
local:
  command: node {{folder}}/server.mjs {{address}} {{directory}} {{settings.repaired}}
ready: { http: /ready }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}" }
