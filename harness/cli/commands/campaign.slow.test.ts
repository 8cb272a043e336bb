/**
 * `harness campaign`, `harness campaign merge` and `harness trends` as a user types them. The parts of a campaign have
 * their own tests.
 */

import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { reportFile } from '../../../histories/index.ts';
import { readStoredCampaigns } from '../../campaign/database.ts';
import type { Finding } from '../../campaign/findings.ts';
import { JOURNAL, readJournal } from '../../campaign/journal.ts';
import { type Totals, totalsOf } from '../../campaign/totals.ts';
import type { Trends } from '../../campaign/trends.ts';
import * as timeLimit from '../../core/time-limit.ts';
import { targetNamed } from '../../definitions/names.ts';
import type { CampaignReport } from '../../report/campaign/summary.ts';
import { build, root } from '../../testing/built.ts';
import { expectRefusal, Sandbox } from '../../testing/cli.ts';

const sandbox = new Sandbox();
const SMALL = '--target raft --nodes 3 --time-limit 3 --rate 30 --seed 5';
/** Returns the first finding, whose run is stored and shrunk. */
function firstOf([finding]: readonly Finding[]): Finding & { readonly run: string; readonly regression: string } {
  const { run, regression } = finding ?? {};
  if (finding === undefined || !run || !regression) throw new Error('no finding was stored and shrunk');
  return { ...finding, run, regression };
}
const campaign = (typed: string) => sandbox.run(`campaign ${typed} --store ${sandbox.path('store')}`);

test('a target without any run is named before the other gaps', async () => {
  const { out } = await campaign('--target raft,locks --runs 1 --seed 5');
  expect(out.match(/^(?:No run|Warning|Not \w+) .*/m)?.[0]).toMatch(/^No run +locks:/);
  expect(out).toContain('UNKNOWN: 1 target had no run');
});

test('a campaign of correct code is valid, fits on a screen, and appears in harness trends', async () => {
  const { code, out, err } = await campaign(`${SMALL} --runs 6 --name quiet`);
  expect(err).toBe('');
  expect(code).toBe(0);
  expect(out).toMatch(/^VALID {2}campaign quiet, seed 5: 6 runs\n/);
  expect(out).toMatch(/Coverage +the runs reached \d+ of the \d+ situations/);
  expect(out.split('\n').length).toBeLessThan(24);
  const { campaigns } = (await sandbox.json<Trends>(`trends --store ${sandbox.path('store')}`)).result;
  const situations = Object.keys(targetNamed('raft').situations).length;
  expect(campaigns).toMatchObject([{ name: 'quiet', runs: 6, failures: 0, situations }]);
  await campaign(`${SMALL} --runs 6 --name again`);
  const drawn = await sandbox.run(`trends --store ${sandbox.path('store')}`);
  expect(drawn.out).toMatch(/Speed of raft, times real time on a core\n[\s\S]*┤|┼/);
  expect(drawn.out).toMatch(/quiet [^\n]+\nagain /);
});

test.each([
  ['kill', false],
  ['kill:primaries', true],
])('a campaign with %s on a target without a leader has left kills untried: %s', async (nemesis, isUntried) => {
  const { out } = await campaign(`--target epaxos --nemesis ${nemesis} --time-limit 4 --runs 3 --seed 1`);
  expect(/^Not tried .*kill/m.test(out)).toBe(isUntried);
});

test('a failure is reported once, can be replayed, and is shrunk to a regression', async () => {
  const typed =
    '--target raft --bug answered-before-replication --nemesis partition,kill --nodes 3 --time-limit 5 --seed 3';
  const { code, result } = await sandbox.json<CampaignReport>(
    `campaign ${typed} --runs 6 --name found --store ${sandbox.path('store')} --most-kept 1 --effort 1`,
  );
  expect(code).toBe(0);
  const { totals, findings } = result;
  expect(totals.outcomes.invalid).toBeGreaterThan(1);
  expect(totals.failures.length).toBeLessThan(totals.outcomes.invalid);
  expect(totals.planted).toMatchObject([{ bug: 'answered-before-replication', runs: 6, firstAfter: 1 }]);
  const kept = firstOf(findings);
  expect(kept.shrunk).toMatch(/^from [\d,]+ operations and \d+ faults? to \d operations?(,| and) \d faults?/);
  expect(kept.cause?.steps.length).toBeGreaterThan(0);
  expect(JSON.parse(readFileSync(kept.regression, 'utf8'))).toMatchObject({
    bug: 'answered-before-replication',
    reproduction: { failure: { checker: kept.failing.checker } },
  });
  expect(existsSync(join(kept.run, reportFile))).toBe(true);
  const line = String(kept.replay).replace('npx --no-install harness ', '').split(' ');
  const replayed = await sandbox.run([...line, '--store', sandbox.path('store'), '--json']);
  expect(replayed.code).toBe(1);
  expect(JSON.parse(replayed.out)).toMatchObject({ operations: kept.failing.best.operations });
});

