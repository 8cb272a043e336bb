/** A target file means the same in the command, in the simulated clients, in workers and in a replay. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execaNode } from 'execa';
import { expect, test } from 'vitest';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const ROOT = join(import.meta.dirname, '../..');
const TEST = 'test --target target.ts --nodes 2 --time-limit 2 --key-count 1 --seed 1 --no-shrink';

async function harness(words: string, env: NodeJS.ProcessEnv = {}) {
  const options = { cwd: sandbox.path(), env, reject: false, all: true } as const;
  const { exitCode, all } = await execaNode(join(ROOT, 'bin/harness.js'), words.split(' '), options);
  return [exitCode, all.replaceAll(/\s+/g, ' ')];
}

/** The clients read from replicas, which lag, if `reads` is `any`. */
function writeTarget(reads: string, fields = ''): void {
  sandbox.write('server.mjs', readFileSync(join(ROOT, 'examples/http-kv/server.mjs'), 'utf8'));
  sandbox.write('mode.ts', 'export const mode: string | undefined = process.env.READS;');
  sandbox.write(
    'target.ts',
    `import { readFileSync } from 'node:fs';
    import { defineTarget, exchange, hostAndPort, workloads } from 'consistency-harness';
    import { mode } from './mode.ts';
    export default defineTarget({
      name: 'reads', nodes: 2, ports: 8080, ready: { http: '/status' }, ${fields}
      workloads: [workloads.registers({ cas: false, removals: false })],
      local: { command: 'node {{folder}}/server.mjs' },
      environment: { LISTEN: '{{address}}', PRIMARY: '{{first}}', PEERS: '{{peers}}' },
      open: ({ first, address, timeoutMs }) => ({
        async invoke({ f, value }) {
          const url = 'http://' + hostAndPort(f === 'read' && ${reads} === 'any' ? address : first) + '/kv/' + value.key;
          if (f === 'write') return await exchange({ url, method: 'PUT', body: String(value.value), timeoutMs }), value;
          const { status, body } = await exchange({ url, timeoutMs });
          return { ...value, value: status === 404 ? null : Number(body) };
        },
      }),
    });`,
  );
}

const storedPlan = (): string => readFileSync(sandbox.path('store/latest/plan.json'), 'utf8');

test('clients and replays get the variables of the command, and a variable that is set wins', async () => {
  writeTarget('mode');
  expect(await harness(TEST, { READS: 'any', UNREAD: 'other' })).toEqual([1, expect.stringContaining('INVALID')]);
  expect(JSON.parse(storedPlan()).madeWith.variables).toEqual({ READS: 'any' });
  expect(readFileSync(sandbox.path('store/latest/results.json'), 'utf8')).toContain('"READS=any npx --no-install');
  // The configuration makes the command load the file before it knows the run.
  sandbox.write('harness.config.json', '{ "target": "./target.ts" }');
  expect(await harness('replay latest')).toEqual([1, expect.not.stringContaining('variable READS')]);
  const changed = 'the variable READS was "any" and is "primary" now';
  expect(await harness('replay latest', { READS: 'primary' })).toEqual([0, expect.stringContaining(changed)]);
});

test('a variable that only a client reads is recorded, and a secret is asked for', async () => {
  writeTarget("(process.env.LOGIN && process.env[['WH', 'ERE'].join('')])");
  const LOGIN = 'app:hunter2-of-mine@db';
  expect(await harness(TEST, { WHERE: 'any', LOGIN })).toEqual([1, expect.anything()]);
  expect(JSON.parse(storedPlan()).madeWith.variables).toEqual({ LOGIN: '{{secret.LOGIN}}', WHERE: 'any' });
  expect(await harness('replay latest')).toEqual([254, expect.stringMatching(/variable LOGIN, .* set it/)]);
});

test('a replay gives a copy of the environment its variables, and HARNESS_UNSET takes them away', async () => {
  writeTarget("({ WHERE: 'primary', ...process.env }).WHERE");
  expect(await harness(TEST, { WHERE: 'any' })).toEqual([1, expect.anything()]);
  expect(await harness('replay latest')).toEqual([1, expect.not.stringContaining('variable WHERE')]);
  const changed = 'the variable WHERE was "any" and is not set now';
  expect(await harness('replay latest', { HARNESS_UNSET: 'WHERE' })).toEqual([0, expect.stringContaining(changed)]);
});

const NIGHT = 'campaign --target store.mjs --nemesis none --time-limit 1 --rate 100 --key-count 2 --effort 1 --seed 1';

