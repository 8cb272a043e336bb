/** `inspect`, `report` and `serve` on a campaign that another machine made, and its page in Chromium. */

import { cpSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import type { CampaignPage } from '../report/campaign/page-data.ts';
import type { RunPage } from '../serve/api.ts';
import { readingKeyOf } from '../serve/guard.ts';
import { serve } from '../serve/server.ts';
import { axeFindings, hasChromium, launchChromium, openReport } from '../testing/browser.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';
import { releasesWith } from '../testing/releases/releases.ts';
import { fromPage, ORIGIN, serverOf } from '../testing/serve/serve.ts';
import { createStarter, thisProgram } from './starting.ts';

const sandbox = new Sandbox();
const FIXTURES = fileURLToPath(new URL('../testing/releases/fixtures', import.meta.url));
const NIGHT = 'store/campaigns/night';
const MARKUP = '</script><img src=x> $& <!--';

const harness = (line: string) => sandbox.run(`${line} --store ${sandbox.path('store')}`);
const read = (file: string): string => readFileSync(sandbox.path(file), 'utf8');
const pageIn = (file: string): CampaignPage => JSON.parse(/id="harness-campaign">([^<]*)/.exec(read(file))?.[1] ?? '');

/** Copies the campaign of a release, and adds these fields to its summary. */
function storeNight(fields: object = {}, release = '9e83dc99'): void {
  for (const path of [NIGHT, 'store/campaigns.sqlite']) {
    cpSync(join(FIXTURES, release, 'project', path), sandbox.path(path), { recursive: true });
  }
  sandbox.write(`${NIGHT}/summary.json`, JSON.stringify({ ...JSON.parse(read(`${NIGHT}/summary.json`)), ...fields }));
}

/** Returns the path of the bug's run in the store. */
async function storeBug(fields: object = {}): Promise<string> {
  const { result } = await sandbox.json('test --seed 1 --time-limit 1');
  const run = `${basename(dirname(result.run))}/${basename(result.run)}`;
  const bug = {
    name: 'lost',
    target: 'raft',
    env: 'sim',
    state: 'new',
    identity: {},
    headline: MARKUP,
    accepted: null,
    notes: [],
    times: 3001,
    tries: 0,
    firstNight: null,
    nightBefore: null,
    file: null,
    shrunk: null,
    bisect: null,
    replay: null,
    run: `/ci/store/${run}`,
    regression: `/ci/${NIGHT}/regressions/lost.json`,
    otherRuns: Array.from({ length: 3000 }, (_, number) => ({ number, replay: MARKUP, wasShrunk: false })),
    ...fields,
  };
  storeNight({ bugs: [bug], valid: false, passed: false });
  mkdirSync(sandbox.path(NIGHT, 'regressions'));
  sandbox.write(`${NIGHT}/regressions/lost.json`, '{}');
  return run;
}

test.each(releasesWith('project'))('a campaign of the release %s opens with its findings', async (release) => {
  const best = { number: 1, operations: 9 };
  const failing = {
    target: 'raft',
    checker: 'linearizable',
    because: 'Stale read.',
    outcome: 'invalid',
    bug: null,
    times: 2,
    best,
  };
  storeNight(
    {
      findings: [
        { failing, replay: 'npx --no-install harness test', run: '/gone/a/b', shrunk: null, regression: null },
      ],
    },
    release,
  );
  expect(await harness('inspect night --verbose')).toMatchObject({
    code: 0,
    out: expect.stringMatching(/campaign night.*Stale read/s),
  });
  expect(await harness(`report ${sandbox.path(NIGHT)}`)).toMatchObject({ code: 0 });
  expect(pageIn(`${NIGHT}/report.html`).groups).toMatchObject([
    { findings: [{ headline: 'Stale read.', report: null }] },
  ]);
});

test.each(['inspect', 'report', 'serve'])('%s refuses a damaged or missing summary', async (command) => {
  storeNight({ bugs: [{}] });
  expectRefusal(await harness(`${command} night`), 'summary.json is damaged');
  sandbox.write(`${NIGHT}/summary.json`, '{"camp');
  expectRefusal(await harness(`${command} night`), 'summary.json: expected JSON');
  rmSync(sandbox.path(NIGHT, 'summary.json'));
  expectRefusal(await harness(`${command} night`), 'still runs or was killed', '--resume');
});

test('the page and the terminal quote the shrunk run of a bug', async () => {
  await storeBug({ headline: 'Stale read of key 7.', cause: { cause: 'n1 forgets key 0.', steps: [] } });
  expect((await harness('inspect night')).out).toContain('lost: n1 forgets key 0.');
  await harness('report night');
  expect(pageIn(`${NIGHT}/report.html`).groups[0]?.findings[0]).toMatchObject({
    headline: 'n1 forgets key 0.',
    facts: expect.arrayContaining([['Original run', 'Stale read of key 7.']]),
  });
});

test('the last line of a campaign has the verdict of its first line', async () => {
  await storeBug();
  const [bug]: readonly object[] = JSON.parse(read(`${NIGHT}/summary.json`)).bugs;
  const [accepted, repaired] = [
    { ...bug, accepted: 'known' },
    { ...bug, state: 'passed' },
  ];
  const interrupted = /^UNKNOWN .*\nVerdict +UNKNOWN; the campaign was interrupted\n$/s;
  for (const [fields, screen] of [
    [{ bugs: [accepted], validWithoutAccepted: true, interrupted: true }, interrupted],
    [{ bugs: [], valid: true, interrupted: true }, interrupted],
    [{ bugs: [accepted], validWithoutAccepted: 'unknown' }, /^UNKNOWN .*\nVerdict +UNKNOWN\n$/s],
    [{ bugs: [bug, repaired] }, /^INVALID .*\nVerdict +INVALID\n$/s],
    [{ bugs: [bug] }, /^INVALID .*\nBugs +1 new\nINVALID {2}lost: new, 3,001 runs\n$/s],
  ] as const) {
    storeNight({ valid: false, passed: false, ...fields });
    expect((await harness('inspect night')).out).toMatch(screen);
  }
});

test('a copy of the page links from its own place, and the server lists the run once', async () => {
  const run = await storeBug();
  const { out } = await harness('report night --out copy.html --json');
  expect(JSON.parse(out)).toEqual({ directory: sandbox.path(NIGHT), report: sandbox.path('copy.html') });
  expect(pageIn('copy.html').groups[0]?.findings[0]?.report).toBe(`store/${run}/report.html`);
  for (const latest of [sandbox.path('store/latest'), sandbox.path('store', dirname(run), 'latest')]) {
    rmSync(latest);
    cpSync(sandbox.path('store', run), latest, { recursive: true });
  }
  const { app } = serverOf(sandbox.path('store'));
  const get = (path: string) => app.request(`${ORIGIN}${path}`, { headers: fromPage });
  expect(((await (await get('/api/runs')).json()) as RunPage).total).toBe(1);
  expect(await (await get('/campaigns/night/regressions/lost.json')).text()).toBe('{}');
  for (const path of ['day/report.html', 'night/regressions/..%2Fsummary.json']) {
    expect((await get(`/campaigns/${path}`)).status).toBe(404);
  }
});

test.skipIf(!hasChromium)('the page leads to the run, in a moved store and through the server', async () => {
  const run = await storeBug();
  await harness('report night');
  const store = sandbox.path('my download');
  cpSync(sandbox.path('store'), store, { recursive: true });
  const browser = await launchChromium();
  onTestFinished(() => browser.close());
  const { page, complaints } = await openReport(
    browser,
    pathToFileURL(join(store, 'campaigns/night/report.html')).href,
    {},
  );
  const text = await page.locator('main').innerText();
  for (const part of [MARKUP, '3,000 other runs (the first 50', `accept '${store}/campaigns`])
    expect(text).toContain(part);
  expect(complaints).toEqual([]);
  expect(await axeFindings(page)).toEqual([]);
  const openRun = async (): Promise<string> => {
    await page.getByRole('link', { name: 'Report of lost' }).click();
    await page.waitForSelector('#checkers');
    return page.url();
  };
  expect(await openRun()).toBe(pathToFileURL(join(store, run, 'report.html')).href);

  const server = await serve({ store, port: 0, starter: (path) => createStarter(path, thisProgram()) });
  onTestFinished(() => server.close());
  await page.goto(`${server.origin}/${server.token}/trends`);
  await page.getByRole('link', { name: 'Report of night', exact: true }).click();
  expect(await openRun()).toBe(`${server.origin}/${readingKeyOf(server.token)}/runs/${run}/report.html`);
});
