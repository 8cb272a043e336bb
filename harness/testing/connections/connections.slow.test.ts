/** The nemesis `connection` in the simulation, from the command to the steps. `../pairs/connections.ts` has more mistakes. */
import { appendFileSync, cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, describe, expect, test } from 'vitest';
import { faultsWithSentences } from '../../../nemesis/told-faults.ts';
import { binariesObstacle } from '../../environments/launch/server-command.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import { notValid } from '../../runner/result.ts';
import { root } from '../built.ts';
import { Sandbox } from '../cli.ts';
import { reasonToSkip } from '../optional.ts';
import { pairs, runPair } from '../pairs/pairs.ts';
import { reportedPairs } from '../pairs/reported.ts';
import { reasonWithout } from '../sim/server/servers.ts';
import { SILENT_FAULTS } from './silent-faults.ts';

const sandbox = new Sandbox();
beforeEach(() => {
  for (const folder of [import.meta.dirname, join(root, 'examples/chain')])
    cpSync(folder, sandbox.path(), { recursive: true });
});

const CHAIN = 'test --target target.yaml --seed 1 --time-limit 3 --rate 100 --key-count 1';
const inOneLine = ({ out }: { out: string }) => out.replaceAll(/\s+/g, ' ');
const change = (file: string, from: string | RegExp, to: string) =>
  sandbox.write(file, readFileSync(sandbox.path(file), 'utf8').replace(from, to));

describe('a chain of two Node.js services', () => {
  test('fails with its mistake, shrinks to one break, and names the connection', async () => {
    const { code, result } = await sandbox.json(`${CHAIN} --mistake yes --nemesis connection:reset+before+peers@0.2`);
    expect([code, result.checkers.linearizable?.valid]).toEqual([1, false]);
    const { file, plan } = (await sandbox.json<{ file: string; plan: ReproductionPlan }>(`shrink ${result.run}`))
      .result;
    expect(plan.reproduction.faults).toMatchObject([{ value: { callers: ['n1'], nodes: ['n2'], times: 1 } }]);
    expect((await sandbox.run(`replay ${file}`)).code).toBe(1);
    expect(inOneLine(await sandbox.run(`inspect ${result.run}`))).toMatch(
      /The connection from n1 to n2:8081 is reset, and a request of \d+ bytes is lost\./,
    );
  });

  test('tells a break by its own time, and not by that of its decision', async () => {
    const { result } = await sandbox.json(`${CHAIN} --mistake yes --nemesis connection@0.2 --no-shrink`);
    const { linearizable } = result.checkers;
    const told = linearizable?.valid === false ? linearizable.finding?.extent?.sentences.join(' ') : '';
    const [, returned, broke] = /returned at ([\d.]+) s.*Last fault before: .*\(at ([\d.]+) s\)/.exec(told ?? '') ?? [];
    expect(Number(broke), told).toBeLessThanOrEqual(Number(returned));
  });

  test.for(['connection@0.1', 'connection:drop@0.5', 'all'])('passes %s without it', async (nemesis) => {
    const { code, result } = await sandbox.json(`${CHAIN} --nemesis ${nemesis} --nemesis-interval 0.3`);
    expect(result.nemesis[nemesis === 'all' ? 'connection' : nemesis.replace(/@.*/, '')]?.bites).toBeGreaterThan(0);
    expect(code).toBe(0);
  });

  test('is found by the first runs of a campaign', async () => {
    const { code, out, err } = await sandbox.run(
      `campaign --target target.yaml --setting mistake=yes --runs 3 --seed 1 --jobs 1 --store ${sandbox.path('store')}`,
    );
    expect([code, inOneLine({ out })], err).toEqual([
      1,
      expect.stringContaining('After the connection from n1 to n2:8081'),
    ]);
  });

  test('that gives up gets the line to write, and then all leaves the fault out', async () => {
    const line = 'promises: { survivesBrokenConnections: false }';
    const stuck = await sandbox.json(`${CHAIN} --mistake gives-up --nemesis connection:now@0.5 --recovery 5`);
    expect(stuck.result.checkers.liveness).toMatchObject({ valid: false, because: expect.stringContaining(line) });
    change('target.yaml', 'survivesRestart: false', 'survivesRestart: false, survivesBrokenConnections: false');
    const { code, result } = await sandbox.json(`${CHAIN} --mistake gives-up --nemesis all --nemesis-interval 0.3`);
    expect([code, result.nemesis.connection]).toEqual([0, undefined]);
    expect(result.tested?.notTried).toContain('connection');
  });

  test('that does not handle the error of a socket fails', async () => {
    change('chain.mjs', /(?<=input: socket \}\))\s*\.on\('error', \(\) => \{\}\)/, '');
    const { result } = await sandbox.json(`${CHAIN} --nemesis connection:now@0.5`);
    expect(result.checkers.nodes).toMatchObject({ valid: false, because: expect.stringContaining('ECONNRESET') });
  });

  test('keeps its own scenario of this name', async () => {
    appendFileSync(sandbox.path('target.yaml'), 'scenarios: { connection: [pause:n2, wait 0.2, heal pause] }\n');
    const { code, result } = await sandbox.json(`${CHAIN} --nemesis connection@0.5`);
    expect([code, Object.keys(result.tested?.faults ?? {})]).toEqual([0, ['pause:n2', 'connection']]);
  });

  test('can have the fault in a scenario', async () => {
    const steps = '[connection:reset+before+n1+n2, wait 0.5, heal connection]';
    appendFileSync(sandbox.path('target.yaml'), `scenarios: { flaky: ${steps} }\n`);
    expect((await sandbox.json(`${CHAIN} --mistake yes --nemesis flaky@0.2`)).code).toBe(1);
  });
});