test('the shards of a campaign do the same runs as the whole campaign', async () => {
  const recordsOf = async (name: string, more = '') => {
    await campaign(`${SMALL} --runs 7 --name ${name} ${more}`);
    const folders = readdirSync(sandbox.path('store', 'campaigns')).filter((folder) => folder.startsWith(name));
    return folders.map((folder) => readJournal(sandbox.path('store', 'campaigns', folder)));
  };
  const [alone] = await recordsOf('alone');
  await recordsOf('both', '--shard 1/2');
  const both = await recordsOf('both', '--shard 2/2');
  expect(both.map(({ records }) => records.length).sort()).toEqual([3, 4]);
  const untimed = (journals: typeof both) =>
    journals
      .flatMap(({ records }) => records)
      .map(({ atMs: _at, wallMs: _wall, cpuMs: _cpu, ...rest }) => rest)
      .sort((a, b) => a.number - b.number);
  expect(untimed(both)).toEqual(untimed(alone === undefined ? [] : [alone]));
});

describe('killed', () => {
  beforeAll(build, 300_000);

  test('with kill -9, it can be resumed with correct totals', async () => {
    const bin = join(root, 'bin', 'harness.js');
    const store = sandbox.path('store');
    const directory = sandbox.path('store', 'campaigns', 'night');
    const typed = ['campaign', ...SMALL.split(' '), '--runs', '40', '--name', 'night', '--store', store, '--jobs', '2'];
    const process_ = execa('node', [bin, ...typed], { reject: false });
    const lines = () => readFileSync(join(directory, JOURNAL), 'utf8').split('\n').length - 2;
    await vi.waitFor(() => expect(lines()).toBeGreaterThan(3), { timeout: 30_000, interval: 5 });
    process_.kill('SIGKILL');
    await process_;
    const before = readJournal(directory).records;
    expect(before.length).toBeLessThan(40);
    const { exitCode, stdout } = await execa(
      'node',
      [bin, 'campaign', '--resume', directory, '--store', store, '--json'],
      {
        reject: false,
      },
    );
    expect(exitCode).toBe(0);
    const { campaign: plan, records } = readJournal(directory);
    expect(records.slice(0, before.length)).toEqual(before);
    expect(records.map(({ number }) => number).sort((a, b) => a - b)).toEqual(Array.from({ length: 40 }, (_, i) => i));
    expect(JSON.parse(stdout).totals).toEqual({
      ...JSON.parse(JSON.stringify(totalsOf(plan, records))),
      failures: [],
      failedReplays: [],
    });
  });
});

test('an interrupted campaign prints how to resume it', async () => {
  const controller = new AbortController();
  controller.abort('SIGINT');
  const [store, junit, regressions] = [sandbox.path('nights'), sandbox.path('cut.xml'), sandbox.path('bugs')];
  const flags = `--store ${store} --junit ${junit} --regressions ${regressions}`;
  const { code, out } = await sandbox.run(`campaign ${SMALL} --runs 9 --name cut ${flags}`, {
    interrupted: controller.signal,
  });
  expect(code).toBe(130);
  expect(out).toMatch(/interrupted: 0 runs/);
  const [, line = ''] = /Resume +(?:npx --no-install harness )(.+)$/m.exec(out.replaceAll(/\\\n\s+/g, '')) ?? [];
  expect(line.split(/\s+/).slice(-4)).toEqual(['--store', store, '--regressions', regressions]);
  expect(readFileSync(junit, 'utf8')).toMatch(/<testcase [^>]*name="interrupted"[^>]*>\s*<error /);
  mkdirSync(sandbox.path('elsewhere'));
  const resume = [join(root, 'bin/harness.js'), 'campaign', '--resume', '../nights/campaigns/cut/.'];
  const went = await execa('node', resume, { cwd: sandbox.path('elsewhere') });
  expect(went.stdout).toContain('campaign cut, seed 5: 9 runs');
  expect(readStoredCampaigns(store)).toMatchObject([{ name: 'cut', runs: 9 }]);
});