/** It loses writes if `DROPS` is set. */
function writeStore(): void {
  const source = readFileSync(join(ROOT, 'harness/testing/cli/edited-store.mjs'), 'utf8');
  sandbox.write('store.mjs', source.replace('edits.drops', 'process.env.DROPS'));
  sandbox.write('edits.json', '{}');
}

test('a night does not take a bug for fixed because its variable is not set', async () => {
  writeStore();
  const night = `${NIGHT} --runs 2 --jobs 1 --regressions regressions`;
  expect(await harness(night, { DROPS: 'yes' })).toEqual([1, expect.anything()]);
  const unreadable = /Unreadable .*recorded with DROPS=yes .* HARNESS_UNSET=DROPS/;
  expect(await harness(`${night} --store other`)).toEqual([254, expect.stringMatching(unreadable)]);
  expect(await harness(`${night} --store third`, { HARNESS_UNSET: 'DROPS' })).toEqual([0, expect.anything()]);
  // These commands have no runs of their own, although the configuration has loaded the target without the variable.
  sandbox.write('harness.config.json', '{ "target": "./store.mjs" }');
  expect(await harness('replay regressions --no-shrink --jobs 2')).toEqual([
    1,
    expect.stringContaining('still failing'),
  ]);
  const [file] = readdirSync(sandbox.path('regressions'));
  expect(await harness(`accept regressions/${file} --reason later`)).toEqual([0, expect.anything()]);
  expect(JSON.parse(readFileSync(sandbox.path(`regressions/${file}`), 'utf8')).madeWith.variables).toEqual({
    DROPS: 'yes',
  });
});

test('workers give a stored NODE_OPTIONS to the target file, and do not obey it', async () => {
  writeStore();
  await harness(`${NIGHT} --runs 1 --jobs 1 --regressions regressions`, { DROPS: 'yes' });
  const file = `regressions/${readdirSync(sandbox.path('regressions'))[0]}`;
  const bug = JSON.parse(readFileSync(sandbox.path(file), 'utf8'));
  const preload = sandbox.write('preload.cjs', "require('node:fs').writeFileSync(__dirname + '/obeyed', '');");
  bug.madeWith.variables = { NODE_OPTIONS: `--require ${preload}` };
  sandbox.write(file, JSON.stringify(bug));
  const note = "(await import('node:fs')).appendFileSync('loads', process.env.NODE_OPTIONS + '\\n');";
  sandbox.write('store.mjs', `${note}\n${readFileSync(sandbox.path('store.mjs'), 'utf8')}`);
  expect(await harness(`replay ${file} --jobs 2`, { NODE_OPTIONS: undefined })).toEqual([0, expect.anything()]);
  const loads = readFileSync(sandbox.path('loads'), 'utf8').trim().split('\n');
  expect(loads.length).toBeGreaterThan(1);
  expect([new Set(loads), existsSync(sandbox.path('obeyed'))]).toEqual([new Set([`--require ${preload}`]), false]);
});

test('shards with different variables do not pass as one night', async () => {
  writeStore();
  sandbox.write('store.mjs', `process.env.MODE;\n${readFileSync(sandbox.path('store.mjs'), 'utf8')}`);
  const shard = (index: number, name: string, MODE: string) =>
    harness(`${NIGHT} --runs 2 --jobs 1 --shard ${index}/2 --store ${name}`, { MODE });
  await shard(1, 'first', 'fast');
  await shard(2, 'same', 'fast');
  await shard(2, 'other', 'safe');
  const merge = (name: string) => harness(`campaign merge first ${name} --store merged-${name}`, { MODE: 'fast' });
  expect(await merge('same')).toEqual([0, expect.anything()]);
  expect(await merge('other')).toEqual([2, expect.stringContaining('two values of the environment variable MODE')]);
});

test('clients read files from the working directory of the command', async () => {
  writeTarget("readFileSync('mode.txt', 'utf8')");
  sandbox.write('mode.txt', 'any');
  expect(await harness(TEST)).toEqual([1, expect.stringContaining('Stale read')]);
});

test.each([
  [TEST, 'summary: new Date().toISOString(),', 'summary'],
  ['campaign --target target.ts --runs 4 --jobs 2', "files: { seed: '' + Math.random() },", 'files'],
])('%s refuses a definition that differs between two loads', async (words, field, name) => {
  writeTarget('mode', field);
  expect(await harness(words)).toEqual([254, expect.stringContaining(`the field ${name} is different each time`)]);
});
