/** `harness inspect --node` and the loop of a standstill, in the terminal and in the page. */
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { openRun } from '../../histories/index.ts';
import { raft } from '../../targets/raft/index.ts';
import type { Activity } from '../explain/activity/activity.ts';
import { keepActivity } from '../explain/activity/keeping.ts';
import { type Story, storyOf } from '../explain/story.ts';
import { runTest } from '../runner/run.ts';
import { axeFindings, hasChromium, launchChromium, openReport } from '../testing/browser.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';
import { PING_TARGET } from '../testing/ping-target.ts';
import { tinyRun } from '../testing/search/event-faults.ts';

const sandbox = new Sandbox();
const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const STALE_READ = join(ROOT, 'histories/regressions/raft-stale-leader-serves-reads.json');

const latest = (name = '') => sandbox.path('store', 'latest', name);
const inspect = (flags: string) => sandbox.run(`inspect ${latest()} ${flags}`);
const listed = async (flags: string, run = latest()) =>
  (await sandbox.json<{ activity: Activity }>(`inspect ${run} ${flags}`)).result.activity;
const entriesIn = ({ steps }: Activity, ...kinds: string[]) =>
  steps.flatMap(({ timeNs, entries }) =>
    entries.filter(({ kind }) => kinds.includes(kind)).map((one) => ({ timeNs, ...one })),
  );
const edit = (file: string, from: RegExp, to: string) =>
  writeFileSync(file, readFileSync(file, 'utf8').replace(from, to));
const standStill = () =>
  sandbox.run(
    `test --target ${sandbox.write('ping.mjs', PING_TARGET)} --seed 1 --time-limit 1 --rate 5 --op-timeout 0.5 --recovery 6`,
  );

test('a replay and the stored files agree on each message of a passing run', async () => {
  await sandbox.run(
    'test --seed 1 --nodes 3 --time-limit 2 --rate 30 --nemesis late@0.3,kill@0.5,partition@0.5 --test-count 1',
  );
  const span = '--node n2 --from 0.3 --to 1.9';
  const replayed = await listed(span);
  expect(replayed).toMatchObject({ source: 'replay', fromNs: 3e8, toNs: 19e8, notes: [] });
  expect(await listed('--node n2')).toMatchObject({ source: 'replay', fromNs: 0 });
  // A replay records less before its span, which must not change the span.
  const whole = await listed('--node n2 --from 0 --to 1.9');
  const inSpan = ({ steps }: Activity) => steps.flatMap(({ timeNs, entries }) => (timeNs >= 3e8 ? entries : []));
  expect(inSpan(replayed)).toEqual(inSpan(whole));
  edit(latest('plan.json'), /"seed": 1/, '"seed": 2');
  const stored = await listed(span);
  expect(stored.notes[0]).toMatch(
    /^The original run cannot be repeated: a replay differs from the stored run from 0\./,
  );
  const messages = (activity: Activity) => entriesIn(activity, 'in', 'out').map(({ fields: _, ...others }) => others);
  expect(messages(replayed)).toEqual(messages(stored));
  for (const mark of ['copy', 'isLate', 'lost'])
    expect(
      messages(stored).some((one) => mark in one),
      mark,
    ).toBe(true);
  expect(entriesIn(replayed, 'in').every(({ fields }) => fields !== undefined)).toBe(true);
});

