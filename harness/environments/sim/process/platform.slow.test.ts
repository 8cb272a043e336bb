/** Programs that use newer parts of Node.js get the verdict of real processes, or a refusal with a way on. */
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { findTarget } from '../../../definitions/loading/loaded.ts';
import { run, type TestOptions } from '../../../library/library.ts';
import { DEFAULTS } from '../../../plan/plan.ts';
import { planOf } from '../../../plan/plan-of.ts';
import { runTest } from '../../../runner/run.ts';
import { Sandbox } from '../../../testing/cli.ts';
import { reasonToSkip } from '../../../testing/optional.ts';
import { brief, fileOf } from '../../../testing/sim/process/services.ts';
import { binariesObstacle } from '../../launch/server-command.ts';

const sandbox = new Sandbox();
const calm: TestOptions = { ...brief, nemesis: 'none', seed: 1 };

function targetOf(program: string, environment: object, more: object = {}): string {
  const target = {
    name: 'store',
    nodes: [1, 1],
    ports: 8080,
    local: { command: ['node', fileOf(`services/platform/${program}.mjs`)] },
    environment: { HOST: '{{host}}', PORT: '{{port}}', ...environment },
    operations: {
      read: { request: 'GET /{{key}}', absent: 404 },
      write: { request: 'PUT /{{key}}', body: '{{value}}' },
    },
    ...more,
  };
  return sandbox.write('target.json', JSON.stringify(target));
}

const storeBeside = (file: string): string => join(dirname(file), 'store');

test.each(['debounce', 'throttle', 'buffer', 'instant'])('a correct store with %s is valid', async (MODE) => {
  const file = targetOf('store', { MODE });
  const { valid, checkers } = await run(file, { ...calm, store: storeBeside(file) });
  expect([valid, checkers]).toEqual([true, expect.anything()]);
});

test.each([
  ['web', ['n2', 'n3'], false],
  ['chain', ['n2', 'n3'], false],
  ['web', ['n2'], true],
])('a lock of the kind %s in the replicas %j gives the verdict %s', async (MODE, contacts, expected) => {
  const command = (name: string) => ['node', fileOf(`services/platform/${name}.mjs`)];
  const cas = { request: 'POST /{{key}}', body: { from: '{{from}}', to: '{{to}}' }, refused: 409 };
  const file = targetOf(
    'locks',
    { MODE, STORE: '{{first}}' },
    {
      nodes: [3, 3],
      local: { command: command('locks'), nodes: { n1: command('store') } },
      contacts,
      operations: {
        read: { request: 'GET /{{key}}', absent: 404 },
        write: { request: 'PUT /{{key}}', body: '{{value}}' },
        cas,
      },
    },
  );
  const load = { keyCount: 1, rate: 500, concurrency: '8', timeLimitSeconds: 2, store: storeBeside(file) };
  const { valid, checkers } = await run(file, { ...calm, ...load });
  expect([valid, checkers.linearizable?.valid]).toEqual([expected, expected]);
});

test('refusals that the program catches give no pass, and leave no real file', async () => {
  const FOLDER = join(dirname(sandbox.write('keep', '')), 'outside');
  mkdirSync(FOLDER);
  const file = targetOf('attempts', { FOLDER });
  const { valid, checkers } = await run(file, { ...calm, store: storeBeside(file) });
  const calls = [
    ...['sqlite.DatabaseSync', 'sqlite.Database', 'sqlite.backup', 'wasi.WASI', 'worker_threads.Worker'],
    ...['child_process.ChildProcess', "process.binding('fs').mkdir", 'process.report.writeReport'],
    ...['v8.writeHeapSnapshot', 'inspector.Session', 'module.register', 'trace_events.createTracing'],
    ...['performance.timerify', 'fs.glob with the option maxDepth'],
    'navigator.locks.request with a callback that throws and is not async',
  ];
  expect([valid, readdirSync(FOLDER)]).toEqual(['unknown', []]);
  expect(checkers.simulation).toMatchObject({
    because: expect.stringContaining('add "unchangedServer: true" to the target'),
    evidence: { reasons: calls.map((call) => expect.stringContaining(`n1 called ${call}, which`)) },
  });
});

test('what a real process takes from its machine follows the seed', async () => {
  const file = targetOf('random', {});
  const [target, store] = [await findTarget(file, process.cwd()), storeBeside(file)];
  const seen = async (seed: number) => {
    await runTest(planOf({ ...DEFAULTS, target, nodes: 1, nemesis: 'none', timeLimitSeconds: 0.1, seed }), {
      store,
      target,
    });
    return /seen: .*/.exec(readFileSync(join(store, 'latest/nodes/n1.log'), 'utf8'))?.[0];
  };
  const first = await seen(1);
  expect(await seen(1)).toBe(first);
  expect(await seen(2)).not.toBe(first);
});

test('node:sqlite is refused at the start, with the line that runs it', async () => {
  const file = targetOf('store', { MODE: 'sqlite', SYNCHRONOUS: 'off' });
  await expect(run(file, { ...calm, store: storeBeside(file) })).rejects.toThrow(
    /^n1 called sqlite\.Database, which cannot be simulated\. .* add "unchangedServer: true" to the target, or choose --env local/,
  );
});

describe.skipIf(reasonToSkip('servers', binariesObstacle()))('node:sqlite as an unchanged server', () => {
  // With `full`, SQLite does not sync the removal of its journal, so a power failure can undo the last commit.
  test.each([
    ['extra', true],
    ['off', false],
  ])('with synchronous = %s gets the verdict %s under power failures', async (SYNCHRONOUS, valid) => {
    targetOf('store', { MODE: 'sqlite', SYNCHRONOUS }, { unchangedServer: true });
    const { result } = await sandbox.json(
      'test --target target.json --nemesis disk:lose-unsynced --nemesis-interval 1 --time-limit 4 --rate 20 --seed 1 --no-shrink',
    );
    expect(result).toMatchObject({ valid, checkers: { linearizable: { valid } } });
  });
});
