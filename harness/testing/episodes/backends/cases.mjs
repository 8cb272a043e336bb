// Small backends with known races (model-labelled). `races` has their kinds, and `needs` the `ignore` that a correct one
// needs. `safeAt` is the weakest isolation level without the race. Each object is a wallet with 100.
import { setTimeout as sleep } from 'node:timers/promises';

const open = async ({ sql }) => ({ id: await sql('insert into wallets default values returning id') });
const backend = (races, routes, rest) => ({ races, routes: { open, ...routes }, ...rest });
const correct = (routes, rest) => backend([], routes, rest);
const hasRedis = true;
let conflicts = 0;

const balanceOf = (sql, id) => sql('select balance from wallets where id = $1', id);
const addPayment = async (sql, id) => ({
  payment: await sql('insert into payments (wallet) values ($1) returning id', id),
});
const top = async ({ sql, id }) => sql('update wallets set balance = balance + 1, touched = now() where id = $1', id);
const debit = (sql, id) =>
  sql('update wallets set balance = balance - 60 where id = $1 and balance >= 60 returning true', id);

/** `visit` renews the session with these options of SET. */
const sessions = (...options) => ({
  async open(tools) {
    const { id } = await open(tools);
    await tools.redis('set', `spent:${id}`, 'ann', 'ex', 3600);
    return { id };
  },
  async visit({ redis, id }) {
    const user = await redis('get', `spent:${id}`);
    return user ? void (await redis('set', `spent:${id}`, user, 'ex', 3600, ...options)) : [409];
  },
  leave: async ({ redis, id }) => void (await redis('del', `spent:${id}`)),
});

/** Right only under a lock, or at serializable. */
async function spend(sql, id) {
  const balance = await balanceOf(sql, id);
  if (balance < 60) return [409];
  await sql('update wallets set balance = $2 where id = $1', id, balance - 60);
  return addPayment(sql, id);
}

/** Only a race makes it fail. */
async function optimistic(sql, id, meanwhile) {
  const version = await sql('select version from wallets where id = $1', id);
  await meanwhile?.();
  return sql(
    'update wallets set balance = balance - 1, version = version + 1 where id = $1 and version = $2 returning true',
    id,
    version,
  );
}
const tryOnce = async ({ sql, id }) => ((await optimistic(sql, id)) ? {} : [409]);

async function deposit({ sql, id }) {
  const balance = await balanceOf(sql, id);
  return balance === undefined ? [409] : sql('update wallets set balance = $2 where id = $1', id, balance + 10);
}

async function mark({ sql, id }) {
  if (!(await sql('select true from marks where wallet = $1', id))) await sql('insert into marks values ($1)', id);
}

async function audited({ sql, name, id }, route) {
  const began = Date.now();
  const answer = await route();
  await sql(
    'insert into notes (wallet, action, status, took) values ($1, $2, $3, $4)',
    id,
    name,
    answer[0],
    Date.now() - began,
  );
  return answer;
}

async function counted({ sql, id }, route) {
  await sql(
    'insert into visits values ($1, 1) on conflict (wallet) do update set amount = visits.amount + 1, touched = now()',
    id,
  );
  return route();
}

const pending = async ({ sql, transaction, id }) => {
  if (!(await sql("insert into marks values ($1, 'pending') on conflict do nothing returning true", id))) return [409];
  await transaction(async (sql) => {
    await debit(sql, id);
    await sql("update marks set state = 'done' where wallet = $1", id);
  });
};

const callProvider = async (id, headers) =>
  (await fetch('http://pay.example/charges', { method: 'POST', headers, body: JSON.stringify({ id }) })).text();
const charging = (races, headersOf) =>
  backend(
    races,
    {
      async pay({ sql, id }) {
        if ((await balanceOf(sql, id)) < 60) return [409];
        await callProvider(id, headersOf(id));
        return (await debit(sql, id)) ? {} : [409];
      },
    },
    { fields: { outside: { 'pay.example': { charge: { request: 'POST /charges', idempotencyKey: 'headers.key' } } } } },
  );

const watching = async (connection, { sql, id }) => {
  await connection.watch(`spent:${id}`);
  if (await connection.get(`spent:${id}`)) return connection.unwatch().then(() => [409]);
  return (await connection.multi().set(`spent:${id}`, 60).exec()) ? addPayment(sql, id) : [409];
};

