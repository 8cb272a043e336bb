/** Tests the messages for mistakes in requests and rules, what their client sends, and the types of rules. */
import { describe, expect, expectTypeOf, test } from 'vitest';
import type { ApiRequest } from '../../../targets/api-definition.ts';
import { defineTarget } from '../../../targets/definition.ts';
import { answerOf, parsedJson } from '../../../targets/exchange.ts';
import { DidNotHappen, type ExchangeAnswer, type ExchangeRequest } from '../../../targets/target.ts';
import type { Json } from '../../core/json.ts';
import { hideSecrets } from '../../core/secrets.ts';
import { dataFile } from '../loading/data-file.ts';
import { checkedTarget } from '../loading/load.ts';
import { workloadOf } from '../names.ts';
import { ApiClient } from './api-client.ts';

const CORRECT = `name: payments
services:
  db: postgres
  api: { command: node api.js, port: 8080 }
requests:
  pay:
    request: POST /payments
    headers: { idempotency-key: "{{key}}" }
    body: { amount: "{{amount}}" }
    inputs: { amount: 1..100 }
  refund:
    request: POST /payments/{{pay.body.id}}/refunds
    fail: 409
rules:
  stored:
    never: select key from {{pay}} except select key from payments
`;

const load = (text: string) => checkedTarget(dataFile('it.yaml', text), '/');

