/** Runs the workload of named requests in virtual time, against APIs that are functions. */
import { describe, expect, test } from 'vitest';
import { checkAll } from '../../../checkers/checker.ts';
import { exceptions } from '../../../checkers/exceptions.ts';
import { liveness } from '../../../checkers/liveness.ts';
import { recoveryOver } from '../../../checkers/nemesis.ts';
import { stats } from '../../../checkers/stats.ts';
import type { RequestAnswer, RequestInput } from '../../../histories/api-requests.ts';
import type { Invocation } from '../../../histories/op.ts';
import type { ApiRequest, ApiRequests, Inspector, Reply, Rule } from '../../../targets/api-definition.ts';
import { DidNotHappen } from '../../../targets/client.ts';
import type { Json } from '../../core/json.ts';
import { randomOf } from '../../core/random.ts';
import { msToNs, nsToMs, secondsToNs } from '../../core/time.ts';
import { throwUnlessOk } from '../../definitions/clients/http-answers.ts';
import { Counts, Driver, Scheduler, scheduleAt } from '../../environments/sim/scheduler.ts';
import { from } from '../../generators/basic.ts';
import type { Generator } from '../../generators/generator.ts';
import { clients, eachThread } from '../../generators/threads.ts';
import { limit, stagger, timeLimit } from '../../generators/timing.ts';
import { Interpreter, Recorder } from '../../runner/clients/interpreter.ts';
import { apiWorkload, type ClientAnswer, type FilledRequest } from './index.ts';
import { Ledger } from './ledger.ts';
import { ruleQuery } from './rule-query.ts';
import { shapesOf } from './shapes.ts';

interface Rig {
  readonly requests: ApiRequests;
  readonly rules?: { readonly [name: string]: Rule };
  serve?(name: string, values: FilledRequest['values'], nowMs: number, node: number, cookies: string): ClientAnswer;
  /** The answer to every question of a rule. */
  reply?(nowMs: number): Reply;
  readonly hasFault?: boolean;
  /** The times of faults under load. `serve` decides what they do. */
  readonly faultsMs?: readonly number[];
  readonly keyPrefix?: string;
  readonly recoverySeconds?: number;
  /** Replaces the end of the workload. */
  readonly ending?: Generator<Invocation>;
  readonly reproduction?: { readonly messages: [] };
}

/** Two seconds of load, with six clients on two nodes. */
async function run({
  requests,
  rules = {},
  serve,
  reply,
  hasFault,
  faultsMs = [],
  keyPrefix,
  recoverySeconds = 30,
  ending,
  reproduction,
}: Rig) {
  const scheduler = new Scheduler();
  const clock = { now: () => scheduler.now, at: (ns: number, fire: () => void) => scheduleAt(scheduler, ns, fire) };
  const sleep = (ms: number) => new Promise<void>((resolve) => void clock.at(clock.now() + msToNs(ms), resolve));
  const recorder = new Recorder({ now: clock.now, sink: () => undefined });
  const record = (f: string, value: Json) => recorder.record({ process: 'nemesis', type: 'info', f, value });
  const inspector: Inspector = {
    ask: () => sleep(15).then(() => reply?.(nsToMs(clock.now())) ?? { value: [] }),
    close: () => undefined,
  };
  const named = Object.entries(rules).map(([name, rule]) => {
    return { ...rule, name, where: 'it.ts:1', call: <T>(work: () => T) => work(), whereOf: () => 'it.ts:2' };
  });
  const workload = apiWorkload(requests, named);
  const { history } = recorder;
  const errors: unknown[] = [];
  const companion = workload.companion?.({
    history,
    clock,
    settings: {},
    recoverySeconds: 30,
    inspector,
    onlyChecker: undefined,
    record,
    onViolation: () => undefined,
    fail: (error) => errors.push(error),
  });
  if (companion === undefined) throw new Error('the workload has a companion');
  const apiOf = (node: number) => ({
    async invoke({ f, value }: { f: string; value: Json }) {
      await sleep(2);
      const { values, cookies = [] } = value as FilledRequest;
      const sent = cookies.map((one) => one.value).join();
      return serve?.(f, values, nsToMs(clock.now()), node, sent) ?? { status: 200, body: {} };
    },
    close: () => undefined,
  });
  const interpreter = new Interpreter({
    clock,
    recorder,
    concurrency: 6,
    random: randomOf(1),
    clientTimeoutNs: () => secondsToNs(10),
    openClient: (process) => ({
      invoke: (invocation) => companion.invoke(apiOf(process % 2), invocation),
      close: () => undefined,
    }),
  });
  const options = {
    keyCount: 3,
    opsPerKey: 20,
    settings: {},
    nodes: 2,
    keyPrefix,
    history,
    recoverySeconds,
    reproduction,
  };
  const phases = async () => {
    if ((await companion.prepare?.((one) => interpreter.perform(0, one), options)) === false) return;
    companion.start();
    for (const ms of faultsMs) clock.at(msToNs(ms), () => record('start-kill', { nemesis: 'kill', bites: 1 }));
    const load = workload.generator({ ...options, contactOf: (process) => `n${process % 2}` });
    await interpreter.run(timeLimit(secondsToNs(2), stagger(msToNs(10), load)));
    if (hasFault) record('start-kill', { nemesis: 'kill', bites: 1 });
    record('heal-all', { phase: 'start' });
    record('heal-all', { phase: 'done' });
    await interpreter.run(timeLimit(secondsToNs(recoverySeconds), ending ?? workload.finalGenerator(options)));
    record(recoveryOver(0).f, recoveryOver(0).value);
    await companion.finish();
  };
  await new Driver(scheduler, new Counts()).drive(phases());
  const checkers = [
    ...workload.checkers({ ...options, bounds: {} }),
    ...[liveness({ concurrency: 6 }), stats, exceptions].map((checker) => workload.adjust?.(checker, options)),
  ];
  const all = checkers.filter((checker) => checker !== undefined);
  const { valid, verdicts } = await checkAll(all, history, new AbortController().signal);
  const sent = history.flatMap(({ type, f, process, time, value }) =>
    type === 'invoke' ? [{ f, process: Number(process), time, ...(value as RequestInput) }] : [],
  );
  return { valid, verdicts, sent, history, errors, rule: verdicts['rule:it'] };
}

