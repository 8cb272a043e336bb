/**
 * The terminal, the list and the reports tell one story: a test is one thing, an address keeps its place, and numbers
 * agree. One store, made by the commands, and one Chromium. Skipped without it, unless HARNESS_REQUIRE lists `browser`.
 */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import type { Page } from 'playwright-core';
import { describe, expect, test } from 'vitest';
import { openRun } from '../../histories/index.ts';
import { count } from '../core/wording.ts';
import { findTarget } from '../definitions/loading/loaded.ts';
import { storedCause } from '../explain/cause/stored-cause.ts';
import { storyOf } from '../explain/story.ts';
import type { TestResult } from '../runner/result.ts';
import { runText } from '../serve/api.ts';
import { refAt } from '../serve/run-place.ts';
import { serve } from '../serve/server.ts';
import { axeFindings, hasChromium } from '../testing/browser.ts';
import { root } from '../testing/built.ts';
import { fixtureOf, releasesWith } from '../testing/releases/releases.ts';
import { ServedPage } from '../testing/serve/page.ts';
import { TestStore } from '../testing/serve/serve.ts';
import { createStarter } from './starting.ts';

const program = [process.execPath, join(root, 'bin/harness.js')];
const NARROW = { width: 375, height: 667 };

/** Its checker reads the verdict from the plan, so no seed needs luck. Seed 7 has an unknown first run and a failing short run. */
const CHOSEN = `
  import { defineTarget, generators as g } from 'consistency-harness';
  const pings = g.repeat({ f: 'ping', value: null });
  const finding = { kind: 'stale-read', headline: 'It is stale.', details: [], operations: [], nodes: [], facts: {} };
  function verdict({ seed, bug, rate, timeLimitSeconds }) {
    if (seed === 7) return { valid: 'unknown', because: 'It is too hard.' };
    const fails = bug !== null || rate === 21 || (timeLimitSeconds < 60 && process.env.SHORT_RUNS_FAIL);
    return fails ? { valid: false, because: finding.headline, finding } : { valid: true };
  }
  export default defineTarget({
    name: 'chosen',
    nodes: [1, 1],
    bugs: [{ name: 'planted', rule: 'It is never stale.' }],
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

describe.skipIf(!hasChromium)('one story in Chromium', () => {
  const store = new TestStore();
  const chosen = join(store.outside, 'chosen.mjs');
  const harness = async (line: string, env = {}): Promise<string> => {
    const words = line.split(' ').map((word) => (word === 'CHOSEN' ? chosen : word));
    const options = { cwd: store.outside, reject: false, env };
    const { stdout, stderr, exitCode } = await execa(process.execPath, [...program.slice(1), ...words], options);
    expect(exitCode, stderr).toBeLessThan(3);
    return stdout;
  };
  /** The run of a failing test whose first run passes. After a change of Raft, another seed may be needed. */
  let failed: string;
  let terminal: string;
  let passed: TestResult;
  const served = new ServedPage(async () => {
    writeFileSync(chosen, CHOSEN);
    terminal = (await harness('test --nemesis partition --bug stale-leader-serves-reads --seed 1')).replaceAll(
      /\s+/g,
      ' ',
    );
    failed = openRun('latest', store.path).path;
    passed = JSON.parse(await harness('test --target quorum --nemesis partition --nemesis-interval 8 --seed 3 --json'));
    await findTarget(chosen, store.outside);
    const starter = (path: string) => createStarter(path, program, chosen);
    return serve({ store: store.path, port: 0, starter, targetFile: chosen });
  });
  let page: Page;

  const open = async (...place: Parameters<ServedPage['open']>): Promise<void> => {
    page = await served.open(...place);
  };
  const nameOf = (run: string | null): string => runText(refAt(run ?? ''));
  const reportOf = (run: string | null): string => `/runs/${nameOf(run)}/report.html`;
  const click = (name: string) => page.getByRole('button', { name, exact: true }).first().click();
  const text = async (selector: string) => (await page.locator(selector).allInnerTexts()).join('\n');
  const focused = () => page.evaluate<string>('document.activeElement.id || document.activeElement.ariaLabel');
  const hash = () => new URL(page.url()).hash;
  const ready = () => page.waitForSelector('#page[data-ready]');
  const field = (name: string) =>
    page.locator('.fields > div', { has: page.getByText(name, { exact: true }) }).locator('dd');

  test('a test is one row, which its own nemesis and seed find, and its pages count the other runs', async () => {
    await open('/?nemesis=partition&seed=1');
    await expect.poll(() => text('.runs .outcome')).toBe('INVALID');
    expect([await text('.runs .nemesis'), await text('.runs .seed')]).toEqual(['partition', '1']);
    const [, seed, later] = /seed (\d+), (short run \d+)/.exec(terminal) ?? [];
    expect(await text('.runs .found')).toContain(`In its ${later}, with seed ${seed}.`);
    await page.goto(`${served.base}/?seed=${seed}`);
    await expect.poll(() => text('.runs .outcome')).toBe('INVALID');

    const { valid = 0, unknown = 0 } = passed.shortRuns ?? {};
    expect(unknown).toBeGreaterThan(0);
    const sentence = `1 long run and ${count(valid, 'short runs')}; ${count(unknown, 'other runs')} could not be judged`;
    for (const path of ['/?target=quorum', `/run/${nameOf(passed.run)}`, reportOf(passed.run)]) {
      await page.goto(`${served.base}${path}`);
      await expect.poll(() => text('#page')).toContain(sentence);
    }
  });

  test('a test that leaves two runs in the store is one row, too', async () => {
    const result = JSON.parse(
      await harness('test --target CHOSEN --seed 7 --no-shrink --json', { SHORT_RUNS_FAIL: '1' }),
    );
    expect(result).toMatchObject({ valid: false, firstRun: { seed: 7, keptRuns: [expect.any(String)] } });
    await open('/?seed=7');
    await expect.poll(() => text('.runs .outcome')).toBe('INVALID');
    await page.locator('.runs .what a').click();
    await page.getByRole('link', { name: nameOf(result.firstRun.keptRuns[0]) }).click();
    await expect.poll(() => text('h1')).toMatch(/^UNKNOWN/);

    // A kill leaves the results of the later run alone, or none.
    const file = join(result.run, 'results.json');
    const { firstRun: _, shortRuns: _short, ...own } = JSON.parse(readFileSync(file, 'utf8'));
    writeFileSync(file, JSON.stringify(own));
    const rows = async (): Promise<readonly string[]> => {
      await page.goto(`${served.base}/?target=chosen`);
      await page.waitForSelector('.runs');
      return [await text('.runs .outcome'), await text('.runs .seed')];
    };
    await expect.poll(rows).toEqual(['INVALID', '7']);
    expect(await text('.runs .found')).toContain(`In its later run, with seed ${result.plan.seed}.`);
    rmSync(file);
    await expect.poll(rows).toEqual(['UNKNOWN', '7']);
  });

  test('the progress of a test goes on through its short runs, in the seventh tab', async () => {
    await open('/');
    const first = page;
    for (let tabs = 1; tabs < 7; tabs++) {
      page = await first.context().newPage();
      await page.goto(`${served.base}/run/${nameOf(failed)}`);
      await page.getByRole('heading', { name: 'Checkers' }).waitFor();
    }
    // The tab with the event stream.
    await first.close();
    await page.getByRole('link', { name: 'Start a run' }).click();
    await page.evaluate(`self.seen = [];
      new MutationObserver(() => {
        const bar = document.querySelector('.progress');
        if (bar) seen.push([bar.firstChild.value, bar.textContent]);
      }).observe(document.body, { subtree: true, childList: true, characterData: true, attributes: true })`);
    await page.getByLabel('Seed').fill('5');
    await click('Start');
    await expect.poll(() => text('.jobs')).toMatch(/The test found no violation in 1 long run and \d+ short runs/);
    const seen = await page.evaluate<[number, string][]>('seen');
    const shares = seen.map(([share]) => share);
    expect(shares).toEqual(shares.toSorted((a, b) => a - b));
    expect(seen).toContainEqual([
      expect.toSatisfy((share) => share > 0.5 && share < 1),
      expect.stringMatching(/^short run/),
    ]);
  });

  test('the terminal, the list and the first screen tell the same run, and the whole run says what differs', async () => {
    const { symptom = '?', cause = '?' } = storedCause({ path: failed }) ?? {};
    const { headline } = storyOf(openRun(failed));
    expect(headline).not.toBe(symptom);
    expect(terminal).toContain(symptom);
    await open('/?target=raft');
    await expect.poll(() => text('.runs .found')).toContain(symptom);
    await page.locator('.runs .what a').click();
    await expect.poll(() => text('h1')).toContain(symptom);
    expect(await text('[aria-labelledby=story]')).toContain(cause);
    expect(await text('.notice')).toMatch(/^This is the whole run/);
    await page.goto(`${served.base}${reportOf(failed)}`);
    await expect.poll(() => text('header')).toContain(symptom);
    expect(await text('#page')).not.toContain(headline);
    await click('Whole run');
    await expect.poll(() => text('h1')).toContain(headline);
    expect(await text('.notice')).toMatch(/a shrunk run with \d+ operations.*other clients, values, nodes and times/);
    expect(await text('.notice')).toContain(symptom);
    await page.getByRole('link', { name: 'All runs' }).click();
    await page.waitForSelector('.runs');
  });

  test.each(['served', 'from the disk'])('the address keeps the place in a report that is %s', async (how) => {
    await open(reportOf(failed));
    if (how !== 'served') await page.goto(pathToFileURL(join(failed, 'report.html')).href);
    await ready();
    expect(await page.getByRole('link', { name: 'All runs' }).count()).toBe(Number(how === 'served'));
    await click('◀ Step');
    await expect.poll(hash).toMatch(/^#cause&step=\d+$/);
    const step = await text('.steps [aria-current]');
    await click('Whole run');
    await expect.poll(hash).toMatch(/^#whole/);
    await click('Show on the timeline');
    await expect.poll(hash).toMatch(/^#timeline&.*time=[\d.,-]+&operation=\d+$/);
    const zoomed = hash();
    await page.getByLabel('node', { exact: true }).selectOption('n2');
    await expect.poll(hash).toBe(`${zoomed}&node=n2`);
    await page.getByRole('button', { name: 'What n1 saw' }).click();
    await expect.poll(hash).toContain('&list=original');
    const place = async () => [
      await text('.shown'),
      await text('.selection h3'),
      await page.getByLabel('node', { exact: true }).inputValue(),
      await text('#activity'),
    ];
    await page.waitForSelector('#activity');
    const before = await place();
    await page.reload();
    await expect.poll(place).toEqual(before);
    expect((await page.locator('#timeline').boundingBox())?.y).toBeLessThan(50);

    await page.goBack();
    await page.goBack();
    await expect.poll(place).toEqual([before[0], before[1], '', '']);
    await page.goBack();
    await expect.poll(() => text('.shown')).not.toBe(before[0]);
    await page.goBack();
    await expect.poll(() => text('.steps [aria-current]')).toBe(step);

    // An edited address.
    const address = page
      .url()
      .replace(/#.*/, '#log&time=x,1&operation=1e9&step=0&message=99999999&list=cause,,,n9&logNode=n3');
    await page.goto(address);
    await expect.poll(() => page.getByLabel('log of').inputValue()).toBe('n3');
    expect([await focused(), await text('.selection h3, #activity, .message strong')]).toEqual(['log', '']);
    served.errors = served.errors.filter((error) => !error.startsWith('requested file:'));
  });

  test('a message is selected by keys and by the pointer, and shows its contents', async () => {
    await open(reportOf(failed));
    const next = page.getByRole('button', { name: 'Next message' });
    await next.focus();
    await page.keyboard.press('Enter');
    await expect.poll(() => text('.message pre')).toMatch(/\w+ \w+/);
    const first = await text('.message p');
    await page.keyboard.press('Enter');
    await expect.poll(() => text('.message p')).not.toBe(first);
    await page.locator('.diagram line[cursor=pointer]').first().dispatchEvent('click');
    await expect.poll(() => text('.message p')).toBe(first);
    expect(await axeFindings(page)).toEqual([]);

    await click('Whole run');
    await page.getByLabel('find').fill('requestVote');
    await next.focus();
    await page.keyboard.press('Enter');
    await expect.poll(() => text('.message pre')).toMatch(/^requestVote .*term=1/);
    const vote = await text('.message p');
    expect(await axeFindings(page)).toEqual([]);
    // Only this message is left in sight, so the middle of its line is known.
    const [, from = '', to = '', sent = '', arrived = ''] =
      /, (\w+) to (\w+) sent at ([\d.]+) s; arrived at ([\d.]+)/.exec(vote) ?? [];
    await expect.poll(hash).toMatch(/message=\d+/);
    const [number] = /message=\d+/.exec(hash()) ?? [];
    const middle = (Number(sent) + Number(arrived)) / 2;
    await page.goto(
      page.url().replace(/#.*/, `#messages&time=${middle - 0.02},${middle + 0.02}&text=requestVote ${from} ${to}`),
    );
    await expect.poll(() => text('.message p')).toBe('');
    await page.getByLabel('show clients').uncheck();
    const plot = page.getByRole('img', { name: /^Messages between/ }).locator('.u-over');
    const { width = 0, height = 0 } = (await plot.boundingBox()) ?? {};
    const rowOf = (node: string): number => Number(node.slice(1)) - 0.5;
    const { nodes } = openRun(failed).plan;
    await plot.click({ position: { x: width / 2, y: (height * (rowOf(from) + rowOf(to))) / 2 / Number(nodes) } });
    await expect.poll(() => text('.message p')).toBe(vote);
    await expect.poll(hash).toContain(number);
    await page.keyboard.press('Escape');
    await expect.poll(() => text('.message p')).toBe('');
  });

  test('a message of gRPC shows its call', async () => {
    const fixture = join(root, 'harness/testing/explain/fixtures/grpc');
    const target = {
      name: 'replicas',
      ports: 8080,
      proto: join(fixture, 'store.proto'),
      local: { command: ['node', join(fixture, 'server.mjs')] },
      environment: { ADDRESS: '{{address}}', PEERS: '{{peers}}', TOKEN: 'none' },
      operations: {
        read: { request: 'GET /{{key}}', absent: 404 },
        write: { request: 'PUT /{{key}}', body: '{{value}}' },
      },
    };
    writeFileSync(join(store.outside, 'grpc.json'), JSON.stringify(target));
    const line = 'test --target grpc.json --nodes 2 --time-limit 0.5 --rate 60 --key-count 1 --seed 1 --json';
    await open(`${reportOf(JSON.parse(await harness(line)).run)}#messages&text=Replica/Save`);
    await click('Next message');
    await expect.poll(() => text('.message pre')).toMatch(/^Replica\/Save key=key0 value=\d+ password="\*\*\*"/);
  });

  test('a message of a passing run offers the command that lists its contents', async () => {
    await open(`${reportOf(passed.run)}#messages&message=200`);
    await page.waitForSelector('.message code');
    const [name] = (await text('.message strong')).split(',');
    const command = (await page.locator('.message code').textContent()) ?? '';
    expect(await harness(command.replace('npx --no-install harness ', ''))).toMatch(new RegExp(`${name} \\w+=`));
  });

  test('the figure names the faults that are active at the violation, and the selection has its times', async () => {
    await open(`${reportOf(failed)}#story`);
    const { witness, around, headline } = storyOf(openRun(failed));
    const { fromNs = 0 } = witness.find(({ isCulprit }) => isCulprit) ?? {};
    const partition = around.findLast(({ timeNs, text }) => timeNs <= fromNs && text.includes('partitioned'));
    expect(await text('.violation .row.fault')).toContain(partition?.text);
    await click('Show on the timeline');
    await expect.poll(() => text('.selection')).toContain(headline);
  });

  test('the numbers of a run agree', async () => {
    await open(`${reportOf(passed.run)}#story`);
    const times = [...(await field('Faults').innerText()).matchAll(/(\d+) times|once/g)].map(([, n = 1]) => Number(n));
    expect(await text('main')).toContain(`injected ${times.reduce((sum, n) => sum + n)} faults`);
    await page.goto(`${served.base}/run/${nameOf(passed.run)}`);
    const messages = async (what: string) => Number((await field(`messages ${what}`).innerText()).replaceAll(',', ''));
    const begun = (await messages('sent')) + (await messages('duplicated')) + (await messages('retransmitted'));
    const inFlight = begun - (await messages('delivered')) - (await messages('dropped'));
    expect(inFlight).toBeGreaterThanOrEqual(0);
    expect(inFlight).toBeLessThan(await messages('retransmitted'));
    await page.goto(`${served.base}/compare?a=${nameOf(passed.run)}&b=${nameOf(failed)}`);
    await expect.poll(() => text('[aria-labelledby=counts]')).toContain('write, unknown');
    expect(await text('[aria-labelledby=counts]')).not.toMatch(/\binfo\b/);
  });

  test('campaigns are in the list, agree with the trends, and say why a planted bug is valid', async () => {
    const campaign = 'campaign --target CHOSEN --runs 2 --jobs 1 --nemesis none --time-limit 1';
    await harness(`${campaign} --seed 1 --rate 20 --bug planted --name planted`);
    for (const seed of [1, 2]) await harness(`${campaign} --seed ${seed} --rate 21 --name night-${seed}`);
    await open('/');
    await page.getByRole('link', { name: 'planted', exact: true }).click();
    await expect.poll(() => text('header')).toMatch(/VALID.*valid because it has found each planted bug/s);
    await page.getByRole('link', { name: 'All runs' }).click();
    await page.getByRole('link', { name: 'night-2' }).click();
    // Two drawn runs, and the replay of the first night.
    await expect.poll(() => text('.finding summary .number')).toBe('3 runs');
    const [speed] = /[\d.,]+ times(?= on each core)/.exec(await field('Time').innerText()) ?? [];
    await page.goto(`${served.base}/trends`);
    await expect.poll(() => page.locator('table').first().locator('td').nth(1).innerText()).toBe('3');
    expect(await page.locator('.speeds').first().innerText()).toContain(` ${speed}`);
  });

  test('the focus stays with the reader, Escape closes, and a narrow screen has room', async () => {
    await open(reportOf(failed), { size: NARROW });
    const node = page.getByRole('button', { name: 'What n1 saw' });
    for (const close of [() => click('Close'), () => page.keyboard.press('Escape')]) {
      await node.click();
      await page.getByLabel('list of').focus();
      await close();
      await expect.poll(() => page.locator('.activity').count()).toBe(0);
      expect(await focused()).toBe('What n1 saw');
    }
    await click('Whole run');
    await expect.poll(focused).toBe('whole');
    expect((await page.locator('h1').boundingBox())?.width).toBeGreaterThan(0.7 * NARROW.width);
    await click('Show on the timeline');
    await expect.poll(focused).toBe('timeline');
    await page.getByLabel('node', { exact: true }).selectOption('n2');
    await click('Show everything');
    await expect.poll(() => page.evaluate('document.activeElement.tagName')).toBe('SEARCH');
    await click('Next message');
    await page.waitForSelector('.message strong');
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(NARROW.width);
    expect(await axeFindings(page)).toEqual([]);
  });

  test('an error of the form is in the window, and its field is marked', async () => {
    await open('/', { size: NARROW });
    for (const [name, value] of [
      ['rate', 'x'],
      ['nemesis', 'partiton'],
      ['nodes', '0'],
    ]) {
      await page.goto(`${served.base}/start?target=raft&${name}=${value}`);
      await click('Start');
      await page.waitForSelector(`[name=${name}][aria-invalid=true]:focus`);
      for (const selector of ['[role=alert]', ':focus']) {
        const isInWindow = async () => {
          const { y = -1, height = 0 } = (await page.locator(selector).boundingBox()) ?? {};
          return y >= 0 && y + height <= NARROW.height;
        };
        await expect.poll(isInWindow).toBe(true);
      }
    }
    expect(served.errors.splice(0).join()).toContain('400');
  });

  test('a deleted run has a page that leads back', async () => {
    const ref = { test: 'raft-register', name: 'gone' };
    const directory = store.copy(refAt(failed), ref);
    await open(`/runs/${runText(ref)}/report.html`);
    rmSync(directory, { recursive: true });
    expect((await page.reload())?.status()).toBe(404);
    expect(await text('main')).toContain('there is no such run in the store');
    await page.getByRole('link', { name: 'All runs' }).click();
    await page.waitForSelector('.runs');
    expect(served.errors.splice(0).join()).toContain('404');
  });

  test('the runs of each release open in the list and in their reports', async () => {
    const names = releasesWith('project').flatMap((release) => {
      const old = fixtureOf(release, 'project', 'store');
      const runs = readdirSync(old, { recursive: true, encoding: 'utf8' })
        .filter((path) => /^[^/]+\/\d[^/]+\/plan\.json$/.test(path))
        .map((path) => path.replace('/plan.json', ''));
      for (const run of runs) cpSync(join(old, run), join(store.path, run), { recursive: true });
      return runs;
    });
    await open('/?limit=200');
    for (const name of names) await page.waitForSelector(`.runs a[href$="/run/${name}"]`);
    expect(await text('.runs .outcome')).not.toContain('UNREADABLE');
    for (const name of names) {
      await page.goto(`${served.base}/runs/${name}/report.html#timeline&message=3`);
      await ready();
      await expect.poll(() => page.locator('.loading').count()).toBe(0);
      expect([name, await focused()]).toEqual([name, 'timeline']);
    }
  });
});
