name: relay
nodes: 2
ports: 8080
local:
  command: "{{folder}}/relay {{address}} {{first}}"
ready:
  http: /ready
operations:
  read:
    request: GET /{{key}}
    absent: 404
  write:
    request: PUT /{{key}}/{{value}}
  cas:
    request: POST /{{key}}/{{to}}/{{from}}
    refused: 409
