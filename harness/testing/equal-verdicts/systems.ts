/** The rows of the table of equal verdicts: small systems with their verdicts. To add one, add an entry to `SYSTEMS`. */
import type { Json } from '../../core/json.ts';

export interface System {
  readonly name: string;
  /** The checker that refuses it. Undefined: the system is correct. */
  readonly fails?: string;
  /** Set if something of it cannot be checked. */
  readonly isUnknown?: true;
  /** The fields of its definition that are data. */
  readonly data: { readonly [field: string]: Json };
  /** The other fields, in JavaScript. They can use `DidNotHappen`, `workloads` and `sqlClient(pg)`. */
  readonly code?: string;
  /** Set if only the target file knows the checkers. */
  readonly hasOwnCheckers?: true;
  /** Set for a protocol whose nodes have steps. */
  readonly hasMessages?: true;
  /** The options of its PostgreSQL server, if it has one. */
  readonly postgres?: { readonly [option: string]: string };
  readonly seconds: number;
  /** Flags of `harness test` that its verdict needs. Only the ways that make one plain test fit it. */
  readonly flags?: readonly string[];
}

/** The files that all systems share. */
export const FILES = {
  'registers.mjs': `import { createServer } from 'node:http';
const { FLAW, HOST, PORT } = process.env;
const values = new Map();
let count = 0;
createServer(async (request, response) => {
  const body = (await request.toArray().catch(() => undefined))?.join('');
  if (body === undefined) return;
  if (++count === 30 && FLAW === 'dies') throw new Error('out of order');
  if (request.method === 'PUT' && (FLAW !== 'forgets' || count % 3 > 0)) values.set(request.url, body);
  if (request.method === 'PUT' && FLAW === 'refuses' && count % 2 === 0) response.statusCode = 409;
  if (!values.has(request.url) && request.method === 'GET') response.statusCode = 404;
  response.end(request.method === 'GET' ? values.get(request.url) : '');
}).listen(Number(PORT), HOST);
`,
  'wrapper.mjs': `import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
const { FLAW, HOST, PORT } = process.env;
const values = [];
let count = 0;
createServer(async (request, response) => {
  const { workload, f, value } = await json(request).catch(() => ({}));
  if (f === undefined) return;
  if (workload !== 'queue') response.statusCode = 404;
  if (f === 'dequeue') return response.end(JSON.stringify({ value: (++count % 5 > 0 ? values.shift() : values[0]) ?? null }));
  values.push(value.value);
  if (value.value % 7 === 0) response.statusCode = FLAW === 'refuses' ? 503 : 500;
  response.end('{}');
}).listen(Number(PORT), HOST);
`,
  'client.mjs': `import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
const { FLAW, HOST, PORT, ADDRESS } = process.env;
let count = 0;
createServer(async (request, response) => {
  const { f, value, timeoutMs } = await json(request);
  if (++count === 30 && FLAW === 'dies') throw new Error('out of order');
  const write = f === 'write' && { method: 'PUT', body: JSON.stringify(value.value) };
  await fetch('http://' + ADDRESS + '/' + value.key, { ...write, signal: AbortSignal.timeout(timeoutMs) })
    .then((answer) => answer.text())
    .then((text) => response.end(write ? '{}' : '{"value":' + (text || null) + '}'), () => response.writeHead(500).end());
}).listen(Number(PORT), HOST);
`,
  'api.mjs': `import { createServer } from 'node:http';
import pg from 'pg';
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL, keepAlive: true }).on('error', () => {});
const INSERT = "insert into users select $1::text, 'admin' where not exists (select from users where name = $1)";
createServer(async ({ headers }, response) => {
  await db.query(INSERT, [headers['idempotency-key']]).catch(() => { response.statusCode = 500; });
  response.setHeader('content-type', 'application/json').end('{"role":"admin"}');
}).listen(Number(process.env.PORT));
`,
  'signup.mjs': `import { createServer } from 'node:http';
import pg from 'pg';
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, keepAlive: true }).on('error', () => {});
createServer(async ({ headers }, response) => {
  const [db, name] = [await pool.connect(), [headers['idempotency-key']]];
  await db.query(process.env.LOCKS === 'true' ? 'begin; select pg_advisory_xact_lock(1)' : 'begin');
  const { rowCount } = await db.query('select from users where name = $1', name);
  if (rowCount === 0) await db.query("insert into users values ($1, 'admin')", name);
  await db.query('commit').finally(() => db.release());
  response.end();
}).listen(Number(process.env.PORT));
`,
  'migrating.mjs': `import pg from 'pg';
const db = new pg.Client({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
await db.connect();
if (process.env.LOCKS === 'true') await db.query('select pg_advisory_lock(1)');
if ((await db.query("select to_regclass('orders') as found")).rows[0].found === null) {
  await db.query('select pg_sleep(0.5)');
  await db.query('create table orders ()');
}
await db.end();
await import('./api.mjs');
`,
  'coupons.mjs': `import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import pg from 'pg';
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, keepAlive: true }).on('error', () => {});
const add = (db, name, role) => db.query('insert into users values ($1, $2)', [name, role]);
const has = async (db, name, role) => (await db.query('select from users where name = $1 and role = $2', [name, role])).rowCount > 0;
async function serve(db, [, action, code], session) {
  if (action === 'login') {
    const id = randomUUID();
    await add(db, id, code);
    return [303, { 'set-cookie': ['theme=dark', 'sid=' + id + '; Path=/; HttpOnly'], location: '/home' }];
  }
  if (action === 'home') return [session ? 200 : 401];
  if (!(await has(db, session, action === 'coupons' ? 'seller' : 'buyer'))) return [401];
  if (action === 'coupons') return add(db, code, 'coupon').then(() => [201]);
  // A buyer's own requests never race, so only two buyers can use a coupon twice.
  await db.query('select pg_advisory_xact_lock(hashtext($1))', [process.env.LOCKS === 'true' ? code : session]);
  if (await has(db, code, 'used')) return [409];
  if (action === 'pay') await add(db, code, 'used');
  return [200];
}
createServer(async ({ url, headers }, response) => {
  const db = await pool.connect();
  await db.query('begin');
  const [status, more] = await serve(db, url.split('/'), /sid=([^;]*)/.exec(headers.cookie)?.[1]);
  await db.query('commit').finally(() => db.release());
  response.writeHead(status, more).end();
}).listen(Number(process.env.PORT));
`,
  'charging.mjs': `import { createServer } from 'node:http';
const { HAS_KEY, PORT } = process.env;
createServer(async ({ url }, response) => {
  const headers = HAS_KEY === 'true' ? { 'idempotency-key': url } : {};
  const charge = () => fetch('https://pay.test/charges', { method: 'POST', headers, body: JSON.stringify({ url, role: 'admin' }) });
  await charge().then(charge).catch(() => { response.statusCode = 500; });
  response.end();
}).listen(Number(PORT));
`,
  'replicas.mjs': `import { existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
const { HABIT, NODE, SELF, FIRST, PEERS } = process.env;
const [values, isBehind] = [new Map(), HABIT === 'stays-behind' && existsSync('started')];
writeFileSync('started', '');
let [leads, term, polls] = [NODE === 'n1', 1, 0];
const ask = (address, path) => fetch('http://' + address + path, { signal: AbortSignal.timeout(4_000) }).then(async (got) => [got.status, await got.text()]);
const copyTo = (peer) => ask(peer, '/copy').then(([status]) => status === 204 || Promise.reject());
async function serve(url) {
  const [, verb, key, value] = url.split('/');
  if (verb === 'status' && NODE === 'n2' && HABIT.endsWith('term') && ++polls === 6) leads = Boolean(await ask(FIRST, '/resign'));
  if (verb === 'resign') leads = false;
  if (verb === 'status' || verb === 'resign') return [200, JSON.stringify({ leads, term })];
  if (verb === 'copy') return [isBehind ? 500 : 204];
  // As in etcd, the new leader shows its term only with its first write, which takes a while.
  if (verb === 'write' && leads && NODE === 'n2' && HABIT === 'late-term') {
    if (polls < 11) return [500];
    term = 2;
  }
  if (SELF !== FIRST) return ask(FIRST, url);
  if (verb === 'read') return values.has(key) ? [200, values.get(key)] : [404];
  const copies = PEERS.split(',').map(copyTo);
  if (HABIT === 'fences') copies[0].catch(({ name }) => name === 'TimeoutError' && process.exit(3));
  await (HABIT === 'fences' ? Promise.all(copies) : Promise.any(copies));
  values.set(key, value);
  return [204];
}
createServer(async ({ url }, response) => {
  const [status, body] = await serve(url).catch(() => [500]);
  response.writeHead(status, { 'content-type': 'application/json' }).end(body);
}).listen(...SELF.split(':').reverse());
`,
  'schema.sql': 'create table users (name text not null, role text not null);\n',
};

