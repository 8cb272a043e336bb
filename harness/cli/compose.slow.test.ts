/** Runs what `harness init` has written, with the databases and roles of a Compose file. */
import { appendFileSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { describe, expect, test } from 'vitest';
import { Sandbox } from '../testing/cli.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';

const box = new Sandbox();
const TARGET = 'consistency/target.yaml';

const FILES = {
  'compose.yaml': `services:
  db:
    image: postgres
    environment: { POSTGRES_USER: owner, POSTGRES_DB: shop }
    volumes: ["./schema.sql:/docker-entrypoint-initdb.d/schema.sql"]
  api: { build: ., expose: [80], environment: { URL: "postgres://clerk:x@db/billing" } }`,
  Dockerfile: 'FROM node\nCOPY api.cjs /\nCMD node api.cjs',
  'schema.sql': `create role clerk login; create table orders as select $$
create database wrong;$$ as note;
CREATE DATABASE billing OWNER clerk;
\\c billing
create table logins (name text); grant all on logins to clerk;`,
  'api.cjs': `const db = new (require(${JSON.stringify(createRequire(import.meta.url).resolve('pg'))}).Client)(process.env.URL);
const answer = (_, response) => db.query('insert into logins values (current_user)').then(() => response.end('{}'));
db.connect().then(
  () => require('node:http').createServer(answer).listen(process.env.PORT),
  (error) => { console.error(error); process.exit(1); },
);`,
};

const RULES = `requests: { log: { request: POST / } }
rules:
  the role stays: { database: db.billing, never: "select name from logins where name <> 'clerk'" }
  the owner reads the shop:
    database: db
    never: select note from orders where (current_user, current_database(), lower('É')) <> ('owner', 'shop', 'é')
`;

const missing = reasonWithout('postgres');
describe.skipIf(missing).each(['sim', 'local --fabric proxy'])(missing ?? 'with --env %s', (environment) => {
  async function run(change = (text: string) => text) {
    for (const [name, text] of Object.entries(FILES)) box.write(name, text);
    await box.run('init');
    appendFileSync(box.path(TARGET), RULES);
    box.write(TARGET, change(readFileSync(box.path(TARGET), 'utf8')));
    return box.run(`test --target ${TARGET} --env ${environment} --seed 1 --time-limit 0.5 --rate 20`);
  }

  test('services and rules get their databases and roles', async () => {
    const { code, out, err } = await run();
    expect(code, out + err).toBe(0);
    expect(out).not.toContain('never had a row');
  });

  test('a database that is missing is the headline, without the logs of other nodes', async () => {
    const { code, err } = await run((text) => text.replace('}}/billing', '}}/other'));
    expect(err).toMatch(
      /^node api crashed.*: error: database "other" does not exist\n {2}db has no database other: add/,
    );
    expect(err).not.toContain('\n  db: ');
    expect(code).toBe(254);
  }, 300_000);
});
