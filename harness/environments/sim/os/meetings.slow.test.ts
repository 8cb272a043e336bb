/** No run passes because the simulation has hidden one node's files from another, or from a disk fault. */
import { describe, expect, test } from 'vitest';
import { run, type TestOptions } from '../../../library/library.ts';
import { Sandbox } from '../../../testing/cli.ts';
import { reasonToSkip } from '../../../testing/optional.ts';
import { brief, fileOf } from '../../../testing/sim/process/services.ts';
import { canExecute } from '../../executables.ts';
import { binariesObstacle } from '../../launch/server-command.ts';

const sandbox = new Sandbox();
const FOLDER = '/tmp/harness-meetings-test/shared';
const SERVE = `node ${fileOf('services/signs.mjs')}`;

function writeTarget(MODE: string, fields: object = {}): string {
  const target = {
    name: 'signs',
    ports: 8080,
    ready: { http: '/ready' },
    nodes: [2, 2],
    local: { command: SERVE },
    environment: { MODE, FOLDER, HOST: '{{host}}', PORT: '{{port}}' },
    workloads: ['unique-ids'],
    wrapper: { request: 'POST /invoke' },
  };
  return sandbox.write('target.json', JSON.stringify({ ...target, ...fields }));
}

const runMode = (mode: string, options: TestOptions = {}) =>
  run(writeTarget(mode), { ...brief, rate: 200, seed: 1, store: sandbox.path('store'), ...options });

test.each([
  ['log', true, 'apart'],
  ['size', false, 'shared'],
  ['marker', false, 'shared'],
  ['marker-folder', false, 'shared'],
])('Node.js nodes with %s get the verdict %s, and their files are %s', async (mode, valid, files) => {
  const result = await runMode(mode);
  expect([result.valid, result.checkers]).toEqual([valid, expect.anything()]);
  expect(/nodes share files/.test(String(result.tested?.notReached))).toBe(files === 'shared');
});

test.each([
  ['pid-and-directory', true],
  ['pid-and-unsynced-directory', false],
  ['pid-and-synced-file', true],
  ['pid-and-unsynced-file', 'unknown'],
])('nodes with %s get the verdict %s under power failures', async (mode, valid) => {
  const result = await runMode(mode, { nemesis: 'disk:lose-unsynced@0.3', timeLimitSeconds: 2, rate: 50 });
  expect([result.valid, result.checkers]).toEqual([valid, expect.anything()]);
  expect(/did not reach the file n\d, which only n\d/.test(JSON.stringify(result.checkers))).toBe(valid === 'unknown');
});

describe.skipIf(reasonToSkip('servers', binariesObstacle()))('unchanged programs', () => {
  async function expectVerdict(met: string | undefined): Promise<void> {
    const { result } = await sandbox.json(
      'test --target target.json --env sim --nemesis none --time-limit 0.5 --rate 100 --seed 1 --no-shrink',
    );
    expect([result.valid, JSON.stringify(result.checkers)]).toEqual(
      met === undefined ? [true, expect.anything()] : ['unknown', expect.stringContaining(`share (${met})`)],
    );
  }

  test.each([
    ['log', undefined],
    ['size', `${FOLDER}/common`],
    ['marker', `${FOLDER}/common`],
    ['marker-folder', `${FOLDER}/common`],
    ['list', FOLDER],
  ])('with %s meet in %s', async (mode, met) => {
    writeTarget(mode, { unchangedServer: true });
    await expectVerdict(met);
  });

  test.skipIf(reasonToSkip('servers', canExecute('python3') ? undefined : 'python3 is not on the PATH')).each([
    ['pass', undefined],
    [`import os; os.listdir('${FOLDER}')`, FOLDER],
  ])('whose logs are beside the Python script "%s" meet in %s', async (script, met) => {
    sandbox.write('script.py', `import json\n${script}\n`);
    const logs = `mkdir -p ${FOLDER}; echo | tee {{folder}}/$HARNESS_NODE.log ${FOLDER}/$HARNESS_NODE.log`;
    writeTarget('log', {
      local: { command: ['sh', '-c', `${logs}; python3 -S {{folder}}/script.py && exec ${SERVE}`] },
    });
    await expectVerdict(met);
  });
});