/** A text of the API's answers. One way gives the secret this value. */
export const COMMON_WORD = 'admin';

const server = (flaw: string) => ({
  nodes: 1,
  ports: 8080,
  local: { command: 'node {{folder}}/registers.mjs' },
  environment: { FLAW: flaw, HOST: '{{host}}', PORT: '{{port}}' },
});

const registers = (flaw: string) => ({
  seconds: 1,
  data: {
    ...server(flaw),
    operations: {
      read: { request: 'GET /{{key}}', absent: 404 },
      write: { request: 'PUT /{{key}}', body: '{{value}}' },
    },
  },
});

const behindClientProgram = (flaw: string, ofClient = 'none') => ({
  seconds: 1,
  flags: ['--env', 'local'],
  data: {
    ...server(flaw),
    workloads: ['rw-register'],
    wrapper: {
      command: 'node {{folder}}/client.mjs',
      environment: { FLAW: ofClient, HOST: '{{listen.host}}', PORT: '{{listen.port}}', ADDRESS: '{{address}}' },
      request: 'POST /invoke',
    },
  },
});

/** A queue that delivers some values twice, and answers some enqueues with an error after it has stored them. */
const wrapped = (flaw: string, redelivers: boolean) => ({
  seconds: 1,
  data: {
    ...server(flaw),
    local: { command: 'node {{folder}}/wrapper.mjs' },
    workloads: [{ use: 'queue', redelivers }],
    wrapper: { request: 'POST /invoke', fail: 503 },
  },
});