const PAY = { request: 'POST /payments', headers: { 'idempotency-key': '{{key}}' } };
const PAYMENTS = { pay: PAY, refund: { request: 'POST /payments/{{pay.body.id}}/refunds' } };
const ORDER = { order: { request: 'POST /orders/{{unique}}' } };
const paying = (_name: string, { key }: FilledRequest['values'], _nowMs: number): RequestAnswer => ({
  status: 200,
  body: { id: `id-of-${key}` },
});

describe('the load', () => {
  test('draws each kind of input, by the weights', async () => {
    const inputs = { n: '-1..2', color: ['red', 7], a: 'unique', b: 'unique', id: 'uuid' } as const;
    const request = 'POST /{{n}}/{{color}}/{{a}}/{{b}}/{{id}}';
    const { sent } = await run({ requests: { one: { request, inputs, weight: 9 }, two: { request: 'GET /' } } });
    const drawn = (name: string) => sent.filter(({ f }) => f === 'one').map((one) => one.inputs[name]);
    const { length } = drawn('n');
    expect(length / sent.length).toBeCloseTo(0.9, 1);
    expect(new Set(drawn('n'))).toEqual(new Set([-1, 0, 1, 2]));
    expect(new Set(drawn('color'))).toEqual(new Set(['red', 7]));
    expect(new Set([...drawn('a'), ...drawn('b'), ...drawn('id')]).size).toBe(3 * length);
    for (const id of drawn('id')) expect(id).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-8[\da-f]{3}-[\da-f]{12}$/);
  });

  test('moves through keys, and lets requests with a new key collide', async () => {
    const { sent } = await run({ requests: { pay: PAY } });
    const byKey = [...new Set(sent.map(({ inputs }) => inputs.key))].map((key) =>
      sent.filter(({ inputs }) => inputs.key === key),
    );
    expect(byKey.length).toBeGreaterThan(20);
    expect(byKey.filter(([first, second]) => first?.time === second?.time).length).toBeGreaterThan(2);
  });

  test('shares no value with another run on an existing cluster', async () => {
    const requests = { one: { request: 'POST /{{key}}/{{unique}}/{{uuid}}' } };
    const valuesOf = async (keyPrefix: string) =>
      (await run({ requests, keyPrefix })).sent.flatMap(({ inputs }) => Object.values(inputs));
    const first = new Set(await valuesOf('a-'));
    expect((await valuesOf('b-')).filter((value) => first.has(value))).toEqual([]);
  });

  test('sends a copy at the same time to another node, and keeps the rate', async () => {
    const { sent } = await run({ requests: { pay: { ...PAY, twice: true } } });
    const loaded = sent.filter(({ time }) => time < secondsToNs(1.9));
    expect(loaded.length).toBeGreaterThan(160);
    expect(loaded.length).toBeLessThan(220);
    for (const one of loaded) {
      const [copy, ...more] = loaded.filter((other) => other !== one && other.request === one.request);
      expect([copy?.time, copy?.inputs, more]).toEqual([one.time, one.inputs, []]);
    }
    const apart = loaded.filter((one, at) => at % 2 === 1 && one.process % 2 !== Number(loaded[at - 1]?.process) % 2);
    expect(apart.length).toBe(loaded.length / 2);
  });

  test.each([
    ['an unknown outcome', new Error('no answer'), [undefined, 1, 2]],
    ['no refusal', new DidNotHappen('answered 409'), [undefined]],
  ])('retries %s', async (_what, error, retries) => {
    const serve: Rig['serve'] = (_name, { unique }) => {
      if (unique === 100_003) throw error;
      return { status: 200, body: '' };
    };
    const { sent } = await run({ requests: { order: { ...ORDER.order, retry: 2 } }, serve });
    expect(sent.filter(({ inputs }) => inputs.unique === 100_003).map(({ retry }) => retry)).toEqual(retries);
  });

  test('sends values of earlier answers, and stores only references', async () => {
    const seen: Json[] = [];
    const requests = { ...PAYMENTS, undo: { request: 'POST /{{refund.pay.body.id}}/{{refund.pay.key}}' } };
    const { sent } = await run({
      requests,
      serve(name, values, nowMs) {
        if (name === 'undo') seen.push(values['refund.pay.body.id'] === `id-of-${values['refund.pay.key']}`);
        return paying(name, values, nowMs);
      },
    });
    expect(new Set(seen)).toEqual(new Set([true]));
    expect(JSON.stringify(sent)).not.toContain('id-of');
  });
});

