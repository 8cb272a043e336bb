// POST /HOW/ID appends to a list, alone or in a transaction. GET /pending lists the commands without an outcome.
import { createServer } from 'node:http';
import { createClient } from 'redis';

const client = createClient({ url: process.env.REDIS_URL, name: process.env.CLIENT_NAME }).on('error', () => {});
await client.connect();
const append = {
  command: (id) => client.rPush('log', id),
  multi: async (id) => (await client.multi().rPush('log', id).incr('count').exec())[0],
};
const pending = new Set();

createServer(async (request, response) => {
  const send = (status, body) =>
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  const [, how, id] = request.url.split('/');
  if (how === 'pending') return send(200, [...pending]);
  pending.add(id);
  await append[how](id).then(
    (position) => send(200, { position }),
    (error) => send(503, { error: error.message }),
  );
  pending.delete(id);
}).listen(Number(process.env.PORT), process.env.HOST);
