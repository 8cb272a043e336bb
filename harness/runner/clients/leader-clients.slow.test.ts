import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import { DidNotHappen } from '../../../targets/target.ts';
import { sessionOf } from '../../environments/launch/contexts.ts';
import { expectRefusal, Sandbox } from '../../testing/cli.ts';
import { clientOf, idleCluster } from '../../testing/runner.ts';
import { LeaderClients, type ProcessClient } from './leader-clients.ts';

describe('the choice of a leader', () => {
  async function clientsWith(leaders: string[]) {
    const cluster = await idleCluster();
    const clients = new LeaderClients(cluster.clock, () => leaders);
    const sent: string[] = [];
    const openAt = (node: string) =>
      clientOf(async ({ f }) => {
        sent.push(node);
        if (f === 'hang') throw new Error('timeout');
        return null;
      });
    const ask = (client: ProcessClient, f = 'write') =>
      cluster.drive(
        client.invoke({ f, value: null }).then(
          () => client.answeredBy,
          (error) => (error instanceof DidNotHappen ? 'fail' : 'info'),
        ),
      );
    return { cluster, sent, ask, open: (contact: string) => clients.open({ contact, timeoutSeconds: 1, openAt }) };
  }

  test('a deposed leader keeps clients until it steps down, and its successor gets some at once', async () => {
    const leaders = ['n1'];
    const { open, ask } = await clientsWith(leaders);
    const all = ['n1', 'n2', 'n3'].map(open);
    const askAll = async () => {
      const answers = [];
      for (const client of all) answers.push(await ask(client));
      return answers;
    };
    expect(await askAll()).toEqual(['n1', 'n1', 'n1']);
    leaders.unshift('n2');
    expect(await askAll()).toEqual(['n1', 'fail', 'n1']);
    expect(all.map(({ hasLeft }) => hasLeft)).toEqual([false, true, false]);
    expect([await ask(open('n1')), await ask(open('n2'))]).toEqual(['n1', 'n2']);
    leaders.pop();
    expect(await askAll()).toEqual(['fail', 'fail', 'fail']);
  });

  test('an unknown outcome is not repeated, and the next client tries another leader', async () => {
    const { open, ask, sent } = await clientsWith(['n1', 'n2']);
    expect([await ask(open('n3'), 'hang'), await ask(open('n3'))]).toEqual(['info', 'n2']);
    expect(sent).toEqual(['n1', 'n2']);
  });

  test('without a leader, an operation waits for one, and is not sent to a follower', async () => {
    const leaders: string[] = [];
    const { cluster, open, ask, sent } = await clientsWith(leaders);
    const client = open('n1');
    cluster.clock.at(cluster.clock.now() + 1.5e9, () => leaders.push('n3'));
    expect([await ask(client), await ask(client)]).toEqual(['fail', 'n3']);
    expect(sent).toEqual(['n3']);
  });
});

const sandbox = new Sandbox();

/** The second node leads first, and hands its data to the third after ten writes. Followers refuse. */
const SERVER = `
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
const [self, all] = [process.argv[2], process.argv[3].split(',')];
let [data, writes] = [self === all[1] ? {} : undefined, 0];
createServer(async (request, answer) => {
  const body = JSON.parse((await text(request)) || '{}');
  if (request.url === '/status') return answer.end(data ? 'leader' : 'follower');
  if (request.url === '/take') data = body;
  if (!data) return answer.writeHead(503).end();
  const { f, value: { key, value } = {} } = body;
  if (f === 'write') data[key] = value;
  answer.end(JSON.stringify({ value: data[key] ?? null }));
  if (f !== 'write' || ++writes < 10 || self !== all[1]) return;
  fetch('http://' + all[2] + '/take', { method: 'POST', body: JSON.stringify(data) });
  data = undefined;
}).listen(...self.split(':').reverse());`;
const COMMAND = 'command: "node {{folder}}/server.mjs {{address}} {{addresses}}"';
const STATUS = 'status: { http: "/status", role: "body", primary: "leader" },';
const COMMON = 'name: "relay", followsLeader: true, sharesAddresses: true, workloads: ["rw-register"]';
const NODES = `${COMMON}, nodes: [3, 3], ports: 8080, ${STATUS} local: { ${COMMAND} }`;
const SERVICES = `${COMMON}, services: { db: { replicas: 3, port: 8080, ${STATUS} ${COMMAND} } }`;
const WRAPPER = 'wrapper: { request: "POST /invoke", fail: 503 }';
const FUNCTIONS = `
import { DidNotHappen, defineTarget, hostAndPort } from 'consistency-harness';
async function post(address, op) {
  const answer = await fetch('http://' + hostAndPort(address), { method: 'POST', body: JSON.stringify(op) });
  if (!answer.ok) throw new DidNotHappen('a follower');
  return { ...op.value, ...(await answer.json()) };
}
export default defineTarget({ ${SERVICES},
  setup: ({ first }) => post(first, {}),
  open: (session) => ({ invoke: (op) => post({ ...session }.address, op) }),
});`;

test.for([
  ['functions.mjs', FUNCTIONS, ['db-2', 'db-3']],
  ['wrapper.yaml', `{ ${NODES}, ${WRAPPER} }`, ['n2', 'n3']],
] as const)('the clients of %s follow a failover', async ([file, text, leaders]) => {
  sandbox.write('server.mjs', SERVER);
  const { code, result } = await sandbox.json(
    `test --target ${sandbox.write(file, text)} --time-limit 3 --rate 30 --seed 1`,
  );
  expect(code).toBe(0);
  const lines = readFileSync(join(result.run, 'history.jsonl'), 'utf8').trim().split('\n');
  const served = lines.map((line): Op => JSON.parse(line)).flatMap((op) => (op.type === 'ok' ? [op] : []));
  expect([...new Set(served.map(({ node }) => node))]).toEqual(leaders);
  const processesAt = (leader: string) =>
    served.filter(({ node }) => node === leader).map(({ process }) => Number(process));
  expect(new Set(processesAt(leaders[1]).map((process) => process % 6)).size).toBe(6);
  expect(processesAt(leaders[0]).filter((process) => processesAt(leaders[1]).includes(process))).toEqual([]);
});

test.each([
  ['nodes.yaml', NODES, /add status\.?\n/],
  ['services.yaml', SERVICES, /add status to the service db/],
])('%s is refused without a status', async (file, fields, advice) => {
  const path = sandbox.write(file, `{ ${fields.replace(STATUS, '')}, ${WRAPPER} }`);
  expectRefusal(await sandbox.run(`test --target ${path}`), 'followsLeader', advice);
});

test('the session of a protocol can be spread, too', async () => {
  const runtime = (await idleCluster()).client('c0');
  const session = sessionOf({ name: 'mine' }, { node: 'n1', runtime, settings: {}, timeoutMs: 1 });
  expect({ ...session }.runtime).toBe(runtime);
  expect(() => session.address).toThrow('have no addresses');
});
