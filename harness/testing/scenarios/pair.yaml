name: pair
nodes: [2, 2]
ports: 8080
contacts: [n1]
settings: { mode: [careful, careless] }
local:
  command: node {{folder}}/pair.mjs
environment: { LISTEN: '{{address}}', PEERS: '{{peers}}', NODE: '{{node}}', MODE: '{{settings.mode}}' }
ready: { http: /ready }
operations:
  read: { request: 'GET /kv/{{key}}', absent: 404 }
  write: { request: 'PUT /kv/{{key}}', body: '{{value}}' }
scenarios:
  alone:
    - kill:n2
    - wait 1
    - disk:lose-unsynced+n1
    - heal all
    - wait 2
  in-turn:
    - kill:n2
    - wait 1
    - heal kill
    - wait 1
    - disk:lose-unsynced+n1
    - heal disk
    - wait 1
