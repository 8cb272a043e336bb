/**
 * The built-in services `postgres`, `redis` and `valkey`: the commands that they stand for, and their set-up. They
 * are ordinary commands, so every environment runs them as it runs those of a user.
 */
import type { Client, Connection } from 'pg';
import type { DatabaseService, Deployment } from '../../../targets/definition.ts';
import type { DatabaseName } from '../../../targets/named-service.ts';
import { POSTGRES, trustedAddresses } from '../../../targets/postgres/cluster.ts';
import { type Driver, loadDriver, withConnection } from '../../../targets/postgres/connection.ts';
import { REDIS } from '../../../targets/redis/cluster.ts';
import type { Binary, Endpoint } from '../../../targets/target.ts';
import { StartFailure } from '../../core/errors.ts';
import { loginOf } from '../../placeholders/named-services.ts';
import { textOf } from '../user-code/user-code.ts';
import { readSchemaFile } from './schema-files.ts';
import { isDump, obstacleIn, partsOf, type SchemaPart } from './schema-parts.ts';

export const databaseDeployment = (service: DatabaseService): Deployment =>
  service.use === 'postgres' ? postgres(service) : redis(service);

const OF_REDIS = ['bind', 'port', 'daemonize', 'dir', 'requirepass', 'protected-mode'];

/** With other values of these options, the server would not be where its URL says, or not be ended with its node. */
export const FIXED_OPTIONS: { readonly [name in DatabaseName]: readonly string[] } = {
  postgres: ['listen_addresses', 'port', 'hba_file', 'data_directory', 'config_file'],
  redis: OF_REDIS,
  valkey: OF_REDIS,
};

/** The id of `nobody`. PostgreSQL refuses to run as root, and a machine need not have a user `postgres`. */
const NOT_ROOT = '65534';

const INITDB = '-D data -U postgres -A trust -E UTF8 --locale=C --no-sync --wal-segsize=1';
/** With it, `lower('É')` is `é`, as in the official image. Few machines have its en_US.utf8, and macOS may lack this one. */
const LETTERS = '--lc-ctype=C.UTF-8';
/** With `mmap`, a killed server leaves its shared memory in its own directory, and not in /dev/shm. */
const SERVER =
  '-D data -h {{host}} -p {{port}} -c hba_file=pg_hba.conf -c unix_socket_directories= -c dynamic_shared_memory_type=mmap';
const IN_IMAGE = '/var/lib/postgresql';

/** Containers have no step `prepare`. After a kill, the id in postmaster.pid may be that of a new process. */
const CONTAINER_SCRIPT = [
  `cd ${IN_IMAGE}`,
  'PATH=$PATH:$(ls -d /usr/lib/postgresql/*/bin 2>/dev/null | sort -V | tail -n 1)',
  `create() { rm -rf new && initdb ${INITDB.replace('data', 'new')} "$@" && mv new pgdata; }`,
  // A small image may have no locale but C.
  `{ [ -d pgdata ] || create ${LETTERS} || create; }`,
  'rm -f pgdata/postmaster.pid',
  'exec postgres "$@"',
].join(' && ');

function postgres({ options = {}, image = 'postgres:18-trixie' }: DatabaseService): Deployment {
  const settings = Object.entries(options).flatMap(([name, value]) => ['-c', `${name}=${value}`]);
  const inContainer = SERVER.replace('data', 'pgdata').split(' ');
  return {
    files: {
      'pg_hba.conf': (context) =>
        trustedAddresses(context)
          .map((from) => `host all all ${from} trust\n`)
          .join(''),
    },
    local: {
      user: NOT_ROOT,
      prepare: ['initdb', ...INITDB.split(' '), ...(process.platform === 'linux' ? [LETTERS] : [])],
      command: ['postgres', ...SERVER.split(' '), ...settings],
      requires: [POSTGRES],
    },
    docker: {
      image,
      entrypoint: ['sh', '-c', CONTAINER_SCRIPT, 'postgres', ...inContainer, ...settings],
      user: 'postgres',
      directory: IN_IMAGE,
    },
  };
}

const VALKEY: Binary = { ...REDIS, name: 'valkey-server', install: { debian: 'valkey-server', brew: 'valkey' } };

function redis({ use, options, image }: DatabaseService): Deployment {
  const binary = use === 'redis' ? REDIS : VALKEY;
  const all = { 'protected-mode': false, appendonly: true, appendfsync: 'always', save: '', ...options };
  const settings = Object.entries(all).flatMap(([name, value]) => {
    return [`--${name}`, ...(typeof value === 'boolean' ? [value ? 'yes' : 'no'] : String(value).trim().split(/\s+/))];
  });
  const words = ['--bind', '{{host}}', '--port', '{{port}}', ...settings];
  return {
    local: { command: [binary.name, ...words], requires: [binary] },
    docker: {
      image: image ?? (use === 'redis' ? 'redis:8-trixie' : 'valkey/valkey:9-trixie'),
      entrypoint: [binary.name, ...words, '--dir', '{{directory}}'],
    },
    ready: { tcp: 'PING', answer: '+PONG' },
  };
}

