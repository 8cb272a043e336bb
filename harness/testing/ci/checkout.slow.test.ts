/**
 * The command of a checkout runs its present sources. Most tests use a tiny product with the real launcher and compiler,
 * because a build of the whole one takes seconds.
 */
import { mkdirSync, readFileSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { execa } from 'execa';
import { beforeEach, describe, expect, test } from 'vitest';
import { root } from '../built.ts';
import { Sandbox } from '../cli.ts';
import { copyBuild } from '../copy-build.ts';

const sandbox = new Sandbox();
const FOLDERS = ['harness', 'targets', 'checkers', 'nemesis', 'histories', 'bench'];

const run = (program: string, ...words: string[]) =>
  execa(program, words, { cwd: sandbox.path(), reject: false, env: { HARNESS_IS_BUILT: '', npm_command: 'exec' } });
const harness = (...words: string[]) => run(process.execPath, 'bin/harness.js', ...words);
const git = (...words: string[]) => run('git', '-c', 'user.name=a', '-c', 'user.email=a@example.org', ...words);
const read = (name: string) => readFileSync(sandbox.path(name), 'utf8');

/** With an old time of modification, as a restored backup has. */
function write(name: string, text: string): void {
  writeFileSync(sandbox.path(name), text);
  utimesSync(sandbox.path(name), 1, 1);
}

function copy(...paths: string[]): void {
  for (const path of ['bin', 'scripts', 'package.json', ...paths]) copyBuild(root + path, sandbox.path(path));
  symlinkSync(`${root}node_modules`, sandbox.path('node_modules'));
}

describe('a tiny product', () => {
  const say = (word: string, name = 'a') => write(`targets/${name}.ts`, `export default '${word}' as string;`);
  const said = async () => (await harness()).stdout;

  beforeEach(() => {
    copy();
    for (const folder of [...FOLDERS, ...FOLDERS.map((name) => `dist/${name}`), 'dist/bundles'])
      mkdirSync(sandbox.path(folder), { recursive: true });
    write('scripts/build-wasm.mjs', 'export function buildWasm() {}');
    write('scripts/build-page.mjs', 'export function buildReportPage() {} export function buildServePage() {}');
    write(
      'scripts/build-bundles.mjs',
      `import { appendFileSync } from 'node:fs';
      export function buildBundles(root, changed) {
        console.log('building');
        if (changed.size > 0) appendFileSync('dist/builds', '+');
      }`,
    );
    write(
      'dist/bundles/harness.js',
      `import { readdirSync } from 'node:fs';
      export async function start() {
        const names = readdirSync('dist/targets').filter((name) => name.endsWith('.js'));
        const words = await Promise.all(names.map(async (name) => (await import('../targets/' + name)).default));
        console.log(words.join());
        process.exitCode = Number(words.includes('bug'));
      }`,
    );
    say('first');
  });

  test.each([
    ['an edited', () => say('other'), 'other'],
    ['an added', () => say('more', 'b'), 'first,more'],
    ['a deleted', () => rmSync(sandbox.path('targets/a.ts')), ''],
  ])('runs with %s source', async (_, change, expected) => {
    await harness();
    // From then on, the command looks only at times.
    await expect.poll(() => harness().then(() => read('dist/.seen')), { interval: 1000 }).toContain('targets/a.ts');
    change();
    expect(await harness()).toMatchObject({ exitCode: 0, stdout: expected });
  });

  test('is built once for commands that start together, after a build was killed', async () => {
    const ended = run(process.execPath, '--version');
    await ended;
    writeFileSync(sandbox.path('dist/.lock'), String(ended.pid));
    await harness();
    say('other');
    expect(await Promise.all([said(), said(), said()])).toEqual(['other', 'other', 'other']);
    expect(read('dist/builds')).toBe('++');
  });

  test.each(['.lock', '.seen.7.tmp', 'targets/a.js.7.tmp'])(
    'is packed while another build removes dist/%s',
    async (name) => {
      // The file disappears after npm has listed its folder, in each attempt.
      write(
        'other-build.cjs',
        `const [fs, path] = [require('node:fs'), require('node:path')];
        const [file, readdir] = [path.resolve('dist/${name}'), fs.readdir];
        fs.readdir = (folder, ...rest) => {
          if (folder !== path.dirname(file)) return readdir(folder, ...rest);
          fs.writeFileSync('listed', 'yes');
          setImmediate(rest.at(-1), null, [...fs.readdirSync(folder), path.basename(file)]);
        };`,
      );
      rmSync(sandbox.path('node_modules'));
      write('package.json', JSON.stringify({ ...JSON.parse(read('package.json')), scripts: {} }));
      const words = ['npm', 'pack', '--dry-run', '--json', '--no-update-notifier'];
      expect(await run('env', 'NODE_OPTIONS=--require=./other-build.cjs', ...words)).toMatchObject({
        exitCode: 0,
        stdout: expect.stringContaining('dist/bundles/harness.js'),
      });
      expect(read('listed')).toBe('yes');
    },
  );

  test('is not built for other times or an edited test, under a suite, or if it is installed', async () => {
    const unbuilt = { stdout: 'first', stderr: '' };
    expect((await harness()).stderr).toBe('building');
    writeFileSync(sandbox.path('targets/a.ts'), read('targets/a.ts'));
    write('targets/a.test.ts', '');
    expect(await harness()).toMatchObject(unbuilt);
    say('other');
    expect(await run('env', 'HARNESS_IS_BUILT=1', process.execPath, 'bin/harness.js')).toMatchObject(unbuilt);
    rmSync(sandbox.path('scripts'), { recursive: true });
    expect(await harness()).toMatchObject(unbuilt);
  });

  test('is refused while it cannot be built, and keeps nothing of that build', async () => {
    await harness();
    say('other');
    say("'", 'b');
    expect(await harness()).toMatchObject({ exitCode: 254, stdout: '', stderr: expect.stringContaining('b.ts') });
    say('first');
    rmSync(sandbox.path('targets/b.ts'));
    expect(await said()).toBe('first');
  });

  test('git bisect skips a commit that cannot be built, and finds the one with the bug', async () => {
    await git('init');
    for (const [at, word] of ['good', 'good', "'", "'", 'good', 'bug', 'bug'].entries()) {
      say(word);
      await git('add', 'targets');
      await git('commit', '--allow-empty', '-m', `change ${at}`);
    }
    await git('bisect', 'start', 'HEAD', 'HEAD~6');
    await git('bisect', 'run', process.execPath, 'bin/harness.js', 'replay', 'bug.json', '--bisect');
    expect((await git('bisect', 'log')).stdout).toMatch(/# skip: .*# first .?bad.? commit: \S+ change 5/s);
  });
});

test('the whole product gets an edit into its bundles, and misses a deleted source', async () => {
  copy(...FOLDERS, 'package-lock.json', 'tsconfig.json', 'dist');
  write('targets/raft/index.ts', read('targets/raft/index.ts').replace('Raft consensus:', 'Edited consensus:'));
  expect(JSON.parse((await harness('list', 'targets', '--json')).stdout).targets[0].summary).toMatch(/^Edited/);
  rmSync(sandbox.path('targets/raft/replication.ts'));
  expect(await harness('replay', 'bug.json', '--bisect')).toMatchObject({ exitCode: 125, stdout: '' });
});
