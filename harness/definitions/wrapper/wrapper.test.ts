/** Tests the field `wrapper` against a server on the loopback interface: mistakes in the file, answers, and the operator. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { OperatorContext } from '../../../targets/definition.ts';
import type { Endpoints } from '../../../targets/runtime.ts';
import { DidNotHappen } from '../../../targets/target.ts';
import { ClientMistake } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { dataFile } from '../loading/data-file.ts';
import { checkedTarget } from '../loading/load.ts';
import { operatorIn } from './operator.ts';

const WRAPPER = 'wrapper: { request: "POST /{{node}}", fail: 503 }';
const load = (...lines: string[]) =>
  checkedTarget(dataFile('my.yaml', [...lines, 'name: my', 'ports: 80', 'local: { command: server }'].join('\n')), '/');

test.each([
  ['', WRAPPER, ':2: wrapper: add the workloads'],
  ['workloads: [mutx]', WRAPPER, 'did you mean mutex?'],
  ['workloads: [set, { use: set }]', WRAPPER, ':1: workloads.1: workload set is listed twice'],
  ['workloads: [{ use: stack }]', WRAPPER, 'workloads.0.use: expected one of set,'],
  ['workloads: [{ use: queue, redeliver: true }]', WRAPPER, 'did you mean redelivers?'],
  ['workloads: [{ use: set, reads: 1 }]', WRAPPER, 'workloads.0.reads: expected a number from 0 to below 1'],
  ['workloads: [set]', 'wrapper: { request: GET /a }', 'expected POST or PUT'],
  ['workloads: [set]', 'wrapper: { request: "POST /{{key}}" }', 'unknown placeholder {{key}}'],
  ['workloads: [set]', 'wrapper: { request: POST /, fail: 500, unknown: 500 }', 'already listed under fail'],
  ['workloads: [set]', 'wrapper: { request: POST /, operator: [backup] }', 'expected a list of transfer'],
  ['workloads: [set]', 'wrapper: { request: POST /, command: client }', 'give it {{listen}} or {{listen.port}}'],
  ['workloads: [set]', 'wrapper: { request: POST /, command: "a {{listn}}" }', 'did you mean listen?'],
  ['workloads: [set]', 'wrapper: { request: POST /, command: "a {{listen}}", port: main }', 'remove port'],
  ['workloads: [set]', 'wrapper: { request: POST /, environment: { A: 1 } }', 'are for wrapper.command'],
  ['requests: { a: { request: GET / } }', WRAPPER, 'remove either wrapper or requests'],
])('refuses %j with %j', (first, second, message) => {
  expect(() => load(first, second)).toThrow(message);
});

test.each(['scheduler', 'discovery', 'watch'])('%s gets the setting ttl-ms', (name) => {
  expect(load(`workloads: [${name}]`, WRAPPER).settings).toHaveProperty('ttl-ms');
});

test.each([
  ['docker', 'environment docker does not start client programs'],
  ['ssh', 'environment ssh does not start client programs'],
  ['existing', 'environment existing does not start client programs'],
  ['local', '/no/client does not exist'],
])('a client program that cannot run is refused in %s', (env, message) => {
  const target = load('workloads: [set]', 'wrapper: { request: POST /, command: "no/client {{listen}}" }');
  expect(target.refuse({}, { env, workload: 'set', nodes: 1 })).toMatch(`my.yaml:2: wrapper.command: ${message}`);
});

type Seen = { node: string; workload: string; f: string; value: Json };
let seen: Seen[] = [];
/** The status 0 breaks the connection. */
let reply: (request: Seen) => readonly [status: number, text: string, headers?: object];
const server = createServer(async (request, response) => {
  const one: Seen = { node: request.url?.slice(1), ...Object(await json(request)) };
  seen.push(one);
  const [status, text, headers] = reply(one);
  if (status === 0) response.destroy();
  else response.writeHead(status, { connection: 'close', ...headers }).end(text);
});
beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => once(server.close(), 'close'));
beforeEach(() => {
  seen = [];
});

const timeoutMs = 60_000;
const endpoints = {
  nodes: ['n1', 'n2', 'n3'],
  listen: (host: string, port: number) => ({ host, port }),
  route: () => ({ host: '127.0.0.1', port: (server.address() as AddressInfo).port }),
} as unknown as Endpoints;

function outcomeOf(operation: string, status: number, text: string): Promise<string> {
  const [workload, f = '', value = ''] = operation.split(' ');
  reply = () => [status, text];
  const client = load(`workloads: [log, ${workload}]`, WRAPPER).open({
    node: 'n1',
    endpoints,
    timeoutMs,
    settings: {},
    workload,
  });
  return client.invoke({ f, value: JSON.parse(value) }).then(
    (output) => `ok ${JSON.stringify(output)}`,
    (error) =>
      `${error instanceof DidNotHappen ? 'fail' : error instanceof ClientMistake ? 'mistake' : 'info'} ${error.message}`,
  );
}

const ADD = 'set add {"element":1}';
const LEASE = 'lock tryAcquire {"resource":"a","owner":"1","ttlMs":5}';
const TXN = 'list-append txn [["r",1,null],["append",1,2]]';

