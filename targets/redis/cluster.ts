/**
 * How Redis is deployed with sentinels. Each node runs a server and a sentinel. The first node starts as the primary,
 * the others as its replicas, and a majority of the sentinels can promote a replica. Both processes rewrite their
 * configuration files, so a killed server restarts in the role that a sentinel last gave it.
 */
import type { Deployment } from '../definition.ts';
import type { NodeId } from '../runtime.ts';
import type { Binary, Inquiry, ServiceContext } from '../target.ts';
import { withConnection } from './connection.ts';
import {
  infoFields,
  MASTER_NAME,
  replicaFlags,
  replicationFields,
  SENTINEL_PORT,
  SERVER_PORT,
  usableSentinels,
} from './primary.ts';

/** The default of Redis is 30 seconds, which is too long for a test. */
const DOWN_AFTER_MS = 1_000;
const FAILOVER_TIMEOUT_MS = 3_000;

export const REDIS: Binary = {
  name: 'redis-server',
  versionArguments: ['--version'],
  version: /\bv=(\d+(?:\.\d+)*)/,
  // Older versions cannot announce addresses, and use other names for replicas in the configuration.
  least: '5.0.0',
  install: { debian: 'redis-server', brew: 'redis' },
};

const COMMANDS = {
  redis: 'redis-server {{directory}}/redis.conf --appendfsync {{settings.appendfsync}}',
  // The server binary also runs as a sentinel.
  sentinel: 'redis-server {{directory}}/sentinel.conf --sentinel',
};

export const redisDeployment: Deployment = {
  ports: { server: SERVER_PORT, sentinel: SENTINEL_PORT },
  sharesAddresses: true,
  local: { command: COMMANDS, requires: [REDIS] },
  docker: { image: 'redis:8-trixie', entrypoint: COMMANDS },
  files: { 'redis.conf': serverConfig, 'sentinel.conf': sentinelConfig },
  ready: async (cluster) => (await Promise.all(cluster.nodes.map((node) => isReady(cluster, node)))).every(Boolean),
  async status(cluster) {
    const fields = await withConnection(
      cluster.route('client', cluster.node, SERVER_PORT),
      cluster.timeoutMs,
      (server) => infoFields(server, 'default'),
    );
    const role = fields.get('role');
    if (role === undefined) return undefined;
    return {
      role: role === 'master' ? 'primary' : 'replica',
      primary: role === 'master',
      version: fields.get('redis_version') ?? '',
    };
  },
};

function serverConfig({ node, nodes, directory, listen }: ServiceContext): string {
  const { host, port } = listen(node, SERVER_PORT);
  const [first = node] = nodes;
  const primary = listen(first, SERVER_PORT);
  return linesOf(
    `bind ${host}`,
    `port ${port}`,
    `dir ${JSON.stringify(directory(node))}`,
    'protected-mode no',
    'appendonly yes',
    'save ""',
    `replica-announce-ip ${host}`,
    `replica-announce-port ${port}`,
    'repl-diskless-sync yes',
    'repl-diskless-sync-delay 0',
    'repl-ping-replica-period 1',
    'repl-timeout 5',
    ...(node === first ? [] : [`replicaof ${primary.host} ${primary.port}`]),
  );
}

function sentinelConfig({ node, nodes, directory, listen }: ServiceContext): string {
  const { host, port } = listen(node, SENTINEL_PORT);
  const primary = listen(nodes[0] ?? node, SERVER_PORT);
  const majority = Math.floor(nodes.length / 2) + 1;
  return linesOf(
    `bind ${host}`,
    `port ${port}`,
    `dir ${JSON.stringify(directory(node))}`,
    'protected-mode no',
    `sentinel myid ${idOf(nodes, node)}`,
    `sentinel announce-ip ${host}`,
    `sentinel announce-port ${port}`,
    `sentinel monitor ${MASTER_NAME} ${primary.host} ${primary.port} ${majority}`,
    `sentinel down-after-milliseconds ${MASTER_NAME} ${DOWN_AFTER_MS}`,
    `sentinel failover-timeout ${MASTER_NAME} ${FAILOVER_TIMEOUT_MS}`,
    `sentinel parallel-syncs ${MASTER_NAME} ${nodes.length}`,
    // Sentinels would discover each other in about ten seconds. These lines save that time.
    ...others(nodes, node).map((other) => {
      const sentinel = listen(other, SENTINEL_PORT);
      return `sentinel known-sentinel ${MASTER_NAME} ${sentinel.host} ${sentinel.port} ${idOf(nodes, other)}`;
    }),
    ...others(nodes, nodes[0]).map((other) => {
      const replica = listen(other, SERVER_PORT);
      return `sentinel known-replica ${MASTER_NAME} ${replica.host} ${replica.port}`;
    }),
  );
}

const linesOf = (...lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

const others = (nodes: readonly NodeId[], node: NodeId | undefined): readonly NodeId[] =>
  nodes.filter((other) => other !== node);

/** A sentinel id: forty hexadecimal digits. */
const idOf = (nodes: readonly NodeId[], node: NodeId): string =>
  (nodes.indexOf(node) + 1).toString(16).padStart(40, 'a');

/**
 * Returns whether the server is the primary or connected to it, and whether its sentinel knows all other nodes. Without
 * that, a failover would fail.
 */
async function isReady(inquiry: Inquiry, node: NodeId): Promise<boolean> {
  const count = inquiry.nodes.length;
  try {
    const server = await replicationOf(inquiry, node);
    const isPrimary = server.get('role') === 'master' && server.get('connected_slaves') === String(count - 1);
    if (!isPrimary && server.get('master_link_status') !== 'up') return false;
    return await withConnection(inquiry.route('client', node, SENTINEL_PORT), inquiry.timeoutMs, async (sentinel) => {
      const replicas = await replicaFlags(sentinel);
      const areHealthy = replicas.length === count - 1 && replicas.every((flags) => flags === 'slave');
      return areHealthy && (await usableSentinels(sentinel)) === count;
    });
  } catch {
    return false;
  }
}

const replicationOf = (inquiry: Inquiry, node: NodeId): Promise<ReadonlyMap<string, string>> =>
  withConnection(inquiry.route('client', node, SERVER_PORT), inquiry.timeoutMs, replicationFields);