describe.for(SILENT_FAULTS)('a worker that only reads, under $nemesis,', ({ nemesis, hint }) => {
  const line = `test --target worker.yaml --seed 1 --time-limit 4 --rate 20 --recovery 5 --nemesis ${nemesis}`;

  test('fails, and learns which end still waits', async () => {
    const { code, result } = await sandbox.json(`${line} --guard none`);
    expect([code, result.checkers.liveness]).toMatchObject([1, { because: expect.stringMatching(hint) }]);
  });

  test.for(['keep-alive', 'heartbeat'])('passes with a %s', async (guard) => {
    expect(notValid((await sandbox.json(`${line} --guard ${guard}`)).result.checkers)).toEqual([]);
  });
});

test.for([
  ['keep-alive', true],
  ['none', false],
] as const)('a worker with the guard %s serves again long before the last healing: %s', async ([guard, expected]) => {
  appendFileSync(
    sandbox.path('worker.yaml'),
    'scenarios: { outage: [disk:lose-unsynced+n1, wait 0.5, heal disk, wait 8] }\n',
  );
  const { result } = await sandbox.json(
    `test --target worker.yaml --seed 1 --time-limit 12 --rate 10 --concurrency 1 --op-timeout 1 --recovery 4 --nemesis outage@1 --at-most longestOutageMs=5000 --no-shrink --guard ${guard}`,
  );
  expect(result.checkers.limits?.valid).toBe(expected);
});

test('a system without TCP passes all, but not the nemesis by name', async () => {
  const server = "require('node:dgram').createSocket('udp4').bind(8080); setInterval(() => {}, 50);";
  sandbox.write('server.cjs', server);
  sandbox.write(
    'quiet.mjs',
    `const values = new Map();
    export default {
      name: 'quiet', nodes: 1, ports: 8080, workloads: ['rw-register'], local: { command: 'node {{folder}}/server.cjs' },
      variants: [{ workloads: ['rw-register'], settings: {}, faults: ['pause', 'connection'] }],
      ready: () => true,
      open: () => ({ async invoke({ f, value }) {
        if (f === 'write') values.set(value.key, value.value);
        return { ...value, value: values.get(value.key) ?? null };
      } }),
    };`,
  );
  const line = 'test --target quiet.mjs --seed 1 --time-limit 3 --rate 40 --nemesis-interval 0.3 --nemesis';
  const { code, result } = await sandbox.json(`${line} all`);
  expect([code, result.tested?.notTried]).toEqual([0, expect.arrayContaining(['connection'])]);
  expect((await sandbox.json(`${line} connection`)).code).toBe(2);
});

const withPeers = [...pairs, ...reportedPairs].filter(({ options }) => Number(options.nodes) > 1);
test.for(withPeers)('the correct version of $service passes, although it was not made for this fault', async (pair) => {
  const options = { nemesis: 'connection@0.1', timeLimitSeconds: 3, seed: 1, store: sandbox.path('store') };
  expect(notValid((await runPair(pair, 'correct', options)).checkers)).toEqual([]);
});

