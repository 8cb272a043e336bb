/**
 * The report of a planted bug in Chromium, opened from the disk: the witness, navigation by pointer and keys,
 * selection, and accessibility in both colour schemes. Also the first screens of other kinds of finding. Skipped without
 * Chromium, unless HARNESS_REQUIRE lists `browser`.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openRun } from '../../../histories/index.ts';
import { runAndReport } from '../../actions/test.ts';
import { DEFAULTS } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { axeFindings, hasChromium, launchChromium, openReport } from '../../testing/browser.ts';
import { FAILED_RUNS, storeFailedRun } from '../../testing/failed-runs.ts';
import { STALE_READ, STALE_READ_HEADLINE, staleReadIn } from '../../testing/stale-read.ts';
import { unreadableTexts } from '../../testing/unreadable-texts.ts';
import { reportHtml } from '../html/index.ts';

const SIZES = [
  { width: 1440, height: 900 },
  { width: 390, height: 844 },
];
const SCHEMES = ['light', 'dark'] as const;

describe.skipIf(!hasChromium)('report.html in Chromium', () => {
  let browser: Browser;
  let folder = '';
  let url = '';
  let complaints: readonly string[] = [];
  let stale: ReturnType<typeof staleReadIn>;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'harness-report-'));
    const { run, checkers } = await runAndReport(planOf({ ...DEFAULTS, ...STALE_READ }), { store: folder });
    const found = checkers.linearizable;
    if (found?.valid !== false) throw new Error('the run has no stale read: choose another seed for STALE_READ');
    stale = staleReadIn(run ?? '', found.because);
    const file = join(folder, 'report.html');
    writeFileSync(file, reportHtml(openRun(run ?? '')));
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

  const shown = async (page: Page): Promise<[number, number]> => {
    const { min, max } = await page
      .locator('.shown')
      .evaluate((element) => ({ ...(element as { dataset: Shown }).dataset }));
    return [Number(min), Number(max)];
  };
  const until = async (page: Page, holds: (from: number, to: number) => boolean): Promise<[number, number]> => {
    await expect.poll(async () => holds(...(await shown(page)))).toBe(true);
    return shown(page);
  };

  test('explains the violation, and shows tooltips and details of operations', async () => {
    const page = await open();
    await expect(page.locator('h1').textContent()).resolves.toMatch(STALE_READ_HEADLINE);
    const { key, read, write } = stale;
    expect(await page.locator('tr.culprit').textContent()).toContain('read');
    expect(await page.title()).toMatch(/^Invalid: raft-register/);
    const whole = await shown(page);
    await page.getByRole('button', { name: 'Show on the timeline' }).first().click();
    const near = await until(page, (from, to) => to - from < (whole[1] - whole[0]) / 2);

    const selection = page.locator('.selection');
    await selection.getByText('No legal order of the operations up to here').waitFor();
    expect(await selection.textContent()).toMatch(
      new RegExp(`read ${key} -> ${read.value}.*invoked.*Stale read: client ${read.client} read ${read.value}`),
    );

    // One row for each client.
    const bars = page.getByRole('img', { name: /^Timeline of \d+ operations/ }).locator('.u-over');
    await bars.scrollIntoViewIfNeeded();
    const box = await bars.boundingBox();
    if (box === null) throw new Error('the timeline is not visible');
    const x = box.x + ((read.middle - near[0]) / (near[1] - near[0])) * box.width;
    await page.mouse.move(x, box.y + ((read.client + 0.5) / 12) * box.height);
    const tip = page.getByRole('tooltip');
    await tip.waitFor();
    expect(await tip.textContent()).toMatch(
      new RegExp(`^read ${key} -> ${read.value}client ${read.client}, operation \\d+`),
    );

    await page.mouse.click(
      box.x + ((write.middle - near[0]) / (near[1] - near[0])) * box.width,
      box.y + ((write.client + 0.5) / 12) * box.height,
    );
    await selection.getByText('A legal order of the operations up to here').waitFor();
    expect(await selection.textContent()).toMatch(
      new RegExp(`write ${key} ${write.value}.*Possible states when it returned`),
    );
    expect(await selection.locator('.order .chosen').textContent()).toMatch(
      new RegExp(`write ${key} ${write.value} then the state is ${write.value}`),
    );
    expect(await selection.locator('.configurations li').count()).toBeGreaterThan(0);
    // The zoom keeps the selected operation in sight.
    await page.locator('tr.culprit button').click();
    await page.getByRole('button', { name: 'Zoom in', exact: true }).click();
    await until(page, (from, to) => from < read.middle && to > read.middle && to - from < (near[1] - near[0]) * 0.6);
    await expect.poll(() => selection.textContent()).toMatch(/answered by.?n[123]/);
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('filters the log, which keeps the faults and the violation', async () => {
    const page = await open();
    const writers = async () => [...new Set(await page.locator('.log > :not([data-mark]) > b').allTextContents())];
    expect((await writers()).length).toBeGreaterThan(1);
    await page.getByLabel('log of').selectOption('n2');
    await expect.poll(writers).toEqual(['n2']);
    await page.getByLabel('filter').fill('nowhere');
    await expect.poll(writers).toEqual([]);
    expect(await page.locator('.log > [data-mark]').allTextContents()).toEqual(
      expect.arrayContaining([
        expect.stringContaining('partitioned'),
        expect.stringContaining(`-> ${stale.read.value}`),
      ]),
    );
    await page.getByLabel('filter').fill('-nowhere');
    await expect.poll(writers).toEqual(['n2']);
    await page.close();
  });

  test('moves and zooms by pointer, wheel, buttons and keys', async () => {
    const page = await open();
    const whole = await shown(page);
    const bars = page.getByRole('img', { name: /^Timeline of \d+ operations/ }).locator('.u-over');
    await bars.scrollIntoViewIfNeeded();
    const box = await bars.boundingBox();
    if (box === null) throw new Error('the timeline is not visible');
    const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
    await page.mouse.move(x, y);
    await page.keyboard.down('Control');
    await page.mouse.wheel(0, -150);
    await page.keyboard.up('Control');
    const zoomed = await until(page, (from, to) => to - from < (whole[1] - whole[0]) * 0.5);
    await page.mouse.down();
    await page.mouse.move(x - 200, y, { steps: 4 });
    await page.mouse.up();
    const moved = await until(page, (from) => from > zoomed[0]);
    expect(moved[1] - moved[0]).toBeCloseTo(zoomed[1] - zoomed[0], 6);
    await page.keyboard.down('Shift');
    await page.mouse.move(x, y);
    await page.mouse.down();
    await page.mouse.move(x + 100, y, { steps: 4 });
    await page.mouse.up();
    await page.keyboard.up('Shift');
    await until(page, (from, to) => to - from < (moved[1] - moved[0]) * 0.2);

    await page.locator('#time').focus();
    await page.keyboard.press('Home');
    expect(await until(page, (from, to) => to - from > zoomed[1] - zoomed[0])).toEqual(whole);
    await page.keyboard.press('+');
    const closer = await until(page, (from, to) => to - from < whole[1] - whole[0]);
    await page.keyboard.press('ArrowRight');
    await until(page, (from) => from > closer[0]);
    await page.keyboard.press('n');
    await page.locator('.selection dl').waitFor();
    const first = await page.locator('.selection dl').textContent();
    await page.keyboard.press('n');
    await expect.poll(() => page.locator('.selection dl').textContent()).not.toBe(first);
    await page.keyboard.press('w');
    await until(page, (from, to) => from < stale.read.middle && to > stale.read.middle && to - from < 2);
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('shows only the operations and messages that were asked for', async () => {
    const page = await open();
    const timeline = page.getByRole('img', { name: /^Timeline of \d+ operations/ });
    const counted = async (): Promise<number> =>
      Number(/\d+/.exec((await timeline.getAttribute('aria-label')) ?? '')?.[0]);
    const all = await counted();
    await page.getByLabel('key', { exact: true }).selectOption(String(stale.key));
    await expect.poll(counted).toBeLessThan(all);
    const ofKey = await counted();
    await page.getByLabel('node', { exact: true }).selectOption('n1');
    await expect.poll(counted).toBeLessThan(ofKey);
    const status = page.getByText(/in the visible time/);
    await page.getByLabel('find').fill('no such message');
    await expect.poll(() => status.textContent()).toMatch(/^0 messages/);
    await page.getByRole('button', { name: 'Show everything' }).click();
    await expect.poll(counted).toBe(all);
    await expect.poll(() => status.textContent()).not.toMatch(/^0 messages/);
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('shows the messages, and copies the replay command', async () => {
    const page = await open();
    await page.getByRole('button', { name: 'Show on the timeline' }).first().click();
    const zoomIn = page.getByRole('button', { name: 'Zoom in to read them' });
    await zoomIn.click();
    await expect.poll(() => zoomIn.count()).toBe(0);
    const count = /^(\d+) messages? in the visible time/.exec(
      (await page.getByText(/in the visible time/).textContent()) ?? '',
    );
    expect(Number(count?.[1])).toBeGreaterThan(20);
    await page.getByRole('button', { name: 'Copy: the command that replays the run' }).click();
    await page.getByText(/^(?:Copied|Selected)/).waitFor();
    expect(await page.locator('#plan ~ .command code').textContent()).toContain(
      `npx --no-install harness test --seed ${STALE_READ.seed} `,
    );
    expect(complaints).toEqual([]);
    await page.close();
  });

  test.each(SIZES.flatMap((size) => SCHEMES.map((scheme) => [size.width, scheme, size] as const)))(
    'is accessible at %i pixels in the %s scheme',
    async (width, scheme, size) => {
      const page = await open(size, scheme);
      await page.getByRole('button', { name: 'Show on the timeline' }).first().click();
      await page.getByText('No legal order of the operations up to here').waitFor();
      expect(await axeFindings(page)).toEqual([]);
      expect(await page.evaluate<number>('document.documentElement.scrollWidth')).toBe(width);
      expect(complaints).toEqual([]);
      await page.close();
    },
  );

  describe('the first screen', () => {
    let page: Page;
    beforeAll(async () => {
      page = await open();
    });

    /** Two frames, because a change of size is observed in one and drawn in the next. */
    const drawn = () =>
      page.evaluate('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))');

    test.each([
      ['stale read', '.row.culprit', /read -> null/],
      ['broken invariant', '.row.culprit', /replica-\d leads term/],
      ['two holders', '.row.holding + .row.holding', /holds lock/],
      ['lost write', '.row.affected', /acknowledged, then lost/],
      ['cycle of transactions', '.dependency', /T\d+ before T\d+, because T\d+ read key/],
      ['race of statements', '.statement', /select id/],
    ] as const)('shows the finding (%s), and no text is covered or cut off', async (name, part, text) => {
      const file = join(folder, `${name}.html`);
      writeFileSync(file, reportHtml(openRun(await storeFailedRun(FAILED_RUNS[name], folder))));
      await page.goto(pathToFileURL(file).href);
      await page.waitForSelector('#page[data-ready]');
      for (const size of SIZES) {
        await page.setViewportSize(size);
        await drawn();
        expect.soft(await unreadableTexts(page), `${size.width} pixels`).toEqual([]);
        expect(await page.locator(part).allTextContents()).toContainEqual(expect.stringMatching(text));
        const box = await page.locator(part).first().boundingBox();
        expect(box && box.y + box.height).toBeLessThan(size.height);
      }
      expect(complaints).toEqual([]);
    });

    test('would be refused with labels that touch, or that leave their picture', async () => {
      const labels =
        '<text x="0" y="20">command</text><text x="30" y="22">session</text><text x="-9" y="60">0.005 s</text>';
      await page.goto('about:blank');
      await page.setContent(`<div id="page"><svg>${labels}</svg></div>`);
      expect(await unreadableTexts(page)).toEqual(['"command" covers "session"', '"0.005 s" is cut off']);
    });

    test('of the whole run has a lost write in its own colour, and no text is covered or cut off', async () => {
      const file = join(folder, 'whole.html');
      writeFileSync(file, reportHtml(openRun(await storeFailedRun(FAILED_RUNS['lost write'], folder))));
      await page.setViewportSize({ width: 1_100, height: 2_000 });
      await page.goto(`${pathToFileURL(file).href}#story`);
      await expect.poll(() => page.evaluate<boolean>(HAS_LOST_COLOUR)).toBe(true);
      await drawn();
      expect(await unreadableTexts(page)).toEqual([]);
    });
  });
});

/** Whether a pixel of the timeline has the colour that its legend gives to lost writes. */
const HAS_LOST_COLOUR = `(() => {
  const canvas = document.querySelector('[aria-label^="Timeline of"] canvas');
  const swatch = document.querySelector('.explorer .swatch.affected');
  if (canvas === null || swatch === null) return false;
  const colour = getComputedStyle(swatch).backgroundColor.match(/\\d+/g).map(Number);
  const copy = new OffscreenCanvas(canvas.width, canvas.height).getContext('2d');
  copy.drawImage(canvas, 0, 0);
  const { data } = copy.getImageData(0, 0, canvas.width, canvas.height);
  return data.some((_, at) => at % 4 === 0 && colour.every((part, channel) => data[at + channel] === part));
})()`;

type Shown = { readonly min?: string; readonly max?: string };