/** Each step is a transaction on the slots a = 5 and b = 7. */
function slots(races, steps, rest) {
  const inTransaction =
    (step) =>
    ({ transaction, id }) =>
      transaction((sql) =>
        step({
          sql,
          id,
          read: (slot) => sql('select amount from slots where wallet = $1 and name = $2', id, slot),
          write: (slot, to) => sql('update slots set amount = $3 where wallet = $1 and name = $2', id, slot, to),
          add: (slot, by) => sql('update slots set amount = amount + $3 where wallet = $1 and name = $2', id, slot, by),
          sum: () => sql('select sum(amount)::int from slots where wallet = $1', id),
        }),
      );
  const make = `with made as (insert into wallets default values returning id)
    insert into slots select id, name, amount from made, (values ('a', 5), ('b', 7)) v (name, amount) returning wallet`;
  const routes = Object.fromEntries(Object.entries(steps).map(([name, step]) => [name, inTransaction(step)]));
  return backend(races, { open: async ({ sql }) => ({ id: await sql(make) }), ...routes }, rest);
}
const move =
  (from, to) =>
  ({ add }) =>
    add(from, -1).then(() => add(to, 1));
const skewed = { move: move('b', 'a'), view: async ({ read }) => ({ a: await read('a'), b: await read('b') }) };
const forBoth = (step) => ({ takeA: step('a'), takeB: step('b') });

/** After Martin Kleppmann's Hermitage, and the examples of PostgreSQL's wiki on serializable isolation. */
const ISOLATION = {
  'write cycles': slots(
    [],
    {
      low: ({ write }) => write('a', 1).then(() => write('b', 3)),
      high: ({ write }) => write('a', 50).then(() => write('b', 52)),
    },
    { safeAt: 'read committed' },
  ),
  'intermediate reads': slots(
    [],
    {
      change: ({ write }) => write('a', 99).then(() => write('a', 5)),
      view: async ({ read }) => ({ a: await read('a') }),
    },
    { safeAt: 'read committed' },
  ),
  'a predicate that is read twice': slots(
    ['answer'],
    {
      grow: ({ sql, id }) => sql("insert into slots values ($1, 'c', 9) on conflict do nothing", id),
      view: async ({ sum }) => ({ first: await sum(), second: await sum() }),
    },
    { safeAt: 'repeatable read' },
  ),
  'a lost update in a transaction': slots(
    ['data'],
    { bump: async ({ read, write }) => write('a', (await read('a')) + 1) },
    { safeAt: 'repeatable read' },
  ),
  'read skew': slots(['answer'], skewed, { safeAt: 'repeatable read' }),
  'write skew': slots(
    ['data'],
    forBoth(
      (slot) =>
        async ({ sum, write }) =>
          (await sum()) < 12 ? [409] : write(slot, 0),
    ),
    { safeAt: 'serializable', hasMore: true },
  ),
  'write skew on a predicate': slots(
    ['data'],
    {
      claim: async ({ sql, sum, id }) =>
        (await sum()) > 12 ? [409] : sql('insert into slots values ($1, gen_random_uuid(), 9)', id),
    },
    { safeAt: 'serializable' },
  ),
  'totals that miss each other': slots(
    ['answer'],
    forBoth(
      (slot) =>
        ({ add, sum }) =>
          add(slot, -1).then(async () => ({ total: await sum() })),
    ),
    { safeAt: 'serializable' },
  ),
};

/** A retry begins at the top, so one purchase earns its bonus twice. */
const bonusOf = (amount) =>
  backend(['data'], {
    async buy({ sql, id }) {
      do await sql('update visits set amount = amount + $2 where wallet = $1', id, amount);
      while (!(await optimistic(sql, id)));
    },
    async open(tools) {
      const { id } = await open(tools);
      await tools.sql('insert into visits values ($1, 0)', id);
      return { id };
    },
  });

/** Only the loser of a race sends this statement. */
const afterLoss = (statement) =>
  backend(['data'], {
    async pay({ sql, id }) {
      if (await sql('select true from marks where wallet = $1', id)) return [409];
      if (await sql("insert into marks values ($1, 'done') on conflict do nothing returning true", id))
        return void (await debit(sql, id));
      await sql(statement, id);
      return [409];
    },
  });

