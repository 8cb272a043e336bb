/** The fields of a user's target file that other tests do not use, each with real processes. */
import { type ChildProcess, spawn } from 'node:child_process';
import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { openRun } from '../../histories/index.ts';
import { root } from '../testing/built.ts';
import { expectRefusal, freePort, Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
beforeEach(() => cpSync(join(root, 'examples', 'http-kv'), sandbox.path('kv'), { recursive: true }));

/**
 * Each node has two processes and a command that prepares them. Clients use only the first node, which no nemesis here
 * affects.
 */
const TARGET = `
import { defineTarget, exchange, hostAndPort } from 'consistency-harness';
import primary from './primary.ts';

const local = (version: number) => ({
  command: {
    kv: 'node {{folder}}/server.mjs',
    notes: ['node', '-e', "require('fs').appendFileSync('notes/log.txt', 'version " + version + "\\\\n'); setInterval(() => {}, 1000)"],
  },
});

export default defineTarget({
  ...primary,
  name: 'whole',
  settings: { tone: ['kind', 'rather rude'] },
  local: { ...local(1), prepare: ['node', '-e', "require('fs').mkdirSync('notes')"] },
  upgrade: { local: local(2) },
  files: { 'notes.conf': 'tone: {{settings.tone}}' },
  logs: ['notes', 'notes.conf'],
  async setup({ first, settings }) {
    await exchange({ url: 'http://' + hostAndPort(first) + '/kv/tone', method: 'PUT', body: JSON.stringify(settings.tone), timeoutMs: 1000 });
  },
  nemeses: {
    count: { summary: 'counts files', invoke: ({ run }) => run(['node', '-p', "require('fs').readdirSync('notes').length"]) },
    fret: {
      invoke: async ({ addressOf, node }) => (await exchange({ url: 'http://' + hostAndPort(addressOf(node)) + '/status', timeoutMs: 1000 })).status,
      heal: () => { throw new Error('no balm'); },
    },
  },
});
`;

describe('a target file', () => {
  test('can use all fields', async () => {
    sandbox.write('kv/whole.ts', TARGET);
    const { code, out, err } = await sandbox.run([
      ...'test --target ./kv/whole.ts --env local --fabric proxy --nodes 2 --time-limit 5 --seed 4 --json'.split(' '),
      ...['--nemesis', 'upgrade:n2@1.5,count:n2@0.2,fret:n2@0.2', '--tone', 'rather rude'],
    ]);
    const result = JSON.parse(out);
    expect({ code, err, valid: result.valid }).toEqual({ code: 0, err: '', valid: true });
    expect(result.plan.settings).toEqual({ tone: 'rather rude' });
    expect(result.replay).toContain("--tone 'rather rude'");
    // Every nemesis had an effect. The heal of the last one fails.
    for (const name of ['upgrade:n2', 'count:n2', 'fret:n2']) expect(result.nemesis[name].bites).toBeGreaterThan(0);
    const history = openRun(result.run).historyText();
    expect(history).toMatch(/"f":"count".*"result":"1"/);
    expect(history).toMatch(/"f":"stop-fret".*no balm/);
    // The files that nodes write are stored. Only the second node was upgraded.
    const log = (node: string) => readFileSync(join(result.run, 'nodes', node, 'notes', 'log.txt'), 'utf8');
    expect(log('n1')).toBe('version 1\n');
    expect(readFileSync(join(result.run, 'nodes', 'n1', 'notes.conf'), 'utf8')).toBe('tone: rather rude');
    expect(log('n2')).toContain('version 2\n');
  });

  test.each<[string, string, string, RegExp]>([
    [
      'a failing prepare command',
      'mkdirSync',
      'nowhere',
      /^local\.prepare failed on node n[12] \(exit code 1\): .*nowhere/s,
    ],
    [
      'a failing setup function',
      'async setup({ first, settings }) {',
      "async setup({ first, settings }) { throw new Error('no table');",
      /^the cluster is ready, but the function setup failed: \.?\/?kv\/whole\.ts:\d+: no table$/m,
    ],
    [
      'a setting with the name of a flag',
      'tone',
      'nodes',
      /^\.\/kv\/whole\.ts: settings\.nodes: --nodes is already a flag of the harness/,
    ],
  ])('is refused for %s', async (_, from, to, sentence) => {
    sandbox.write('kv/whole.ts', TARGET.replaceAll(from, to));
    const result = await sandbox.run('test --target ./kv/whole.ts --env local --fabric proxy --nodes 2 --time-limit 1');
    expect({ code: result.code, out: result.out }).toEqual({ code: 254, out: '' });
    expect(result.err).toMatch(sentence);
  });
});

/** A target that answers every read with a number that a double cannot store. */
const PROGRAM = `
import { defineTarget } from 'consistency-harness';
export default defineTarget({
  name: 'big',
  workloads: ['rw-register'],
  start: () => undefined,
  open: ({ timers }) => ({
    invoke: ({ f, value }) =>
      new Promise((resolve) => {
        timers.after(1, () => resolve(f === 'read' ? { ...value, value: 9007199254740993n as never } : value));
      }),
  }),
});
`;

test('checks and explains a stored run without its target file, and keeps all digits of large numbers', async () => {
  const file = sandbox.write('big.ts', PROGRAM);
  const { code, result } = await sandbox.json('test --target ./big.ts --nodes 1 --time-limit 1 --rate 20');
  expect(code).toBe(1);
  rmSync(file);
  for (const command of ['check', 'inspect', 'export --format edn']) {
    const { out } = await sandbox.run(`${command} ${result.run}`);
    expect(out).toContain('9007199254740993');
  }
  expectRefusal(
    await sandbox.run(`replay ${result.run}`),
    /cannot load the target file of this run: \.\/big\.ts: no such target file/,
  );
});

/** A target whose operations have no key, so two runs on one cluster would share the same set. */
const SET = `
import { defineTarget, workloads } from 'consistency-harness';
export default defineTarget({
  name: 'basket',
  workloads: [workloads.set()],
  ports: 8080,
  open: () => ({ invoke: async ({ value }) => ({ elements: [], ...value }) }),
});
`;

describe('an existing cluster', () => {
  let server: ChildProcess | undefined;
  afterEach(() => server?.kill('SIGKILL'));

  test('can be tested repeatedly, and no run reads values of an earlier one', async () => {
    const port = await freePort();
    const environment = { ...process.env, LISTEN: `127.0.0.1:${port}` };
    server = spawn(process.execPath, [sandbox.path('kv/server.mjs')], { env: environment, stdio: 'ignore' });
    const data = readFileSync(sandbox.path('kv/target.yaml'), 'utf8').replace(/^nodes: .*\n/m, '');
    sandbox.write('kv/one.yaml', data);
    const typed = `test --target ./kv/one.yaml --env existing --addresses 127.0.0.1:${port} --seed 5 --time-limit 1`;
    for (const _ of ['first', 'second']) {
      const { code, result } = await sandbox.json(typed);
      expect({ code, nodes: result.plan.nodes }).toEqual({ code: 0, nodes: 1 });
      expect(result.replay).toContain(`--env existing --addresses 127.0.0.1:${port}`);
    }
    expect(server.exitCode).toBeNull();

    const shared = `test --target ./set.ts --env existing --addresses 127.0.0.1:${port} --time-limit 1 --recovery 5`;
    sandbox.write('set.ts', SET);
    expectRefusal(await sandbox.run(shared), /^the operation (?:add|read) has no key, .*: add a function setup/);
    sandbox.write('emptied.ts', SET.replace('ports:', 'setup: () => undefined, ports:'));
    // This client loses every element.
    expect((await sandbox.run(shared.replace('set.ts', 'emptied.ts'))).code).toBe(1);
  });

  test.each([
    ['--env existing', /^--env existing needs --addresses: where each node listens/],
    ['--env existing --addresses nowhere', /^--addresses: expected host:port for each node, such as .*, got nowhere$/],
    ['--env local --addresses 127.0.0.1:1', /^--addresses is for an existing cluster: add --env existing$/],
    [
      '--env existing --addresses 127.0.0.1:1 --nemesis kill',
      /^nemesis kill needs process faults, which environment existing does not support/,
    ],
  ])('%s', async (flags, sentence) => {
    sandbox.write('kv/one.yaml', readFileSync(sandbox.path('kv/target.yaml'), 'utf8').replace(/^nodes: .*\n/m, ''));
    expectRefusal(await sandbox.run(`test --target ./kv/one.yaml ${flags}`), new RegExp(sentence, 'm'));
    expect(existsSync(sandbox.path('store'))).toBe(false);
  });
});
