// Kafka promises to keep a record that was acknowledged with acks=all and min.insync.replicas=2. With acks=1, a failover may lose it.
import { hostname } from 'node:os';
import { defineTarget, workloads } from 'consistency-harness';
import { ask, open, topic } from './client.mjs';

const java =
  'java -Xmx400m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Djdk.net.hosts.file=hosts -cp {{folder}}/lib/*';

const properties = `
process.roles=broker,controller
node.id={{index}}
controller.quorum.voters={{voters}}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://{{address}},CONTROLLER://{{address.controller}}
log.dirs={{directory}}/data
log.cleaner.dedupe.buffer.size=2097152
min.insync.replicas=2
auto.create.topics.enable=false
`;

export default defineTarget({
  name: 'kafka',
  settings: { acks: ['all', 'one'] },
  workloads: [workloads.log({ partitions: 1 })],
  promises: { survivesPowerFailure: false },
  // A leader waits 30 s for a silent follower (replica.lag.time.max.ms).
  recovery: 60,
  nodes: [3, 3],
  ports: { client: 9092, controller: 9093 },
  sharesAddresses: true,
  lists: { voters: { each: '{{index}}@{{address.controller}}' } },
  // With its own list of hosts, Java asks no name server.
  files: { 'server.properties': properties, hosts: `127.0.0.1 localhost ${hostname()}\n` },
  local: {
    prepare: `${java} kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAABw -c server.properties`,
    command: `${java} kafka.Kafka server.properties`,
  },
  ready: {
    async check({ nodes, addressOf, timeoutMs }) {
      const views = await Promise.all(
        nodes.map((node) => ask(addressOf(node), timeoutMs, (broker) => broker.metadata([]))),
      );
      return views.every(({ brokers }) => brokers.length >= nodes.length);
    },
    within: 120,
  },
  setup({ first, timeoutMs }) {
    const topics = [{ topic, numPartitions: 1, replicationFactor: 3 }];
    return ask(first, timeoutMs, (broker) => broker.createTopics({ topics, timeout: timeoutMs }));
  },
  // The leader is that of the partition, and not the active controller.
  async status({ address, node, timeoutMs }) {
    const { topicMetadata } = await ask(address, timeoutMs, (broker) => broker.metadata([topic]));
    const primary = node === `n${topicMetadata[0].partitionMetadata[0].leader}`;
    return { role: primary ? 'leader' : 'follower', primary };
  },
  open,
});
