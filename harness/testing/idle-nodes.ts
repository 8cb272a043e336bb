/** Systems whose failure is in a node that no client asks, each with a correct twin. They are rows of hidden-failures.ts. */

/** The first node has the registers. `HABIT` says what another one does after a restart. */
const SERVER = `import fs from 'node:fs';
import http from 'node:http';

const { HOST, PORT, DATA, NODE, HABIT } = process.env;
fs.appendFileSync(DATA + '/starts', '.');
const [leads, starts, values] = [['n1', 'api'].includes(NODE), fs.readFileSync(DATA + '/starts').length, new Map()];
if (HABIT === 'crashes' ? starts > 1 : HABIT === 'crashes-twice' && starts % 3 !== 1) throw new Error('the journal is torn');
if (HABIT === 'own-log') fs.writeFileSync(DATA + '/' + NODE + '.log', 'started\\n');
if (HABIT === 'leader-log' && leads) fs.writeFileSync(DATA + '/audit.log', 'elected\\n');
const readyMs = Date.now() + (starts > 1 ? ({ hangs: Infinity, slow: 3_000 }[HABIT] ?? 0) : 0);
http.createServer(async (request, response) => {
  const [key, body] = [request.url, (await request.toArray().catch(() => [])).join('')];
  if (Date.now() < readyMs) return;
  if (key === '/status') return response.end(leads ? 'leader' : 'follower');
  if (!leads) return response.writeHead(503).end();
  if (key === '/leader') return response.end('leader');
  if (request.method === 'PUT') values.set(key, body);
  response.writeHead(values.has(key) ? 200 : 404).end(values.get(key));
}).listen(PORT ?? 8000, HOST);
`;

const OPERATIONS = {
  read: { request: 'GET /{{key}}', absent: 404 },
  write: { request: 'PUT /{{key}}', body: '{{value}}' },
};
const ENVIRONMENT = { HOST: '{{host}}', PORT: '{{port}}', DATA: '{{directory}}', NODE: '{{node}}' };
const COMMAND = 'node {{folder}}/server.mjs';
const statusAt = (http: string) => ({ status: { http, role: 'body', primary: 'leader' } });

const replicas = (HABIT: string, fields: object) => ({
  nodes: [3, 3],
  ports: 8080,
  local: { command: COMMAND },
  environment: { ...ENVIRONMENT, HABIT },
  ...statusAt('/status'),
  ...fields,
});

const withWorker = (HABIT: string) => ({
  services: {
    api: { command: COMMAND, port: 8080, environment: ENVIRONMENT },
    worker: { command: COMMAND, restart: 'on-failure', environment: { DATA: '{{directory}}', HABIT } },
  },
});

const CONTACTS = { contacts: ['n1'] };
const LEADER = { followsLeader: true };
const SILENT = /n2 may not have recovered/;
const NAMED = /Not tried.*the recovery of n2 and n3, which no client saw working/;
const KILL = '--env sim --nemesis kill:n2@0.5';
const CALM = '--env sim --nemesis none';

const CASES: readonly (readonly [name: string, target: object, flags: string, code: number, says: RegExp])[] = [
  ['node outside of contacts, faulty', replicas('hangs', CONTACTS), KILL, 2, SILENT],
  ['node outside of contacts, correct', replicas('slow', CONTACTS), KILL, 0, NAMED],
  ['follower, faulty', replicas('hangs', LEADER), KILL, 2, SILENT],
  ['follower, correct', replicas('slow', LEADER), KILL, 0, NAMED],
  ['follower that may stay out', replicas('hangs', { ...LEADER, promises: { nodesReturn: false } }), KILL, 0, NAMED],
  ['follower without a status', replicas('none', { ...LEADER, ...statusAt('/leader') }), KILL, 0, NAMED],
  ['real follower, faulty', replicas('hangs', LEADER), '--env local --fabric proxy --nemesis kill:n2@0.5', 2, SILENT],
  ['real follower, correct', replicas('none', LEADER), '--env local --fabric proxy --nemesis kill:n2@0.5', 0, NAMED],
  ['worker that keeps crashing, faulty', withWorker('crashes'), KILL.replace('n2', 'worker'), 1, /worker failed.*torn/],
  ['worker that keeps crashing, correct', withWorker('crashes-twice'), KILL.replace('n2', 'worker'), 0, /rule excused/],
  [
    'log of one node, faulty',
    replicas('own-log', { ...CONTACTS, logs: ['n1.log'] }),
    CALM,
    2,
    /Add n2\.log and n3\.log/,
  ],
  [
    'log of one node, correct',
    replicas('own-log', { ...CONTACTS, logs: ['n1.log', 'n2.log', 'n3.log'] }),
    CALM,
    0,
    /^(?!.*the log)/,
  ],
  [
    'log of the leader',
    replicas('leader-log', { ...CONTACTS, logs: ['audit.log'] }),
    CALM,
    0,
    /the log audit\.log of n2 and n3, which never had it/,
  ],
];

export const IDLE_NODES = CASES.map(([name, target, flags, code, says]) => ({
  name: `idle ${name}`,
  files: { 'target.json': JSON.stringify({ name: 'idle', operations: OPERATIONS, ...target }), 'server.mjs': SERVER },
  flags: `--time-limit 2 --rate 30 --key-count 1 --recovery 5 ${flags}`,
  code,
  says,
  needsPython: false,
}));
