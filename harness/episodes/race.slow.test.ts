/** Races of real drivers at the gate, against a real PostgreSQL and Redis. The oracle of the reduction is the same race without it. */
import * as fc from 'fast-check';
import type { Redis } from 'ioredis';
import type { Pool } from 'pg';
import { expect, test } from 'vitest';
import { type Contest, WITHOUT_REDUCTION, WorldStage } from '../testing/episodes/world-stage.ts';
import type { Session } from '../testing/sim/server/postgres-scenarios.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';
import { Following } from './following.ts';
import { playKill } from './kill.ts';
import { Orders } from './orders.ts';
import { type Request, Waiter } from './stage.ts';

const SCHEMA = `
  create table x (id int primary key, n int);
  create table y (id int primary key, n int);
  create table child (x int references x on delete cascade);
  create view seen as select n from y;
  create function copy() returns trigger language plpgsql as $$ begin update y set n = n + 100; return null; end $$;
  create table watched (n int);
  create trigger copy after insert on watched execute function copy()`;
const RESET = 'delete from x; delete from y; insert into x values (1, 0); insert into y values (1, 0)';
const STATE = 'select (select n from x), (select n from y), (select count(*) from child)';

/** A handler answers with all that it has seen. `$1` is made of that, so a write shows what was read before it. */
function sqlContest(admin: Session, pool: Pool, handlers: readonly (readonly string[])[], reset = RESET): Contest {
  const handle = async (statements: readonly string[], actor: number) => {
    const client = await pool.connect();
    const seen: unknown[] = [];
    for (const text of statements) {
      const values = text.includes('$1') ? [3 * (Number(seen.findLast(Number)) || 0) + actor + 1] : [];
      // With a name, the driver sends the text only once for each connection.
      const asked = client.query({
        text,
        values,
        rowMode: 'array',
        ...(values.length > 0 && { name: text.slice(-60) }),
      });
      seen.push(
        ...(await asked.then(
          ({ rows = [] }) => rows.flat(),
          ({ code }) => [`error ${code}`],
        )),
      );
    }
    client.release();
    return seen;
  };
  return {
    async prepare() {
      await admin.ask(reset);
      return handlers.map((statements, actor) => () => handle(statements, actor));
    },
    state: () => admin.ask(STATE),
  };
}

/** Fails if the reduction loses an outcome. */
async function compare(world: WorldStage, contest: Contest) {
  const [all, reduced] = [await world.enumerate(contest, WITHOUT_REDUCTION), await world.enumerate(contest)];
  expect([all.strayed, reduced.strayed]).toEqual([0, 0]);
  expect(reduced.outcomes).toEqual(all.outcomes);
  return { outcomes: all.outcomes, orders: [all.tried, reduced.tried], hasDoubt: all.hasDoubt };
}

const [READ, WRITE] = ['select n from x', 'update x set n = $1'];
const inTransaction = (...statements: readonly string[]) => ['begin', ...statements, 'commit'];

const noPostgres = reasonWithout('postgres');
test.skipIf(noPostgres)(noPostgres ?? 'locks, deadlocks, snapshots and pools of PostgreSQL', () =>
  WorldStage.withPostgres(async (world, admin) => {
    await admin.client.query(SCHEMA);
    const pool = world.pool(3);
    const race = (...handlers: (readonly string[])[]) => compare(world, sqlContest(admin, pool, handlers));

    expect(await race([READ, WRITE], [READ, WRITE])).toEqual({
      outcomes: ['0 | 0 | 1,0,0', '0 | 0 | 2,0,0', '0 | 1 | 5,0,0', '2 | 0 | 7,0,0'],
      orders: [6, 4],
      hasDoubt: false,
    });
    expect((await race([READ, WRITE], ['select * from seen', 'delete from y'], [READ])).orders).toEqual([30, 2]);

    const locked = inTransaction(`${READ} for update`, WRITE);
    expect(await race(locked, locked)).toMatchObject({ outcomes: ['0 | 1 | 5,0,0', '2 | 0 | 7,0,0'], hasDoubt: false });

    const crossed = await race(inTransaction(WRITE, 'update y set n = 1'), inTransaction('update y set n = 2', WRITE));
    expect(crossed.outcomes).toEqual([
      ' |  | 1,1,0',
      ' |  | 2,2,0',
      ' | error 40P01 | 1,1,0',
      'error 40P01 |  | 2,2,0',
    ]);

    // Each has its implicit commit as a step of its own.
    const guarded = ['insert into child select $1::int / $1 where not exists (select from child)'];
    expect((await race(guarded, guarded)).outcomes).toEqual([' |  | 0,0,1', ' |  | 0,0,2']);

    // The error frees the lock before the rollback does.
    const probed = await race(inTransaction(WRITE, 'select 1 / 0'), [`${READ} for update nowait`]);
    expect(probed.outcomes).toEqual(['error 22012 | 0 | 0,0,0', 'error 22012 | error 55P03 | 0,0,0']);

    const snapshot = ['begin isolation level repeatable read', 'select n from y', WRITE, 'commit'];
    expect((await race(snapshot, [WRITE])).outcomes).toContain('0,error 40001 |  | 2,0,0');

    const created = await race(
      ['create table late as select 1 n', 'delete from late', 'drop table late'],
      ['table late'],
    );
    expect(created.outcomes).toEqual([' |  | 0,0,0', ' | 1 | 0,0,0', ' | error 42P01 | 0,0,0']);

    // The second request gets the connection only after the first one, so it never stands at the gate beside it.
    const narrow = await compare(world, sqlContest(admin, world.pool(1), [locked, locked]));
    expect(narrow).toEqual({ outcomes: ['0 | 1 | 5,0,0'], orders: [1, 1], hasDoubt: true });
  }),
);

