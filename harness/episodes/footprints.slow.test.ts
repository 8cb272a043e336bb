/** The footprints of statements, by the catalog of a real PostgreSQL and the command table of a real Redis. */
import { expect, test } from 'vitest';
import type { Statement } from '../environments/gate/gate.ts';
import { WorldStage } from '../testing/episodes/world-stage.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';
import { type Access, conflict, type Footprint } from './footprint.ts';

const SCHEMA = `
  create table a (id int primary key, n int);
  create table b (id int primary key, n int);
  create table log (id serial, line text);
  create table "Odd ""T"".x" (n int);
  create table ${'long'.repeat(20)} (n int);
  create schema other;
  create table twin (n int);
  create table other.twin (n int);
  create view seen as select * from a;
  create view nested as select * from seen join b using (id, n);
  create view locking as select * from a for update;
  create materialized view frozen as select * from a;
  create table whole (n int) partition by list (n);
  create table part partition of whole default;
  create table parent (id int primary key, n int);
  create table child (id int primary key, parent int references parent on delete cascade on update cascade);
  create table grandchild (child int references child on delete set null);
  create table late (b int references b deferrable initially deferred);
  create function note() returns trigger language plpgsql as $$ begin
    if tg_op = 'DELETE' then insert into log (line) values ('x'); end if; return null; end $$;
  create table watched (n int);
  create trigger note after delete on watched for each row execute function note();
  create table ruled (n int);
  create rule also as on insert to ruled do also delete from a;
  create table private (n int);
  create policy own on private using (n in (select n from b));
  create function total() returns bigint language sql stable as 'select count(*) from a';
  create function bump() returns int language plpgsql as $$ begin update b set n = total(); return bump(); end $$;
  create procedure bumps() language sql as 'select bump()';
  create function dynamic() returns void language plpgsql as $$ begin execute 'delete from a'; end $$;
  create function atomic() returns int language sql begin atomic delete from a returning 1; end;
  create function size(twin) returns bigint language sql stable as 'select total()';
  create table counted (id int generated always as identity, n bigint default total(), m int);`;

/** `w` is written, `l` only locked, and `r` only read. */
function shown(footprint: Footprint): string {
  if (footprint === 'all') return footprint;
  const { reads, locks, writes } = footprint;
  const names = [...new Set([...reads, ...locks, ...writes])].sort();
  const letterOf = (name: string) => (writes.has(name) ? 'w' : locks.has(name) ? 'l' : 'r');
  return names
    .filter((name) => letterOf(name) !== 'r' || !/holder of|all keys/.test(name))
    .map((name) => `${letterOf(name)} ${name.replace(/^db\//, '').replace('public.', '')}`)
    .join(', ');
}

const LOGIN = 'user postgres database postgres';
const statementOf = (protocol: string, commands: readonly (readonly string[])[], settings = [LOGIN]) =>
  ({ commands, connection: { route: { server: 'db', protocol }, session: { settings } } }) as unknown as Statement;

