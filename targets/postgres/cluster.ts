/** How PostgreSQL is deployed: a server on each node, and the script that makes one of them the primary. */
import type { ClusterContext, Deployment, NodeContext } from '../definition.ts';
import type { NodeId } from '../runtime.ts';
import { createTables } from '../sql/dialect.ts';
import type { Binary, NodeStatus, ServiceContext } from '../target.ts';
import { isPrimary, withConnection } from './connection.ts';
import { POSTGRES_DIALECT } from './dialect.ts';
import { SERVER_CONFIGURATION, SUPERVISOR } from './supervisor.ts';

export const POSTGRES: Binary = {
  name: 'postgres',
  // Debian does not put the server on the PATH.
  folders: '/usr/lib/postgresql/*/bin',
  versionArguments: ['--version'],
  version: /PostgreSQL\) (\d+(?:\.\d+)*)/,
  // Older versions cannot follow another primary without a restart.
  least: '14',
  install: { debian: 'postgresql', brew: 'postgresql@18' },
};

/** The addresses for pg_hba.conf. In all environments but `ssh`, strangers cannot reach the server. */
export const trustedAddresses = ({ admitted }: ServiceContext): readonly string[] =>
  admitted?.map((address) => `${address}/32`) ?? ['all'];

const COMMAND = 'bash {{directory}}/supervisor.sh postgres';

export const postgresDeployment: Deployment = {
  ports: 5432,
  lists: {
    others: { each: 'postgresql://postgres@{{address}}/postgres', of: 'peers', join: ' ' },
    names: { each: '{{node}}' },
  },
  files: {
    'supervisor.sh': SUPERVISOR,
    'server.conf': SERVER_CONFIGURATION,
    'trusted.txt': (context) => `${trustedAddresses(context).join('\n')}\n`,
  },
  local: { user: 'postgres', command: COMMAND, requires: [POSTGRES] },
  docker: {
    image: 'postgres:18-trixie',
    entrypoint: COMMAND,
    user: 'postgres',
    // In the image, this folder belongs to the user.
    directory: '/var/lib/postgresql',
  },
  // Each replica copies and syncs a thousand files, which takes a quarter of a minute on a busy disk.
  ready: { check: isReady, within: 120 },
  setup: ({ first, timeoutMs }) => withConnection(first, timeoutMs, (db) => createTables(db, POSTGRES_DIALECT)),
  status: statusOf,
};

/** Whether each node is a primary, or receives from one. */
async function isReady({ nodes, addressOf, timeoutMs }: ClusterContext): Promise<boolean> {
  const query = `
    select not pg_is_in_recovery() or exists (select from pg_stat_wal_receiver where status = 'streaming') as is_ready`;
  const ask = (node: NodeId) =>
    withConnection(addressOf(node), timeoutMs, async (db) => (await db.query(query)).rows[0]);
  return (await Promise.all(nodes.map(ask))).every((row) => row?.is_ready === true);
}

async function statusOf({ address, timeoutMs }: NodeContext): Promise<NodeStatus> {
  return withConnection(address, timeoutMs, async (db) => {
    const primary = await isPrimary(db);
    const { rows } = await db.query("select split_part(current_setting('server_version'), ' ', 1) as version");
    return { role: primary ? 'primary' : 'replica', primary, version: String(rows[0]?.version ?? '') };
  });
}