const FAULTY = {
  'a loser that voids the payment of the winner': backend(
    ['data'],
    {
      async pay({ sql, id }) {
        if (await sql('select id from payments where wallet = $1', id)) return [409];
        if (await sql('insert into payments (wallet) values ($1) on conflict do nothing returning id', id))
          return sql('update wallets set balance = balance - 60 where id = $1', id);
        await sql("update payments set state = 'void' where wallet = $1", id);
        return [409];
      },
    },
    { schema: 'create unique index on payments (wallet)' },
  ),
  'a refund for a loser that has paid nothing': afterLoss('update wallets set mistakes = mistakes + 60 where id = $1'),
  'a loser that leaves another value each time': afterLoss('update marks set amount = wallet where wallet = $1'),
  'a bonus of 1 in each attempt': bonusOf(1),
  'a bonus of 10 in each attempt': bonusOf(10),
  'a transfer without a transaction': backend(['intermediate'], {
    async move({ sql, id }) {
      await sql('update wallets set balance = balance - 10 where id = $1', id);
      await sql('update wallets set version = version + 10 where id = $1', id);
    },
    view: async ({ sql, id }) => ({ total: await sql('select balance + version from wallets where id = $1', id) }),
  }),
  'one ticket for two clients': backend(['answer'], {
    draw: (tools) => top(tools).then(async () => ({ number: await balanceOf(tools.sql, tools.id) })),
  }),
  'a message that is sent twice with GET': backend(
    ['data'],
    {
      async pay({ sql, id }) {
        if ((await balanceOf(sql, id)) < 60) return [409];
        await (await fetch('http://sms.example/send')).text();
        return (await debit(sql, id)) ? {} : [409];
      },
    },
    { fields: { outside: { 'sms.example': { send: { request: 'GET /send' } } } } },
  ),
  'a lost update': backend(['data'], { deposit }),
  'a lost update with two rivals': backend(['data'], { deposit, top }),
  'a lost update behind a harmless race': backend(['data', 'answer'], {
    close: async ({ sql, id }) => ((await balanceOf(sql, id)) ? sql('delete from wallets where id = $1', id) : [409]),
    deposit,
  }),
  'a lost update in Redis': backend(
    ['data'],
    {
      deposit: async ({ redis, id }) =>
        void (await redis('set', `spent:${id}`, Number(await redis('get', `spent:${id}`)) + 1, 'ex', 3600)),
    },
    { hasRedis },
  ),
  'a lost update in a stream': backend(
    ['data'],
    {
      async deposit({ redis, id }) {
        const [last] = await redis('xrevrange', `spent:${id}`, '+', '-', 'count', 1);
        await redis('xadd', `spent:${id}`, '*', 'sum', Number(last?.[1][1] ?? 0) + 10);
      },
    },
    { hasRedis },
  ),
  'a session that survives its logout': backend(['data'], sessions(), { hasRedis }),
  'a lost count of refusals': backend(['data'], {
    async guess({ sql, id }) {
      await sql(
        'update wallets set mistakes = $2 where id = $1',
        id,
        1 + (await sql('select mistakes from wallets where id = $1', id)),
      );
      return [409];
    },
  }),
  'a lost month': backend(['data'], {
    async renew({ sql, id }) {
      const ends = await sql('select ends::text from wallets where id = $1', id);
      await sql("update wallets set ends = $2::timestamptz + interval '30 days' where id = $1", id, ends);
    },
  }),
  'one number twice': backend(['data'], {
    pay: async ({ sql }) =>
      sql('insert into payments (number) values ($1)', await sql('select coalesce(max(number), 0) + 1 from payments')),
  }),
  'a check inside a function': backend(['data'], {
    pay: async ({ sql, id }) => void (await sql('select settle($1)', id)),
  }),
  'two payouts into a table that nobody reads': backend(
    ['data'],
    { pay: ({ sql, id }) => spend(sql, id) },
    { around: audited },
  ),
  'a payout before a refusal': backend(['data'], {
    pay: async ({ sql, id }) => ((await optimistic(sql, id, () => addPayment(sql, id))) ? {} : [409]),
  }),
  'a payout in each attempt': backend(['data'], {
    async pay({ sql, id }) {
      while (!(await optimistic(sql, id, () => addPayment(sql, id))));
    },
  }),
  'a payout after a failed debit': backend(['data'], {
    async pay({ sql, id }) {
      if ((await balanceOf(sql, id)) < 60) return [409];
      const isPaid = await debit(sql, id);
      await addPayment(sql, id);
      return isPaid ? {} : [409];
    },
  }),
  'a payout at the start of each attempt': backend(['data'], {
    async pay({ sql, id }) {
      do await addPayment(sql, id);
      while (!(await optimistic(sql, id)));
    },
  }),
  'a second sale behind a stored answer': backend(['data'], {
    async buy({ sql, id }) {
      if (!(await sql('select state from marks where wallet = $1', id)) && (await balanceOf(sql, id)) > 0) {
        await sql('update wallets set balance = balance - 1, version = version + 1 where id = $1', id);
        await sql("insert into marks values ($1, 'sold') on conflict do nothing", id);
      }
      return { state: 'sold' };
    },
  }),
  'a second claim beside a lost update': backend(['data', 'answer'], {
    async claim({ sql, id }) {
      await deposit({ sql, id });
      if (await sql('select version from wallets where id = $1', id)) return [409];
      await sql('update wallets set version = 1 where id = $1', id);
    },
  }),
  'a request that hangs': backend(['error'], {
    mark: (tools) => mark(tools).catch(() => new Promise(() => undefined)),
  }),
  'a refund although the order was shipped': backend(['data'], {
    ship: async ({ sql, id }) => ((await debit(sql, id)) ? {} : [409]),
    async cancel({ sql, id }) {
      if ((await balanceOf(sql, id)) < 60) return [409];
      const isCancelled = await debit(sql, id);
      await sql("insert into marks values ($1, 'refunded') on conflict do nothing", id);
      return isCancelled ? {} : [409];
    },
  }),
  'a stale entry of a cache': backend(
    ['data'],
    {
      async view({ sql, redis, id }) {
        const known = await redis('get', `spent:${id}`);
        const balance = Number(known ?? (await balanceOf(sql, id)));
        if (known === null) await redis('set', `spent:${id}`, balance, 'ex', 600);
        return { balance };
      },
      top: (tools) => top(tools).then(async () => void (await tools.redis('del', `spent:${tools.id}`))),
    },
    { hasRedis, group: 'view and top' },
  ),
  'a duplicate key': backend(['error'], { mark }, { error: 'duplicate key' }),
  'two errors with one status': backend(['error', 'error'], {
    async mark(tools) {
      const count = () => tools.sql('select count(*) from marks where wallet = $1', tools.id);
      const before = await count();
      return before === (await count()) ? mark(tools) : [500];
    },
  }),
  'an unlisted status': backend(['error'], { mark: (tools) => mark(tools).catch(() => [400]) }),
  'a deadlock': slots(['error'], { there: move('a', 'b'), back: move('b', 'a') }, { error: 'deadlock detected' }),
  'read skew in a query that counts its visits': slots(['answer'], skewed, { around: counted }),
  'a double charge': charging(['data'], () => ({})),
  'an overdraft at the fourth payment': backend(
    ['data'],
    {
      pay: async ({ sql, id }) =>
        (await balanceOf(sql, id)) < 25 ? [409] : sql('update wallets set balance = balance - 25 where id = $1', id),
    },
    { group: 'pay and pay at the limit' },
  ),
  'the last item of a shared stock': backend(
    ['data'],
    {
      buy: async ({ sql }) =>
        (await sql('select amount from stock')) < 1 ? [409] : sql('update stock set amount = amount - 1'),
    },
    { group: 'buy and buy at the limit' },
  ),
  'two first users': backend(
    ['data'],
    {
      enrol: async ({ sql }) =>
        sql('insert into members (leads) values ($1)', await sql('select count(*) = 0 from members')),
    },
    { group: 'enrol and enrol on the first data' },
  ),
  'WATCH on a shared connection': backend(
    ['data'],
    { pay: (tools) => watching(tools.client, tools) },
    { hasRedis, replicas: 3, group: 'pay and pay on one replica' },
  ),
};

