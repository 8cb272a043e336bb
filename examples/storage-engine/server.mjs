// The wrapper: serves the engine as GET and PUT on /kv/KEY.
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { open } from './engine.mjs';

const [address, directory, repaired] = process.argv.slice(2);
const engine = open(directory, { isRepaired: repaired === 'yes' });

// An error of the engine ends the process, so that the report quotes it.
async function handle(request, response) {
  if (request.url === '/ready') return response.end();
  const key = request.url.slice('/kv/'.length);
  if (request.method === 'GET') {
    const value = engine.get(key);
    return response.writeHead(value === undefined ? 404 : 200).end(value);
  }
  const value = await text(request).catch(() => undefined);
  if (value === undefined) return; // The client has given up.
  engine.put(key, value);
  response.writeHead(204).end();
}

const [host, port] = address.split(':');
createServer(handle).listen(Number(port), host);
