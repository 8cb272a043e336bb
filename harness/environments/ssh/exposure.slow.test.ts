/** What a run leaves open on its machines: who can connect to its servers, as whom they run, and what is copied. */
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { targetNamed } from '../../definitions/names.ts';
import { build, root } from '../../testing/built.ts';
import { ADDRESSES, eventually, HOSTS, Lab, titled, whyNoLab } from '../../testing/environments/lab.ts';
import { missing, serviceOf } from '../../testing/servers/running.ts';
import { quotedAll } from './agent.ts';

const reason =
  whyNoLab({ python3: 'python3', etcd: 'etcd-server', 'redis-server': 'redis-server', psql: 'postgresql' }) ??
  (missing(serviceOf(targetNamed('postgres'))) === false ? undefined : 'PostgreSQL is not installed');

/** It uses both databases, with a URL and with host and port. `DEBUG` is a port that the target file does not name. */
const API = `import os, socket, subprocess, http.server
host, port = os.environ['CACHE'].split(':')
def run(*words): return subprocess.run(words, capture_output=True, check=True).stdout.strip()
run('psql', os.environ['DB'], '-c', 'select 1')
open('/dev/stdout', 'w').write('found %s\\n' % [name for name in ['.env', 'config/.env.production'] if os.path.exists(name)])
debug = 'DEBUG' in os.environ and socket.create_server(('', 9229))
class Handler(http.server.BaseHTTPRequestHandler):
  def answer(self, text): self.send_response(200 if text else 404); self.end_headers(); self.wfile.write(text)
  def do_GET(self): self.answer(run('redis-cli', '-h', host, '-p', port, 'get', self.path))
  def do_PUT(self): self.answer(run('redis-cli', '-h', host, '-p', port, 'set', self.path, self.rfile.read(int(self.headers['content-length']))))
http.server.ThreadingHTTPServer(('', int(os.environ['PORT'])), Handler).serve_forever()
`;

const shop = (fields: string) => ({
  'shop/api.py': API,
  'shop/.env': 'A=1\n',
  'shop/config/.env.production': '',
  'shop/target.yaml': `name: shop
services:
  db: postgres
  cache: redis
  api: { command: python3 api.py, port: 8080, ${fields} }
environment: { PORT: '{{port}}', CACHE: '{{cache.address}}', DB: '{{db.url}}' }
operations:
  read: { request: 'GET /{{key}}', absent: 404 }
  write: { request: 'PUT /{{key}}', body: '{{value}}' }
`,
});

const connects = (address: string, port: number): string =>
  `timeout 3 bash -c ': </dev/tcp/${address}/${port}' 2>/dev/null && echo yes || echo no`;
const QUERY = `psql -h ${ADDRESSES.a} -U postgres -Atc 'select 1' 2>&1 || true`;

