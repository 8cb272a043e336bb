/** The command that a valid run suggests. A real shell splits it, as it would for the user. */
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import type { Campaign } from '../campaign/campaign.ts';
import { commandLine } from '../report/layout.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const wordsOf = (command: string): string[] =>
  execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' })
    .trimEnd()
    .split('\n');

async function suggested(flags: string): Promise<string[] | undefined> {
  const { out } = await sandbox.run(`test --time-limit 1 --seed 1 ${flags}`);
  const [, command] = /^Search more\s+npx --no-install harness ((?:.*\\\n)*.*)/m.exec(out) ?? [];
  return command === undefined ? undefined : wordsOf(command);
}

test('is a campaign with the same target, workload, settings and size, and it runs', async () => {
  const words = (await suggested('--target locks --ttl-ms 700 --holder trusting --nodes 3')) ?? [];
  const limits = ['--runs', '1', '--time-limit', '1', '--most-kept', '0', '--store', sandbox.path('store'), '--json'];
  const { campaign }: { campaign: Campaign } = JSON.parse((await sandbox.run([...words, ...limits])).out);
  expect(campaign).toMatchObject({
    minutes: 1,
    entries: [{ target: 'locks', settings: { 'ttl-ms': [700], holder: ['trusting'] }, nodes: { choices: [3] } }],
  });
  expect(campaign.entries[0]?.workloads).toHaveLength(1);
});

test('is a series if a campaign would not check the same', async () => {
  expect((await suggested('--at-most longestGapMs=5000'))?.join(' ')).toMatch(/^test .*=5000 --test-count 100$/);
});

test('is missing if the run is not valid', async () => {
  expect(await suggested('--nemesis kill:none')).toBeUndefined();
});

test('a quoted path survives a narrow terminal', () => {
  const command = "--target './a long path --with it'\\''s spaces.ts' --minutes 1";
  expect(wordsOf(commandLine(command, 20))).toEqual([
    '--target',
    "./a long path --with it's spaces.ts",
    '--minutes',
    '1',
  ]);
});

test.each([
  ['reads', /--setting must be a name and a value/],
  ['raeds=lease', /has no setting raeds \(did you mean reads/],
  ['reads=1', /must be one of/],
])('a campaign refuses --setting %s', async (setting, sentence) => {
  expectRefusal(await sandbox.run(`campaign --target raft --runs 1 --setting ${setting}`), sentence);
});