/** The last statement of each list has the footprint. */
const SQL: readonly (readonly [string | readonly string[], string])[] = [
  ['select 1', ''],
  ['SELECT * FROM A x, "b" WHERE x.n = $1', 'r a, r b'],
  ["select 'from a', E'\\' b', $x$ log $x$ -- a\n /* b */", ''],
  ['select /* /* */ */ 1', ''],
  ['select * from U&"\\0061"', 'all'],
  ['select * from "A"', ''],
  ['delete from "Odd ""T"".x"', 'w "Odd ""T"".x"'],
  [`delete from ${'long'.repeat(20)}`, `w ${'long'.repeat(20).slice(0, 63)}`],
  ['select * from twin', 'r other.twin, r twin'],
  ['update only other . twin set n = 1', 'w other.twin'],
  ['insert into a select * from b', 'w a, r b'],
  ['insert into a values (1) on conflict (id) do update set n = 1', 'w a'],
  ['merge into a using b on true when matched then update set n = 1', 'w a, r b'],
  ['with gone as (delete from a returning *) select * from gone, twin', 'r other.twin, w a, r twin'],
  ['select * from a; delete from a', 'w a'],
  ['select * from a for no key update', 'l a'],
  ['select * from seen for share', 'l a'],
  ['select * from a for update skip locked', 'w (holder of a), l a'],
  ['select * from nested', 'r a, r b'],
  ['delete from seen', 'w a'],
  ['select * from locking', 'all'],
  ['select * from frozen', 'r frozen'],
  ['select * from whole', 'r part, r whole'],
  ['insert into whole values (1)', 'w part, w whole'],
  ['insert into child values (1, 1)', 'w child, l parent'],
  ['update parent set n = 1 where id = 1', 'w parent'],
  ['update parent set n = (select 1 where true), id = 2', 'w child, l grandchild, w parent'],
  ['delete from parent', 'w child, w grandchild, w parent'],
  ['insert into watched values (1)', 'w watched'],
  ['delete from watched', 'l (sequence log_id_seq), w log, w watched'],
  ['insert into ruled values (1)', 'all'],
  ['select * from private', 'r b, r private'],
  ['select total()', 'r a'],
  ['select t.size from public.twin t', 'r a, r twin'],
  ['select bump()', 'r a, w b'],
  ['CALL bumps()', 'r a, w b'],
  ['select dynamic()', 'all'],
  ['select atomic()', 'all'],
  ['insert into counted (m) values (1)', 'l (sequence counted_id_seq), r a, w counted'],
  ['update counted set m = 1', 'w counted'],
  ["select nextval('log_id_seq')", 'l (sequence counted_id_seq), l (sequence log_id_seq)'],
  ['select now(), random(), gen_random_uuid()', ''],
  ['select pg_terminate_backend(1)', 'all'],
  ["select table_to_xml('a', true, true, '')", 'all'],
  ['select * from pg_locks', 'all'],
  ['select pg_advisory_lock(1)', 'l (advisory locks)'],
  ['select pg_catalog.pg_try_advisory_lock(1)', 'l (advisory locks), w (holder of (advisory locks))'],
  ["select pg_notify('a', '')", 'w (notifications)'],
  ...[
    'select * into c from a',
    'lock a',
    'truncate a',
    'execute p',
    'fetch c',
    "do 'begin end'",
    'delete from unknown',
  ].map((sql) => [sql, 'all'] as const),
  [['begin', 'delete from a'], 'l a'],
  [['begin', 'notify jobs'], ''],
  [['begin', 'notify jobs', 'commit'], 'w (notifications)'],
  [['begin', 'select * from a', 'commit'], ''],
  [['begin', 'delete from a', 'select * from b for update', 'end'], 'w a, l b'],
  [['begin', 'delete from a', 'rollback'], 'l a'],
  [['begin', 'savepoint s', 'delete from a', 'rollback to s'], 'l a'],
  [['begin', 'delete from a', 'savepoint s', 'rollback to s', 'commit'], 'w a'],
  [['begin', 'delete from a', 'commit and chain', 'delete from watched where false', 'select 1'], ''],
  [['begin; delete from a; commit'], 'w a'],
  [['begin', 'insert into late select n from a', 'commit'], 'r a, l b, w late'],
  [['begin', 'insert into late values (1)', 'set constraints all immediate'], 'l b, l late'],
  [['begin', 'lock a', 'commit'], 'all'],
  [['begin', 'select pg_advisory_xact_lock(1)', 'commit'], 'l (advisory locks)'],
  [['begin isolation level repeatable read', 'select 1', 'select * from a'], 'r a'],
  [['begin', 'set transaction isolation level serializable', 'select 1', 'commit'], 'l (serializable transactions)'],
];

const noPostgres = reasonWithout('postgres');
test.skipIf(noPostgres)(noPostgres ?? 'statements of PostgreSQL', () =>
  WorldStage.withPostgres(async (world, admin) => {
    const of = (sql: string | readonly string[], settings?: string[]) => {
      const commands = [sql].flat().map((text) => [text]);
      return world.footprints.of(statementOf('postgres', commands.slice(-1), settings), commands);
    };
    const change = async (sql: string) => {
      await admin.client.query(sql);
      world.noteRequest();
    };
    // The catalog is read while a transaction has locked the tables.
    await change(SCHEMA);
    await change('begin; lock a, b, seen, parent, private, counted, whole');
    const found = [];
    for (const [sql] of SQL) found.push([sql, shown(await of(sql))]);
    expect(found).toEqual(SQL);
    await change('commit');

    expect(await of('select 1', ['user postgres database shop'])).toBe('all');
    expect(await of('select 1', ['user shop'])).toBe('all');
    const repeatable = [LOGIN, "set default_transaction_isolation = 'repeatable read'"];
    expect(shown(await of(['begin', 'select 1'], repeatable))).toMatch(/r a, r b, /);
    expect(shown(await of(['begin', 'select 1']))).toBe('');

    await change('create table later (n int); create trigger note after delete on a execute function note()');
    expect(shown(await of('delete from a using later'))).toBe('l (sequence log_id_seq), w a, r later, w log');
    await change("create function same(int, text) returns bool language sql as 'select total() > 0'");
    await change('create operator === (function = same, leftarg = int, rightarg = text)');
    expect(shown(await of("select 1 === 'x'"))).toBe('r a');
    await change('alter database postgres set default_transaction_isolation = serializable');
    expect(shown(await of('select 1'))).toContain('l (serializable transactions)');
  }),
);

const ROWS_SCHEMA = `${SCHEMA};
  create table users (id int primary key, email text unique, token uuid, price numeric, n int);
  create unique index on parent (abs(n));
  create table stamped (id int primary key, n int);
  create trigger note before update on stamped for each row execute function note()`;
