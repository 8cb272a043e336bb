/**
 * Reads conversations that were captured from PostgreSQL 15 and Redis 7.0. `log` is what the servers themselves have
 * reported, through log_statement and MONITOR. The password of both was hunter2.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { withoutPasswords } from '../../../../core/passwords.ts';
import type { Conversation } from './conversation.ts';
import { databaseReader } from './index.ts';
import { statementText } from './postgres-text.ts';

type Name = 'postgres' | 'resp2' | 'resp3';
const captured: Record<Name, { sent: string; answered: string; log: string[] }> = JSON.parse(
  readFileSync(new URL('../../../../testing/explain/fixtures/conversations.json', import.meta.url), 'utf8'),
);

function read(name: Name, change = (answered: Buffer): Buffer => answered): Conversation {
  const sent = [Buffer.from(captured[name].sent, 'latin1')];
  const conversation = databaseReader([sent])(sent, [change(Buffer.from(captured[name].answered, 'latin1'))]);
  if (conversation === undefined) throw new Error(`${name} was not recognized`);
  return conversation;
}

const linesOf = ({ statements }: Conversation): readonly string[] =>
  statements.map(({ transaction = '-', text, result }) => `${transaction} ${text} -> ${result?.text}`.trim());

test('PostgreSQL: the statements that ran are those of its log', () => {
  // The server logs a statement after it has parsed it.
  const ran = read('postgres').statements.filter(({ result }) => !/^skipped|42601/.test(result?.text ?? ''));
  expect(ran.map(({ sql }) => sql)).toEqual(captured.postgres.log);
});

test('PostgreSQL: parameters, results and transactions', () => {
  const conversation = read('postgres');
  const [text, binary] = conversation.statements.filter(({ sql }) => sql?.startsWith('select true'));
  expect(binary?.result?.text).toBe(text?.result?.text);
  expect(binary?.result?.values).toContain('-12345.00670');
  expect(linesOf(conversation).filter((line) => !/select true|create/.test(line))).toEqual([
    '1 begin ->',
    "1 insert into t values ('1', 'it''s') returning * -> 1 row inserted: (id=1, v=it's)",
    "1 insert into t values ('2', null) returning * -> 1 row inserted: (id=2, v=null)",
    '1 commit -> committed',
    '2 begin ->',
    `2 insert into t values ('1', 'again') returning * -> error 23505: duplicate key value violates unique constraint "t_pkey"`,
    '2 select 1 -> skipped after the error',
    '2 commit -> rolled back, because it had failed',
    "- select v from t where id = 1 -> 1 row: (v=it's)",
    "- update t set v = '$1' where id = '7' -> no rows updated",
    '- select id from t where id >= 1 order by id -> 1 row: (id=1)',
    '- select id from t where id >= 1 order by id -> 1 row: (id=2)',
    '- selec 1 -> error 42601: syntax error at or near "selec"',
    '- insert into d values (1), (1) -> 2 rows inserted; then error 23505: duplicate key value violates unique constraint "d_id_key"',
    "- do $$ begin raise notice 'hello'; end $$ -> notice: hello",
    '- listen jobs ->',
    "- notify jobs, 'job 7' ->",
    '- copy t from stdin -> 1 row copied',
    '- copy t from stdin -> 1 row copied',
    '- copy t to stdout -> 4 rows copied',
    '3 begin; delete from t where id > 2 -> 2 rows deleted',
    '3 savepoint a ->',
    '3 rollback to a -> rolled back to the savepoint',
    '3 select id from t order by id; rollback -> 2 rows: (id=1) (id=2); rolled back',
    '- alter role u password *** ->',
    '- select ***::text as password -> 1 row: (password=***)',
    '- select pg_terminate_backend(pg_backend_pid()) -> error 57P01: terminating connection due to administrator command',
  ]);
  expect(conversation.pushes.map((push) => push.text)).toEqual(['notification jobs job 7']);
});

test('Redis: the commands that ran are those of MONITOR', () => {
  const ran = read('resp2').statements.filter(({ result }) => result?.text !== 'not run');
  expect(ran.map(({ verb }) => verb)).toEqual(captured.resp2.log.map((line) => line.split('"')[1]?.toUpperCase()));
});

test.each([
  ['resp2', '[name, ann, password, ***]'],
  ['resp3', '{name: ann, password: ***}'],
] as const)('Redis: replies, transactions, scripts and messages in %s', (name, hash) => {
  const conversation = read(name);
  const wrongType = 'error WRONGTYPE Operation against a key holding the wrong kind of value';
  expect(linesOf(conversation).slice(1)).toEqual([
    '- SET a 1 px 5000 -> OK',
    '- GET a -> 1',
    '- GET none -> nil',
    `- LPUSH a x -> ${wrongType}`,
    ...['1 MULTI ->', '1 INCR a -> 2', `1 LPOP a -> ${wrongType}`, '1 EXEC -> committed'],
    '- WATCH a -> OK',
    '- SET a 5 -> OK',
    ...['2 MULTI ->', '2 INCR a -> not run', '2 EXEC -> aborted: a watched key has changed'],
    '- EVALSHA ffffff -> error NOSCRIPT No matching script. Please use EVAL.',
    '- EVAL 2bab3b (incr) keys n args "two words" -> 1',
    '- EVALSHA 2bab3b (incr) keys n -> 2',
    '- HSET h name ann password *** -> 2',
    `- HGETALL h -> ${hash}`,
    '- SET b (2 bytes) -> OK',
    '- BLPOP q 0 -> [q, job]',
    '- SUBSCRIBE x y -> [subscribe, x, 1]',
    expect.stringMatching(/^- UNSUBSCRIBE -> \[unsubscribe, [xy], 1\]$/),
    '- FLUSHALL -> OK',
  ]);
  expect(conversation.pushes.map(({ text }) => text)).toEqual(['[message, y, hi]']);
});

test.each(['postgres', 'resp2', 'resp3'] as const)(
  '%s: a kill or damage invents no result and shows no password',
  (name) => {
    const whole = read(name).statements;
    for (let size = 0; size < captured[name].answered.length; size += 29) {
      const cut = read(name, (answered) => answered.subarray(0, size));
      for (const [at, { result }] of cut.statements.entries()) {
        if (result === undefined || result.text === 'QUEUED' || whole[at]?.verb === 'MULTI') continue;
        expect(whole[at]?.result?.text.startsWith(result.text), `${result.text} after ${size} bytes`).toBe(true);
      }
      const damaged = read(name, (answered) => answered.fill(200, size, size + 1));
      expect([...linesOf(cut), ...damaged.statements.map(({ text }) => text)].join()).not.toContain('hunter2');
    }
  },
);

test('a long statement keeps its parameters', () => {
  const text = statementText(`with a as (${'select 1 union '.repeat(30)}) select $1`, [{ value: 'job-7', type: 25 }]);
  expect(text).toMatch(/^with a as .{100,150}… with \$1 = 'job-7'$/);
});

test('the long query of an ORM keeps its tables and its condition', () => {
  const columns = Array.from({ length: 30 }, (_, at) => `"o"."c${at}" AS "o_c${at}"`).join(', ');
  const sql = `SELECT ${columns} FROM "order" "o" LEFT JOIN "line" "l" ON "l"."orderId"="o"."id" WHERE "o"."code" = $1`;
  expect(statementText(sql, [{ value: 'say "hi"', type: 25 }])).toBe(
    `SELECT … FROM order o join line … WHERE o.code = 'say "hi"'`,
  );
});

test.each([
  ["new Redis('redis://:hunter2@db:6379')", "new Redis('redis://:***@db:6379')"],
  ['{"user":"ann","password":"hun\\"ter2","age":3}', '{"user":"ann","password":"***","age":3}'],
  ["new Pool({ password: 'hunter2' })", "new Pool({ password: '***' })"],
  ['host=db password=hunter2 port=1', 'host=db password=*** port=1'],
  [
    'select "password", "id" from "users" where "password" = 1',
    'select "password", "id" from "users" where "password" = 1',
  ],
])('%s', (text, shown) => {
  expect(withoutPasswords(text)).toBe(shown);
});
