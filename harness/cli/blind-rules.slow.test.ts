/** A rule that cannot see or cannot fail is refused or named, and a similar rule that is correct is left alone. */
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { expectRefusal, Sandbox } from '../testing/cli.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';

const sandbox = new Sandbox();
const SHOP = fileURLToPath(new URL('../testing/workloads/api/shop.mjs', import.meta.url));

const SCHEMA = `
  create role app login;
  create table receipts (payment_key text, n int);
  insert into receipts values ('a', 1);
  create table orders (id bigserial, key text, amount int, tags text[], extra jsonb);
  insert into orders (key, amount, extra) values ('a', 1, '{"gift": {"to": "x"}}'), ('b', 2, '{}');
  create table hidden as select 'a' as tenant;
  alter table hidden enable row level security;
  create policy own on hidden using (tenant = current_setting('app.tenant', true));
  create view shown as select * from hidden;
  alter view shown owner to app;
  grant select on all tables in schema public to app;`;

/** The code of a rule, and what the run says about it: nothing, a clause under `Not tried`, or its verdict. */
type Case = readonly [never: string, said?: string | RegExp];

function commandFor(rules: readonly string[], { env = 'sim', user = 'postgres' } = {}): string {
  sandbox.write('schema.sql', SCHEMA);
  const target = `export default {
    name: 'shop',
    services: { db: { use: 'postgres', schema: 'schema.sql' }, cache: 'redis', api: { command: ['node', ${JSON.stringify(SHOP)}], port: 8080 } },
    environment: { HOST: '{{host}}', PORT: '{{port}}', DATABASE_URL: '{{db.url}}', REDIS_URL: '{{cache.url}}' },
    databases: { db: 'postgres://${user}@{{db.address}}/postgres' },
    requests: {
      pay: { request: 'POST /payments', headers: { 'idempotency-key': '{{key}}' }, body: { note: '{{note}}' }, inputs: { note: ['1', { gift: true }] } },
      refund: { request: 'POST /payments/{{pay.body.id}}/refunds', fail: 409 },
    },
    rules: { ${rules.map((never, index) => `r${index}: { never: ${never} }`).join(',\n')} },
  };`;
  const fabric = env === 'local' ? ' --fabric proxy' : '';
  return `test --target ${sandbox.write('shop.mjs', target)} --env ${env}${fabric} --seed 1 --time-limit 1 --rate 40 --no-shrink`;
}

/** All cases are rules of one run. */
async function expectSaid(cases: readonly Case[], options?: Parameters<typeof commandFor>[1]): Promise<void> {
  const rules = cases.map(([never]) => never);
  const { result } = await sandbox.json(commandFor(rules, options));
  const said = rules.map((never, index) => {
    const verdict = result.checkers[`rule:r${index}`];
    const start = `rule "r${index}" on `;
    const named = (result.tested?.unseen ?? [])
      .filter((one) => one.startsWith(start))
      .map((one) => one.slice(start.length));
    const details = verdict?.valid === false ? verdict.finding?.details : [];
    return [never, verdict?.valid === true ? named.join('; ') : `${verdict?.valid}: ${verdict?.because} ${details}`];
  });
  expect(said).toEqual(
    cases.map(([never, text = '']) => [never, typeof text === 'string' ? text : expect.stringMatching(text)]),
  );
}

const missing = reasonWithout('postgres', 'redis-server');

