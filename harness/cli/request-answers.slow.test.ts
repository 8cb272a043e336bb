/** Tests through the commands what counts as a success and as a recovery of named requests, and what the summary shows. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { openRun } from '../../histories/store.ts';
import { reportedTested } from '../report/html/tested.ts';
import { addTested } from '../runner/verdict/tested.ts';
import { Sandbox } from '../testing/cli.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';

const sandbox = new Sandbox();

const API = `
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
let refunds = 0;
const routes = {
  '/users': (body) => [201, { email: new URLSearchParams(body).get('email') }],
  '/graphql': () => [200, { errors: [{ message: 'Cannot query field "craeteUser"' }], data: null }],
  '/shop-api': () => [200, { data: { addPaymentToOrder: { __typename: 'OrderPaymentStateError' } } }],
  '/refunds': () => [++refunds > 1 ? 500 : 200, {}],
  '/pay': () => fetch('https://api.payments.example/charges').catch(() => [202, { state: 'pending' }]),
  '/register': () => import('node:dns/promises').then((dns) => dns.resolveMx('mail.example')).catch(() => [500, {}]),
};
createServer(async (request, response) => {
  const [status, body] = await routes[request.url](await text(request));
  response.writeHead(status).end(JSON.stringify(body));
}).listen(Number(process.env.PORT));`;

function testOf(requests: object): string {
  sandbox.write('api.mjs', API);
  const target = `export default {
    name: 'shop',
    services: { api: { command: 'node api.mjs', port: 8080 } },
    environment: { PORT: '{{port}}' },
    requests: ${JSON.stringify(requests)},
    rules: { stored: { never: ({ ok }) => (ok.signup ?? []).filter(({ inputs, body }) => body.email !== inputs.email) } },
  };`;
  return `test --target ${sandbox.write('target.mjs', target)} --seed 1 --time-limit 1`;
}

const signup = {
  request: 'POST /users',
  headers: { 'content-type': 'application/x-www-form-urlencoded' },
  body: 'email={{email}}',
  inputs: { email: ['ann+news@example.com', 'bob@example.com'] },
};
const pay = { request: 'POST /shop-api', body: { query: 'mutation { addPaymentToOrder { __typename } }' } };

test.each<readonly [string, object, number, RegExp]>([
  ['a form as text', { signup }, 0, /signup: \d+ x 201 \{email\}/],
  ['a form as a structure', { signup: { ...signup, body: { email: '{{email}}' } } }, 0, /signup: \d+ x 201/],
  [
    'errors of GraphQL',
    { signup, withdraw: { request: 'POST /graphql', body: { query: 'mutation { withdraw(amount: 5) }' } } },
    2,
    /The request withdraw never succeeded.*Cannot query field/,
  ],
  [
    'a refusal with status 200',
    { signup, pay: { ...pay, ok: { 'body.data.addPaymentToOrder.__typename': 'Order' }, fail: 200 } },
    2,
    /The request pay never succeeded.*OrderPaymentStateError/,
  ],
  ['errors without a fault', { signup, refund: { request: 'POST /refunds' } }, 2, /UNKNOWN stats .{0,200}refund/],
  ['a hidden call', { signup, pay: { request: 'POST /pay' } }, 0, /Not tried .*calls to api\.payments\.example/],
  [
    'a call that fails the request',
    { signup, register: { request: 'POST /register' } },
    2,
    /The request register never succeeded.*looked up mail\.example in vain.*add outside: \{ mail\.example: mail \}/,
  ],
])('%s', async (_what, requests, expected, text) => {
  const { code, out } = await sandbox.run(testOf(requests));
  expect([code, out.replace(/\s+/g, ' ')]).toEqual([expected, expect.stringMatching(text)]);
});

test('the forms of answers are in the results and the report, and a series adds them up', async () => {
  const form = '200 {data.addPaymentToOrder.__typename: OrderPaymentStateError}';
  const { result } = await sandbox.json(testOf({ signup, pay }));
  const stored = JSON.parse(readFileSync(join(result.run, 'results.json'), 'utf8'));
  expect(stored.tested.answers.pay).toEqual({ [form]: result.ops.pay?.ok });
  expect(reportedTested(openRun(result.run)).tested).toContainEqual([
    'Answers',
    `pay: ${result.ops.pay?.ok} x ${form}`,
  ]);
  const twice = result.tested && addTested(result.tested, result.tested);
  expect(twice?.answers?.pay).toEqual({ [form]: 2 * Number(result.ops.pay?.ok) });
});

describe.runIf(reasonWithout('postgres') === undefined)('after a kill of the database', () => {
  const PAYMENTS = `
    import { createServer } from 'node:http';
    import { createRequire } from 'node:module';
    const pg = createRequire(${JSON.stringify(fileURLToPath(import.meta.url))})('pg');
    const { MODE, PORT, DATABASE_URL: connectionString } = process.env;
    let isLost = false;
    const db = new pg.Pool({ connectionString }).on('error', () => { isLost = true; });
    const single = new pg.Client({ connectionString }).on('error', () => {});
    await single.connect();
    async function handle([, , id]) {
      if (MODE === 'logout' && isLost) return [401, {}];
      if (id === undefined) return [200, (await db.query('insert into payments default values returning id')).rows[0]];
      const refund = 'update payments set refunded = 60 where id = $1 and refunded = 0';
      return [(await (MODE === 'single' ? single : db).query(refund, [id])).rowCount === 1 ? 200 : 409, {}];
    }
    createServer(async ({ url }, response) => {
      const [status, body] = await handle(url.split('/')).catch(() => [500, {}]);
      response.writeHead(status).end(JSON.stringify(body));
    }).listen(Number(PORT));`;
  const TARGET = `name: shop
settings: { mode: [right, single, logout] }
services:
  db: { use: postgres, schema: schema.sql }
  api: { command: node api.mjs, replicas: 2, port: 8080 }
environment: { DATABASE_URL: "{{db.url}}", PORT: "{{port}}", MODE: "{{settings.mode}}" }
requests:
  pay: { request: POST /payments, fail: 4xx }
  refund: { request: "POST /payments/{{pay.body.id}}/refunds", fail: 4xx }
rules:
  r: { never: select id from payments where refunded > 100 }`;

  test.each([
    ['right', true, undefined],
    ['single', false, 'did not recover for refund:'],
    ['logout', 'unknown', 'pay and refund had succeeded before'],
  ])('the mode %s is %s', async (mode, valid, because) => {
    sandbox.write('api.mjs', PAYMENTS);
    sandbox.write('schema.sql', 'create table payments (id serial primary key, refunded int default 0);');
    const flags = `--mode ${mode} --seed 1 --time-limit 3 --rate 30 --recovery 5 --nemesis kill:db@1`;
    const { result } = await sandbox.json(`test --target ${sandbox.write('target.yaml', TARGET)} ${flags}`);
    expect(result.valid).toBe(valid);
    expect(result.checkers.liveness).toMatchObject({
      valid,
      ...(because && { because: expect.stringContaining(because) }),
    });
  });
});