test('writes JUnit XML and a job summary for CI', async () => {
  const summary = sandbox.path('summary.md');
  const junit = sandbox.path('campaign.xml');
  const store = sandbox.path('store');
  const { code, out } = await sandbox.run(
    `campaign ${SMALL} --plant-random --runs 4 --junit ${junit} --store ${store}`,
    {
      env: { GITHUB_STEP_SUMMARY: summary },
    },
  );
  // Four runs do not find seventeen bugs.
  expect(code).toBe(1);
  expect(out.replaceAll('\n', ' ')).toMatch(/^INVALID .*?4 runs, which missed a planted bug/);
  expect(readFileSync(junit, 'utf8')).toMatch(/<testcase [^>]*name="raft: votes-twice"/);
  expect(readFileSync(summary, 'utf8')).toMatch(
    /^## INVALID: campaign [\s\S]*\| Planted \| \d of \d+ planted bugs found/,
  );
});

describe('bad input', () => {
  test.each([
    ['', /a campaign needs a limit: add --minutes or --runs/],
    ['--runs 0', /--runs must be a whole number from 1/],
    ['--minutes -3', /--minutes must be a number above 0/],
    ['--runs 5 --shard 5/4', /--shard 5\/4 does not exist: choose one from 1\/4 to 4\/4/],
    ['--runs 5 --shard 0/4', /--shard 0\/4 does not exist/],
    ['--runs 5 --shard half', /--shard must be a part such as 1\/4, got half/],
    ['--runs 5 --target rfat', /unknown target rfat \(did you mean raft\?\)/],
    ['--runs 5 --target raft --bug token-not-checked', /bug token-not-checked is planted in target locks/],
    ['--runs 5 --target , ', /--target has an empty item in its list, got ","/],
    ['--runs 5 --nemesis kil', /unknown nemesis "kil" \(did you mean kill\?\)/],
    ['--runs 5 --nodes three', /nodes must be a number, several/],
    ['--runs 5 --name ../away', /--name may contain only letters/],
    ['missing.yaml --runs 5', /missing\.yaml: no such campaign file/],
    ['--resume nowhere', /is not a campaign: it has no journal\.jsonl/],
    ['--resume nowhere --runs 5', /with its own settings: remove --runs/],
  ])('%s', async (typed, message) => {
    expectRefusal(await campaign(typed), message);
    expect(existsSync(sandbox.path('store', 'campaigns'))).toBe(false);
  });

  test('a file together with flags of an entry', async () => {
    const file = sandbox.write('campaign.yaml', 'runs: 3\nentries:\n  - target: raft\n');
    expectRefusal(await campaign(`${file} --target locks`), /--target cannot be combined with .*campaign\.yaml/);
    writeFileSync(file, 'runs: 3\nentries:\n  - target: raft\n    nemesis: kil\n');
    expectRefusal(await campaign(file), /campaign\.yaml:4: unknown nemesis "kil"/);
  });

  test('a damaged database of campaigns', async () => {
    await campaign(`${SMALL} --runs 1`);
    sandbox.write('store/campaigns.sqlite', 'text '.repeat(200));
    expectRefusal(await sandbox.run(`trends --store ${sandbox.path('store')}`), /cannot read the history of campaigns/);
  });
});

const SHARDED = '--target raft --nodes 3 --time-limit 3 --rate 30 --seed 5 --runs 7 --name night';
const journalOf = (store: string, index: number, of: number) =>
  sandbox.path(store, 'campaigns', `night-${index}of${of}`, JOURNAL);

/** Runs each shard with its own store, like on separate machines. */
async function runShards(of: number, options = SHARDED): Promise<string[]> {
  const stores = Array.from({ length: of }, (_, i) => sandbox.path(`m${i + 1}`));
  for (const [i, store] of stores.entries()) {
    expect((await sandbox.run(`campaign ${options} --shard ${i + 1}/${of} --store ${store}`)).code).toBe(0);
  }
  return stores;
}