describe('users', () => {
  const post = (path: string, more: Partial<ApiRequest> = {}): ApiRequest => ({ request: `POST /${path}`, ...more });
  const refuse = (): never => {
    throw new DidNotHappen('answered 409');
  };
  /** Each answer has a new id, and tells the values and cookies that it got. `login` sets its id as a cookie. */
  async function runEcho(
    requests: ApiRequests,
    check?: (name: string, got: readonly Json[]) => void,
    lifetimeMs = 1e6,
  ) {
    let ids = 0;
    const { history, ...rest } = await run({
      requests,
      serve(name, values, _nowMs, _node, cookies) {
        check?.(name, Object.values(values));
        const [id, got] = [++ids, Object.values(values)];
        const own = { name: 'sid', value: `${name}-${id}`, path: '/', lifetimeMs };
        return { status: 200, body: { id, got, cookies }, ...(name.endsWith('login') && { cookies: [own] }) };
      },
    });
    const { requests: all } = new Ledger(history);
    return { ...rest, history, ok: (name: string) => all.filter((one) => one.name === name && one.outcome === 'ok') };
  }

  test('take all references from one chain, also where it branches', async () => {
    const { ok, valid } = await runEcho({
      cart: post('carts'),
      quote: post('{{cart.body.id}}'),
      address: post('address', { after: 'cart', weight: 0.1 }),
      buy: post('{{cart.body.id}}/{{quote.body.id}}', { after: 'address' }),
    });
    const carts = ok('buy').map(({ earlier: { cart, quote, address } }) =>
      [cart, quote?.earlier.cart, address?.earlier.cart].map((one) => one?.request),
    );
    expect(carts.length).toBeGreaterThan(20);
    expect([valid, carts.filter((three) => new Set(three).size > 1)]).toEqual([true, []]);
  });

  test.each([
    ['one value is named in two ways', 'open.body.id', 'pick.open.body.id'],
    ['one chain is always refused', 'open.body.id', 'pick.body.got.0'],
  ])('mix chains if %s', async (_why, from, to) => {
    const requests = { open: post('open'), pick: post('{{open.body.id}}'), move: post(`{{${from}}}/{{${to}}}`) };
    const { ok, valid } = await runEcho(requests, (name, [a, b]) => name === 'move' && a === b && refuse());
    expect([valid, ok('move').length > 10]).toEqual([true, true]);
  });

  const SHOP = {
    adminlogin: post('admin', { once: true }),
    coupon: post('coupons', { after: 'adminlogin', shared: true }),
    login: post('login'),
    apply: post('{{coupon.body.id}}', { after: 'login' }),
    pay: post('pay', { after: 'apply' }),
  };

  test('keep their own cookies, and those of a request that runs once only after it', async () => {
    const { ok, sent, valid } = await runEcho({ ...SHOP, guest: post('{{adminlogin.body.id}}/{{coupon.body.id}}') });
    const cookiesOf = (name: string) => [...new Set(ok(name).map(({ body }) => body?.cookies))];
    expect([valid, sent[0]?.f, ok('adminlogin').length]).toEqual([true, 'adminlogin', 1]);
    expect(['coupon', 'login', 'guest'].map(cookiesOf)).toEqual([['adminlogin-1'], [''], ['']]);
    expect(ok('pay').map(({ body }) => body?.cookies)).toEqual(
      ok('pay').map(({ earlier }) => `login-${earlier.apply?.earlier.login?.body.id}`),
    );
  });

  test('meet at one instant on a shared object that nobody has used', async () => {
    const pays = (await runEcho(SHOP)).ok('pay').map(({ sentMs, earlier: { apply } }) => {
      return { sentMs, coupon: apply?.earlier.coupon?.request, user: apply?.earlier.login?.request };
    });
    const meetings = pays.filter((one) => {
      const [first, second] = pays.filter(({ coupon }) => coupon === one.coupon);
      return one === first && second?.sentMs === one.sentMs && second.user !== one.user;
    });
    expect(meetings.length).toBeGreaterThan(4);
  });

  test.each<readonly [string, ApiRequests, boolean]>([
    ['a reference', { me: post('{{login.body.id}}') }, true],
    ['a reference beside one without cookies', { it: post('it'), me: post('{{it.body.id}}/{{login.body.id}}') }, true],
    ['references to two users', { blogin: post('b'), me: post('{{blogin.body.id}}/{{login.body.id}}') }, false],
    ['a token', { me: post('me', { headers: { authorization: '{{login.body.id}}' } }) }, false],
    ['a token and after', { me: post('me', { headers: { authorization: 'x' }, after: 'login' }) }, true],
    ['a token against CSRF', { me: post('me', { headers: { 'x-csrf-token': '{{login.cookies.sid}}' } }) }, true],
  ])('with %s, cookies are sent: %s', async (_what, more, areSent) => {
    const { ok } = await runEcho({ login: post('login'), ...more });
    expect([...new Set(ok('me').map(({ body }) => body?.cookies !== ''))]).toEqual([areSent]);
  });

  test('lose a cookie when it expires in the time of the run', async () => {
    const { ok } = await runEcho({ login: post('login'), me: post('me', { after: 'login' }) }, undefined, 30);
    const isKept = ok('me').map(({ sentMs, earlier }) => sentMs < Number(earlier.login?.answeredMs) + 30);
    expect(ok('me').map(({ body }) => body?.cookies !== '')).toEqual(isKept);
    expect(new Set(isKept).size).toBe(2);
  });

  test('send nothing else if a request that runs once does not succeed', async () => {
    const { valid, verdicts, sent } = await runEcho(SHOP, refuse);
    expect([valid, [...new Set(sent.map(({ f }) => f))]]).toEqual(['unknown', ['adminlogin']]);
    expect(verdicts.requests).toMatchObject({ because: expect.stringContaining('adminlogin never succeeded') });
  });
});

