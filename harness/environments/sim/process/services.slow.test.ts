/** Longer runs of Node.js services in the simulation, with faults. */
import { mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execaNode } from 'execa';
import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { openRun } from '../../../../histories/index.ts';
import type { Op } from '../../../../histories/op.ts';
import { storedCause } from '../../../explain/cause/stored-cause.ts';
import { run, type TestOptions } from '../../../library/library.ts';
import { runTest } from '../../../runner/run.ts';
import { build } from '../../../testing/built.ts';
import { fingerprint } from '../../../testing/sim/process/fingerprint.ts';
import { brief, endlessService, example, fileOf, logService } from '../../../testing/sim/process/services.ts';

let store = '';
beforeAll(build);
beforeEach(() => {
  store = mkdtempSync(join(tmpdir(), 'harness-services-'));
});
afterEach(() => rmSync(store, { recursive: true, force: true }));

const faults: TestOptions = { ...brief, timeLimitSeconds: 3, nemesisIntervalSeconds: 0.5 };

test('finds stale reads of a replica', async () => {
  const result = await run(example('http-kv/target.yaml'), { ...brief, timeLimitSeconds: 3, nodes: 3, store });
  expect(result.checkers.linearizable).toMatchObject({ valid: false, because: expect.stringMatching(/^Stale read/) });
});

test.each([
  ['http-kv/target.yaml', ['n1', 'n2', 'n3']],
  ['http-kv/primary.ts', ['n1']],
])('the history of %s names only nodes that its clients have asked: %j', async (name, expected) => {
  const ops: Op[] = [];
  const { plan } = await run(example(name), { ...brief, nodes: 3, store });
  await runTest(plan, { store: null, onOp: (op) => ops.push(op) });
  expect([...new Set(ops.flatMap((op) => (op.type === 'ok' && op.node) || []))].sort()).toEqual(expected);
});

test('finds writes that were acknowledged before they were durable', async () => {
  const options: TestOptions = { ...faults, nemesis: 'disk:lose-unsynced', seeds: 5, store };
  expect((await run(logService({ SYNC: 'no' }), options)).valid).toBe(false);
  for (const SYNC of ['promise', 'blocking']) {
    const result = await run(logService({ SYNC }), { ...options, seeds: 2 });
    expect([SYNC, result.valid, result.checkers]).toEqual([SYNC, true, expect.anything()]);
  }
});

test('a client in TypeScript runs in the simulation, and the service is correct if it uses the first node', async () => {
  const result = await run(example('http-kv/primary.ts'), { ...faults, nodes: 3, nemesis: 'partition,pause', store });
  expect([result.valid, result.checkers]).toEqual([true, expect.anything()]);
});

test.each([
  ['loop', /^n1 did not finish handling data \(no end within 20 s\)/],
  ['messages', /^n1 handled more than 25000 events in a second/],
] as const)('a service that never comes to rest makes the verdict unknown: %s', async (mode, because) => {
  const result = await run(endlessService(mode), { ...brief, timeLimitSeconds: 2, store });
  expect(result.valid).toBe('unknown');
  expect(result.checkers.simulation).toMatchObject({ because: expect.stringMatching(because) });
});

test('settings, prepare, setup, status, logs, upgrades and faults of a target work in the simulation', async () => {
  const file = fileOf('services/target.mjs');
  const options: TestOptions = { ...faults, nemesis: 'greet,kill:primaries,upgrade', settings: { greeting: 'long' } };
  // The limit makes the run invalid or unknown, because only such runs are stored.
  const { nemesis } = await run(file, { ...options, minOkRate: 1, store });
  expect(nemesis).toMatchObject({ 'kill:primaries': { bites: expect.any(Number) } });
  for (const name of ['kill:primaries', 'upgrade']) expect([name, nemesis[name]?.bites]).not.toEqual([name, 0]);
  expect(readFileSync(join(store, 'latest', 'nodes/n1/log'), 'utf8')).toContain('["setup",1]');
  expect(readFileSync(join(store, 'latest', 'history.jsonl'), 'utf8')).toContain('{"node":"n1","result":"long"}');
});

test.each(['http-kv/target.yaml', 'http-kv/primary.ts', 'booking/target.yaml'])(
  'the same seed of %s gives the same run under all faults, in used threads and in new ones',
  async (name) => {
    for (const seed of [1, 2]) {
      const { hashes } = await fingerprint(example(name), { seed, threads: 'used' });
      expect(await fingerprint(example(name), { seed, threads: 'new' })).toMatchObject({ hashes });
    }
  },
);

test.each([
  ['throw', /failing-client\.mjs:6.*the driver has a bug/],
  ['abort', /the process of the clients has ended/],
])('the service is not blamed for a client that fails in the background: %s', async (failure, because) => {
  const result = await run(fileOf('services/failing-client.mjs'), { ...brief, settings: { failure }, store });
  expect(result.valid).toBe('unknown');
  expect(JSON.stringify(result.checkers)).toMatch(because);
});

test('the lost update of the README is replayed, shrunk to three requests, and explained by them', async () => {
  const harness = async (...words: string[]): Promise<string> =>
    (await execaNode(fileOf('../../../../bin/harness.js'), [...words, '--store', store], { reject: false })).stdout;
  await harness('test', '--target', example('booking/target.yaml'), '--seed=1', '--key-count=1', '--time-limit=3');
  const stored = realpathSync(join(store, 'latest'));
  expect(await harness('replay', stored)).toContain('the history is identical');
  expect(await harness('shrink', stored, '--verbose')).toMatch(/operations +\d+ +3\n.*\nmessage events +0 +0\n/);
  expect(await harness('inspect', stored)).toMatch(/Why it happened\s+In the shrunk run: Lost update/);
  const { actions = [] } = storedCause(openRun(stored))?.interleaving ?? {};
  // Both requests read the seat before one of them writes it.
  const methods = actions.filter(({ kind }) => kind === 'call').map(({ text }) => /GET|PUT/.exec(text)?.[0]);
  expect(methods).toEqual(['PUT', 'GET', 'GET', 'PUT', 'PUT']);
});
