/**
 * Files whose result differs between 0.2.0 and 0.3.0. With HARNESS_0_2_0 and HARNESS_0_3_0, the folders of built
 * checkouts, the verdicts of the table are also compared with those releases.
 */
import { cpSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { execa } from 'execa';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { build, buildWithDeclarations, root } from '../../built.ts';
import { Sandbox } from '../../cli.ts';
import { inGate, ONLY_IN_FULL_RUN } from '../../rows.ts';
import { reasonWithout } from '../../sim/server/servers.ts';

const sandbox = new Sandbox();
const [VALID, INVALID, UNKNOWN] = [0, 1, 2];
const node = (...words: string[]) => execa(process.execPath, words, { cwd: sandbox.path(), reject: false });
const harness = (line: string, checkout = root) => node(`${checkout}/bin/harness.js`, ...line.split(' '));

beforeAll(build);
beforeEach(() => cpSync(new URL('fixtures', import.meta.url), sandbox.path(), { recursive: true }));

/** `old` and `later` are the exit codes of 0.2.0 and 0.3.0. `notes` are the differences that today's run has to name. */
const FILES = [
  { file: 'chain.mjs', old: INVALID, later: VALID, now: INVALID, notes: ['cookies', 'mixing'] },
  { file: 'redis-rule.mjs', old: VALID, later: UNKNOWN, now: VALID, missing: reasonWithout('redis-server') },
  { file: 'f-logger.json', old: VALID, later: UNKNOWN, now: VALID },
  { file: 'own-post.mjs', old: INVALID, later: VALID, now: VALID, notes: ['cookies', 'invalid-probe'] },
  { file: 'one-node.yaml', old: INVALID, later: VALID, now: VALID, notes: ['nodes'] },
  { file: 'visitor.mjs', old: VALID, later: INVALID, now: INVALID, notes: ['cookies'] },
  { file: 'form.mjs', old: VALID, later: INVALID, now: INVALID, notes: ['encoding'] },
  { file: 'tmpdir.yaml', flags: ' --env local --nodes 2', old: VALID, later: INVALID, now: INVALID, notes: ['tmpdir'] },
  // A corrected verdict: the answer does not say whether the mutation took effect.
  { file: 'graphql.mjs', old: VALID, later: UNKNOWN, now: UNKNOWN },
];

function writtenFor(file: string, release: string): string {
  const text = file.endsWith('.yaml')
    ? `${readFileSync(sandbox.path(file))}writtenFor: ${release}\n`
    : `import target from './${file}'; export default { ...target, writtenFor: '${release}' };`;
  return sandbox.write(`for-${file}`, text);
}

const lineOf = (file: string, flags = '') =>
  file.endsWith('.json') ? `check ${file}` : `test --seed 1 --time-limit 1 --no-shrink --target ${file}${flags}`;

async function resultOf(file: string, flags?: string) {
  const { exitCode, stdout } = await harness(`${lineOf(file, flags)} --json`);
  return [exitCode, JSON.parse(stdout).tested?.changedMeanings];
}

describe.each(FILES)('$file', ({ file, flags, old, later, now, notes, missing }) => {
  test.skipIf(missing)('has its verdict, and names a changed meaning', async () => {
    expect(await resultOf(file, flags)).toEqual([now, notes]);
  });

  for (const [release, code] of [
    ['0.2.0', old],
    ['0.3.0', later],
    ['0.4.0', later],
    ['0.5.0', later],
    ['0.6.0', later],
  ] as const) {
    if (notes !== undefined) {
      test(
        `has the verdict of ${release} with writtenFor, and no note`,
        inGate(/(chain|one-node)\..*0\.[23]\.0/),
        async () => {
          expect(await resultOf(writtenFor(file, release), flags)).toEqual([code, undefined]);
        },
      );
    }
    const checkout = process.env[`HARNESS_${release.replaceAll('.', '_')}`];
    if (checkout !== undefined) {
      test(`has the listed verdict in ${release}`, async () => {
        expect((await harness(lineOf(file, flags), checkout)).exitCode).toBe(code);
      });
    }
  }
});

test.each(['campaign --runs 2 --jobs 1 --nemesis pause', 'test', 'test --test-count 2'])(
  '%s prints the note, also for GitHub',
  async (line) => {
    const env = { GITHUB_STEP_SUMMARY: sandbox.path('summary.md') };
    const { out } = await sandbox.run(
      `${line} --time-limit 1 --target one-node.yaml --store ${sandbox.path('store')}`,
      { env },
    );
    for (const text of [out, readFileSync(env.GITHUB_STEP_SUMMARY, 'utf8')])
      expect(text).toMatch(/started\s+five[^#]+writtenFor:\s+'0\.6\.0'/);
  },
);

test.each([
  ['guest-book.mjs', VALID],
  ['guest-login.mjs', UNKNOWN],
  ['guest-lost.mjs', INVALID],
  ['guest-fetched.mjs', VALID],
  ['guest-bounded.mjs', UNKNOWN],
])('%s, whose rule reads the page after a form, exits with %i', inGate(2), async (file, code) => {
  expect((await resultOf(file))[0]).toBe(code);
});

test.skipIf(reasonWithout('redis-server'))(
  'a rule about the page after a form does not excuse an idle database',
  ONLY_IN_FULL_RUN,
  async () => {
    const { exitCode, stdout } = await harness(lineOf('guest-watched.mjs'));
    expect([exitCode, stdout]).toEqual([UNKNOWN, expect.stringContaining('/entries')]);
  },
);

test('a history in which nothing was observed keeps the fields of 0.3.0, and passes in none', async () => {
  const { code, out } = await sandbox.run(`check ${sandbox.path('only-appends.edn')} --json`);
  const { level, levels, anomalies } = JSON.parse(out);
  expect([code, levels[level], anomalies]).toEqual([UNKNOWN, 'unknown', []]);
  expect(Object.values(levels)).not.toContain(true);
  const chosen = await sandbox.run(`check ${sandbox.path('only-appends.edn')} --checker isolation,linearizable --json`);
  expect(JSON.parse(chosen.out).checkers).toMatchObject({ isolation: { valid: 'unknown' } });
});

test('users do not meet if the probe has seen too little of a rare request', async () => {
  const rare = '{ ...target.requests.like, weight: 0.01 }';
  sandbox.write(
    'rare.mjs',
    `import target from './chain.mjs'; export default { ...target, requests: { ...target.requests, rare: ${rare} } };`,
  );
  expect((await resultOf('rare.mjs'))[1]).toEqual(['cookies', 'references']);
});

test('programs compile that build a context without its later members, and that read these', async () => {
  await buildWithDeclarations();
  mkdirSync(sandbox.path('node_modules'));
  symlinkSync(root, sandbox.path('node_modules/consistency-harness'));
  const flags = '--strict --noUncheckedIndexedAccess --skipLibCheck --noEmit --module nodenext --target es2023'.split(
    ' ',
  );
  expect(await node(`${root}node_modules/typescript/bin/tsc`, ...flags, 'later-context.mts')).toMatchObject({
    exitCode: 0,
    stdout: '',
  });
});
