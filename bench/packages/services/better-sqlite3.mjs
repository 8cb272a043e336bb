/** Replicas keep counters in one SQLite database, through a native addon. */
import Database from 'better-sqlite3';
import { isFaulty, serve, shared } from './serve.mjs';

const db = new Database(shared('counters.db'));
db.exec('create table if not exists counters (key text primary key, value integer)');
const select = db.prepare('select value from counters where key = ?').pluck();
const replace = db.prepare('replace into counters values (?, ?)');

const countOf = (key) => select.get(String(key)) ?? 0;

function add({ key, delta }) {
  replace.run(String(key), countOf(key) + delta);
}

serve({
  read: ({ key }) => ({ value: countOf(key) }),
  // The mistake: without a transaction, the other replica can write between the two statements.
  add: isFaulty ? add : db.transaction(add).immediate,
});
