/**
 * Two processes use the same store or the same campaign at the same time. No command fails, and no run is lost or
 * counted twice.
 */
import { mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { listRuns, openRun } from '../../histories/store.ts';
import { readJournal } from '../campaign/journal.ts';
import { build, root } from '../testing/built.ts';

const bin = join(root, 'bin', 'harness.js');

let store = '';
beforeAll(build);
beforeEach(() => {
  store = realpathSync(mkdtempSync(join(tmpdir(), 'harness-shared-')));
});
afterEach(() => rmSync(store, { recursive: true, force: true }));

const harness = (typed: string) =>
  execa('node', [bin, ...typed.split(' '), '--store', store, '--json'], { reject: false });

test('four processes create and remove runs, and latest always names a complete run', async () => {
  // Each process creates a run, makes it the latest one, and removes its previous run. All runs have the same seed and
  // time, so that a name is used again as soon as it is free.
  const script = `
    import { createRun, openRun, removeRun } from './histories/store.ts';
    const store = ${JSON.stringify(store)};
    let before;
    for (let count = 0; count < 150; count++) {
      const run = createRun(store, { target: 'raft', workload: 'register', seed: 1, startedAt: new Date(0) });
      run.writeJson('plan.json', { version: 1, seed: 1 });
      run.linkLatest();
      if (before !== undefined) removeRun(store, before.path);
      before = run;
      if (typeof openRun('latest', store).plan.seed !== 'number') throw new Error('latest is not whole');
    }
  `;
  const all = [1, 2, 3, 4].map(() =>
    execa('node', ['--input-type=module', '-e', script], { cwd: root, reject: false }),
  );
  for (const { exitCode, stderr } of await Promise.all(all))
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
  const left = listRuns(store).map(({ path }) => path);
  expect(left).toHaveLength(4);
  expect(left).toContain(openRun('latest', store).path);
  expect(readdirSync(store).sort()).toEqual(['latest', 'raft-register']);
});

test('two tests and a series run at the same time', async () => {
  const typed = ['test --time-limit 2 --seed 1', 'test --time-limit 2 --seed 1', 'test --time-limit 1 --test-count 5'];
  for (const { exitCode, stderr } of await Promise.all(typed.map(harness))) {
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
  }
  expect(listRuns(store)).toHaveLength(2);
  expect(openRun('latest', store).results).toMatchObject({ valid: true });
});

test('two processes that resume the same campaign count every run once', async () => {
  const directory = join(store, 'campaigns', 'night');
  const begun = await harness(
    `campaign --runs 2 --seed 5 --target raft --time-limit ${5} --nemesis none --name night --jobs 1`,
  );
  expect(begun.stderr).toBe('');
  // Changes the journal to look like a killed campaign: 2 of 20 runs are done.
  const journal = join(directory, 'journal.jsonl');
  await execa('sed', ['-i', '1s/"runs":2,/"runs":20,/', journal]);
  const both = await Promise.all([1, 2].map(() => harness(`campaign --resume ${directory} --jobs 1`)));
  expect(both.map(({ exitCode }) => exitCode)).toEqual([begun.exitCode, begun.exitCode]);
  const { records } = readJournal(directory);
  expect(records.map(({ number }) => number).sort((a, b) => a - b)).toEqual(Array.from({ length: 20 }, (_, i) => i));
  const totals = both.map(({ stdout }) => JSON.parse(stdout).totals.runs);
  expect(Math.max(...totals)).toBe(20);
  expect(readFileSync(journal, 'utf8').endsWith('\n')).toBe(true);
});
