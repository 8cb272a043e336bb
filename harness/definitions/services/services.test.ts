/** Tests what a file with named services stands for, and the messages for mistakes in it. Nothing is started. */
import { describe, expect, test } from 'vitest';
import type { Service, ServiceContext, Target } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { clusterContext } from '../../environments/launch/contexts.ts';
import { processesAt } from '../../environments/launch/founding.ts';
import { defaultsFor, nodeNames, type PlanOptions } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { dataFile } from '../loading/data-file.ts';
import { checkedTarget } from '../loading/load.ts';
import { systemOf } from './services.ts';

const FILE = `name: payments
services:
  db: postgres
  cache: { use: redis, replicas: 2, options: { appendfsync: everysec, save: 60 1, lazyfree-lazy-expire: true } }
  migrate: { command: node migrate.js, once: true }
  api:
    command: node api.js {{index}}/{{count}} {{peers}}
    replicas: 2
    port: 8080
    dependsOn: [migrate]
  worker: { command: node worker.js, environment: { API: "{{api.url}}", CACHES: "{{cache.urls}}" } }
environment:
  DATABASE_URL: "{{db.url}}"
  PORT: "{{port}}"
operations:
  read: { request: "GET /kv/{{key}}" }
  write: { request: "PUT /kv/{{key}}" }
`;

const FOLDER = import.meta.dirname;
const load = (text = FILE): Target => checkedTarget(dataFile('t.yaml', text), FOLDER);
const changed = (old: string, by: string): string => {
  if (!FILE.includes(old)) throw new Error(`the file has no ${old}`);
  return FILE.replace(old, by);
};

const NODES = ['db', 'cache-1', 'cache-2', 'migrate', 'api-1', 'api-2', 'worker'];

/** As with proxies, each caller has its own address for a node. */
const addresses = {
  nodes: NODES,
  listen: (node: string, port: number) => ({ host: node, port }),
  route: (from: string, to: string, port: number) => ({ host: `${from}.to.${to}`, port }),
};
const contextOf = (node: string): ServiceContext => ({ ...addresses, node, directory: (of) => `/data/${of}` });

function systemIn(text = FILE): Service {
  const system = load(text).run({ settings: {} });
  if (system.kind !== 'service') throw new Error('expected a service');
  return system;
}

const processOf = (node: string, text = FILE) => systemIn(text).processes(contextOf(node))[0];

test('nodes have the names and roles of their services, and clients contact the API', () => {
  const { services, contacts } = load();
  expect(services?.map(({ name, role, nodes }) => [name, role, ...nodes].join(' '))).toEqual([
    'db store db',
    'cache store cache-1 cache-2',
    'migrate once migrate',
    'api server api-1 api-2',
    'worker worker worker',
  ]);
  expect(contacts).toEqual(['api-1', 'api-2']);
  expect(systemIn().services?.find(({ name }) => name === 'api')?.dependsOn).toEqual(['db', 'cache', 'migrate']);
});

test.each([
  [
    'a service behind another one',
    '  worker:',
    '  front: { image: f, port: 80, dependsOn: [api] }\n  worker:',
    ['front'],
  ],
  ['an API on which a worker depends', 'worker.js,', 'worker.js, dependsOn: [api],', ['api-1', 'api-2']],
  ['what the file names', 'operations:', 'contacts: [api-2, db]\noperations:', ['api-2', 'db']],
])('contacts with %s', (_, old, by, contacts) => {
  expect(load(changed(old, by)).contacts).toEqual(contacts);
});

test('placeholders give each node its own way to the others, and count within its service', () => {
  expect(processOf('api-2')).toMatchObject({
    command: ['node', 'api.js', '2/2', 'api-2.to.api-1:8080'],
    workingDirectory: FOLDER,
    environment: { DATABASE_URL: 'postgres://postgres@api-2.to.db:5432/postgres', PORT: '8080' },
  });
  expect(processOf('worker')?.environment).toEqual({
    DATABASE_URL: 'postgres://postgres@worker.to.db:5432/postgres',
    API: 'http://worker.to.api-1:8080',
    CACHES: 'redis://worker.to.cache-1:6379,redis://worker.to.cache-2:6379',
  });
  expect(processOf('worker', `${FILE}sharesAddresses: true`)?.environment.API).toBe('http://api-1:8080');
});

