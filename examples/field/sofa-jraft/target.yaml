# Registers on Raft are linearizable, and a majority serves.
name: sofa-jraft
nodes: 3
workloads: [rw-register]
promises: { majorityServes: true }
ports: { http: 8080, raft: 8081 }
sharesAddresses: true
local:
  command: >-
    java -Xmx192m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dsun.net.httpserver.nodelay=true -Djava.net.preferIPv4Stack=true
    --add-opens=java.base/java.lang=ALL-UNNAMED -Duser.home={{folder}}/lib -Djava.io.tmpdir={{folder}}/lib
    -cp {{folder}}/lib:{{folder}}/lib/* Server {{host}} {{port}} {{address.raft}} {{addresses.raft}}
ready: { http: /ready, within: 120 }
wrapper: { request: POST /invoke, fail: 503 }
status: { http: /status, role: body.role, primary: leader }
