/** With a heap that is too small, `check` and `test` answer unknown in one sentence, where Node.js would abort. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { execa } from 'execa';
import { beforeAll, expect, test } from 'vitest';
import { build, root } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
beforeAll(build);

const harness = (typed: string, input = '') =>
  execa('node', ['--max-old-space-size=96', join(root, 'bin', 'harness.js'), ...typed.split(' ')], {
    cwd: sandbox.path(),
    reject: false,
    input,
  });

const ADVICE = 'raise the limit of 96 MiB, as with NODE_OPTIONS=--max-old-space-size=192.';

const writes = (count: number): string =>
  Array.from({ length: count }, (_, i) => `0 :invoke :write [${i % 99} ${i}]\n0 :ok :write [${i % 99} ${i}]\n`)
    .join('')
    .concat('0 :invoke :read [99 nil]\n0 :ok :read [99 nil]\n');

test('check decides what fits into the heap', async () => {
  expect(await harness('check -', writes(200_000))).toMatchObject({ exitCode: 0, stderr: '' });
});

test('check is unknown beyond it', async () => {
  sandbox.write('history.txt', writes(700_000));
  const because = `The check ran out of memory: check a shorter history, or ${ADVICE}`;
  expect(await harness('check history.txt')).toMatchObject({ exitCode: 2, stdout: `UNKNOWN  ${because}`, stderr: '' });
  expect(JSON.parse((await harness('check history.txt --json')).stdout)).toEqual({ valid: 'unknown', because });
});

test('the check of one small file, which begins in the main thread, is unknown beyond it, too', async () => {
  writeFileSync(sandbox.path('history.gz'), gzipSync('0 :invoke :write 1\n0 :ok :write 1\n'.repeat(1_000_000)));
  const stdout = `UNKNOWN  The check ran out of memory: check a shorter history, or ${ADVICE}`;
  expect(await harness('check history.gz')).toMatchObject({ exitCode: 2, stdout, stderr: '' });
  expect(await harness('check history.gz --junit out.xml')).toMatchObject({ exitCode: 2, stdout, stderr: '' });
  expect(readFileSync(sandbox.path('out.xml'), 'utf8')).toContain('<error message="The check ran out of memory');
});

test('check goes on with the next file', async () => {
  sandbox.write('long.txt', writes(700_000));
  sandbox.write('short.txt', writes(1));
  const { exitCode, stdout } = await harness('check short.txt long.txt short.txt');
  expect({ exitCode, lines: stdout.split('\n').slice(0, 3) }).toEqual({
    exitCode: 2,
    lines: [
      'VALID    short.txt',
      expect.stringMatching(/^UNKNOWN {2}long.txt: .* out of memory/),
      'VALID    short.txt',
    ],
  });
});

test('a run ends in time, and its history can be checked', async () => {
  const { exitCode, stdout, stderr } = await harness('test --seed 1 --time-limit 3000 --json');
  expect({ exitCode, stderr }).toEqual({ exitCode: 2, stderr: '' });
  const { valid, checkers } = JSON.parse(stdout);
  expect(valid).toBe('unknown');
  expect(checkers.memory.because).toContain(`because memory ran out: lower --time-limit or --rate, or ${ADVICE}`);
  expect(checkers.linearizable.valid).toBe(true);
  expect((await sandbox.run('check latest')).code).toBe(2);
});

test.each(['--max-semi-space-size=8', '--max-semi-space-size=100'])(
  'the advice has the given limit with %s',
  async (flag) => {
    const watch = pathToFileURL(join(root, 'dist/harness/runner/ending/memory-watch.js'));
    const program = 'import(process.argv[1]).then((watch) => console.log(watch.moreMemoryAdvice()))';
    const { stdout } = await execa('node', ['--max-old-space-size=96', flag, '-e', program, watch.href]);
    expect(`${stdout}.`).toBe(ADVICE);
  },
);

test('diff compares runs whose events would not fit into the heap as sentences', async () => {
  await sandbox.run(`test --nemesis partition --time-limit 60 --seed 1 --store ${sandbox.path('store')}`);
  const stdout = expect.stringContaining('Both runs have the same events.');
  expect(await harness('diff latest latest')).toMatchObject({ exitCode: 0, stdout });
});