describe('is never valid', () => {
  const refusing = (error: Error): NonNullable<Rig['serve']> =>
    function serve(name, values, nowMs) {
      if (name === 'refund') throw error;
      return paying(name, values, nowMs);
    };
  const rule = (never: Rule['never']) => ({ requests: ORDER, rules: { it: { never } } });
  test.each<readonly [string, Rig, string]>([
    [
      'if a request is always refused',
      { requests: PAYMENTS, serve: refusing(new DidNotHappen('answered 409')) },
      'The request refund never succeeded',
    ],
    ['if a request always fails', { requests: PAYMENTS, serve: refusing(new Error('answered 500')) }, '"answered 500"'],
    ['if an answer lacks a value', { requests: PAYMENTS }, '{{pay.body.id}} has no value (the answer to pay was {})'],
    ['if a function returns no list', rule((() => undefined) as never), 'it returned nothing, and not the list'],
    [
      'if a function does not await its questions',
      rule(({ ok, sql }) => (ok.order ?? []).filter(() => !sql('select'))),
      'it returned before its calls of sql(), redis() or get() were answered',
    ],
    [
      'if a function throws',
      rule(({ ok, groupBy }) => groupBy(ok.order ?? [], ({ body }) => body.id)),
      '(it.ts:2) could not be evaluated: it threw TypeError: the key for groupBy is undefined',
    ],
    [
      'if the database never answers, also if the function hides that',
      { ...rule(({ sql }) => sql('select').catch(() => [])), reply: () => ({ problem: 'outage', error: 'refused' }) },
      'could not be evaluated at the end, also after waiting 30 s: refused',
    ],
    [
      'if a table is missing',
      { ...rule('select 1 from typo'), reply: () => ({ problem: 'missing', error: 'no typo' }) },
      'no typo. Correct the name in the rule',
    ],
  ])('%s', async (_when, rig, because) => {
    const { valid, verdicts } = await run(rig);
    expect(valid).toBe('unknown');
    expect(JSON.stringify(verdicts).replaceAll('\\"', '"')).toContain(because);
  });

  test('if a query has a mistake, which ends the run', async () => {
    const { errors } = await run({ ...rule('selec'), reply: () => ({ problem: 'mistake', error: 'syntax error' }) });
    expect(errors.map(String)).toEqual([expect.stringContaining('it.ts:1: rule "it": syntax error')]);
  });
});

