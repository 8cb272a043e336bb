/** Runs named services in the simulation: their start, their restart rule, and the commands that follow a failure. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { SHOP, shopFile } from '../testing/cli/shop.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const TEST = `test --target ${SHOP} --seed 1 --rate 20 --time-limit 3`;
const store = (): string => `--store ${sandbox.path('store')}`;

test('the migration runs once, a worker with a restart rule is no violation, and the seed repeats the run', async () => {
  const typed = `${TEST} --nemesis kill:all@2,kill:store@1,partition:api-1-to-store@1`;
  const [{ code, result }, again] = [await sandbox.json(typed), await sandbox.json(typed)];
  expect(code).toBe(0);
  expect(result.counts.restarts).toBeGreaterThan(0);
  expect(result.replay).not.toContain('--nodes');
  const stored = (run: string, file: string): string => readFileSync(`${run}/${file}`, 'utf8');
  expect(stored(result.run, 'nodes/migrate.log').match(/ended/g)).toHaveLength(1);
  expect(stored(result.run, 'nodes/worker.log')).toContain('waiting for jobs, port undefined');
  expect(stored(again.result.run, 'history.jsonl')).toBe(stored(result.run, 'history.jsonl'));
  expect((await sandbox.run(`check ${result.run}`)).code).toBe(0);
});

test('without the rule, the end of the worker is a violation', async () => {
  const file = sandbox.write('t.yaml', shopFile().replace(', restart: on-failure', ''));
  const { code, out } = await sandbox.run(`${TEST.replace(SHOP, file)} --nemesis kill:store@1`);
  expect(out).toMatch(/Node worker failed at .* TypeError: fetch failed/);
  expect(code).toBe(1);
});

test.each([
  [
    'migration',
    /^migrate failed \(exit code 3\), so the test cannot begin: column "total" does not exist\n {2}migrate: column "total" does not exist\n/,
  ],
  ['open-pool', /^migrate has not ended within 20 s: close its connections/],
])('the mistake %s ends the command with the name of the service', async (mistake, message) => {
  const { code, err } = await sandbox.run(`${TEST} --mistake ${mistake}`);
  expect(err).toMatch(message);
  expect(code).toBe(254);
});

test('an outage of most of the time gives a warning with the names of services', async () => {
  const { out } = await sandbox.run(
    `${TEST} --time-limit 8 --nemesis pause:store@0.5,partition:api-store@0.5,pause:api+api@0.5`.replace(
      ' --time-limit 3',
      '',
    ),
  );
  expect(out.replaceAll(/\s+/g, ' ')).toMatch(/Warning: nothing succeeded .* such as kill:api or partition:api-1\./);
});

test('a failure shrinks, and its reproduction fails again', async () => {
  expect((await sandbox.run(`${TEST} --mistake cache --nemesis pause:api@2,clock:store@1`)).code).toBe(1);
  const { result } = await sandbox.json<{ readonly file: string }>(`shrink latest --effort 1 ${store()}`);
  const { reproduction } = JSON.parse(readFileSync(result.file, 'utf8'));
  expect(reproduction.nodes).toEqual(['store', 'migrate', 'api-1', 'api-2', 'worker']);
  expect(reproduction.operations.length).toBeLessThanOrEqual(4);
  expect((await sandbox.run(`replay ${result.file}`)).code).toBe(1);
});
