# It survives kills, but no faults of the disk. Compile first: javac Registers.java
name: threads-in-java
nodes: [1, 1]
ports: 8080
local: { command: "java -XX:-UsePerfData -cp {{folder}} Registers {{host}} {{port}}" }
operations:
  read: { request: "GET /{{key}}" }
  write: { request: "POST /{{key}}/{{value}}" }
