/** One node that runs main.mjs, whose file is stored with the run. */
import { defineTarget } from 'consistency-harness';

export default defineTarget({
  name: 'behaviour',
  nodes: [1, 1],
  ports: 8080,
  local: { command: 'node {{folder}}/main.mjs' },
  logs: ['./seen.json'],
  operations: {
    read: { request: 'GET /kv/{{key}}', absent: 404 },
    write: { request: 'PUT /kv/{{key}}', body: '{{value}}' },
  },
});
