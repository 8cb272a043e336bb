/** Opens the runs, reproductions and campaigns that releases have stored, with every command that reads them. */

import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { listRuns, type OpenedRun, openRun } from '../../../histories/index.ts';
import { PACKAGE_VERSION, SIMULATION_VERSION } from '../../core/versions.ts';
import { targetNamed } from '../../definitions/names.ts';
import { storedCause } from '../../explain/cause/stored-cause.ts';
import { formats } from '../../report/formats/index.ts';
import { build } from '../built.ts';
import { Sandbox } from '../cli.ts';
import { fromPage, serverOf } from '../serve/serve.ts';
import { reasonWithout } from '../sim/server/servers.ts';
import { copyProject, fixtureOf, printedBy, releasesWith } from './releases.ts';

const sandbox = new Sandbox();
const jsonIn = (file: string) => JSON.parse(readFileSync(file, 'utf8'));

async function harness(line: string) {
  const { code, out, err } = await sandbox.run(`${line} --store ${sandbox.path('store')} --json`);
  expect(code, err).toBeLessThan(2);
  return { code, err, ...JSON.parse(out) };
}

async function served(path: string) {
  const answer = await serverOf(sandbox.path('store')).app.request(path, { headers: fromPage });
  expect(answer.status).toBe(200);
  return answer;
}

beforeAll(build);

const withSituations = releasesWith('situations.json');

test.each(withSituations)('situations that %s lacks come last, because journals store their positions', (release) => {
  const released: Record<string, string[]> = jsonIn(fixtureOf(release, 'situations.json'));
  for (const [target, names] of Object.entries(released)) {
    expect(Object.keys(targetNamed(target).situations).slice(0, names.length)).toEqual(names);
  }
});

test.each(releasesWith('accepted'))('the acceptance of %s still covers its bug', async (release) => {
  cpSync(fixtureOf(release, 'accepted'), sandbox.path(), { recursive: true, verbatimSymlinks: true });
  const flags = '--runs 2 --jobs 1 --nemesis none --time-limit 1 --rate 20 --concurrency 1 --key-count 1 --seed 1';
  const folders = `--regressions ${sandbox.path('regressions')} --store ${sandbox.path('store')}`;
  const { code, out } = await sandbox.run(`campaign --target ./target.mjs ${flags} ${folders} --json`);
  // Each run has the bug, so none shows that anything else holds.
  const covered = { bugs: [{ accepted: expect.any(String) }], totals: { outcomes: { invalid: 2 } } };
  expect([code, JSON.parse(out)]).toMatchObject([2, covered]);
  expect((await harness('trends')).campaigns).toHaveLength(2);
});

// These commands are slow, and read a run as `replay` does below for each release.
test('shrink and debug repeat a run of the first release', async () => {
  copyProject('85fa564', sandbox.path());
  const debugged = await printedBy('debug store/latest/reproduction.json --node n1 --port PORT', sandbox.path());
  expect(debugged).toMatchObject({ node: 'n1' });
  const { operations } = jsonIn(sandbox.path('store/latest/results.json'));
  expect((await harness('shrink latest')).after.operations).toBeLessThan(operations);
});