test('a standstill shows its loop and each status, and text from nodes stays text', async () => {
  const { out } = await standStill();
  const short = /What repeats[\s\S]+?Nodes at.*(?:\n {2}.+)+/.exec(out)?.[0].split('\n') ?? [];
  expect(short.join('\n')).toMatch(/n1 -> n2,n3: ask [\s\S]+n2,n3 -> n1: refuse isGranted=false/);
  expect(short.length).toBeLessThanOrEqual(12);
  expect(short.filter((line) => line.length > 80)).toEqual([]);
  const told = (await inspect('--no-shrink')).out;
  expect(told).toContain('n3: stuck members=[n1 n2] next={n2=18446744073709551615}');
  const { standstill } = (await sandbox.json<Story>(`inspect ${latest()} --no-shrink`)).result;
  expect(standstill?.loop?.messages[0]).toMatchObject({ from: 'n1', name: 'ask', everyMs: 100, growing: ['round'] });
  const list = (await inspect('--node n2')).out;
  expect(list).toMatch(
    /from n1 +ask round=1 [\s\S]+write +journal refused=n1\n +sync +journal\n.+ synced +journal\n +to n1 +refuse/,
  );
  expect(list).toMatch(/\d+ repetitions: /);
  expect((await inspect('--node n1 --verbose')).out.match(/timer +tick after 100 ms/g)?.length).toBeGreaterThan(60);
  for (const text of ['\u001b', '\n9.9999', 'hunter2']) expect(out + told + list).not.toContain(text);

  // The kept activity needs no code. Without it, the stored messages remain.
  edit(latest('plan.json'), /ping\.mjs/g, 'gone.mjs');
  expect((await inspect('--node n2')).out).toBe(list);
  writeFileSync(latest('activity-original.jsonl.gz'), 'damaged');
  expect((await inspect('--node n2')).out).toMatch(/cannot be repeated[\s\S]+Not stored: timers[\s\S]+from n1/);
});

test('a majority that stands still is told at that time, and not at the end of the run', async () => {
  const { claims, variants, monitor, ...plain } = raft;
  const bugs = [{ name: 'leader-not-counted', rule: 'A leader counts its own copy.' }];
  const { plan, target } = await tinyRun(
    { ...plain, name: 'own', bugs, promises: 'consensus' },
    {
      nodes: 3,
      nemesis: 'pause:n3@6',
      timeLimitSeconds: 20,
      rate: 10,
      recoverySeconds: 2,
      bug: ['leader-not-counted'],
    },
  );
  const run = openRun(String((await runTest(plan, { store: sandbox.path('store'), target })).run));
  expect(await keepActivity({ run, plan, target, checker: 'majority' }, { warn: expect.unreachable })).toBe(true);
  const { loop, nodes } = storyOf(run, { checker: 'majority' }).standstill ?? {};
  expect(loop?.silent).toEqual(['n3']);
  expect(loop?.messages.map(({ name }) => name)).toEqual(expect.arrayContaining(['appendEntries', 'appended']));
  expect(nodes?.[2]?.status).toMatchObject({ paused: true, members: ['n1', 'n2', 'n3'] });
});

test('lists the shrunk run, offers the original, and says what has changed', async () => {
  await sandbox.run(`replay ${STALE_READ} --no-shrink`);
  copyFileSync(STALE_READ, latest('reproduction.json'));
  const { out } = await inspect('--node n1');
  expect(out).toMatch(/^n1 in the shrunk run[\s\S]+INVALID +Stale read[\s\S]+--original\n$/);
  expect((await listed('--node n1', STALE_READ)).steps).toEqual((await listed('--node n1')).steps);
  expectRefusal(await inspect('--node n1 --from 999'), /after the end of the shrunk run, at [\d.]+ s\s*$/);
  edit(latest('plan.json'), /"package": "[^"]+"/, '"package": "0.0.1"');
  expect((await inspect('--node n1 --original')).out).toMatch(
    /^n1 in the original run.*\nSince the run, the harness was 0\.0\.1/,
  );
  edit(latest('reproduction.json'), /"bug": "[^"]+"/, '"bug": null');
  const repaired = await listed('--node n1');
  expect(repaired.of).toBe('original');
  expect(repaired.notes).toContain('The shrunk run cannot be repeated: it no longer fails in the same way.');
  for (const [flags, message] of [
    ['--node n9', /unknown node n9: the original run has n1, n2/],
    ['--from 1', /add --node/],
    ['--node n1 --from 2 --to 1', /--from is after --to/],
    ['--node n1 --from 999', /after the end of the original run/],
    ['--node n1 --model register', /remove --model/],
  ] as const)
    expectRefusal(await inspect(flags), message);
});