test.each([
  [404, undefined],
  [405, undefined],
  [404, 'fail'],
] as const)(
  'a request that is always answered %i (listed as %s) is told once, with its path',
  async (status, meaning) => {
    const { verdicts } = await run({
      requests: PAYMENTS,
      serve(name, values, nowMs) {
        if (name === 'refund') throwUnlessOk({ status, text: 'no route' } as never, meaning, 'fail');
        return paying(name, values, nowMs);
      },
    });
    const because = `The request refund never succeeded, so the rules say nothing about it. POST /payments/{{pay.body.id}}/refunds was answered ${status}: no route. Check its method and path.`;
    expect(Object.values(verdicts).filter(({ valid }) => valid !== true)).toMatchObject([
      { valid: 'unknown', because },
    ]);
    expect(verdicts.stats?.evidence?.byF).toHaveProperty('refund');
  },
);

describe('after healing', () => {
  const SHOP: ApiRequests = {
    list: { request: 'GET /orders' },
    order: { request: 'POST /orders/{{key}}/{{size}}', inputs: { size: '1..100' }, twice: 0.3 },
    pay: { request: 'POST /{{order.body.id}}/pay/{{amount}}', inputs: { amount: '1..100' } },
    ship: { request: 'POST /{{order.body.id}}/ship' },
    refund: { request: 'POST /{{pay.body.id}}/refund' },
  };
  const FAULT_MS = 1_200;
  interface Seen {
    readonly name: string;
    readonly ms: number;
    readonly isAfter: boolean;
    readonly size: number;
    readonly amount: number;
    readonly orders: number;
    /** The object of the request: when it was made, and which requests have succeeded on it. */
    readonly object: { readonly madeMs: number; readonly done: Set<string> };
  }
  /** Each request succeeds once on an object, unless `statusOf` returns a status. */
  function shop(statusOf: (seen: Seen) => number | false): NonNullable<Rig['serve']> {
    const objects: Seen['object'][] = [];
    let orders = 0;
    return (name, values, ms) => {
      const made = { madeMs: ms, done: new Set<string>() };
      const object = objects[Number(values['order.body.id'] ?? values['pay.body.id'])] ?? made;
      const [size, amount] = [Number(values.size), Number(values.amount)];
      const status = statusOf({ name, ms, isAfter: ms > FAULT_MS, size, amount, orders, object });
      if (status === 429 || Number(status) >= 500) throw new Error(`answered ${status}`);
      if (status || object.done.has(name)) throw new DidNotHappen(`answered ${status || 409}`);
      object.done.add(name);
      orders += Number(name === 'order');
      return { status: 200, body: { id: objects.push({ madeMs: ms, done: new Set() }) - 1 } };
    };
  }
  type Case = readonly [string, (seen: Seen) => number | false, boolean | 'unknown', string];
  const only = (kind: string, status: number) => (seen: Seen) => seen.isAfter && seen.name === kind && status;

  test.each<Case>([
    ['a correct shop', () => false, true, ''],
    ['old objects are lost', ({ isAfter, object }) => isAfter && object.madeMs <= FAULT_MS && 404, true, ''],
    ['errors for 10 s', ({ isAfter, ms }) => isAfter && ms < 12_000 && 500, true, ''],
    ['sold out before the fault', ({ name, orders }) => name === 'order' && orders >= 12 && 409, true, ''],
    ['sold out after the fault', ({ name, ms }) => name === 'order' && ms > 1_600 && 409, true, ''],
    ['sold out size by size', ({ name, size, ms }) => name === 'order' && size < ms / 6 && 409, true, ''],
    ['a rare success', ({ name, size, orders }) => name === 'order' && size > 3 && orders > 2 && 422, true, ''],
    ['half of all orders are unsuitable', ({ name, amount }) => name === 'pay' && amount > 50 && 422, true, ''],
    ['a step that it does not name', ({ name, object }) => name === 'ship' && !object.done.has('pay') && 409, true, ''],
    [
      'a worker that is slow after the fault',
      ({ name, isAfter, ms, object }) => name === 'ship' && isAfter && ms < object.madeMs + 5_000 && 409,
      true,
      '',
    ],
    ['a rate limit that lets some pass', ({ isAfter, ms }) => isAfter && ms % 1_000 > 250 && 429, true, ''],
    ['a rate limit for an hour', ({ isAfter }) => isAfter && 429, 'unknown', 'raise --recovery'],
    ['everything is refused', ({ isAfter }) => isAfter && 401, 'unknown', 'had succeeded before'],
    ['everything is refused before the fault', ({ ms }) => ms > 600 && 409, 'unknown', 'had succeeded before'],
    ['everything is refused later', ({ ms }) => ms > 1_500 && 409, 'unknown', 'had succeeded before'],
    ['sold out in the recovery', ({ name, ms }) => name === 'order' && ms > 2_005 && 409, true, ''],
    ['everything fails', ({ isAfter }) => isAfter && 503, false, 'did not recover'],
    ...Object.keys(SHOP).flatMap((name): Case[] => [
      [`${name} fails`, only(name, 500), false, `did not recover for ${name}:`],
      [`${name} is refused`, only(name, 409), 'unknown', `(${name})`],
    ]),
    [
      'refusals hide the errors of a rare request',
      ({ name, isAfter, ms, amount }) => name === 'pay' && ms > 300 && (isAfter && amount > 30 ? 500 : 422),
      'unknown',
      'pay had succeeded before',
    ],
    [
      'sold out, and the next step fails',
      (seen) => (seen.name === 'order' && seen.orders >= 12 ? 409 : only('ship', 500)(seen)),
      false,
      'did not recover for ship:',
    ],
  ])('%s', async (_what, statusOf, valid, because) => {
    const recoverySeconds = valid === true ? 30 : 6;
    const { verdicts } = await run({ requests: SHOP, serve: shop(statusOf), faultsMs: [FAULT_MS], recoverySeconds });
    expect(verdicts.liveness).toMatchObject({ valid, ...(because && { because: expect.stringContaining(because) }) });
  });
});

