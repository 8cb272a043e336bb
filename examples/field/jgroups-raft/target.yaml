# A map on Raft is linearizable.
name: jgroups-raft
nodes: 3
workloads: [rw-register]
promises: consensus
ports: { http: 8080, group: 7800 }
sharesAddresses: true
lists: { hosts: { each: "{{host}}[{{port.group}}]" }, names: { each: "{{node}}" } }
# The leader resends entries only after it has been idle for resend_interval. With the default of 1 s, any load prevents that.
files:
  stack.xml: |
    <config>
      <TCP bind_addr="{{host}}" bind_port="{{port.group}}" port_range="0" diag.enabled="false" sock_conn_timeout="300"/>
      <TCPPING initial_hosts="{{hosts}}" port_range="0"/>
      <MERGE3 min_interval="1000" max_interval="3000"/>
      <FD_ALL3 timeout="3000" interval="1000"/>
      <VERIFY_SUSPECT timeout="500"/>
      <pbcast.NAKACK2 use_mcast_xmit="false"/> <UNICAST3/> <pbcast.STABLE/>
      <pbcast.GMS join_timeout="1000"/> <FRAG4/>
      <raft.ELECTION/>
      <raft.RAFT members="{{names}}" raft_id="{{node}}" log_dir="{{directory}}" log_class="org.jgroups.protocols.raft.FileBasedLog" log_use_fsync="true" resend_interval="5"/>
      <raft.REDIRECT/>
    </config>
local:
  command: >-
    java -Xmx192m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dsun.net.httpserver.nodelay=true -Djava.net.preferIPv4Stack=true
    -cp {{folder}}/lib:{{folder}}/lib/* Server {{node}} {{host}} {{port}}
ready: { http: /ready, within: 30 }
wrapper: { request: POST /invoke, fail: 503 }
status: { http: /status, role: body.role, primary: leader, term: body.term }
