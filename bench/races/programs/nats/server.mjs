// What both targets share: one NATS server with JetStream, and its stream `s`.
import { hostAndPort } from 'consistency-harness';
import { connect } from 'nats';

export const connectTo = (address, timeout) => connect({ servers: hostAndPort(address), timeout, reconnect: false });

export const serverWith = (stream) => ({
  nodes: [1, 1],
  ports: { client: 4222, monitor: 8222 },
  promises: { survivesRestart: false },
  local: { command: 'nats-server --jetstream --store_dir data --addr {{host}} --port {{port}} -m {{port.monitor}}' },
  ready: { http: '/healthz', port: 'monitor' },
  async setup({ first }) {
    const connection = await connectTo(first, 5000);
    const manager = await connection.jetstreamManager();
    await manager.streams.add({ name: 's', subjects: ['s.*'], ...stream });
    await connection.close();
  },
});
