# An atomic reference is linearizable. It is kept only in memory.
name: hazelcast
nodes: 3
workloads: [register]
promises: { survivesRestart: false }
ports: { http: 8080, member: 5701 }
sharesAddresses: true
local:
  command: >-
    java -Xmx192m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dsun.net.httpserver.nodelay=true -Djava.net.preferIPv4Stack=true
    -cp {{folder}}/lib:{{folder}}/lib/* Server {{host}} {{port}} {{port.member}} {{addresses.member}}
ready: { http: /ready, within: 120 }
wrapper: { request: POST /invoke, fail: 503 }
status: { http: /status, role: body.role, primary: master }
