/**
 * Connections to one PostgreSQL server, through the package `pg`. It neither reconnects nor repeats a query. A lost connection
 * stays lost; the caller opens a new one.
 */
import type { Client } from 'pg';
import type { Endpoint } from '../runtime.ts';

export type Driver = { readonly Client: typeof Client };

/** Loaded only when PostgreSQL is used, so that other commands start faster. */
export const loadDriver = (): Promise<Driver> => import('pg');

interface ConnectionOptions {
  readonly connectTimeoutMs: number;
  readonly queryTimeoutMs: number;
  readonly database?: string | undefined;
  /** The package, if the caller has loaded it. Then the connection begins during the call. */
  readonly driver?: Driver | undefined;
}

/** Rejects if the connection fails. Then no query was sent. */
export async function connect(endpoint: Endpoint, options: ConnectionOptions): Promise<Client> {
  const { Client } = options.driver ?? (await loadDriver());
  const { host, port, tls, user = 'postgres', password } = endpoint;
  const db = new Client({
    host,
    port,
    user,
    password,
    database: options.database ?? 'postgres',
    // Otherwise `pg` takes these from PGSSLMODE, PGSSLNEGOTIATION and PGOPTIONS of the user's shell. An empty text counts as missing.
    ssl: tls === undefined ? false : { ...tls },
    sslnegotiation: 'postgres',
    options: ' ',
    connectionTimeoutMillis: Math.ceil(options.connectTimeoutMs),
    query_timeout: Math.ceil(options.queryTimeoutMs),
  });
  // Without this, a connection that breaks between two queries would end the process.
  db.on('error', () => undefined);
  try {
    await db.connect();
    return db;
  } catch (error) {
    disconnect(db);
    throw error;
  }
}

/** Does not wait, because a server that is paused never answers. */
export function disconnect(db: Client): void {
  void db.end().catch(() => undefined);
}

/** Opens a connection for one task and closes it afterwards. */
export async function withConnection<T>(
  endpoint: Endpoint,
  timeoutMs: number,
  work: (db: Client) => Promise<T>,
  { driver, database }: Pick<ConnectionOptions, 'driver' | 'database'> = {},
): Promise<T> {
  const db = await connect(endpoint, { connectTimeoutMs: timeoutMs, queryTimeoutMs: timeoutMs, driver, database });
  try {
    return await work(db);
  } finally {
    disconnect(db);
  }
}

export async function isPrimary(db: Client): Promise<boolean> {
  const { rows } = await db.query('select pg_is_in_recovery() as is_replica');
  return rows[0]?.is_replica === false;
}
