/**
 * Tests the HTTP client and the checks of nodes against a local server: requests, and the outcome for each kind of
 * answer.
 */
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Invocation } from '../../../histories/op.ts';
import type { RegisterOps } from '../../../histories/vocabularies.ts';
import type { Operations } from '../../../targets/definition.ts';
import type { Endpoint, Endpoints } from '../../../targets/target.ts';
import { randomOf } from '../../core/random.ts';
import { connectionProblem, httpProblem } from '../services/questions.ts';
import { HttpClient } from './http-client.ts';

interface ReceivedRequest {
  readonly line: string;
  readonly type: string | undefined;
  readonly token: string | string[] | undefined;
  readonly body: string;
}

let server: Server;
let at: Endpoint = { host: '127.0.0.1', port: 0 };
let received: ReceivedRequest | undefined;
/** The answer of the server. Undefined: it never answers. */
let answer: readonly [status: number, body: string] | undefined;

beforeEach(async () => {
  [received, answer] = [undefined, [200, '']];
  server = createServer(async (request, response) => {
    received = await readOf(request);
    if (answer !== undefined)
      response.writeHead(answer[0], answer[0] < 400 ? { location: '/other' } : {}).end(answer[1]);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('a server on TCP has a port');
  at = { host: '127.0.0.1', port: address.port };
});
afterEach(async () => {
  server.closeAllConnections();
  if (server.listening) await new Promise((resolve) => server.close(resolve));
});

async function readOf(request: IncomingMessage): Promise<ReceivedRequest> {
  let body = '';
  for await (const chunk of request) body += chunk;
  const { method, url, headers } = request;
  return { line: `${method} ${url}`, type: headers['content-type'], token: headers['x-token'], body };
}

const OPERATIONS: Operations = {
  read: { request: 'GET /kv/{{key}}', absent: 404 },
  write: { request: 'PUT /kv/{{key}}', body: '{{value}}', fail: ['4xx', 503] },
  cas: { request: 'POST /cas', body: { key: '{{key}}', swap: ['{{from}}', '{{to}}'], by: 'c-{{node}}' }, refused: 412 },
};

function invoke(invocation: Invocation<RegisterOps>, operations: Operations = OPERATIONS, timeoutMs = 2_000) {
  const endpoints = { nodes: ['n1'], route: () => at, listen: () => at, random: randomOf(1) } as unknown as Endpoints;
  const definition = { name: 'it', ports: 80 };
  return new HttpClient(endpoints, 'n1', { definition, operations, timeoutMs })
    .invoke(invocation)
    .catch((error: Error) => `${error.name === 'DidNotHappen' ? 'fail' : 'info'}: ${error.message}`);
}

const read = (key: number | string = 1) => ({ f: 'read', value: { key } }) as const;
const write = (value: number | null) => ({ f: 'write', value: { key: 1, value } }) as const;
const cas = (from: number | null, to: number) => ({ f: 'cas', value: { key: 1, from, to } }) as const;

describe('requests', () => {
  test('are quoted with the whole complaint if the server rejects them', async () => {
    const error = 'json: cannot unmarshal number into Go struct field .data of type string, and that is all';
    answer = [400, JSON.stringify({ error })];
    const operations = { ...OPERATIONS, write: { request: 'PUT /kv/{{key}}', body: { data: '{{value}}' } } };
    expect(await invoke(write(7), operations)).toContain(
      `answered 400 to PUT /kv/1 {"data":7}: {"error":"${error}"}, but the target file does not list this status: correct that request`,
    );
    expect(await invoke(write(7))).toMatch(/^fail: answered 400 to PUT \/kv\/1 7: /);
  });

  test('with a cas from null are left out if the store creates no key, and advice says so', async () => {
    answer = [404, ''];
    expect(await invoke(cas(null, 2))).toMatch(/^info: unexplained.* creates: false/);
    const operations = { ...OPERATIONS, cas: { request: 'POST /kv/{{key}}', creates: false } };
    expect(await invoke(cas(null, 2), operations)).toMatch(/^fail: not sent/);
    expect(await invoke(cas(1, 2), operations)).toMatch(/^info: unexplained.* to unknown$/);
  });

  test('contain the values of the operation, escaped in the path, and as text or JSON in the body', async () => {
    await invoke(read('a/b c'));
    expect(received).toMatchObject({ line: 'GET /kv/a%2Fb%20c', body: '' });
    await invoke(write(7));
    expect(received).toMatchObject({ line: 'PUT /kv/1', body: '7' });
    await invoke(cas(null, 8));
    expect(received).toEqual({
      line: 'POST /cas',
      type: 'application/json',
      token: undefined,
      body: '{"key":1,"swap":[null,8],"by":"c-n1"}',
    });
  });

  test('have the given headers, and use `remove` for a write of null', async () => {
    const remove = { request: 'DELETE /kv/{{key}}', headers: { 'x-token': '{{key}}-{{node}}' } };
    expect(await invoke(write(null), { ...OPERATIONS, remove })).toEqual({ key: 1, value: null });
    expect(received).toMatchObject({ line: 'DELETE /kv/1', token: '1-n1', body: '' });
    await invoke(write(null));
    expect(received).toMatchObject({ line: 'PUT /kv/1', body: 'null' });
  });
});

describe('answers to reads', () => {
  test.each<[number, string, string | undefined, unknown]>([
    [200, '7', undefined, 7],
    [200, '7\n', undefined, 7],
    [200, '"7"', undefined, 7],
    [200, 'null', undefined, null],
    [200, 'word', undefined, 'word'],
    [200, '007', undefined, '007'],
    [200, '{"data":{"value":7}}', 'body.data.value', 7],
    [200, '{"data":[{"value":"x"}]}', 'body.data.0.value', 'x'],
    [404, 'nothing', undefined, null],
    [
      200,
      '{"data":{}}',
      'body.data.value',
      'fail: unexplained: answered 200: {"data":{}}, but it has no value: say where that is with operations.read.value, or add empty to operations.read.absent if the key has none',
    ],
    [
      200,
      '{"value":7}',
      undefined,
      'fail: unexplained: answered 200: {"value":7}, but it has no value: say where that is with operations.read.value',
    ],
    [500, 'oh\nno', undefined, 'fail: answered 500: oh'],
    [
      302,
      '',
      undefined,
      'fail: unexplained: answered 302, but the target file does not list this status: add it to operations.read.absent if the key has no value, or to fail if the node does not serve reads',
    ],
  ])('status %d with body %j and value at %s', async (status, text, value, expected) => {
    answer = [status, text];
    const operations = { ...OPERATIONS, read: { ...OPERATIONS.read, ...(value === undefined ? {} : { value }) } };
    const output = await invoke(read(), operations);
    expect(output).toEqual(
      typeof expected === 'string' && expected.startsWith('fail') ? expected : { key: 1, value: expected },
    );
  });
});

describe('redirects', () => {
  const definition = { name: 'it', ports: 80 };
  /** Clients reach n2 on port 2, n1 reaches it on port 12, and it listens on port 22. */
  const route = (from: string, to: string) => ({
    host: '127.0.0.1',
    port: (from === 'client' ? 0 : 10 * Number(from[1])) + Number(to[1]),
  });

  async function redirectedTo(location: string, operations = OPERATIONS) {
    const sent: string[] = [];
    const client = new HttpClient({ nodes: ['n1', 'n2'], route }, 'n1', {
      definition,
      operations,
      timeoutMs: 1,
      async send({ method, url, body }) {
        sent.push(`${method} ${url} ${body}`);
        return { status: sent.length === 1 ? 308 : 204, text: '', body: undefined, location };
      },
    });
    const outcome = await client.invoke(write(7)).then(() => client.answeredBy, String);
    return [outcome, ...sent.slice(1)];
  }

  test.each(['127.0.0.1:2', '127.0.0.1:12', 'localhost:22', 'n2'])(
    'to %s lead to n2, as clients reach it',
    async (host) => {
      expect(await redirectedTo(`http://${host}/new?a=1`)).toEqual(['n2', 'PUT http://127.0.0.1:2/new?a=1 7']);
    },
  );

  test.each(['http://127.0.0.1:3/', '//other.invalid:2/', 'https://127.0.0.1:2/', 'http://['])(
    'to %s are not followed',
    async (location) => {
      expect(await redirectedTo(location)).toEqual([expect.stringMatching(/unexplained: .* which is no node/)]);
    },
  );

  test('that the file lists keep their meaning', async () => {
    const operations = { ...OPERATIONS, write: { ...OPERATIONS.write, fail: 308 } };
    expect(await redirectedTo('http://n2/', operations)).toEqual(['DidNotHappen: answered 308']);
  });
});

describe('answers to changes', () => {
  test.each<[Invocation<RegisterOps>, number, unknown]>([
    [write(7), 200, { key: 1, value: 7 }],
    [write(7), 204, { key: 1, value: 7 }],
    [write(7), 409, 'fail: answered 409 to PUT /kv/1 7'],
    [write(7), 503, 'fail: answered 503'],
    [write(7), 500, 'info: answered 500'],
    [write(7), 302, expect.stringMatching(/^info: unexplained: answered 302, .* operations.write.ok if/)],
    [write(7), 307, 'info: redirected more than 5 times'],
    [cas(1, 2), 200, { key: 1, from: 1, to: 2, applied: true }],
    [cas(1, 2), 412, { key: 1, from: 1, to: 2, applied: false }],
    [cas(1, 2), 404, expect.stringMatching(/^info: unexplained: answered 404 to POST .* operations.cas.refused if/)],
    [cas(1, 2), 429, 'info: answered 429'],
  ])('%j with status %d', async (invocation, status, expected) => {
    answer = [status, ''];
    expect(await invoke(invocation)).toEqual(expected);
  });

  test.each([
    ['{"swapped":true}', { key: 1, from: 1, to: 2, applied: true }],
    ['{"swapped":false}', { key: 1, from: 1, to: 2, applied: false }],
    ['{}', expect.stringMatching(/^info: unexplained: answered 200: {}, but body.swapped is neither/)],
  ])('a cas with its result in the body %s', async (text, expected) => {
    answer = [200, text];
    const operations = { ...OPERATIONS, cas: { request: 'POST /', applied: 'body.swapped' } };
    expect(await invoke(cas(1, 2), operations)).toEqual(expected);
  });

  test('a status can be listed as unknown', async () => {
    answer = [202, ''];
    expect(await invoke(write(7), { ...OPERATIONS, write: { ...OPERATIONS.write, unknown: 202 } })).toBe(
      'info: answered 202',
    );
  });

  test('a single status has precedence over its class', async () => {
    answer = [202, ''];
    const { write: usual } = OPERATIONS;
    expect(await invoke(write(7), { ...OPERATIONS, write: { ...usual, ok: '2xx', fail: 202 } })).toBe(
      'fail: answered 202',
    );
    expect(await invoke(write(7), { ...OPERATIONS, write: { ...usual, ok: 202, fail: '2xx' } })).toEqual({
      key: 1,
      value: 7,
    });
  });

  test('a timeout has an unknown outcome for a write, and fails for a read', async () => {
    answer = undefined;
    expect(await invoke(write(7), OPERATIONS, 50)).toBe('info: no answer within 50 ms');
    expect(await invoke(read(), OPERATIONS, 50)).toBe('fail: no answer within 50 ms');
  });

  test('a refused connection fails, because the request was never sent', async () => {
    await new Promise((resolve) => server.close(resolve));
    expect(await invoke(write(7))).toMatch(/^fail: connect ECONNREFUSED/);
  });
});

describe('the check whether a node is ready', () => {
  test('compares the status of the answer', async () => {
    answer = [204, ''];
    const question = { endpoint: at, path: '/health', timeoutMs: 1_000 };
    expect(await httpProblem(question, '2xx')).toBeUndefined();
    expect(await httpProblem(question, [200, 302])).toBe(`answers GET http://127.0.0.1:${at.port}/health with 204`);
  });

  test('needs a connection that stays open', async () => {
    expect(await connectionProblem(at, 1_000)).toBeUndefined();
    server.removeAllListeners('connection').on('connection', (socket) => socket.destroy());
    expect(await connectionProblem(at, 1_000)).toMatch(/closes them immediately$|ECONNRESET$/);
    await new Promise((resolve) => server.close(resolve));
    expect(await connectionProblem(at, 1_000)).toMatch(
      /^accepts no connection on 127\.0\.0\.1:\d+: connect ECONNREFUSED/,
    );
  });

  test('closes its connection', () => {
    return new Promise<void>((resolve, reject) => {
      server.on('connection', (socket) => socket.on('close', () => resolve()));
      connectionProblem(at, 1_000).catch(reject);
    });
  });
});