const GUARDED = 'insert into child select 1 where not exists (select from child)';
const ROUTINES = `${SCHEMA};
  create function add(k int) returns void language sql as '${GUARDED}';
  create procedure adds(k int) language sql as 'select add(k)';
  create procedure commits() language plpgsql as 'begin ${GUARDED}; commit; end';
  create function adding() returns trigger language plpgsql as 'begin perform add(1); return null; end';
  create table early (n int);
  create trigger adding after insert on early for each row execute function adding();
  create table late (n int);
  create constraint trigger adding after insert on late initially deferred for each row execute function adding()`;
const [ONCE, TWICE] = [' |  | 0,0,1', ' |  | 0,0,2'];

test.skipIf(noPostgres)(noPostgres ?? 'the spelling of a statement hides no race with its commit', () =>
  WorldStage.withPostgres(async (world, admin) => {
    await admin.client.query(ROUTINES);
    const pool = world.pool(2);
    const twice = (...statements: string[]) => sqlContest(admin, pool, [statements, statements]);
    for (const sql of [
      GUARDED,
      "/* it's /* a */ comment */ SELECT ADD(k => $1); -- b",
      'call adds($1)',
      'call adds(1)',
      `do $$ begin ${GUARDED}; end $$`,
      'insert into early values ($1)',
      'with old as (update child set x = 1 returning x) insert into child select 1 where not exists (table old)',
    ])
      expect(await world.enumerate(twice(sql)), sql).toMatchObject({
        outcomes: [ONCE, TWICE],
        strayed: 0,
        hasDoubt: false,
      });

    for (const sql of [
      WRITE,
      `with w as (${WRITE} returning x.*) table w`,
      'insert into x values (1, $1) on conflict (id) do update set n = 1',
    ])
      expect((await world.enumerate(twice(sql))).tried, sql).toBe(2);

    for (const sql of [
      `begin; ${GUARDED}; commit`,
      `${GUARDED}; select 2`,
      'call commits()',
      'insert into late values (1)',
    ]) {
      const orders = new Orders();
      const free = [];
      while (orders.left > 0) {
        const walk = orders.next();
        const { raced } = await world.play(twice(sql), walk);
        walk.end(raced);
        expect(raced.doubt, sql).toBe('a statement could not be separated from its commit');
        if (raced.order[0]?.withNext) free.push(raced);
      }
      expect([orders.tried, free.length]).toEqual([2, 4]);
      const order = free[0]?.order ?? [];
      expect((await world.play(twice(sql), new Following(order))).raced.order).toEqual(order);
    }
  }),
);