/** A system whose data is in its clients. `answer` is the body of a function of `f`, `value`, `state` and `seconds`. */
const inMemory = (workload: string, answer: string, data: System['data'] = {}) => ({
  seconds: 3,
  data: { nodes: [1, 1], ...data },
  code: `workloads: [${workload}],
  start() { state = { all: [], lists: new Map() }; },
  open: ({ runtime: { clock, timers } }) => ({
    async invoke({ f, value }) {
      await new Promise((done) => timers.after(1, done));
      const seconds = (clock.wall() - (state.startMs ??= clock.wall())) / 1000;
      ${answer}
    },
  }),`,
});

/** A protocol of one node with registers on its disk. It states that the number of its writes never falls. */
const MESSAGE_CLIENT = `open: ({ runtime: { network, timers, random }, node }) => ({
    invoke: (operation) => new Promise((resolve, reject) => {
      const sent = random.int(2 ** 40);
      timers.after(300, () => reject(new Error('no answer')));
      network.receive((_from, bytes) => {
        const { id, ...answer } = JSON.parse(Buffer.from(bytes));
        if (id === sent) resolve(answer);
      });
      network.send(node, Buffer.from(JSON.stringify({ id: sent, ...operation })));
    }),
  }),`;

const notebook = (answer: string, count: string, workload = "'rw-register'") => ({
  seconds: 3,
  hasMessages: true as const,
  data: { nodes: [1, 1] },
  code: `workloads: [${workload}],
  start({ network, disk, invariant }) {
    const saved = JSON.parse(Buffer.from(disk.read('state') ?? '{"values":{},"writes":0}'));
    network.receive((client, bytes) => {
      const { id, f, value } = JSON.parse(Buffer.from(bytes));
      if (f === 'write') saved.values[value.key] = value.value;
      const [writes, held] = [(saved.writes += Number(f === 'write')), saved.values[value.key] ?? null];
      invariant?.({ name: 'writes', kind: 'never-falls', value: ${count}, isVolatile: true });
      disk.write('state', Buffer.from(JSON.stringify(saved)));
      disk.sync('state', () => network.send(client, Buffer.from(JSON.stringify({ id, ...value, value: ${answer} }))));
    });
  },
  ${MESSAGE_CLIENT}`,
});

/** The registers of Attiya, Bar-Noy and Dolev, in memory. `answers` says whether a node answers this peer. */
const majorities = (answers: string, client = MESSAGE_CLIENT) => ({
  seconds: 2,
  flags: ['--nemesis', 'adversary:pause', '--rate', '30', '--recovery', '4'],
  data: { nodes: [3, 3], contacts: ['n1', 'n2'], promises: { majorityServes: true } },
  code: `workloads: ['rw-register'],
  start({ network, self, peers }) {
    const [held, waiting] = [{}, []];
    const send = (to, message) => network.send(to, Buffer.from(JSON.stringify(message)));
    const keep = (key, copy = { version: 0, value: null }) => (held[key] = held[key]?.version > copy.version ? held[key] : copy);
    const exchange = (key, then) => {
      const asks = waiting.push(then);
      for (const peer of peers) send(peer, { asks, key, copy: keep(key) });
    };
    network.receive((from, bytes) => {
      const { id, f, value, asks, answers, key = value.key, copy } = JSON.parse(Buffer.from(bytes));
      keep(key, copy);
      if (asks && ${answers}) send(from, { answers: asks, key, copy: held[key] });
      if (answers) waiting.splice(answers - 1, 1, undefined)[0]?.();
      if (f) exchange(key, () => {
        const version = Math.floor(held[key].version) + 1 + self.slice(1) / 10;
        const latest = f === 'write' ? keep(key, { version, value: value.value }) : held[key];
        exchange(key, () => send(from, { id, key, value: latest.value }));
      });
    });
  },
  ${client}`,
});

