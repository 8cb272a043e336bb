/** Systems of which something was never checked, through the commands and the library. None of them may pass. */

import { readFileSync } from 'node:fs';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { readJournal } from '../campaign/journal.ts';
import { run } from '../library/library.ts';
import { search } from '../library/search.ts';
import type { CampaignReport } from '../report/campaign/summary.ts';
import { root } from '../testing/built.ts';
import { storeTarget } from '../testing/cli/store-target.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const target = (fields: string, name = 'target.mjs') => sandbox.write(name, storeTarget(fields));
const checker = (name: string, result: string) =>
  `workloads: [withChecker('${name}', async (history) => (${result}))],`;
const REFUSES_CAS = "workloads: ['rw-register', 'register'], refuses: 'cas'";
const SMALL = '--time-limit 2 --nemesis-interval 0.5 --rate 40';

async function campaign(words: string) {
  const { code, result } = await sandbox.json<CampaignReport>(
    `campaign ${words} --seed 1 --jobs 1 --store ${sandbox.path('store')}`,
  );
  expect(readJournal(result.directory).records).toHaveLength(result.totals.runs);
  return { code, result, unjudged: result.totals.parts.filter(({ state }) => state === 'not judged') };
}

test('a second entry does not make up for an operation that never succeeds, and all reports name it', async () => {
  const load = 'nemesis: [kill], time-limit: 2, nemesis-interval: 0.5, rate: 40';
  target('', 'good.mjs');
  target(REFUSES_CAS, 'bad.mjs');
  const night = sandbox.write(
    'night.yaml',
    `entries:\n  - { target: ./good.mjs, ${load} }\n  - { target: ./bad.mjs, workload: register, ${load} }\n`,
  );
  const { code, result, unjudged } = await campaign(`${night} --runs 16 --junit ${sandbox.path('night.xml')}`);
  expect([code, unjudged]).toMatchObject([2, [{ entry: 1, kind: 'operation', name: 'cas' }]]);
  const { out } = await sandbox.run(`inspect ${result.directory}`);
  const [xml, page] = [sandbox.path('night.xml'), `${result.directory}/report.html`].map((file) =>
    readFileSync(file, 'utf8'),
  );
  for (const text of [out, xml, page]) expect(text).toMatch(/bad\.mjs, operation cas.*not\s+supported/s);
  expect(xml).toContain('errors="1"');
});

test('a second workload does not either, in a campaign or a search', async () => {
  const file = target(REFUSES_CAS);
  expect(await campaign(`--target ${file} --runs 30`)).toMatchObject({ code: 2, unjudged: [{ name: 'cas' }] });
  const { valid, plan } = await search(file, { runs: 30, jobs: 1, store: sandbox.path('store') });
  expect([valid, plan.workload]).toEqual(['unknown', 'register']);
});

test.each([
  [`--runs 10 ${SMALL}`, 2, 'not judged'],
  ['--runs 30', 2, 'not judged'],
  ['--runs 2', 0, 'not tried'],
])('with %s, partitions without an effect give exit code %i', async (flags, exitCode, state) => {
  const { code, result } = await campaign(`--target ${target('nodes: [3, 3]')} --nemesis partition ${flags}`);
  expect(code).toBe(exitCode);
  expect(result.totals.parts).toContainEqual(expect.objectContaining({ name: 'partition', state }));
});

test.each(['invariants', 'availability', 'audit', 'nodes', 'linearizable', '__proto__'])(
  'a checker named %s hides no violation, loses none of its own, and lets a correct store pass',
  async (name) => {
    const falls =
      "onRequest: (runtime, count) => runtime.invariant?.({ name: 'term', kind: 'never-falls', value: count % 20 })";
    const [passes, fails] = [checker(name, '{ valid: true }'), checker(name, "{ valid: false, because: 'Bad.' }")];
    for (const [at, [fields, broken]] of [[passes + falls, 'invariants'], [fails, name], [passes]].entries()) {
      const { code, result } = await sandbox.json(
        `test --target ${target(String(fields), `${at}.mjs`)} --time-limit 1 --seed 1`,
      );
      const again = await sandbox.run(`check ${result.run}`);
      expect(Object.keys(result.checkers)).toHaveLength(9);
      expect(Object.entries(result.checkers).find(([, { valid }]) => valid !== true)?.[0]).toBe(broken);
      expect([code, again.code]).toEqual(broken ? [1, 1] : [0, 0]);
    }
  },
);

test.each(['false', 'true', 'undefined', "{ valid: 'invalid', because: 'Bad.' }"])(
  'the result %s never passes',
  async (result) => {
    const file = target(checker('audit', result));
    for (const command of ['test', 'test --test-count 3', 'campaign --runs 2']) {
      const { code, out } = await sandbox.run(
        `${command} --target ${file} --time-limit 1 --jobs 1 --store ${sandbox.path('store')}`,
      );
      expect([code, out]).toEqual([2, expect.stringMatching(/The\s+checker\s+audit\s+returned/)]);
    }
    expect((await run(file, { timeLimitSeconds: 1, store: sandbox.path('store') })).valid).toBe('unknown');
  },
);

test('a result that is no verdict also counts in a short run', async () => {
  const file = target(checker('audit', 'history.at(-1).time > 59e9 && { valid: true }'));
  const { code, result } = await sandbox.json(`test --target ${file} --seed 1`);
  expect([code, result.shortRuns?.isLast]).toEqual([2, true]);
});

test('a checker that never answers does not end the process with 0', async () => {
  const words = ['test', '--target', target(checker('audit', 'new Promise(() => {})')), '--time-limit', '1'];
  const ended = await execa(process.execPath, [`${root}/bin/harness.js`, ...words], {
    cwd: sandbox.path(),
    reject: false,
  });
  expect(ended).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('never settles') });
});

test('a reproduction is not repaired by removing its checker', async () => {
  const file = target(checker('audit', "{ valid: !history.some(({ f }) => f === 'write') }"));
  const { result } = await sandbox.json(`test --target ${file} --time-limit 1 --seed 1`, { isExplained: true });
  target(checker('other', '{ valid: true }'), 'after.mjs');
  const text = readFileSync(`${result.run}/reproduction.json`, 'utf8').replaceAll('target.mjs', 'after.mjs');
  const path = sandbox.write('kept.json', text);
  expect([(await sandbox.run(`replay ${path}`)).code, (await sandbox.run(`replay ${path} --bisect`)).code]).toEqual([
    2, 125,
  ]);
});

const [SOMETIMES, UNDER_FAULTS] = ['history.length % 4 === 0', "history.some(({ f }) => f.includes('kill'))"];

test.each([
  [UNDER_FAULTS, "'No memory was left for the solver.'", 2],
  [UNDER_FAULTS, "'Out of memory.'", 2],
  [SOMETIMES, "'No memory was left for the solver.'", 0],
  [SOMETIMES, "'Out of memory.'", 0],
  [SOMETIMES, "'No memory.', nothingToJudge: false", 2],
])('a checker that gives up if %s, because %s, gives exit code %i', async (condition, because, exitCode) => {
  const file = target(checker('solver', `${condition} ? { valid: 'unknown', because: ${because} } : { valid: true }`));
  const { code, result } = await campaign(`--target ${file} --nemesis kill --runs 14 ${SMALL}`);
  expect(code).toBe(exitCode);
  expect((await sandbox.run(`inspect ${result.directory}`)).out).toMatch(/solver.*memory/s);
});
