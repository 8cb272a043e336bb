/** A Node.js store that never syncs its directory: the terminal, JSON and the page name the rename that it loses. */
import { writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import type { Story } from '../explain/story.ts';
import { axeFindings, hasChromium, launchChromium, openReport } from '../testing/browser.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();

/** The name must not become an element of the page. */
const STORE = `
import fs from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
const [next, state] = ['next', '<b>state'].map((name) => process.argv[2] + '/' + name);
const values = fs.existsSync(state) ? JSON.parse(fs.readFileSync(state, 'utf8')) : {};
createServer(async (request, response) => {
  if (request.method === 'PUT') {
    values[request.url] = await text(request);
    const file = fs.openSync(next, 'w');
    fs.writeSync(file, JSON.stringify(values));
    fs.fsyncSync(file);
    fs.closeSync(file);
    fs.renameSync(next, state);
  }
  response.writeHead(request.url in values || request.url === '/ready' ? 200 : 404).end(values[request.url]);
}).listen(8080);
`;

const TARGET = `
name: renaming
nodes: [1, 1]
ports: 8080
local: { command: "node {{folder}}/store.mjs {{directory}}" }
ready: { http: /ready }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}" }
`;

const LOSS = /n1 loses .*renames? of next to <b>state; its directory was not synced/;

test('each report names the lost rename', async () => {
  writeFileSync(sandbox.path('store.mjs'), STORE);
  writeFileSync(sandbox.path('target.yaml'), TARGET);
  const flags = '--env sim --nemesis disk:lose-names@0.3 --time-limit 1 --rate 30 --key-count 1 --seed 1';
  const { out } = await sandbox.run(`test --target ${sandbox.path('target.yaml')} ${flags}`, { isExplained: true });
  expect(out.split('\nDisk ')[1]?.replaceAll(/\s+/g, ' '), out).toMatch(LOSS);
  const { result: story } = await sandbox.json<Story>(`inspect ${sandbox.path('store/latest')}`);
  expect(story.sentences[0]).toMatch(LOSS);
  expect(story.diskLoss?.files.map(({ path }) => path)).toContain('<b>state');
  if (!hasChromium) return;
  const browser = await launchChromium();
  try {
    const { page, complaints } = await openReport(
      browser,
      pathToFileURL(sandbox.path('store/latest/report.html')).href,
      {},
    );
    expect(await page.locator('header').innerText()).toMatch(LOSS);
    expect(await page.locator('.disk [data-kind="lost"]').allInnerTexts()).toContain('rename next to <b>state ✕ lost');
    expect([...complaints, ...(await axeFindings(page))]).toEqual([]);
  } finally {
    await browser.close();
  }
});
