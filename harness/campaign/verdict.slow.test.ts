import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Item } from '../../checkers/checker.ts';
import { unjudgedOutcome } from '../search/run-pool.ts';
import type { Campaign } from './campaign.ts';
import { wantedNemeses, withWantedNames } from './checklists.ts';
import { drawRun, entriesOf } from './draws/index.ts';
import { mergeShards } from './merge.ts';
import { crashRecord, type RunRecord, recordOf } from './record.ts';
import { totalsOf } from './totals.ts';
import { verdictsOfNight } from './verdict.ts';

const campaignOf = (request: object): Campaign => ({
  version: 1,
  name: 'night',
  seed: 1,
  entries: entriesOf({ target: ['raft'], nemesis: ['kill'], ...request }, () => ''),
  minutes: null,
  runs: null,
  shard: { index: 1, of: 1 },
});
const [PLAIN, PLANTED] = [campaignOf({}), campaignOf({ bug: ['log-not-synced'] })];

type End = Item['state'] | 'crash';

const recordsOf = (campaign: Campaign, ends: readonly End[]): RunRecord[] =>
  ends.map((state, number) => {
    const run = { lane: 'simulated', number } as const;
    const drawn = drawRun(campaign, run);
    const done = { ...run, drawn, plan: drawn.plan, atMs: 0, run: null };
    if (state === 'crash') return crashRecord(done, new Error('a bug'));
    const valid = state === 'held' || (state !== 'broken' && 'unknown');
    const problems = valid === true ? {} : { seats: { valid, because: 'Why.' } as const };
    return recordOf(done, {
      ...unjudgedOutcome('', ''),
      valid,
      problems,
      checklist: [{ kind: 'checker', name: 'seats', state }],
    });
  });

function nightOf(campaign: Campaign, records: readonly RunRecord[], missing: readonly string[] = []) {
  const totals = { ...totalsOf(campaign, records, missing), failedReplays: [] };
  return {
    ...verdictsOfNight({ campaign, records, totals, bugs: [], unreadable: [], hasLostRun: false }),
    parts: totals.parts,
  };
}

test.each<[what: string, verdict: unknown, campaign: Campaign, ends: End[], missing?: string[]]>([
  ['a valid and an idle run', true, PLAIN, ['held', 'nothing to judge']],
  ['no run', 'unknown', PLAIN, []],
  ['only an idle run', 'unknown', PLAIN, ['nothing to judge']],
  ['an undecided run', 'unknown', PLAIN, ['held', 'undecided']],
  ['a named nemesis that no run had', 'unknown', PLAIN, Array(25).fill('held')],
  ['an environment without runs', 'unknown', campaignOf({ env: ['sim', 'local'] }), ['held']],
  ['a missing shard', 'unknown', PLAIN, ['held'], ['shard 2']],
  ['a crash', 'crash', PLAIN, ['held', 'crash'], ['shard 2']],
  ['a violation', false, PLAIN, ['broken', 'crash'], ['shard 2']],
  ['a planted bug that was found', true, PLANTED, ['broken', 'undecided']],
  ['a planted bug that was missed', false, PLANTED, ['held', 'undecided']],
  ['a planted bug that a missing shard may have found', 'unknown', PLANTED, ['held'], ['shard 2']],
])('a night with %s is %s, also from a journal without checklists', (_what, verdict, campaign, ends, missing) => {
  const records = recordsOf(campaign, ends);
  const old = records.map(({ held: _held, notHeld: _notHeld, workload: _workload, ...rest }) => rest);
  expect([records, old].map((some) => nightOf(campaign, some, missing).valid)).toEqual([verdict, verdict]);
});

test.each([
  ['compound', undefined, true],
  ['pause', undefined, 'unknown'],
  ['compound', ['kill', 'compound'], 'unknown'],
])('a long night without %s, for which the user has named %j, is %s', (undrawn, nemesis, verdict) => {
  const campaign = campaignOf({ nemesis, workload: ['register'] });
  const drawn = campaign.entries.flatMap(wantedNemeses).filter((name) => name !== undrawn);
  const records = recordsOf(campaign, ['held']).flatMap((first) => {
    const held = [...(first.held ?? []), ...drawn.map((name) => `nemesis ${name}`)];
    return Array.from({ length: 250 }, (_, number) => ({ ...first, number, held, faults: 1, bit: drawn }));
  });
  expect(nightOf(campaign, records).valid).toBe(verdict);
  expect(totalsOf(campaign, records).notTried).toEqual([undrawn]);
});

test('the verdict and its parts do not change with the division into shards', async () => {
  const two = campaignOf({ target: ['raft', 'locks'] });
  const ends = fc.array(fc.constantFrom<End>('held', 'nothing to judge', 'nothing to judge'), {
    minLength: 5,
    maxLength: 20,
  });
  await fc.assert(
    fc.property(ends, fc.integer({ min: 2, max: 5 }), (some, of) => {
      const [campaign, records] = [{ ...two, runs: some.length }, recordsOf(two, some)];
      const shards = Array.from({ length: of }, (_, at) => ({
        campaign: { ...campaign, shard: { index: at + 1, of } },
        records: records.filter(({ number }) => number % of === at),
        hasEnded: true,
        refusals: [],
        kept: [],
        failedReplays: [],
        folders: [`shard-${at}`],
      }));
      const merged = mergeShards(shards);
      expect(nightOf(merged.campaign, merged.records, merged.missing)).toEqual(nightOf(campaign, records));
    }),
    { numRuns: 30 },
  );
});

test.each([
  ['partition:bridge', ['partition', 'partition:primaries'], ['partition']],
  ['kill:one', ['kill:one', 'kill:all'], ['kill:one']],
  ['crash:kill', ['kill', 'pause'], ['kill']],
  ['adversary:kill+steps=900', ['adversary:kill'], ['adversary:kill']],
  ['adversary:partition+kill', ['adversary:partition', 'kill'], ['adversary:partition+kill']],
  ['crash:kill', ['adversary:partition', 'adversary:kill'], ['adversary:kill']],
  ['adversary:partition', ['partition'], ['adversary:partition']],
])('the nemesis %s of an entry with %j counts for %j', (name, wanted, expected) => {
  expect(withWantedNames([{ kind: 'nemesis', name, state: 'held' }], wanted).map((one) => one.name)).toEqual(expected);
});
