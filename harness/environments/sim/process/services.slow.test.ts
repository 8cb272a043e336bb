/** Longer runs of Node.js services in the simulation, with faults. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { build } from '../../../built.support.ts';
import { run, type TestOptions } from '../../../library.ts';
import { brief, endlessService, example, logService } from './services.support.ts';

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

test('finds writes that were acknowledged before they were durable', async () => {
  const options: TestOptions = { ...faults, nemesis: 'kill', seeds: 5, store };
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
  const file = fileURLToPath(new URL('services/target.mjs', import.meta.url));
  const options: TestOptions = { ...faults, nemesis: 'greet,kill:primaries,upgrade', settings: { greeting: 'long' } };
  // The limit makes the run invalid or unknown, because only such runs are stored.
  const { nemesis } = await run(file, { ...options, minOkRate: 1, store });
  expect(nemesis).toMatchObject({ 'kill:primaries': { bites: expect.any(Number) } });
  for (const name of ['kill:primaries', 'upgrade']) expect([name, nemesis[name]?.bites]).not.toEqual([name, 0]);
  expect(readFileSync(join(store, 'latest', 'nodes/n1/log'), 'utf8')).toContain('["setup",1]');
  expect(readFileSync(join(store, 'latest', 'history.jsonl'), 'utf8')).toContain('{"node":"n1","result":"long"}');
});

test.each([
  ['http-kv', example('http-kv/target.yaml')],
  ['booking', example('booking/target.yaml')],
  ['log', logService({ SYNC: 'promise' })],
])('the same seed of %s gives the same history under all faults', async (_name, target) => {
  for (const seed of [1, 2]) {
    const recorded = async () => {
      // Only runs that are not valid are stored, so the limit makes every run invalid or unknown.
      const options: TestOptions = { ...faults, seed, minOkRate: 1, nemesis: 'partition,pause,kill,clock,packet,disk' };
      const { valid } = await run(target, { ...options, timeLimitSeconds: 2, store });
      expect(valid).not.toBe(true);
      return readFileSync(join(store, 'latest', 'history.jsonl'), 'utf8');
    };
    expect(await recorded()).toBe(await recorded());
  }
});