/** The totals without times, which depend on the machine. */
const untimed = (totals: Totals): unknown =>
  JSON.parse(JSON.stringify(totals, (key, value) => (/^(?:wall|at|cpu|elapsed)Ms$/.test(key) ? undefined : value)));

test('merged shards give the same result as one campaign, with their failing runs', async () => {
  const options =
    '--target raft --bug answered-before-replication --nemesis partition,kill --nodes 3 --time-limit 5 --seed 3 ' +
    '--runs 9 --name night --most-kept 1 --effort 1';
  const stores = await runShards(3, options);
  const alone = (await sandbox.json<CampaignReport>(`campaign ${options} --store ${sandbox.path('alone')}`)).result;
  const jsonIn = (file: string) => JSON.parse(readFileSync(file, 'utf8'));
  const ofShards = stores.flatMap((store) =>
    (
      jsonIn(`${store}/campaigns/${readdirSync(`${store}/campaigns`)[0]}/summary.json`) as CampaignReport
    ).findings.flatMap(({ replay, shrunk, regression }) =>
      regression ? { replay, shrunk, reproduction: jsonIn(regression).reproduction } : [],
    ),
  );
  // Moves the stores, as a CI service does with artifacts.
  cpSync(sandbox.path('m1'), sandbox.path('artifacts', 'one'), { recursive: true });
  cpSync(sandbox.path('m2'), sandbox.path('artifacts', 'two'), { recursive: true });
  cpSync(sandbox.path('m3'), sandbox.path('artifacts', 'three'), { recursive: true });
  for (const store of stores) rmSync(store, { recursive: true });
  const merged = sandbox.path('merged');
  const { code, result } = await sandbox.json<CampaignReport>(
    `campaign merge ${sandbox.path('artifacts')} --store ${merged}`,
  );
  expect(code).toBe(0);
  expect(result).toMatchObject({ valid: true, campaign: { name: 'night', seed: 3, shard: { index: 1, of: 1 } } });
  // Each shard has shrunk a run of its own, so the merge can show a smaller one than the single campaign.
  const counted = ({ totals }: CampaignReport) => [
    untimed({ ...totals, failures: [] }),
    totals.failures.map(({ checker, bug, times }) => [checker, bug, times]),
  ];
  expect(counted(result)).toEqual(counted(alone));
  const { run, replay, shrunk, regression } = firstOf(result.findings);
  expect(run.startsWith(merged)).toBe(true);
  expect(ofShards).toContainEqual({ replay, shrunk, reproduction: jsonIn(regression).reproduction });
  const { out } = await sandbox.run(`inspect --store ${merged}`);
  expect(out).toMatch(/^INVALID/);
  expect(out).toMatch(/planted\sbug\sanswered-before-replication/);

  // A merged campaign can be merged again.
  rmSync(sandbox.path('artifacts'), { recursive: true });
  const again = await sandbox.json(`campaign merge ${merged} --store ${sandbox.path('again')}`);
  expect(again).toMatchObject({ code: 0, result: { totals: result.totals } });
});

test('reports a missing, unfinished or damaged shard, and the result is unknown', async () => {
  const [one = '', two = ''] = await runShards(2);
  const store = `--store ${sandbox.path('merged')}`;
  const whole = await sandbox.run(`campaign merge ${one} ${two} ${store}`);
  expect(whole).toMatchObject({
    code: 0,
    err: '',
    out: expect.stringMatching(/^VALID {2}campaign night, seed 5: 7 runs/),
  });

  const junit = sandbox.path('campaign.xml');
  const missing = await sandbox.run(`campaign merge ${one} ${store} --junit ${junit}`);
  expect(missing.code).toBe(2);
  expect(missing.out).toMatch(/^UNKNOWN {2}campaign night/);
  expect(missing.out).toMatch(/^Missing +shard 2 of 2 was not given$/m);
  expect(readFileSync(junit, 'utf8')).toMatch(/<testcase [^>]*name="shard 2 of 2 was not given"[^/]*>\s*<error/);

  const journal = journalOf('m2', 2, 2);
  const text = readFileSync(journal, 'utf8');
  // Killed while it wrote its last line.
  writeFileSync(journal, text.slice(0, -9));
  rmSync(join(dirname(journal), 'summary.json'));
  const unfinished = await sandbox.run(`campaign merge ${one} ${two} ${store}`);
  expect(unfinished.code).toBe(2);
  expect(unfinished.out).toMatch(/^Missing +shard 2 of 2 is not finished: it did 2 of 3 runs$/m);

  writeFileSync(journal, text.replace('"lane"', '"line"'));
  const damaged = await sandbox.json<CampaignReport>(`campaign merge ${one} ${two} ${store}`);
  expect(damaged).toMatchObject({ code: 2, result: { valid: 'unknown' } });
  expect(damaged.result.totals.missing).toEqual([
    'shard 2 of 2 was not given',
    expect.stringMatching(/night-2of2\/journal\.jsonl:2: expected a run/),
  ]);
  expectRefusal(await sandbox.run(`campaign merge ${two} ${store}`), /journal\.jsonl:2: expected a run/);
});

