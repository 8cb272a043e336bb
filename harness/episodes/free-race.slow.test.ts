/** A race inside a query with several statements, which the gate can only pass together with its rival. */
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { Sandbox } from '../testing/cli.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';

const FILES = {
  'schema.sql': 'create table payments (key text)',
  'api.mjs': `
    import { createServer } from 'node:http';
    import pg from 'pg';
    const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
    const sql = 'begin; insert into payments select ? where not exists (select from payments where key = ?); commit';
    createServer(async (request, response) => {
      await db.query(sql.replaceAll('?', pg.escapeLiteral(request.url)));
      response.writeHead(204).end();
    }).listen(process.env.PORT, process.env.HOST);`,
  'target.yaml': `
    name: several
    services:
      db: { use: postgres, schema: schema.sql }
      api: { command: node api.mjs, replicas: 2, port: 8080 }
    environment: { DATABASE_URL: "{{db.url}}", HOST: "{{host}}", PORT: "{{port}}" }
    requests:
      pay: { request: "POST /{{key}}" }`,
};

const sandbox = new Sandbox();
const reason = reasonWithout('postgres');

test.skipIf(reason)(reason ?? 'a free race is confirmed without rules, and its reproduction fails again', async () => {
  for (const [name, text] of Object.entries(FILES)) writeFileSync(sandbox.path(name), text);
  symlinkSync(fileURLToPath(new URL('../../node_modules', import.meta.url)), sandbox.path('node_modules'));
  const { code, result } = await sandbox.json(`test --target ${sandbox.path('target.yaml')} --seed 1 --episodes 30`, {
    isExplained: true,
  });
  expect(code).toBe(1);
  const file = join(result.run, 'reproduction.json');
  expect(readFileSync(file, 'utf8')).toContain('"withNext":true');
  expect((await sandbox.json(`replay ${file} --exact`)).code).toBe(1);
});
