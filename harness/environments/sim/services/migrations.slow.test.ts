/** The databases of `once` services are kept for later runs, and no run can tell. */
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { run } from '../../../library/library.ts';
import { Sandbox } from '../../../testing/cli.ts';
import { fingerprint } from '../../../testing/sim/process/fingerprint.ts';
import { reasonWithout } from '../../../testing/sim/server/servers.ts';

const sandbox = new Sandbox();
const PG = `require(${JSON.stringify(createRequire(import.meta.url).resolve('pg'))})`;

const MIGRATE = `
const fs = require('node:fs');
const db = new (${PG}.Client)(process.env.DB);
db.connect().then(async () => {
  await new Promise((done) => setTimeout(done, 5000));
  for (const name of fs.readdirSync(__dirname + '/sql')) await db.query(fs.readFileSync(__dirname + '/sql/' + name, 'utf8'));
  await db.query('insert into rows (name) values ($1)', [process.env.NAME]);
  if (process.env.CACHE) {
    const { hostname, port } = new URL(process.env.CACHE);
    await require('node:events').once(require('node:net').connect(port, hostname).end('PING\\r\\n'), 'data');
  }
  console.log('drew', Math.random());
  fs.writeFileSync(process.env.OWN + '/own.log', 'migrated');
  process.exit();
});`;

const API = `
const db = new (${PG}.Pool)({ connectionString: process.env.DB });
require('node:http').createServer(async (_, response) => {
  response.end(JSON.stringify((await db.query("insert into rows (name) values ('api') returning *")).rows));
}).listen(8080);`;

const SCHEMA = `create unlogged table rows (
  id serial, key uuid primary key default gen_random_uuid(), at timestamptz default now(), name text)`;

function project({ migrate = '', more = '', sql = 'select' } = {}): string {
  mkdirSync(sandbox.path('sql'));
  const files = { 'migrate.cjs': MIGRATE, 'api.cjs': API, 'schema.sql': SCHEMA, 'sql/1.sql': sql };
  for (const [name, text] of Object.entries(files)) sandbox.write(name, text);
  const target = `
name: migrated
settings: { row: [good, bad] }
services:
  db: { use: postgres, schema: schema.sql }
  migrate: { command: node migrate.cjs, once: true, ${migrate} }
  api: { command: node api.cjs, port: 8080, dependsOn: [migrate] }
  ${more}
environment: { DB: "{{db.url}}", NAME: "{{settings.row}}", OWN: "{{directory}}" }
logs: [own.log]
requests: { add: { request: POST / } }
rules:
  no bad row: { never: select id from rows where name = 'bad' }
  seeded once: { never: select count(*) from rows where name <> 'api' having count(*) = 0 or count(*) > 2 }
  ids have no gap: { never: select max(id) from rows having max(id) <> count(*) }
  time goes on: { never: "select a.id from rows a, rows b where a.name = 'api' and b.name <> 'api' and a.at < b.at" }`;
  return sandbox.write('target.yaml', target);
}

const BRIEF = { nodes: 3, nemesis: 'none', timeLimitSeconds: 0.1, recoverySeconds: 0.1 };
const brief = (file: string, options: object = {}) => fingerprint(file, { ...BRIEF, threads: 'new', ...options });

describe.skipIf(reasonWithout('postgres', 'redis-server'))('kept migrations', () => {
  test('give the same bytes as new ones, and are made again after each change', async () => {
    const file = project();
    const first = await brief(file);
    const later = await brief(file, { seed: 2 });
    expect([first.valid, later.valid]).toEqual([true, true]);
    sandbox.write('schema.sql', SCHEMA);
    // One thread runs the migration, and one applies the schema.
    expect(await brief(file, { seed: 2 })).toEqual({ ...later, newThreads: later.newThreads + 2 });
    const brokenBy = async (options: object) => (await brief(file, options)).checkers['rule:no-bad-row']?.valid;
    expect(await brokenBy({ settings: { row: 'bad' } })).toBe(false);
    sandbox.write('sql/2.sql', "insert into rows (name) values ('bad')");
    expect(await brokenBy({})).toBe(false);
  });

  test.each([
    "copy rows (name) from 'FILE'",
    "copy rows (name) from program 'cat FILE'",
    "select lo_import('FILE', 70000); insert into rows (name) select convert_from(lo_get(70000), 'utf8')",
  ])('are made again if the file has changed that the server reads for %s', async (sql) => {
    // The server may run as another user.
    const folder = mkdtempSync(join(tmpdir(), 'harness-seed-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    chmodSync(folder, 0o755);
    const file = project({ sql: sql.replace('FILE', join(folder, 'rows.txt')) });
    const holdsWith = async (row: string) => {
      writeFileSync(join(folder, 'rows.txt'), row, { mode: 0o644 });
      return (await brief(file)).checkers['rule:no-bad-row']?.valid;
    };
    expect([await holdsWith('good'), await holdsWith('bad')]).toEqual([true, false]);
  });

  /** What `migrate` has drawn in the stored runs of two seeds. */
  async function draws(file: string): Promise<readonly (string | undefined)[]> {
    const drawn: (string | undefined)[] = [];
    for (const seed of [1, 2]) {
      const { result } = await sandbox.json(`test --target ${file} --time-limit 0.1 --seed ${seed}`);
      const logs = join(String(result.run), 'nodes');
      expect([result.valid, readFileSync(join(logs, 'migrate/own.log'), 'utf8')]).toEqual([true, 'migrated']);
      const lines = readFileSync(join(logs, 'migrate.log'), 'utf8').match(/drew .*/g);
      expect(lines).toHaveLength(1);
      drawn.push(lines?.[0]);
    }
    return drawn;
  }

  test('leave their logs in each run', async () => {
    expect(new Set(await draws(project({ more: 'cache: redis' }))).size).toBe(1);
  });

  test.each([
    ['calls Redis', { migrate: 'environment: { CACHE: "{{cache.url}}" }', more: 'cache: redis' }],
    ['alters the settings of the server', { sql: "alter system set work_mem = '8MB'" }],
    ['runs beside another service', { more: 'worker: { command: node api.cjs }' }],
  ])('are not used if the service %s', async (_, options) => {
    expect(new Set(await draws(project(options))).size).toBe(2);
  });

  test('show the output of a migration that fails', async () => {
    const file = project({ sql: 'select from nothing' });
    await expect(run(file, { store: sandbox.path('store') })).rejects.toThrow(
      /migrate failed \(exit code 1\).*relation "nothing" does not exist/s,
    );
  });
});
