/**
 * The page of `harness serve` in a real browser: filters, comparison of runs, starting and cancelling a run, its
 * report, keyboard use, and accessibility in light and dark mode. Skipped without Chromium, unless HARNESS_REQUIRE
 * lists `browser`.
 */
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { describe, expect, test } from 'vitest';
import type { RunRef } from '../serve/api.ts';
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
    await expect.poll(() => page.url()).toBe(`${served.server.origin}/?verdict=invalid&nemesis=clock`);
    expect(await page.locator('.runs .bug').textContent()).toBe('stale-leader-serves-reads');
    const link = page.url();
    await page.getByRole('link', { name: 'Show all' }).click();
    await expect.poll(verdicts).toHaveLength(3);
    await page.goBack();
    await expect.poll(verdicts).toEqual(['invalid']);
    await page.goto(link);
    await expect.poll(verdicts).toEqual(['invalid']);
    expect(await page.getByLabel('Nemesis').inputValue()).toBe('clock');
    await page.goto(`${served.server.origin}/?seed=9`);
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
    expect(served.errors).toEqual([]);
    expect(
      await report.evaluate(`fetch('${served.server.origin}/api/runs').then(() => 'answered', () => 'refused')`),
    ).toBe('refused');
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
    // The token is removed from the address and from the browser's history.
    expect(page.url()).toBe(`${served.server.origin}/`);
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
    await page.goto(`${served.server.origin}/start?time-limit=100000`);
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

  test('only shows runs with the cookie alone, and asks for the token once', async () => {
    await open('/start');
    const start = page.getByRole('button', { name: 'Start', exact: true });
    await page.waitForSelector('form.start');
    expect(await start.isDisabled()).toBe(true);
    const field = page.getByLabel(/paste the address/);
    await field.fill('something else');
    await page.getByRole('button', { name: 'Use it' }).click();
    await expect.poll(() => page.getByRole('alert').textContent()).toBe('This is not the token of this server.');
    served.errors.length = 0;
    await field.fill(`${served.server.origin}/?token=${served.server.token}`);
    await page.getByRole('button', { name: 'Use it' }).click();
    await expect.poll(() => start.isEnabled()).toBe(true);
    await page.reload();
    await expect.poll(() => start.isEnabled()).toBe(true);
  });

  test('shows a file in a new tab and after a reload, and nothing to another browser', async () => {
    await open('/');
    const address = `${served.server.origin}/runs/${nameOf(good)}/plan.json`;
    const tab = await page.context().newPage();
    expect([(await tab.goto(address))?.status(), (await tab.reload())?.status()]).toEqual([200, 200]);
    await page.context().clearCookies();
    expect((await tab.reload())?.status()).toBe(401);
    expect(await tab.locator('body').textContent()).toContain('open the address that `harness serve` printed');
    // The list asks the server again by itself, and is refused from now on.
    await Promise.all([tab.close(), page.close()]);
    served.errors.length = 0;
  });

  test('after a restart, the new address in one tab also mends the others', async () => {
    await open('/');
    const other = await page.context().newPage();
    await other.goto(`${served.server.origin}/start?time-limit=1`);
    await other.waitForSelector('form.start');
    await served.restart((port) => serve({ store: store.path, port, starter: (path) => createStarter(path, program) }));
    await other.getByText('The server has a new token').waitFor();
    const start = other.getByRole('button', { name: 'Start', exact: true });
    await start.click();
    await other.getByText('this request needs the token').waitFor();
    await page.goto(`${served.server.origin}/?token=${served.server.token}`);
    await page.waitForSelector('.runs');
    await expect.poll(() => other.locator('.problem').count(), { timeout: 30_000 }).toBe(0);
    await start.click();
    await other.getByText('The test has finished.').waitFor({ timeout: 60_000 });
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
      await page.goto(`${served.server.origin}${path}`);
      await page.waitForSelector(shown);
      expect([path, await axeFindings(page)]).toEqual([path, []]);
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(size.width);
    }
  });
});
