/**
 * Helpers for tests in a real Chromium: finds and starts the browser, collects errors and requests of a page, and runs
 * the accessibility checks of axe. Without a Chromium the tests are skipped, unless HARNESS_REQUIRE lists `browser`.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { type Browser, type BrowserContext, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { programFor } from './optional.ts';
import { RECORD_CANVAS_TEXTS } from './unreadable-texts.ts';

/** These arguments stop Chromium from sending requests of its own. */
const ARGS = [
  '--no-sandbox',
  '--disable-gpu',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

const executablePath = programFor('browser', ['chromium', 'chromium-browser', 'google-chrome', 'chrome']);

export const hasChromium = executablePath !== undefined;

export function launchChromium(): Promise<Browser> {
  if (executablePath === undefined) throw new Error('Chromium is not installed');
  return chromium.launch({ executablePath, args: ARGS });
}

/** Collects the console messages and errors of all pages, and requests to URLs that are not allowed. */
export function collectPageErrors(context: BrowserContext, isAllowed: (url: string) => boolean): string[] {
  const complaints: string[] = [];
  context.on('console', (message) => complaints.push(message.text()));
  context.on('weberror', (error) => complaints.push(error.error().message));
  context.on('request', (request) => {
    if (!isAllowed(request.url())) complaints.push(`requested ${request.url()}`);
  });
  return complaints;
}

/** Opens a report from the disk, and collects its errors. A request to the network is an error. */
export async function openReport(
  browser: Browser,
  url: string,
  options: Pick<BrowserContextOptions, 'viewport' | 'colorScheme'>,
): Promise<{ readonly page: Page; readonly complaints: readonly string[] }> {
  const page = await browser.newPage({ ...options, bypassCSP: false });
  const complaints = collectPageErrors(page.context(), (asked) => /^(?:file|data|blob):/.test(asked));
  await page.addInitScript(RECORD_CANVAS_TEXTS);
  await page.goto(url);
  await page.waitForSelector('#page[data-ready]');
  return { page, complaints };
}

/** Returns each violated accessibility rule with the elements that violate it. */
export async function axeFindings(page: Page): Promise<readonly string[]> {
  const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
  const summarize = 'violations.map(({ id, nodes }) => [id, ...nodes.map(({ html }) => html)].join(" "))';
  const expression = `${axe}; axe.run().then(({ violations }) => ${summarize})`;
  // Uses the debugger protocol, because the security policy of a page can forbid scripts.
  const debug = await page.context().newCDPSession(page);
  const { result } = await debug.send('Runtime.evaluate', { expression, awaitPromise: true, returnByValue: true });
  return result.value;
}