describe.each(releasesWith('project'))('stored by %s', (release) => {
  const runs = listRuns(fixtureOf(release, 'project/store')).map(({ path }) => openRun(path));
  // Between two releases, the package has the version of the latest one.
  const { madeWith } = jsonIn(`${runs[0]?.path}/plan.json`);
  const isOlder = madeWith?.package !== PACKAGE_VERSION;
  const hasOtherRuns = madeWith !== undefined && madeWith.simulation !== SIMULATION_VERSION;
  // Another version aims other faults, and tears other writes. The reproduction of such a run keeps its failure.
  const mayFailOnlyByScript = ({ plan }: OpenedRun) =>
    hasOtherRuns && /adversary|torn-write/.test(String(plan.nemesis));
  beforeEach(() => copyProject(release, sandbox.path()));

  describe.each(runs)('$test', (stored) => {
    const run = `${stored.test}/${stored.name}`;
    const { valid, operations, checkers, counts } = jsonIn(`${stored.path}/results.json`);
    const isSimulated = stored.plan.env === 'sim';
    const hasBinary = stored.plan.runsBinaries === true;

    test('check and inspect give the stored verdict', async () => {
      const checked = await harness(`check ${run}`);
      expect(checked).toMatchObject({ valid, operations });
      for (const name of Object.keys(checkers)) expect(checked.checkers[name].valid, name).toBe(checkers[name].valid);
      const story = await harness(`inspect ${run}`);
      expect(story.verdict).toBe(valid);
      if (existsSync(`${stored.path}/cause.json`))
        expect(storedCause(stored)).toEqual(jsonIn(`${stored.path}/cause.json`));
    });

    test('inspect lists a node, and says what it does not know', async () => {
      const node = stored.states()?.[0]?.node;
      const { activity } = await harness(`inspect ${run} --node ${node}`);
      expect(activity.steps).toContainEqual(expect.objectContaining({ node }));
      // Until the next release, this version can repeat the runs of the latest one.
      const note = hasBinary ? 'Not listed' : isSimulated ? 'Since the run' : 'Not recorded';
      if (isOlder) expect(activity.notes.join()).toContain(note);
    });

    test('export, report and serve show it', async () => {
      // Only runs in lockstep have events. A PNG is slow to draw, and is made from the SVG.
      const leftOut = ['events', 'png'];
      for (const format of Object.keys(formats).filter((name) => !leftOut.includes(name))) {
        const { file } = await harness(`export ${run} --format ${format} --out ${sandbox.path(`out.${format}`)}`);
        expect(readFileSync(file).length, format).toBeGreaterThan(100);
      }
      const events = stored
        .historyText()
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line));
      expect(stored.history()).toMatchObject({ history: events, warnings: [] });
      expect(stored.messages()?.bodies !== undefined).toBe(existsSync(`${stored.path}/bodies.jsonl.gz`));
      const page = readFileSync((await harness(`report ${run}`)).report, 'utf8');
      expect(await (await served(`/runs/${run}/report.html`)).text()).toBe(page);
      expect(await (await served(`/api/runs/${run}`)).json()).toMatchObject({ row: { operations } });
    });

    if (hasBinary) {
      test('its stalls are named, and its reproduction fails with a new build', async () => {
        expect(JSON.stringify(await harness(`inspect ${run}`))).toContain('server.c');
        execFileSync('cc', ['-g', '-O1', '-pthread', '-o', 'server', 'server.c'], { cwd: sandbox.path() });
        const again = await harness(`replay ${sandbox.path('store', run, 'reproduction.json')} --no-shrink`);
        expect(again).toMatchObject({ code: 1, reproduction: { failed: true } });
      });
    }

    if (!isSimulated || hasBinary) return;
    const obstacle = stored.plan.episodes === undefined ? undefined : reasonWithout('redis-server');

    test.skipIf(obstacle)('replay says what has changed, and diff compares both runs', async () => {
      expect(stored.messages()?.count).toBeGreaterThanOrEqual(counts.messagesSent);
      const again = await harness(`replay ${run} --no-shrink`);
      const mayMiss = !valid && mayFailOnlyByScript(stored);
      expect(mayMiss ? [true, false] : [valid]).toContain(again.valid);
      expect(again).toMatchObject({ plan: { seed: stored.plan.seed, settings: stored.plan.settings } });
      expect(String(again.changed).includes('the harness was ')).toBe(isOlder);
      expect(String(again.changed).includes('the simulation was ')).toBe(hasOtherRuns);
      const { plan } = await harness(`diff ${run} ${again.run}`);
      expect(plan.some(({ what }: { what: string }) => what === 'madeWith.package')).toBe(isOlder);
    });

    if (valid) return;

    test.skipIf(obstacle)('its reproduction still fails in the same way', async () => {
      const again = await harness(`replay ${sandbox.path('store', run, 'reproduction.json')} --no-shrink`);
      expect(again).toMatchObject({ code: 1, reproduction: { failed: true, misfits: [] } });
    });
  });

  test('clean finds all runs', async () => {
    expect(runs).toHaveLength(4);
    expect((await harness('clean --runs --max-size 1KB --dry-run')).removed).toHaveLength(runs.length);
  });

  describe('the campaign', () => {
    const folder = () => sandbox.path('store/campaigns/night');
    const { totals } = jsonIn(fixtureOf(release, 'project/store/campaigns/night/summary.json'));
    const { faults, operations, outcomes } = totals;

    test('is in the trends', async () => {
      const campaigns = [{ name: 'night', runs: 4, faults }];
      expect(await harness('trends')).toMatchObject({ campaigns });
      expect(await (await served('/api/trends')).json()).toMatchObject({ campaigns });
    });

    test('has the same totals when it is merged', async () => {
      const merged = await harness(`campaign merge ${folder()}`);
      expect(merged.totals).toMatchObject({ faults, operations, outcomes });
      expect(merged.totals.coverage.reached).toBe(totals.coverage.reached);
    });

    test('continues after an interruption', async () => {
      const journal = `${folder()}/journal.jsonl`;
      const begun = readFileSync(journal, 'utf8').replace(/.*\n$/, '');
      writeFileSync(journal, begun);
      const resumed = await harness(`campaign --resume ${folder()} --jobs 1`);
      expect(resumed).toMatchObject({ totals: { runs: 4 } });
      expect(resumed.err.includes('may not repeat: the harness was')).toBe(isOlder);
      expect(readFileSync(journal, 'utf8').slice(0, begun.length)).toBe(begun);
    });
  });
});
