/**
 * The target `postgres`: a real PostgreSQL server, or a primary with streaming replicas. cluster.ts describes the deployment,
 * supervisor.ts is the script that chooses the primary, and client.ts is the client.
 */
import { defineTarget } from '../definition.ts';
import { postgresClaims } from './claims.ts';
import { PostgresClient } from './client.ts';
import { postgresDeployment } from './cluster.ts';
import { Session } from './session.ts';

export const postgres = defineTarget({
  name: 'postgres',
  promises: { majorityServes: false },
  summary: 'A real PostgreSQL server, or a primary with streaming replicas and failover',
  workloads: ['register', 'rw-register', 'bank', 'list-append', 'txn-register', 'write-skew', 'long-fork', 'predicate'],
  ...postgresDeployment,
  claims: postgresClaims,
  isolation: {
    serializable: 'strict-serializable',
    // PostgreSQL reads a snapshot at this level, which holds all that was acknowledged before.
    'repeatable-read': 'strong-snapshot-isolation',
    'read-committed': 'strong-read-committed',
  },
  settings: {
    isolation: {
      kind: 'choice',
      describe: 'the isolation level of transactions',
      values: ['serializable', 'repeatable-read', 'read-committed'],
      fallback: 'serializable',
    },
    'synchronous-commit': {
      kind: 'choice',
      describe:
        'what the primary waits for before it acknowledges a transaction: a sync of its log, also in replicas with --replication sync (on), until they show the transaction, too (remote_apply), or nothing (off)',
      values: ['on', 'remote_apply', 'off'],
      fallback: 'on',
    },
    replication: {
      kind: 'choice',
      describe:
        'whether a transaction is acknowledged before replicas have it (async), or when a majority of the nodes has it (sync)',
      values: ['async', 'sync'],
      fallback: 'async',
    },
    'read-from': {
      kind: 'choice',
      describe: 'where clients send operations that only read: to the primary, or to replicas, where reads can be old',
      values: ['primary', 'replicas'],
      fallback: 'primary',
    },
  },
  refuse({ 'read-from': source }, { nodes }) {
    return source === 'replicas' && nodes === 1 ? '--read-from replicas needs at least two nodes' : undefined;
  },
  open({ node, nodes, addressOf, timeoutMs, timers, settings }) {
    const session = new Session({
      nodes: [node, ...nodes.filter((other) => other !== node)],
      timeoutMs,
      timers,
      isolation: settings.isolation.replace('-', ' '),
      addressOf,
    });
    return new PostgresClient(session, settings['read-from'] === 'replicas' ? 'replica' : 'primary');
  },
});