const [FIRST, UUID] = ['update a set n = 0 where id = 1', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'];

/** `$1` is 2 as text, and `$2` is 1 in binary form. */
const PAIRS: readonly (readonly [string, string, boolean])[] = [
  [FIRST, 'SELECT x.* FROM "a" AS x WHERE (x."id" = $1::int AND (n = 1 OR n = 2)) LIMIT 1 FOR UPDATE', false],
  [FIRST, "delete from a where id in ('2')", false],
  [FIRST, 'insert into a (id, n) values (2, 0), (3, 0) on conflict (id) do update set n = 1', false],
  [FIRST, 'insert into a (id, n) values (2, 0), (1, 0)', true],
  [FIRST, 'update a set id = 1 where id = 2', true],
  ...[
    'id = $2',
    "id = ' 01'",
    'id = 1.0',
    'id = 2 - 1',
    'id <= 2',
    'not id = 2',
    'id = 2 is false',
    'id in (2, 1)',
    'n = 5',
    'id = 2 and true or true',
    'case when true and id = 2 and true then false else true end',
    'id = 2 and n = total()',
    'id = 2 and exists (table a)',
    'id = 2 union select * from a',
  ].map((condition) => [FIRST, `select * from a where ${condition}`, true] as const),
  [FIRST, 'select * from a, a y where y.id = 2', true],
  [FIRST, 'select * from a y (n, id) where id = 2', true],
  ['update a set n = 2 where n = 1', 'select * from a where n = 2', true],
  ['delete from a where id = 2', 'select * from a where id = $2', false],
  ['update users set n = 1 where id = 1', 'update users set n = 1 where id = 2', false],
  ["update users set email = 'e' where id = 1", 'delete from users where id = 2', true],
  ["insert into users (id, email) values (1, 'e')", "insert into users (id, email) values (2, 'e')", true],
  [`delete from users where token = '${UUID}'`, `select from users where token = '{${UUID.toUpperCase()}}'`, true],
  ["delete from users where price = '1.0'", "select from users where price = '1'", true],
  ['update parent set n = 1 where id = 1', 'update parent set n = -1 where id = 2', true],
  ['update stamped set n = 1 where id = 1', 'select from stamped where id = 2', true],
  ['insert into counted (m) values (1)', 'select from counted where m = 2', false],
  ['insert into late (b) values (1)', 'update b set n = 1 where id = 1', false],
  ['insert into late (b) values (1)', 'select from b where id = 1 for update', true],
  ['insert into late (b) values (1)', 'delete from b where id = 1', true],
];

const accessText = (access: Access) => (access === 'all' ? access : `${[...access.reads]} > ${[...access.writes]}`);

test.skipIf(noPostgres)(noPostgres ?? 'rows are told apart only where that is safe', () =>
  WorldStage.withPostgres(async ({ footprints }, admin) => {
    await admin.client.query(ROWS_SCHEMA);
    const parameters = [{ bytes: Buffer.from('2') }, { bytes: Buffer.of(0, 1), isBinary: true, type: 21 }];
    const statement = (sql: string) => statementOf('postgres', [Object.assign([sql], { parameters })]);
    for (const [one, other, expected] of PAIRS) {
      const [a, b] = [await footprints.of(statement(one), []), await footprints.of(statement(other), [])];
      expect.soft([conflict(a, b), conflict(b, a)], `${one}; ${other}`).toEqual([expected, expected]);
    }
    for (const [sql, expected] of Object.entries({
      'insert into child values (1, 1)': ' > child',
      'insert into a values (1) on conflict do nothing': 'a > a',
      'with x as (delete from other.twin) select 1': 'other.twin > other.twin',
      commit: ' > ',
    }))
      expect(accessText(await footprints.accessOf(statement(sql)))).toBe(expected);
  }),
);

const REDIS = [
  ['GET a', 'r a'],
  ['mget a b', 'r a, r b'],
  ['MSET a 1 b 2', 'w a, w b'],
  ['set a 1 nx px 5', 'w a'],
  ['blpop a b 0', 'w a, w b'],
  ['xread count 1 streams a b 0 0', 'r a, r b'],
  ['zunionstore a 2 b c', 'w a, w b, w c'],
  ['watch a; incr b; exec', 'r a, w b'],
  ['publish a 1', 'w (channels)'],
  ['time', ''],
  ...['evalsha 0f 1 a', 'fcall f 1 a', 'sort a by w_*', 'keys *', 'scan 0', 'flushdb', 'nonsense a'].map((command) => [
    command,
    'w (all keys)',
  ]),
];

const noRedis = reasonWithout('redis-server');
test.skipIf(noRedis)(noRedis ?? 'commands of Redis', () =>
  WorldStage.withRedis(async ({ footprints }) => {
    const found = [];
    for (const [text = ''] of REDIS) {
      const commands = text.split('; ').map((command) => command.split(' '));
      found.push([text, shown(await footprints.of(statementOf('redis', commands), []))]);
    }
    expect(found).toEqual(REDIS);
    const accesses = {
      'SET a 1': ' > a',
      'rpush a 1': ' > a',
      'set a 1 NX': 'a > a',
      'incr a': 'a > a',
      'llen a': 'a > ',
    };
    for (const [text, expected] of Object.entries(accesses))
      expect(accessText(await footprints.accessOf(statementOf('redis', [text.split(' ')])))).toBe(expected);
  }),
);
