// Each node keeps registers in its own memory. That is correct with one node, and wrong with two.
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const values = new Map([['/health', 'ok']]);
const [host, port] = process.argv[process.argv.indexOf('--listen') + 1].split(':');
createServer(async (request, response) => {
  if (request.method === 'PUT') values.set(request.url, await text(request));
  response.writeHead(values.has(request.url) ? 200 : 404).end(values.get(request.url));
}).listen(Number(port), host);
