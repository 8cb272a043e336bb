/** Nights that share a history. The checker of the target fails the runs that each test chooses, so no seed needs luck. */
import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { expect, test } from 'vitest';
import { type KnownCause, stateText } from '../../campaign/cause-history.ts';
import type { Finding } from '../../campaign/findings.ts';
import type { Totals } from '../../campaign/totals.ts';
import type { Trends } from '../../campaign/trends.ts';
import { expectRefusal, Sandbox } from '../../testing/cli.ts';

const sandbox = new Sandbox();

const TARGET = `
    import { readFileSync } from 'node:fs';
    import { defineTarget, generators as g } from 'consistency-harness';
    const pings = g.repeat({ f: 'ping', value: null });
    function verdict(plan) {
      const { condition, kind } = JSON.parse(readFileSync(new URL('failing.json', import.meta.url), 'utf8'));
      const finding = { kind, headline: 'It is a ' + kind + '.', details: [], operations: [], nodes: [], facts: {} };
      const fails = new Function('plan', 'return ' + condition)(plan);
      if (fails === 'perhaps') return { valid: 'unknown', because: 'It is too hard.' };
      return fails ? { valid: false, because: finding.headline, finding } : { valid: true };
    }
    export default defineTarget({
      name: 'chosen',
      nodes: [1, 1],
      settings: { mode: ['safe', 'weak'] },
      workloads: [{
        name: 'pings',
        summary: 'Pings.',
        generator: () => pings,
        finalGenerator: () => g.clients(g.eachThread(g.untilOk(pings))),
        checkers: (plan) => [{ name: 'chosen', summary: 'Chosen.', check: async () => verdict(plan) }],
      }],
      start() {},
      open: ({ runtime }) => ({ invoke: () => new Promise((resolve) => runtime.timers.after(1, () => resolve(null))) }),
    });`;

/** `condition` is JavaScript about the `plan` of a run. */
function failIf(condition: string, kind = 'stale-read'): void {
  sandbox.write('failing.json', JSON.stringify({ condition, kind }));
}

interface Summary {
  readonly valid: unknown;
  readonly totals: Totals;
  readonly findings: readonly Finding[];
  readonly causes: readonly KnownCause[];
  readonly directory: string;
}

async function campaign(words: string, store = 'store') {
  const { code, out, err } = await sandbox.run(`campaign ${words} --store ${sandbox.path(store)} --json`);
  expect(code, err).toBeLessThan(3);
  const summary: Summary = JSON.parse(out);
  return { code, err, ...summary, replays: summary.totals.failedReplays, states: summary.causes.map(stateText) };
}

const SMALL = '--runs 2 --jobs 1 --nemesis none --time-limit 1';
const night = (flags: string, store?: string) =>
  campaign(`--target ${sandbox.path('target.mjs')} ${SMALL} ${flags}`, store);
const read = (...names: string[]): string => readFileSync(sandbox.path(...names), 'utf8');

/** Afterwards only the reproduction fails. */
async function failOnce(flags = '') {
  sandbox.write('target.mjs', TARGET);
  failIf('true');
  const first = await night(`--seed 1 --rate 20 ${flags}`);
  expect(first).toMatchObject({ code: 1, states: ['new'], replays: [] });
  failIf('plan.reproduction');
  return first;
}