/** Sends a query, because PostgreSQL accepts connections while it still recovers, and then refuses them. */
export function postgresCheck(): (endpoint: Endpoint, timeoutMs: number) => Promise<string | undefined> {
  let driver: Driver | undefined;
  return async (endpoint, timeoutMs) => {
    // Later checks connect at once. In the simulation, the order of the checks of all services decides the run of a seed.
    driver ??= await loadDriver();
    return withConnection(endpoint, timeoutMs, (db) => db.query('select 1'), { driver }).then(
      () => undefined,
      (error: unknown) => `does not answer queries: ${textOf(error)}`,
    );
  };
}

const SCHEMA_TIMEOUT_MS = 60_000;

/** Creates the user and the databases, and runs the files of `schema`, whose paths are absolute. Throws StartFailure. */
export async function setUpPostgres(name: string, service: DatabaseService, server: Endpoint): Promise<void> {
  const { user, database, others } = loginOf(service);
  const endpoint = { ...server, user };
  const create = (one: string) =>
    withConnection(endpoint, SCHEMA_TIMEOUT_MS, async (db) => {
      if (!(await hasDatabase(db, one))) await db.query(`create database ${db.escapeIdentifier(one)}`);
    });
  let what = 'set-up';
  try {
    if (user !== 'postgres') {
      await withConnection(server, SCHEMA_TIMEOUT_MS, (db) =>
        db.query(`create role ${db.escapeIdentifier(user)} login superuser`),
      );
    }
    if (database !== 'postgres') await create(database);
    what = 'schema';
    for (const file of [service.schema ?? []].flat()) {
      const text = readSchemaFile(file);
      const obstacle = obstacleIn(text);
      if (obstacle !== undefined) throw new Error(`${file}:${obstacle.line}: ${obstacle.text}`);
      for (const part of partsOf(text, database)) {
        if (others.includes(part.database)) await create(part.database);
        await runPart(endpoint, { ...part, file }, isDump(text) ? restore : send);
      }
    }
    // Last, because the schema may create them, with another owner.
    for (const other of others) await create(other);
  } catch (error) {
    throw new StartFailure(`the ${what} of ${name} failed: ${textOf(error)}`);
  }
}

const hasDatabase = async (db: Client, name: string): Promise<boolean> =>
  (await db.query('select from pg_database where datname = $1', [name])).rowCount !== 0;

/** Its error has the line of the mistake, if the server names one. */
async function runPart(
  endpoint: Endpoint,
  part: SchemaPart & { readonly file: string },
  run: typeof send,
): Promise<void> {
  const { file, line, database, sql } = part;
  if (sql.trim() === '') return;
  try {
    await withConnection(endpoint, SCHEMA_TIMEOUT_MS, (db) => run(db, part), { database });
  } catch (error) {
    // `position` is the number of the character at which the server has found the mistake, from 1.
    const { position, lineOfRow } = Object(error) as { readonly position?: string; readonly lineOfRow?: number };
    const below = [...sql].slice(0, Number(position)).filter((character) => character === '\n').length;
    const at = position === undefined ? lineOfRow : line + below;
    throw new Error(`${file}${at === undefined ? '' : `:${at}`}: ${textOf(error)}`);
  }
}

/** A dump names owners and grantees, and does not create them. The server says which one it lacks. */
async function restore(db: Client, part: SchemaPart): Promise<void> {
  if (part.creates !== undefined && (await hasDatabase(db, part.creates))) return;
  // Otherwise a later verdict would quote the missing role from the log of the server.
  await db.query('set log_min_messages = fatal');
  try {
    await send(db, part);
  } catch (error) {
    const [, role] = /^role "(.*)" does not exist$/s.exec(Object(error).message) ?? [];
    if (role === undefined) throw error;
    await db.query(`create role ${db.escapeIdentifier(role)} login`);
    await restore(db, part);
  }
}

/** The methods with which `pg` lets a query answer COPY. Its types lack them. */
interface Copying extends Connection {
  sendCopyFromChunk(bytes: Buffer): void;
  endCopyFrom(): void;
  sendCopyFail(reason: string): void;
}

async function send(db: Client, { sql, copies }: SchemaPart): Promise<void> {
  if (copies.length === 0) return void (await db.query(sql));
  // Not imported, because the simulation does not wait for a module.
  const { Query } = db.constructor as unknown as Pick<typeof import('pg'), 'Query'>;
  let asked = 0;
  function handleCopyInResponse(connection: Copying): void {
    const copy = copies[asked++];
    if (copy === undefined) connection.sendCopyFail('begin each COPY in a line of its own');
    else {
      connection.sendCopyFromChunk(Buffer.from(copy.rows));
      connection.endCopyFrom();
    }
  }
  await new Promise<void>((resolve, reject) => {
    const query = new Query(sql, (error) => {
      if (!error) return resolve();
      const [[, row] = [], copy] = [/^COPY .*?, line (\d+)/.exec(Object(error).where) ?? [], copies[asked - 1]];
      reject(Object.assign(error, row && copy && { lineOfRow: copy.line + Number(row) - 1 }));
    });
    db.query(Object.assign(query, { handleCopyInResponse }));
  });
}
