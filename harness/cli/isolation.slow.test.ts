/** A user's program reaches no real host unless the present user allows that. The real host is a server of this test. */
import { once } from 'node:events';
import { chmodSync, globSync, mkdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { delimiter, join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { build, root } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';
import { missing } from '../testing/environments/namespaces.ts';

const sandbox = new Sandbox();
beforeAll(build);

let calls = 0;

beforeEach(async () => {
  calls = 0;
  const provider = createServer((_, response) => response.end(String(++calls)));
  await once(provider.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void provider.close());
  sandbox.write(
    'call.mjs',
    `import { once } from 'node:events';
    import { connect, createServer } from 'node:net';
    await fetch('http://127.0.0.1:${(provider.address() as AddressInfo).port}').catch(() => {});
    const own = createServer().listen(0, '127.0.0.1');
    await once(own, 'listening');
    await once(connect(own.address().port, '127.0.0.1'), 'connect');
    process.exit();`,
  );
  sandbox.write(
    'api.mjs',
    `import { createServer } from 'node:http';
    await fetch('http://127.0.0.1:${(provider.address() as AddressInfo).port}').catch(() => {});
    createServer((_, response) => response.end('null')).listen(Number(process.env.PORT), process.env.HOST);`,
  );
  sandbox.write(
    'target.mjs',
    `export default {
      name: 'shop', services: { api: { command: 'node {{folder}}/api.mjs', port: 8080 } }, environment: { PORT: '{{port}}', HOST: '{{host}}' },
      requests: { pay: { request: 'POST /pay' } }, rules: { 'all is paid': { never: ({ ok }) => ok.pay.filter(({ status }) => status !== 200) } },
    };`,
  );
  // Nothing in this file shows that its program calls a host.
  sandbox.write(
    'store.yaml',
    `{ name: shop, ports: 8080, nodes: [1, 1], local: { command: 'node {{folder}}/api.mjs' }, environment: { PORT: '{{port}}', HOST: '{{host}}' },
      operations: { read: { request: 'GET /' }, write: { request: 'PUT /', body: '{{value}}' } } }`,
  );
  sandbox.write('proxy.json', '{ "fabric": "proxy" }');
  sandbox.write(
    'night.yaml',
    'entries: [{ target: ./target.mjs, env: local, fabric: proxy, nemesis: none, time-limit: 0.3, runs: 1 }]',
  );
  chmodSync(sandbox.write('unshare', '#!/bin/sh\necho "unshare: Operation not permitted" >&2\nexit 1\n'), 0o755);
});

const node = (words: readonly string[], env = {}) =>
  execa('node', words, {
    cwd: sandbox.path(),
    env: { HARNESS_ALLOW_OPEN_NETWORK: '', ...env },
    reject: false,
    all: true,
  });
const harness = (typed: string, env = {}) => node([join(root, 'bin/harness.js'), ...typed.split(' ')], env);
const withoutNamespaces = (typed: string, env = {}) =>
  harness(typed, { PATH: `${sandbox.path()}${delimiter}${process.env.PATH}`, ...env });

const LOAD = '--env local --nemesis none --time-limit 0.3 --seed 1';
const SHOP = `--target ./target.mjs ${LOAD}`;
const REFUSAL = /shop could call real hosts, because .* --fabric proxy/;
const ALLOWED = { HARNESS_ALLOW_OPEN_NETWORK: '1' };

test.each([
  [`test ${SHOP}`, 254],
  [`test ${SHOP} --test-count 2`, 254],
  [`test --target ./store.yaml ${LOAD}`, 254],
  [`test ${SHOP} --config proxy.json`, 254],
  [`campaign ${SHOP} --runs 1`, 2],
  ['campaign night.yaml', 2],
])('without namespaces, %s is refused', async (typed, code) => {
  const { exitCode, all } = await withoutNamespaces(typed);
  expect(all.replaceAll(/\s+/g, ' ')).toMatch(REFUSAL);
  expect([exitCode, calls]).toEqual([code, 0]);
});

const ECHO = `import { createInterface } from 'node:readline';
for await (const line of createInterface({ input: process.stdin })) {
  const { src, dest, body: { type, msg_id, echo } } = JSON.parse(line);
  console.log(JSON.stringify({ src: dest, dest: src, body: { type: type + '_ok', in_reply_to: msg_id, echo } }));
}`;
const afterCall = (program: string) => ['sh', '-c', `node ${sandbox.path('call.mjs')} && exec ${program}`];

describe.each([
  [
    'a Maelstrom node',
    'local',
    () => ({
      protocol: 'maelstrom',
      workloads: ['echo'],
      command: afterCall(`node ${sandbox.write('echo.mjs', ECHO)}`),
    }),
  ],
  [
    'a program in lockstep',
    'sim',
    () => ({
      nodes: [1, 1],
      workloads: ['rw-register'],
      lockstep: { command: afterCall(`env FLAW=none python3 ${join(root, 'harness/testing/lockstep-node.py')}`) },
    }),
  ],
])('%s', (_, env, fields) => {
  const line = (): string => {
    sandbox.write('piped.json', JSON.stringify({ name: 'piped', ...fields() }));
    // After a typed `--env local`, the whole command runs in namespaces.
    sandbox.write('env.json', JSON.stringify({ env }));
    return `test --target ./piped.json --config env.json --nodes 1 --nemesis none --time-limit 1 --rate 20 --seed 1`;
  };

  test('reaches only its own loopback device', async ({ skip }) => {
    skip((await missing('rootless')) !== undefined);
    const { exitCode, all } = await harness(line());
    expect([exitCode, calls], all).toEqual([0, 0]);
  });

  test.each([
    ['the variable allows it', () => harness(line(), ALLOWED)],
    ['the machine has no namespaces', () => withoutNamespaces(line())],
  ])('calls the host if %s', async (_why, run) => {
    const { exitCode, all } = await run();
    expect([exitCode, calls > 0], all).toEqual([0, true]);
  });
});

test('an isolated Maelstrom node without its interpreter is told so', async () => {
  chmodSync(sandbox.write('node.sh', '#!/bin/sh\r\n'), 0o755);
  const { all } = await harness('maelstrom test --env local -w echo --bin node.sh --node-count 1 --time-limit 1');
  expect(all.replaceAll(/\s+/g, ' ')).toContain('correct its first line');
});

/** A colleague's campaign, whose runs all fail, because the store forgets each write. */
async function commitBug(): Promise<string> {
  const flags = `--target ./store.yaml ${LOAD} --rate 100 --key-count 1 --recovery 3 --fabric proxy --runs 1`;
  const { exitCode, all } = await withoutNamespaces(`campaign ${flags}`);
  expect([exitCode, calls > 0], all).toEqual([1, true]);
  calls = 0;
  const [file = ''] = globSync(sandbox.path('store/campaigns/*/regressions/*.json'));
  expect(JSON.parse(readFileSync(file, 'utf8')).fabric).toBe('proxy');
  mkdirSync(sandbox.path('regressions'));
  return sandbox.write('regressions/bug.json', readFileSync(file, 'utf8'));
}

test('a stored run does not inherit the permission of the user who has made it', async () => {
  const { stdout } = await withoutNamespaces(`test ${SHOP} --fabric proxy --json`);
  expect([JSON.parse(stdout).replay, calls]).toEqual([expect.stringContaining('--fabric proxy'), 1]);
  expect([(await withoutNamespaces('replay latest')).stderr, calls]).toEqual([expect.stringMatching(REFUSAL), 1]);
  expect([(await withoutNamespaces('check latest')).exitCode, calls]).toEqual([0, 1]);
  expect([(await withoutNamespaces('replay latest', ALLOWED)).exitCode, calls]).toEqual([0, 2]);
});

test('neither does the file of a bug: alone, in a folder or in a night', async () => {
  const file = await commitBug();
  for (const typed of [`replay ${file}`, 'replay regressions', `campaign --target ./store.yaml ${LOAD} --runs 1`]) {
    const { exitCode, all } = await withoutNamespaces(typed);
    expect(all.replaceAll(/\s+/g, ' ')).toMatch(REFUSAL);
    expect([exitCode, calls]).toEqual([expect.toBeOneOf([2, 254]), 0]);
  }
  expect([(await withoutNamespaces(`replay ${file}`, ALLOWED)).exitCode, calls > 0]).toEqual([1, true]);
});

test.each([
  ['run', {}],
  ['search', { runs: 1 }],
])('%s() refuses a target that is an object, until it is asked', async (name, limit) => {
  sandbox.write(
    'script.mjs',
    `import { ${name} } from ${JSON.stringify(join(root, 'dist/harness/index.js'))};
    import target from './target.mjs';
    await ${name}(target, { env: 'local', nemesis: 'none', timeLimitSeconds: 0.3, fabric: process.argv[2], ...${JSON.stringify(limit)} });`,
  );
  const refusal = expect.stringMatching(/shop could call real hosts, because .* add fabric: 'proxy'/);
  expect([(await node(['script.mjs', 'auto'])).stderr, calls]).toEqual([refusal, 0]);
  expect([(await node(['script.mjs', 'proxy'])).exitCode, calls > 0]).toEqual([0, true]);
});

test('a built-in target falls back to proxies', async () => {
  const { stdout } = await withoutNamespaces(`test ${LOAD} --nodes 1 --json`);
  expect(JSON.parse(stdout)).toMatchObject({ valid: true, plan: { fabric: 'proxy' } });
});

const reason = await missing('rootless');
describe.skipIf(reason)(reason ?? 'in namespaces', () => {
  test('a backend runs, and its call does not arrive', async () => {
    expect([(await harness(`test ${SHOP}`)).exitCode, calls]).toEqual([0, 0]);
  });

  test('the file of a bug that was found behind proxies fails again, and its call does not arrive', async () => {
    const { exitCode, all } = await harness(`replay ${await commitBug()}`);
    expect([exitCode, calls, all]).toEqual([1, 0, expect.stringContaining('ignoring --fabric proxy')]);
  });
});
