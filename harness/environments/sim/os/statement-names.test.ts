/** The names of the segments between a service and its database. The messages are those of the package pg. */
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';
import { isKind, selectsKind } from '../../../../nemesis/decisions/parameters.ts';
import { SqlCodes, statementName } from './statement-names.ts';

const { serialize } = createRequire(import.meta.resolve('pg'))('pg-protocol');
const [CLIENT, SERVER] = [40_000, 5432];

function nameOf(payload: Buffer, { sqlCode = 0, isAnswer = false } = {}): string | undefined {
  const [fromPort, toPort] = isAnswer ? [SERVER, CLIENT] : [CLIENT, SERVER];
  return statementName({ payload, fromPort, toPort, sqlCode }, payload.toString('latin1'));
}

test('a statement is named by its verb, also if it was prepared earlier', () => {
  const run = (statement: string) => [serialize.bind({ statement }), serialize.execute(), serialize.sync()];
  const sends: readonly (readonly [readonly Buffer[], string | undefined])[] = [
    [[serialize.query('commit')], undefined],
    [[serialize.startup({ user: 'u' })], undefined],
    [[serialize.password('commit')], undefined],
    [[serialize.query('/* why */ (select 1)')], 'sql SELECT'],
    [[serialize.query('begin; delete from t; COMMIT;')], 'sql COMMIT'],
    [[serialize.query('vacuum')], 'sql statement'],
    [[serialize.parse({ name: 'a', text: 'end' }), serialize.flush()], 'sql PREPARE'],
    [[serialize.parse({ name: 'b', text: 'insert into t values (1)' }), ...run('b')], 'sql INSERT'],
    [run('a'), 'sql COMMIT'],
    [[...run('b'), ...run('a')], 'sql COMMIT'],
    [[Buffer.from('B\0\0\0\x05x')], undefined],
  ];
  const codes = new SqlCodes();
  for (const [messages, name] of sends) {
    const bytes = Buffer.concat(messages);
    expect(nameOf(bytes, { sqlCode: codes.codeOf(bytes) })).toBe(name);
  }
});

test.each([
  ['*2\r\n$4\r\nauth\r\n$6\r\nsecret\r\n', false, 'redis AUTH'],
  ['*1\r\n$5\r\nmulti\r\n*2\r\n$4\r\nincr\r\n$1\r\na\r\n*1\r\n$4\r\nexec\r\n', false, 'redis EXEC'],
  ['*1\r\n$5\r\nalice\r\n', true, 'redis reply'],
  ['$-1\r\n', true, 'redis reply'],
  ['C\0\0\0\x0bCOMMIT\0Z\0\0\0\x05I', true, 'sql COMMIT ok'],
  ['E\0\0\0\x0cC40001\0\0Z\0\0\0\x05E', true, 'sql error 40001'],
  ['Come in\n', true, undefined],
])('%j', (text, isAnswer, name) => {
  expect(nameOf(Buffer.from(text, 'latin1'), { isAnswer })).toBe(name);
});

test('a stored fault that aims at DATA still finds the messages of databases', () => {
  const kinds = ['sql COMMIT', 'redis SET', 'DATA', 'PUT /kv/#'];
  expect(kinds.map((kind) => isKind('DATA', kind) && selectsKind('DATA', kind))).toEqual([true, true, true, false]);
  expect(kinds.filter((kind) => selectsKind('COMMIT', kind))).toEqual(['sql COMMIT']);
});
