/**
 * Faults hit all of a node, on every fabric: a kill and a pause hit all processes of a server that runs as a daemon. If
 * servers connect to each other without the proxies, a partition with proxies is reported as unknown.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { fabrics } from '../environments/local/fabrics.ts';
import { build } from '../testing/built.ts';
import { downtimes, realRun } from '../testing/cli/real-run.ts';
import { reasonToSkip } from '../testing/optional.ts';

const folder = mkdtempSync(join(tmpdir(), 'harness-reach-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
beforeAll(build);

/**
 * A server with registers in memory. FORKS makes it a daemon. With PEERS it asks the other nodes for their real
 * addresses and connects to those, around the proxies.
 */
const SERVER = `
import { spawn } from 'node:child_process';
import { Agent, createServer, get } from 'node:http';

const forks = Number(process.env.FORKS);
if (forks > 0) {
  // The new process has its own session, no parent, and a different environment and folder. Only its port identifies
  // it.
  const env = { FORKS: forks - 1, LISTEN: process.env.LISTEN, PEERS: process.env.PEERS };
  spawn(process.execPath, [process.argv[1]], { detached: true, stdio: 'ignore', cwd: '/', env }).unref();
  process.exit(0);
}

const [host, port] = process.env.LISTEN.split(':');
const registers = new Map();
createServer((request, response) => {
  const { method, url } = request;
  if (url === '/own-address') return response.end(process.env.LISTEN);
  if (method === 'GET') {
    response.statusCode = url === '/status' || registers.has(url) ? 200 : 404;
    return response.end(registers.get(url));
  }
  let body = '';
  request.on('data', (chunk) => (body += chunk));
  request.on('end', () => {
    registers.set(url, body);
    response.statusCode = 204;
    response.end();
  });
}).listen(Number(port), host);

const agent = new Agent({ keepAlive: true });
const ask = (address, path) =>
  new Promise((resolve) => {
    get('http://' + address + path, { agent }, async (response) => {
      let text = '';
      for await (const chunk of response) text += chunk;
      resolve(text);
    }).on('error', () => resolve(undefined));
  });
for (const peer of (process.env.PEERS ?? '').split(',').filter(Boolean)) {
  let own;
  setInterval(async () => {
    own ??= await ask(peer, '/own-address');
    if (own) await ask(own, '/status');
  }, 100);
}
`;

function target(name: string, environment: string): string {
  const file = join(folder, `${name}.yaml`);
  writeFileSync(join(folder, 'server.mjs'), SERVER);
  writeFileSync(
    file,
    `name: ${name}
nodes: 1
ports: 8080
local:
  command: node {{folder}}/server.mjs
environment:
  LISTEN: "{{address}}"
${environment}
ready:
  http: /status
operations:
  read:
    request: GET /{{key}}
    absent: 404
  write:
    request: PUT /{{key}}
    body: "{{value}}"
`,
  );
  return file;
}

for (const { name, probe } of Object.values(fabrics)) {
  const probed = await probe();
  const reason = reasonToSkip('local', probed.ok ? undefined : `${name}: ${probed.reason}`);
  describe.skipIf(reason !== undefined)(`${name}${reason === undefined ? '' : ` (skipped: ${reason})`}`, () => {
    test('a kill and a pause hit a server that runs as a daemon', async () => {
      const file = target('daemon', '  FORKS: "2"');
      const { history, output } = await realRun(
        `test --target ${file} --workload rw-register --env local --fabric ${name} --nodes 1 --seed 1 --time-limit 120 ` +
          '--recovery 60 --op-timeout 1 --nemesis kill@3,pause@1',
        (soFar) => downtimes(soFar).survived.size === 2,
      );
      const { survived, completed } = downtimes(history);
      expect(completed).toEqual([]);
      expect([...survived].sort(), output).toEqual(['kill', 'pause']);
    });
  });
}

test('detects servers that connect to each other without the proxies', async () => {
  const file = target('gossip', '  PEERS: "{{peers}}"');
  const { code, results, output } = await realRun(
    `test --target ${file} --workload rw-register --env local --fabric proxy --nodes 2 --seed 1 --time-limit 5 ` +
      '--nemesis partition --nemesis-interval 1',
  );
  expect(results.checkers.nemesis?.because, output).toMatch(
    /^n[12] is connected to n[12] directly and not through the proxies, .* sharesAddresses: true/,
  );
  expect([1, 2]).toContain(code);
  expect(results).toMatchObject({ checkers: { nemesis: { valid: 'unknown' } } });
});
