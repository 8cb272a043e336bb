/** An unchanged program in the simulation gets the trials and nemeses of real processes, and its row of the table of saboteurs. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { TestResult } from '../../runner/result.ts';
import { Sandbox } from '../cli.ts';
import { saboteurs } from '../workloads/saboteurs.ts';
import { reasonWithoutPython } from './machine.ts';

const sandbox = new Sandbox();
const TARGET = join(import.meta.dirname, 'target.ts');

async function run(flags: string, ...more: readonly string[]) {
  const words = `--env sim --seed 1 --rate 30 --recovery 6 --op-timeout 1 --json ${flags}`.split(' ');
  const { out, err } = await sandbox.run(['test', '--target', TARGET, ...words, ...more]);
  expect(err).toBe('');
  const result: TestResult = JSON.parse(out);
  const read = (file: string): string => readFileSync(join(result.run ?? '', file), 'utf8');
  const problems = Object.entries(result.checkers).filter(([, { valid }]) => valid !== true);
  const startsOf = (node: string) => read(`nodes/${node}.log`).match(/(?<=starts as a ).*/g);
  return { result, problems: Object.fromEntries(problems), history: read('history.jsonl'), startsOf };
}

describe.skipIf(reasonWithoutPython())('an unchanged program in the simulation', () => {
  test('passes trials with a kill at a write, twice in the same way', async () => {
    const flags = '--nodes 1 --nemesis trials:kill-then-power+rounds=1';
    const { result, problems, history } = await run(flags);
    expect([problems, result.checkers.readiness]).toEqual([{}, { valid: true }]);
    expect((await run(flags)).history).toBe(history);
  });

  test.for([
    ['never-syncs', 'power-failure', 'linearizable', /read/],
    ['stays-away', 'kill-all', 'readiness', /^Node n2 runs, but is not ready.*found a gap between logs/],
  ] as const)('that %s fails the trial %s', async ([flaw, trial, checker, text]) => {
    const { result, problems } = await run(`--nodes 2 --flaw ${flaw} --nemesis trials:${trial}+rounds=1`);
    expect(problems[checker]).toMatchObject({ valid: false, because: expect.stringMatching(text) });
    expect(result.tested?.trials?.failedIn).toBe(trial);
  });

  test('may end when it is removed, and joins again without its data', async () => {
    const { problems, startsOf } = await run('--nemesis operator:remove+n3@1 --time-limit 3');
    expect([problems, startsOf('n3')]).toEqual([{}, ['founder without data', 'newcomer without data']]);
  });

  test('that is no founder runs only after it was added, and then restarts as it has joined', async () => {
    const { problems, startsOf } = await run('--founders 2 --nemesis operator:add@1,kill:n3@1 --time-limit 7');
    expect([problems, [...new Set(startsOf('n3'))]]).toEqual([{}, ['newcomer without data', 'newcomer with data']]);
  });

  test('gives a nemesis the output of a command, or its exit code', async () => {
    const { problems, history } = await run('--nodes 1 --nemesis look@0.5 --time-limit 2');
    expect(problems).toEqual({});
    expect(history).toContain('"result":"of n1"');
    expect(history).toContain('exit code 3: no luck');
  });

  test('says so if a command cannot run, because its node is down', async () => {
    const { result } = await run('--nodes 2 --nemesis look:n2@1,kill:n2@0.7 --time-limit 8');
    expect(result.tested?.notReached).toContain('a command on a node that is down is not simulated');
  });

  test('may end when it notices damage, which spares its configuration', async () => {
    const { result, history } = await run('--nodes 1 --nemesis disk:corrupt+all+flipped-bit@1 --time-limit 3');
    expect(history).toMatch(/"n1":"log: bit \d of byte \d+ is flipped".*"ended":\["n1"\]/s);
    expect(result.valid).not.toBe(false);
    const spared = await run('--nodes 1 --nemesis disk:corrupt+all+files=config.txt@1 --time-limit 2');
    expect([spared.result.valid, spared.history]).toEqual(['unknown', expect.stringContaining('matches no file')]);
  });

  test.for(['none', ...Object.keys(saboteurs)])('behind the saboteur: %s', async (name) => {
    const { result } = await run('--nodes 1 --nemesis look@2 --time-limit 8 --key-count 2', '--saboteur', name);
    expect(result.valid === true).toBe(name === 'none');
  });
});
