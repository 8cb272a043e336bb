/** A program in a container reaches this machine only if the user allows that. The real host is a server of this test. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { requireEngine } from '../environments/docker/engine.ts';
import { baseImage } from '../environments/docker/images.ts';
import { build } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';
import { whyNoContainers } from '../testing/environments/docker.ts';

const reason = await whyNoContainers();

const STORE = `const values = new Map();
require('node:http').createServer(async (request, response) => {
  const body = await require('node:stream/consumers').text(request);
  if (request.method === 'PUT') values.set(request.url, body);
  response.end(values.get(request.url) ?? 'null');
}).listen(8080);`;

const TEST = 'test --target ./target.json --env docker --nemesis none --time-limit 1 --seed 1';

describe.skipIf(reason !== undefined)(`in containers${reason === undefined ? '' : ` (skipped: ${reason})`}`, () => {
  const sandbox = new Sandbox();
  let [calls, url] = [0, ''];
  beforeAll(build);

  // The gateway of an empty bridge is an address of this machine that no other machine has a route to.
  beforeEach(async () => {
    vi.stubEnv('HARNESS_ALLOW_OPEN_NETWORK', undefined);
    const { docker } = await requireEngine();
    const bridge = await docker.createNetwork({ Name: `harness-test-${randomUUID()}`, Driver: 'bridge' });
    onTestFinished(() => bridge.remove());
    const host = (await bridge.inspect()).IPAM?.Config?.[0]?.Gateway ?? expect.unreachable('a bridge has a gateway');
    calls = 0;
    const provider = createServer((_, response) => response.end(String(++calls)));
    await once(provider.listen(0, host), 'listening');
    onTestFinished(() => void provider.close());
    url = `http://${host}:${(provider.address() as AddressInfo).port}`;
  });

  /** The program calls the host before it listens. */
  async function writeTarget(onFailure: string): Promise<void> {
    const program = `fetch('${url}').catch(() => ${onFailure}).then(() => { ${STORE} });`;
    const docker = { image: await baseImage((await requireEngine()).docker), entrypoint: ['node', '-e', program] };
    const operations = { read: { request: 'GET /{{key}}' }, write: { request: 'PUT /{{key}}', body: '{{value}}' } };
    sandbox.write('target.json', JSON.stringify({ name: 'shop', nodes: [1, 1], ports: 8080, docker, operations }));
  }

  test('a call to this machine arrives only with --open-network, and not in the replay of such a run', async () => {
    await writeTarget('undefined');
    expect([await sandbox.run(TEST), calls]).toMatchObject([{ code: 0 }, 0]);
    expect([await sandbox.run(`${TEST} --open-network`), calls]).toMatchObject([{ code: 0 }, 1]);
    const ignored = { code: 0, err: expect.stringContaining('ignoring --open-network') };
    expect([await sandbox.run('replay latest'), calls]).toMatchObject([ignored, 1]);
  });

  test('a program that cannot start without its call is told about the flag', async () => {
    await writeTarget('process.exit(3)');
    const refused = { code: 254, err: expect.stringMatching(/firewall has stopped a call from n1 .* --open-network/) };
    expect([await sandbox.run(TEST), calls]).toMatchObject([refused, 0]);
  });
});
