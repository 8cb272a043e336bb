// Gives away the one seat of a show. It reads and then writes, in PostgreSQL or in Redis, so two requests can both get it.
// With REPAIRED=yes it locks the row, or uses WATCH. Each request opens a connection, so all of them connect late.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

const { STORE, REPAIRED, HOST, PORT, DB_HOST, DB_PORT, CACHE_HOST, CACHE_PORT } = process.env;
const isRepaired = REPAIRED === 'yes';

async function inPostgres(show, ticket) {
  const { default: pg } = await import('pg');
  const db = new pg.Client({ host: DB_HOST, port: Number(DB_PORT), user: 'postgres' });
  await db.connect();
  await db.query('select version()');
  await db.query('begin');
  if (isRepaired) await db.query('select pg_advisory_xact_lock(hashtext($1))', [show]);
  const { rowCount } = await db.query('select from seats where show = $1', [show]);
  if (rowCount === 0)
    await db.query('insert into seats (show, ticket, password) values ($1, $2, $3)', [show, ticket, 'hunter2']);
  await db.query('commit');
  await db.end();
  return rowCount === 0;
}

// The image for containers has no packages.
async function inRedis(show, ticket) {
  const socket = connect(Number(CACHE_PORT), CACHE_HOST);
  await once(socket, 'connect');
  const lines = createInterface({ input: socket })[Symbol.asyncIterator]();
  const call = async (...words) => {
    socket.write(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`);
    return (await lines.next()).value;
  };
  try {
    if (isRepaired) await call('WATCH', show);
    if ((await call('LLEN', show)) !== ':0') return false;
    await call('MULTI');
    await call('RPUSH', show, ticket);
    return (await call('EXEC')) !== '*-1';
  } finally {
    socket.end();
  }
}

createServer(async (request, response) => {
  const ticket = randomUUID();
  const isBooked = await (STORE === 'redis' ? inRedis : inPostgres)(request.url.slice('/shows/'.length), ticket);
  response.writeHead(isBooked ? 201 : 409, { 'content-type': 'application/json' });
  response.end(JSON.stringify(isBooked ? { ticket } : {}));
}).listen(Number(PORT), HOST);