test('counts a duplicated shard only once, with a warning', async () => {
  const [one = '', two = ''] = await runShards(2);
  cpSync(one, sandbox.path('copy'), { recursive: true });
  const { code, out, err } = await sandbox.run(
    `campaign merge ${one} ${two} ${sandbox.path('copy')} --store ${sandbox.path('merged')}`,
  );
  expect(code).toBe(0);
  expect(out).toContain('seed 5: 7 runs');
  expect(err).toMatch(
    /^shard 1 of 2 was found more than once, in \S+copy\S+ and in \S+m1\S+; each of its runs counts once\n$/,
  );
});

describe('bad input', () => {
  test('a folder without a campaign', async () => {
    const store = `--store ${sandbox.path('merged')}`;
    expectRefusal(await sandbox.run(`campaign merge ${store}`), /name the folders of the shards/);
    expectRefusal(await sandbox.run(`campaign merge nowhere ${store}`), /nowhere: there is no such directory/);
    expectRefusal(await sandbox.run(`campaign merge . ${store}`), /is not a campaign and contains none/);
    expectRefusal(await sandbox.run(`campaign merge . --minutes 5 ${store}`), /unknown flag --minutes/);
    expect(existsSync(sandbox.path('merged'))).toBe(false);
  });

  test('campaigns of another version or seed', async () => {
    const [one = '', two = ''] = await runShards(2);
    const store = `--store ${sandbox.path('merged')}`;
    const journal = journalOf('m2', 2, 2);
    const text = readFileSync(journal, 'utf8');
    writeFileSync(journal, text.replace('"version":1', '"version":9'));
    expectRefusal(await sandbox.run(`campaign merge ${one} ${two} ${store}`), /journal\.jsonl has version 9/);
    writeFileSync(journal, text.replace('"seed":5', '"seed":6'));
    expectRefusal(await sandbox.run(`campaign merge ${one} ${two} ${store}`), /their seed differs \(5 and 6\)/);
    expect(existsSync(sandbox.path('merged'))).toBe(false);
  });

  test('a shard without a seed', async () => {
    expectRefusal(await sandbox.run('campaign --runs 5 --shard 1/4'), /--shard 1\/4 needs --seed: the same number/);
  });
});

test('a campaign shrinks a failure to the same reproduction as its replay line', async () => {
  // A busy machine would reach the time limit of `harness test`.
  const unlimited = vi
    .spyOn(timeLimit, 'withTimeLimit')
    .mockImplementation((_, signal) => signal ?? new AbortController().signal);
  onTestFinished(() => unlimited.mockRestore());
  const typed = '--seed 1 --runs 6 --nemesis none --key-count 1 --rate 100 --time-limit 3 --most-kept 1';
  const { result } = await sandbox.json<CampaignReport>(
    `campaign --target ${join(root, 'examples/booking/target.yaml')} ${typed} --store ${sandbox.path('store')}`,
  );
  const kept = firstOf(result.findings);
  const again = await sandbox.json<{ readonly run: string }>(
    String(kept.replay).replace('npx --no-install harness ', ''),
    {
      isExplained: true,
    },
  );
  const reproductionIn = (run: string) => JSON.parse(readFileSync(join(run, 'reproduction.json'), 'utf8')).reproduction;
  expect(reproductionIn(kept.run).operations).toHaveLength(4);
  expect(reproductionIn(kept.run)).toEqual(reproductionIn(again.result.run));
});
