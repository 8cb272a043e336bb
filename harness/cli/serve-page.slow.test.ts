/**
 * The page of `harness serve` in a real browser: filters, comparison of runs, starting and cancelling a run, its
 * report, keyboard use, and accessibility in light and dark mode. Skipped without Chromium, unless HARNESS_REQUIRE
 * lists `browser`.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { RunRef } from '../serve/api.ts';
import { readingKeyOf } from '../serve/guard.ts';
import { serve } from '../serve/server.ts';
import { axeFindings, hasChromium } from '../testing/browser.ts';
import { root } from '../testing/built.ts';
import { DESK, PHONE, ServedPage } from '../testing/serve/page.ts';
import { TestStore } from '../testing/serve/serve.ts';
import { STALE_READ, STALE_READ_HEADLINE } from '../testing/stale-read.ts';
import { createStarter } from './starting.ts';

const program = [process.execPath, join(root, 'bin/harness.js')];

describe.skipIf(!hasChromium)('the page of harness serve in Chromium', () => {
  const store = new TestStore();
  const served = new ServedPage(async () => {
    good = await store.run({ seed: 5, nemesis: 'partition', nemesisIntervalSeconds: 1 });
    bad = await store.run(STALE_READ);
    store.make({ test: 'raft-register', name: '2026-01-01T00-00-00.000Z-9' }, { 'plan.json': '{"version":' });
    return serve({ store: store.path, port: 0, starter: (path) => createStarter(path, program) });
  });
  let page: Page;
  let bad: RunRef;
  let good: RunRef;

  const open = async (...place: Parameters<ServedPage['open']>): Promise<void> => {
    page = await served.open(...place);
  };
  const verdicts = () => page.locator('.runs .outcome').allTextContents();
  const nameOf = ({ test: of, name }: RunRef): string => `${of}/${name}`;

  test('keeps filters in the address, so that a link shows the same runs', async () => {
    await open('/');
    await expect.poll(verdicts).toEqual(['invalid', 'valid', 'unreadable']);
    await page.getByLabel('Verdict').selectOption('invalid');
    await expect.poll(verdicts).toEqual(['invalid']);
    await page.getByLabel('Nemesis').selectOption('clock');
    await expect.poll(() => page.url()).toBe(`${served.base}/?verdict=invalid&nemesis=clock`);
    expect(await page.locator('.runs .bug').textContent()).toBe('stale-leader-serves-reads');
    const link = page.url();
    await page.getByRole('link', { name: 'Show all' }).click();
    await expect.poll(verdicts).toHaveLength(3);
    await page.goBack();
    await expect.poll(verdicts).toEqual(['invalid']);
    await page.goto(link);
    await expect.poll(verdicts).toEqual(['invalid']);
    expect(await page.getByLabel('Nemesis').inputValue()).toBe('clock');
    await page.goto(`${served.base}/?seed=9`);
    await expect.poll(verdicts).toEqual(['unreadable']);
    expect(await page.locator('.runs .found').textContent()).toContain('expected JSON');
  });

  test('explains a run, and opens its report without access to the server', async () => {
    await open(`/?verdict=invalid`);
    await page.getByRole('link', { name: 'raft, register' }).click();
    await expect.poll(() => page.locator('h1').textContent()).toMatch(STALE_READ_HEADLINE);
    expect(await page.locator('tr.culprit').textContent()).toContain('read');
    const opening = page.context().waitForEvent('page');
    await page.getByRole('link', { name: 'Open the report' }).click();
    const report = await opening;
    await report.waitForSelector('#page[data-ready]');
    expect(await report.locator('h1').textContent()).toMatch(STALE_READ_HEADLINE);
    expect(await report.evaluate('self.origin')).toBe('null');
    const seen = await report.evaluate('JSON.stringify([location, document.referrer, performance.getEntries()])');
    expect(seen).toContain(readingKeyOf(served.server.token));
    expect(seen).not.toContain(served.server.token);
    expect(served.errors).toEqual([]);
    expect(await report.evaluate(`fetch('${served.base}/api/runs').then(() => 'answered', () => 'refused')`)).toBe(
      'refused',
    );
    served.errors.length = 0;
  });

  test('compares two selected runs', async () => {
    await open('/');
    await page.getByLabel(`Compare ${nameOf(good)}`).check();
    await page.getByLabel(`Compare ${nameOf(bad)}`).check();
    await page.getByRole('link', { name: 'Compare them' }).click();
    await expect.poll(() => page.locator('h1').textContent()).toBe('Two runs side by side');
    const [left, right] = await page.locator('.sides h2').allTextContents();
    expect([left, right]).toEqual([expect.stringMatching(/^A: valid/), expect.stringMatching(/^B: invalid/)]);
    const row = page.locator('tr', { has: page.getByRole('rowheader', { name: 'linearizable', exact: true }) });
    expect(await row.getAttribute('class')).toBe('differs');
    expect(await row.locator('td').allTextContents()).toEqual(['valid', expect.stringMatching(/^invalid/)]);
    expect(await page.getByRole('rowheader', { name: 'env', exact: true }).count()).toBe(0);
    await page.reload();
    await expect.poll(() => page.locator('.sides h2').count()).toBe(2);
  });

  test('starts a run, shows its progress, and adds it to the list', async () => {
    await open('/');
    await page.getByRole('link', { name: 'Start a run' }).click();
    await page.getByLabel('Time limit in seconds').fill('x');
    await page.getByRole('button', { name: 'Start', exact: true }).click();
    await expect.poll(() => page.getByRole('alert').textContent()).toBe('--time-limit must be a number, got x');
    served.errors.length = 0;
    await page.getByLabel('Time limit in seconds').fill('6');
    await page.getByLabel('Nemesis', { exact: true }).fill('kill');
    await page.getByLabel('Seed').fill('77');
    await page.getByRole('button', { name: 'Start', exact: true }).click();
    await page.getByText('The test is running.').waitFor();
    await page.getByText('The test has finished.').waitFor({ timeout: 60_000 });
    expect(await page.locator('.jobs code').textContent()).toBe(
      'npx --no-install harness test --seed 77 --nemesis kill --time-limit 6',
    );
    await page.getByRole('link', { name: 'Show the run' }).click();
    await expect.poll(() => page.getByText('seed 77').count()).toBeGreaterThan(0);
    await page.getByRole('button', { name: 'Replay', exact: true }).click();
    await page.getByText('identical history').waitFor({ timeout: 60_000 });
    await page.getByRole('link', { name: 'Runs', exact: true }).click();
    await page.getByLabel('Seed').fill('77');
    await page.getByLabel('Seed').press('Enter');
    await expect.poll(() => page.locator('.runs tbody tr').count()).toBe(2);
  });

  test('cancels a run, and shows new runs of other processes', async () => {
    await open('/');
    page = await page.context().newPage();
    await page.goto(`${served.base}/start?time-limit=100000`);
    await page.getByRole('button', { name: 'Start', exact: true }).click();
    await page.getByRole('progressbar').waitFor({ timeout: 60_000 });
    await page.getByRole('button', { name: 'Cancel' }).click();
    await page.getByText('stopped early; only this part was judged').waitFor({ timeout: 60_000 });
    await page.getByRole('link', { name: 'Runs', exact: true }).click();
    await page.waitForSelector('.runs');
    const before = (await verdicts()).length;
    await store.run({ seed: 6, timeLimitSeconds: 1 });
    await expect.poll(async () => (await verdicts()).length).toBe(before + 1);
  });

  test('gives neither key to a server on another port', async () => {
    const requests: string[] = [];
    const other = createServer(({ rawHeaders }, response) => {
      requests.push(rawHeaders.join('\n'));
      response.end('other');
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void other.close().closeAllConnections());
    await once(other, 'listening');
    const address = `http://127.0.0.1:${(other.address() as AddressInfo).port}/`;
    await open('/');
    for (const path of ['/', `/runs/${nameOf(good)}/report.html`]) {
      await page.goto(served.base + path);
      await Promise.all([page.waitForURL(address), page.evaluate(`location.href = '${address}'`)]);
    }
    const { token } = served.server;
    expect(requests.length).toBeGreaterThanOrEqual(2);
    expect(requests.join('\n')).not.toMatch(new RegExp(`cookie|${token}|${readingKeyOf(token)}`, 'i'));
    served.errors.length = 0;
  });

  test('shows a file in a new tab and after a reload, and nothing without the token', async () => {
    await open('/');
    const path = `/runs/${nameOf(good)}/plan.json`;
    const tab = await page.context().newPage();
    expect([(await tab.goto(served.base + path))?.status(), (await tab.reload())?.status()]).toEqual([200, 200]);
    expect((await tab.goto(served.server.origin + path))?.status()).toBe(401);
    expect(await tab.locator('body').textContent()).toContain('open the address that `harness serve` printed');
    await tab.close();
    served.errors.length = 0;
  });

  test('after a restart, an old tab asks for the new address, which works beside it', async () => {
    await open('/start?time-limit=1');
    const start = (tab: Page) => tab.getByRole('button', { name: 'Start', exact: true }).click();
    await page.waitForSelector('form.start');
    await served.restart((port) => serve({ store: store.path, port, starter: (path) => createStarter(path, program) }));
    await page.getByText('The server has a new token').waitFor();
    await start(page);
    await page.getByText('this request needs the token').waitFor();
    const tab = await page.context().newPage();
    await tab.goto(`${served.base}/start?time-limit=1`);
    await start(tab);
    await tab.getByText('The test has finished.').waitFor({ timeout: 60_000 });
    expect(await tab.locator('.problem').count()).toBe(0);
    served.errors.length = 0;
  });

  test('opens a run with the keyboard', async () => {
    await open('/?verdict=invalid');
    await page.waitForSelector('.runs');
    for (let i = 0; i < 30; i++) {
      await page.keyboard.press('Tab');
      if ((await page.evaluate('document.activeElement.textContent')) === 'raft, register') break;
    }
    await page.keyboard.press('Enter');
    await expect.poll(() => page.url()).toContain(`/run/${nameOf(bad)}`);
    await expect.poll(() => page.evaluate('document.activeElement.tagName')).toBe('MAIN');
  });

  test.each([
    ['a desk, light', DESK, 'light'],
    ['a phone, dark', PHONE, 'dark'],
  ] as const)('has no accessibility problems and no horizontal scrolling on %s', async (_where, size, colorScheme) => {
    const views: readonly (readonly [path: string, shown: string])[] = [
      ['/', '.runs'],
      ['/?seed=9', '.runs'],
      [`/run/${nameOf(bad)}`, 'tr.culprit'],
      [`/compare?a=${nameOf(good)}&b=${nameOf(bad)}`, '.differences'],
      ['/start?target=quorum', '.grid'],
    ];
    await open('/', { size, colorScheme });
    for (const [path, shown] of views) {
      await page.goto(`${served.base}${path}`);
      await page.waitForSelector(shown);
      expect([path, await axeFindings(page)]).toEqual([path, []]);
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(size.width);
    }
  });
});