test('options replace the durable defaults of a built-in service, which gets no variables of the others', () => {
  expect(processOf('cache-2')?.command.join(' ')).toBe(
    'redis-server --bind cache-2 --port 6379 --protected-mode no --appendonly yes --appendfsync everysec --save 60 1 --lazyfree-lazy-expire yes',
  );
  expect(processOf('db')?.environment).toEqual({});
  const text = changed('db: postgres', 'db: { use: postgres, options: { max_connections: 7 } }');
  expect(processOf('db', text)?.command.slice(-2)).toEqual(['-c', 'max_connections=7']);
});

test('each service has its own image in containers', () => {
  const { container } = systemIn(
    changed('    port: 8080', '    port: 8080\n    image: shop\n    docker: { user: app }'),
  );
  expect(container?.at?.('db')).toMatchObject({ image: 'postgres:18-trixie', entrypoint: 'replaced' });
  expect(container?.at?.('api-2')).toMatchObject({ image: 'shop', entrypoint: 'given', user: 'app' });
  expect(container?.processes?.(contextOf('api-1'))[0]?.command.slice(0, 3)).toEqual(['node', 'api.js', '1/2']);
});

test('functions of a target reach a service by its name', () => {
  const services = { db: 'postgres', api: { command: 'api', replicas: 2, port: { http: 80, admin: 81 } } } as const;
  const cluster = clusterContext({ name: 'x', services }, { ...addresses, timeoutMs: 1 }, {});
  expect(cluster.urlOf('db')).toBe('postgres://postgres@client.to.db:5432/postgres');
  expect(cluster.first).toEqual({ host: 'client.to.api-1', port: 80 });
  expect(cluster.addressOf('api-2', 'admin')).toEqual({ host: 'client.to.api-2', port: 81 });
  expect(cluster.nodesOf('api')).toEqual(['api-1', 'api-2']);
  expect(() => cluster.urlOf('dv')).toThrow(/^no service is named dv.*; available: db, api$/);
});

test.each([
  ['[migrate]', '[migrat]', '10: services.api.dependsOn.0: unknown service migrat (did you mean migrate?)'],
  ['[migrate]', '[api]', '10: services.api.dependsOn: api -> api is a cycle'],
  ['once: true', 'once: true, dependsOn: [api]', '10: services.api.dependsOn: migrate -> api -> migrate is a cycle'],
  ['{{db.url}}', '{{db.uri}}', '13: environment.DATABASE_URL: unknown placeholder {{db.uri}} (did you mean db.url?)'],
  ['{{api.url}}', '{{port}}', '11: services.worker.environment.API: unknown placeholder {{port}}'],
  ['{{peers}}', '{{worker.url}}', '7: services.api.command: unknown placeholder {{worker.url}}'],
  ['  worker:', '  Worker:', '11: services.Worker: expected a name in lower case'],
  ['  worker:', '  c1:', '11: services.c1: choose another name, because the harness has a host'],
  ['  worker:', '  all:', '11: services.all: choose another name, because it would be read as a shape'],
  ['  worker:', '  port:', '11: services.port: choose another name, because {{port}} is a built-in'],
  ['  worker:', '  api-2:', '11: services.api-2: api-2 is the name of both a service and a replica'],
  ['operations:', 'ports: 80\noperations:', '15: ports: a target with services has no ports: give each service'],
  ['operations:', 'local: { command: x }\noperations:', '15: local: a target with services has no local'],
  ['operations:', 'ready: { http: / }\noperations:', '15: ready: services answer in different ways'],
  ['operations:', 'contacts: [worker]\noperations:', '15: contacts.0: worker has no port'],
  ['operations:', 'contacts: [n2]\noperations:', '15: contacts.0: unknown service n2'],
  ['    port: 8080\n', '', '2: services: clients have no service to contact'],
  ['db: postgres', 'db: mysql', '3: services.db: expected postgres, redis or valkey, or fields such as'],
  ['db: postgres', 'db: { use: mysql }', '3: services.db.use: expected postgres, redis or valkey, got "mysql"'],
  ['db: postgres', 'db: {}', '3: services.db: add command or image'],
  ['db: postgres', 'db: { use: postgres, command: x }', '3: unknown field command'],
  [
    'db: postgres',
    'db: { use: postgres, replicas: 2 }',
    '3: services.db.replicas: the built-in postgres is one server',
  ],
  ['db: postgres', 'db: { use: postgres, schema: no.sql }', '3: services.db.schema: no.sql is no file'],
  ['db: postgres', 'db: { use: postgres, options: { port: 1 } }', '3: services.db.options.port: the harness sets it'],
  ['dependsOn', 'depends_on', '10: unknown field depends_on (did you mean dependsOn?)'],
  ['once: true', 'once: true, replicas: 2', '5: services.migrate.replicas: a service with once: true runs'],
  ['worker.js,', 'worker.js, restart: yes,', '11: services.worker.restart: expected no, on-failure or always'],
  ['worker.js,', 'worker.js, ready: { http: / },', '11: services.worker.ready: worker has no port to ask'],
  ['worker.js,', 'worker.js, replicas: 60,', '11: services.worker: all services together may have 64 replicas'],
])('refuses %j changed to %j', (old, by, message) => {
  expect(() => load(changed(old, by))).toThrow(UserError);
  expect(() => load(changed(old, by))).toThrow(`t.yaml:${message}`);
});

