/** Tests which of several reads of one table gets the mark of the stale read. */
import { expect, test } from 'vitest';
import { accessOf } from './databases/access.ts';
import type { Statement } from './exchange.ts';
import { staleReadIn, type Used } from './stale-read.ts';

function used(order: number, sql: string, kind = 'something'): Used {
  const statement = { system: 'postgres', sql, parameters: [], result: { kind, text: '' } } as unknown as Statement;
  const exchange = { answer: { sent: { order } } };
  return { statement, access: accessOf(statement), began: { order }, exchange } as unknown as Used;
}

test.each([
  ["update links set uses = 1 where token = 'a'", 1],
  ["update links set expires = 0 where token = 'a'", 2],
  ["insert into links (token, expires) values ('b', 0)", 2],
])('beside a later read without rows, %s makes read %d stale', (sql, stale) => {
  const own = [
    used(1, "select * from links where token = 'a'"),
    used(2, 'select * from links where expires < 5', 'nothing'),
    used(4, "insert into sessions (token) values ('a')"),
  ];
  const marks = staleReadIn([own, [used(3, sql)]], ['sessions']);
  expect(own.find((one) => marks.get(one) === 'stale read')?.began.order).toBe(stale);
});
