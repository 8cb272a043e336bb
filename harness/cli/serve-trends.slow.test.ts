/**
 * The trends page of `harness serve` in a real browser: charts and tables, the selection of a campaign with keys and
 * clicks, a missing and a damaged history, and accessibility in light and dark mode. Skipped without Chromium, unless
 * HARNESS_REQUIRE lists `browser`.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { beforeEach, describe, expect, test } from 'vitest';
import { addCampaign, HISTORY } from '../campaign/database.ts';
import { serve } from '../serve/server.ts';
import { axeFindings, hasChromium } from '../testing/browser.ts';
import { DESK, PHONE, ServedPage } from '../testing/serve/page.ts';
import { FakeStarter, storedNight, TestStore } from '../testing/serve/serve.ts';

const NIGHTS = [1, 2, 3, 4];

describe.skipIf(!hasChromium)('trends in Chromium', () => {
  const store = new TestStore();
  const served = new ServedPage(() => serve({ store: store.path, port: 0, starter: () => new FakeStarter() }));
  let page: Page;
  beforeEach(() => {
    rmSync(join(store.path, HISTORY), { force: true });
    for (const night of NIGHTS) addCampaign(store.path, storedNight(night, night === 4 ? 0.5 : 1));
  });

  const open = async (...place: Parameters<ServedPage['open']>): Promise<void> => {
    page = await served.open(...place);
  };
  const course = () => page.locator('#course').textContent();
  const plots = () => page.evaluate('[...document.querySelectorAll("[role=img]")].map((plot) => plot.ariaLabel)');

  test('reports a slower target, and shows the numbers of every chart in a table', async () => {
    await open('/');
    await page.getByRole('link', { name: 'Trends' }).click();
    await expect
      .poll(() => page.locator('.remark').allTextContents())
      .toEqual([expect.stringMatching(/^raft ran 50 % slower than before: 25 times real time/)]);
    await expect
      .poll(plots)
      .toEqual([
        ...['Speed, times real time on a core', 'Runs a second', 'Failing runs', 'Situations reached'].map(
          (title) => `${title}, by campaign`,
        ),
        ...['Runs', 'Failing runs', 'Situations reached'].map((title) => `${title} over the time of the campaign`),
      ]);
    await expect.poll(() => page.evaluate(DRAWN)).toBe(7);
    const rows = await page
      .locator('.campaigns tbody tr')
      .evaluateAll((all) => all.map((row) => [...row.children].map((cell) => cell.textContent)));
    expect(rows.map(([name]) => name)).toEqual(['night-4', 'night-3', 'night-2', 'night-1']);
    const [, ended, ...numbers] = rows[3] ?? [];
    expect(ended).toMatch(/^1 Oct 2026/);
    expect(numbers).toEqual(['100', '10.0', '0.14', '300', '1', '1', '15/19', 'raft 50 times']);
  });

  test('selects a campaign with keys, with a click on a chart, and with a link', async () => {
    await open('/trends');
    await expect.poll(course).toBe('Course of night-4');
    await page.getByRole('link', { name: 'night-2' }).focus();
    await page.keyboard.press('Enter');
    await expect.poll(course).toBe('Course of night-2');
    expect(page.url()).toBe(`${served.base}/trends?campaign=night-2%2F1of1`);
    await page.getByText('Show as a table').click();
    expect(await page.locator('details tbody tr').last().innerText()).toMatch(/^10 s\s+100\s+2\s+15$/);
    await page
      .getByRole('img', { name: 'Runs a second' })
      .locator('.u-over')
      .click({ position: { x: 12, y: 40 } });
    await expect.poll(course).toBe('Course of night-1');
    expect(await page.getByRole('tooltip').innerText()).toMatch(/^night-1, 1 Oct 2026.*\nruns a second: 10$/);
    await page.goBack();
    await expect.poll(course).toBe('Course of night-2');
    await page.reload();
    await expect.poll(course).toBe('Course of night-2');
    await page.goto(`${served.base}/trends?campaign=night-9%2F1of1`);
    await expect.poll(() => page.getByRole('alert').textContent()).toBe('This store has no campaign night-9/1of1.');
  });

  test('shows a campaign that ends while the page is open', async () => {
    await open('/trends');
    await expect.poll(course).toBe('Course of night-4');
    addCampaign(store.path, storedNight(5));
    await expect.poll(course).toBe('Course of night-5');
  });

  test('explains a missing and a damaged history', async () => {
    rmSync(join(store.path, HISTORY));
    await open('/trends');
    await expect
      .poll(() => page.locator('.empty').textContent())
      .toMatch(/^No campaign has been run .* npx --no-install harness campaign --minutes 10\.$/);
    expect(await page.getByRole('img').count()).toBe(0);
    writeFileSync(join(store.path, HISTORY), 'no database '.repeat(100));
    await page.reload();
    await expect
      .poll(() => page.getByRole('alert').textContent())
      .toMatch(/^cannot read the history of campaigns in campaigns\.sqlite: .*; move the file away/);
    await page.getByRole('link', { name: 'Runs', exact: true }).click();
    await expect.poll(() => page.locator('.empty').textContent()).toMatch(/There are no runs in this store yet/);
    // The browser also logs the refused requests.
    expect(served.errors.splice(0).join()).toContain('400');
  });

  test.each([
    ['a desk, light', DESK, 'light'],
    ['a desk, dark', DESK, 'dark'],
    ['a phone, light', PHONE, 'light'],
    ['a phone, dark', PHONE, 'dark'],
  ] as const)('has no accessibility problems and no horizontal scrolling on %s', async (_where, size, colorScheme) => {
    await open('/trends', { size, colorScheme });
    await page.getByText('Show as a table').click();
    await expect.poll(() => page.evaluate(DRAWN)).toBe(7);
    expect(await axeFindings(page)).toEqual([]);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(size.width);
  });
});

/**
 * Counts the canvases with a drawing, which have more than two colours. This is text, because the page evaluates it.
 */
const DRAWN = `[...document.querySelectorAll('.plot canvas')].filter((canvas) => {
  const copy = Object.assign(document.createElement('canvas'), { width: canvas.width, height: canvas.height });
  // Chromium warns if the canvas of the chart is read several times.
  const context = copy.getContext('2d', { willReadFrequently: true });
  context.drawImage(canvas, 0, 0);
  const { data } = context.getImageData(0, 0, canvas.width, canvas.height);
  const pixels = new Uint32Array(data.buffer).filter((pixel) => pixel >>> 24 === 255);
  return new Set(pixels).size > 2;
}).length`;