/** It crashes at each answer or timeout of this kind of operation, except for the first write to a key. */
const crashingClient = (f: string): string => `open(context) {
    const client = ({ ${MESSAGE_CLIENT} }).open(context);
    return { invoke: (operation) => client.invoke(operation).finally(() => operation.f === '${f}' && operation.value.value % 100 !== 1 && operation.no.field) };
  },`;

/** With `loses`, a key that nobody has written since the end of the load is empty. Reads fail in the second after that end. */
const coldAtEnd = (loses: boolean) => {
  const system = majorities(
    'true',
    `open(context) {
    const [client, { clock, timers }] = [({ ${MESSAGE_CLIENT} }).open(context), context.runtime];
    const lateMs = () => clock.wall() - state.startMs - 2000;
    return { async invoke(operation) {
      state.startMs ??= clock.wall();
      const [ms, { f, value }] = [lateMs(), operation];
      if (ms >= 0 && f === 'write') state.rewritten.add(value.key);
      if (ms >= 0 && ms < 1000 && f === 'read') await new Promise((_, reject) => timers.after(1, () => reject(new DidNotHappen('loading'))));
      const answer = await client.invoke(operation);
      return ${loses} && ms >= 0 && !state.rewritten.has(value.key) ? { ...answer, value: null } : answer;
    } };
  },`,
  );
  return {
    ...system,
    code: system.code.replace('const [held, waiting]', 'state = { rewritten: new Set() };\n    $&'),
    flags: [...system.flags, '--key-count', '1', '--ops-per-key', '100000', '--read-back', 'off'],
  };
};

const withChecker = (name: string, result: string, count = 'writes') => ({
  hasOwnCheckers: true as const,
  ...notebook(
    'held',
    count,
    `{ ...workloads.registers({ cas: false }), checkers: () => [{ name: '${name}', summary: 'Our rule.', check: async () => (${result}) }] }`,
  ),
});

const inLockstep = (flaw: string, data: System['data'] = {}) => ({
  seconds: 3,
  hasMessages: true as const,
  data: {
    nodes: [1, 1],
    workloads: ['rw-register'],
    lockstep: { command: ['python3', `${import.meta.dirname}/../lockstep-node.py`] },
    environment: { FLAW: flaw },
    ...data,
  },
});

const setWithOutage = (isKept: string) =>
  inMemory(
    'workloads.set({ reads: 0.2 })',
    `const isOut = seconds > 0.5 && seconds < 2.5;
      if (f === 'read') return { elements: isOut ? [] : [...state.all] };
      if (isOut) throw new DidNotHappen('no leader');
      if (${isKept}) state.all.push(value.element);
      return value;`,
  );

/** Registers whose keys are soon replaced. `habit` runs before each operation, from the second second on. */
const agingKeys = (habit: string) => ({
  flags: ['--rate', '60', '--key-count', '2', '--ops-per-key', '10', '--recovery', '4'],
  ...inMemory(
    'workloads.registers({ cas: false, removals: false })',
    `if (seconds > 1) { ${habit} }
      if (f === 'write') state.lists.set(value.key, value.value);
      return { ...value, value: state.lists.get(value.key) ?? null };`,
  ),
});

const keyLockedUntil = (seconds: number, key = 12) =>
  agingKeys(`if (f === 'write' && value.key === ${key} && seconds < ${seconds}) throw new Error('lock wait timeout');`);

/** The harness gives up a client after twice `--op-timeout`, which is 10 s. The recovery has 30 s. */
function slowKey(seconds: number) {
  const system = agingKeys(`if (value.key === 0) await new Promise((done) => timers.after(${1_000 * seconds}, done));`);
  return { ...system, flags: system.flags.with(-1, '30') };
}

