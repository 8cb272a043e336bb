// One small service with many races. RACE names the handlers that it serves, and REPAIRED chooses their form.
// Each success also writes an audit log and an outbox, which a worker empties, because neither may cause an alarm.
import { randomBytes } from 'node:crypto';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { Redis } from 'ioredis';
import pg from 'pg';

const { RACE, REPAIRED, DATABASE_URL, REDIS_URL, PORT, HOST } = process.env;
const isRepaired = REPAIRED === 'true';
const pool = new pg.Pool({ connectionString: DATABASE_URL }).on('error', console.error);
const redis = new Redis(REDIS_URL).on('error', console.error);

const on =
  (db) =>
  async (text, ...values) =>
    (await db.query(text, values)).rows;
const sql = on(pool);
const newToken = () => randomBytes(16).toString('base64url');

async function transaction(level, work) {
  const client = await pool.connect();
  try {
    await client.query(`begin isolation level ${level}`);
    const result = await work(on(client));
    await client.query('commit');
    return result;
  } catch (error) {
    await client.query('rollback');
    throw error;
  } finally {
    client.release();
  }
}

const open = async () => [201, (await sql('insert into accounts (balance) values (100) returning *'))[0]];

const stock = async () => [201, (await sql('insert into products (stock) values (1) returning id'))[0]];
const locked = isRepaired ? 'for update' : '';

const finish = (id, state, insert) =>
  transaction('read committed', async (sql) => {
    if ((await sql(`select state from orders where id = $1 ${locked}`, id))[0].state !== 'paid') return [409];
    await sql(insert, id);
    await sql('update orders set state = $2, changed = now() where id = $1', id, state);
    return [200, { state }];
  });

