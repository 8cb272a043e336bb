/** Unmodified Node.js services in the simulation. services.slow.test.ts has longer runs. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { findTarget } from '../../../definitions/loading/loaded.ts';
import { run } from '../../../library/library.ts';
import { DEFAULTS } from '../../../plan/plan.ts';
import { planOf } from '../../../plan/plan-of.ts';
import { runTest } from '../../../runner/run.ts';
import {
  brief,
  example,
  fileOf,
  logService,
  sharedFiles,
  signals,
  slowRequests,
  twoProcesses,
} from '../../../testing/sim/process/services.ts';

let store = '';
beforeEach(() => {
  store = mkdtempSync(join(tmpdir(), 'harness-services-'));
});
afterEach(() => rmSync(store, { recursive: true, force: true }));

test('two bookings of one seat are found, and the same seed gives the same run', async () => {
  const target = await findTarget(example('booking/target.yaml'), process.cwd());
  const plan = planOf({ ...DEFAULTS, target, nodes: 3, keyCount: 1, timeLimitSeconds: 1, recoverySeconds: 2, seed: 1 });
  const recorded = async () => {
    const { checkers } = await runTest(plan, { store, target });
    expect(checkers.linearizable).toMatchObject({ valid: false, because: expect.stringMatching(/^Lost update/) });
    const files = ['history.jsonl', 'states.jsonl', 'messages.bin'];
    return files.map((file) => readFileSync(join(store, 'latest', file)).toString('base64'));
  };
  expect(await recorded()).toEqual(await recorded());
});

test('Node.js behaves in the simulation as in a real process', async () => {
  execFileSync(process.execPath, [fileOf('services/behaviour/main.mjs')], { cwd: store, env: {} });
  const target = await findTarget(fileOf('services/behaviour/target.mjs'), process.cwd());
  const plan = planOf({ ...DEFAULTS, target, nodes: 1, timeLimitSeconds: 0.1, recoverySeconds: 2, seed: 1 });
  await runTest(plan, { store, target });
  const seen = (file: string): unknown => JSON.parse(readFileSync(join(store, file), 'utf8'));
  expect(seen('latest/nodes/n1/seen.json')).toEqual(seen('seen.json'));
});

test('runs several processes on a node, TypeScript, and the options of node', async () => {
  const result = await run(twoProcesses, { ...brief, store });
  expect([result.valid, result.checkers]).toEqual([true, expect.anything()]);
});

test.each([
  ['are correct with a lock file', 'yes', true],
  ['lose updates without a lock', 'no', false],
] as const)('two processes that change the same files %s', async (_name, lock, valid) => {
  const options = { ...brief, workload: 'register', keyCount: 1, rate: 200, concurrency: '10', store } as const;
  const result = await run(sharedFiles(lock), options);
  expect([result.valid, result.checkers]).toEqual([valid, expect.anything()]);
});

test('processes of a node can send signals to each other', async () => {
  const notified = await run(signals('notify'), { ...brief, store });
  expect([notified.valid, notified.checkers]).toEqual([true, expect.anything()]);
  const ended = await run(signals('end'), { ...brief, store });
  expect(ended.checkers.nodes).toMatchObject({
    valid: false,
    because: expect.stringContaining('the process was ended by the signal SIGTERM'),
  });
});

test('the time limits of node:http end slow requests', async () => {
  const result = await run(slowRequests(), { ...brief, store });
  expect([result.valid, result.checkers]).toEqual([true, expect.anything()]);
});

test('a service that starts a process makes the verdict unknown, and the call is named', async () => {
  const result = await run(logService({ MODE: 'spawn' }), { ...brief, store });
  expect(result.valid).toBe('unknown');
  expect(result.checkers.simulation).toMatchObject({
    because: expect.stringMatching(/^n1 called child_process\.spawn \(date\), which cannot be simulated\./),
  });
});

test('a service may ask for the name of its system, as the client of Stripe does', async () => {
  expect((await run(logService({ MODE: 'uname' }), { ...brief, store })).valid).toBe(true);
});

test('a service that throws is a crash of its node, with its own stack', async () => {
  const result = await run(logService({ MODE: 'throw' }), { ...brief, store });
  expect(result.checkers.nodes).toMatchObject({
    valid: false,
    because: expect.stringMatching(/Error: three keys are too many\n\s+at .*log\.mjs:\d+/),
  });
});