test('a protocol refuses it, and does not miss it', async () => {
  const { code, err } = await sandbox.run('test --target raft --nemesis connection');
  expect([code, err]).toEqual([254, expect.stringContaining('breaks TCP connections')]);
  expect((await sandbox.json('test --target raft --time-limit 1')).result.tested?.notTried).not.toContain('connection');
});

describe.skipIf(reasonWithout('postgres', 'redis-server'))('a service with pg and ioredis', () => {
  const folder = join(root, 'harness/testing/sim/server/services');
  const line = 'test --target registers.yaml --seed 1 --time-limit 6 --rate 80';
  beforeEach(() => {
    const text = readFileSync(join(folder, 'registers.yaml'), 'utf8');
    sandbox.write('registers.yaml', text.replace('node registers.mjs', `node ${join(folder, 'registers.mjs')}`));
  });

  test('passes if it repeats nothing', async () => {
    const { code, result } = await sandbox.json(`${line} --key-count 4 --nemesis connection@0.1`);
    expect([code, Number(result.nemesis.connection?.bites) > 10]).toEqual([0, true]);
  });

  test.for([
    ['redis', 'cache', /connection from api\S* to cache:6379 is reset, and the answer to redis (EVAL|SET) is lost/],
    ['postgres', 'db', /connection from api\S* to db:5432 is reset, and the answer to sql COMMIT is lost/],
  ] as const)('fails if it repeats what %s has not answered', async ([place, server, step]) => {
    change('registers.yaml', 'port: 8080,', 'port: 8080, replicas: 2,');
    change('registers.yaml', 'environment:', 'environment:\n  RETRIES: "yes"');
    const { code, result } = await sandbox.json(
      `${line} --key-count 1 --place ${place} --nemesis connection:reset+after+${server}@0.15`,
    );
    expect([code, result.checkers.linearizable?.valid]).toEqual([1, false]);
    const lines = readFileSync(join(result.run, 'history.jsonl'), 'utf8').trim().split('\n');
    const faults = faultsWithSentences(lines.map((text) => JSON.parse(text)));
    expect(faults.map(({ text }) => text)).toContainEqual(expect.stringMatching(step));
  });
});

test.for([
  ['trusts', 1],
  ['asks', 0],
] as const)('the first runs cut the power of single nodes, whose peer %s', async ([follower, expected]) => {
  const { code, out, err } = await sandbox.run(
    `campaign --target cache.yaml --setting follower=${follower} --runs 5 --seed 1 --jobs 1 --most-kept 0 --store ${sandbox.path('store')}`,
  );
  expect(code, out + err).toBe(expected);
  if (expected === 1) expect(inOneLine({ out })).toContain('Stale read');
});

describe.skipIf(reasonToSkip('servers', binariesObstacle()))('an unchanged program in C', () => {
  const line = 'test --target gateway.yaml --env sim --seed 1 --time-limit 3 --rate 40 --key-count 1';
  beforeEach(() => execa('cc', ['-std=gnu23', '-o', 'gateway', 'gateway.c'], { cwd: sandbox.path() }).then(() => {}));

  test('passes, and fails with its mistake', async () => {
    expect((await sandbox.json(`${line} --nemesis connection@0.1`)).code).toBe(0);
    const { code, result } = await sandbox.json(`${line} --mistake assumes --nemesis connection:before+peers@0.1`);
    expect([code, result.checkers.linearizable?.valid]).toEqual([1, false]);
    expect(inOneLine(await sandbox.run(`inspect ${result.run}`))).toMatch(
      /from n2 to n1:8080 is [a-z ]+, and a request of \d+ bytes is lost/,
    );
  });

  test('sees what it sees on Linux: the data that has arrived, ECONNRESET, the end, and EPIPE', async () => {
    const { stdout } = await execa(sandbox.path('gateway'), ['linux'], { cwd: sandbox.path(), reject: false });
    expect(stdout).toMatch(/read: 5; read: Connection reset by peer; read: 0; write: Broken pipe/);
    const { result } = await sandbox.json(
      `${line} --mistake observes --nemesis connection:reset+now+n1+n2@0.5 --recovery 2`,
    );
    expect(JSON.stringify(result.checkers)).toContain(stdout);
  });
});
