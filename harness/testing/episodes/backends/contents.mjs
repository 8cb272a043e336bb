// Backends that keep a balance in each kind of place that the databases have. `needs` names a command that older servers lack.
import pg from 'pg';

const open = ({ sql }) => sql('insert into wallets default values returning id');

/** A deposit reads the balance and writes it. The correct twin holds a lock meanwhile. */
function twins(place, { make, get, set, step = (balance) => Number(balance) + 10, ...rest }) {
  const deposit = async (tools) => void (await set(tools, step(await get(tools))));
  const inTurn = (tools) =>
    tools.transaction((sql) => sql('select pg_advisory_xact_lock(0)').then(() => deposit({ ...tools, sql })));
  async function opened(tools) {
    const id = await open(tools);
    await (make ?? set)({ ...tools, id }, 100);
    return { id };
  }
  return [
    [`a lost deposit in ${place}`, { code: 1, routes: { open: opened, deposit }, ...rest }],
    [`a locked deposit in ${place}`, { code: 0, routes: { open: opened, deposit: inTurn }, ...rest }],
  ];
}

/** `get` and `set` have a function that sends a command with the key of the account. */
function inKey({ get, set, shared, ...rest }) {
  const on =
    ({ client, id }) =>
    (command, ...words) =>
      client.call(command, shared ?? `account:${id}`, ...words);
  return { hasRedis: true, get: (tools) => get(on(tools)), set: (tools, to) => set(on(tools), to), ...rest };
}

const inRows = (schema, [make, get, set], rest) => ({
  schema,
  make: ({ sql, id }) => make && sql(make, id),
  get: ({ sql, id }) => sql(get, id),
  set: ({ sql, id }, to) => sql(set, id, to),
  ...rest,
});

const stream = {
  get: async (send) => (await send('xrevrange', '+', '-', 'count', 1))[0]?.[1][1] ?? 0,
  set: (send, to) => send('xadd', '*', 'balance', to),
};
const unreadable = inKey({ ...stream, options: { 'rename-command': 'xinfo hidden' } });

const inCounter = (type, first, step) =>
  inRows(
    `create table counter (id int primary key, n ${type}); insert into counter values (0, ${first})`,
    [
      undefined,
      'select n::text from counter where $1 > 0',
      `update counter set n = $2::${type} + ${step} where $1 > 0`,
    ],
    { step: (text) => text },
  );

const LARGE_OBJECT = [
  "select lo_from_bytea(100000 + $1::int, '100')",
  "select convert_from(lo_get(100000 + $1::int), 'utf8')",
  "select lo_put(100000 + $1::int, 0, convert_to($2, 'utf8'))",
];
const OWNER =
  'create role owner login; grant all on all tables in schema public to owner; grant all on all sequences in schema public to owner;';
const OWNER_URL = 'postgres://owner@{{db.address}}/postgres';
const asOwner = { fields: { databases: { db: OWNER_URL } }, environment: { DATABASE_URL: OWNER_URL } };

const PLACES = {
  'a stream': inKey(stream),
  'a stream that all share': inKey({ ...stream, shared: 'ledger', make: () => undefined }),
  'an array': inKey({ needs: 'arset', get: (send) => send('arget', 0), set: (send, to) => send('arset', 0, to) }),
  'a vector set': inKey({
    needs: 'vadd',
    get: async (send) => JSON.parse(await send('vgetattr', 'own')).balance,
    set: (send, balance) => send('vadd', 'values', 2, 1, 0, 'own', 'setattr', JSON.stringify({ balance })),
  }),
  'a field with a lifetime': inKey({
    needs: 'hsetex',
    get: (send) => send('hget', 'balance'),
    set: (send, to) => send('hsetex', 'ex', 3600, 'fields', 1, 'balance', to),
  }),
  // No byte from 128 on is UTF-8 by itself.
  'a bit field': inKey({
    get: async (send) => (await send('bitfield_ro', 'get', 'u8', 0))[0] - 50,
    set: (send, to) => send('bitfield', 'set', 'u8', 0, to + 50),
  }),
  'the lifetime of a key': inKey({
    get: async (send) => Math.round((await send('ttl')) / 60),
    set: (send, minutes) => send('set', 'paid', 'ex', minutes * 60),
  }),
  'a partition': inRows(
    `create table accounts (id int primary key, balance int) partition by hash (id);
    ${[0, 1, 2, 3, 4, 5, 6].map((at) => `create table part_${at} partition of accounts for values with (modulus 7, remainder ${at});`).join('')}`,
    [
      'insert into accounts values ($1, 100)',
      'select balance from accounts where id = $1',
      'update accounts set balance = $2 where id = $1',
    ],
  ),
  'a large object': inRows('', LARGE_OBJECT),
  'a large object of a role that is no superuser': inRows(OWNER, LARGE_OBJECT, asOwner),
  'a table for each account': {
    make: ({ sql, id }) => sql(`create table account_${id} as select 100 as balance`),
    get: ({ sql, id }) => sql(`select balance from account_${id}`),
    set: ({ sql, id }, to) => sql(`update account_${id} set balance = $1`, to),
  },
  'two shared rows without a key': inRows(
    "create table sums (name text, n int); insert into sums values ('a', 0), ('b', 5)",
    [
      undefined,
      'select min(n) from sums where $1 > 0',
      "update sums set n = $2::int + (name = 'b')::int * 5 where $1 > 0",
    ],
  ),
  'the order of an array': inRows(
    'create table turns (id int primary key, names text[])',
    [
      "insert into turns values ($1, '{ann,bob,cy}')",
      'select names from turns where id = $1',
      'update turns set names = $2 where id = $1',
    ],
    { step: ([first, ...others]) => [...others, first] },
  ),
  'a counter beyond 2^53': inCounter('bigint', 2n ** 62n, 1),
  'the last digit of a decimal': inCounter('numeric', 100, '0.000000000000000001'),
};

