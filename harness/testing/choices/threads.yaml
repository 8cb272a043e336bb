name: choices-of-threads
nodes: [1, 1]
ports: 8080
settings: { design: [ticker], twin: [correct, faulty] }
local: { command: [python3, -BIS, "{{folder}}/ticker.py", "{{settings.twin}}", "{{host}}", "{{port}}"] }
operations:
  read: { request: "GET /{{key}}", absent: 404 }
  write: { request: "POST /{{key}}/{{value}}" }
