/** `harness clean`: leftovers of killed runs, and --runs. Which leftovers are found is tested beside leftovers.ts. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { createRun, listRuns } from '../../../histories/store.ts';
import { expectRefusal, Sandbox } from '../../testing/cli.ts';

const sandbox = new Sandbox();
beforeEach(() => {
  vi.stubEnv('TMPDIR', sandbox.path());
  return () => vi.unstubAllEnvs();
});

/** Creates the leftovers of a run that was killed before the last reboot. */
function leave(run: string): string {
  const folder = sandbox.path(`harness-${process.getuid?.()}`, run);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const owner = { pid: 1, started: 'earlier@1', space: '' };
  writeFileSync(`${folder}.json`, JSON.stringify({ run, owner, processes: [] }));
  return folder;
}

test('reports that there is nothing to clean', async () => {
  expect(await sandbox.run('clean')).toEqual({ code: 0, out: 'nothing to clean\n', err: '' });
});

test('removes the folder of a killed run and reports it', async () => {
  const folder = leave('run-1');
  const { code, out } = await sandbox.run('clean', { env: { COLUMNS: '80' } });
  expect(code).toBe(0);
  expect(out.replaceAll(/\s/g, '')).toContain(`run-1folder${folder}`);
  expect((await sandbox.run('clean')).out).toBe('nothing to clean\n');
});

test('prints what it removed as JSON', async () => {
  const what = leave('run-1');
  expect(await sandbox.json('clean')).toEqual({
    code: 0,
    result: { removed: [{ run: 'run-1', kind: 'folder', what }] },
  });
});

describe('--runs', () => {
  const DAY_MS = 86_400_000;

  /**
   * A store with one run for each verdict and age, a folder that is not a run, and `going`, a run that is still being
   * written.
   */
  function filled() {
    const store = sandbox.path('store');
    const made = (daysAgo: number, valid?: boolean | 'unknown') => {
      const startedAt = new Date(Date.now() - daysAgo * DAY_MS);
      const run = createRun(store, { target: 'raft', workload: 'register', seed: daysAgo, startedAt });
      run.writeJson('plan.json', { version: 1, padding: 'x'.repeat(1_000_000) });
      if (valid !== undefined) run.writeJson('results.json', { valid });
      run.linkLatest();
      return run;
    };
    const [invalid, unknown, old, recent] = [made(30, false), made(20, 'unknown'), made(10, true), made(1, true)];
    const going = made(40, true);
    const history = going.history();
    mkdirSync(sandbox.path('store', 'raft-register', 'mine'), { recursive: true });
    writeFileSync(sandbox.path('store', 'raft-register', 'mine', 'plan.json'), '{}');
    const left = () => listRuns(store).map(({ path }) => path);
    const all = { invalid, unknown, old, recent, going };
    const names = () => Object.entries(all).flatMap(([name, { path }]) => (left().includes(path) ? [name] : []));
    return { names, history, isMineThere: () => left().some((path) => path.endsWith('mine')) };
  }

  test.each([
    ['--older-than 7d', ['recent', 'going']],
    ['--older-than 7d --keep-failing', ['invalid', 'unknown', 'recent', 'going']],
    ['--older-than 15d', ['old', 'recent', 'going']],
    ['--max-size 3.5MB', ['old', 'recent', 'going']],
    ['--max-size 3.5MB --keep-failing', ['invalid', 'unknown', 'going']],
    ['--keep-failing', ['invalid', 'unknown', 'going']],
    ['--older-than 7d --dry-run', ['invalid', 'unknown', 'old', 'recent', 'going']],
    ['--older-than 1w --max-size 1KB', ['going']],
  ])('%s', async (flags, expected) => {
    const { names, history, isMineThere } = filled();
    const { code, err } = await sandbox.run(`clean --runs ${flags} --store ${sandbox.path('store')}`);
    expect({ code, err }).toEqual({ code: 0, err: '' });
    expect(names()).toEqual(expected);
    expect(isMineThere()).toBe(true);
    history.close();
  });

  test.each([
    ['--runs', /choose which runs to remove/],
    ['--runs --older-than 7', /--older-than must be a number with a unit \(m, h, d, w\) such as 7d, got 7/],
    ['--runs --max-size much', /--max-size must be .* got much/],
    ['--older-than 7d', /add --runs/],
    ['--store somewhere', /--store applies only to stored runs: add --runs/],
    ['--runs --older-than 7d --store nowhere', /nowhere: there is no store here/],
  ])('%s is refused', async (flags, sentence) => {
    expectRefusal(await sandbox.run(`clean ${flags}`), sentence);
  });
});
