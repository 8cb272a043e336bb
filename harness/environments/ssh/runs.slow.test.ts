/** Whole runs of the command line on machines with real sshd: real servers, killed runners, and a link that dies. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { randomOf } from '../../core/random.ts';
import { targetNamed } from '../../definitions/names.ts';
import { build, root } from '../../testing/built.ts';
import { eventually, HOSTS, Lab, titled, whyNoLab } from '../../testing/environments/lab.ts';
import { SEED } from '../../testing/seed.ts';
import { missing, serviceOf } from '../../testing/servers/running.ts';

/** Registers in Redis, behind HTTP. */
const API = `import os, subprocess, http.server
host, port = os.environ['CACHE'].split(':')
print(os.environ['DB'], flush=True)
def redis(*words): return subprocess.run(['redis-cli', '-h', host, '-p', port, *words], capture_output=True, check=True).stdout.strip()
class Handler(http.server.BaseHTTPRequestHandler):
  def answer(self, text): self.send_response(200 if text else 404); self.end_headers(); self.wfile.write(text)
  def do_GET(self): self.answer(b'up' if self.path == '/up' else redis('get', self.path))
  def do_PUT(self): self.answer(redis('set', self.path, self.rfile.read(int(self.headers['content-length']))))
http.server.ThreadingHTTPServer(('', int(os.environ['PORT'])), Handler).serve_forever()
`;

const reason = whyNoLab({ sudo: 'sudo', python3: 'python3', etcd: 'etcd-server', 'redis-server': 'redis-server' });