describe('a shop with one request', () => {
  /** `sells` gets the time, the number of sales since the healing, and the node. */
  const shop = (sells: (ms: number, sales: number, node: number) => boolean, rig: Partial<Rig> = {}) => {
    let sales = 0;
    const serve: Rig['serve'] = (_name, _values, ms, node) => {
      if (!sells(ms, sales, node)) throw new DidNotHappen('answered 409');
      sales += Number(ms > 2_000);
      return { status: 201, body: {} };
    };
    return run({ requests: ORDER, serve, faultsMs: [1_200], ...rig });
  };
  const last = from(() => ({ f: 'order', value: { request: 9_999, inputs: { unique: 1 } } }));
  const attempts = (times: number) => clients(eachThread(limit(times, last)));
  const untilFault = (ms: number) => ms < 1_200;
  const underLoad = (ms: number) => ms <= 2_000;

  test.each<readonly [string, Parameters<typeof shop>[0], Partial<Rig>]>([
    ['without faults', (ms) => ms < 100, { faultsMs: [] }],
    ['before the first fault', (ms) => ms < 100, {}],
    ['in the recovery', (_ms, sales) => sales < 3, {}],
  ])('may sell out %s, and the clients do not wait for ever', async (_when, sells, rig) => {
    const { valid, history } = await shop(sells, rig);
    expect(valid).toBe(true);
    expect(history.at(-1)?.time).toBeLessThan(secondsToNs(12));
  });

  test.each<readonly [string, Parameters<typeof shop>[0], Partial<Rig>]>([
    [
      'an unrelated request too',
      (ms) => ms < 300,
      { faultsMs: [], requests: { ...ORDER, list: { request: 'GET /orders' } } },
    ],
    ['from a fault on', untilFault, {}],
    ['after the load, with time for one attempt', underLoad, { recoverySeconds: 0.1 }],
    ['at one replica', (ms, _sales, node) => untilFault(ms) || node === 0, {}],
    [
      'at one replica, while the other sells its stock',
      (ms, sales, node) => untilFault(ms) || (node === 0 && sales < 5),
      {},
    ],
  ])('is unknown if it refuses %s', async (_when, sells, rig) => {
    expect((await shop(sells, rig)).valid).toBe('unknown');
  });

  test.each<readonly [string, Parameters<typeof shop>[0], boolean | 'unknown']>([
    ['some are refused', (_ms, sales) => sales < 3, true],
    ['all are refused', (ms) => ms < 1_970, true],
    ['all are refused since a fault', untilFault, 'unknown'],
  ])('in a run of 0.2.0, each client stops at its first answer: %s', async (_what, sells, valid) => {
    expect((await shop(sells, { ending: attempts(1) })).valid).toBe(valid);
  });

  test.each([
    [3, true],
    [30, 'unknown'],
  ])('a reproduction with %i attempts of each client, which one replica refuses, is %s', async (times, valid) => {
    const rig: Partial<Rig> = { ending: attempts(times), reproduction: { messages: [] } };
    expect((await shop((ms, _sales, node) => underLoad(ms) || node === 0, rig)).valid).toBe(valid);
  });
});

