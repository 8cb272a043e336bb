/**
 * `npm run bench report`: measures how long it takes to write the report of a run with 100,000 operations and to open
 * it in headless Chromium, its size, and the frames per second while a user drags the timeline. The run is a simulation
 * with partitions and kills. `-- --operations N` changes its size. Frames are counted at several zoom levels, because
 * these draw different things: thousands of bars, or a few operations with text.
 *
 * It also measures how long the list of one node takes to open, in the terminal and in the page, for runs of ten times
 * the usual length. `-- --nodes-only` measures only that.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { type Browser, chromium, type Page } from 'playwright-core';
import { DEFAULTS } from '../harness/plan/plan.ts';
import { planOf } from '../harness/plan/plan-of.ts';
import { writeReport } from '../harness/report/html/index.ts';
import { runTest } from '../harness/runner/run.ts';
import { openRun } from '../histories/store.ts';

const { values } = parseArgs({
  options: { operations: { type: 'string', default: '100000' }, 'nodes-only': { type: 'boolean' } },
});
const operations = Number(values.operations);
const RATE = 200;
const REPEATS = 5;
const FRAMES = 120;
const SCALES = [0.5, 0.1, 0.01];
const MAX_OPEN_MS = 2_000;
const MIN_FRAMES_PER_SECOND = 30;
const MAX_BYTES = 2_000_000;
const PRINT_PROCESSOR_MS =
  'data:text/javascript,process.on("exit",()=>{const u=process.cpuUsage();console.log(Math.round((u.user+u.system)/1e3))})';

const line = (what: string, value: string, isMet?: boolean): void => {
  console.log(`${what.padEnd(52)} ${value.padStart(16)}${isMet === undefined ? '' : isMet ? '  ok' : '  MISSED'}`);
};

const median = (numbers: readonly number[]): number => numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? 0;

const folder = mkdtempSync(join(tmpdir(), 'harness-bench-report-'));
try {
  if (!values['nodes-only']) await measureReport();
  await measureLists();
} finally {
  rmSync(folder, { recursive: true, force: true });
}

async function measureReport(): Promise<void> {
  // Add time, because clients call fewer operations while the cluster has no leader.
  const timeLimitSeconds = (1.35 * operations) / RATE;
  const plan = planOf({
    ...DEFAULTS,
    nemesis: 'partition,kill',
    concurrency: '20',
    rate: RATE,
    keyCount: 20,
    timeLimitSeconds,
    seed: 1,
  });
  const result = await runTest(plan, { store: folder });
  const run = openRun(result.run ?? '');
  const writeTimes: number[] = [];
  let file = '';
  for (let i = 0; i < REPEATS; i++) {
    const startedAt = performance.now();
    file = writeReport(run, join(folder, 'report.html'));
    writeTimes.push(performance.now() - startedAt);
  }
  const { size } = statSync(file);
  line('operations', result.operations.toLocaleString('en'));
  line('writing the report (median)', `${Math.round(median(writeTimes))} ms`);
  line('size', `${size.toLocaleString('en')} bytes`, size < MAX_BYTES);
  const url = pathToFileURL(file).href;
  await inBrowser(async (browser) => {
    const openTimes: number[] = [];
    for (let i = 0; i < REPEATS; i++) {
      const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
      openTimes.push(await open(page, url));
      if (i === REPEATS - 1) for (const scale of SCALES) await drag(page, scale);
      await page.close();
    }
    line('opening it (median)', `${Math.round(median(openTimes))} ms`, median(openTimes) < MAX_OPEN_MS);
  });
}

async function measureLists(): Promise<void> {
  const timeLimitSeconds = 10 * DEFAULTS.timeLimitSeconds;
  const command = fileURLToPath(new URL('../../bin/harness.js', import.meta.url));
  // With two nodes, this bug is a standstill, so the violation is at the very end.
  for (const bug of [[], ['leader-not-counted']]) {
    const plan = planOf({
      ...DEFAULTS,
      nemesis: 'partition',
      nodes: bug.length > 0 ? 2 : 5,
      bug,
      timeLimitSeconds,
      seed: 1,
    });
    const { run, valid, counts } = await runTest(plan, { store: folder });
    line(`a run of ${timeLimitSeconds} s, valid: ${valid}`, `${counts.messagesSent?.toLocaleString('en')} messages`);
    const inspect = (what: string, ...flags: string[]): void => {
      const startedAt = performance.now();
      const words = ['--import', PRINT_PROCESSOR_MS, command, 'inspect', run ?? '', '--node', 'n2', ...flags];
      const processorMs = execFileSync(process.execPath, words).toString().split('\n').at(-2);
      line(`  inspect, ${what} (processor: ${processorMs} ms)`, `${Math.round(performance.now() - startedAt)} ms`);
    };
    inspect('the first time');
    if (valid === true) inspect('its last second', '--from', String(timeLimitSeconds - 1));
    else inspect('again');
    await inBrowser(async (browser) => {
      const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
      await open(page, pathToFileURL(writeReport(openRun(run ?? ''))).href);
      const ms = await page.evaluate<number>(`new Promise((done) => {
        const startedAt = performance.now();
        document.querySelector('[aria-label="What n2 saw"]').click();
        const wait = () => document.querySelector('.activity li') ? done(performance.now() - startedAt) : requestAnimationFrame(wait);
        wait();
      })`);
      line('  a click on the node in the page', `${Math.round(ms)} ms`, ms < MAX_OPEN_MS);
    });
  }
}

async function inBrowser(measure: (browser: Browser) => Promise<void>): Promise<void> {
  const executablePath = browserOnPath();
  if (executablePath === undefined) {
    console.log('Chromium is not in the PATH, so the report was not opened.');
    return;
  }
  const args = ['--no-sandbox', '--disable-gpu', '--no-first-run', '--disable-background-networking'];
  const browser = await chromium.launch({ executablePath, args });
  try {
    await measure(browser);
  } finally {
    await browser.close();
  }
}

/** Returns the time from the navigation to the first frame after everything was drawn. */
async function open(page: Page, url: string): Promise<number> {
  await page.goto(url);
  await page.waitForSelector('#page[data-ready] .u-over');
  return page.evaluate<number>(
    `new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => done(performance.now()))))`,
  );
}

