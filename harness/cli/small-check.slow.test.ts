/** bin/harness.js checks a small file with a bundle of its own, and in another context. No output may depend on that. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { execa } from 'execa';
import { beforeAll, expect, test } from 'vitest';
import { build, root } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';
import { copyBuild } from '../testing/copy-build.ts';

const sandbox = new Sandbox();
beforeAll(build);

const folder = join(root, 'histories/fixtures/good');
const files = readdirSync(folder, { withFileTypes: true })
  .filter((entry) => entry.isFile())
  .map(({ name }) => join(folder, name));

const withoutTimes = (text: string): string => text.replaceAll(/"elapsedMs":[\d.e-]+/g, '');

async function expectSame(words: readonly string[]): Promise<void> {
  const options = { cwd: sandbox.path(), reject: false, stripFinalNewline: false };
  const { exitCode, stdout, stderr } = await execa('node', [join(root, 'bin/harness.js'), ...words], options);
  const { code, out, err } = await sandbox.run(words);
  expect([exitCode, withoutTimes(stdout), stderr]).toEqual([code, withoutTimes(out), err]);
}

test.each(files)('%s alone', (file) => expectSame(['check', file, '--json']));

test('all files together', () => expectSame(['check', ...files]));

const READ = '0 :invoke :read nil\n0 :ok :read 1\n';
const WRITE = '0 :invoke :write 1\n0 :ok :write 1\n';

test('an attempt that would take too long does not abort a process with a tracing agent', async () => {
  sandbox.write('agent.cjs', "require('node:async_hooks').createHook({ init() {} }).enable();");
  writeFileSync(sandbox.path('long.gz'), gzipSync(WRITE.repeat(300_000) + READ));
  const words = ['--require', sandbox.path('agent.cjs'), join(root, 'bin/harness.js'), 'check', 'long.gz'];
  expect(await execa('node', words, { cwd: sandbox.path(), reject: false })).toMatchObject({ exitCode: 0, stderr: '' });
});

test('damaged compiled code is replaced', async () => {
  // A copy, because other tests use the compiled code of the build.
  for (const name of ['package.json', 'bin', 'dist/bundles', 'dist/checkers/linearizable/core.wasm'])
    copyBuild(join(root, name), sandbox.path('copy', name), (path) => !path.endsWith('.map'));
  sandbox.write('short.txt', WRITE + READ);
  // Several files are never given up, so each command uses the same cache.
  const check = () =>
    execa('node', ['copy/bin/harness.js', 'check', 'short.txt', 'short.txt'], { cwd: sandbox.path() });
  const { stdout } = await check();
  const compiled = sandbox.path('copy/dist/bundles/compiled');
  const entry = readdirSync(compiled, { withFileTypes: true }).find((one) => one.isFile());
  const cache = join(compiled, entry?.name ?? '');
  const damaged = readFileSync(cache).fill(0, 100_000, 200_000);
  writeFileSync(cache, damaged);
  expect((await check()).stdout).toBe(stdout);
  expect(readFileSync(cache).equals(damaged)).toBe(false);
});
