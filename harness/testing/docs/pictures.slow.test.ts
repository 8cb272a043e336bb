/**
 * Makes the pictures of the documents from the commands that stand beside them, and compares the headlines in the table
 * of failures with those of its commands. UPDATE_DOCS=1 writes both into the documents.
 */
import { mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { openRun } from '../../../histories/index.ts';
import { storyOf } from '../../explain/story.ts';
import { hasChromium, launchChromium } from '../browser.ts';
import { ROOT } from '../tidy/source.ts';
import { outputOf } from './generated.ts';

const MANUAL = `${ROOT}docs/tutorials/four-failures.md`;
const PICTURES = `${ROOT}docs/pictures`;
/** In the order of the rows of the table. */
const NAMES = ['stale-read', 'lost-update', 'two-holders', 'write-skew'];
const ROW = /^(\| [^|]+ \| `(npx harness test [^`]+)` \| )[^|]+( \|)/gm;

test.skipIf(!hasChromium)(
  'the pictures and the table of failures come from their commands',
  { timeout: 900_000 },
  async () => {
    const isUpdate = process.env.UPDATE_DOCS === '1';
    const folder = mkdtempSync(join(tmpdir(), 'harness-pictures-'));
    const browser = await launchChromium();
    onTestFinished(() => browser.close().finally(() => rmSync(folder, { recursive: true, force: true })));
    const made: string[] = [];
    const pathOf = (name: string): string => {
      made.push(`${name}.png`);
      return join(isUpdate ? PICTURES : folder, `${name}.png`);
    };
    const failedRun = async (command: string): Promise<string> => {
      await outputOf(command, 1, folder);
      return realpathSync(join(folder, 'latest'));
    };

    const page = await browser.newPage({ reducedMotion: 'reduce' });
    const manual = readFileSync(MANUAL, 'utf8');
    let updated = manual;
    for (const [at, [row, start, command = '', end]] of [...manual.matchAll(ROW)].entries()) {
      // Only the first run is shown with its cause, and shrinking does not change the recorded run.
      const run = await failedRun(at === 0 ? command : `${command} --no-shrink`);
      updated = updated.replace(row, () => `${start}${storyOf(openRun(run)).headline}${end}`);
      const url = pathToFileURL(join(run, 'report.html')).href;
      await page.setViewportSize({ width: 1_366, height: 800 });
      await page.goto(url);
      if (at === 0) await firstScreen(page, pathOf('cause'));
      await page.setViewportSize({ width: 1_000, height: 800 });
      await page.locator('.violation').screenshot({ path: pathOf(NAMES[at] ?? '') });
      if (at === 0) await messages(page, pathOf('stale-read-messages'));
    }

    // The README's picture shows the run of its first transcript. `docs.slow.test.ts` tests that run, so only an update repeats it.
    const ofReadme = pathOf('readme');
    if (isUpdate) {
      const [command = ''] = /(?<=^\$ )npx harness test .+/m.exec(readFileSync(`${ROOT}README.md`, 'utf8')) ?? [];
      await page.setViewportSize({ width: 1_366, height: 800 });
      await page.goto(pathToFileURL(join(await failedRun(command), 'report.html')).href);
      await firstScreen(page, ofReadme);
    }

    // The diagrams in SVG are their own sources.
    const screenshots = readdirSync(PICTURES).filter((name) => !name.endsWith('.svg'));
    expect(made.sort()).toEqual(screenshots.sort());
    if (isUpdate) writeFileSync(MANUAL, updated);
    else expect(manual).toBe(updated);
  },
);

/** Without the commands at the end, which have the path of the run. Then goes on to the whole run. */
async function firstScreen(page: Page, path: string): Promise<void> {
  const { y = 0, height = 0 } = (await page.locator('.story').boundingBox()) ?? {};
  await page.screenshot({ path, fullPage: true, clip: { x: 0, y: 0, width: 1_366, height: y + height + 10 } });
  await page.getByRole('button', { name: 'Whole run' }).click();
}

async function messages(page: Page, path: string): Promise<void> {
  await page.getByRole('button', { name: 'Show on the timeline' }).first().click();
  await page.getByRole('button', { name: 'Zoom in to read them' }).click();
  await page.getByRole('button', { name: 'Zoom in to read them' }).waitFor({ state: 'detached' });
  await page.locator('#messages ~ .plot').screenshot({ path });
}