describe.skipIf(reason !== undefined)(titled('what a run leaves open', reason), () => {
  let lab: Lab;
  beforeAll(async () => {
    await build();
    lab = new Lab();
    await lab.open();
  });
  afterAll(() => lab.close());
  afterEach(async () => expect(await lab.leftovers()).toEqual([]));

  /** Looks at a run while its clients work, and then ends it. Resolves with its warnings. */
  async function during(target: string, hosts: readonly string[], look: () => Promise<void>): Promise<string> {
    const before = lab.stored('history.jsonl');
    const runner = lab.harness('test', `--target ${target} --time-limit 280 --rate 5 --seed 1 --no-shrink`, hosts);
    const hasWorked = () => lab.stored('history.jsonl') !== before && lab.stored('history.jsonl').includes('"ok"');
    try {
      await eventually(() => runner.nodeChildProcess.exitCode !== null || hasWorked());
      if (runner.nodeChildProcess.exitCode !== null) expect.fail((await runner).all);
      await look();
    } finally {
      runner.kill('SIGINT');
      await runner;
    }
    return (await runner).stderr;
  }

  const usersOf = async (program: string, host: string) =>
    new Set((await lab.on(host, `ps -C ${program} -o ruid=,euid=,egid=`)).trim().split(/\s+/));

  test('named services admit only the run, and do not run as root', async () => {
    lab.write(shop('user: tester, environment: { DEBUG: 1 }'));
    const warnings = await during('shop/target.yaml', HOSTS, async () => {
      const servers = [
        connects(ADDRESSES.a, 5432),
        connects(ADDRESSES.b, 6379),
        connects(ADDRESSES.c, 8080),
        connects(ADDRESSES.c, 9229),
      ];
      expect(await Promise.all(servers.map((one) => lab.from('other', one)))).toEqual(['no', 'no', 'no', 'no']);
      expect(await Promise.all(servers.map((one) => lab.from('runner', one)))).toEqual(['yes', 'yes', 'yes', 'yes']);
      expect(await lab.from('other', connects(ADDRESSES.a, 22))).toBe('yes');
      expect(await usersOf('postgres', 'a')).toEqual(new Set(['65534']));
      expect(await usersOf('redis-server', 'b')).toEqual(new Set(['65534']));
      expect(await usersOf('python3', 'c')).toEqual(new Set(['1000']));
    });
    expect(warnings).toMatch(/^not copying \S+shop\/\.env, \S+config\/\.env\.production to c, because/m);
    expect(lab.stored('nodes/api.log')).toContain('found []');
    expect(warnings).not.toMatch(/anyone|as root/);
  });

  test('without root a server is refused, unless it keeps strangers away itself or the user allows it', async () => {
    lab.write(shop(''));
    const hosts = ['tester@a', 'tester@b', 'c'];
    expect(await lab.harness('test', '--target shop/target.yaml --time-limit 1', hosts)).toMatchObject({
      exitCode: 254,
      stderr: expect.stringMatching(
        /^anyone who reaches tester@b could connect to cache, because .* --ssh-open-ports$/m,
      ),
    });
    const warnings = await during('shop/target.yaml --ssh-open-ports --ssh-copy .,.env', hosts, async () => {
      expect(await lab.from('other', QUERY)).toContain('no pg_hba.conf entry for host "192.0.2.66"');
      expect(await lab.from('runner', QUERY)).toBe('1');
      expect(await lab.from('other', connects(ADDRESSES.b, 6379))).toBe('yes');
    });
    expect(warnings).toContain('api runs as root on c, because the target file names no user');
    expect(lab.stored('nodes/api.log')).toContain("found ['.env']");
  });

  test('a program whose user does not exist is refused, and does not run as root', async () => {
    lab.write(shop('user: absent'));
    expect(await lab.harness('test', '--target shop/target.yaml --time-limit 1')).toMatchObject({
      exitCode: 254,
      stderr: expect.stringContaining('the user absent does not exist there'),
    });
  });

  test.each([
    ['etcd', 'etcd', [2379, 2380]],
    ['redis', 'redis-server', [6379, 26379]],
    ['postgres', 'postgres', [5432]],
  ])('the target %s admits only the run, and does not run as root', async (target, program, ports) => {
    const warnings = await during(target, HOSTS, async () => {
      for (const port of ports) {
        const script = connects(ADDRESSES.b, port);
        expect([await lab.from('other', script), await lab.on('a', script)]).toEqual(['no', 'yes']);
      }
      expect(await usersOf(program, 'b')).toEqual(new Set(['65534']));
    });
    expect(warnings).not.toMatch(/anyone|as root/);
  });

  test('a runner behind NAT is admitted, although SSH comes from another address', async (context) => {
    const nat = `ip address add 192.0.2.67/24 dev eth0 &&
      nft 'add table ip nat; add chain ip nat out { type nat hook postrouting priority 100; }; add rule ip nat out snat to 192.0.2.67'`;
    context.skip((await lab.from('other', `${nat} || echo no`)) === 'no', 'the kernel has no NAT');
    const flags = `--env ssh --hosts a --ssh-config ${lab.config} --target etcd --nodes 1 --time-limit 1 --rate 20`;
    const command = quotedAll([process.execPath, join(root, 'bin/harness.js'), 'test', ...flags.split(' ')]);
    expect(await lab.from('other', `cd ${lab.work} && ${command} 2>&1; nft delete table ip nat`)).toMatch(/^VALID/m);
  });
});