describe('a plan', () => {
  const target = { ...load(), file: { path: 't.yaml', sha256: '' } };
  const planWith = (options: Partial<PlanOptions>) =>
    planOf({ ...defaultsFor(target), target, env: 'local', seed: 1, ...options });

  test('has the nodes of all services', () => {
    const plan = planWith({ nemesis: 'kill:worker,partition:api-to-db' });
    expect(nodeNames(plan)).toEqual(NODES);
    expect(plan.services).toEqual(target.services);
  });

  test.each([
    [{ nodes: 3 }, /^--nodes 3 does not work with payments.*: set replicas in the target file$/],
    [{ zones: '2' }, /^--zones does not work with payments/],
    [{ env: 'docker', image: 'x' }, /^--image does not work with payments/],
    [{ env: 'docker' }, /^t\.yaml:5: services\.migrate: add the image of this service/],
    [{ nemesis: 'kill:wroker' }, /did you mean worker\?/],
    [{ nemesis: 'pause:migrate' }, /^no fault can hit migrate/],
    [{ nemesis: 'kill:n1' }, /^unknown nemesis "kill:n1".* db, cache, cache-1/],
  ])('refuses %j', (options, message) => {
    expect(() => planWith(options)).toThrow(message);
  });
});

describe('planted bugs', () => {
  const uses = changed('  PORT:', '  BUG: "{{bug}}"\n  PORT:');
  const bugs = 'bugs:\n  - { name: early, rule: It answers before the sync. }\n';
  const alike = `name: kv\nports: 80\nlocal: { command: node kv.js }\nenvironment: { BUG: "{{bug}}" }\n${FILE.slice(FILE.indexOf('operations:'))}`;

  test.each([
    ['api-1', uses],
    ['n1', alike],
  ])('reach %s as a placeholder, which is empty without a bug', (node, text) => {
    const values = ['early', undefined].map((bug) => {
      const system = load(text + bugs).run({ settings: {}, bug });
      return system.kind === 'service' && system.processes(contextOf(node))[0]?.environment.BUG;
    });
    expect(values).toEqual(['early', '']);
  });

  test('need only a name and a rule', () => {
    expect(load(FILE + bugs).bugs).toMatchObject([{ name: 'early', kind: 'safety', expect: 'a violation' }]);
  });

  test('name all fields that they lack at once', () => {
    expect(() => load(`${FILE}bugs: [{}]\n`)).toThrow(/bugs\.0\.name: .*; also missing: rule$/);
  });

  test('must be declared for the placeholder', () => {
    expect(() => load(uses)).toThrow('unknown placeholder {{bug}}');
  });
});

