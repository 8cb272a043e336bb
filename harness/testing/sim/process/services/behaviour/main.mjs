/**
 * Uses Node.js in many ways, and writes what it saw to seen.json. A real process and a simulated one must see the same.
 * In the simulation it is also a key-value server, so that the harness has something to test.
 */
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { datagrams } from './datagrams.mjs';
import { files } from './files.mjs';
import { network } from './network.mjs';
import { options } from './options.mjs';
import { platform } from './platform.mjs';
import { system } from './system.mjs';
import { time } from './time.mjs';

const isSimulated = process.env.HARNESS_NODE !== undefined;
/** A real machine may be busy. */
const LIMIT_MS = isSimulated ? 2_000 : 120_000;

const seen = {};
for (const [name, observe] of Object.entries({
  ...network,
  ...options,
  datagrams,
  ...time,
  ...system,
  ...files,
  ...platform,
})) {
  let timer;
  const limit = new Promise((resolve) => {
    timer = setTimeout(resolve, LIMIT_MS, 'never ended');
  });
  try {
    seen[name] = await Promise.race([observe(), limit]);
  } catch (error) {
    seen[name] = `threw ${error.code ?? error}`;
  }
  clearTimeout(timer);
}
writeFileSync('seen.json', JSON.stringify(seen, null, 2));
if (!isSimulated) process.exit();

const values = new Map();
createServer(async (request, response) => {
  const { method, url } = request;
  if (method === 'GET') response.writeHead(values.has(url) ? 200 : 404).end(values.get(url));
  else {
    values.set(url, (await request.toArray()).join(''));
    response.writeHead(204).end();
  }
}).listen(8080);