test.each(['stale-read', 'lost-update'])(
  'a replay of a stale-read that finds a %s is in every report',
  async (kind) => {
    await failOnce();
    failIf('plan.reproduction', kind);
    const files = `--target ${sandbox.path('target.mjs')} --store ${sandbox.path('store')} --junit ${sandbox.path('junit.xml')}`;
    const env = { GITHUB_STEP_SUMMARY: sandbox.path('job.md') };
    const { code, out } = await sandbox.run(`campaign ${SMALL} --seed 2 --rate 20 --name second ${files}`, { env });
    expect(code).toBe(1);
    expect(out).toMatch(/^INVALID .*2 runs, and 1 replay that failed\n.*chosen-.*npx --no-install harness replay/s);
    expect(read('junit.xml')).toMatch(new RegExp(`<failure[^>]*It is a ${kind}`));
    expect(read('job.md')).toMatch(/## INVALID.*chosen-.*npx --no-install harness replay/s);
    const summary: Summary = JSON.parse(read('store/campaigns/second/summary.json'));
    const failedReplays = [{ shape: kind, earlier: { shape: 'stale-read' } }];
    expect(summary).toMatchObject({ valid: false, totals: { runs: 2, outcomes: { invalid: 0 }, failedReplays } });
    expect((await sandbox.run(`replay ${summary.totals.failedReplays[0]?.run} --no-shrink`)).code).toBe(1);
    const { result } = await sandbox.json<Trends>(`trends --store ${sandbox.path('store')}`);
    expect(result.campaigns[1]).toMatchObject({ failures: 0, failedReplays: 1 });
    expect(result.campaigns[1]?.failing.map(stateText)).toEqual(
      kind === 'stale-read' ? ['still failing'] : ['new', 'not tried'],
    );
  },
);

test('another kind of violation counts if only another seed finds it', async () => {
  const { findings } = await failOnce('--most-kept 0');
  const seed = /--seed (\d+)/.exec(findings[0]?.replay ?? '')?.[1];
  failIf(`plan.seed === ${seed} + 1`, 'lost-update');
  const replays = [{ shape: 'lost-update', run: expect.any(String) }];
  expect(await night('--seed 2 --rate 20')).toMatchObject({ code: 1, replays });
});

test('a failure survives edits of the plan and nights with the same name, until it passes', async () => {
  await failOnce('--name nightly');
  const next = (flags: string) => {
    rmSync(sandbox.path('store/campaigns'), { recursive: true });
    return night(`--name nightly ${flags}`);
  };
  expect(await next('--seed 2 --rate 30')).toMatchObject({ code: 1, states: ['still failing'] });
  failIf('false');
  expect(await next('--seed 4 --rate 40')).toMatchObject({ code: 0, states: ['passed'] });
  expect(await next('--seed 5 --rate 20')).toMatchObject({ code: 0, states: [] });
});

/** The committed file passes after a partial fix, and a night at another rate finds the bug again. */
async function fixInPart({ isAccepted = false } = {}) {
  const { findings } = await failOnce();
  await sandbox.run(`accept ${findings[0]?.regression} --reason later`);
  const file = `regressions/${findings[0]?.name}.json`;
  if (!isAccepted) sandbox.write(file, read(file).replace('"later"', 'null'));
  failIf('plan.rate === 30');
  const second = await night('--seed 2 --rate 30');
  expect(second).toMatchObject({ code: 1, states: ['new', 'passed'], replays: [] });
  return second;
}

test.each([false, true])(
  'a run that the file misses is replayed until it passes (accepted: %s)',
  async (isAccepted) => {
    await fixInPart({ isAccepted });
    for (const seed of [3, 4])
      expect(await night(`--seed ${seed} --rate 20`)).toMatchObject({ code: 1, states: ['still failing'] });
    failIf('false');
    const passed = { state: 'passed' };
    expect(await night('--seed 5 --rate 20')).toMatchObject({ code: 0, bugs: [passed, passed] });
    failIf('plan.rate === 30');
    expect(await night('--seed 6 --rate 20')).toMatchObject({ code: 0, bugs: [passed] });
  },
);

test('a run that the file misses survives nights in which it is undecided, or the file fails', async () => {
  await fixInPart();
  failIf("plan.rate === 30 && 'perhaps'");
  const bugs = [{ state: 'not tried', file: null }, { state: 'passed' }];
  expect(await night('--seed 3 --rate 20')).toMatchObject({ code: 0, bugs });
  failIf('true');
  expect(await night('--seed 4 --rate 20')).toMatchObject({ code: 1 });
  failIf('plan.rate === 30');
  expect(await night('--seed 5 --rate 20')).toMatchObject({ code: 1, states: ['still failing', 'passed'] });
});

test('a run that the file misses can be committed beside it, and then needs no history', async () => {
  const second = await fixInPart();
  expect(second).toMatchObject({ bugs: [{ notes: [expect.stringContaining('its fix is incomplete')] }, {}] });
  cpSync(`${second.findings[0]?.regression}`, sandbox.path('regressions/second.json'));
  const bugs = [{ state: 'still failing', file: 'regressions/second.json' }, { state: 'passed' }];
  for (const store of ['store', 'empty'])
    expect(await night('--seed 3 --rate 20', store)).toMatchObject({ code: 1, bugs });
});

test('a run that an accepted file misses keeps a merged and a resumed campaign red', async () => {
  await fixInPart({ isAccepted: true });
  cpSync(sandbox.path('store/campaigns.sqlite'), sandbox.path('shards/1/campaigns.sqlite'));
  const { directory } = await night('--seed 3 --rate 20', 'shards/1');
  expect(await campaign(`--resume ${directory} --jobs 1`, 'shards/1')).toMatchObject({ code: 1 });
  expect(await campaign('merge shards')).toMatchObject({ code: 1 });
});

function commit({ findings }: Summary): void {
  cpSync(`${findings[0]?.regression}`, sandbox.path(`regressions/${findings[0]?.name}.json`));
}

test('a shard does not close a bug that an earlier shard in the same store has found', async () => {
  commit(await failOnce());
  failIf('plan.rate === 30');
  const { findings } = await night('--seed 2 --rate 30 --shard 1/2', 'probe');
  failIf(`plan.seed === ${/--seed (\d+)/.exec(findings[0]?.replay ?? '')?.[1]}`);
  expect(await night('--seed 2 --rate 30 --shard 1/2')).toMatchObject({ code: 1 });
  expect(await night('--seed 2 --rate 30 --shard 2/2')).toMatchObject({ code: 0 });
  expect(await night('--seed 3 --rate 20')).toMatchObject({ code: 1, states: ['still failing'] });
});

test('a run that the file misses waits for a campaign with its settings', async () => {
  const variants = ['safe', 'weak'].map((mode) => ({ workloads: ['pings'], settings: { mode: [mode] } }));
  sandbox.write('target.mjs', TARGET.replace('nodes: [1, 1],', `$& variants: ${JSON.stringify(variants)},`));
  failIf('true');
  commit(await night('--seed 1 --rate 20 --mode safe'));
  failIf("plan.settings.mode === 'weak' && plan.rate === 30");
  const both = (flags: string) =>
    campaign(`--target ${sandbox.path('target.mjs')} --runs 10 --jobs 1 --nemesis none --time-limit 1 ${flags}`);
  expect(await both('--seed 2 --rate 30')).toMatchObject({ code: 1, states: ['new', 'passed'] });
  const notReplayed = [expect.stringContaining('that this campaign does not test')];
  for (let seed = 10; seed <= 20; seed++)
    expect(await night(`--seed ${seed} --rate 20 --mode safe`)).toMatchObject({ code: 0, notReplayed });
  expect(await both('--seed 4 --rate 20')).toMatchObject({ code: 1, states: ['still failing'] });
});

test('a campaign neither replays nor closes the failures of other settings and targets', async () => {
  await failOnce('--mode weak');
  sandbox.write('other.mjs', TARGET);
  const green = { code: 0, err: '', states: [] };
  expect(await night('--seed 2 --rate 20')).toMatchObject(green);
  expect(await campaign(`--target ${sandbox.path('other.mjs')} ${SMALL} --rate 20 --mode weak`)).toMatchObject(green);
  expect(await night('--seed 3 --rate 30 --mode weak')).toMatchObject({ code: 1 });
});

test('the failed replay of a shard counts without the history, when it is resumed or merged', async () => {
  await failOnce();
  await night('--seed 2 --rate 20 --shard 1/2', 'shards/1');
  cpSync(sandbox.path('store/campaigns.sqlite'), sandbox.path('machine/campaigns.sqlite'));
  const { directory, replays } = await night('--seed 2 --rate 20 --shard 2/2', 'machine');
  expect(await campaign(`--resume ${directory} --jobs 1`, 'machine')).toMatchObject({ code: 1, replays });
  expect(await campaign(`--resume ${directory} --jobs 1`, 'empty')).toMatchObject({ code: 1, replays });
  cpSync(sandbox.path('machine'), sandbox.path('shards/2'), { recursive: true });
  rmSync(sandbox.path('machine'), { recursive: true });
  const merged = await campaign('merge shards', 'result');
  expect(merged).toMatchObject({ code: 1, replays: [{ run: expect.stringContaining(sandbox.path('result')) }] });
  expect(existsSync(`${merged.replays[0]?.run}/report.html`)).toBe(true);
  expect(await campaign('merge result', 'again')).toMatchObject({ code: 1 });
});

test('a merge replays failures, and keeps its verdict if the history cannot be written', async () => {
  await failOnce();
  const database = new DatabaseSync(sandbox.path('store/campaigns.sqlite'));
  database.exec("create trigger refuse before insert on campaign begin select raise(abort, 'disk is full'); end");
  database.close();
  expect(await night('--seed 2 --rate 20', 'shards')).toMatchObject({ code: 0 });
  const merged = await campaign('merge shards');
  expect(merged).toMatchObject({ code: 1, totals: { missing: [expect.stringContaining('the record of this night')] } });
  expect(await campaign(`merge ${merged.directory}`, 'again')).toMatchObject({ code: 1 });
  sandbox.write(`${merged.directory.slice(sandbox.path().length)}/shards/1of1/failed-replays.json`, '[{');
  const { err } = await sandbox.run(`campaign merge ${merged.directory} --store ${sandbox.path('again')}`);
  expect(err).toContain('cannot read the failed replays');
});

test('a night with an undecided run is not the last one without a bug', async () => {
  sandbox.write('target.mjs', TARGET);
  failIf('false');
  await night('--seed 1 --rate 20 --name sunday');
  failIf('"perhaps"');
  expect(await night('--seed 2 --rate 20 --name monday')).toMatchObject({ code: 2 });
  failIf('true');
  expect(await night('--seed 3 --rate 20')).toMatchObject({ bugs: [{ nightBefore: { name: 'sunday' } }] });
});

test('an open failure is replayed if the path of the target is spelled in another way', async () => {
  await failOnce();
  expect(await campaign(`--target target.mjs ${SMALL} --seed 2 --rate 20`)).toMatchObject({
    code: 1,
    replays: [{ checker: 'chosen' }],
  });
});

test('a folder of regressions has a line and a case for each file, and a damaged one is never green', async () => {
  const { findings } = await failOnce();
  expectRefusal(await sandbox.run(`accept ${findings[0]?.regression}`), 'needs a reason');
  await sandbox.run(`accept ${findings[0]?.regression} --reason later`);
  const replay = () =>
    sandbox.run(`replay ${sandbox.path('regressions')} --exact --junit ${sandbox.path('junit.xml')}`);
  expect(await replay()).toMatchObject({ code: 0, out: expect.stringContaining('ACCEPTED  1 file') });
  const file = `regressions/${findings[0]?.name}.json`;
  sandbox.write(file, `\uFEFF${read(file).replaceAll('\n', '\r\n')}`);
  sandbox.write('regressions/cut.json', '{"version": 1,');
  sandbox.write('regressions/foreign.json', '{"name": "other"}');
  const refused = { code: 254, err: expect.stringMatching(/foreign\.json.*left out\n.*cut\.json/) };
  expect(await replay()).toMatchObject(refused);
  expect(read('junit.xml')).toMatch(/tests="2" failures="0" errors="1" skipped="1"/);
  const campaign = (flags = '') =>
    sandbox.run(`campaign --target target.mjs ${SMALL} --store ${sandbox.path('store')}${flags}`);
  expect(await campaign()).toMatchObject({ code: 254, err: expect.stringContaining('cut.json') });
  sandbox.write('regressions/cut.json', '{ // a comment\n}');
  const warning = 'cut.json: not a reproduction, so it is left out';
  expect(await campaign()).toMatchObject({ code: 0, err: expect.stringContaining(warning) });
  expect(await campaign(` --regressions ${sandbox.path('regressions')}`)).toMatchObject({ code: 0 });
});

test('an acceptance covers neither other settings, nor runs that fail while its own passes', async () => {
  const { findings } = await failOnce('--mode weak');
  await sandbox.run(`accept ${findings[0]?.regression} --reason later`);
  failIf('true');
  expect(await night('--seed 2 --rate 20 --mode weak')).toMatchObject({ code: 2, bugs: [{ accepted: 'later' }] });
  expect(await night('--seed 2 --rate 20 --mode safe')).toMatchObject({ code: 1, states: ['new'] });
  failIf('plan.rate === 30');
  const bugs = [{ accepted: null, state: 'new' }, { state: 'passed' }];
  expect(await night('--seed 3 --rate 30 --mode weak')).toMatchObject({ code: 1, bugs });
});

test('an accepted bug that fails in the run of a committed one does not make the night green', async () => {
  const { findings } = await failOnce();
  await sandbox.run(`accept ${findings[0]?.regression} --reason later`);
  const file = `regressions/${findings[0]?.name}.json`;
  sandbox.write(file, read(file).replace('"later"', 'null'));
  failIf('true', 'two-holders');
  const second = await night('--seed 2 --rate 20');
  await sandbox.run(`accept ${second.findings[0]?.regression} --reason later`);
  expect(await night('--seed 3 --rate 20')).toMatchObject({ code: 2 });
});

test('a finished campaign is not valid for the code with which it is resumed', async () => {
  sandbox.write('target.mjs', TARGET);
  failIf('false');
  const at = (commit: string, words: string) =>
    sandbox.run(`campaign ${words} --json`, { env: { HARNESS_COMMIT: commit.repeat(40) } });
  const { code, out } = await at('1', `--target target.mjs ${SMALL} --seed 1`);
  expect([code, (await at('2', `--resume ${JSON.parse(out).directory}`)).code]).toEqual([0, 2]);
});

test('shards of two commits do not merge to a valid night', async () => {
  sandbox.write('target.mjs', TARGET);
  failIf('false');
  for (const shard of ['1', '2']) {
    const line = `campaign --target target.mjs ${SMALL} --seed 1 --shard ${shard}/2 --store ${sandbox.path('shards', shard)}`;
    await sandbox.run(line, { env: { HARNESS_COMMIT: shard.repeat(40) } });
  }
  expect(await campaign('merge shards')).toMatchObject({
    code: 2,
    totals: { missing: [expect.stringContaining('different code')] },
  });
});