/** It promises to survive these faults, and is tested with `all`. */
function forgetsAtRestart(faults: readonly string[]) {
  const { code, data } = notebook('held', 'writes');
  return {
    seconds: 10,
    flags: ['--nemesis', 'all', '--nemesis-interval', '0.3', '--rate', '30'],
    data: { ...data, variants: [{ workloads: ['rw-register'], settings: {}, faults: [...faults] }] },
    code: code.replace("disk.read('state') ?? ", ''),
  };
}

const keysWithTombstones = (exists: string) =>
  inMemory(
    "'exists'",
    `if (f === 'write') state.lists.set(value.key, value.value);
      const held = state.lists.get(value.key);
      return f === 'exists' ? { ...value, exists: ${exists} } : { ...value, value: held ?? null };`,
  );

/** The holds of each lock are a list of its owner. `release` changes this list. */
const reentrantLocks = (release: string) =>
  inMemory(
    "'reentrant-lock'",
    `const holds = state.lists.get(value.key) ?? [];
      state.lists.set(value.key, holds);
      const isOwn = holds[0] === value.owner;
      if (f === 'acquire') {
        if (holds.length === 0) holds.token = (holds.token ?? 0) + 1;
        else if (!isOwn) return { ...value, token: null };
        holds.push(value.owner);
        return { ...value, token: holds.token };
      }
      if (isOwn) ${release};
      return { ...value, released: isOwn };`,
  );

/** A correct lock service that loses every third renewal. `beliefMs` is what the holder then says. */
const leasesWithLostRenewals = (beliefMs: string) =>
  inMemory(
    "'exclusive-lock'",
    `const [now, { resource, owner, ttlMs }] = [1000 * seconds, value];
      const lock = state.lists.get(resource);
      const holder = lock?.until > now ? lock.owner : undefined;
      const isNew = f === 'tryAcquire' || f === 'acquire';
      if (holder !== (isNew ? undefined : owner)) throw new DidNotHappen(isNew ? 'held' : 'over');
      if (f === 'renew' && resource.startsWith('lock') && state.all.push(f) % 3 === 1) {
        await new Promise((done) => timers.after(ttlMs, done));
        throw Object.assign(new DidNotHappen('lost'), { beliefMs: ${beliefMs} });
      }
      if (f === 'release') state.lists.delete(resource);
      if (ttlMs === undefined) return { ...value, token: 1 };
      state.lists.set(resource, { owner, until: now + ttlMs });
      return { ...value, token: 1, beliefMs: 0.9 * ttlMs, ...(isNew && { waitedMs: 0 }) };`,
  );

/** In the first second, transactions that only read see the empty database. */
const listsWithOldSnapshot = (isolation: string) =>
  inMemory(
    'workloads.listAppend()',
    `const lists = seconds < 1 && value.every(([step]) => step === 'r') ? new Map() : state.lists;
      return value.map(([step, key, element]) => {
        if (step === 'append') lists.set(key, [...(lists.get(key) ?? []), element]);
        return [step, key, step === 'append' ? element : (lists.get(key) ?? [])];
      });`,
    { isolation },
  );

const queueThatRepeats = (redelivers: boolean) =>
  inMemory(
    `workloads.queue({ redelivers: ${redelivers} })`,
    `if (f === 'dequeue') return { value: state.all.shift() ?? null };
      state.all.push(...(value.value === 5 ? [5, 5] : [value.value]));
      return value;`,
  );

const api = (never: string, twice = false) => ({
  seconds: twice ? 1 : 0.3,
  postgres: {},
  hasOwnCheckers: true as const,
  data: {
    services: { api: { command: 'node api.mjs', replicas: twice ? 2 : 1, port: 8080 } },
    environment: { DATABASE_URL: '{{db.url}}', PORT: '{{port}}', PASSWORD: '{{secret.PASSWORD}}' },
    requests: { signup: { request: 'POST /users', headers: { 'idempotency-key': '{{key}}' }, twice } },
    rules: { rule: { never } },
  },
});

/** It looks for the name before it inserts it, with or without a lock. */
function withoutRules(locks: boolean) {
  const { data, ...system } = api('', true);
  const services = { api: { command: 'node signup.mjs', replicas: 2, port: 8080, environment: { LOCKS: locks } } };
  return { ...system, data: { services, environment: data.environment, requests: data.requests } };
}

/** Each of two replicas creates a table at its start, unless it finds one. */
function migrating(locks: boolean) {
  const { data, ...system } = api("select body->>'role' from {{signup}} except select role from users");
  const services = { api: { command: 'node migrating.mjs', replicas: 2, port: 8080, environment: { LOCKS: locks } } };
  return { ...system, data: { ...data, services } };
}

