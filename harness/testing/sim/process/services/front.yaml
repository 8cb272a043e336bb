name: front
nodes: [2, 2]
ports: 8080
settings:
  mode: [correct, in-place, timeout-fails]
local:
  command: node {{folder}}/front.mjs
environment: { LISTEN: '{{address}}', FIRST: '{{first}}', MODE: '{{settings.mode}}' }
operations:
  read: { request: 'GET /kv/{{key}}', absent: 404, fail: 503 }
  write: { request: 'PUT /kv/{{key}}', body: '{{value}}', fail: 503 }
