/** A blind search in this thread. Its clock counts runs, so nothing here depends on the speed of the machine. */
import { mkdtempSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import {
  blindCampaign,
  NO_SIGHTINGS,
  type SearchHost,
  type SearchRequest,
  searchBlind,
} from '../campaign/blind/search.ts';
import { drawRun } from '../campaign/draws/index.ts';
import { loadTargetFile } from '../definitions/loading/loaded.ts';
import { targets } from '../definitions/names.ts';
import { falseAlarms, foundDefects } from '../report/campaign/blind.ts';
import { styleOf } from '../report/layout.ts';
import { runTest } from '../runner/run.ts';
import { IDS_TARGET } from '../testing/cli/ids.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';
import { isSuccess } from './blind-bugs.ts';
import { campaignFrom } from './campaign-flags.ts';
import { Values } from './config.ts';

const sandbox = new Sandbox();

async function search(bug: string, request: Partial<SearchRequest> = {}, host: Partial<SearchHost> = {}) {
  const target = sandbox.write('ids.mjs', IDS_TARGET);
  await loadTargetFile(target, sandbox.path());
  let [sightings, ms, runs] = [NO_SIGHTINGS, 0, 0];
  const end = await searchBlind(
    { target, bug, seed: 1, maxRuns: 100, isScreened: false, ...request },
    {
      folder: mkdtempSync(sandbox.path('journal-')),
      usedMs: () => ms,
      refund(refunded) {
        ms -= refunded;
      },
      passesWithoutDefect: async (plan) => (await runTest(plan, { store: null })).valid !== false,
      onProgress(phase) {
        if (phase === 'checking') ms++;
      },
      onRunEnded: () => runs++,
      onSightings(now) {
        sightings = now;
      },
      ...host,
    },
  );
  return { ...end, ...sightings, runs };
}

describe('a blind search', () => {
  test('is the campaign of the command line', async () => {
    const values = new Values({ target: 'paxos', bug: 'promise-not-synced', seed: '7', runs: '1' });
    const campaign = await campaignFrom({ positional: undefined, positionals: [], values }, sandbox.path(), 'a');
    const blind = blindCampaign({ target: 'paxos', bug: 'promise-not-synced', seed: 7, maxRuns: 1 });
    expect({ ...blind, name: 'a', madeWith: campaign.madeWith }).toEqual(campaign);
  });

  test.each(Object.values(targets).filter(({ bugs }) => bugs.length > 1))(
    'draws the same plans for all bugs of $name',
    ({ name: target, bugs }) => {
      const plans = bugs.map(({ name: bug }) => {
        const campaign = blindCampaign({ target, bug, seed: 1, maxRuns: null });
        const drawn = [0, 1, 2, 3, 4].map((number) => drawRun(campaign, { lane: 'simulated', number }).plan);
        return JSON.stringify(drawn).replaceAll(`"${bug}"`, 'null');
      });
      expect(new Set(plans).size).toBe(1);
    },
  );

  test('lets the history judge a run that a monitor has ended, and counts that run once', async () => {
    const { ending, withMonitors, byHistory, runs } = await search('repeats-later');
    expect(ending).toBe('found');
    expect(withMonitors).toMatchObject({ checker: 'invariants', run: 1, ms: 1 });
    expect(byHistory).toMatchObject({ checker: 'linearizable', run: runs, ms: runs });
    expect(byHistory?.replay).toContain('--bug repeats-later');
  });

  test('goes on while only the monitor sees the bug', async () => {
    const result = await search('only-watched', { maxRuns: 3 });
    expect(result).toMatchObject({ ending: 'missed', withMonitors: { run: 1 }, byHistory: null, runs: 3 });
  });

  test('does not count a failure that correct code has too', async () => {
    const result = await search('only-watched', { maxRuns: 2 }, { passesWithoutDefect: async () => false });
    const replay = expect.not.stringContaining('--bug');
    expect(result).toMatchObject({ withMonitors: null, byHistory: null, falseAlarms: [replay, replay] });
  });

  test('counts code that throws as a crash of a mutant, and as a finding otherwise', async () => {
    expect(await search('throws', { isScreened: true })).toMatchObject({
      ending: 'crashed',
      because: expect.stringContaining('planted'),
      withMonitors: null,
    });
    expect(await search('throws')).toMatchObject({
      withMonitors: { checker: 'nodes' },
      byHistory: { checker: 'liveness', run: 1, ms: 1 },
    });
  });
});

describe('the summary', () => {
  const canvas = { style: styleOf(false), width: 100 };
  const found = (ms: number, unplanted: readonly string[] = []) => {
    const withMonitors = { ms, run: 3, checker: 'linearizable', replay: `npx --no-install harness test --seed ${ms}` };
    const search = { id: 'abd/early', version: '', seed: 1, runs: 3, ms, ending: 'found', because: null } as const;
    return { ...NO_SIGHTINGS, ...search, withMonitors, falseAlarms: unplanted };
  };

  test('has the fastest search of each bug that was found', () => {
    expect(foundDefects([found(5_000), found(2_000)], canvas)).toEqual([
      'Found: 1\n  abd/early\n    by linearizable after 2 s, in run 3\n    npx --no-install harness test --seed 2000',
    ]);
  });

  test('is a failure if the target fails without a planted bug, although that was found', () => {
    const result = found(1, ['npx --no-install harness test --seed 9']);
    expect([isSuccess(found(1)), isSuccess(result)]).toEqual([true, false]);
    expect(falseAlarms([result], canvas).join()).toMatch(/^The target fails without any planted bug\n.*\n.*--seed 9$/);
  });
});

test.each([
  ['--seconds 5', '--seconds is for a blind search: add --blind'],
  ['--blind --seconds 0', '--seconds must be a number above 0'],
  ['--blind --half first', '--half must be tuning or held-out, got first'],
  ['--blind --sample 0', '--sample must be a whole number'],
  ['--blind --env docker', 'leave out --env'],
  ['--blind --results no/folder', 'its directory does not exist'],
])('harness bugs refuses %s', async (flags, message) => {
  expectRefusal(await sandbox.run(`bugs paxos ${flags}`), message);
});
