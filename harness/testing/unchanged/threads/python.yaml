# It survives kills, but no faults of the disk.
name: threads-in-python
nodes: [1, 1]
ports: 8080
local: { command: "python3 -BIS {{folder}}/registers.py {{host}} {{port}}" }
operations:
  read: { request: "GET /{{key}}" }
  write: { request: "POST /{{key}}/{{value}}" }