const CORRECT = {
  'an advisory lock': correct({
    pay: ({ transaction, id }) =>
      transaction((sql) => sql('select pg_advisory_xact_lock($1)', id).then(() => spend(sql, id))),
  }),
  'serializable with retries': correct(
    {
      async pay({ transaction, id }) {
        for (;;) {
          const result = await transaction((sql) => spend(sql, id), 'serializable');
          if (!result[1]?.isConflict) return result;
        }
      },
    },
    { around: audited },
  ),
  'an upsert': correct({
    async mark({ sql, id }) {
      const amount = await sql(
        'insert into marks (wallet, amount) values ($1, 1) on conflict (wallet) do update set amount = marks.amount + 1 returning amount',
        id,
      );
      return [amount === 1 ? 201 : 200, { amount }];
    },
  }),
  'a lock in Redis': correct(
    {
      async pay({ sql, redis, id }) {
        while (!(await redis('set', `spent:${id}`, 1, 'px', 30_000, 'nx'))) await sleep(50);
        return spend(sql, id).finally(() => redis('del', `spent:${id}`));
      },
    },
    { hasRedis },
  ),
  'WATCH on a connection of its own': correct(
    {
      pay(tools) {
        const own = tools.client.duplicate();
        return watching(own, tools).finally(() => own.disconnect());
      },
    },
    { hasRedis },
  ),
  'an entry in a stream': correct(
    { deposit: async ({ redis, id }) => void (await redis('xadd', `spent:${id}`, '*', 'sum', 10)) },
    { hasRedis },
  ),
  'a session that is renewed only if it exists': correct(sessions('xx'), { hasRedis }),
  'an outbox': correct(
    {
      pay: ({ transaction, id }) =>
        transaction(async (sql) => ((await debit(sql, id)) ? sql('insert into marks values ($1)', id) : [409])),
    },
    {
      start: ({ sql }) =>
        setInterval(
          () =>
            sql(
              'with due as (delete from marks returning wallet) insert into payments (wallet) select wallet from due',
            ).catch(console.error),
          200,
        ),
    },
  ),
  'a lock-out that counts atomically': correct(
    {
      async guess({ sql, id }) {
        await sql('select mistakes from wallets where id = $1', id);
        await sql('update wallets set mistakes = mistakes + 1 where id = $1', id);
        return (await sql('select mistakes from wallets where id = $1', id)) < 4 ? {} : [409];
      },
    },
    { needs: { fields: ['wallets.mistakes'] } },
  ),
  'an error that only the first race gives': backend(
    [],
    { mark: (tools) => mark(tools).catch(() => (conflicts++ === 0 ? [500] : undefined)) },
    { showsOnce: true, replicas: 1 },
  ),
  'an audit of a sample': correct({
    async top(tools) {
      await top(tools);
      await top(tools);
      if (Math.random() < 0.02) await tools.sql('insert into notes (wallet) values ($1)', tools.id);
    },
  }),
  'a listed error': correct({ mark }, { request: { unknown: 500 } }),
  'a loser that is told to try again': correct(
    { mark: (tools) => mark(tools).catch(() => [503]) },
    { needs: { statuses: ['mark.503'] } },
  ),
  'a charge with an idempotency key': charging([], (id) => ({ key: `wallet-${id}` })),
  'a pending state': correct(
    {
      pay: pending,
      async view({ sql, id }) {
        const state = (await sql('select state from marks where wallet = $1', id)) ?? 'none';
        return { state, version: await sql('select version from wallets where id = $1', id) };
      },
    },
    { needs: { pending: ['view.body.state'] } },
  ),
  'a declined payment': correct(
    {
      async pay({ sql, id }) {
        if ((await balanceOf(sql, id)) < 60) return [409];
        const payment = await sql("insert into payments (wallet, state) values ($1, 'pending') returning id", id);
        const isPaid = await debit(sql, id);
        await sql('update payments set state = $2 where id = $1', payment, isPaid ? 'done' : 'declined');
        return isPaid ? { payment } : [409];
      },
    },
    { needs: { extraRows: ['payments.state=declined'] } },
  ),
  'an audit of a conflict': correct({ pay: tryOnce }, { around: audited, needs: { extraRows: ['notes.status=409'] } }),
  'a session that counts its requests': correct(
    { pay: tryOnce },
    { around: counted, needs: { fields: ['visits.amount'] } },
  ),
  'a rate limit in Redis': correct(
    {
      pay: (tools) => tools.redis('incr', 'spent').then(() => tryOnce(tools)),
    },
    { hasRedis, needs: { keys: ['spent'] } },
  ),
  'a count of attempts in the same row': correct(
    {
      pay: (tools) =>
        tools.sql('update wallets set mistakes = mistakes + 1 where id = $1', tools.id).then(() => tryOnce(tools)),
    },
    { needs: { fields: ['wallets.mistakes'] } },
  ),
  'an audit of retries': correct(
    {
      async pay({ sql, id }) {
        let number = 1;
        for (; !(await optimistic(sql, id)); number++)
          await sql("insert into notes (wallet, action) values ($1, 'retry')", id);
        await sql('insert into payments (wallet, number) values ($1, $2)', id, number);
        return { number };
      },
    },
    { needs: { fields: ['pay.body.number', 'payments.number'], extraRows: ['notes.action=retry'] } },
  ),
  'a cache that counts its hits': correct(
    {
      async view({ sql, redis, id }) {
        const known = await redis('get', `spent:${id}`);
        await redis('incr', known === null ? 'mistakes' : 'visits');
        const balance = Number(known ?? (await balanceOf(sql, id)));
        if (known === null) await redis('set', `spent:${id}`, balance);
        return { balance, state: known === null ? 'miss' : 'hit' };
      },
    },
    { hasRedis, needs: { fields: ['view.body.state'], keys: ['mistakes', 'visits'] } },
  ),
  'a cache in a table': correct(
    {
      async view({ sql, id }) {
        const known = await sql('select amount from visits where wallet = $1', id);
        const balance = known ?? (await balanceOf(sql, id));
        if (known === undefined) await sql('insert into visits values ($1, $2) on conflict do nothing', id, balance);
        return { balance, state: known !== undefined };
      },
      clear: ({ sql, id }) => sql('delete from visits where wallet = $1', id),
    },
    { around: audited, needs: { fields: ['view.body.state'] } },
  ),
  'a cart that reads its answer': correct(
    {
      pay: ({ sql, id }) =>
        addPayment(sql, id).then(async () => ({
          amount: await sql('select count(*) from payments where wallet = $1', id),
        })),
      clear: ({ sql, id }) => sql('delete from payments where wallet = $1', id),
    },
    { needs: { fields: ['pay.body.amount'] } },
  ),
  'a cart in Redis': correct(
    {
      pay: ({ redis, id }) =>
        redis('rpush', `spent:${id}`, 'pen').then(async () => ({ amount: await redis('llen', `spent:${id}`) })),
      clear: async ({ redis, id }) => void (await redis('del', `spent:${id}`)),
    },
    { hasRedis, needs: { fields: ['pay.body.amount'] } },
  ),
};

