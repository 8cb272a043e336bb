name: durability
nodes: [1, 1]
ports: 8080
settings:
  mode: [fsync, no-sync, retry-fsync, no-directory-sync, trusts-last-byte]
local:
  command: node {{folder}}/durability.mjs
environment: { HOST: '{{host}}', PORT: '{{port}}', MODE: '{{settings.mode}}' }
operations:
  read: { request: 'GET /kv/{{key}}', absent: 404 }
  write: { request: 'PUT /kv/{{key}}', body: '{{value}}' }
