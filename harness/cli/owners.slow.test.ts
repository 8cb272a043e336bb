/** Mistakes of a user's code and machine name their owner, and a campaign ends in spite of them. */
import { chmodSync, cpSync, mkdirSync, readFileSync } from 'node:fs';
import { execa } from 'execa';
import { beforeAll, expect, test } from 'vitest';
import { build, root } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';
import { FAULTY_DESK } from '../testing/faulty-desk.ts';
import { fixtureOf } from '../testing/releases/releases.ts';
import { reasonWithout } from '../testing/sim/server/servers.ts';

const sandbox = new Sandbox();
const SMALL = '--time-limit 1 --rate 20 --seed 1 --nemesis-interval 0.2';

beforeAll(build);

async function harness(line: string, env: Record<string, string> = {}) {
  sandbox.write('desk.mjs', FAULTY_DESK);
  const options = {
    cwd: sandbox.path(),
    env,
    reject: false,
    all: true,
    timeout: 100_000,
    killSignal: 'SIGKILL',
  } as const;
  const { exitCode, all } = await execa(process.execPath, [`${root}bin/harness.js`, ...line.split(' ')], options);
  return [exitCode, all.replaceAll(/\s+/g, ' ')];
}

test.for([
  ['status:throws', 1, 'desk.mjs:3'],
  ['monitor-step:throws', 254, 'desk.mjs:3: your code threw TypeError'],
  ['status:returns-nothing', 1, 'status() returned nothing'],
  ['finalGenerator:throws', 254, 'desk.mjs:3'],
  ['refuse:throws', 254, 'desk.mjs:3'],
  ['refuse:throws-text', 254, 'desk.mjs: your code threw "broken"'],
  ['checkers:returns-nothing', 254, 'return a list of checkers'],
  ['monitor:hangs', 254, 'returned a promise'],
] as const)('a test with %s exits with %i', async ([FLAW, code, text]) => {
  const ended = await harness(`test --target desk.mjs ${SMALL} --nemesis kill --no-shrink`, { FLAW });
  expect(ended).toEqual([code, expect.stringContaining(text)]);
});

test('a workload without finalGenerator is a mistake of its target file', async () => {
  sandbox.write('short.mjs', FAULTY_DESK.replace('export default', 'delete workload.finalGenerator;\n$&'));
  const ended = await harness(`test --target short.mjs ${SMALL}`, { FLAW: 'none:none' });
  expect(ended).toEqual([
    254,
    expect.stringMatching(/short\.mjs:\d+: workloads\.0: the workload audited has no finalGenerator/),
  ]);
});

test.for([
  ['check:loops', '--jobs 1', 'The checker audit of desk.mjs had not answered'],
  ['check:hangs', '--jobs 1', 'The checker audit of desk.mjs had not answered'],
  ['check:hangs', '--jobs 2', 'The checker audit of desk.mjs had not answered'],
  ['check:loops-later', '--jobs 2', 'desk.mjs:5: the checker audit'],
  ['check:spins', '--jobs 1', 'desk.mjs:6: the checker audit'],
  ['start:loops', '--jobs 1', 'desk.mjs:4: your code'],
  ['start:loops', '--jobs 2', 'desk.mjs:4: your code was still in a loop'],
  ['nemesis:hangs', '--jobs 1', 'a function of the target that never returns'],
] as const)('a campaign with %s and %s ends as unknown', async ([FLAW, jobs, text]) => {
  // A worker must have got its first run, and a run with the nemesis must have begun.
  const minutes = jobs === '--jobs 1' && FLAW !== 'nemesis:hangs' ? 0.02 : 0.1;
  // On a busy machine, a worker can take over 10 s to start. Its time to name a loop also grows with the extra time.
  const extra = jobs === '--jobs 2' ? 0.75 : minutes;
  const time = `--minutes ${minutes} --extra-minutes ${extra}`;
  const ended = await harness(`campaign --target desk.mjs ${SMALL} --nemesis knock ${time} ${jobs}`, { FLAW });
  expect(ended).toEqual([2, expect.stringContaining(text)]);
});

test('a campaign whose monitor throws in a worker ends as unknown', async () => {
  const line = `campaign --target desk.mjs ${SMALL} --nemesis knock --runs 4 --jobs 2`;
  const ended = await harness(line, { FLAW: 'monitor-step:throws' });
  expect(ended).toEqual([2, expect.stringContaining('desk.mjs:3: your code threw')]);
});

test.for([
  ['check:loops-later', 'desk.mjs:5: the checker audit is in an endless loop'],
  ['open:loops', 'desk.mjs:4: your code is in an endless loop'],
] as const)('%s names its owner long before the end of a campaign', async ([FLAW, text]) => {
  const ended = await harness(`campaign --target desk.mjs ${SMALL} --nemesis knock --minutes 10 --jobs 1`, { FLAW });
  expect(ended).toEqual([2, expect.stringContaining(text)]);
});

test('a TMPDIR that cannot be used is named', async () => {
  const ended = await harness(`test --env local ${SMALL}`, { TMPDIR: sandbox.write('file', '') });
  expect(ended).toEqual([254, expect.stringContaining('set TMPDIR')]);
});

test.for([
  ['postgres --nodes 1', 'postgres'],
  ['redis --nodes 3', 'redis-server'],
] as const)('%s runs in a TMPDIR with quotes', async ([target, program], { skip }) => {
  skip(reasonWithout(program) !== undefined, `${program} is not installed`);
  const TMPDIR = sandbox.path(`it's "$HOME"`);
  chmodSync(sandbox.path(), 0o755);
  mkdirSync(TMPDIR);
  expect(await harness(`test --target ${target} --env local ${SMALL}`, { TMPDIR })).toEqual([0, expect.any(String)]);
});

test('--bisect finds the bug of a file without a rate that has become rare', async () => {
  cpSync(fixtureOf('8b5718e9', 'accepted'), sandbox.path(), { recursive: true, verbatimSymlinks: true });
  const rare = readFileSync(sandbox.path('target.mjs'), 'utf8')
    .replace('start() {}', 'start() { runs++; values.clear(); }')
    .replace('return f', "if (f === 'write' && runs < 300) values.set(value.key, value.value); return f")
    .replace('value: null', 'value: values.get(value.key) ?? null');
  sandbox.write('target.mjs', `let runs = 0; const values = new Map();\n${rare}`);
  const ended = await harness('replay regressions/forgetful-stale-read-a826d3.json --bisect');
  expect(ended).toEqual([1, expect.stringContaining('bad:')]);
});
