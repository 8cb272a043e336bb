/** Nodes that meet in a folder get the verdict of real processes on one machine, or none. */
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { run, type TestOptions } from '../../../library/library.ts';
import { Sandbox } from '../../../testing/cli.ts';
import { reasonToSkip } from '../../../testing/optional.ts';
import { brief, fileOf } from '../../../testing/sim/process/services.ts';
import { binariesObstacle } from '../../launch/server-command.ts';

const sandbox = new Sandbox();
const FOLDER = '/tmp/harness-folders-test/shared';
const SERVE = `node ${fileOf('services/folder.mjs')}`;
const ready = { http: '/ready' };
const clients = { workloads: ['unique-ids'], wrapper: { request: 'POST /invoke' } } as const;
const environmentOf = (MODE: string) => ({ MODE, FOLDER, HOST: '{{host}}', PORT: '{{port}}' });

function writeTarget(mode: string): string {
  const nodes = {
    ports: 8080,
    ready,
    nodes: [2, 2],
    local: { command: SERVE },
    environment: environmentOf(mode),
  } as const;
  return sandbox.write('target.json', JSON.stringify({ name: 'folder', ...nodes, ...clients }));
}

const runMode = (mode: string, options: TestOptions = {}) =>
  run(writeTarget(mode), { ...brief, rate: 200, seed: 1, store: sandbox.path('store'), ...options });

test.each([
  ['mkdir', true, 'shared'],
  ['wx', true, 'shared'],
  ['process-id', true, 'shared'],
  ['moves-from-directory', true, 'shared'],
  ['unique-names', true, 'shared'],
  ['log', true, 'apart'],
  ['own-tmpdir', true, 'apart'],
  ['own-file', true, 'apart'],
  ['no-lock', false, 'shared'],
  ['checks-then-locks', false, 'shared'],
  ['one-name-sync', false, 'shared'],
  ['one-name-async', false, 'shared'],
])('replicas with %s get the verdict %s, and their files are %s', async (mode, valid, files) => {
  const result = await runMode(mode);
  expect([result.valid, result.checkers]).toEqual([valid, expect.anything()]);
  expect(/nodes share files/.test(String(result.tested?.notReached))).toBe(files === 'shared');
  expect(existsSync(FOLDER)).toBe(false);
});

test.each([
  ['process-id', true],
  ['never-stale', false],
])('a lock that names its holder, with %s, gets the verdict %s under kills', async (mode, valid) => {
  const result = await runMode(mode, { nemesis: 'kill:one@0.2', opTimeoutSeconds: 0.5 });
  expect([result.valid, result.checkers]).toEqual([valid, expect.anything()]);
});

test('a signal to a process of another node is refused', async () => {
  const { valid, checkers } = await runMode('ends-holder', {
    timeLimitSeconds: 0.3,
    opTimeoutSeconds: 0.5,
  });
  expect(valid).toBe('unknown');
  expect(JSON.stringify(checkers)).toContain('process.kill with SIGTERM for a process of another node');
});

test('a power failure takes what a node has not synced to its own file outside of its directory', async () => {
  const result = await runMode('own-file', { nemesis: 'disk:lose-unsynced@0.3', timeLimitSeconds: 2 });
  expect([result.valid, result.checkers]).toEqual([false, expect.anything()]);
});

test('shared files outlive power failures, and the same seed gives the same run', async () => {
  writeTarget('unique-names');
  const history = async () => {
    const { result } = await sandbox.json(
      'test --target target.json --nemesis disk:lose-unsynced@0.5 --time-limit 3 --rate 50 --seed 1',
    );
    expect([result.valid, result.checkers]).toEqual([true, expect.anything()]);
    return readFileSync(resolve(sandbox.path(), result.run, 'history.jsonl'), 'utf8');
  };
  expect(await history()).toBe(await history());
});

test.skipIf(reasonToSkip('servers', binariesObstacle())).each([
  [`echo 1 > ${FOLDER}/log`, 'unknown'],
  [`echo 1 >> ${FOLDER}/log`, true],
])('a Node.js service beside an unchanged program that does "%s" gets the verdict %s', async (script, valid) => {
  const services = {
    api: { port: 8080, ready, command: SERVE, environment: environmentOf('log') },
    other: { command: ['sh', '-c', `mkdir -p ${FOLDER}; ${script}; exec sleep 1000`] },
  };
  sandbox.write('target.json', JSON.stringify({ name: 'mixed', services, ...clients }));
  const { result } = await sandbox.json('test --target target.json --env sim --time-limit 1 --seed 1 --no-shrink');
  expect([result.valid, result.checkers]).toEqual([valid, expect.anything()]);
  expect(JSON.stringify(result.checkers).includes(`a file that nodes share (${FOLDER}/log)`)).toBe(valid !== true);
});
