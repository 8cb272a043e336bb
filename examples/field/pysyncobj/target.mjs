// Registers on Raft with a journal are linearizable and durable.
import { defineTarget } from 'consistency-harness';

export default defineTarget({
  name: 'pysyncobj',
  nodes: 3,
  workloads: ['register'],
  promises: 'consensus',
  ports: { http: 8080, raft: 4321 },
  sharesAddresses: true,
  local: { command: 'python3 {{folder}}/server.py {{address}} {{address.raft}} {{peers.raft}}' },
  environment: { PYTHONPATH: '{{folder}}/lib' },
  ready: { http: '/ready' },
  status: { http: '/status', role: 'body.role', primary: 'leader', term: 'body.term' },
  wrapper: { request: 'POST /invoke', fail: 503, operator: ['snapshot'] },
});