describe.skipIf(missing)(missing ?? 'rules', () => {
  const HIDDEN = /^unknown: .* row-level security policy for table "hidden": .*BYPASSRLS/;

  test.each(['sim', 'local'])('never miss rows that a policy hides, in %s', async (env) => {
    const cases: readonly Case[] = [
      [`({ sql }) => sql('select * from hidden')`, HIDDEN],
      [`({ sql }) => sql('select * from hidden').catch(() => [])`, /^an error that it catches .*row-level security/],
      [`async ({ sql }) => { await sql('set row_security = on'); return sql('select * from hidden'); }`],
      [`({ sql }) => sql('select * from shown')`, HIDDEN],
      [`({ sql }) => sql('select * from orders where id < 0')`],
    ];
    await expectSaid(cases, { env, user: 'app' });
  });

  test.each([
    ['select * from hidden', 'app', 'BYPASSRLS'],
    ['select * from shown', 'postgres', 'read no view whose owner is neither'],
    ['select key from {{pay}} where key not in (select key from receipts)', 'app', 'have no column key, so'],
  ])('%s is refused for %s', async (query, user, message) => {
    expectRefusal(await sandbox.run(commandFor([JSON.stringify(query)], { user })), 'shop.mjs:', 'rule "r0"', message);
  });

  test('get all digits of large numbers, also in lists', async () => {
    const differs = (value: string, expected: string) =>
      `async ({ sql }) => (await sql('select ${value} as n')).filter(({ n }) => String(n) !== '${expected}')`;
    await expectSaid([
      [differs('9007199254740993::bigint', '9007199254740993')],
      [differs('array[[9007199254740993, 1.5], [null, 2.0]]::numeric[]', '9007199254740993,1.5,,2')],
      [differs('array[9007199254740993]::numeric[]', '9007199254740992'), /^false: /],
    ]);
  });

  test('do not take a column from the outer query unnoticed', async () => {
    const wrong = (column: string) => new RegExp(`^unknown: .*have no column ${column}, .*write TABLE.${column} if`);
    const outer = (column: string) => `the column ${column}, which a subquery takes from the outer query`;
    const conditions: readonly Case[] = [
      ['key not in (select key from receipts)', wrong('key')],
      ['key in (select key from receipts where n > 0)', wrong('key')],
      [`'é' <> 'ü' and "key" not in (select lower("key") from receipts group by "key")`, wrong('"key"')],
      ['key <> all (select payment_key from receipts union select key from receipts)', wrong('key')],
      ['key not in (select * from (select key from receipts) r)', wrong('key')],
      ['key not in (with r as (select * from receipts) select key from r)', wrong('key')],
      ['not exists (select from receipts where key = o.key)', wrong('key')],
      ['not exists (select from receipts r join hidden on true where n = amount and o.key = key)', wrong('key')],
      ['amount <> (select amount from receipts where payment_key = key)', outer('amount')],
      ["not exists (select from receipts where key <> 'x')", outer('key')],
      ['not exists (select from receipts where n = n)', 'the column n, which is compared with itself'],
      ["exists (select from receipts where key = 'a')", /^false: .*Check the column key, which a subquery takes/s],
      ['false and key not in (select payment_key from receipts)'],
      ['key not in (select o.key from receipts)'],
      ['key not in (select "o" . key from receipts)'],
      ['exists (select key from receipts where payment_key = key and amount > 5)'],
      ['exists (select from receipts where o.amount > 5)'],
      ['amount < (select count(*) * amount from receipts where payment_key = key)'],
      ['amount < (select coalesce(sum(n), amount) from receipts)'],
      ["exists (select from unnest(tags) t where key = 'x')"],
      ['amount <> (select amount)'],
      [
        'exists (select from receipts r, lateral (select key, tenant from hidden where tenant = payment_key) l where r.n < 0)',
      ],
    ];
    const ruleOf = (condition: string) =>
      `({ sql }) => sql(${JSON.stringify(`select id from orders o where ${condition}`)})`;
    await expectSaid(conditions.map(([condition, said = '']) => [ruleOf(condition), said]));
  });

  test('are named if they read a field that nothing has', async () => {
    const rows = (test: string) => `async ({ sql }) => (await sql('select * from orders')).filter((row) => ${test})`;
    const pays = (test: string) => `({ ok }) => ok.pay.filter((pay) => ${test})`;
    await expectSaid([
      [rows('row.amont < 0'), 'the column amont, which its query does not return'],
      [rows('row.extra.gift?.too'), 'the field extra.gift.too, which no row of its query has'],
      [rows("row.extra.gift?.to === 'y' || row.tags || JSON.stringify(structuredClone(row)) === ''")],
      [`async ({ sql }) => (await sql('select * from orders')).rows ?? []`, /^the field rows, which a list of rows/],
      [pays('pay.inputs.kee'), 'the input kee, which no request pay has'],
      [pays('pay.key'), 'the field key, which no request pay has'],
      [pays('pay.body.note.gifd'), 'the field note.gifd, which no answer to pay has'],
      [pays('pay.headers.etag'), 'the header etag, which was kept of no answer to pay'],
      [pays('pay.body.note.gift === 0 || pay.inputs.note.gift === 0 || pay.body[pay.inputs.key]')],
      [
        '({ sent }) => sent.refund.filter((one) => one.body?.left < 0 || one.earlier.pay.body.di)',
        /^the field di, .* pay has$/,
      ],
      ['({ ok }) => ok.refund.filter(({ earlier }) => !ok.pay.includes(earlier.pay))'],
      ['({ ok }) => ok.pai ?? []', 'the request pai, which does not exist'],
      [
        `async ({ get }) => (await get('/health')).body.paymens < 0 ? [1] : []`,
        /^the field paymens, .* GET .health has$/,
      ],
    ]);
  });

  test('are named if they look up what never exists', async () => {
    const each = (call: string) =>
      `async ({ ok, get, redis }) => { for (const { body } of ok.pay.slice(0, 3)) await ${call}; return []; }`;
    const absent = (key: string) => `the Redis key ${key}, which did not exist at any check`;
    await expectSaid([
      [each("get('/payments/x' + body.id)"), 'GET /payments/*, which was always answered 404'],
      [each("get('/health?id=' + body.id)")],
      [each("redis('smembers', 'maild')"), absent('maild')],
      [each("redis('get', 'lock:' + body.id)"), absent('lock:*')],
      [each("redis('sdiff', 'mailed', 'maild')"), absent('maild')],
      [each("redis('keys', 'maild*')"), 'keys maild*, which found nothing at any check'],
      [each("redis('sismember', 'mailed', 'nobody')")],
    ]);
  });

  test.each(['sim', 'local'])('write only scratch keys of Redis, in %s', async (env) => {
    const call = (...words: readonly unknown[]) => `({ redis }) => redis(...${JSON.stringify(words)}).then(() => [])`;
    const refused = /^unknown: .*: use commands that only read/;
    const cases: readonly Case[] = [
      [call('lpop', 'q'), refused],
      [call('lmove', 'q', 'tmp:moved', 'left', 'left'), refused],
      [call('sadd', 'mailed', 'x'), refused],
      [call('sunionstore', 'tmp:all', 'mailed')],
      [call('FLUSHALL'), refused],
      [call('config', 'set', 'maxmemory', 1), refused],
      [call('xgroup', 'destroy', 'q', 'g'), refused],
      [call('publish', 'q', 'x'), refused],
      [call('eval', "return redis.call('set', 'q', 1)", 0), refused],
      [call('sort', 'mailed', 'alpha', 'store', 'tmp:sorted')],
      [call('lpsuh', 'q'), /^unknown: .*Redis has no command lpsuh/],
      [call('eval', "return redis.call('dbsize')", 0)],
      [call('sort', 'mailed', 'alpha')],
      [call('object', 'encoding', 'mailed')],
      [call('config', 'get', 'save')],
      [`async ({ redis }) => (await redis('keys', '*')).filter((key) => key !== 'mailed' && !key.startsWith('tmp:'))`],
    ];
    await expectSaid(cases, { env });
  });

  test('get a hint if they only compare a number with text', async () => {
    const lacking = (columns: string) => `async ({ ok, sql }) => {
      const ids = new Set((await sql('select ${columns} from orders')).map(({ id }) => id));
      return ok.pay.filter(({ body }) => body.note === '1' && !ids.has(body.note));
    }`;
    await expectSaid([
      [lacking('amount, id'), /^false: .*The rule holds if the column id is text.* Select id::text\./s],
      [lacking('id::text')],
      [lacking('amount, id + 5 as id'), /^false: (?!.*::text)/s],
    ]);
  });
});