/** Buyers with cookies meet on the coupons of a seller, with or without a lock on the coupon. */
function coupons(locks: boolean) {
  const { data, ...system } = api("select name from users where role = 'used' group by 1 having count(*) > 1", true);
  const services = { api: { command: 'node coupons.mjs', replicas: 2, port: 8080, environment: { LOCKS: locks } } };
  const requests = {
    seller: { request: 'POST /login/seller', once: true },
    coupon: { request: 'POST /coupons/C{{unique}}', after: 'seller', shared: true },
    buyer: { request: 'POST /login/buyer' },
    apply: { request: 'POST /apply/C{{coupon.unique}}', after: 'buyer', fail: 409 },
    pay: { request: 'POST /pay/C{{coupon.unique}}', after: 'apply', fail: 409 },
  };
  return { ...system, data: { ...data, services, requests } };
}

/** It sends each charge twice, with or without an idempotency key. */
function charging(hasKey: boolean) {
  const { data, ...system } = api(
    "select body->>'url' from {{charge}} where body->>'role' = 'admin' group by 1 having count(*) > 1",
  );
  const services = { api: { command: 'node charging.mjs', port: 8080, environment: { HAS_KEY: hasKey } } };
  const outside = { 'pay.test': { charge: { request: 'POST /charges', idempotencyKey: 'headers.idempotency-key' } } };
  return {
    ...system,
    data: { ...data, services, outside, requests: { order: { request: 'POST /orders/{{unique}}' } } },
  };
}

/** Its API is idle. Without one, the database would run as a real process by default. */
function sql(workload: string, asked: string, isolation: string) {
  const { services, environment } = api('').data;
  return {
    seconds: 1,
    postgres: { deadlock_timeout: '10ms' },
    data: { services, environment, contacts: ['db'], isolation },
    code: `...sqlClient(pg, { service: 'db', isolation: '${asked}' }), workloads: ['${workload}'],`,
  };
}

/** n1 keeps the registers, and needs a copy for each write. With `fences` it needs all, and ends if n2 is silent. */
const replicas = (habit: string, promises: Json) => ({
  seconds: habit.endsWith('term') ? 8 : 2,
  data: {
    nodes: [3, 3],
    ports: 8080,
    promises,
    local: { command: 'node {{folder}}/replicas.mjs' },
    environment: { HABIT: habit, NODE: '{{node}}', SELF: '{{address}}', FIRST: '{{first}}', PEERS: '{{peers}}' },
    status: { http: '/status', role: 'body.leads', primary: 'true', term: 'body.term' },
    operations: {
      read: { request: 'GET /read/{{key}}', absent: 404 },
      write: { request: 'PUT /write/{{key}}/{{value}}' },
    },
  },
});

const LIGHT_LOAD = ['--rate', '15'];
const KILLS_OF_N3 = ['--rate', '30', '--env', 'local', '--nemesis', 'kill:n3@1', '--recovery', '8'];