test.skipIf(noPostgres)(noPostgres ?? 'orders and kills of 0.3.0 keep their meaning, and a timeout spoils a race', () =>
  WorldStage.withPostgres(async (world, admin) => {
    await admin.client.query(ROUTINES);
    const pool = world.pool(2);
    for (const [sql, labels, expected] of [
      ['select add($1)', ['select add(?)', 'commit'], TWICE],
      ['call adds($1)', ['call adds(?)'], ONCE],
      ["call /* it's */ adds('1')", ["call /* it??')"], ONCE],
    ] as const) {
      const order = labels.flatMap((statement) => [0, 1].map((request) => ({ request, statement })));
      const chooser = new Following(order);
      const { outcome } = await world.play(sqlContest(admin, pool, [[sql], [sql]]), chooser);
      expect([outcome, chooser.missed], sql).toEqual([expected, []]);
    }

    const statements = ['select add($1)', 'call adds($1)', 'update y set n = (select $1::int)', WRITE];
    await world.play(sqlContest(admin, pool, [statements]), new Following([]));
    await admin.ask(RESET);
    const states: string[] = [];
    const killAndRestart = async () => void states.push(String(await admin.ask(STATE)));
    const kill = { service: 'api', statement: 'commit', isEmpty: true, time: 2 };
    await playKill({ ...world.stage, shapes: [], killAndRestart }, { client: 0 } as Request, kill, 100);
    expect(states).toEqual(['0,1,1']);

    for (const [ms, isWhole] of [
      [10, true],
      [world.stage.timeoutMs, false],
    ] as const) {
      const fail = () => new Waiter(world.stage.clock).sleep(ms).then(() => new Error('any words'));
      const { raced } = await world.play({ prepare: async () => [fail], state: async () => '' }, new Following([]));
      expect(raced.isWhole).toBe(isWhole);
    }
  }),
);

const binomial = (n: number, k: number): number => (k === 0 ? 1 : (binomial(n - 1, k - 1) * n) / k);
const RUNS = Number(process.env.HARNESS_SEEDS ?? 2) * 5;
const twoOf = <T>(handler: fc.Arbitrary<T>) => fc.array(handler, { minLength: 2, maxLength: 2 });

// Each kind of conflict shows between two handlers of two statements and a commit.
test.skipIf(noPostgres)(noPostgres ?? 'random handlers of PostgreSQL have the same outcomes with reduction', () =>
  WorldStage.withPostgres(async (world, admin) => {
    await admin.client.query(SCHEMA);
    const pool = world.pool(2);
    const statement = fc.constantFrom(
      ...[READ, WRITE, `${READ} for update`, `${READ} for share skip locked`, 'select 1 / 0'],
      ...['select n from seen', 'update y set n = $1', 'insert into watched values (1)'],
      ...['insert into child values (1)', 'select count(*) from child', 'delete from x'],
      ...['select pg_try_advisory_xact_lock(1)', 'select pg_advisory_xact_lock(1)'],
    );
    const level = fc.constantFrom('', '', 'read committed', 'read committed', 'repeatable read', 'serializable');
    const handler = fc
      .tuple(level, fc.array(statement, { minLength: 1, maxLength: 2 }))
      .map(([one, list]) => (one === '' ? list : [`begin isolation level ${one}`, ...list, 'commit']));
    const property = fc.property(twoOf(handler), async ([a = [], b = []]) => {
      const { orders } = await compare(world, sqlContest(admin, pool, [a, b]));
      if (![...a, ...b].includes('commit')) expect(orders[0]).toBe(binomial(a.length + b.length, a.length));
    });
    await fc.assert(property, { numRuns: RUNS, endOnFailure: true });
  }),
);

// Two rows show each way in which statements on different rows meet: a unique index, a foreign key, and a moved row.
test.skipIf(noPostgres)(noPostgres ?? 'telling rows apart loses no outcome, with fresh keys in each episode', () =>
  WorldStage.withPostgres(async (world, admin) => {
    await admin.client.query(
      'create table p (id int primary key, u int unique, n int); create table c (p int references p)',
    );
    const pool = world.pool(2);
    const forms = [
      'select n, u from p where id = #',
      'select n from p where id = # for update',
      'select count(*) from p where n = 0',
      'update p set n = $1 where id = #',
      'update p set u = 7 where id = #',
      'update p set id = @3 where id = #',
      'delete from p where id = #',
      'insert into p (id, u) values (#, 7)',
      'insert into c (p) values (#)',
      'insert into p (id, u) values (#, 1) on conflict (u) do update set n = 9',
      'select count(*) from c where p = #',
    ];
    const statement = fc.constantFrom(...forms.flatMap((form) => [1, 2, 3].map((row) => form.replace('#', `@${row}`))));
    const handler = fc
      .tuple(fc.boolean(), twoOf(statement))
      .map(([isOne, list]) => (isOne ? inTransaction(...list) : list));
    const contestOf = (handlers: readonly (readonly string[])[]): Contest => ({
      prepare(episode) {
        const fresh = (sql: string) => sql.replaceAll('@', String(episode));
        const reset = fresh('delete from c; delete from p; insert into p values (@1, 1, 0), (@2, 2, 0)');
        return sqlContest(
          admin,
          pool,
          handlers.map((list) => list.map(fresh)),
          reset,
        ).prepare(episode);
      },
      state: () => admin.ask('select id % 10, u, n, (select count(*) from c where c.p = id) from p order by id'),
    });
    const apart = [1, 2].map((row) => [READ, WRITE].map((sql) => `${sql.replace('x', 'p')} where id = @${row}`));
    expect((await compare(world, contestOf(apart))).orders).toEqual([6, 1]);
    const property = fc.property(twoOf(handler), async (handlers) => void (await compare(world, contestOf(handlers))));
    await fc.assert(property, { numRuns: RUNS, endOnFailure: true });
  }),
);

