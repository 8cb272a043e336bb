// A chain of two nodes: the head takes writes, and answers when the tail has them. The tail answers reads.
import { createServer } from 'node:http';
import { connect, createServer as listen } from 'node:net';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

const { INDEX, HOST, PORT, LINK, PEER, MISTAKE } = process.env;
const values = new Map(),
  waiting = [];
let link,
  sent = 0,
  applied = 0;

function dial() {
  link = connect(+PEER.split(':')[1], PEER.split(':')[0]).on('error', () => {});
  for (const { line } of waiting) link.write(line);
  createInterface({ input: link })
    .on('error', () => {})
    .on('line', () => waiting.shift().done());
  link.on('close', () => {
    // The mistake: what was written to the old connection counts as delivered.
    if (MISTAKE === 'yes') for (const { done } of waiting.splice(0)) done();
    if (MISTAKE !== 'gives-up' || sent === 0) setTimeout(dial, 20);
  });
}
if (INDEX === '1') dial();
else
  listen((socket) =>
    createInterface({ input: socket })
      .on('error', () => {})
      .on('line', (line) => {
        const [number, key, value] = JSON.parse(line);
        if (number > applied) values.set(key, value);
        applied = Math.max(applied, number);
        socket.write('ok\n');
      }),
  ).listen(+LINK, HOST);

createServer(async (request, response) => {
  const body = await text(request).catch(() => undefined);
  if (body === undefined) return;
  const answer = (status, data) => response.writeHead(status).end(data);
  if ((request.method === 'PUT') !== (INDEX === '1')) return answer(503);
  if (INDEX !== '1') return answer(values.has(request.url) ? 200 : 404, values.get(request.url));
  const line = `${JSON.stringify([++sent, request.url, body])}\n`;
  waiting.push({ line, done: () => answer(200) });
  if (!link.destroyed) link.write(line);
}).listen(+PORT, HOST);