describe('target files', () => {
  test('a correct one has the workload requests', () => {
    expect(load(CORRECT).workloads).toMatchObject([{ name: 'requests' }]);
  });

  test.each<readonly [string | RegExp, string, string]>([
    [/ {2}db: postgres\n|rules:.*/gs, '', ':4: requests: without a rule, no answer can be wrong'],
    ['rules:', 'ignore: { tables: log }\nrules:', ':14: ignore.tables: expected a list of names such as'],
    ['rules:', 'ignore: { table: [log] }\nrules:', 'did you mean tables?'],
    ['rules:', 'ignore: { statuses: [pay] }\nrules:', 'ignore.statuses: expected a name such as close.204, got pay'],
    ['rules:', 'ignore: { pending: [pai.body.id] }\nrules:', 'ignore.pending: unknown request pai (did you mean pay?)'],
    ['rules:', 'ignore: { extraRows: [log] }\nrules:', 'ignore.extraRows: expected a name such as'],
    ['rules:', 'ignore: { keys: [a] }\nrules:', ':14: ignore.keys: the target has no Redis'],
    [
      'rules:',
      'ignore: { fields: [pai.body.id] }\nrules:',
      ':14: ignore.fields: unknown request pai (did you mean pay?)',
    ],
    [/requests:.*(?=rules)/s, '', ':5: rules: rules needs requests'],
    ['rules:', 'outside: { localhost: mail }\nrules:', ':14: outside.localhost: a stand-in needs a name of its own'],
    ['rules:', 'outside: { db: mail }\nrules:', 'outside.db: the run has another use for the name db'],
    ['rules:', 'outside: { "a.test:25": mail }\nrules:', 'expected a host name in lower case without a port'],
    ['rules:', 'outside: { a.test: smtp }\nrules:', 'outside.a.test: expected mail, or answers by name'],
    ['rules:', 'outside: { a.test: { x: /x } }\nrules:', 'outside.a.test.x: expected a method and a path'],
    ['rules:', 'outside: { a.test: { x: { request: GET /, body: 1 } } }\nrules:', 'unknown field body'],
    ['rules:', 'outside: { a.test: { pay: GET / } }\nrules:', 'requests.pay: calls under outside are also named pay'],
    [
      'rules:',
      'outside: { a.test: { x: { request: GET /, answer: "{{params.id}}" } } }\nrules:',
      'unknown placeholder {{params.id}}',
    ],
    [/pay.body.id(.*)rules:/s, 'pay.mail.tokn$1outside: { a.test: mail }\nrules:', 'pay.mail has: call,'],
    [/pay.body.id(.*)rules:/s, 'mail.token$1outside: { a.test: mail }\nrules:', 'such as {{pay.mail.token}}'],
    ['1..100', '100..1', ':10: requests.pay.inputs.amount: expected a range such as 1..100'],
    ['1..100', '[]', ':10: requests.pay.inputs.amount: expected a range'],
    ['"{{amount}}"', '100', ':10: requests.pay.inputs.amount: the request does not use it'],
    [
      '{{key}}',
      '{{keys}}',
      ':8: requests.pay.headers.idempotency-key: unknown placeholder {{keys}} (did you mean key?)',
    ],
    ['"{{key}}"', '"a\\nb"', ':8: requests.pay.headers.idempotency-key: expected a header'],
    [
      'pay.body.id',
      'pay.id',
      ':12: requests.refund.request: unknown placeholder {{pay.id}}; available: pay.body.FIELD',
    ],
    ['POST /payments\n', 'POST /{{refund.body.id}}\n', ':6: requests.pay: it waits for an answer to refund'],
    ['  refund:', '  status:', ':11: requests.status: the name status is reserved'],
    ['  refund:', '  a.b:', ':11: requests.a.b: choose another name'],
    ['fail: 409', 'after: pai', ':13: requests.refund.after: unknown request pai (did you mean pay?)'],
    ['fail: 409', 'after: refund', 'it waits for an answer to refund, which can never be sent first: remove it from'],
    ['fail: 409', 'once: true', ':11: requests.refund: it runs before the load, so it cannot wait for pay'],
    ['fail: 409', 'shared: true', ':13: requests.refund.shared: no other user takes a value from it'],
    ['    inputs:', '    once: true\n    twice: true\n    inputs:', 'remove either twice or once'],
    [/ {4}(?=inputs|fail)/g, '    once: true\n    ', 'all requests run once, so there is no load'],
    ['fail: 409', 'twice: 2', ':13: requests.refund.twice: expected true, or a share'],
    ['fail: 409', 'fail: 409\n    ok: 409', 'status 409 is already listed under ok'],
    ['409', '{ code: SOLD_OUT }', ':13: requests.refund.fail.code: expected status, page, body, or a field in it'],
    ['409', '[409, { body: { ok: false } }]', 'a field in it is body.FIELD'],
    ['409', '{ body.code: [] }', 'expected a value, a list of values, { not: VALUE } or { contains: TEXT }'],
    ['409', '{ status: 4, body.ok: false }', ':13: requests.refund.fail.status: expected a status'],
    ['409', '{}', ':13: requests.refund.fail: expected a'],
    ['409', '{ body.ok: true }\n    ok: { body.ok: true }', 'the test {"body.ok":true} is already listed under ok'],
    ['fail: 409', 'service: web', ':13: requests.refund.service: clients contact no service web'],
    ['fail: 409', 'port: admin', ':13: requests.refund.port: unknown port admin'],
    ['db: postgres', 'db: redis', ':15: rules.stored: it needs PostgreSQL'],
    ['db: postgres', 'db: postgres\n  old: postgres', 'rules.stored: choose one of db, old with the field database'],
    ['db: postgres', 'db: postgres\n  web: { command: node web.js, port: 80 }', 'clients contact web and api'],
    ['{{pay}}', '{{pays}}', ':16: rules.stored.never: unknown table {{pays}} (did you mean pay?)'],
    ['  stored:', '  stored:\n    when: later', ':16: rules.stored.when: expected always'],
    ['  stored:', '  Stored!: { never: select 1 }\n  stored:', 'the same words as "Stored!"'],
    ['  stored:', '  stored:\n    settings: { mode: a }', ':16: rules.stored.settings: unknown setting mode'],
    ['rules:\n  stored:', 'settings: { mode: [a] }\nrules:\n  stored:\n    settings: { mode: b }', 'mode is never b'],
    ['rules:', 'workloads: [register]\nrules:', 'remove either requests or workloads'],
    ['rules:', 'databases: { db: "postgres://{{frist}}" }\nrules:', ':14: databases.db: unknown placeholder {{frist}}'],
  ])('%s -> %s', (old, written, message) => {
    expect(() => load(CORRECT.replace(old, written))).toThrow(message);
  });

  test('a rule with settings is checked only with them, and a run without any rule is refused', () => {
    const target = load(`${CORRECT}    settings: { mode: strict }\nsettings: { mode: [lax, strict] }`);
    const judged = (mode: string) => {
      const options = { keyCount: 1, opsPerKey: 1, nodes: 2, bounds: {}, settings: { mode } };
      const checkers = workloadOf(target, 'requests').checkers(options);
      return [checkers.map(({ name }) => name), target.refuse({ mode }, { nodes: 2, workload: 'requests' })];
    };
    expect(judged('strict')).toEqual([['rule:stored', 'requests'], undefined]);
    expect(judged('lax')).toEqual([['requests'], expect.stringContaining('no rule applies')]);
  });

  test('a database outside of the run is only for an existing cluster', () => {
    const target = load(`${CORRECT}databases: { db: "postgres://me@127.0.0.1:5432/shop" }`);
    const refusal = (env: string) => target.refuse({}, { nodes: 2, workload: 'requests', env });
    expect([refusal('existing'), refusal('sim')]).toEqual([undefined, expect.stringContaining('its own database')]);
  });
});

