/**
 * Existing clusters with TLS and secrets, in runs and campaigns. The servers listen on 127.0.0.1, and send back
 * whatever they are told. The secrets of a simulated service are here, too, because only its runs have reproductions.
 */
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { createServer as createPlainServer, type RequestListener } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createServer as createTlsServer } from 'node:tls';
import { execa } from 'execa';
import { afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { canExecute } from '../environments/executables.ts';
import type { CampaignReport } from '../report/campaign/summary.ts';
import { build, root } from '../testing/built.ts';
import { Certificates, filesWith } from '../testing/cli/existing.ts';
import { expectRefusal, freePort, Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
/** Every spelling of the secret contains its beginning, except for base64. */
const [MARK, TOKEN] = ['Qx7Zw', 'Qx7Zw/long+secret"of@many:characters'];
beforeEach(() => void vi.stubEnv('TOKEN', TOKEN));
afterEach(() => void vi.unstubAllEnvs());

const TARGET = `name: guarded
ports: 8443
ready: { http: /health, headers: { x-token: '{{secret.TOKEN}}' }, within: 20 }
status: { http: '/role?token={{secret.TOKEN}}', role: body.role, primary: leader }
operations:
  read: { request: 'GET /kv/{{key}}?token={{secret.TOKEN}}' }
  write: { request: 'PUT /kv/{{key}}', body: { value: '{{value}}', token: '{{secret.TOKEN}}' } }
`;
const SHORT = '--time-limit 0.5 --rate 60 --concurrency 2 --seed 1';

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** A correct store. With `echoes`, some answers are the request, with all its secrets. */
function store({ echoes = false, basic = '' } = {}): RequestListener {
  const values = new Map<string, unknown>();
  let requests = 0;
  return async (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'https://store');
    const sent = await text(request);
    const body = sent === '' ? {} : JSON.parse(sent);
    const token = request.headers['x-token'] ?? searchParams.get('token') ?? body.token;
    const answer = (status: number, content: unknown) => void response.writeHead(status).end(JSON.stringify(content));
    const { authorization = '' } = request.headers;
    if (token !== TOKEN || authorization !== (basic && `Basic ${btoa(basic)}`)) return answer(401, 'who are you');
    if (pathname === '/health') return answer(200, 'fine');
    if (pathname === '/role') return answer(200, { role: echoes ? token : 'leader' });
    if (echoes && ++requests % 2 === 0) {
      // The padding moves the secret across the place where a message is cut off.
      const echo = ['-'.repeat((requests * 5) % 80), token, request.url, authorization];
      return requests % 3 === 0 ? answer(200, token) : answer(requests % 4 === 0 ? 503 : 400, echo);
    }
    if (request.method === 'PUT') values.set(pathname, body.value);
    answer(200, values.get(pathname) ?? null);
  };
}

function expectHidden(...outputs: readonly { readonly out: string; readonly err: string }[]): void {
  for (const part of [MARK, btoa(`tester:${TOKEN}`).slice(12, 30), 'PRIVATE KEY']) {
    expect(filesWith(sandbox.path(), part)).toEqual([]);
    expect(outputs.map(({ out, err }) => out + err).join()).not.toContain(part);
  }
}

describe.skipIf(!canExecute('openssl'))('with TLS', () => {
  const certificates = new Certificates();
  const existing = (addresses: string, flags = certificates.flags(), target = './target.yaml') =>
    `--target ${target} --env existing --addresses ${addresses} ${flags}`;
  const secure = (listener = store(), name?: string) => listen(createServer(certificates.server(name), listener));
  beforeEach(() => void sandbox.write('target.yaml', TARGET));

  test('operations, ready and status use the certificates, and the replay line repeats the run', async () => {
    const listener = vi.fn(store());
    const address = `https://127.0.0.1:${await secure(listener)}`;
    const { code, result } = await sandbox.json(`test ${existing(address)} ${SHORT}`);
    expect({ code, valid: result.valid }).toEqual({ code: 0, valid: true });
    expect(listener.mock.calls.map(([{ url }]) => url)).toContainEqual(expect.stringMatching(/^\/role/));
    expect(await sandbox.run(result.replay.replace('npx --no-install harness ', ''))).toMatchObject({ code: 0 });
    expectHidden();
  });

  test('a target needs no ports, because the addresses have them', async () => {
    sandbox.write('target.yaml', TARGET.replace('ports: 8443\n', ''));
    expect(await sandbox.run(`test ${existing(`https://127.0.0.1:${await secure()}`)} ${SHORT}`)).toMatchObject({
      code: 0,
    });
    const refusal = { code: 254, err: expect.stringContaining('does not say how a node starts') };
    expect(await sandbox.run('test --target ./target.yaml --env local')).toMatchObject(refusal);
  });

  test('a secret that the server sends back is in no file and no output, and a replay needs it again', async () => {
    const port = await secure(store({ echoes: true, basic: `tester:${TOKEN}` }));
    const flags = existing(`https://tester:{{secret.TOKEN}}@127.0.0.1:${port}`);
    const summary = { env: { GITHUB_STEP_SUMMARY: sandbox.path('summary.md') }, isExplained: true };
    const first = await sandbox.run(`test ${flags} ${SHORT} --recovery 2 --junit junit.xml`, summary);
    expect(first.code).toBe(1);
    const stored = `--store ${sandbox.path('store')}`;
    const campaign = await sandbox.run(`campaign ${flags} --real-runs 1 --time-limit 1 --rate 60 --seed 1 ${stored}`);
    expect(campaign.code).toBe(1);
    expect(filesWith(sandbox.path('store'), 'answered 503: [').length).toBeGreaterThan(0);
    expect(filesWith(sandbox.path('store'), '{{secret.TOKEN}}').join()).toMatch(/report\.html/);
    const latest = sandbox.path('store', 'latest');
    vi.stubEnv('TOKEN', undefined);
    const inspected = await sandbox.run(`inspect ${latest}`);
    expect(inspected.out).toContain('INVALID');
    const [name = ''] = readdirSync(sandbox.path('store', 'campaigns'));
    for (const typed of [
      `replay ${latest}`,
      `test ${flags}`,
      `campaign ${flags} ${stored}`,
      `campaign --resume ${sandbox.path('store', 'campaigns', name)} ${stored}`,
    ]) {
      expectRefusal(await sandbox.run(typed), 'needs the environment variable TOKEN');
    }
    expectHidden(first, campaign, inspected);
  });

  test('a client in TypeScript gets the certificates with its address, and secrets as settings', async () => {
    sandbox.write(
      'client.ts',
      `import { defineTarget, exchange, requestTo } from 'consistency-harness';
      export default defineTarget({
        name: 'coded', ports: 8443, workloads: ['rw-register'], settings: { token: ['{{secret.TOKEN}}'] },
        nemeses: { tell: { invoke: ({ address, settings }) => ({ address, settings }) } },
        open: ({ address, settings: { token }, timeoutMs }) => ({
          async invoke({ f, value }) {
            const content = f === 'read' ? {} : { method: 'PUT', body: value };
            const to = requestTo(address, '/kv/' + value.key);
            const { status, body } = await exchange({ ...to, ...content, headers: { 'x-token': token }, timeoutMs });
            if (status !== 200) throw new Error('refused ' + token);
            return { ...value, value: body };
          },
        }),
      });`,
    );
    vi.stubEnv('ADDRESS', `https://127.0.0.1:${await secure()}`);
    const typed = `test ${existing('{{secret.ADDRESS}}', certificates.flags(), './client.ts')} ${SHORT}`;
    const valid = await sandbox.run(`${typed} --nemesis tell@0.1`);
    expect(valid.out).toMatch(/^VALID/m);
    expect(filesWith(sandbox.path('store'), '"tls":true')).not.toEqual([]);
    vi.stubEnv('WRONG', `${MARK}-wrong`);
    const refused = await sandbox.run(`${typed} --token {{secret.WRONG}} --recovery 0.2`);
    expect(filesWith(sandbox.path('store'), 'refused {{secret.WRONG}}')).not.toEqual([]);
    const literal = await sandbox.run(`${typed} --token ${MARK}-typed`);
    expectRefusal(literal, /^--token is a secret/);
    expectHidden(valid, refused, literal);
  });

  test.each([
    ['no CA', () => '', /signed by an unknown CA: give that CA with --tls-ca$/m],
    ['another CA', () => certificates.flags('other-ca'), /not signed by the CA in --tls-ca/],
    ['no client certificate', () => `--tls-ca ${certificates.path('ca.pem')}`, /add --tls-cert and --tls-key$/m],
    ['the certificate of a stranger', () => certificates.flags('ca', 'stranger'), /check --tls-cert$/m],
  ])('%s is one sentence, also if the shell turns verification off', async (_, flags, sentence) => {
    vi.stubEnv('NODE_TLS_REJECT_UNAUTHORIZED', '0');
    const refused = await sandbox.run(`test ${existing(`https://127.0.0.1:${await secure()}`, flags())}`);
    expectRefusal(refused, /^no TLS connection to n1 at 127.0.0.1:\d+, because /, sentence);
  });

  test('the name in the certificate is checked', async () => {
    const typed = `test ${existing(`https://127.0.0.1:${await secure(store(), 'named')}`)} ${SHORT}`;
    expectRefusal(await sandbox.run(typed), 'its certificate is for DNS:db.test: use that in the address');
    expect(await sandbox.run(`${typed} --tls-server-name db.test`)).toMatchObject({ code: 0 });
  });

  test('a server without TLS gets no secret', async () => {
    const listener = vi.fn();
    const port = await listen(createPlainServer(listener));
    expectRefusal(await sandbox.run(`test ${existing(`https://127.0.0.1:${port}`)}`), 'it does not speak TLS');
    expect(listener).not.toHaveBeenCalled();
  });

  test('tls:// is for other protocols', async () => {
    const server = createTlsServer(certificates.server(), (socket) => {
      socket
        .on('error', () => undefined)
        .on('data', (line) => socket.end(String(line) === `AUTH ${TOKEN}\n` ? 'OK' : 'NO'));
    });
    sandbox.write(
      'tcp.ts',
      `export default { name: 'tcp', ports: 1, workloads: ['rw-register'], open: () => ({ invoke() {} }),
        ready: { tcp: 'AUTH {{secret.TOKEN}}', answer: 'OK' }, setup() { throw new Error('reached'); } };`,
    );
    const { err } = await sandbox.run(
      `test ${existing(`tls://127.0.0.1:${await listen(server)}`, certificates.flags(), './tcp.ts')}`,
    );
    expect(err).toMatch(/^the cluster is ready, but .*reached/);
  });

  test.each([
    ['127.0.0.1:1', '--tls-ca ca.pem', /^--tls-ca needs addresses with TLS, and 127.0.0.1:1 has none/],
    ['https://127.0.0.1:1', '--tls-ca client.key', /client.key has no certificate/],
    ['https://127.0.0.1:1', '--tls-ca missing.pem', /missing.pem/],
    ['https://127.0.0.1:1', '--tls-cert client.pem', /client.pem has no private key: give --tls-key/],
    ['https://127.0.0.1:1', '--tls-key client.key', /^--tls-key needs --tls-cert/],
    ['https://127.0.0.1:1', '--tls-cert client.pem --tls-key ca.key', /does not belong to the certificate/],
    [`https://me:${MARK}@127.0.0.1:1`, '', /^--addresses: a password would be stored/],
    [`https://me:${MARK},x@127.0.0.1:1`, '', /^--addresses: a password would be stored/],
    ['https://127.0.0.1:1/api', '', /^--addresses: expected host:port/],
  ])('%s %s is refused', async (address, flags, sentence) => {
    const files = flags.replaceAll(/\w+\.(?:pem|key)/g, (file) => certificates.path(file));
    const refused = await sandbox.run(`test ${existing(address, files)}`);
    expectRefusal(refused, sentence);
    expectHidden(refused);
  });

  test('shards of a plan share one cluster at the same time, and do not see the data of others', async () => {
    mkdirSync(sandbox.path('plans'));
    const [ca, cert, key] = ['ca.pem', 'client.pem', 'client.key'].map((file) => certificates.path(file));
    const entry = `target: ../target.yaml, env: existing, addresses: ['https://127.0.0.1:${await secure()}'], tls-ca: ${ca}, tls-cert: ${cert}, tls-key: ${key}`;
    sandbox.write('plans/night.yaml', `entries: [{ ${entry}, runs: 4, time-limit: 1, rate: 50, key-count: 1 }]`);
    const stored = `--store ${sandbox.path('store')}`;
    await Promise.all([1, 2].map((i) => sandbox.run(`campaign plans/night.yaml --seed 1 --shard ${i}/2 ${stored}`)));
    const { code, result } = await sandbox.json<CampaignReport>(`campaign merge store ${stored}`);
    expect({ code, runs: result.totals.runs, failures: result.totals.failures }).toEqual({
      code: 0,
      runs: 4,
      failures: [],
    });
  });

  test.skipIf(!canExecute('etcd'))('etcd with client certificates', { timeout: 180_000 }, async () => {
    const [client, peer] = [`https://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
    const etcd = execa(
      'etcd',
      [
        `--data-dir=${certificates.path('etcd')} --name=n1 --listen-client-urls=${client} --advertise-client-urls=${client}`,
        `--listen-peer-urls=${peer} --initial-advertise-peer-urls=${peer} --initial-cluster=n1=${peer} --client-cert-auth`,
        `--trusted-ca-file=${certificates.path('ca.pem')} --cert-file=${certificates.path('server.pem')}`,
        `--key-file=${certificates.path('server.key')}`,
      ].flatMap((line) => line.split(' ')),
      { reject: false, stdio: 'ignore', timeout: 180_000 },
    );
    onTestFinished(async () => {
      etcd.kill('SIGKILL');
      await etcd;
    });
    const flags = existing(client, certificates.flags(), 'etcd');
    expect(await sandbox.run(`test ${flags} ${SHORT}`)).toMatchObject({ code: 0 });
    expectRefusal(
      await sandbox.run(`test ${existing(client, certificates.flags('ca', 'stranger'), 'etcd')}`),
      '--tls-cert',
    );
    const { result } = await sandbox.json<CampaignReport>(
      `campaign ${flags} --real-runs 3 --time-limit 1 --rate 40 --reads linearizable --seed 2 --store ${sandbox.path('store')}`,
    );
    expect(result.campaign.entries).toMatchObject([{ nemeses: [], settings: { reads: ['linearizable'] } }]);
    expect(result).toMatchObject({ totals: { runs: 3, failures: [] }, refusals: [] });
    expectHidden();
  });
});

describe('a service that the harness starts', () => {
  beforeAll(build, 300_000);

  test.each(['sim', 'local'])(
    'in %s, its secret is in no log, explanation or reproduction',
    { timeout: 300_000 },
    async (env) => {
      sandbox.write(
        'server.cjs',
        `const { TOKEN, ADDRESS } = process.env;
      const { appendFileSync } = require('node:fs');
      const values = new Map();
      require('node:http').createServer(async (request, response) => {
        let body = '';
        for await (const chunk of request) body += chunk;
        console.log(request.url, body);
        appendFileSync('access.log', TOKEN + '\\n');
        if (request.headers['x-token'] !== TOKEN) return response.writeHead(401).end();
        if (request.method === 'PUT') values.set(request.url, JSON.parse(body).value);
        response.end(JSON.stringify({ token: TOKEN, value: values.get(request.url) ?? null }));
      }).listen(ADDRESS.split(':')[1], ADDRESS.split(':')[0]);`,
      );
      const request = `/{{secret.TOKEN}}/{{key}}', headers: { x-token: '{{secret.TOKEN}}' }`;
      sandbox.write(
        'target.yaml',
        `name: apart\nports: 8080\nlocal: { command: 'node {{folder}}/server.cjs' }\nlogs: [access.log]
environment: { TOKEN: '{{secret.TOKEN}}', ADDRESS: '{{address}}' }
operations:
  read: { request: 'GET ${request}, value: body.value }
  write: { request: 'PUT ${request}, body: { token: '{{secret.TOKEN}}', value: '{{value}}' } }`,
      );
      const harness = async (typed: string) => {
        const options = { cwd: sandbox.path(), reject: false };
        const {
          exitCode: code = -1,
          stdout: out,
          stderr,
        } = await execa('node', [join(root, 'bin/harness.js'), ...typed.split(' ')], options);
        return { code, out, err: `${stderr}\n` };
      };
      const first = await harness(`test --target ./target.yaml --env ${env} --nodes 2 --key-count 1 ${SHORT}`);
      expect(first).toMatchObject({ code: 1 });
      expect(filesWith(sandbox.path('store'), '{{secret.TOKEN}}').join()).toMatch(
        env === 'sim' ? /cause\.json/ : /access\.log/,
      );
      expectHidden(first);
      const reproduction = sandbox.path('store', 'latest', 'reproduction.json');
      expect(existsSync(reproduction)).toBe(env === 'sim');
      if (env !== 'sim') return;
      vi.stubEnv('TOKEN', 'another value');
      expect(await harness(`replay ${reproduction} --store other`)).toMatchObject({ code: 1 });
      vi.stubEnv('TOKEN', undefined);
      expectRefusal(await harness(`replay ${reproduction}`), 'needs the environment variable TOKEN');
    },
  );
});