const RACES = {
  'double-insert': {
    async signup({ email }) {
      return transaction('read committed', async (sql) => {
        if (isRepaired) await sql('select pg_advisory_xact_lock(hashtext($1))', email);
        const [known] = await sql('select * from users where email = $1', email);
        const [user] = known ? [known] : await sql('insert into users (email) values ($1) returning *', email);
        return [200, { user, all: await sql('select id, email from users order by id desc limit 20') }];
      });
    },
  },
  'lost-update': {
    async view() {
      if (isRepaired) return [200, (await sql("update totals set n = n + 1 where name = 'views' returning n"))[0]];
      const [{ n }] = await sql("select n from totals where name = 'views'");
      await sql("update totals set n = $1 where name = 'views'", Number(n) + 1);
      return [200, { n: Number(n) + 1 }];
    },
  },
  'write-skew': {
    async shift({ shift }) {
      await sql("insert into doctors (shift, name) values ($1, 'ann'), ($1, 'bob')", shift);
      return [201, { shift }];
    },
    // The repaired form answers a serialization failure with 500.
    leave: ({ shift, name }) =>
      transaction(isRepaired ? 'serializable' : 'repeatable read', async (sql) => {
        if ((await sql('select from doctors where shift = $1 and on_call', shift)).length < 2) return [409];
        await sql('update doctors set on_call = false where shift = $1 and name = $2', shift, name);
        return [200];
      }),
  },
  overdraft: {
    open,
    // The repaired form refuses a request that has lost the race for the version.
    async withdraw({ id, amount }) {
      const [{ balance, version }] = await sql('select * from accounts where id = $1', id);
      if (balance < amount) return [409];
      const update =
        'update accounts set balance = balance - $2, version = version + 1, updated_at = now() where id = $1';
      const changed = await sql(`${update} and (version = $3 or $4) returning 1`, id, amount, version, !isRepaired);
      return changed.length === 0 ? [409] : [200, (await sql('select * from accounts where id = $1', id))[0]];
    },
  },
  'one-time-token': {
    issue: async () => [201, (await sql('insert into tokens values ($1) returning token', newToken()))[0]],
    async redeem({ token }) {
      if ((await sql('select from tokens where token = $1 and used_at is null', token)).length === 0) return [409];
      const unused = isRepaired ? 'and used_at is null' : '';
      if ((await sql(`update tokens set used_at = now() where token = $1 ${unused} returning 1`, token)).length === 0) {
        return [409];
      }
      return [200, (await sql('insert into sessions values ($1, $2) returning *', newToken(), Date.now() + 1e6))[0]];
    },
  },
  'redis-read-modify-write': {
    async add({ cart, item }) {
      if (!(await redis.exists('cache:catalog'))) await redis.set('cache:catalog', newToken(), 'PX', 300);
      if (isRepaired) await redis.rpush(`cart:${cart}`, item);
      else
        await redis.set(
          `cart:${cart}`,
          JSON.stringify([...JSON.parse((await redis.get(`cart:${cart}`)) ?? '[]'), item]),
        );
      return [200];
    },
  },
  oversell: {
    stock,
    // It says `sold out` with status 200.
    buy: ({ id }) =>
      transaction('read committed', async (sql) => {
        const [{ stock }] = await sql(`select stock from products where id = $1 ${locked}`, id);
        const [{ sold }] = await sql('select count(*)::int as sold from orders where product = $1', id);
        if (sold >= stock) return [200, { result: 'sold out' }];
        return [
          200,
          { result: 'bought', order: (await sql('insert into orders (product) values ($1) returning *', id))[0] },
        ];
      }),
  },
  'check-then-delete': {
    folder: async () => [201, (await sql('insert into folders default values returning id'))[0]],
    upload: ({ id, name }) =>
      transaction('read committed', async (sql) => {
        if ((await sql(`select from folders where id = $1 ${locked}`, id)).length === 0) return [409];
        return [201, (await sql('insert into files (folder, name) values ($1, $2) returning *', id, name))[0]];
      }),
    remove: ({ id }) =>
      transaction('read committed', async (sql) => {
        await sql(`select from folders where id = $1 ${locked}`, id);
        if ((await sql('select from files where folder = $1', id)).length > 0) return [409];
        await sql('delete from folders where id = $1', id);
        return [200];
      }),
  },
  'half-a-transfer': {
    async pair() {
      const [from, to] = await sql('insert into accounts (balance) values (100), (100) returning id');
      return [201, { from: from.id, to: to.id }];
    },
    transfer: ({ from, to }) =>
      transaction('read committed', async (sql) => {
        await sql('update accounts set balance = balance - 30 where id = $1', from);
        await sql('update accounts set balance = balance + 30 where id = $1', to);
        return [200];
      }),
    balances: ({ from, to }) =>
      transaction(isRepaired ? 'repeatable read' : 'read committed', async (sql) => {
        const read = async (id) => (await sql('select id, balance from accounts where id = $1', id))[0];
        return [200, { accounts: [await read(from), await read(to)] }];
      }),
  },
  'duplicate-number': {
    invoice: () =>
      transaction('read committed', async (sql) => {
        if (isRepaired) await sql('lock table invoices in exclusive mode');
        const [{ n }] = await sql('select count(*)::int + 1 as n from invoices');
        return [201, (await sql('insert into invoices (number) values ($1) returning *', `INV-${n}`))[0]];
      }),
  },
  'ship-and-cancel': {
    order: async () => [201, (await sql('insert into orders default values returning *'))[0]],
    ship: ({ id }) => finish(id, 'shipped', 'insert into parcels ("order", tracking) values ($1, md5(random()::text))'),
    cancel: ({ id }) => finish(id, 'cancelled', 'insert into refunds ("order") values ($1)'),
  },
  'stale-cache': {
    stock,
    // In the repaired form, a reader fills only an empty cache, and a writer overwrites it while it holds the row.
    async price({ id }) {
      const cached = await redis.get(`price:${id}`);
      if (cached !== null) return [200, { price: Number(cached) }];
      const [{ price }] = await sql('select price from products where id = $1', id);
      await redis.set(`price:${id}`, price, 'EX', 3600, ...(isRepaired ? ['NX'] : []));
      return [200, { price }];
    },
    raise: ({ id }) =>
      transaction('read committed', async (sql) => {
        const [{ price }] = await sql('update products set price = price + 5 where id = $1 returning price', id);
        await (isRepaired ? redis.set(`price:${id}`, price, 'EX', 3600) : redis.del(`price:${id}`));
        return [200];
      }),
  },
};

async function work() {
  const [job] = await sql(
    "update outbox set state = 'taken' where id = (select min(id) from outbox where state = 'new') and state = 'new' returning *",
  );
  if (job) await sql('insert into deliveries (topic, worker) values ($1, $2)', job.topic, process.pid);
  if (job) await sql('delete from outbox where id = $1', job.id);
  setTimeout(work, job ? 0 : 700);
}

async function answer(request) {
  const url = new URL(request.url, 'http://host');
  const action = url.pathname.slice(1);
  const input = request.method === 'GET' ? Object.fromEntries(url.searchParams) : await json(request);
  const [status, body = {}] = await RACES[RACE][action](input).catch((error) => [500, { error: error.message }]);
  await sql(
    `with noted as (insert into audit_log (action, status) values ($1, $2))
     insert into outbox (topic) select $1 where $2 < 300`,
    action,
    status,
  );
  return [status, { ...body, requestId: newToken(), servedAt: new Date() }];
}

if (process.argv[2] === 'worker') await work();
else {
  createServer(async (request, response) => {
    const [status, body] = await answer(request);
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  }).listen(Number(PORT), HOST);
}
