/** What .ci/run lists for a change, in a small repository with the real scripts. No step runs. */
import { appendFileSync, cpSync, mkdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { execa } from 'execa';
import { beforeEach, describe, expect, test } from 'vitest';
import { root } from '../built.ts';
import { Sandbox } from '../cli.ts';

const sandbox = new Sandbox();
const bash = (script: string, cwd = sandbox.path()) => execa('bash', ['-euc', script], { cwd });
const COMMIT = 'git add -A && git -c user.name=a -c user.email=a@example.org commit -qm edit';
const FUNCTIONS = 'source .ci/change.sh; source .ci/parts.sh';
const ORDINARY = 'targets/raft/core.ts';

/** The line that each check has in the list. */
const LINES = {
  containers: 'tests with containers',
  'clang-tidy': 'clang-tidy on the native layer',
  package: 'package in empty projects',
  versions: 'other versions of Node.js',
  ssh: 'lab.slow.test.ts',
  browser: 'browser.slow.test.ts',
};
const CHECKS = Object.keys(LINES);

function edit(file: string, text = 'more\n'): void {
  mkdirSync(dirname(sandbox.path(file)), { recursive: true });
  appendFileSync(sandbox.path(file), text);
}

async function expectChecks(flags: string, needed: readonly string[]): Promise<void> {
  const { stdout } = await bash(`.ci/run --list ${flags}`);
  expect(Object.entries(LINES).flatMap(([check, line]) => (stdout.includes(line) ? check : []))).toEqual(needed);
  const leftOut = /^left out.*: (.*)/m.exec(stdout)?.[1]?.split(' ') ?? [];
  expect(leftOut).toEqual(CHECKS.filter((check) => !needed.includes(check)));
  expect(stdout).toMatch(/README.*lint and types.*plain\.slow.*shown-history\.slow/s);
}

describe.runIf(process.platform === 'linux')('.ci/run', () => {
  beforeEach(async () => {
    for (const folder of ['.ci', 'scripts'])
      cpSync(root + folder, sandbox.path(folder), { recursive: true, filter: (path) => !path.endsWith('/results') });
    for (const file of [ORDINARY, 'plain.slow.test.ts', 'harness/environments/docker/engine.ts']) edit(file);
    // The scripts search for these imports, and must not find them in this file.
    for (const helper of ['environments/docker', 'environments/lab', 'browser']) {
      for (const file of helper === 'browser' ? [helper, 'harness/cli/shown-history'] : [helper])
        edit(`${file}.slow.test.ts`, `import './testing/${helper}.ts';`);
    }
    await bash(`git init -q && ${COMMIT} && git tag base`);
  });

  test.each([
    [ORDINARY, []],
    ['harness/environments/docker/engine.ts', ['containers']],
    ['harness/environments/real/a new file.ts', ['containers', 'ssh']],
    ['harness/environments/sim/new/layer.c', ['clang-tidy', 'versions']],
    ['docs/install.md', ['package']],
    ['browser.slow.test.ts', ['browser']],
    ['package-lock.json', CHECKS],
  ])('a change of %s needs %j', async (file, needed) => {
    edit(file);
    await expectChecks('--since base', needed);
  });

  test('a file that a commit has moved away has changed', async () => {
    await bash(`git mv harness/environments/docker/engine.ts targets && ${COMMIT}`);
    await expectChecks('--since base', ['containers']);
  });

  test.each(['', '--since HEAD', "--since ''", '--since missing', `--since ${'0'.repeat(40)}`, '--all'])(
    'leaves out nothing with "%s"',
    async (flags) => {
      edit(ORDINARY);
      await bash(COMMIT);
      await expectChecks(flags, CHECKS);
    },
  );

  test.each(['--all --since base', '--since', '--since --list', '--shard 5/4'])('refuses %s', async (flags) => {
    await expect(bash(`.ci/run --list ${flags}`)).rejects.toMatchObject({ exitCode: 254 });
  });

  test('lists no deleted suite, and accepts a part that is left out', async () => {
    rmSync(sandbox.path('plain.slow.test.ts'));
    expect((await bash('.ci/run --list')).stdout).not.toContain('plain');
    expect((await bash('.ci/run --list --since base containers')).stdout).toMatch(/^left out.*containers$/);
  });

  test.each([
    [ORDINARY, [true, false]],
    ['CHANGELOG.md', [false, true]],
    ['docs/pictures/new.png', [false, true]],
  ])('%s changes the hashes of code and of documents: %j', async (file, expected) => {
    const hashes = async () => (await bash(`${FUNCTIONS}; hash_of_code; hash_of_documents`)).stdout.split('\n');
    const before = await hashes();
    edit(file);
    expect((await hashes()).map((hash, at) => hash !== before[at])).toEqual(expected);
  });
});

describe.runIf(process.platform === 'linux')('the inputs', () => {
  test.each(CHECKS)('of %s in .ci/change.sh exist', async (check) => {
    const missing = `inputs_of ${check} | while read -r input; do [[ -n $(sources -- "$input") ]] || echo "$input"; done`;
    expect((await bash(`set -o pipefail; ${FUNCTIONS}; ${missing}`, root)).stdout).toBe('');
  });
});
