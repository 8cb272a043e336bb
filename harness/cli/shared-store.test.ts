/** Forces the races between processes that share a store, which shared-store.slow.test.ts meets only by chance. */
import fs, { readFileSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { beforeAll, expect, test, vi } from 'vitest';
import { createRun, listRuns, openRun, removeRun } from '../../histories/index.ts';
import { Sandbox } from '../testing/cli.ts';

beforeAll(() => {
  vi.spyOn(fs, 'readFileSync');
  vi.spyOn(fs, 'rmSync');
  syncBuiltinESMExports();
  return () => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  };
});

const sandbox = new Sandbox();
const begin = (seed: number) =>
  createRun(sandbox.path(), { target: 'raft', workload: 'register', seed, startedAt: new Date(0) });

function stored(seed: number): string {
  const run = begin(seed);
  run.writeJson('plan.json', { version: 1, seed });
  run.linkLatest();
  return run.path;
}

test('a run is removed while another one of the same name is being removed', () => {
  const first = stored(1);
  let second = '';
  vi.mocked(rmSync).mockImplementationOnce((...given) => {
    second = stored(1);
    removeRun(sandbox.path(), second);
    rmSync(...given);
  });
  removeRun(sandbox.path(), first);
  expect([second, listRuns(sandbox.path())]).toEqual([first, []]);
});

test('the latest run is replaced by an empty one of the same name just before its plan is read', () => {
  stored(1);
  const latest = stored(2);
  vi.mocked(readFileSync).mockImplementationOnce((...given) => {
    removeRun(sandbox.path(), latest);
    expect(begin(2).path).toBe(latest);
    return readFileSync(...given);
  });
  expect(openRun('latest', sandbox.path()).plan.seed).toBe(1);
});
