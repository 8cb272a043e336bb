# A write that a broken connection loses: npx harness test --target examples/chain/target.yaml --mistake yes --nemesis connection@0.2
name: chain
nodes: [2, 2]
ports: { http: 8080, link: 8081 }
promises: { survivesRestart: false }
settings: { mistake: ["no", "yes", gives-up] }
local: { command: "node {{folder}}/chain.mjs" }
environment: { INDEX: "{{index}}", HOST: "{{host}}", PORT: "{{port}}", LINK: "{{port.link}}", PEER: "{{peers.link}}", MISTAKE: "{{settings.mistake}}" }
operations:
  read: { request: "GET /{{key}}", absent: 404, fail: 503 }
  write: { request: "PUT /{{key}}", body: "{{value}}", fail: 503 }