/** All 15 requests write one row before their work. */
const WIDE = correct(Object.fromEntries([...'abcdefghijklmn'].map((letter) => [`top_${letter}`, top])), {
  around: counted,
  isWide: true,
});

/** What this process remembers. */
const memory = {};
const firstUsers = FAULTY['two first users'].routes;
const oneLeader = {
  rules: { 'one leader': { never: 'select count(*) from members where leads having count(*) > 1' } },
};
const enrolInTurn = ({ transaction }) =>
  transaction((sql) => sql('lock table members').then(() => firstUsers.enrol({ sql })));
const onFirstData = 'enrol and enrol on the first data';

/** They get fresh starts. */
const FIRST_DATA = {
  'a first row that the service remembers': correct(
    {
      async draw({ sql }) {
        if (!memory.hasRow) await sql("insert into marks values (0, 'invoices', 0) on conflict do nothing");
        memory.hasRow = true;
        const number = await sql('update marks set amount = amount + 1 where wallet = 0 returning amount');
        if (number === undefined) console.error('FATAL: the counter is gone');
        return number === undefined ? [500] : { number };
      },
    },
    { fields: { forbiddenLogs: ['FATAL: the counter'] } },
  ),
  'first rows with a gap in their ids': correct(
    {
      async enrol({ sql, id }) {
        const roleOf = (name) => sql('select id from roles where name = $1', name);
        for (const name of ['admin', 'guest'])
          if (!(await roleOf(name))) await sql('insert into roles (name) values ($1) on conflict do nothing', name);
        const role = await roleOf('guest');
        return {
          role,
          payment: await sql('insert into payments (wallet, number) values ($1, $2) returning id', id, role),
        };
      },
    },
    { schema: 'create table roles (id serial primary key, name text unique)' },
  ),
  'a first row that is made twice': backend(
    ['data'],
    {
      async enrol({ sql }) {
        memory.team ??=
          (await sql('select id from members')) ?? (await sql('insert into members default values returning id'));
      },
    },
    { group: onFirstData },
  ),
  'two first users behind a harmless first row': backend(
    ['data'],
    {
      async draw({ sql }) {
        await sql("insert into marks values (0, 'invoices', 0) on conflict do nothing");
        await sql('update marks set amount = amount + 1 where wallet = 0');
      },
      enrol: firstUsers.enrol,
    },
    { group: onFirstData },
  ),
  'a stock of two whose loser uses up an id': correct({
    async buy({ sql, id }) {
      if ((await sql('select amount from stock')) < 1) return [409];
      const payment = await sql('insert into payments (wallet) values ($1) returning id', id);
      if (await sql('update stock set amount = amount - 3 where amount > 0 returning true')) return { payment };
      await sql('delete from payments where id = $1', payment);
      return [409];
    },
  }),
  'two first users beside a duplicate mark': backend(['data', 'error'], { mark, enrol: firstUsers.enrol }),
  'two founders in Redis': backend(
    ['data'],
    { enrol: async ({ redis }) => void ((await redis('get', 'founders')) ?? (await redis('incr', 'founders'))) },
    { hasRedis, group: onFirstData },
  ),
  'one founder in Redis': correct(
    { enrol: async ({ redis }) => ({ leads: (await redis('setnx', 'founders', 1)) === 1 }) },
    { hasRedis },
  ),
  'one leader after many statements': correct({
    async enrol(tools) {
      for (let times = 0; times < 3; times++) await tools.sql('update stock set amount = amount + 1');
      return enrolInTurn(tools);
    },
  }),
  'two leaders against a rule': backend([], firstUsers, { fields: oneLeader }),
  'one leader, with a rule about all requests and a wallet from the set-up': correct(
    { enrol: async (tools) => ((await balanceOf(tools.sql, tools.id)) ? enrolInTurn(tools) : [500]) },
    {
      fields: {
        requests: { open: { request: 'POST /open', once: true }, enrol: { request: 'POST /enrol/{{open.body.id}}' } },
        rules: {
          ...oneLeader.rules,
          'many have enrolled': { never: 'select count(*) from members having count(*) < 3', when: 'in the end' },
          'none is lost': { never: 'select 1 where (select count(*) from {{enrol}}) > (select count(*) from members)' },
        },
      },
    },
  ),
};

/** An ignored 503 excuses neither another error nor the data that its request leaves. */
const busy = (name) => ({ fields: { ignore: { statuses: [`${name}.503`] } } });

const IGNORED_503 = {
  'an ignored 503': correct({ mark: (tools) => mark(tools).catch(() => [503]) }, busy('mark')),
  'a 500 beside an ignored 503': backend(['error'], { mark }, busy('mark')),
  'a payout before an ignored 503': backend(
    ['data', 'data'],
    { pay: async ({ sql, id }) => ((await optimistic(sql, id, () => addPayment(sql, id))) ? {} : [503]) },
    busy('pay'),
  ),
  'two rows in a table that is named like a log': backend(
    ['data'],
    {
      async archive({ sql, id }) {
        if (await sql('select version from wallets where id = $1', id)) return;
        await sql('update wallets set version = 1 where id = $1', id);
        await sql("insert into audit_trail values ($1, 'archive')", id);
      },
    },
    { schema: 'create table audit_trail (wallet int, action text)' },
  ),
};

export const CASES = { ...FAULTY, ...CORRECT, ...ISOLATION, 'fifteen requests': WIDE, ...FIRST_DATA, ...IGNORED_503 };