describe('rules', () => {
  /** A rule whose query finds as many rows as `countAt` says. */
  const counting = (rule: Omit<Rule, 'never'>, countAt: (ms: number) => number) => ({
    requests: ORDER,
    rules: { it: { never: 'select id', ...rule } },
    reply: (ms: number) => ({ value: countAt(ms) === 0 ? [] : [{ id: 100_007, 'rows in total': countAt(ms) }] }),
  });
  const END = { when: 'in the end' } as const;

  test.each<readonly [string, Rig, boolean | 'unknown', string]>([
    ['always: broken for a moment', counting({}, (ms) => Number(ms > 900 && ms < 1_500)), false, 'is broken: at 1.0'],
    ['always: broken at the end', counting({}, (ms) => Number(ms > 2_000)), false, 'it found 1 row'],
    ['always: watched', counting({ within: 20 }, (ms) => Number(ms > 21_000)), false, 'is broken: at 21.'],
    ['in the end: late', counting(END, (ms) => Number(ms < 31_000)), true, ''],
    ['in the end: never', counting(END, () => 2), false, 'after waiting 30 s, it still found 2 rows'],
    ['in the end: with more time', counting({ ...END, within: 90 }, (ms) => Number(ms < 80_000)), true, ''],
    ['in the end: a backlog', counting(END, (ms) => Math.max(0, 100 - Math.floor(ms / 1_000))), true, ''],
    ['in the end: a long backlog', counting(END, (ms) => 900 - Math.floor(ms / 1_000)), 'unknown', 'has a backlog'],
  ])('%s', async (_what, rig, valid, because) => {
    const { rule } = await run(rig);
    expect(rule).toMatchObject({ valid, ...(valid !== true && { because: expect.stringContaining(because) }) });
  });

  test.each([
    ['one page', '/done', 'select id from {{order}}', false],
    ['another page', '/', 'select id from {{order}}', 'unknown'],
    ['no redirect', undefined, 'select id from {{order}}', 'unknown'],
    ['another page, which the rule cannot see', '/', 'select id', false],
  ])('are broken if late requests lead to %s', async (_what, late, never, valid) => {
    const serve: Rig['serve'] = (_name, _values, nowMs) => {
      const page = nowMs < 1_500 ? '/done' : late;
      return { status: 200, body: '', ...(page && { page }) };
    };
    const { rule } = await run({ ...counting({}, (ms) => Number(ms > 900)), rules: { it: { never } }, serve });
    expect(rule?.valid).toBe(valid);
  });

  test('after a fault, background work is watched for the time of recovery', async () => {
    const doubled = counting({}, (ms) => Number(ms > 25_000));
    const rig = { ...doubled, rules: { ...doubled.rules, done: { never: () => [], ...END } } };
    expect((await run({ ...rig, hasFault: true })).valid).toBe(false);
    expect((await run(rig)).valid).toBe(true);
  });

  test('a request that began during a check is not taken for one that nobody sent', async () => {
    const stored: Json[] = [];
    const { rule } = await run({
      requests: ORDER,
      serve: (_name, { unique = null }) => ({ status: 200, body: stored.push(unique) }),
      reply: () => ({ value: [...stored] }),
      rules: {
        it: {
          never: async ({ sent, redis }) =>
            (await redis<Json[]>('lrange')).filter((id) => !sent.order?.some(({ inputs }) => inputs.unique === id)),
        },
      },
    });
    expect(rule).toMatchObject({ valid: true, evidence: { checks: 5 } });
  });

  test.each<readonly [Rule['never'], readonly string[]]>([
    ["select 1 from {{pay}} where body->>'status' = 'broken'", ['status, which no answer to pay has']],
    ["select p.body -> 'id' ->> 'x' from {{pay.sent}} as p, {{refund}} r", ['id.x, which no answer to pay has']],
    ["select p.body->>'id', mails.body->>'to' from {{pay}} p, mails", []],
    ["select body->>'to' from mails", []],
    [({ ok }) => (ok.pay ?? []).filter(({ body }) => body.id === body.status), ['status, which no answer to pay has']],
  ])('%s reads the missing fields %j', async (never, fields) => {
    const { rule } = await run({ requests: PAYMENTS, serve: paying, rules: { it: { never } } });
    expect([rule?.valid, rule?.evidence?.unseen ?? []]).toEqual([
      true,
      fields.map((one) => `rule "it" on the field ${one}`),
    ]);
  });

  test.each<readonly [string, Rule['never'], (ms: number) => Json, readonly string[]]>([
    [
      'a path that is never found',
      ({ get }) => get('/order/17').then(() => []),
      () => ({ status: 404, body: '' }),
      ['GET /order/*, which was always answered 404'],
    ],
    [
      'a path that was found at one check',
      ({ get }) => get('/order/17').then(() => []),
      (ms) => ({ status: ms < 100 ? 200 : 404, body: '' }),
      [],
    ],
    [
      'a column that does not exist',
      async ({ sql }) => (await sql('select *')).filter(({ id, totl }) => id === totl),
      () => [{ id: 1, total: 2 }],
      ['the column totl, which its query does not return'],
    ],
    [
      'a field that only some rows have',
      async ({ sql }) => (await sql<{ extra: { gift?: number } }>('select *')).filter(({ extra }) => extra.gift),
      () => [{ extra: {} }, { extra: { gift: 0 } }],
      [],
    ],
    [
      'a field of answers without a body',
      ({ ok }) => (ok.order ?? []).filter(({ body }) => body.error),
      () => [],
      ['the field error, which no answer to order has'],
    ],
  ])('a function that reads %s', async (_what, never, valueAt, clauses) => {
    const { rule } = await run({
      requests: ORDER,
      rules: { it: { never } },
      serve: () => ({ status: 204, body: '' }),
      reply: (ms) => ({ value: valueAt(ms) }),
    });
    expect([rule?.valid, rule?.evidence?.unseen ?? []]).toEqual([true, clauses.map((one) => `rule "it" on ${one}`)]);
  });

  test('the witness of a row without a key has the latest requests, and those that use them', async () => {
    let ids = 0;
    const { rule, sent } = await run({
      requests: {
        reserve: { request: 'POST /{{sku}}', inputs: { sku: ['a', 'b'] } },
        cancel: { request: 'POST /{{reserve.body.id}}/cancel' },
      },
      serve: () => ({ status: 200, body: { id: ++ids } }),
      rules: { it: { never: 'select sku, free' } },
      reply: (ms) => ({ value: ms < 1_000 ? [] : [{ sku: 'a', free: 5_000, 'rows in total': 1 }] }),
    });
    if (rule?.valid !== false) throw new Error('the rule is broken');
    const { requests, timeNs } = rule.witness as { requests: number[]; timeNs: number };
    const before = sent.filter(({ time }) => time < timeNs);
    const ofA = before.filter(({ inputs }) => inputs.sku === 'a').map(({ request }) => request);
    const cancels = before.filter(({ uses }) => ofA.includes(Number(uses?.reserve)));
    const expected = [...cancels.slice(-5), ...before.slice(-5)].flatMap(({ request, uses = {} }) => [
      request,
      ...Object.values(uses),
    ]);
    expect([cancels.length > 5, timeNs > secondsToNs(1)]).toEqual([true, true]);
    expect(requests).toEqual(expect.arrayContaining(expected));
    expect(requests.length).toBeLessThan(before.length / 2);
  });

  test('the witness has the requests with a value of the row, and those that they used', async () => {
    let refunds = 0;
    const { rule } = await run({
      requests: PAYMENTS,
      serve: (name, values, ms) =>
        name === 'pay' ? paying(name, values, ms) : { status: 201, body: { id: ++refunds } },
      rules: { it: { never: 'select refund_id, count' } },
      reply: () => ({ value: refunds < 3 ? [] : [{ refund_id: 3, count: 2, 'rows in total': 1 }] }),
    });
    const finding = rule?.valid === false ? rule.finding : undefined;
    expect(finding?.facts).toEqual({ rule: 'it', rows: [{ refund_id: 3, count: 2 }], count: 1 });
    expect(finding?.operations.map(({ text }) => text)).toEqual([
      expect.stringMatching(/^pay #\d+ \(key "key-\d+"\) -> 200 \{"id":"id-of-key-\d+"\}$/),
      expect.stringMatching(/^refund #\d+ for pay #\d+ -> 201 \{"id":3\}$/),
    ]);
  });
});

test('what clients were told reaches PostgreSQL only as a parameter', () => {
  const key = `'); drop table payments; -- \0 \\u0000`;
  const sent = { name: 'pay', request: 1, operation: 0, inputs: { key }, earlier: {}, sentMs: 0 };
  const requests = [
    { ...sent, outcome: 'ok' },
    { ...sent, outcome: 'unknown' },
  ] as const;
  const sql = "select '{{1}}' from {{pay}}, {{pay.sent}}; -- the end";
  const { query, values } = ruleQuery(sql, shapesOf({ pay: PAY }), requests);
  expect(query).toContain(`from (select '{{1}}' from "{{pay}}", "{{pay.sent}}" -- the end\n) as rule`);
  expect(query).not.toContain('drop');
  const stored = key.replace('\0', '\ufffd');
  expect(values.map((text) => JSON.parse(text).map((row: { key: string }) => row.key))).toEqual([
    [stored],
    [stored, stored],
  ]);
});
