# A committed transaction of SQLite survives a power failure.
name: sqlite
nodes: [1, 1]
workloads: [rw-register]
settings: { synchronous: [full, extra] }
ports: 8080
local: { command: "python3 {{folder}}/server.py {{host}} {{port}} {{directory}} {{settings.synchronous}}" }
ready: { http: /ready }
wrapper: { request: POST /invoke }
