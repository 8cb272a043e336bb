/** The runner of CI's steps, with small shell commands in place of the checks. */
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { Sandbox } from '../cli.ts';
import { ROOT, repository } from '../tidy/source.ts';

const sandbox = new Sandbox();
/** The run began in 1970. */
const OUT_OF_TIME = '--minutes 1';

/** The steps a, b and c each fail while a file of their name exists. Only b reads documents. */
async function runSteps(flags = '', more = 'true') {
  const rows = [...'abc'].map(
    (name) =>
      `part\t${name}\t\techo ${name} $HARNESS_SEED >>ran; ${more}; test ! -e ${name}\t\t${name === 'b' ? 'yes' : ''}`,
  );
  return await runRows(rows, flags);
}

async function runRows(rows: readonly string[], flags = '') {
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

test.each(['--shard', '--all --shard'])('shards share no step with %s', async (flags) => {
  expect([(await runSteps(`${flags} 1/2`)).ran, (await runSteps(`${flags} 2/2`)).ran]).toEqual(['ac', 'b']);
});

test.each(['a b c', 'c a b'])('shards divide the files %s alike, which have no known time', async (files) => {
  const rows = [`part\tsuites\t\techo >>ran\t${files}`];
  expect([(await runRows(rows, '--shard 1/2')).ran, (await runRows(rows, '--shard 2/2')).ran]).toEqual(['ac', 'b']);
});

test('a long step or file gets a shard of its own', async () => {
  const { divide } = await import(`${ROOT}.ci/times.mjs`);
  const lint = { name: 'lint', files: [] };
  const times = { steps: { lint: 900 }, files: { c: 500, a: 2, b: 1, gone: 9_000 } };
  expect(divide([lint, { files: ['a', 'b', 'c', 'new'] }], 3, times)).toEqual([
    [lint],
    [{ files: ['c'] }],
    [{ files: ['new', 'a', 'b'] }],
  ]);
});

test('an edit of the documents repeats only the steps that read them', async () => {
  await runSteps('--all --documents first');
  expect(await runSteps('--all --documents second')).toMatchObject({ exitCode: 0, ran: 'b' });
  expect((await runSteps('--all --documents second --code second')).ran).toHaveLength(3);
});

test('prints the slowest files and what was left out, and keeps the times for an update', async () => {
  const files = { 'quick.test.ts': 3, 'new.slow.test.ts': 70 };
  sandbox.write('times', JSON.stringify(files));
  const { stdout } = await runSteps('--left-out ssh', 'cp times "$STEP_REPORT.times"');
  expect(stdout).toMatch(/70 s {2}new.* 3 s {2}quick.*left out.*: ssh\n0 passed, 0 failed, 0 skipped$/s);

  for (const name of ['.ci/times.mjs', '.ci/update-times.mjs']) cpSync(ROOT + name, sandbox.path(name));
  for (const name of [...Object.keys(files), 'ssh.slow.test.ts']) sandbox.write(name, '');
  const old = { steps: {}, files: { 'ssh.slow.test.ts': 5, 'gone.slow.test.ts': 5 } };
  const committed = sandbox.write('.ci/times.json', JSON.stringify(old));
  await execa('node', [sandbox.path('.ci/update-times.mjs')]);
  expect(JSON.parse(readFileSync(committed, 'utf8'))).toEqual({
    steps: expect.objectContaining({ a: expect.any(Number) }),
    files: { 'new.slow.test.ts': 70, 'ssh.slow.test.ts': 5 },
  });
});

test('a file that Vitest has ignored fails its step', async () => {
  sandbox.write('report', JSON.stringify({ testResults: [{ name: '/a', assertionResults: [{ status: 'passed' }] }] }));
  expect(await runRows(['part\tsuites\t\tcp report "$STEP_REPORT"; true\ta b'])).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining('no test of b has run'),
  });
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

test.runIf(process.platform === 'linux')('four shards have each step and each slow suite once', async () => {
  const listed = async (...flags: string[]) => {
    const { stdout } = await execa('bash', [`${ROOT}.ci/run`, '--list', ...flags], { lines: true });
    // Several shards have the name of a step with files.
    return stdout.filter((line, at) => line.startsWith('\t') || !stdout[at + 1]?.startsWith('\t'));
  };
  const whole = await listed();
  const shards = await Promise.all([1, 2, 3, 4].map((shard) => listed('--shard', `${shard}/4`)));
  expect(shards.flat().sort()).toEqual(whole.sort());
  const slow = repository().flatMap(({ path }) => (path.endsWith('.slow.test.ts') ? path : []));
  expect(whole.flatMap((line) => line.match(/\S+\.test\.ts$/) ?? []).sort()).toEqual(slow.sort());
});
