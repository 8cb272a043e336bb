/** Tests what docs/3-systems/object-store.md says: the mistakes that show, the meaning of answers, prefix and secrets. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { DidNotHappen } from 'consistency-harness';
import { execa } from 'execa';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { build, root } from '../../harness/testing/built.ts';
import { filesWith } from '../../harness/testing/cli/existing.ts';
import { Sandbox } from '../../harness/testing/cli.ts';
import { client } from './client.ts';

const sandbox = new Sandbox();
beforeAll(build);

const LOAD = '--seed 1 --time-limit 0.7 --rate 300 --concurrency 6 --key-count 1 --ops-per-key 20';
const KEYS = { S3_ACCESS_KEY: 'Zq7AccessOfTest', S3_SECRET_KEY: 'Zq7/secret+of/test' };

test.each([
  ['checks-if-match-early', 'forwards', false],
  ['fails-after-writing', 'forwards', true],
  ['fails-after-writing', 'repeats', false],
])('the store %s behind a proxy that %s: %s', expectVerdict);

test.each([
  ['atomic', 'forwards', true],
  ['counts-etags', 'forwards', true],
  ['checks-if-none-match-early', 'forwards', false],
  ['creates-with-if-match', 'forwards', false],
  ['lacks-if-match', 'forwards', 'unknown'],
  ['lacks-if-none-match', 'forwards', 'unknown'],
])('the store %s behind a proxy that %s: %s', expectVerdict);

async function expectVerdict(mock: string, proxy: string, valid: boolean | string): Promise<void> {
  const target = join(root, 'harness/testing/object-store/target.mjs');
  const { result } = await sandbox.json(
    `test --target ${target} --env sim ${LOAD} --recovery 3 --mock ${mock} --proxy ${proxy}`,
  );
  expect([result.valid, result.checkers.linearizable?.valid]).toEqual([valid, valid !== false]);
}

async function listen(listener: RequestListener): Promise<number> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

const OPERATIONS = {
  read: { f: 'read', value: { key: 1 } },
  write: { f: 'write', value: { key: 1, value: 2 } },
  create: { f: 'cas', value: { key: 1, from: null, to: 2 } },
  replace: { f: 'cas', value: { key: 1, from: 1, to: 2 } },
} as const;

test.each([
  ['read', 404, 'NoSuchKey', { value: null }],
  ['read', 404, 'NoSuchBucket', 'fail'],
  ['read', 500, 'InternalError', 'fail'],
  ['write', 412, 'PreconditionFailed', 'info'],
  ['write', 503, 'SlowDown', 'info'],
  ['create', 412, 'PreconditionFailed', { applied: false }],
  ['create', 404, 'NoSuchKey', 'info'],
  ['create', 409, 'ConditionalRequestConflict', 'fail'],
  ['replace', 412, 'PreconditionFailed', { applied: false }],
  ['replace', 404, 'NoSuchKey', { applied: false }],
  ['replace', 404, 'NoSuchBucket', 'info'],
  ['replace', 409, 'ConditionalRequestConflict', 'fail'],
  ['replace', 409, 'OperationAborted', 'info'],
  ['replace', 500, 'InternalError', 'info'],
] as const)('a %s that gets %i %s is sent once, and ends as %j', async (name, status, code, expected) => {
  let sent = 0;
  const port = await listen(({ method }, response) => {
    if (name === 'replace' && method === 'GET') return response.writeHead(200, { etag: '"a"' }).end('1');
    sent++;
    return response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
  });
  const access = { bucket: 'b', region: 'r', accessKeyId: 'a', secretAccessKey: 's' };
  const outcome = await client({ address: { host: '127.0.0.1', port }, timeoutMs: 60_000, settings: {} }, access)
    .invoke(OPERATIONS[name])
    .catch((error: unknown) => (error instanceof DidNotHappen ? 'fail' : 'info'));
  expect({ outcome, sent }).toMatchObject({ outcome: expected, sent: 1 });
});

/** In a process of its own, because a process remembers its secrets. */
function testEndpoint(flags: string, bucket = 'mine') {
  const words = [join(root, 'bin/harness.js'), 'test', '--target', join(root, 'examples/object-store/endpoint.ts')];
  const options = { cwd: sandbox.path(), env: { ...KEYS, S3_BUCKET: bucket }, reject: false, all: true } as const;
  return execa('node', [...words, ...`${LOAD} --env existing ${flags}`.split(' ')], options);
}

test('a run writes only under its prefix, and keeps no secret even if the store sends them back', async () => {
  const requests: string[] = [];
  const port = await listen(({ method, url = '', headers: { authorization } }, response) => {
    requests.push(`${method} ${url} ${authorization}`);
    const keys = Object.values(KEYS).join(' ');
    if (requests.length === 1) response.writeHead(404).end('<Code>NoSuchKey</Code>');
    else if (requests.length === 2) response.writeHead(403).end(`<Code>AccessDenied</Code>${keys} ${authorization}`);
    else response.writeHead(200, { etag: '"a"' }).end(keys);
  });
  const { exitCode, all } = await testEndpoint(`--addresses 127.0.0.1:${port} --op-timeout 60 --verbose`);
  expect(exitCode, all).toBe(1);
  expect(all).toMatch(/--secret-key\W+secret\.S3_SECRET_KEY/);
  expect(filesWith(sandbox.path(), '403 AccessDenied')).not.toEqual([]);
  for (const text of ['Zq7', 'Signature=']) {
    expect(all).not.toContain(text);
    expect(filesWith(sandbox.path(), text)).toEqual([]);
  }
  const [first, ...others] = requests;
  expect(first).toMatch(/^GET \/mine\/consistency-harness\/never-written .*Credential=Zq7AccessOfTest\//);
  const runs = others.map((one) => /^(?:GET|PUT) \/mine\/consistency-harness\/(\w{9,})-[\w-]+ /.exec(one)?.[1]);
  expect([...new Set(runs)]).toEqual([expect.any(String)]);
});

test('the endpoint and the bucket have no default, and wrong keys end the run', async () => {
  const port = await listen((_request, response) => response.writeHead(403).end('<Code>InvalidAccessKeyId</Code>'));
  for (const [flags, bucket, message] of [
    ['--verbose', 'mine', '--addresses'],
    [`--addresses 127.0.0.1:${port}`, '', 'S3_BUCKET'],
    [`--addresses 127.0.0.1:${port}`, 'mine', 'InvalidAccessKeyId'],
  ] as const) {
    const { exitCode, all } = await testEndpoint(flags, bucket);
    expect(all).toContain(message);
    expect(exitCode).toBeGreaterThan(1);
  }
});
