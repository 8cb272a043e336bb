/** `harness test` tells the cause of a failure, and stores it for the other commands. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Sandbox } from '../testing/cli.ts';
import type { Series } from './ci-outputs.ts';

const sandbox = new Sandbox();
const FAILING = 'test --bug answered-before-replication --nodes 3 --time-limit 2 --seed 1 --fail-fast';

test('tells the cause after the verdict, and inspect reads it from the run', async () => {
  const { code, out, err } = await sandbox.run(`${FAILING} --verbose`, { isExplained: true });
  // On a busy machine, shrinking takes long enough to be announced.
  expect({ code, err }).toEqual({ code: 1, err: expect.stringMatching(/^(?:.*--no-shrink skips this\n)?$/) });
  expect(out).toMatch(/^INVALID [\s\S]+\n\nWhy it happened\n {2}\w[\s\S]+\n\nOperations {2}[\s\S]+\nReplay /);
  expect(out).toMatch(
    /\n\nVerdict {7}INVALID \(\w+\): .+(?:\n .+)*\nExplain\s+npx --no-install harness inspect[\s\\]+\S+\n$/,
  );
  const [why = ''] = /^Why it happened\n[\s\S]+?(?=\n\nOperations)/m.exec(out) ?? [];
  const [store, run] = [`--store ${sandbox.path('store')}`, sandbox.path('store', 'latest')];
  // Without the reproduction, another search would write it again.
  rmSync(`${run}/reproduction.json`);
  expect((await sandbox.run(`inspect --no-shrink ${store}`)).out).toContain(why);
  const { result } = await sandbox.json<{ steps: readonly unknown[] }>(`inspect ${store}`);
  expect(result.steps.length).toBeGreaterThan(0);
  expect(readdirSync(run)).not.toContain('reproduction.json');

  const damaged = `${run}/cause.json`;
  const text = readFileSync(damaged, 'utf8');
  writeFileSync(damaged, text.slice(1));
  const repaired = await sandbox.run(`inspect ${store}`);
  expect(repaired.err).toMatch(/^\S+cause\.json: expected JSON[^\n]+\n$/);
  expect(repaired.out).toContain(why);
  expect(readFileSync(damaged, 'utf8')).toBe(text);
});

test('tells the cause once for several runs that fail in the same way', async () => {
  // With --fail-fast the first failure would end the series.
  const typed = FAILING.replace('--seed 1', '--seed 1 --test-count 3').replace(' --fail-fast', '');
  const { out } = await sandbox.run(`${typed} --verbose`, { isExplained: true });
  const { result } = await sandbox.json<Series>(typed, { isExplained: true });
  const explained = result.failures.filter(({ steps }) => steps !== undefined);
  expect(result.failures.length).toBeGreaterThan(explained.length);
  expect(explained.length).toBeGreaterThan(0);
  expect(out.match(/^Why it happened$/gm)).toHaveLength(explained.length);
});

test('writes the steps into the summary of a job', async () => {
  const summary = sandbox.write('summary.md', '');
  const env = { GITHUB_STEP_SUMMARY: summary };
  const steps = /\*\*Why it happened:\*\* .+\n\n1\. .+\(\d+\.\d{3} s\)\n/g;
  await sandbox.run(FAILING, { isExplained: true, env });
  expect(readFileSync(summary, 'utf8').match(steps)).toHaveLength(1);
});

test('does not search with --no-shrink', async () => {
  const { out } = await sandbox.run(`${FAILING} --no-shrink`, { isExplained: true });
  expect(out).not.toContain('Why it happened');
  expect(readdirSync(sandbox.path('store', 'latest'))).not.toContain('cause.json');
});

test('tells the recorded steps of real processes, which cannot be repeated', async () => {
  await sandbox.run(FAILING);
  const plan = sandbox.path('store', 'latest', 'plan.json');
  writeFileSync(plan, readFileSync(plan, 'utf8').replace('"env": "sim"', '"env": "local"'));
  const { out } = await sandbox.run(`inspect --store ${sandbox.path('store')}`);
  expect(out).toMatch(/\nWhy it happened\n[\s\S]+These steps are from the recorded run\.[\s\S]+Client \d sends /);
});
