# It survives kills, but no faults of the disk. Compile first: rustc -g -o in-rust registers.rs
name: threads-in-rust
nodes: [1, 1]
ports: 8080
local: { command: "{{folder}}/in-rust {{host}} {{port}}" }
operations:
  read: { request: "GET /{{key}}" }
  write: { request: "POST /{{key}}/{{value}}" }
