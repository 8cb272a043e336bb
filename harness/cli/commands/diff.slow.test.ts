/** `harness diff`: the first effect of a planted bug, and runs that cannot be compared. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunDifference } from '../../explain/difference.ts';
import { runTest } from '../../runner/run.ts';
import { regression } from '../../testing/cli/regressions.ts';
import { expectRefusal, Sandbox } from '../../testing/cli.ts';

const sandbox = new Sandbox();
const store = (): string => `--store ${sandbox.path('store')}`;

async function pathOfRun(options = '--time-limit 1'): Promise<string> {
  const { result } = await sandbox.json(`test --nodes 3 --seed 7 ${options}`);
  return String(result.run);
}

test('shows that a leader with the bug answers a read at once, and the correct one asks the others first', async () => {
  const runs = [await pathOfRun(), await pathOfRun('--time-limit 1 --bug stale-leader-serves-reads')].join(' ');
  const { result } = await sandbox.json<{ readonly plan: unknown; readonly difference: RunDifference }>(
    `diff ${runs} ${store()}`,
  );
  const { same, before, a, b } = result.difference;
  expect(result.plan).toEqual([{ what: 'bug', a: 'none', b: 'stale-leader-serves-reads' }]);
  expect(same).toBeGreaterThan(100);
  const texts = [before.at(-1), a[0], b[0]].map((event) => event?.text);
  expect(texts[0]).toMatch(/^n\d gets read \(.+\) from client \d\.$/);
  expect(texts[1]).toMatch(/^n\d sends appendEntries \(.+\) to n\d\.$/);
  expect(texts[2]).toMatch(/^n\d sends result \(.+\) to client \d\.$/);
  const { code, out } = await sandbox.run(`diff ${runs} ${store()}`);
  expect(code).toBe(0);
  expect(out).toMatch(/^plan +A +B\nbug +none +stale-leader-serves-reads\n\nThe first \d+ events are the same\./);
});

test('finds no difference between a run and its repetition, and the end of a shorter run', async () => {
  const run = await pathOfRun();
  const again = await sandbox.run(`diff ${run} ${await pathOfRun()} ${store()}`);
  expect(again.out).toBe('The plans are the same.\n\nBoth runs have the same events.\n');
  const longer = await sandbox.run(`diff ${run} ${await pathOfRun('--time-limit 2')} ${store()}`);
  expect(longer.out).toMatch(/timeLimitSeconds +1 +2\n/);
  expect(longer.out).toContain('Then the runs differ:');
});

test('refuses anything but two runs of the simulation', async () => {
  const run = await pathOfRun();
  expectRefusal(await sandbox.run(`diff ${run} ${store()}`), 'harness diff needs two runs');
  expectRefusal(await sandbox.run(`diff ${run} nothing ${store()}`), 'nothing: no such directory');
});

/** Replays a regression with and without its planted bug. */
async function runsOf(name: string): Promise<readonly string[]> {
  const plan = regression(name);
  const results = [
    await runTest(plan, { store: sandbox.path('store') }),
    await runTest({ ...plan, bug: null }, { store: sandbox.path('store') }),
  ];
  return results.map(({ run }) => String(run));
}

async function firstDifference(runs: readonly string[]): Promise<readonly (string | undefined)[]> {
  const { result } = await sandbox.json<{ readonly difference: RunDifference }>(`diff ${runs.join(' ')} ${store()}`);
  return [result.difference.a[0]?.text, result.difference.b[0]?.text];
}

test.each([
  [
    'paxos-own-value-preferred',
    /^n1 sends accept \(.+, value 357\) to n2\.$/,
    /^n1 sends accept \(.+, value 356\) to n2\.$/,
  ],
  [
    'raft-candidate-log-not-compared',
    /^n4 sends vote \(term 2, voteGranted true/,
    /^n4 sends vote \(term 1, voteGranted false/,
  ],
])('compares the contents of messages: %s', async (name, faulty, correct) => {
  expect(await firstDifference(await runsOf(name))).toEqual([
    expect.stringMatching(faulty),
    expect.stringMatching(correct),
  ]);
});

test('shows no contents that the code does not send any more, and says when it cannot compare them', async () => {
  const runs = await runsOf('paxos-own-value-preferred');
  const [planFile, checksums] = ['plan.json', 'checksums.bin'].map((file) => join(runs[0] ?? '', file)) as [
    string,
    string,
  ];
  // As if the code had been repaired since the run.
  writeFileSync(planFile, JSON.stringify({ ...JSON.parse(readFileSync(planFile, 'utf8')), bug: null }));
  expect((await firstDifference(runs))[0]).toMatch(/^n1 sends accept \(checksum [\da-f]{4}\) to n2\.$/);
  rmSync(checksums);
  expect((await sandbox.run(`diff ${runs.join(' ')} ${store()}`)).err).toContain('their contents are not compared');
});
