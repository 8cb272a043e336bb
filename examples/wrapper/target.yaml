# Tests the Raft library PySyncObj through server.py. Install it here first: pip install --target lib pysyncobj==0.3.17
name: pysyncobj
nodes: 3
ports: { http: 8080, raft: 4321 }
sharesAddresses: true
local:
  command: python3 {{folder}}/server.py {{address}} {{address.raft}} {{peers.raft}}
environment: { PYTHONPATH: "{{folder}}/lib" }
ready: { http: /ready }
status: { http: /status, role: body.role, primary: leader, term: body.term }

workloads: [mutex, set, queue]
wrapper:
  request: POST /invoke
  fail: 503
  operator: [snapshot]
