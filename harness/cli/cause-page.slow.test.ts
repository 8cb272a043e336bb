/**
 * The first screen of the report of a failure whose cause is known, in Chromium: its steps, the saved pictures, and
 * accessibility. Skipped without Chromium, unless HARNESS_REQUIRE lists `browser`.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openRun } from '../../histories/index.ts';
import { runAndReport } from '../actions/test.ts';
import { causeOf } from '../explain/cause/steps.ts';
import { storeCause } from '../explain/cause/stored-cause.ts';
import { reportHtml } from '../report/html/index.ts';
import { axeFindings, hasChromium, launchChromium, openReport } from '../testing/browser.ts';
import { regression } from '../testing/cli/regressions.ts';

const SIZES = [
  { width: 1440, height: 900 },
  { width: 390, height: 844 },
];
const SCHEMES = ['light', 'dark'] as const;

describe.skipIf(!hasChromium)('the cause of a failure in report.html', () => {
  let browser: Browser;
  let folder = '';
  let url = '';
  let complaints: readonly string[] = [];

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'harness-cause-'));
    const plan = regression('raft-stale-leader-serves-reads');
    const [{ run }, cause] = [await runAndReport(plan, { store: folder }), await causeOf(plan)];
    if (run === null || cause === undefined) throw new Error('the regression has no cause');
    storeCause(run, cause, plan);
    const file = join(folder, 'report.html');
    writeFileSync(file, reportHtml(openRun(run)));
    url = pathToFileURL(file).href;
    browser = await launchChromium();
  });

  afterAll(async () => {
    await browser?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  async function open(size = SIZES[0], colorScheme: (typeof SCHEMES)[number] = 'light'): Promise<Page> {
    const opened = await openReport(browser, url, { viewport: size ?? null, colorScheme });
    complaints = opened.complaints;
    return opened.page;
  }

  test('begins with the cause, plays its steps, and shows the whole run', async () => {
    const page = await open(SIZES[0], 'light');
    expect(await page.locator('h1').textContent()).toMatch(
      /^Stale read n1 answers read on key 1 with null as leader of term 1, although/,
    );
    const current = page.locator('.steps [aria-current=step]');
    const nodes = page.locator('.nodes');
    expect(await current.textContent()).toMatch(/^\d+Client 0 sends read on key 1\. n1 answers null/);
    expect(await nodes.textContent()).toContain('n1 leader, term 1 (outdated');
    await page.keyboard.press('ArrowLeft');
    await page.getByRole('button', { name: '◀ Step' }).click();
    expect(await current.textContent()).toMatch(/^\dn3 gets vote/);
    await page.getByRole('button', { name: 'becomes leader of term 1' }).click();
    expect(await nodes.textContent()).not.toContain('outdated');
    await page.getByRole('button', { name: 'Close' }).click();
    await page.getByRole('button', { name: '▶ Play' }).click();
    await expect.poll(() => current.textContent()).toMatch(/^2n1 is partitioned/);

    const wrong = page.locator('.diagram text', { hasText: /^result$/ }).first();
    const box = await wrong.boundingBox();
    await page.mouse.move((box?.x ?? 0) - 5, (box?.y ?? 0) + 5);
    expect(await page.getByRole('tooltip').textContent()).toMatch(/^resultsequence 1, .+from n1 to client 0sent at /);

    await page.getByRole('button', { name: 'Whole run' }).click();
    await page.getByRole('heading', { name: 'What went wrong' }).waitFor();
    await page.getByRole('button', { name: 'Why it happened' }).click();
    await page.locator('.steps').waitFor();
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('saves the picture with its title, steps and replay command', async () => {
    const page = await open(SIZES[0], 'dark');
    const saved = async (button: string): Promise<Buffer> => {
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        page.getByRole('button', { name: button, exact: true }).click(),
      ]);
      return readFileSync(await download.path());
    };
    const svg = (await saved('Save picture as SVG')).toString();
    expect(svg).toMatch(/^<svg [\s\S]+<rect [^>]+fill="#1a2029"/);
    for (const text of ['n1 answers read on key 1', 'becomes leader of term 2', 'npx --no-install harness replay'])
      expect(svg).toContain(text);
    const png = await saved('Save picture');
    expect(png.subarray(1, 4).toString()).toBe('PNG');
    expect(png.length).toBeGreaterThan(50_000);
    expect(complaints).toEqual([]);
    await page.close();
  });

  test.each(SIZES.flatMap((size) => SCHEMES.map((scheme) => [size.width, scheme, size] as const)))(
    'tells the cause accessibly at %i pixels in the %s scheme',
    async (width, scheme, size) => {
      const page = await open(size, scheme);
      expect(await axeFindings(page)).toEqual([]);
      expect(await page.evaluate<number>('document.documentElement.scrollWidth')).toBe(width);
      expect(complaints).toEqual([]);
      await page.close();
    },
  );
});
