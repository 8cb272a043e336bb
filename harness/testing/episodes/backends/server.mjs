// Serves one backend of cases.mjs or contents.mjs. /ROUTE/ID calls its route, which returns a body or [status, body].
import { createServer } from 'node:http';
import pg from 'pg';
import { CASES } from './cases.mjs';
import { CONTENTS } from './contents.mjs';
import { renamed, SPELLINGS } from './variants.mjs';

const { CASE, LEVEL, NAMES, SPELLING, DATABASE_URL, REDIS_URL, PORT, HOST } = process.env;
const { routes, start, around = (_, route) => route() } = CASES[CASE] ?? CONTENTS[CASE];
const rename = (text) => renamed(text, JSON.parse(NAMES));
const pool = new pg.Pool({ connectionString: DATABASE_URL }).on('error', console.error);
const client = REDIS_URL && new (await import('ioredis')).Redis(REDIS_URL).on('error', console.error);

/** Returns the first value of the first row. */
const on =
  (db) =>
  async (text, ...values) => {
    const { rows } = await db.query(...SPELLINGS[SPELLING](rename(text), values));
    return Object.values(rows[0] ?? {})[0];
  };

/** A refusal rolls back, and a serialization failure is a refusal. */
async function transaction(work, level = LEVEL) {
  const db = await pool.connect();
  try {
    await db.query(`begin isolation level ${level}`);
    const result = await work(on(db));
    await db.query(result?.[0] >= 400 ? 'rollback' : 'commit');
    return result;
  } catch (error) {
    await db.query('rollback');
    if (error.code === '40001') return [409, { isConflict: true }];
    throw error;
  } finally {
    db.release();
  }
}

const redis = (command, key, ...words) => client.call(command, rename(key), ...words);
const tools = { sql: on(pool), transaction, redis, client };
start?.(tools);
createServer(async (request, response) => {
  const [, path, id] = request.url.split('/');
  const name = Object.keys(routes).find((one) => rename(one) === path);
  const context = { ...tools, name, id: Number(id ?? 0) };
  const [status, body = {}] = await around(context, async () => {
    const result = await routes[name](context).catch((error) => [500, { error: error.message }]);
    return Array.isArray(result) ? result : [200, result];
  });
  response.writeHead(status, { 'content-type': 'application/json' }).end(rename(JSON.stringify(body)));
}).listen(Number(PORT), HOST);
