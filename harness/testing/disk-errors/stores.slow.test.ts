/** Errors of the disk, ranges of syncs and crashes in the first start: each finds its mistake, and passes the correct twin. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { drawRun, entriesOf } from '../../campaign/draws/index.ts';
import { run, type TestOptions, targetFrom } from '../../library/library.ts';
import { notValid } from '../../runner/result.ts';
import { runTest } from '../../runner/run.ts';
import { FOUND_BY, storeWith } from './target.ts';

const store = mkdtempSync(join(tmpdir(), 'harness-disk-errors-'));
afterAll(() => rmSync(store, { recursive: true, force: true }));

function fileOf(definition: object): string {
  const file = join(mkdtempSync(join(store, 'target-')), 'target.json');
  writeFileSync(file, JSON.stringify(definition));
  return file;
}

const LOAD = { seed: 1, timeLimitSeconds: 2, rate: 60, nemesisIntervalSeconds: 0.4, store };
const runWith = (definition: object, nemesis: string, more?: TestOptions) =>
  run(fileOf(definition), { ...LOAD, nemesis, ...more });

test.each(Object.entries(FOUND_BY))('the mistake %s is found by %s', async (subject, nemesis) => {
  expect(notValid((await runWith(storeWith(subject, 'correct'), nemesis)).checkers)).toEqual([]);
  const { checkers } = await runWith(storeWith(subject, 'faulty'), nemesis);
  expect(checkers.linearizable?.valid).toBe(false);
});

test('a full disk restarts no node that does not survive that', async () => {
  const definition = { ...storeWith('no-space', 'faulty'), promises: { survivesRestart: false } };
  const { valid, counts } = await runWith(definition, 'disk:full');
  expect([valid, counts.kills]).toEqual([true, 0]);
});

async function lostSyncsAmongFirstRuns(name: string) {
  const target = await targetFrom(name);
  const entries = entriesOf({}, () => '', target);
  return Array.from(
    { length: 8 },
    (_, number) => drawRun({ seed: 1, entries }, { lane: 'simulated', number }, target).plan,
  ).find(({ nemesis }) => nemesis.includes('lost-fsync'));
}

test.each(['correct', 'faulty'] as const)('a campaign holds the %s store to survivesFailedSync', async (version) => {
  const plan = await lostSyncsAmongFirstRuns(
    fileOf({ ...storeWith('retry', version), promises: { survivesFailedSync: true } }),
  );
  expect(plan && (await runTest(plan, { store: null, isTrial: true })).valid).toBe(version === 'correct');
});

test('no sync drops writes without that promise, or for a protocol', async () => {
  for (const name of [fileOf(storeWith('retry', 'faulty')), 'raft'])
    expect(await lostSyncsAmongFirstRuns(name)).toBeUndefined();
});

test.each([
  ['format-in-place', 'crash:first-start'],
  ['format-unsynced', 'crash:first-start+power'],
])('the mistake %s is found by %s', async (subject, nemesis) => {
  const result = await runWith(storeWith(subject, 'faulty'), nemesis);
  expect(result.checkers.start).toMatchObject({
    valid: false,
    finding: { facts: { error: 'n1 failed: Error: FORMAT is damaged' } },
  });
  expect(existsSync(join(String(result.run), 'results.json'))).toBe(true);
});

test('the correct twin survives each crash of its first start', async () => {
  const { plan } = await runWith(storeWith('format-in-place', 'correct'), 'none', { timeLimitSeconds: 0.5 });
  // Without a store it reuses its threads, which is several times faster.
  const { checkers, nemesis } = await runTest({ ...plan, nemesis: 'crash:first-start' }, { store: null });
  expect(notValid(checkers)).toEqual([]);
  expect(nemesis['crash:first-start']?.bites).toBeGreaterThan(10);
});

test('the files of the first start are not synced before the load', async () => {
  const definition = storeWith('log-name', 'faulty');
  expect((await runWith(definition, 'disk:lose-names')).valid).toBe(true);
  expect((await runWith(definition, 'crash:first-start+kill,disk:lose-names')).checkers.linearizable?.valid).toBe(
    false,
  );
});

test('local.prepare is neither interrupted nor undone', async () => {
  const [definition, script] = [storeWith('prepared', 'correct'), join(store, 'prepare.cjs')];
  writeFileSync(script, "require('fs').writeFileSync('identity', 'id');");
  const prepared = { ...definition, local: { ...definition.local, prepare: ['node', script] } };
  expect(notValid((await runWith(prepared, 'crash:first-start+power')).checkers)).toEqual([]);
});

test('a start that fails without a crash is no violation', async () => {
  await expect(runWith(storeWith('prepared', 'correct'), 'crash:first-start')).rejects.toThrow(
    'crashed during its start',
  );
});

test('crash:first-start is refused where it cannot work', async () => {
  const [definition, nemesis] = [storeWith('retry', 'correct'), 'crash:first-start'];
  await expect(runWith(definition, nemesis, { env: 'local' })).rejects.toThrow('only in the simulation');
  await expect(runWith(definition, `${nemesis}+pause`)).rejects.toThrow('takes only the words');
  await expect(run('raft', { nemesis, store })).rejects.toThrow('needs a target with local.command');
});
