/** `harness test` without a load or a length: which run it reports, stores and replays. */
import { readFileSync, realpathSync } from 'node:fs';
import { expect, test } from 'vitest';
import { listRuns } from '../../histories/store.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const historyOf = (run: string): string => readFileSync(`${run}/history.jsonl`, 'utf8');

test('a short run finds what the first one misses, and is the one that is stored and replayed', async () => {
  const { code, result } = await sandbox.json('test --nemesis partition --bug stale-leader-serves-reads --seed 2');
  expect(code).toBe(1);
  expect(result.shortRuns?.runs).toBeGreaterThan(0);
  expect(realpathSync(sandbox.path('store', 'latest'))).toBe(result.run);
  expect(listRuns(sandbox.path('store'))).toHaveLength(1);
  const again = await sandbox.json(result.replay.replace('npx --no-install harness ', ''));
  expect(again.result.shortRuns).toBeUndefined();
  expect(again.result.plan).toEqual(result.plan);
  expect(historyOf(again.result.run)).toBe(historyOf(result.run));
});

test('unknown short runs leave the first run and its verdict as they are', async () => {
  // Most short runs end before their first fault.
  const line = 'test --target quorum --nodes 3 --nemesis partition --nemesis-interval 15 --seed 1';
  const { code, result } = await sandbox.json(line);
  expect(code).toBe(0);
  expect(result.shortRuns?.unknown).toBeGreaterThan(0);
  expect(result.shortRuns?.doubt).toBeUndefined();
  expect(realpathSync(sandbox.path('store', 'latest'))).toBe(result.run);
  const alone = await sandbox.json(`${line} --test-count 1`);
  expect(alone.result.shortRuns).toBeUndefined();
  expect(historyOf(alone.result.run)).toBe(historyOf(result.run));
});

test('a load in the configuration file leaves one run', async () => {
  sandbox.write('harness.config.json', '{ "rate": 2, "nodes": 1 }');
  expect((await sandbox.json('test')).result.shortRuns).toBeUndefined();
});

test('an error of a client that only short runs reach makes the test unknown, and its run is stored', async () => {
  // The first run has two clients.
  sandbox.write(
    'few.mjs',
    `let values, clients;
    export default { name: 'few', nodes: [1, 1], workloads: ['rw-register'], start() { [values, clients] = [new Map(), 0]; },
      open: () => (clients++, { async invoke({ f, value }) {
        if (clients > 2) undefined.length;
        return f === 'read' ? { ...value, value: values.get(value.key) ?? null } : (values.set(value.key, value.value), value);
      } }) };`,
  );
  const { code, result } = await sandbox.json('test --target few.mjs --seed 1');
  expect([code, result.shortRuns?.isLast, result.replay]).toEqual([2, true, expect.stringContaining('--time-limit')]);
  expect(JSON.stringify(result.checkers)).toContain('length');
  expect(listRuns(sandbox.path('store')).map(({ path }) => path)).toEqual([result.run]);
});

test('a short run that ends with an error makes the test unknown', async () => {
  sandbox.write(
    'once.mjs',
    `let values, starts = 0;
    export default { name: 'once', nodes: [1, 1], workloads: ['rw-register'],
      start() { starts++; values = new Map(); },
      open: () => starts > 1 ? {} : ({ async invoke({ f, value }) {
        return f === 'read' ? { ...value, value: values.get(value.key) ?? null } : (values.set(value.key, value.value), value);
      } }) };`,
  );
  const { code, result } = await sandbox.json('test --target once.mjs --seed 1');
  expect([code, result.shortRuns?.doubt?.because]).toEqual([2, expect.stringContaining('invoke')]);
});
