/** Tests which changes are seen in a real PostgreSQL and Redis. */
import { expect, test } from 'vitest';
import { WorldStage } from '../../testing/episodes/world-stage.ts';
import { reasonWithout } from '../../testing/sim/server/servers.ts';
import { Changes } from './changes.ts';

const seenBy = (changes: Changes) => async () =>
  (await changes.look()).map(({ name, before, after }) => JSON.stringify([name, before, after])).sort();

const noPostgres = reasonWithout('postgres');
test.skipIf(noPostgres)(noPostgres ?? 'rows of PostgreSQL', () =>
  WorldStage.withPostgres(async (world, admin) => {
    const changes = new Changes(world.stage.inspector, [{ name: 'db', kind: 'sql' }]);
    const seen = seenBy(changes);
    const after = (sql: string) => admin.client.query(sql).then(seen);
    expect(await seen()).toEqual([]);
    await after(`create table "a b" (t int primary key, n int); insert into "a b" values (1, 0), (2, 0);
      create schema s; create table s.bag (n int); insert into s.bag values (1), (1);
      create table large as select generate_series(0, 20000)`);
    expect([...changes.tooLarge]).toEqual(['large']);
    expect(await after('update s.bag set n = n')).toEqual([]);
    expect(await after('delete from "a b" where t = 1; insert into "a b" values (3, 0)')).toEqual([
      '["a b",null,{"t":3,"n":0}]',
      '["a b",{"t":1,"n":0},null]',
    ]);
    expect(await after('update s.bag set n = 5 where ctid = (select min(ctid) from s.bag)')).toEqual([
      '["s.bag",{"n":1},{"n":5}]',
    ]);
    // A transaction that is open during a look shows when it has ended.
    expect(await after('begin; savepoint x; update "a b" set n = 7 where t = 2')).toEqual([]);
    expect(await after('commit')).toEqual(['["a b",{"t":2,"n":0},{"t":2,"n":7}]']);
    expect(await seen()).toEqual([]);
  }),
);

test.skipIf(noPostgres)(noPostgres ?? 'other objects of PostgreSQL, and changes that write no row', () =>
  WorldStage.withPostgres(async (world, admin) => {
    const changes = new Changes(world.stage.inspector, [{ name: 'db', kind: 'sql' }]);
    const after = (sql: string) => admin.client.query(sql).then(seenBy(changes));
    await after(`create unlogged table a (id int primary key, n numeric); create table heir () inherits (a);
      create table b (id int primary key, n numeric); create table wide (bytes bytea, list bigint[], doc jsonb, long text);
      create materialized view sums as select id, sum(n) from a group by id with no data; create type mood as enum ()`);
    const steps: readonly (readonly [string, ...string[]])[] = [
      ['insert into heir values (1, 0.1000000000000000001)', '["heir",null,{"id":1,"n":"0.1000000000000000001"}]'],
      ['insert into a values (2, 1.50)', '["a",null,{"id":2,"n":1.5}]'],
      ['update heir set n = 1', '["heir",{"id":1,"n":"0.1000000000000000001"},{"id":1,"n":1}]'],
      ['refresh materialized view sums', '["sums",null,{"id":1,"sum":1}]', '["sums",null,{"id":2,"sum":1.5}]'],
      [
        'truncate heir; refresh materialized view sums',
        '["heir",{"id":1,"n":1},null]',
        '["sums",{"id":1,"sum":1},null]',
      ],
      [
        `insert into wide values ('\\xff', '{9007199254740993}', '{"n": 1e-30}', repeat('x', 99999) || 'y')`,
        `["wide",null,{"bytes":"\\\\xff","list":["9007199254740993"],"doc":{"n":"0.${'0'.repeat(29)}1"},"long":"${'x'.repeat(99999)}y"}]`,
      ],
      ['insert into b values (5, 5)', '["b",null,{"id":5,"n":5}]'],
      [
        'alter table b add c int default 3',
        '["b",{"id":5,"n":5},{"id":5,"n":5,"c":3}]',
        '["pg_catalog",null,{"type":"column","name":"public.b.c integer"}]',
        '["pg_catalog",null,{"type":"default value","name":"for public.b.c"}]',
      ],
      ['create index own on b (n)', '["pg_catalog",null,{"type":"index","name":"public.own"}]'],
      ["alter type mood add value 'glad'", `["pg_catalog",null,{"type":"label","name":"public.mood 'glad'"}]`],
      ['create role clerk', '["pg_catalog",null,{"type":"role","name":"clerk"}]'],
      ['create temporary table scratch (id serial primary key, n text default 1); insert into scratch default values'],
    ];
    for (const [sql, ...expected] of steps) expect.soft(await after(sql), sql).toEqual(expected);
    expect(await after('drop table b')).toContain('["b",{"id":5,"n":5,"c":3},null]');
    await admin.client.query('create table late as select generate_series(0, 20000)');
    expect((await changes.look()).filter(({ unread }) => unread)).toMatchObject([{ name: 'late' }]);
  }),
);

const noRedis = reasonWithout('redis-server');
test.skipIf(noRedis)(noRedis ?? 'keys of Redis', () =>
  WorldStage.withRedis(async (world, admin) => {
    const seen = seenBy(new Changes(world.stage.inspector, [{ name: 'db', kind: 'redis' }]));
    await admin.multi().set('a key', 1).hset('hash', 'f', 1).zadd('zset', 2, 'm').rpush('list', 'x').exec();
    expect(await seen()).toEqual([
      '["a key",null,"1"]',
      '["hash",null,{"f":"1"}]',
      '["list",null,["x"]]',
      '["zset",null,{"m":"2"}]',
    ]);
    await admin.multi().incr('a key').del('list').select(3).xadd('stream', '*', 'f', 1).select(0).exec();
    expect(await seen()).toEqual([
      '["a key","1","2"]',
      '["list",["x"],null]',
      '["stream",null,{"f":"1"}]',
      '["stream",null,{}]',
    ]);
    expect(await seen()).toEqual([]);
  }),
);