test.each([
  [ADD, 200, '{}', /^ok {"element":1}$/],
  [ADD, 200, '{"element":1}', /^ok {"element":1}$/],
  [ADD, 503, '', /^fail/],
  [ADD, 500, '', /^info/],
  [ADD, 0, '', /^info/],
  ['queue dequeue {}', 500, '', /^info/],
  ['set read {}', 500, '', /^fail/],
  [ADD, 200, '', /^mistake for add of {"element":1}, the wrapper answered 200, but it must be a JSON object/],
  [ADD, 200, 'null', /^mistake .* JSON object/],
  [ADD, 200, '{"error":"full"}', /^mistake .* "error" does not belong/],
  [ADD, 200, '{"element":2}', /^mistake .* element differs/],
  [ADD, 200, '{"key":0}', /^mistake .* has no key/],
  [ADD, 404, '', /^mistake .* wrapper.fail/],
  ['set read {}', 200, '{"elements":null}', /^mistake .* a list of numbers/],
  ['queue dequeue {}', 200, '{}', /^mistake .* value is missing/],
  ['register read {"key":1}', 200, '{"value":"7"}', /^mistake .* must be a number/],
  ['mutex acquire {"key":1,"owner":"1"}', 200, '{}', /^mistake .* acquired is missing/],
  [LEASE, 200, '{"token":null}', /^fail the lock is held$/],
  [LEASE, 200, '{"token":null,"error":"timeout"}', /^mistake/],
  [LEASE, 503, 'database is locked', /^fail answered 503$/],
  [TXN, 200, '[["r",1,[1]],["append",1,2]]', /^ok/],
  [TXN, 200, '[["r",1,[1]]]', /^mistake .* all steps/],
  [TXN, 200, '[["r",1,["1"]],["append",1,2]]', /^mistake .* step 1 must be/],
  [TXN, 200, '[["r",1,null],["append","1",2]]', /^mistake .* step 2 must be/],
  ['terms whoLeads {"node":"n2"}', 200, '{"leader":"a:80","term":1,"reign":null}', /^mistake .* name of a node/],
])('%s, answered with %i %s', async (operation, status, text, outcome) => {
  expect(await outcomeOf(operation, status, text)).toMatch(outcome);
  const sent = seen.map(({ node, workload, f, value }) => [node, `${workload} ${f} ${JSON.stringify(value)}`]);
  expect(sent).toEqual([[operation.includes('n2') ? 'n2' : 'n1', operation]]);
});

test.each([
  ['{{address}}', undefined, 'n1'],
  ['{{addresses}}', undefined, undefined],
  ['{{addresses}}', 'n3', 'n3'],
  ['{{address}}', 'n2:80', 'n2'],
  ['{{address}}', 'n4', 'mistake'],
])('a client program with %s and the header Answered-By: %s is answered by %s', async (word, header, expected) => {
  reply = () => [200, '{}', header ? { 'answered-by': header } : {}];
  const route: Endpoints['route'] = (from, to, port) =>
    to === 'client-n1' ? endpoints.route(from, to, port) : endpoints.listen(to, port);
  const target = load('workloads: [set]', `wrapper: { request: POST /, command: "client {{listen}} ${word}" }`);
  const client = target.open({ node: 'n1', endpoints: { ...endpoints, route }, timeoutMs, settings: {} });
  const node = await client.invoke({ f: 'add', value: { element: 1 } }).then(
    () => client.answeredBy,
    (error: unknown) => (error instanceof ClientMistake ? 'mistake' : error),
  );
  expect(node).toBe(expected);
  expect(seen).toEqual([{ node: 'n1', workload: 'set', f: 'add', value: { element: 1 }, timeoutMs }]);
});

describe('the operator', () => {
  const wrapper = {
    request: 'POST /{{node}}',
    fail: 503,
    operator: ['transfer', 'snapshot', 'changeMembers'],
  } as const;
  const operator = operatorIn({ name: 'my', ports: { raft: 70 }, sharesAddresses: true, wrapper });
  const context = (more = {}) => ({ ...endpoints, node: 'n3', timeoutMs, ...more }) as unknown as OperatorContext;

  test('offers a transfer to each node until one accepts it', async () => {
    reply = ({ node }) => [node === 'n2' ? 200 : 503, '{}'];
    await operator?.transfer?.(context());
    const sent = { workload: 'operator', f: 'transfer', value: { node: 'n3', addresses: { raft: 'n3:70' } } };
    expect(seen).toEqual(['n1', 'n2'].map((node) => ({ node, ...sent })));
  });

  test('does not count an action that the wrapper ignores', async () => {
    reply = () => [200, ''];
    await expect(operator?.snapshot?.(context())).rejects.toThrow('the answer to snapshot must be {}');
    expect(seen).toMatchObject([{ node: 'n3' }]);
  });

  test.each([
    ['n1 n2:70 n3', 'n1 n2 n3', [], 'true'],
    ['n1 n2 n3', 'n1 n2', [], 'removeMember, n3 is wiped, false'],
    ['n1 n2', 'n2 n3', [], 'addMember, false'],
    ['n1 n2', 'n1 n2', ['n3'], 'n3 is wiped, true'],
    ['n1 n2', 'n1 n2', [], 'true'],
    ['n1 n3', 'n1 n2', [], 'refused'],
    ['n2 other', 'n1 n2', ['n3'], 'refused'],
  ])('with the members %s, wanted %s and leaving %j: %s', async (members, wanted, leaving, expected) => {
    const steps: unknown[] = [];
    reply = ({ node, f }) => {
      if (node !== 'n2') return [503, ''];
      if (f !== 'members') steps.push(f);
      return [200, JSON.stringify(f === 'members' ? { members: members.split(' ') } : {})];
    };
    const leave = async (node: string, request?: () => unknown) => {
      await request?.();
      steps.push(`${node} is wiped`);
    };
    const change = operator?.changeMembers?.(context({ leaving, leave, join: () => undefined }), wanted.split(' '));
    steps.push(await Promise.resolve(change).catch(() => 'refused'));
    expect(steps.join(', ')).toBe(expected);
  });
});
