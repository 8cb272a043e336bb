/** Each option of `harness test` that a campaign does not draw, from its flag or field to the replay of a run. */
import { mkdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Campaign } from '../campaign/campaign.ts';
import { drawRun } from '../campaign/draws/index.ts';
import { Journal, readJournal } from '../campaign/journal.ts';
import { CAMPAIGN_ROWS, type Field, flagText, valueText } from '../core/options.ts';
import { replayLine } from '../plan/replay-line.ts';
import { planIn } from '../plan/stored-plan.ts';
import { expectRefusal, Sandbox, splitLine } from '../testing/cli.ts';
import { campaignFrom } from './campaign-flags.ts';
import { campaign as command } from './commands/campaign.ts';
import { parse } from './parser.ts';

const sandbox = new Sandbox();

/** A value, and the other fields that it needs. */
const CASES: { readonly [field in Field]?: readonly [unknown, object?] } = {
  fabric: ['proxy', { env: 'local' }],
  upgradeTo: ['/bin/sh', { target: 'etcd', env: 'local', nemesis: 'upgrade,kill' }],
  readerShare: [0.25],
  stepLimit: [777],
  failoverSeconds: [0.7],
  readBack: [true],
  recoverySeconds: [45],
  minOkRate: [0.2],
  latencyMs: [3],
  level: ['read-committed', { target: 'postgres', env: 'local' }],
  limits: [{ longestGapMs: 90_000 }],
};

/** Stores a campaign without making a run, and reads it as `--resume` does. */
async function stored(name: string, words: string): Promise<Campaign> {
  const [cwd, folder] = [sandbox.path(), sandbox.path(name, 'campaigns', name)];
  const { stdout, stderr } = process;
  const io = {
    stdout,
    stderr,
    bar: undefined,
    cwd,
    env: {},
    interrupted: AbortSignal.abort(),
    stdin: () => process.stdin,
  };
  const parsed = await parse(splitLine(`campaign ${words} --minutes 1 --seed 1`), [command], '', io);
  if (parsed.kind !== 'command') throw new Error(parsed.text);
  mkdirSync(folder, { recursive: true });
  Journal.create(folder, await campaignFrom(parsed.input, cwd, name)).close();
  return readJournal(folder).campaign;
}

function plansOf(campaign: Campaign) {
  const lane = campaign.entries[0]?.env === 'sim' ? 'simulated' : 'real';
  return Array.from({ length: 20 }, (_, number) => drawRun(campaign, { lane, number }).plan);
}

test.each(CAMPAIGN_ROWS)('--$flag reaches each run and its replay', async (row) => {
  const { field, flag } = row;
  const [value, others] = CASES[field] ?? expect.fail(`add ${field} to CASES`);
  const entry = { target: 'raft', ...others, [flag]: value };
  const flags = Object.entries(entry).map(([name, given]) => `--${name} ${valueText(given)}`);
  const campaign = await stored(flag, flags.join(' '));
  const file = sandbox.write(`${flag}.json`, JSON.stringify({ entries: [entry] }));
  expect((await stored(`${flag}-file`, file)).entries).toEqual(campaign.entries);
  const plans = plansOf(campaign).filter(({ nemesis }) => field !== 'upgradeTo' || nemesis.includes('upgrade'));
  expect(plans.length).toBeGreaterThan(0);
  for (const plan of plans) {
    expect(planIn(JSON.parse(JSON.stringify(plan)), 'plan.json')[field]).toEqual(value);
    expect(replayLine(plan)).toContain(flagText(row, value));
  }
});

test('a resumed campaign judges its runs by the stored limit', async () => {
  await stored('resumed', '--target raft --runs 1 --at-most messagesPerOperation=0.1');
  const folder = sandbox.path('resumed', 'campaigns', 'resumed');
  await sandbox.run(`campaign --resume ${folder} --jobs 1 --most-kept 0 --store ${sandbox.path('resumed')}`);
  expect(readJournal(folder).records).toMatchObject([{ outcome: 'invalid', cause: { checker: 'limits' } }]);
});

const slowTarget = (recovery: number): string =>
  sandbox.write(
    `slow-${recovery}.yaml`,
    `{ name: slow, recovery: ${recovery}, ports: 80, local: { command: sleep 9 }, workloads: [set], wrapper: { request: POST / } }`,
  );

test.each([
  ['', 70],
  ['--recovery 30', 30],
])('a target states its time for recovery, which "%s" makes %d', async (flags, seconds) => {
  for (const plan of plansOf(await stored(`slow${seconds}`, `--target ${slowTarget(70)} ${flags}`))) {
    expect(plan.recoverySeconds).toBe(seconds);
    expect(replayLine(plan)).toContain(`--recovery ${seconds}`);
  }
});

test('a target without time for recovery is refused', async () => {
  expectRefusal(await sandbox.run(`test --target ${slowTarget(0)}`), 'recovery: expected a number of seconds');
});

test.each([
  ['--recovery 0', '--recovery must be a number above 0'],
  ['--upgrade-to /bin/sh', 'has no effect'],
  ['--workload register --level serializable', '--level judges transactions'],
  ['--env local --latency 3', '--latency is for the simulation'],
])('%s is refused before the first run', async (flags, message) => {
  expectRefusal(await sandbox.run(`campaign --target raft --runs 1 ${flags}`), message);
});
