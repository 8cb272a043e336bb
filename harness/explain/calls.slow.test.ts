/** A service with the real @grpc/grpc-js fails, and each form of its explanation names the calls. */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test, vi } from 'vitest';
import { openRun } from '../../histories/index.ts';
import { binariesObstacle } from '../environments/launch/server-command.ts';
import { Sandbox } from '../testing/cli.ts';
import { storedCause } from './cause/stored-cause.ts';

const sandbox = new Sandbox();
const fixture = (name: string): string =>
  fileURLToPath(new URL(`../testing/explain/fixtures/grpc/${name}`, import.meta.url));
const TOKEN = 'kept-from-every-file';
const TEST = 'test --target target.json --nodes 2 --time-limit 0.5 --rate 60 --key-count 1 --seed 1';
const TIMEOUT = { timeout: 300_000 };

function writeTarget(more = {}): void {
  vi.stubEnv('TOKEN', TOKEN);
  sandbox.write('store.proto', readFileSync(fixture('store.proto'), 'utf8'));
  const target = {
    name: 'replicas',
    ports: 8080,
    proto: 'store.proto',
    local: { command: ['node', fixture('server.mjs')] },
    environment: { ADDRESS: '{{address}}', PEERS: '{{peers}}', TOKEN: '{{secret.TOKEN}}' },
    operations: {
      read: { request: 'GET /{{key}}', absent: 404 },
      write: { request: 'PUT /{{key}}', body: '{{value}}' },
    },
  };
  sandbox.write('target.json', JSON.stringify({ ...target, ...more }));
}

const SAVE = /Replica\/Save key=key0 value=\d+ password="\*\*\*" token="\{\{secret\.TOKEN\}\}"/;
const REFUSAL = 'UNAVAILABLE grpc-message="the disk is 100% full"';

test('the steps, the diagram and the lists name the calls, also without the .proto file', TIMEOUT, async () => {
  writeTarget();
  expect((await sandbox.run(TEST, { isExplained: true })).code).toBe(1);
  const run = openRun(sandbox.path('store', 'latest'));
  const { interleaving, picture } = storedCause(run) ?? {};
  const call = interleaving?.actions.find(({ kind }) => kind === 'call')?.text;
  expect(call).toMatch(new RegExp(`${SAVE.source} -> ${REFUSAL}`));
  expect(picture?.messages.map(({ content }) => content)).toContain(`Replica/Save ${REFUSAL}`);
  expect(picture?.messages.filter(({ label }) => /^(?:DATA|HTTP\/2)/.test(label ?? ''))).toEqual([]);
  expect(run.messages()?.names).toEqual(expect.arrayContaining(['Replica/Save', 'Replica/Save UNAVAILABLE']));
  const bodies = Buffer.from(run.messages()?.bodies?.lines() ?? []).toString();
  expect(bodies).toContain('{{secret.TOKEN}}');
  expect(bodies).not.toMatch(new RegExp(`${TOKEN}|sesame`));

  rmSync(sandbox.path('store.proto'));
  for (const flags of ['', ' --original']) {
    const { out } = await sandbox.run(`inspect ${run.path} --node n1${flags}`, { columns: 500 });
    const text = out.replaceAll(/\s+/g, ' ');
    expect(text).toMatch(SAVE);
    expect(text).toContain(`Replica/Save ${REFUSAL}`);
    expect(text).not.toMatch(/HTTP\/2 [A-Z]|ACK|sesame/);
  }
  const { code, err } = await sandbox.run(TEST);
  expect([code, err]).toEqual([254, expect.stringMatching(/target\.json:1: proto: store\.proto is no file/)]);
});

test('a run that passes names its calls, and stores no fields', TIMEOUT, async () => {
  // The first node alone answers correctly.
  writeTarget({ contacts: ['n1'] });
  const { code, result } = await sandbox.json(TEST);
  expect(code).toBe(0);
  expect(openRun(result.run).messages()?.names).toContain('Replica/Save UNAVAILABLE');
  expect(readdirSync(result.run)).not.toContain('bodies.jsonl.gz');
});

test.skipIf(binariesObstacle())('an unchanged server has its calls in the steps and in the list', TIMEOUT, async () => {
  writeTarget({ unchangedServer: true });
  const { code, result } = await sandbox.json(`${TEST} --env sim`);
  expect(code).toBe(1);
  rmSync(sandbox.path('store.proto'));
  const inspected = async (flags: string) =>
    (await sandbox.run(`inspect ${result.run} ${flags}`)).out.replaceAll(/\s+/g, ' ');
  expect(await inspected('--verbose')).toMatch(/n\d sends to n\d: Replica\/Save /);
  const list = await inspected('--node n1 --from 0');
  expect(list).toMatch(SAVE);
  expect(list).toContain(`Replica/Save ${REFUSAL}`);
  expect(list).not.toMatch(/HTTP\/2 [A-Z]|ACK|sesame/);
});
