/**
 * A key-value server on one node. It writes each change to a log before it answers, and reads the log when it starts.
 * SYNC says how it makes the log durable: `no`, `promise` or `blocking`.
 */
import { existsSync, fsyncSync, readFileSync, truncateSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { createServer } from 'node:http';

const { SYNC, MODE } = process.env;
const values = new Map();
if (existsSync('log')) {
  const text = readFileSync('log', 'utf8');
  // A power failure can leave an incomplete line, to which the next one would be appended, or zeros in its place.
  const [written] = text.split('\0');
  const complete = written.slice(0, written.lastIndexOf('\n') + 1);
  truncateSync('log', complete.length);
  for (const line of complete.split('\n').slice(0, -1)) values.set(...JSON.parse(line));
}
const log = await open('log', 'a');
// After a kill, the last line may be only in the page cache.
if (SYNC === 'promise' || SYNC === 'blocking') await log.datasync();

/** One write after another, so that readers see values in the order of the log, and only when they are durable. */
let last = Promise.resolve();
function store(key, value) {
  last = last.then(() => write(key, value));
  return last;
}

async function write(key, value) {
  await log.appendFile(`${JSON.stringify([key, value])}\n`);
  if (SYNC === 'promise') await log.datasync();
  if (SYNC === 'blocking') fsyncSync(log.fd);
  values.set(key, value);
}

createServer(async (request, response) => {
  const key = request.url.split('/')[2];
  const body = (await request.toArray()).join('');
  if (MODE === 'spawn') await import('node:child_process').then(({ spawn }) => spawn('date')).catch(() => undefined);
  if (MODE === 'uname')
    await import('node:child_process').then(({ exec }) => new Promise((done) => exec('uname -a', done)));
  if (MODE === 'throw' && values.size === 3) throw new Error('three keys are too many');
  if (request.method === 'GET') response.writeHead(values.has(key) ? 200 : 404).end(JSON.stringify(values.get(key)));
  else {
    await store(key, JSON.parse(body));
    response.writeHead(204).end();
  }
}).listen(8080);
