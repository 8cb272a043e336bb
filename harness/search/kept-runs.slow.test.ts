/** A simulated violation that does not repeat is stored as it happened, by each way of making many runs. */
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { openRun } from '../../histories/store.ts';
import { run } from '../library/library.ts';
import { search } from '../library/search.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();

/** Only the run with this number invents a value. */
const target = (faulty: number) =>
  sandbox.write(
    `flaky-${faulty}-${readdirSync(sandbox.path()).length}.mjs`,
    `let values, starts = 0;
    export default { name: 'flaky', nodes: [1, 1], workloads: ['rw-register'], start() { values = new Map(); starts++; },
      open: () => ({ async invoke({ f, value }) {
        if (f !== 'read') return values.set(value.key, value.value), value;
        return { ...value, value: starts === ${faulty} ? 987654 : (values.get(value.key) ?? null) };
      } }) };`,
  );

type Stored = { run: string };
const ofCommand = async (line: string) =>
  (await sandbox.json<Stored & { failures: [Stored]; bugs: [Stored] }>(line)).result;

test.each([
  ['a short run', async () => (await ofCommand(`test --target ${target(2)} --seed 1`)).run],
  [
    'a series',
    async () =>
      (await ofCommand(`test --target ${target(1)} --seed 1 --time-limit 2 --test-count 2 --jobs 1`)).failures[0].run,
  ],
  [
    'a campaign',
    async () => (await ofCommand(`campaign --target ${target(1)} --seed 1 --runs 1 --jobs 1`)).bugs[0].run,
  ],
  ['run()', async () => (await run(target(1), { timeLimitSeconds: 2, store: sandbox.path('store') })).run],
  ['search()', async () => (await search(target(1), { runs: 2, jobs: 1, store: sandbox.path('store') })).run],
])('%s keeps the history that showed it', async (_way, storedRun) => {
  const path = String(await storedRun());
  expect(openRun(path).results).toMatchObject({ valid: false });
  const { code, out } = await sandbox.run(`check ${path}`);
  expect([code, out]).toEqual([1, expect.stringMatching(/987,?654/)]);
  expect((await sandbox.run(`report ${path}`)).code).toBe(0);
});
