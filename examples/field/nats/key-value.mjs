// A key-value bucket on all nodes. A read returns the latest acknowledged write.
import { hostAndPort } from 'consistency-harness';
import { connect } from 'nats';
import target from './target.mjs';

async function open({ address, timeoutMs: timeout }, options = { bindOnly: true, allow_direct: true }) {
  const connection = await connect({ servers: hostAndPort(address), timeout, reconnect: false });
  const bucket = await connection.jetstream({ timeout }).views.kv('b', options);
  return {
    async invoke({ f, value }) {
      if (f === 'read') return { ...value, value: (await bucket.get(String(value.key)))?.json() ?? null };
      await bucket.put(String(value.key), JSON.stringify(value.value));
      return value;
    },
    close: () => connection.close(),
  };
}

export default {
  ...target,
  name: 'nats-key-value',
  workloads: ['rw-register'],
  settings: { sync: ['always'] },
  async setup(cluster) {
    // This waits until all servers can hold a replica.
    await target.setup(cluster);
    const client = await open({ address: cluster.first, timeoutMs: 10000 }, { replicas: cluster.nodes.length });
    await client.close();
  },
  // A new bucket allows direct gets by default, but a client that only binds to it must be told.
  open: (session) => open(session),
};