describe('the start of a cluster', () => {
  const withApi = (fields: string) => changed('    replicas: 2\n', `    replicas: 2\n    ${fields}\n`);

  test('only the first replica gets the founding arguments, and only at its first start', () => {
    const system = systemIn(withApi('founding: --found {{node}}'));
    const lastWords = (start: 'first' | 'later', node: string) =>
      processesAt(start, system.processes(contextOf(node)))[0]?.command.slice(-2);
    expect(lastWords('first', 'api-1')).toEqual(['--found', 'api-1']);
    expect([lastWords('later', 'api-1'), lastWords('first', 'api-2')].flat()).not.toContain('--found');
  });

  test.each([
    ['founding: "{{nod}}"', /services\.api\.founding: unknown placeholder/],
    ['founding: { web: --found }', /services\.api\.founding: give the arguments in the same form/],
    ['ready: { check: yes }', /services\.api\.ready\.check: expected a function/],
  ])('refuses %s', (fields, message) => {
    expect(() => load(withApi(fields))).toThrow(message);
  });

  test.runIf(process.getuid?.() === 0)('refuses a user that does not exist', () => {
    const refusalOf = (user: string) =>
      load(withApi(`user: ${user}`)).refuse({}, { nodes: NODES.length, workload: 'rw-register', env: 'local' });
    expect(refusalOf('no-such-user')).toMatch(/^t\.yaml:9: services\.api\.user: the user no-such-user does not exist/);
    expect(refusalOf('nobody')).toBeUndefined();
  });

  test('a function ready can have a time limit, in a service and for the whole system', async () => {
    const ready = { check: ({ node }: { node: string }) => node === 'api-1', within: 90 };
    const services = { api: { command: 'api', replicas: 2, port: 80, ready } };
    const system = systemOf(
      { name: 't', services, ready: { check: () => true, within: 70 } },
      { folder: '', settings: {} },
    );
    const [api] = system.services ?? [];
    expect([system.startsWithinSeconds, api?.startsWithinSeconds]).toEqual([70, 90]);
    const inquiry = { ...addresses, timeoutMs: 60_000 };
    expect(await api?.complaint(inquiry)).toBe('api: the function ready returned false');
    expect(await api?.complaint({ ...inquiry, nodes: ['api-1'] })).toBeUndefined();
    expect(await system.ready(inquiry)).toBe(true);
  });
});

test.each([
  [{ command: '/tmp/bin/kv --data {{directory}}/data --log var/log' }, undefined],
  [{ command: 'node {{folder}}/kv.mjs', workingDirectory: '{{directory}}' }, undefined],
  [{ command: 'node kv.mjs', workingDirectory: '.' }, true],
  [{ command: 'kv --data=/tmp/kv-{{node}}' }, true],
  [{ command: 'kv', prepare: 'rm -rf {{folder}}/data' }, true],
])('two runs of %j may share files: %s', (local, expected) => {
  const file = JSON.stringify({
    name: 'kv',
    ports: 80,
    local,
    operations: { read: { request: 'GET /{{key}}' }, write: { request: 'PUT /{{key}}' } },
  });
  expect(load(file).mayShareFiles).toBe(expected);
});

test.each([
  [{ sharesFiles: true }, 'kv', true],
  [{ sharesFiles: false }, 'kv --data=/tmp/kv', undefined],
])('%j overrides whether two runs of "%s" may share files: %s', (fields, command, expected) => {
  const operations = { read: { request: 'GET /{{key}}' }, write: { request: 'PUT /{{key}}' } };
  const file = JSON.stringify({ name: 'kv', ports: 80, local: { command }, operations, ...fields });
  expect(load(file).mayShareFiles).toBe(expected);
});
