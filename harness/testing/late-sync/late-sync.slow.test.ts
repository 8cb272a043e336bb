/** The promise `powerFailureLosesSeconds` from end to end, with a store that syncs by a timer, and its faulty twins. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { openRun } from '../../../histories/store.ts';
import { rejudgeRun } from '../../actions/check/judge-run.ts';
import { storedAdvice } from '../../explain/stored-failure.ts';
import { run, type TestOptions, targetFrom } from '../../library/library.ts';
import { notValid } from '../../runner/result.ts';
import { runTest } from '../../runner/run.ts';

const store = mkdtempSync(join(tmpdir(), 'harness-late-sync-'));
afterAll(() => rmSync(store, { recursive: true, force: true }));

const PROMISE = { powerFailureLosesSeconds: 0.6 };
const WORKLOADS = [
  'register',
  'rw-register',
  'counter',
  'set',
  'queue',
  'log',
  'list-append',
  'txn-register',
  'key-value',
  'watch',
];

function fileOf({
  syncMs = 500,
  flaw = 'none',
  ...fields
}: {
  syncMs?: number;
  flaw?: string;
  [field: string]: unknown;
} = {}) {
  const file = join(mkdtempSync(join(store, 'target-')), 'target.json');
  const command = `node "${join(import.meta.dirname, 'server.mjs')}" {{address}} {{directory}} ${syncMs} ${flaw}`;
  const [workloads, wrapper] = [WORKLOADS, { request: 'POST /invoke', fail: 409 }];
  const definition = { name: 'late-sync', nodes: [1, 1], ports: 8080, local: { command }, workloads, wrapper };
  writeFileSync(file, JSON.stringify({ ...definition, promises: PROMISE, recovery: 4, ...fields }));
  return file;
}

const LOAD = { seed: 1, timeLimitSeconds: 10, rate: 30, nemesis: 'disk:lose-unsynced', nemesisIntervalSeconds: 1.5 };
const runWith = (file: string, more?: TestOptions) => run(file, { ...LOAD, store, ...more });

test.each(WORKLOADS)('%s passes with the losses that it promises, and fails if it syncs later', async (workload) => {
  const { checkers } = await runWith(fileOf(), { workload });
  expect(notValid(checkers)).toEqual([]);
  expect(checkers['loss-bound']?.evidence?.lostWrites).toBeGreaterThan(0);
  expect((await runWith(fileOf({ syncMs: 3_000 }), { workload, seed: workload === 'queue' ? 2 : 1 })).valid).toBe(
    false,
  );
});

test.each(['pause', 'kill', 'disk:hang'])('%s before a power failure raises no false alarm', async (other) => {
  const nemesis = `disk:torn-write@1,${other}@0.7`;
  expect((await runWith(fileOf(), { nemesis, timeLimitSeconds: 20 })).valid).not.toBe(false);
});

test.each(['register', 'key-value'])(
  '%s fails if a start loses old data that no client uses any more',
  async (workload) => {
    expect((await runWith(fileOf({ flaw: 'forgets' }), { workload, opsPerKey: 5 })).valid).toBe(false);
  },
);

test('the node must start again', async () => {
  const { checkers } = await runWith(fileOf({ flaw: 'strict-tail' }), { nemesis: 'disk:torn-write' });
  expect(checkers.nodes?.valid).toBe(false);
});

test('a kill excuses nothing', async () => {
  expect((await runWith(fileOf({ flaw: 'buffers' }), { nemesis: 'kill' })).valid).toBe(false);
});

test('a run that has read nothing older than the window does not pass', async () => {
  const { valid, checkers } = await runWith(fileOf({ promises: { powerFailureLosesSeconds: 60 } }));
  expect([valid, notValid(checkers)[0]?.[1].because]).toEqual(['unknown', expect.stringContaining('older than 60 s')]);
});

test('a failure offers the promise only if that explains it', async () => {
  const adviceFor = async (fields: object, more?: TestOptions) =>
    notValid((await runWith(fileOf({ promises: {}, ...fields }), more)).checkers)[0]?.[1].because;
  expect(await adviceFor({})).toContain('promises: { powerFailureLosesSeconds: 2 }');
  expect(await adviceFor({ flaw: 'buffers' }, { nemesis: 'kill' })).not.toContain('powerFailureLosesSeconds');
});

test('a campaign finds the offer in the stored run of a bug', async () => {
  const { run: path } = await runTest((await runWith(fileOf({ promises: {} }), { failFast: true })).plan, { store });
  const failure = { checker: 'linearizable', shape: 'stale-read', because: '' };
  expect(storedAdvice(path, failure)).toContain('promises: { powerFailureLosesSeconds: 2 }');
});

test('a stored run keeps its verdict without the target file', async () => {
  const file = fileOf();
  const result = await runTest((await runWith(file, { failFast: true })).plan, { store });
  rmSync(file);
  const context = { signal: new AbortController().signal, cwd: store, warn: () => {} };
  const judged = await rejudgeRun(openRun(result.run ?? ''), {}, context);
  expect([result.valid, judged.valid]).toEqual([true, true]);
  expect(judged.checkers?.['loss-bound']).toEqual(result.checkers['loss-bound']);
});

test.each([
  [{ promises: { powerFailureLosesSeconds: 0 } }, 'above 0'],
  [{ promises: { ...PROMISE, survivesPowerFailure: false } }, 'remove survivesPowerFailure'],
  [{ promises: { powerFailureLosesSeconds: { sync: { late: 2 } } } }, 'no such setting'],
  [
    { promises: { powerFailureLosesSeconds: { sync: { lat: 2 } } }, settings: { sync: ['late'] } },
    'only the values late',
  ],
])('%j is refused', async (fields, message) => {
  await expect(targetFrom(fileOf(fields))).rejects.toThrow(message);
});
