# A synchronous write of LevelDB survives a power failure.
name: leveldb
nodes: [1, 1]
workloads: [rw-register]
ports: 8080
local: { command: "python3 {{folder}}/server.py {{host}} {{port}} {{directory}}" }
environment: { PYTHONPATH: "{{folder}}/lib" }
ready: { http: /ready }
wrapper: { request: POST /invoke }