test('nodes in lockstep have their bodies also without their program', async () => {
  const lockstep = { command: ['python3', '-X', 'utf8', join(ROOT, 'harness/testing/lockstep-node.py')] };
  const target = {
    name: 'notebook',
    nodes: [1, 1],
    workloads: ['rw-register'],
    lockstep,
    environment: { FLAW: 'bytes' },
  };
  await sandbox.run(
    `test --seed 1 --time-limit 1 --rate 5 --test-count 1 --target ${sandbox.write('t.json', JSON.stringify(target))}`,
  );
  expect((await inspect('--node n1')).out).toMatch(/from n1 +own big=18446744073709551615[\s\S]+ synced /);
  rmSync(sandbox.path('t.json'));
  edit(latest('plan.json'), /t\.json/g, 'gone.json');
  expect((await inspect('--node n1')).out).toMatch(/Not stored[\s\S]+from n1 +own big=18446744073709551615/);
});

test('a simulated service has its requests and answers', async () => {
  await sandbox.run(
    `test --seed 1 --time-limit 1 --rate 10 --test-count 1 --target ${join(ROOT, 'examples/http-kv/target.yaml')}`,
  );
  expect(openRun(latest()).plan.env).toBe('sim');
  expect((await inspect('--node n1')).out).toMatch(/from c\d+ +(?:GET|PUT) \/[\s\S]+to c\d+ +200 OK/);
});

test.skipIf(!hasChromium)(
  'in the page, a node or a step opens the list, and a message leads to its sender',
  async () => {
    const browser = await launchChromium();
    onTestFinished(() => browser.close());
    const url = () => pathToFileURL(join(openRun(latest()).path, 'report.html')).href;
    await standStill();
    const { page, complaints } = await openReport(browser, url(), { viewport: { width: 1280, height: 900 } });
    const panel = page.locator('.activity');
    const current = panel.locator('[aria-current]');
    const followMessage = async (from: string): Promise<string | null> => {
      await panel
        .getByRole('button', { name: `from ${from}` })
        .nth(1)
        .click();
      await panel.getByRole('heading', { name: `${from} in the` }).waitFor();
      return current.textContent();
    };
    expect(await page.locator('main').textContent()).toMatch(/What repeats.+n1 -> n2,n3: ask .+members=\[n1 n2\]/);
    await page.getByRole('button', { name: 'What n2 saw' }).click();
    const rows = String(await panel.locator('ol').textContent());
    expect(rows).toContain('<img src=x');
    expect((await inspect('--node n2')).out.replaceAll(/\s/g, '')).toContain(rows.replaceAll(/\s/g, ''));
    expect(await page.locator('img').count()).toBe(0);
    expect(await followMessage('n1')).toMatch(/^0\.2000timer tick.+to n2,n3 ask round=2 /);
    await panel.getByRole('button', { name: 'Back' }).click();
    await expect.poll(() => current.textContent()).toMatch(/from n1 ask round=2 /);
    await panel.getByTitle('Show these steps').last().click();
    await panel.getByText('ask round=9 ').waitFor();

    await sandbox.run(`replay ${STALE_READ} --no-shrink`);
    await page.goto(url());
    await page.getByRole('button', { name: 'What n2 saw' }).click();
    expect(await followMessage('n1')).toMatch(/to \S*n2/);
    expect(await panel.textContent()).toContain('Not stored');

    copyFileSync(STALE_READ, latest('reproduction.json'));
    await inspect('');
    await page.goto('about:blank');
    await page.goto(url());
    await page.locator('.steps .bad button').click();
    expect(await current.textContent()).toMatch(/from c\d+ read .+to c\d+ /);
    expect(await panel.getByRole('heading').textContent()).toMatch(/^n1 in the shrunk run/);
    expect([...complaints, ...(await axeFindings(page))]).toEqual([]);
  },
);