type RedisStep = (redis: Redis, key: (name: string) => string, actor: number) => Promise<unknown>;

/** Each episode has new keys. */
function redisContest(admin: Redis, clients: readonly Redis[], handlers: readonly (readonly RedisStep[])[]): Contest {
  const handle = async (episode: number, actor: number) => {
    const seen = [];
    for (const step of handlers[actor] ?? []) {
      seen.push(await step(clients[actor] ?? admin, (name) => `${name}:${episode}`, actor));
    }
    return JSON.stringify(seen);
  };
  return {
    prepare: async (episode) => handlers.map((_, actor) => () => handle(episode, actor)),
    state: (episode) => admin.mget(`a:${episode}`, `b:${episode}`),
  };
}

/** By the number of their boundaries. */
const REDIS_STEPS: readonly (readonly [number, RedisStep])[] = [
  [1, (redis, key) => redis.get(key('a'))],
  [1, (redis, key) => redis.get(key('b'))],
  [1, (redis, key, actor) => redis.append(key('a'), actor)],
  [1, (redis, key, actor) => redis.setnx(key('b'), actor)],
  [1, (redis, key, actor) => redis.multi().get(key('a')).append(key('b'), actor).exec()],
  [1, (redis, key, actor) => redis.eval("return redis.call('append', ARGV[1], ARGV[2])", 0, key('a'), actor)],
  [2, (redis, key, actor) => redis.pipeline().get(key('b')).append(key('a'), actor).exec()],
  [2, (redis, key, actor) => redis.watch(key('a')).then(() => redis.multi().append(key('b'), actor).exec())],
];

const noRedis = reasonWithout('redis-server');
test.skipIf(noRedis)(noRedis ?? 'random handlers of Redis have the same outcomes with reduction', () =>
  WorldStage.withRedis(async (world, admin) => {
    const clients = [await world.redis(), await world.redis()];
    const handler = fc.array(fc.constantFrom(...REDIS_STEPS), { minLength: 1, maxLength: 2 });
    const property = fc.property(twoOf(handler), async (handlers) => {
      const [a = 0, b = 0] = handlers.map((steps) => steps.reduce((sum, [count]) => sum + count, 0));
      const contest = redisContest(
        admin,
        clients,
        handlers.map((steps) => steps.map(([, step]) => step)),
      );
      expect((await compare(world, contest)).orders[0]).toBe(binomial(a + b, a));
    });
    await fc.assert(property, { numRuns: 2 * RUNS });

    const take: RedisStep = async (redis, key) => (await redis.blpop(key('jobs'), 5))?.[1];
    const give: RedisStep = (redis, key) => redis.rpush(key('jobs'), 'job');
    expect(await compare(world, redisContest(admin, clients, [[take], [give]]))).toEqual({
      outcomes: ['["job"] | [1] | ,'],
      orders: [2, 2],
      hasDoubt: false,
    });
  }),
);

test.skipIf(noRedis)(noRedis ?? 'requests of one process take their places on a shared connection in every order', () =>
  WorldStage.withRedis(async (world, admin) => {
    world.replicas = 1;
    const [shared, ...own] = [await world.redis(), await world.redis(), await world.redis()];
    const aside: RedisStep = (redis, key, actor) => redis.get(key(`${actor}`));
    const append: RedisStep = (_, key, actor) => shared.append(key('a'), actor);
    const handler = [aside, append, aside, append];
    const { outcomes, hasDoubt } = await compare(world, redisContest(admin, own, [handler, handler]));
    expect([outcomes.length, hasDoubt]).toEqual([binomial(4, 2), false]);
  }),
);