describe('the client as a browser', () => {
  type Page = readonly [status: number, headers?: { readonly [name: string]: string }];
  const NOW = 'Wed, 01 Jan 2025 00:00:00 GMT';

  /** A path without a page cannot be reached. */
  async function browse(request: ApiRequest, pages: { readonly [path: string]: Page }, values = {}) {
    const sent: string[] = [];
    // As in containers, a node has routes only to its own ports.
    const route = (_from: string, to: string) => (to === 'api' ? { host: to, port: 80 } : expect.unreachable());
    const client = new ApiClient({ nodes: ['db', 'api'], route }, 'api', {
      definition: { services: { db: 'postgres', api: { command: 'node api.js', port: 80 } } },
      requests: { it: request },
      timeoutMs: 1_000,
      wallMs: () => Date.parse(NOW),
      async send({ method, url, headers = {}, body, keptHeaders }) {
        const path = url.replace('http://api:80', '');
        sent.push([method, path, headers.cookie, body && 'body'].filter(Boolean).join(' '));
        const [status, more = {}] = pages[path] ?? [];
        if (status === undefined) throw new DidNotHappen('refused');
        return answerOf(status, [], Object.entries(more).flat(), keptHeaders) as ExchangeAnswer;
      },
    });
    const cookies = [
      { name: 'old', value: '1', path: '/' },
      { name: 'admin', value: '2', path: '/a' },
    ];
    const outcome = await client
      .invoke({ f: 'it', value: { values, cookies } })
      .catch((error: Error) => `${error.name === 'DidNotHappen' ? 'fail' : 'info'}: ${error.message}`);
    return { outcome, sent };
  }

  test('follows a redirect with a GET, and with the cookies of its path', async () => {
    const lines = 'sid=s%3Acookie-of-a-test; Path=/, old=; Expires=Thu, 01 Jan 1970 00:00:00 GMT; Path=/, near=3';
    const pages = { '/a/b': [303, { location: '/ab', 'set-cookie': lines }], '/ab': [200] } as const;
    const { sent } = await browse({ request: 'POST /a/b', body: {} }, pages);
    expect(sent).toEqual(['POST /a/b admin=2; old=1 body', 'GET /ab sid=s%3Acookie-of-a-test']);
    expect(hideSecrets('s:cookie-of-a-test')).toMatch(/^\{\{token\./);
  });

  test.each([
    [{ 'set-cookie': 'a=1; Expires=Wed, 01 Jan 2025 00:01:00 GMT' }, 60_000],
    [{ 'set-cookie': 'a=1; Expires=Tue, 01 Jan 2030 00:01:00 GMT', date: 'Tue, 01 Jan 2030 00:00:00 GMT' }, 60_000],
    [{ 'set-cookie': `a=1; Max-Age=5; Expires=${NOW}` }, 5_000],
  ])('counts the lifetime of %j from the answer', async (headers, lifetimeMs) => {
    const { outcome } = await browse({ request: 'GET /' }, { '/': [200, headers] });
    expect(outcome).toEqual({ status: 200, body: '', cookies: [{ name: 'a', value: '1', path: '/', lifetimeMs }] });
  });

  test.each<readonly [Partial<ApiRequest>, string, RegExp, number]>([
    [{ ok: 302 }, '/there', /"status":302/, 1],
    [{ fail: '3xx' }, '/there', /fail: answered 302/, 1],
    [{}, 'http://api/there', /"status":200/, 2],
    [{}, 'http://example.com/there', /info: unexplained.*which is no node/, 1],
    [{}, '/login?next=/', /"status":200.*"page":"\/login/, 2],
    [{ fail: { page: '/there' } }, '/there', /fail: answered 200/, 2],
    [{ fail: { page: { not: '/there' } } }, '/there', /"page":"\/there"/, 2],
    [{ ok: { page: '/orders/*' } }, '/orders/7', /^{"status":200,"body":""}$/, 2],
    [{ ok: { page: '/orders/*' } }, '/there', /info: unexplained.*this answer of the page \/there/, 2],
    [{ fail: 404 }, '/missing', /info: answered 404/, 2],
    [{}, '/down', /info: after a redirect: refused/, 2],
    [{}, '/', /info: redirected more than/, 6],
  ])('with %j, a redirect to %s', async (lists, location, expected, count) => {
    const pages = {
      '/': [302, { location }],
      '/there': [200],
      '/orders/7': [200],
      '/login?next=/': [200],
      '/missing': [404],
    } as const;
    const { outcome, sent } = await browse({ request: 'POST /', ...lists }, pages);
    expect([JSON.stringify(outcome), sent.length]).toEqual([expect.stringMatching(expected), count]);
  });

  test.each([
    ['/v2/orders/7/', '/v2/orders/*/'],
    ['/orders?id=1&ok=1&note=Seat%20taken', '/orders?id=*&ok=1&note=Seat%20taken'],
    ['/reset/kQzhTbWmXcVrLpNsYdGf?t=3fa9', '/reset/*?t=*'],
  ])('%s is a page of the kind %s', async (location, page) => {
    const { outcome } = await browse({ request: 'POST /' }, { '/': [303, { location }], [location]: [200] });
    expect(outcome).toMatchObject({ page });
  });

  test.each([
    ['GET {{x.headers.location}}/mail', '/users/7', ['GET /users/7/mail old=1']],
    ['GET /{{x.headers.location}}', '/users/7?a=b%20c', ['GET /users/7?a=b%20c old=1']],
    ['GET /{{x.headers.location}}', 'a b', ['GET /a%20b old=1']],
    ['GET {{x.headers.location}}', 'https://example.com/v?t={{secret.A}}', ['GET /v?t=%7B%7Bsecret.A}} old=1']],
    ['GET {{x.headers.location}}', '@example.com', []],
  ])('%s takes the link %s to the cluster', async (request, link, expected) => {
    expect((await browse({ request }, {}, { 'x.headers.location': link })).sent).toEqual(expected);
  });

  test('sends only the cookies of its own header', async () => {
    const request = { request: 'GET /', headers: { cookie: '{{x.headers.set-cookie}}; c=3' } };
    const values = { 'x.headers.set-cookie': `a=1; Expires=${NOW}; Path=/, b=2; HttpOnly` };
    expect((await browse(request, {}, values)).sent).toEqual(['GET / a=1; b=2; c=3']);
  });
});

describe('the client', () => {
  async function send(request: ApiRequest, values: { [name: string]: Json }, status = 200, text = 'done') {
    const sent: ExchangeRequest[] = [];
    const client = new ApiClient({ nodes: ['n1'], route: () => ({ host: 'api', port: 80 }) }, 'n1', {
      definition: { ports: 80 },
      requests: { it: request },
      timeoutMs: 1_000,
      send: async (one) => ({ status, text, body: parsedJson(text), ...(sent.push(one) && {}) }),
    });
    const outcome = await client
      .invoke({ f: 'it', value: { values, timeoutMs: 50 } })
      .catch((error: Error) => `${error.name === 'DidNotHappen' ? 'fail' : 'info'}: ${error.message}`);
    return { outcome, sent };
  }

  test('keeps values as text in the path, and their types in JSON', async () => {
    const request = { request: 'PUT /a/{{x}}?y={{x}}', headers: { x: '{{x}}' }, body: { n: '{{n}}', s: 'n{{n}}' } };
    expect(await send(request, { x: 'a/b?c&{{n}}', n: [1] })).toMatchObject({
      outcome: { status: 200, body: 'done' },
      sent: [
        {
          url: 'http://api:80/a/a%2Fb%3Fc%26%7B%7Bn%7D%7D?y=a%2Fb%3Fc%26%7B%7Bn%7D%7D',
          headers: { x: 'a/b?c&{{n}}' },
          body: { n: [1], s: 'n[1]' },
          timeoutMs: 50,
        },
      ],
    });
  });

  test.each([
    [{ request: 'GET /', headers: { x: '{{x}}' } }, 'a\r\nadmin: yes', 'the header x cannot be'],
    [{ request: 'GET /a/{{x}}/b' }, '..', '/a/../b would lead to another path'],
  ])('does not send %j with %j', async (request, x, why) => {
    expect(await send(request, { x })).toEqual({ outcome: expect.stringContaining(why), sent: [] });
  });

  test.each([
    [409, /^fail: answered 409/],
    [202, /^info: answered 202/],
    [503, /^info: answered 503/],
    [401, /^info: unexplained.* add it to requests\.it\.fail/],
  ])('understands status %i', async (status, outcome) => {
    expect((await send({ request: 'GET /', fail: 409, unknown: 202 }, {}, status)).outcome).toMatch(outcome);
  });

  const REST = { request: 'POST /imports', body: { query: 'red shoes' } };
  const GRAPHQL = { request: 'POST /shop-api', body: { query: 'mutation { pay { __typename } }' } };
  const TYPED = { ...GRAPHQL, ok: { 'body.data.pay.__typename': 'Order' } };
  const errors = [{ message: 'no', extensions: { code: 'SOLD_OUT' } }];
  const paid = (__typename: string) => ({ data: { pay: { __typename } } });

  test.each<readonly [ApiRequest, number, Json, string]>([
    [GRAPHQL, 200, { errors, data: null }, 'info'],
    [GRAPHQL, 200, { errors }, 'info'],
    [{ ...GRAPHQL, ok: 200 }, 200, { errors, ...paid('Order') }, 'info'],
    [GRAPHQL, 200, { errors: [], ...paid('Order') }, 'ok'],
    [{ ...GRAPHQL, fail: 400 }, 400, { errors }, 'fail'],
    [{ ...GRAPHQL, body: [GRAPHQL.body] }, 200, [paid('Order'), { errors }], 'info'],
    [{ ...GRAPHQL, body: '{"query":"# all\\n{ orders { id } }"}' }, 200, { errors }, 'info'],
    [{ request: 'GET /api?query=%7Borders%7D' }, 200, { errors }, 'info'],
    [{ request: 'POST /graphql', body: { id: 'stored' } }, 200, { errors }, 'info'],
    [REST, 200, { errors, data: {} }, 'ok'],
    [{ ...GRAPHQL, fail: { 'body.errors.0.extensions.code': ['GONE', 'SOLD_OUT'] } }, 200, { errors }, 'fail'],
    [TYPED, 200, { errors, ...paid('Order') }, 'ok'],
    [TYPED, 200, { errors, data: null }, 'info'],
    [TYPED, 200, paid('OrderPaymentStateError'), 'unexplained'],
    [{ ...TYPED, fail: 200 }, 200, paid('OrderPaymentStateError'), 'fail'],
    [{ ...TYPED, fail: 200 }, 200, { errors, data: null }, 'info'],
    [{ ...REST, fail: [409, { 'body.error': { not: null } }] }, 200, { error: 'no' }, 'fail'],
    [{ ...REST, fail: [409, { 'body.error': { not: null } }] }, 200, { id: 1 }, 'ok'],
    [{ ...REST, fail: { 'body.ok': false } }, 422, { ok: false }, 'fail'],
    [{ ...REST, fail: { 'body.ok': false } }, 500, { ok: false }, 'info'],
    [{ ...REST, fail: { status: '5xx', 'body.ok': false } }, 500, { ok: false }, 'fail'],
    [{ ...REST, fail: { body: { contains: 'sold out' } } }, 200, 'Sorry, sold out', 'fail'],
    [{ ...REST, ok: { 'body.error': null } }, 404, {}, 'unexplained'],
    [
      { ...REST, ok: { 'body.id': { not: null } }, unknown: { 'body.done': false } },
      200,
      { id: 1, done: false },
      'info',
    ],
  ])('%j, answered %i %j, is %s', async (request, status, body, expected) => {
    const { outcome } = await send(request, {}, status, JSON.stringify(body));
    expect(typeof outcome === 'string' ? /^(?:info: (?=unexplained))?(\w+)/.exec(outcome)?.[1] : 'ok').toBe(expected);
  });

  const x = 'ann+news@example.com &a="<é>\\\n]]>';
  async function bodySent(type: string | undefined, body: ApiRequest['body']) {
    const headers = type === undefined ? {} : { 'Content-Type': type };
    return (await send({ request: 'POST /', headers, body }, { x, n: 7 })).sent[0]?.body;
  }

  test.each<readonly [ApiRequest['body'], readonly (readonly string[])[]]>([
    [
      'email={{x}}&a=b+c',
      [
        ['email', x],
        ['a', 'b c'],
      ],
    ],
    [
      { email: '{{x}}', n: ['{{n}}', true] },
      [
        ['email', x],
        ['n', '7'],
        ['n', 'true'],
      ],
    ],
    [
      { card: { name: 'Ms {{x}}' }, items: [{ n: null }] },
      [
        ['card[name]', `Ms ${x}`],
        ['items[0][n]', ''],
      ],
    ],
  ])('sends %j as a form', async (body, fields) => {
    const text = await bodySent('application/x-www-form-urlencoded; charset=UTF-8', body);
    expect([...new URLSearchParams(String(text))]).toEqual(fields);
  });

  test.each(['application/json', 'application/vnd.api+json', undefined])(
    'escapes a text of JSON as %s',
    async (type) => {
      const text = await bodySent(type, '{"a": "\\"{{x}}", "b": {{x}}, "c": {{n}}, "d": "{{n}}"}');
      expect(JSON.parse(String(text))).toEqual({ a: `"${x}`, b: x, c: 7, d: '7' });
    },
  );

  test.each<readonly [string | undefined, ApiRequest['body'], Json]>([
    ['text/plain', 'a {{x}}', `a ${x}`],
    ['application/json', '{{x}}', x],
    ['text/xml', '<a>{{x}}</a>', '<a>ann+news@example.com &#38;a=&#34;&#60;é&#62;\\&#10;]]&#62;</a>'],
    ['application/soap+xml', '<![CDATA[{{x}}]]>', `<![CDATA[${x.slice(0, -1)}]]><![CDATA[>]]>`],
    [undefined, { query: '{ f(a: "{{x}}", n: {{n}}) }' }, { query: `{ f(a: ${JSON.stringify(x)}, n: 7) }` }],
  ])('fills a body of %s: %j', async (type, body, expected) => {
    expect(await bodySent(type, body)).toEqual(expected);
  });
});

test('rules know the names and inputs of the requests', () => {
  defineTarget({
    name: 'typed',
    requests: {
      pay: { request: 'POST /{{key}}/{{amount}}/{{in}}', inputs: { amount: '1..9', in: ['eur', 'usd'] } },
      refund: { request: 'POST /{{pay.body.id}}' },
    },
    rules: {
      typed: {
        never({ ok }) {
          expectTypeOf<keyof typeof ok>().toEqualTypeOf<'pay' | 'refund'>();
          return ok.refund.filter(({ earlier: { pay } }) => {
            expectTypeOf(pay.inputs.in).toEqualTypeOf<'eur' | 'usd'>();
            expectTypeOf(pay.inputs.key).toEqualTypeOf<string>();
            return pay.inputs.amount > 5;
          });
        },
      },
    },
  });
  expect.assertions(0);
});
