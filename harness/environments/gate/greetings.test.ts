/** What drivers send on a new connection is no boundary. */
import { expect, test } from 'vitest';
import { PostgresCutter } from './postgres-cutter.ts';

function message(type: string, text: string): Buffer {
  const bytes = Buffer.from(`${type}1234${text}`);
  bytes.writeUInt32BE(bytes.length - 1, 1);
  return bytes;
}

function boundariesAmong(queries: readonly string[]): readonly string[] {
  const cutter = new PostgresCutter();
  cutter.fromClient(Buffer.from([0, 0, 0, 9, 0, 3, 0, 0, 0]));
  cutter.fromServer(message('Z', 'I'));
  let status = 'I';
  return queries.filter((sql) => {
    const [cut] = cutter.fromClient(message('Q', `${sql}\0`));
    status = sql === 'BEGIN' ? 'T' : /^(?:COMMIT|ROLLBACK)$/.test(sql) ? 'I' : status;
    cutter.fromServer(message('Z', status));
    return cut?.isBoundary;
  });
}

test.for([
  [['BEGIN', 'select pg_catalog.version()', 'select current_schema()', 'show search_path', 'ROLLBACK'], []],
  [['SELECT 1', '-- ping', "SELECT t.oid FROM pg_type t WHERE t.oid = to_regtype('hstore')"], []],
  [
    ['BEGIN', 'SELECT 1', 'COMMIT'],
    ['SELECT 1', 'COMMIT'],
  ],
  [
    ['BEGIN', 'COMMIT', 'BEGIN', 'select 1 from seats', 'select version()', 'ROLLBACK'],
    ['select 1 from seats', 'ROLLBACK'],
  ],
  [["/* it's /* a */ ping */ Select 1; -- b", "/* c */ SET a = '; b'"], []],
  [['/* a */ set constraints all immediate'], ['/* a */ set constraints all immediate']],
  [['select version(); delete from seats'], ['select version(); delete from seats']],
] as const)('%j has the boundaries %j', ([queries, boundaries]) => {
  expect(boundariesAmong(queries)).toEqual(boundaries);
});