export const SYSTEMS: readonly System[] = [
  { name: 'register', ...registers('none') },
  { name: 'register-that-forgets', fails: 'linearizable', ...registers('forgets') },
  { name: 'wrapper', ...wrapped('none', true) },
  { name: 'wrapper-that-must-not-repeat', fails: 'total-queue', ...wrapped('none', false) },
  { name: 'wrapper-that-keeps-refused-values', fails: 'total-queue', ...wrapped('refuses', true) },
  { name: 'client-program', ...behindClientProgram('none') },
  { name: 'client-program-whose-server-forgets', fails: 'linearizable', ...behindClientProgram('forgets') },
  { name: 'client-program-that-dies', isUnknown: true, ...behindClientProgram('none', 'dies') },
  { name: 'protocol', ...notebook('held', 'writes') },
  { name: 'protocol-that-forgets', fails: 'linearizable', ...notebook("f === 'read' ? null : held", 'writes') },
  { name: 'protocol-whose-count-falls', fails: 'invariants', ...notebook('held', 'writes % 8') },
  {
    name: 'protocol-without-its-promised-term',
    isUnknown: true,
    ...notebook('held', 'writes'),
    data: { nodes: [1, 1], promises: { risingTerms: true } },
  },
  { name: 'checker-that-returns-false', isUnknown: true, ...withChecker('audit', 'false') },
  {
    name: 'checker-that-never-decides',
    isUnknown: true,
    ...withChecker('audit', "{ valid: 'unknown', because: 'No luck.' }"),
  },
  {
    name: 'checker-named-invariants',
    fails: 'invariants',
    ...withChecker('invariants', '{ valid: true }', 'writes % 8'),
  },
  {
    name: 'register-that-refuses-cas',
    isUnknown: true,
    ...inMemory(
      "'register'",
      `if (f === 'cas') throw new DidNotHappen('not supported');
      if (f === 'write') state.lists.set(value.key, value.value);
      return { ...value, value: state.lists.get(value.key) ?? null };`,
    ),
  },
  { name: 'lockstep', ...inLockstep('none') },
  { name: 'lockstep-that-forgets', fails: 'linearizable', ...inLockstep('forgets') },
  { name: 'lockstep-that-panics', fails: 'nodes', ...inLockstep('raise') },
  { name: 'node-that-dies', fails: 'nodes', ...registers('dies') },
  {
    name: 'refused-but-stored',
    fails: 'linearizable',
    seconds: 1,
    data: server('refuses'),
    code: `workloads: [workloads.registers({ cas: false, removals: false })],
  open: ({ node, urlOf }) => ({
    async invoke({ f, value }) {
      const url = urlOf(node) + '/' + value.key;
      const answer = await fetch(url, f === 'read' ? {} : { method: 'PUT', body: String(value.value) });
      const text = await answer.text();
      if (answer.status === 409) throw new DidNotHappen('refused');
      return f === 'read' ? { ...value, value: answer.ok ? Number(text) : null } : value;
    },
  }),`,
  },
  {
    name: 'set-that-keeps-refused-adds',
    fails: 'set',
    ...inMemory(
      'workloads.set()',
      `if (f === 'read') return { elements: [...state.all] };
      if (state.all.push(value.element) % 2 === 0) throw new DidNotHappen('refused');
      return value;`,
    ),
  },
  { name: 'set-with-outage', ...setWithOutage('true') },
  { name: 'set-with-outage-and-loss', fails: 'set', ...setWithOutage('value.element !== 3') },
  { name: 'key-that-is-unlocked-late', ...keyLockedUntil(5) },
  { name: 'key-that-stays-locked', fails: 'liveness', ...keyLockedUntil(Number.POSITIVE_INFINITY) },
  { name: 'idle-key-that-is-slow', ...slowKey(12) },
  { name: 'idle-key-that-never-answers', fails: 'liveness', ...slowKey(1_000) },
  { name: 'idle-key-that-is-unlocked-late', ...keyLockedUntil(5, 0) },
  { name: 'idle-key-that-stays-locked', fails: 'liveness', ...keyLockedUntil(Number.POSITIVE_INFINITY, 0) },
  {
    name: 'key-that-stays-refused',
    isUnknown: true,
    ...agingKeys("if (f === 'write' && value.key === 12) throw new DidNotHappen('read-only');"),
  },
  { name: 'register-that-drops-old-keys', fails: 'linearizable', ...agingKeys('state.lists.delete(0);') },
  { name: 'memory-that-promises-no-restart', ...forgetsAtRestart(['pause']) },
  { name: 'memory-that-promises-restarts', fails: 'linearizable', ...forgetsAtRestart(['pause', 'kill']) },
  { name: 'keys-with-tombstones', ...keysWithTombstones('(held ?? null) !== null') },
  { name: 'tombstones-that-exist', fails: 'linearizable', ...keysWithTombstones('held !== undefined') },
  { name: 'reentrant-locks', ...reentrantLocks('holds.pop()') },
  { name: 'locks-freed-by-the-first-release', fails: 'linearizable', ...reentrantLocks('holds.length = 0') },
  // Another client must take the lock within the half second of a wrong belief, which is rare.
  {
    name: 'holders-that-state-their-belief',
    ...leasesWithLostRenewals('lock.until - now - 0.1 * ttlMs'),
    seconds: 180,
  },
  { name: 'holders-that-state-nothing-of-a-loss', ...leasesWithLostRenewals('undefined'), seconds: 180 },
  { name: 'holders-that-count-lost-renewals', fails: 'belief', ...leasesWithLostRenewals('0.9 * ttlMs'), seconds: 180 },
  { name: 'serializable-lists', ...listsWithOldSnapshot('serializable') },
  { name: 'lists-that-promise-too-much', fails: 'isolation', ...listsWithOldSnapshot('strict-serializable') },
  { name: 'queue-that-may-repeat', ...queueThatRepeats(true) },
  { name: 'queue-that-must-not-repeat', fails: 'total-queue', ...queueThatRepeats(false) },
  {
    name: 'own-workload-named-register',
    hasOwnCheckers: true,
    ...inMemory(
      `{
    ...workloads.registers({ name: 'register', cas: false, removals: false }),
    checkers: () => [{
      name: 'never-invents',
      summary: 'Reads may be stale.',
      async check(history) {
        const written = new Set([null, ...history.filter(({ f }) => f === 'write').map(({ value }) => value.value)]);
        const isValid = history.every(({ type, f, value }) => type !== 'ok' || f !== 'read' || written.has(value.value));
        return isValid ? { valid: true } : { valid: false, because: 'A value was invented.' };
      },
    }],
  }`,
      "return f === 'read' ? { ...value, value: null } : value;",
    ),
  },
  { name: 'api', ...api("select body->>'role' from {{signup}} except select role from users") },
  {
    name: 'api-that-grants-rights',
    fails: 'rule',
    ...api("select request from {{signup}} where body->>'role' = 'admin'"),
  },
  { name: 'api-with-race', fails: 'rule', ...api('select name from users group by name having count(*) > 1', true) },
  { name: 'users-with-coupons', ...coupons(true) },
  { name: 'users-who-race-for-a-coupon', fails: 'rule', ...coupons(false) },
  { name: 'api-without-rules', ...withoutRules(true) },
  { name: 'api-with-race-and-no-rules', fails: 'serial', ...withoutRules(false) },
  { name: 'api-that-migrates-under-a-lock', ...migrating(true) },
  { name: 'api-whose-migrations-collide', fails: 'start', ...migrating(false) },
  { name: 'api-that-charges-once', ...charging(true) },
  { name: 'api-that-charges-twice', fails: 'rule', ...charging(false) },
  { name: 'sql-bank-at-read-committed', ...sql('bank', 'read committed', 'read-committed') },
  { name: 'sql-that-promises-too-much', fails: 'isolation', ...sql('list-append', 'read committed', 'serializable') },
  { name: 'leader-whose-term-lags', flags: LIGHT_LOAD, ...replicas('late-term', { oneLeaderPerTerm: true }) },
  {
    name: 'leader-without-a-new-term',
    fails: 'term-leaders',
    flags: LIGHT_LOAD,
    ...replicas('same-term', { oneLeaderPerTerm: true }),
  },
  { name: 'replicas-that-promise-no-majority', flags: KILLS_OF_N3, ...replicas('fences', {}) },
  { name: 'replica-that-returns', flags: KILLS_OF_N3, ...replicas('none', { majorityServes: true }) },
  {
    name: 'replica-that-stays-behind',
    fails: 'majority',
    flags: KILLS_OF_N3,
    ...replicas('stays-behind', { majorityServes: true }),
  },
  { name: 'protocol-whose-majorities-serve', ...majorities('true') },
  { name: 'protocol-whose-third-node-never-counts', fails: 'majority', ...majorities("self !== 'n3'") },
  { name: 'protocol-that-reads-late-in-a-probe', ...coldAtEnd(false) },
  { name: 'protocol-that-loses-its-key-before-a-probe', fails: 'linearizable', ...coldAtEnd(true) },
  { name: 'protocol-whose-client-crashes-in-writes', isUnknown: true, ...majorities('true', crashingClient('write')) },
  {
    name: 'protocol-whose-client-crashes-in-a-wait',
    isUnknown: true,
    ...majorities(
      'true',
      `scenarios: { outage: ['pause:n3', 'wait for 50 writes', 'heal all'] }, ${crashingClient('write')}`,
    ),
    flags: ['--nemesis', 'outage', '--rate', '30', '--recovery', '4'],
    seconds: 15,
  },
  {
    name: 'protocol-that-stands-still-beside-crashed-reads',
    fails: 'majority',
    ...majorities("self !== 'n3'", crashingClient('read')),
  },
  {
    name: 'real-protocol-that-throws-once',
    fails: 'nodes',
    ...notebook("(f === 'write' && writes === 3 && setTimeout(() => value.no.field, 1000), held)", 'writes'),
    flags: ['--env', 'local', '--fabric', 'proxy', '--recovery', '5'],
    seconds: 6,
  },
  { name: 'lockstep-with-64-bit-terms', ...inLockstep('64-bit', { promises: { risingTerms: true } }) },
  {
    name: 'lockstep-whose-64-bit-term-falls',
    fails: 'terms',
    ...inLockstep('64-bit-falls', { promises: { risingTerms: true } }),
  },
];
