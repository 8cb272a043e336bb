/** The runner of CI's steps, with small shell commands in place of the checks. */
import { readFileSync, rmSync } from 'node:fs';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { Sandbox } from '../cli.ts';
import { ROOT, repository } from '../tidy/source.ts';

const sandbox = new Sandbox();
/** The run began in 1970. */
const OUT_OF_TIME = '--minutes 1';

/** The steps a, b and c each fail while a file of their name exists. */
async function runSteps(flags = '', more = 'true') {
  const rows = [...'abc'].map(
    (name) => `part\t${name}\t\techo ${name} $HARNESS_SEED >>ran; ${more}; test ! -e ${name}`,
  );
  sandbox.write('steps', rows.join('\n'));
  sandbox.write('ran', '');
  const words = `steps results --started 0 --code first ${flags}`.trim().split(' ');
  const { exitCode, stdout } = await execa('node', [`${ROOT}.ci/steps.mjs`, ...words], {
    cwd: sandbox.path(),
    reject: false,
  });
  const ran = readFileSync(sandbox.path('ran'), 'utf8');
  return { exitCode, stdout, ran: ran.replaceAll(/[^a-c]/g, ''), seeds: ran.match(/\d+/g) };
}

test('goes on where it stopped with the same seed, and then begins anew with another', async () => {
  const first = await runSteps(OUT_OF_TIME);
  expect(first).toMatchObject({
    exitCode: 2,
    ran: 'a',
    stdout: expect.stringContaining('2 of 3 steps are still to do'),
  });
  expect(await runSteps()).toMatchObject({ exitCode: 0, ran: 'bc', seeds: [first.seeds?.[0], first.seeds?.[0]] });
  const again = await runSteps(OUT_OF_TIME);
  expect(again).toMatchObject({ exitCode: 2, ran: 'a' });
  expect(again.seeds).not.toEqual(first.seeds);
});

test('takes a failure first and with its seed, then new steps, then those that passed with other code', async () => {
  sandbox.write('b', '');
  await runSteps(`${OUT_OF_TIME} --seed 7`);
  expect(await runSteps(`${OUT_OF_TIME} --seed 7`)).toMatchObject({
    exitCode: 1,
    ran: 'b',
    stdout: expect.stringMatching(/--seed 7 part\n.*\n0 passed, 1 failed, 0 skipped$/),
  });
  rmSync(sandbox.path('b'));
  const { exitCode, ran, seeds } = await runSteps('--code second');
  expect([exitCode, ran, seeds?.[0]]).toEqual([0, 'bca', '7']);
});

test('a failure does not keep the other steps from their turn', async () => {
  sandbox.write('a', '');
  for (const ran of ['a', 'ab', 'ac']) expect(await runSteps(OUT_OF_TIME)).toMatchObject({ exitCode: 1, ran });
});

test('repeats the last lines of a failed step before the summary', async () => {
  sandbox.write('a', '');
  const { stdout } = await runSteps('', 'seq 100');
  expect(stdout).toMatch(/ok +c\n\n== last lines of a\n41\n[\d\n]+\n100\n\n== summary/);
});

test('shards share no step', async () => {
  expect([(await runSteps('--shard 1/2')).ran, (await runSteps('--shard 2/2')).ran]).toEqual(['ac', 'b']);
});

test.each([
  ['passed', 0, '3 passed, 0 failed, 0 skipped'],
  ['skipped', 1, 'no test of one.slow.test.ts has run'],
])('a suite whose only test is %s gives the exit code %d', async (status, exitCode, text) => {
  sandbox.write(
    'report',
    JSON.stringify({ testResults: [{ name: 'one.slow.test.ts', assertionResults: [{ status }] }] }),
  );
  expect(await runSteps('', 'cp report "$STEP_REPORT"')).toMatchObject({
    exitCode,
    stdout: expect.stringContaining(text),
  });
});

test.runIf(process.platform === 'linux')('the full run has each slow suite, and no step twice', async () => {
  const { stdout } = await execa('bash', [`${ROOT}.ci/run`, '--all', '--list'], { lines: true });
  const names = stdout.map((line) => line.replace(/^.*? s {2}.{8}/, ''));
  expect(new Set(names).size).toBe(names.length);
  const slow = repository().filter(({ path }) => path.endsWith('.slow.test.ts'));
  expect(slow.map(({ path }) => path).filter((path) => !names.some((name) => name.startsWith(path)))).toEqual([]);
});
