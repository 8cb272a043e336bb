# It survives kills, but no faults of the disk. Compile first: CGO_ENABLED=0 go build -o in-go registers.go
name: threads-in-go
nodes: [1, 1]
ports: 8080
local: { command: "{{folder}}/in-go {{host}} {{port}}" }
operations:
  read: { request: "GET /{{key}}" }
  write: { request: "POST /{{key}}/{{value}}" }
