/** `inspect`, `report`, `export` and JUnit for histories that were recorded elsewhere, and their pages in Chromium. */
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { modelFor } from '../../checkers/index.ts';
import { decodeHistory } from '../../histories/index.ts';
import type { Story } from '../explain/story.ts';
import { type Model, type Op, visualize } from '../index.ts';
import { hasChromium, launchChromium, openReport } from '../testing/browser.ts';
import { build, root } from '../testing/built.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
beforeAll(build);
afterEach(() => vi.unstubAllEnvs());

const CART = join(root, 'examples/histories/cart.csv');
const read = (name: string): string => readFileSync(sandbox.path(name), 'utf8');
const fixtures = ['good', 'answers', '../codecs/etcd/fixtures'].flatMap((folder) =>
  readdirSync(join(root, 'histories/fixtures', folder)).map((name) => `${folder}/${name}`),
);

test.each(fixtures)('%s has one verdict in all commands', async (name) => {
  const printed = async (...words: string[]) =>
    JSON.parse((await sandbox.run([...words, join(root, 'histories/fixtures', name), '--json'])).out);
  const { valid, error, reading } = await printed('check');
  expect(reading).toBeUndefined();
  for (const words of [
    ['inspect'],
    ['report', '--out', 'a.html'],
    ['export', '--out', 'a.md'],
    ['export', '--out', 'a.xml'],
  ]) {
    const other = await printed(...words);
    expect([other.verdict ?? other.valid, other.error]).toEqual([valid, error]);
  }
  if (error !== undefined) return;
  expect(read('a.md')).toMatch(valid === 'unknown' ? /^### . UNKNOWN/ : valid ? /^### . VALID/ : /^### . INVALID/);
  expect(/<(failure|error) /.exec(read('a.xml'))?.[1]).toBe(
    valid === 'unknown' ? 'error' : valid ? undefined : 'failure',
  );
});

function jepsenFolder(): string {
  const events = [
    '0 :type :invoke :f :write :value 1',
    '0 :type :ok :f :write :value 1',
    ':nemesis :type :info :f :start-partition :value :one',
    ':nemesis :type :info :f :start-partition :value "<b>n1</b> is alone"',
    '0 :type :invoke :f :write :value 2',
    '0 :type :ok :f :write :value 2',
    '140234000000001 :type :invoke :f :read :value nil',
    '140234000000001 :type :ok :f :read :value 1',
  ];
  mkdirSync(sandbox.path('jepsen'));
  sandbox.write('jepsen/history.edn', events.map((text, at) => `{:time ${at * 1e8} :process ${text}}\n`).join(''));
  return sandbox.path('jepsen');
}

test('a witness names its lines, its clients and the faults of the file', async () => {
  expect((await sandbox.run(['check', CART])).out).toMatch(/\n +6 .* ben +read -> "apple" +<- impossible/);
  expect((await sandbox.run(['inspect', CART])).out).toMatch(/\nben .*read -> "apple" \(line 6\)/);
  expect((await sandbox.run(['export', CART, '--format', 'github'])).out).toContain('"apple" (line 6) |');
  const { result } = await sandbox.json<Story>(`inspect ${jepsenFolder()}`);
  expect(result.witness.map(({ lines }) => String(lines))).toEqual(['1,2', '5,6', '7,8']);
  expect(result.around).toEqual([{ kind: 'fault', timeNs: 3e8, text: 'start-partition: <b>n1</b> is alone' }]);
});

test('the next steps keep the flags', async () => {
  const file = sandbox.write('bare.txt', readFileSync(CART, 'utf8').replace(/.*\n/, ''));
  const { result } = await sandbox.json<Story>(
    `inspect ${file} --format csv -m register --columns client,op,key,value,start,end,status`,
  );
  vi.stubEnv('TMPDIR', sandbox.path());
  expect(result.next).toHaveLength(2);
  for (const { command } of result.next)
    expect((await sandbox.json(command.replace('npx --no-install harness ', ''))).result.valid).toBe(false);
  expect(read('bug.md')).toContain('model register');
});

test('flags judge a stored run as they do in check, and leave its page alone', async () => {
  const { result } = await sandbox.json('test --time-limit 1 --seed 1');
  const before = read('store/latest/report.html');
  vi.stubEnv('TMPDIR', sandbox.path());
  for (const command of ['check', 'report'])
    expect((await sandbox.json(`${command} ${result.run} --model cas-register:99999`)).result.valid).toBe(false);
  expect(read('store/latest/report.html')).toBe(before);
});

test('nothing is written beside the history, or over it', async () => {
  const folder = jepsenFolder();
  mkdirSync(sandbox.path('tmp'));
  vi.stubEnv('TMPDIR', sandbox.path('tmp'));
  for (const command of ['inspect', 'report', 'export --format svg --plot witness'])
    expect((await sandbox.run(`${command} ${folder}`)).code).toBe(0);
  expect([...readdirSync(sandbox.path()), ...readdirSync(folder)]).toEqual(['jepsen', 'tmp', 'history.edn']);
  const file = join(folder, 'history.edn');
  for (const line of [`export ${folder} --out`, `report ${file} --out`])
    expectRefusal(await sandbox.run(`${line} ${file}`), 'it is the history that is read');
  for (const checked of [file, folder, CART])
    expectRefusal(await sandbox.run(`check --junit ${file} ${checked}`), 'it exists and is no XML');
  expectRefusal(await sandbox.run(`export ${file} --format csv`), 'use --input-format csv');
  expectRefusal(await sandbox.run(`export ${file} --node n1`), 'has no events of nodes');
});

const harness = (words: readonly string[], input = '') =>
  execa('node', [join(root, 'bin/harness.js'), ...words], { cwd: sandbox.path(), input, reject: false });

test('check --junit has a suite for each file, also for a refused one', async () => {
  sandbox.write('broken.edn', '{:process');
  expect((await harness(['check', CART, 'broken.edn', '--junit', 'all.xml'])).exitCode).toBe(254);
  expect(read('all.xml')).toMatch(/<testsuites tests="2" failures="1" errors="1".*\(line 6\).*broken\.edn/s);
  expect((await harness(['check', CART, '--junit', 'one.xml'])).exitCode).toBe(1);
  expect(read('one.xml')).toContain('<failure message="Stale read');
  expect((await harness(['check', 'broken.edn', '--junit', 'one.xml'])).exitCode).toBe(254);
  expect(read('one.xml')).toMatch(/failures="0" errors="1".*broken\.edn:1/s);
});

test('exports no EDN that would lose a violation', async () => {
  sandbox.write('counts.csv', 'op,result,start,end\nincrementAndGet,1,1,2\nincrementAndGet,1,3,4\n');
  expectRefusal(await sandbox.run(`export ${sandbox.path('counts.csv')} --format edn`), 'EDN would lose');
});

test('an advised flag stays on one line', async () => {
  const value = 'a long value '.repeat(9).trim();
  sandbox.write('long.csv', `op,value,start,end\nget,${value},1,2\nput,b,3,4\n`);
  expect((await sandbox.run(`check ${sandbox.path('long.csv')}`)).out).toContain(`'cas-register:"${value}"'`);
});

test('visualize passes no history that observed nothing', async () => {
  const { history } = decodeHistory('op,value,start,end\nput,1,1,2\n', 'f');
  expect((await visualize(history, modelFor('register'))).valid).toBe('unknown');
});

test('reads standard input, and offers no command that needs it again', async () => {
  const { stdout } = await harness(['inspect', '-', '--json'], readFileSync(CART, 'utf8'));
  expect(JSON.parse(stdout)).toMatchObject({ source: 'stdin', verdict: false, next: [] });
});

type Tickets = { draw: { input: null; output: number } };
/** It has the name of a built-in model, which the page must not take for it. */
const tickets: Model<Tickets, number> = {
  name: 'counter',
  summary: 'Gives each number once.',
  fs: ['draw'],
  init: () => 0,
  step: (next, one) => (one.outcome !== 'ok' || one.output === next ? [next + 1] : []),
  key: String,
  describe: (one) => `ticket ${one.outcome === 'ok' ? one.output : '?'}`,
  describeRefusal: (next) => `the next ticket is ${next}`,
};
const draws = [0, 1, 1].flatMap((value, process): Op<Tickets>[] => [
  { index: 2 * process, time: 2 * process, process, type: 'invoke', f: 'draw', value: null },
  { index: 2 * process + 1, time: 2 * process + 1, process, type: 'ok', f: 'draw', value },
]);

test('visualize gives the verdict of the model, and refuses times that it cannot draw', async () => {
  expect((await visualize(draws.slice(0, 4), tickets)).valid).toBe(true);
  await expect(
    visualize(
      draws.map((op) => ({ ...op, time: op.time - 1 })),
      tickets,
    ),
  ).rejects.toThrow('event 0 needs');
});

describe.skipIf(!hasChromium)('the page', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await launchChromium();
  });
  afterAll(() => browser?.close());

  const report = (path: string) => sandbox.run(['report', path, '--out', 'page.html']);
  test.each<[string, () => Promise<unknown>, RegExp]>([
    [
      'a folder of Jepsen',
      () => report(jepsenFolder()),
      /<b>n1<\/b> is alone.*client\s+140234000000001\s+operation\s+6\s+line\s+7/s,
    ],
    ['a table', () => report(CART), /client\s+ben\s.*line\s+6\s.*No legal order.*client ben read "apple"/s],
    [
      "a user's model",
      async () => sandbox.write('page.html', (await visualize(draws, tickets)).html),
      /^(?=.*The model refuses it: the next ticket is 2\.).*INVALID.*ticket 1\s+client\s+2\s.*no model for these/s,
    ],
  ])('of %s shows the wrong operation', async (_name, write, expected) => {
    await write();
    const { page, complaints } = await openReport(browser, pathToFileURL(sandbox.path('page.html')).href, {});
    await page.getByRole('button', { name: 'Show on the timeline' }).first().click();
    await expect.poll(() => page.innerText('#page')).toMatch(expected);
    expect(await page.innerText('#page')).not.toMatch(/replay|Messages|seed/);
    expect(complaints).toEqual([]);
    await page.close();
  });
});