/** Each is correct, and `because` is a part of the reason why it gets no pass. */
const single = (routes, rest) => ({
  code: rest.because ? 2 : 0,
  routes: { open: async (tools) => ({ id: await open(tools) }), ...routes },
  ...rest,
});

const append = ({ client, id }) => client.xadd(`account:${id}`, '*', 'amount', 10).then((entry) => ({ entry }));

async function consume({ client }) {
  const own = client.duplicate();
  await own.xgroup('create', 'jobs', 'workers', 0, 'mkstream').catch(() => undefined);
  for (;;) {
    const [[, [[id]]]] = await own.xreadgroup(
      'group',
      'workers',
      process.env.HOST,
      'count',
      1,
      'block',
      0,
      'streams',
      'jobs',
      '>',
    );
    await own.xack('jobs', 'workers', id);
  }
}

let billing;
function bill({ id }) {
  billing ??= new pg.Pool({
    connectionString: process.env.BILLING_URL ?? process.env.DATABASE_URL.replace(/\w+$/, 'billing'),
  });
  return billing.query('insert into bills values ($1)', [id]).then(() => ({}));
}
const BILLING = 'create database billing;\n\\connect billing\ncreate table bills (wallet int);';
const FOREIGN =
  'create foreign data wrapper none_at_all; create server far foreign data wrapper none_at_all; create foreign table remote (id int) server far';

const onOtherServer = (database) => ({
  schema: 'create database billing;',
  database: ['postgres', 'billing'],
  other: { database, schema: BILLING },
  environment: { BILLING_URL: 'postgres://postgres@{{other.address}}/billing' },
});

/** Only the loser of a race for the first row runs this statement. */
const enrolling = (ofLoser) => ({
  async enrol({ sql }) {
    if (await sql('select count(*) > 0 from marks')) return;
    const made = await sql('insert into marks values (0) on conflict do nothing returning wallet');
    if (made === undefined) await sql(ofLoser);
  },
});
const MANY_PAYMENTS = 'insert into payments (wallet) select -n from generate_series(1, 20001) n';

const CLERK = 'create role clerk login in role pg_read_all_data;';
const asClerk = { databases: { db: 'postgres://clerk@{{db.address}}/postgres' } };

export const CONTENTS = {
  ...Object.fromEntries(Object.entries(PLACES).flatMap(([place, store]) => twins(place, store))),
  'answers with the ids of entries': single({ append }, { hasRedis: true }),
  'a stream with a worker': single(
    { queue: async ({ client, id }) => ({ job: await client.xadd('jobs', '*', 'wallet', id) }) },
    { hasRedis: true, start: consume },
  ),
  'a HyperLogLog that is counted': single(
    {
      async see({ client, id }) {
        await client.pfadd(`seen:${id}`, 'ann');
        await client.pfcount(`seen:${id}`);
      },
      greet: async ({ client, id }) => void (await client.pfadd(`seen:${id}`, 'bob')),
    },
    { hasRedis: true },
  ),
  'a key that cannot be read': single({ append }, { ...unreadable, because: 'the key account:* has changed' }),
  'an ignored key that cannot be read': single(
    { append },
    { ...unreadable, fields: { ignore: { keys: ['account:*'] } } },
  ),
  'a database that is not listed': single({ bill }, { schema: BILLING, because: 'changed the database billing' }),
  'a database that is listed': single({ bill }, { schema: BILLING, database: ['postgres', 'billing'] }),
  'a database that is listed only for another server': single(
    { bill },
    { ...onOtherServer(['postgres']), because: 'changed the database billing of other' },
  ),
  'a database that is listed for both servers': single({ bill }, onOtherServer(['postgres', 'billing'])),
  'a large table that changes only after a fresh start': single(enrolling('insert into payments default values'), {
    schema: MANY_PAYMENTS,
    because: 'the table payments has changed',
  }),
  'a large table that stays as it is after a fresh start': single(enrolling('select 1'), { schema: MANY_PAYMENTS }),
  'a large object of another role': single(
    {},
    { ...asOwner, schema: `${OWNER} select lo_create(1)`, because: 'permission denied' },
  ),
  'an ignored large object of another role': single(
    {},
    { schema: `${OWNER} select lo_create(1)`, fields: { ...asOwner.fields, ignore: { tables: ['pg_largeobject'] } } },
  ),
  'a large object that is too large': single(
    {
      stamp: ({ sql, id }) =>
        sql("select lo_put(1, 30000000, convert_to($1, 'utf8')) from pg_advisory_xact_lock(0)", id).then(() => ({})),
    },
    {
      ...asOwner,
      schema: `${OWNER} set role owner; select lo_put(lo_create(1), 41000000, 'end')`,
      because: 'the table pg_largeobject has changed',
    },
  ),
  'a write to a foreign table': single(
    { send: ({ sql, id }) => sql('insert into remote values ($1)', id).catch(() => ({})) },
    { schema: FOREIGN, because: 'the table remote has changed, and is a foreign table' },
  ),
  'a role that sees all rows': single({}, { schema: CLERK, fields: asClerk }),
  'a role from which a policy hides rows': single(
    {},
    {
      schema: `${CLERK} alter table wallets enable row level security`,
      fields: asClerk,
      because: 'row-level security',
    },
  ),
  'a foreign table that is not used': single({}, { schema: FOREIGN }),
};
