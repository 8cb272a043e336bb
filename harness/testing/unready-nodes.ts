/** Real nodes that serve correctly, and fail their health check after a restart: the last one, or all of them. */
const SERVER = `import fs from 'node:fs';
import http from 'node:http';

const { SELF, FIRST, DATA, UNREADY } = process.env;
const [isFirst, log] = [SELF === FIRST, DATA + '/log'];
const isUnready = fs.existsSync(log) && (UNREADY === 'all' || !isFirst);
const file = fs.openSync(log, 'a');
fs.fsyncSync(fs.openSync(DATA, 'r'));
const values = new Map(fs.readFileSync(log, 'utf8').split(';').map((entry) => entry.split(' ')));
async function serve({ url, method }) {
  const [, verb, key, value] = url.split('/');
  if (verb === 'health') return [isUnready ? 503 : 200];
  if (!isFirst) return fetch('http://' + FIRST + url, { method }).then(async (one) => [one.status, await one.text()]);
  if (verb === 'read') return values.has(key) ? [200, values.get(key)] : [404];
  fs.writeSync(file, key + ' ' + value + ';');
  fs.fsyncSync(file);
  values.set(key, value);
  return [204];
}
const [host, port] = SELF.split(':');
http.createServer(async (request, response) => {
  const [status, body] = await serve(request).catch(() => [500]);
  response.writeHead(status, { 'content-type': 'application/json' }).end(body);
}).listen(port, host);
`;

const TARGET = {
  name: 'relay',
  nodes: [2, 2],
  ports: 8080,
  local: { command: 'node {{folder}}/relay.mjs' },
  ready: { http: '/health' },
  operations: {
    read: { request: 'GET /read/{{key}}', absent: 404 },
    write: { request: 'POST /write/{{key}}/{{value}}' },
  },
};

export const UNREADY_SYSTEMS = [false, true].flatMap((nodesReturn) =>
  ['one', 'all'].map((UNREADY) => {
    const environment = { SELF: '{{address}}', FIRST: '{{first}}', DATA: '{{directory}}', UNREADY };
    return {
      name: `${UNREADY} unready, nodesReturn: ${nodesReturn}`,
      files: {
        'relay.mjs': SERVER,
        'target.json': JSON.stringify({ ...TARGET, ...(!nodesReturn && { promises: { nodesReturn } }), environment }),
      },
      flags: '--env local --nemesis trials:kill-all+rounds=1 --rate 10 --concurrency 2 --recovery 6 --time-limit 25',
      code: nodesReturn ? 1 : 0,
    };
  }),
);
