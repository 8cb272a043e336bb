/** A target file means the same in the command, in the simulated clients, in workers and in a replay. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execaNode } from 'execa';
import { expect, test } from 'vitest';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const ROOT = join(import.meta.dirname, '../..');
const TEST = 'test --target target.ts --nodes 2 --time-limit 2 --key-count 1 --seed 1 --no-shrink';

async function harness(words: string, env: Record<string, string> = {}) {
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
  // The configuration makes the command load the file before it knows the run.
  sandbox.write('harness.config.json', '{ "target": "./target.ts" }');
  expect(await harness('replay latest')).toEqual([1, expect.not.stringContaining('READS')]);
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
