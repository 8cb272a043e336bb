# The key of a read is a list of steps for service.mjs, and the value is their result.
name: conformance
nodes: [2, 2]
ports: 8080
contacts: [n1]
local:
  command: node {{folder}}/service.mjs
environment: { LISTEN: '{{address}}', PEERS: '{{peers}}' }
ready: { http: / }
operations:
  read: { request: 'POST /', body: { steps: '{{key}}' }, absent: 404 }
  write: { request: 'PUT /', body: { value: '{{value}}' } }
