/** The commands fit a screen of 80 by 30, in a terminal and in a pipe. */
import { existsSync, realpathSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { NodeList } from '../explain/activity/list.ts';
import { storedCause } from '../explain/cause/stored-cause.ts';
import { rowsOnScreen, Sandbox } from '../testing/cli.ts';
import { main } from './main.ts';

const sandbox = new Sandbox();
const FAILING = 'test --bug answered-before-replication --nodes 3 --time-limit 2 --seed 1 --fail-fast';

async function shown(line: string, { screens = 1, columns = 0 } = {}): Promise<string> {
  const options = { isExplained: true, ...(columns > 0 && { columns }) };
  const { out } = await sandbox.run(`${line} --no-color --store ${sandbox.path('store')}`, options);
  expect(rowsOnScreen(out), out).toBeLessThan(30 * screens);
  return out.replaceAll(/[\s\\]+/g, ' ').trim();
}

test.each([
  ['test --nemesis all --nemesis-interval 0.3', /Checked .* Faults .* Report .* Verdict \w+/],
  ['test --target locks', /Not tried .*report\.html .* Verdict VALID: no violation in 1 run$/],
  ['test --nemesis kill:none', /^UNKNOWN .* What to do .* Verdict UNKNOWN \(nemesis\)/],
  ['test --nemesis kill:none --test-count 8 --jobs 1', /further runs not shown.* UNKNOWN 8 runs/],
])('%s', async (line, text) => {
  for (const columns of [0, 80])
    expect(await shown(`${line} --time-limit 1 --nodes 3 --seed 1`, { columns })).toMatch(text);
});

test('test, inspect and shrink tell the shrunk run', async () => {
  const told = await shown(FAILING);
  const run = realpathSync(sandbox.path('store', 'latest'));
  const { symptom, cause } = storedCause({ path: run }) ?? expect.unreachable();
  const inspected = await shown('inspect', { screens: 2 });
  for (const text of [told, inspected, await shown('shrink latest --effort 1')]) expect(text).toContain(cause);
  for (const text of [told, inspected]) expect(text).toContain(symptom);
  expect(told).toMatch(/Replay npx --no-install harness test .* Explain npx --no-install harness inspect/);
  expect(inspected).toMatch(
    /Next step \(--verbose lists more\) List what n\d saw and did: npx --no-install harness inspect \S+ --node n\d$/,
  );
  expect(inspected).not.toMatch(/harness shrink|Around the violation/);
  expect(await shown(`replay ${run}/reproduction.json`)).toContain('Reproduced yes');
  // The list of a node is of the run that the steps tell.
  const listed = async () =>
    (await sandbox.json<{ activity: NodeList }>(`inspect ${run} --node n1`)).result.activity.of;
  expect(await listed()).toBe('shrunk');
  writeFileSync(`${run}/cause.json`, JSON.stringify({ ...storedCause({ path: run }), isReplayed: true }));
  expect(await listed()).toBe('original');
});

test('the verdict is printed before shrinking begins', async () => {
  const printed: (readonly [text: string, isShrunk: boolean])[] = [];
  const write = (text: string) => printed.push([text, existsSync(sandbox.path('store/latest/reproduction.json'))]);
  const stdout = { write, isTTY: false, columns: undefined };
  const io = { stdout, stderr: stdout, bar: undefined, env: {}, cwd: sandbox.path(), stdin: () => process.stdin };
  await main([...FAILING.split(' '), '--store', sandbox.path('store')], {
    ...io,
    interrupted: new AbortController().signal,
  });
  expect([printed[0], printed.at(-1)?.[1]]).toEqual([[expect.stringMatching(/^INVALID/), false], true]);
});

test('a campaign ends with one line for each bug, and its verdict', async () => {
  const text = await shown(
    'campaign --target raft --bug answered-before-replication --runs 2 --most-kept 0 --seed 1 --jobs 1',
  );
  expect(text).toMatch(
    /planted bug answered-before-replication: found in \d runs? Verdict VALID: 1 planted bug found in 2 runs$/,
  );
});

test('a campaign without a finding ends with its verdict', async () => {
  const text = await shown('campaign --target raft --nemesis none --time-limit 1 --runs 1 --seed 1 --jobs 1');
  expect(text).toMatch(/Verdict VALID: no violation in 1 run$/);
});
