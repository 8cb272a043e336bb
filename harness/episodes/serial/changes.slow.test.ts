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
    expect(await seen()).toEqual(['["a key","1","2"]', '["list",["x"],null]', '["stream",null,1]']);
    expect(await seen()).toEqual([]);
  }),
);
