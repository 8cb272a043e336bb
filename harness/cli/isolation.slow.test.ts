/** A backend reaches no real host unless the user has asked for that. The real host is a server of this test. */
import { once } from 'node:events';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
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
    'api.mjs',
    `import { createServer } from 'node:http';
    await fetch('http://127.0.0.1:${(provider.address() as AddressInfo).port}').catch(() => {});
    createServer((_, response) => response.end('{}')).listen(Number(process.env.PORT), process.env.HOST);`,
  );
  sandbox.write(
    'target.mjs',
    `export default {
      name: 'shop', services: { api: { command: 'node {{folder}}/api.mjs', port: 8080 } }, environment: { PORT: '{{port}}', HOST: '{{host}}' },
      requests: { pay: { request: 'POST /pay' } }, rules: { 'all is paid': { never: ({ ok }) => ok.pay.filter(({ status }) => status !== 200) } },
    };`,
  );
  chmodSync(sandbox.write('unshare', '#!/bin/sh\necho "unshare: Operation not permitted" >&2\nexit 1\n'), 0o755);
});

const node = (words: readonly string[], env = {}) =>
  execa('node', words, { cwd: sandbox.path(), env, reject: false, all: true });
const harness = (typed: string, env = {}) => node([join(root, 'bin/harness.js'), ...typed.split(' ')], env);
const withoutNamespaces = (typed: string, env = {}) =>
  harness(typed, { PATH: `${sandbox.path()}${delimiter}${process.env.PATH}`, ...env });

const LOAD = '--env local --nemesis none --time-limit 0.3 --seed 1';
const SHOP = `--target ./target.mjs ${LOAD}`;
const REFUSAL = /shop could call real hosts, because .* --fabric proxy/;

test.each([
  [`test ${SHOP}`, 254],
  [`test ${SHOP} --test-count 2`, 254],
  [`campaign ${SHOP} --runs 1`, 2],
])('without namespaces, %s is refused', async (typed, code) => {
  const { exitCode, all } = await withoutNamespaces(typed);
  expect(all.replaceAll(/\s+/g, ' ')).toMatch(REFUSAL);
  expect([exitCode, calls]).toEqual([code, 0]);
});

test('a replay keeps what the user has asked for, and not what an older release has chosen', async () => {
  const { stdout } = await withoutNamespaces(`test ${SHOP} --fabric proxy --json`);
  expect([JSON.parse(stdout).replay, calls]).toEqual([expect.stringContaining('--fabric proxy'), 1]);
  await withoutNamespaces('replay latest');
  expect(calls).toBe(2);
  const file = sandbox.path('store/latest/plan.json');
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), targetKind: undefined }));
  expect([(await withoutNamespaces('replay latest')).stderr, calls]).toEqual([expect.stringMatching(REFUSAL), 2]);
  await withoutNamespaces('replay latest', { HARNESS_FABRIC_FALLBACK: 'proxy' });
  expect(calls).toBe(3);
});

test('the library refuses a backend that is an object, until it is asked', async () => {
  sandbox.write(
    'script.mjs',
    `import { run } from ${JSON.stringify(join(root, 'dist/harness/index.js'))};
    import target from './target.mjs';
    await run(target, { env: 'local', timeLimitSeconds: 0.3, fabric: process.argv[2] });`,
  );
  expect([(await node(['script.mjs', 'auto'])).stderr, calls]).toEqual([expect.stringMatching(REFUSAL), 0]);
  await node(['script.mjs', 'proxy']);
  expect(calls).toBe(1);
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
});
