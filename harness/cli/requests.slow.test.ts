/** Tests target files with named requests and rules through the commands: in the simulation, and with real servers. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { decodeStates, hasFinished } from '../../histories/states.ts';
import { openRun } from '../../histories/store.ts';
import { clusterEventsIn } from '../explain/faults.ts';
import { targetIn } from '../plan/test.ts';
import { failureOf } from '../runner/bug/failure.ts';
import { runTest } from '../runner/run.ts';
import { type Shrunk, shrink } from '../search/shrink.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';

const sandbox = new Sandbox();
const SHOP = fileURLToPath(new URL('../testing/workloads/api/shop.mjs', import.meta.url));

const IN_MEMORY = `
import { defineTarget } from 'consistency-harness';
const repeated = (groups) => groups.filter(({ length }) => length > 1);
export default defineTarget({
  name: 'shop',
  settings: { mistake: ['none', 'double-charge', 'over-refund', 'lost-update'] },
  nodes: [1, 1],
  ports: 8080,
  local: { command: ['node', ${JSON.stringify(SHOP)}] },
  environment: { HOST: '{{host}}', PORT: '{{port}}', MISTAKE: '{{settings.mistake}}' },
  requests: {
    pay: { request: 'POST /payments', headers: { 'idempotency-key': '{{key}}' }, twice: 0.3, retry: 1 },
    refund: { request: 'POST /payments/{{pay.body.id}}/refunds', fail: 409 },
    edit: { request: 'PUT /payments/{{pay.body.id}}', headers: { 'if-match': '{{pay.headers.etag}}' }, fail: 412 },
  },
  rules: {
    'one charge': {
      never: ({ ok, groupBy }) =>
        groupBy(ok.pay, ({ inputs }) => inputs.key).filter((all) => groupBy(all, ({ body }) => body.id).length > 1),
    },
    'one refund': { never: ({ ok, groupBy }) => repeated(groupBy(ok.refund, ({ earlier }) => earlier.pay.body.id)) },
    'one edit of a version': {
      never: ({ ok, groupBy }) => repeated(groupBy(ok.edit, ({ earlier: { pay } }) => [pay.body.id, pay.headers.etag])),
    },
    'payments are counted': {
      never: async ({ ok, get }) => ((await get('/health')).body.payments === 0 ? ok.pay : []),
    },
  },
});`;

describe('an API that makes its ids', () => {
  const testOf = (flags: string) => `test --target ${sandbox.write('shop.ts', IN_MEMORY)} --time-limit 2 ${flags}`;

  test('passes with faults, and the same seed gives the same verdicts', async () => {
    const flags = '--nemesis pause --nemesis-interval 0.4 --op-timeout 0.2 --failover 0.1';
    const { code, result } = await sandbox.json(testOf(flags));
    expect([code, Number(result.checkers['rule:one-refund']?.evidence?.checks) >= 5]).toEqual([0, true]);
    expect((await sandbox.json(testOf(flags))).result.checkers).toEqual(result.checkers);
  });

  test.each([
    ['double-charge', 'rule:one-charge', ['pay', 'pay']],
    ['over-refund', 'rule:one-refund', ['pay', 'refund', 'refund']],
    ['lost-update', 'rule:one-edit-of-a-version', ['pay', 'edit', 'edit']],
  ])('%s is found, judged again, shrunk and replayed', async (mistake, checker, requests) => {
    const { code, result } = await sandbox.json(testOf(`--mistake ${mistake}`));
    expect([code, result.checkers[checker]?.valid]).toEqual([1, false]);
    expect((await sandbox.json(`check ${result.run}`)).result.checkers[checker]).toEqual(result.checkers[checker]);
    const { result: shrunk } = await sandbox.json<Shrunk & { file: string }>(`shrink ${result.run}`);
    expect(shrunk.plan.reproduction.operations.map(({ f }) => f)).toEqual(requests);
    expect((await sandbox.json(`replay ${shrunk.file}`)).result.reproduction?.failed).toBe(true);
  });

  test('passes twice on an existing server, which keeps the data of the first run', async () => {
    const server = spawn(process.execPath, [SHOP], { env: { HOST: '127.0.0.1', PORT: '0' } });
    onTestFinished(() => void server.kill());
    const port = Number(String(await once(server.stdout, 'data')));
    for (const _run of [1, 2]) {
      const { code, result } = await sandbox.json(testOf(`--env existing --addresses 127.0.0.1:${port}`));
      expect([code, Number(result.ops.refund?.ok) > 0]).toEqual([0, true]);
    }
  });
});

const withDatabases = (rules: string) => `
import { defineTarget } from 'consistency-harness';
export default defineTarget({
  name: 'shop',
  settings: { mistake: ['none', 'double-charge', 'forgets'] },
  services: {
    db: { use: 'postgres', schema: 'schema.sql' },
    cache: 'redis',
    migrate: { command: 'node migrate.mjs', once: true },
    api: { command: ['node', ${JSON.stringify(SHOP)}], port: 8080, dependsOn: ['migrate'] },
  },
  environment: {
    HOST: '{{host}}', PORT: '{{port}}', MISTAKE: '{{settings.mistake}}', DATABASE_URL: '{{db.url}}', REDIS_URL: '{{cache.url}}',
  },
  requests: {
    pay: {
      request: 'POST /payments',
      headers: { 'idempotency-key': '{{key}}' },
      body: { note: '{{note}}' },
      inputs: { note: ["'); drop table payments; --", '\\0', '$1 {{key}}'] },
      twice: true,
    },
  },
  rules: { ${rules} },
});`;

const RULES = `
  'one charge': { never: 'select key, count(*), max(at) from payments group by key having count(*) > 1;' },
  stored: { never: "select body->>'id', key from {{pay}} except select id::text, key from payments" },
  'not invented': { never: 'select key from payments except select key from {{pay.sent}}' },
  'notes are text': { never: "select request from {{pay}} where note not in ('''); drop table payments; --', U&'\\\\FFFD') and note not like '$1 {_key}}'" },
  mailed: {
    when: 'in the end',
    within: 2,
    async never({ sql, redis }) {
      const rows = await sql('select id from payments where key <> $1', ['']);
      const mailed = await redis('smembers', 'mailed');
      return rows.filter(({ id }) => !mailed.includes(id));
    },
  },`;

const SCHEMA = `
  create table audits (id int);
  create view audited as select id from audits;
  create table outbox (id int);
  insert into outbox values (1);
  delete from outbox;
  create table parts (id int) partition by range (id);
  create table low partition of parts for values from (minvalue) to (0);
  create table high partition of parts default;
  insert into parts values (1);`;

const hasServers = reasonWithout('postgres', 'redis-server') === undefined;

describe.runIf(hasServers).each(['sim', 'local'])('rules on PostgreSQL and Redis in %s', (env) => {
  const testOf = (rules: string, flags = '') => {
    sandbox.write('schema.sql', SCHEMA);
    sandbox.write('migrate.mjs', 'setTimeout(() => {}, 100);');
    return `test --target ${sandbox.write('shop.ts', withDatabases(rules))} --env ${env}${env === 'local' ? ' --fabric proxy' : ''} --time-limit 1 --rate 40 ${flags}`;
  };

  test('tables that never had a row are not tried, and a finished service is no crash', async () => {
    const rules = `
      query: { never: 'select id from audited union select id from outbox union select id from parts where id < 0' },
      code: { never: ({ sql }) => sql('select id from audits where id = $1', [1]) },`;
    const { result } = await sandbox.json(testOf(rules));
    expect([result.valid, result.tested?.unseen]).toEqual([
      true,
      ['query', 'code'].map((name) => `rule "${name}" on the table audits, which never had a row`),
    ]);
    const states = decodeStates(readFileSync(join(String(result.run), 'states.jsonl'), 'utf8'), 'states');
    expect(states.filter(hasFinished).map(({ node }) => node)).toEqual(['migrate']);
    const starts = states.slice(0, states.findIndex(({ node, up }) => node === 'api' && up) + 1);
    expect(clusterEventsIn({ fromNs: 0, toNs: Number.POSITIVE_INFINITY }, [], starts, 0)).toEqual([]);
  });

  test.runIf(env === 'sim')('shrinking begins with the witness, and its hashes are those of a replay', async () => {
    // The budget allows one try. With some seeds the race needs more than the requests of the witness.
    const { result } = await sandbox.json(testOf(RULES, '--mistake double-charge --seed 1'));
    const failure = failureOf(result.checkers);
    if (failure === undefined) throw new Error('the run fails');
    const { history } = openRun(String(result.run)).history();
    const passes: string[] = [];
    const shrunk = await shrink(
      { plan: result.plan, target: targetIn(result.plan), history, failure },
      { budget: 1, onProgress: ({ pass }) => passes.push(pass) },
    );
    if (shrunk === undefined) throw new Error('the run fails again');
    expect(passes.filter((pass) => pass !== 'settings')).toEqual(['other requests']);
    expect(shrunk.after.operations).toBeLessThan(shrunk.before.operations / 2);
    expect(shrunk.answers).toHaveProperty('db');
    expect(shrunk.answers).toEqual((await runTest(shrunk.plan, { store: sandbox.path('store') })).answers);
  });

  test.runIf(env === 'sim')('crash hits only the service that it names', async () => {
    const { result } = await sandbox.json(testOf(RULES, '--nemesis crash:pause+cache+down=5@0.1 --seed 1'));
    const { history } = openRun(String(result.run)).history();
    const hit = history.flatMap(({ f, value }) => (f === 'start-crash' ? Object(value).decision.nodes : []));
    expect(new Set(hit)).toEqual(new Set(['cache']));
  });

  test.each([
    ['none', []],
    ['double-charge', ['rule:one-charge']],
    ['forgets', ['rule:mailed']],
  ])('%s breaks %j', async (mistake, broken) => {
    const { result } = await sandbox.json(testOf(RULES, `--mistake ${mistake}`));
    const problems = Object.entries(result.checkers).filter(([, { valid }]) => valid !== true);
    expect(problems.map(([name]) => name)).toEqual(broken);
    for (const [, verdict] of problems) {
      expect(verdict).toMatchObject({
        valid: false,
        finding: { operations: expect.arrayContaining([expect.anything()]) },
      });
    }
  });

  test.runIf(env === 'sim').each([
    ['select kee from payments', 'column "kee" does not exist'],
    ['select id from payments for update', 'FOR UPDATE'],
  ])('refuses %s', async (query, message) => {
    expectRefusal(await sandbox.run(testOf(`wrong: { never: '${query}' }`)), 'shop.ts:', 'rule "wrong"', message);
  });
});