/** Drags the timeline with one pointer movement per frame, and measures the time of each frame. */
async function drag(page: Page, scale: number): Promise<void> {
  const timeline = page.getByRole('img', { name: /^Timeline of/ }).locator('.u-over');
  await timeline.evaluate((element) => (element as { scrollIntoView(): void }).scrollIntoView());
  await page.getByRole('button', { name: 'Whole run' }).click();
  for (let zoom = 1; zoom > scale; zoom /= 2) await page.getByRole('button', { name: 'Zoom in', exact: true }).click();
  const frames = await page.evaluate<number[]>(`new Promise((done) => {
    const area = document.querySelector('[aria-label^="Timeline of"] .u-over');
    const { left, top, width } = area.getBoundingClientRect();
    const send = (type, x) => area.dispatchEvent(new PointerEvent(type,
      { pointerId: 1, isPrimary: true, button: 0, bubbles: true, clientX: left + x, clientY: top + 40 }));
    area.setPointerCapture = () => {};
    const frames = [];
    let [x, last] = [width / 2, performance.now()];
    send('pointerdown', x);
    const step = (now) => {
      frames.push(now - last);
      last = now;
      if (frames.length > ${FRAMES}) { send('pointerup', x); done(frames.slice(1)); return; }
      x += (frames.length % ${FRAMES} < ${FRAMES / 2} ? -4 : 4);
      send('pointermove', x);
      requestAnimationFrame(step);
    };
    requestAnimationFrame(step);
  })`);
  const perSecond = 1_000 / (frames.reduce((sum, ms) => sum + ms, 0) / frames.length);
  const slow = frames.toSorted((a, b) => a - b)[Math.floor(0.95 * frames.length)] ?? 0;
  line(
    `dragging ${Math.round(operations * scale).toLocaleString('en')} operations along (p95 ${slow.toFixed(0)} ms)`,
    `${perSecond.toFixed(0)} frames/s`,
    perSecond >= MIN_FRAMES_PER_SECOND,
  );
}

function browserOnPath(): string | undefined {
  const names = ['chromium', 'chromium-browser', 'google-chrome', 'chrome'];
  const files = (process.env.PATH ?? '').split(delimiter).flatMap((place) => names.map((name) => join(place, name)));
  return files.find((file) => statSync(file, { throwIfNoEntry: false })?.isFile() === true);
}