describe.skipIf(reason !== undefined)(titled('runs over SSH', reason), { timeout: 600_000 }, () => {
  let lab: Lab;
  beforeAll(async () => {
    await build();
    lab = new Lab();
    await lab.open();
  }, 600_000);
  afterAll(() => lab.close());
  afterEach(async () => expect(await lab.leftovers()).toEqual([]), 60_000);

  const results = () => JSON.parse(lab.stored('results.json'));
  const hasRule = async (host: string) =>
    (await lab.on(host, 'nft list table inet harness_ssh || true')).includes('drop');

  test('etcd is valid under partitions and kills, for a user with sudo', async () => {
    // Debian's etcd has a bug that clients rarely notice if they stay with their nodes (docs/found.md).
    const flags = '--target etcd --nemesis partition,kill --nemesis-interval 3 --time-limit 20 --rate 30 --failover 0';
    const { all, exitCode } = await lab.harness(
      'test',
      `${flags} --seed 1 --ssh-sudo`,
      HOSTS.map((host) => `tester@${host}`),
    );
    expect(exitCode, all).toBe(0);
    expect(lab.stored('nodes/n1.log')).toContain('etcd: ');
  });

  test('Redis with sentinels loses acknowledged writes', async () => {
    const flags = '--target redis --nemesis partition:primaries --time-limit 15 --rate 50 --test-count 5 --fail-fast';
    const { all, exitCode } = await lab.harness('test', `${flags} --seed 1`);
    expect(exitCode, all).toBe(1);
    expect(results().checkers.linearizable.valid, all).toBe(false);
  });

  test('the library runs a target file whose folder the machines cannot see, and replay repeats it', async () => {
    const example = (name: string) => readFileSync(join(root, 'examples/http-kv', name));
    const options = { env: 'ssh', hosts: HOSTS, sshConfig: lab.config, timeLimitSeconds: 3, seeds: 5 };
    lab.write({
      'my kv/target.yaml': example('target.yaml'),
      'my kv/server.mjs': example('server.mjs'),
      'test.mjs': `import { run } from ${JSON.stringify(join(root, 'dist/harness/index.js'))};
        console.log((await run('./my kv/target.yaml', ${JSON.stringify(options)})).checkers.linearizable.valid);`,
    });
    expect((await lab.node(['test.mjs'])).stdout).toBe('false');
    const { all } = await lab.node([join(root, 'bin/harness.js'), 'replay', 'store/latest', '--verbose']);
    expect(all).toContain('--hosts a,b,c');
    expect(all?.match(/n1 runs as root/g)).toHaveLength(1);
    expect(results().operations, all).toBeGreaterThan(0);
  });

  test('named services start in order, each on its host, also PostgreSQL for a user without root', async (context) => {
    context.skip(missing(serviceOf(targetNamed('postgres'))) !== false, 'PostgreSQL is not installed');
    lab.write({
      'shop/api.py': API,
      'shop/target.yaml': `name: shop
services:
  db: postgres
  cache: redis
  api: { command: python3 api.py, port: 8080, restart: always, ready: { http: /up } }
environment: { PORT: '{{port}}', CACHE: '{{cache.address}}', DB: '{{db.url}}' }
operations:
  read: { request: 'GET /{{key}}', absent: 404 }
  write: { request: 'PUT /{{key}}', body: '{{value}}' }
`,
    });
    for (const first of ['a', 'tester@a']) {
      const flags = '--target shop/target.yaml --nemesis kill:db@2,pause:cache@1 --time-limit 6 --rate 20 --seed 1';
      const { all, exitCode } = await lab.harness('test', flags, [first, 'b', 'c']);
      expect(exitCode, all).toBe(0);
      expect(lab.stored('nodes/db.log')).toContain('ready to accept connections');
      expect(lab.stored('nodes/api.log')).toContain('postgres://postgres@192.0.2.1:5432');
    }
  });

  test('a campaign uses the hosts for one run after the other', async () => {
    const { all, exitCode } = await lab.harness(
      'campaign',
      '--target etcd --real-runs 2 --time-limit 4 --rate 20 --nemesis kill --seed 1',
    );
    expect([exitCode, all]).toEqual([0, expect.stringContaining('2 in ssh')]);
  });

  test('doctor checks the hosts of the configuration, and fails if one does', async () => {
    lab.write({ 'other/hosts.yaml': 'hosts: [a, nobody-else@b]\nsshConfig: ../../config\n' });
    const words = [join(root, 'bin/harness.js'), 'doctor', '--config', 'other/hosts.yaml', '--json'];
    const { stdout, exitCode } = await lab.node(words);
    expect(exitCode).toBe(1);
    expect(JSON.parse(stdout).hosts).toEqual([
      { name: 'a', ok: true, detail: expect.stringMatching(/; has .*etcd \d/) },
      { name: 'nobody-else@b', ok: false, reason: expect.stringContaining('Permission denied') },
    ]);
  });

  const BUSY = '--target redis --nemesis partition@0.3,pause@0.5,kill@1,packet@0.5 --rate 10 --time-limit 200';

  test('20 runners that are killed at random moments leave no rule and no process', async () => {
    const random = randomOf(SEED);
    const stages = [
      async () => (await lab.leftoversOn('a')).length > 0,
      async () => (await lab.leftoversOn('a')).some((line) => line.includes('redis')),
      () => hasRule('a'),
      async () => /^T/m.test(await lab.on('a', 'ps -e -o state=')),
    ];
    for (let seed = 1; seed <= 20; seed++) {
      const runner = lab.harness('test', `${BUSY} --seed ${seed}`);
      const hasReached = stages[seed % stages.length] ?? expect.unreachable();
      await eventually(async () => runner.nodeChildProcess.exitCode !== null || (await hasReached()), 200);
      await sleep(random.int(500));
      runner.kill('SIGKILL');
      const { signal, all } = await runner;
      expect(signal, all).toBe('SIGKILL');
      await eventually(async () => (await lab.leftovers()).length === 0);
    }
  });

  test('a dead link makes the run unknown, and the machine heals itself without it', async () => {
    const runner = lab.harness('test', `${BUSY} --seed 1`);
    await eventually(async () => runner.nodeChildProcess.exitCode !== null || (await hasRule('b')), 200);
    await lab.setLink('b', 'down');
    const { all, exitCode } = await runner;
    expect(exitCode, all).toBe(2);
    expect(results().checkers).toEqual({
      machines: expect.objectContaining({ valid: 'unknown', because: expect.stringContaining('The host b was lost') }),
    });
    await eventually(async () => (await lab.leftoversOn('b')).length === 0, 500);
    await lab.setLink('b', 'up');
  });
});
