/** Tests that merging shards is a union of sets: order, grouping and repetition do not change the result. */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Campaign } from './campaign.ts';
import { entriesOf } from './draws/index.ts';
import { type MergedCampaign, mergeShards, type ShardResult } from './merge.ts';
import type { Outcome, RunRecord } from './record.ts';
import { totalsOf } from './totals.ts';
import { verdictsOfNight } from './verdict.ts';

const OF = 3;
const RUNS = 12;
const entries = entriesOf({ target: ['raft'], env: ['sim', 'local'], runs: 4 }, () => '');
const campaign = (index: number, over: Partial<Campaign> = {}): Campaign => ({
  version: 1,
  name: `part-${index}`,
  seed: 3,
  entries,
  minutes: null,
  runs: RUNS,
  shard: { index, of: OF },
  ...over,
});

function record({ lane, number }: Pick<RunRecord, 'lane' | 'number'>, outcome: Outcome, atMs = 0): RunRecord {
  const checker = number % 2 === 0 ? 'linearizable' : 'stats';
  const cause =
    outcome === 'valid' || outcome === 'idle' ? null : { checker, shape: 'made up', because: `At ${atMs}.` };
  return {
    lane,
    number,
    outcome,
    cause,
    atMs,
    entry: lane === 'real' ? 1 : 0,
    target: 'raft',
    nodes: 3,
    bug: null,
    env: lane === 'real' ? 'local' : 'sim',
    operations: (number * 7) % 5,
    virtualMs: 1_000,
    wallMs: 10,
    faults: 1,
    bit: [],
    reached: [number % 4],
    under: [],
    run: null,
  };
}

const shard = (index: number, records: readonly RunRecord[], over: Partial<ShardResult> = {}): ShardResult => ({
  campaign: campaign(index),
  records,
  hasEnded: false,
  refusals: [],
  kept: [],
  failedReplays: [],
  folders: [`m${index}`],
  ...over,
});

/** A complete shard. All its runs are valid, and run N ends after N seconds. */
function whole(index: number): ShardResult {
  const numbers = (count: number): number[] =>
    Array.from({ length: count }, (_, i) => i).filter((i) => i % OF === index - 1);
  return shard(index, [
    ...numbers(4).map((number) => record({ lane: 'real', number }, 'valid', number * 1_000)),
    ...numbers(RUNS).map((number) => record({ lane: 'simulated', number }, 'valid', number * 1_000)),
  ]);
}

/** Draws a shard with some of its runs, each with any outcome, as an interrupted machine may leave it. */
const anyShard = fc
  .record({
    index: fc.integer({ min: 1, max: OF }),
    hasEnded: fc.boolean(),
    folder: fc.constantFrom('a', 'b', 'c'),
    runs: fc.array(
      fc.record({
        lane: fc.constantFrom<RunRecord['lane']>('simulated', 'real'),
        place: fc.integer({ min: 0, max: 3 }),
        outcome: fc.constantFrom<Outcome>('valid', 'invalid', 'unknown', 'crashed', 'idle'),
        atMs: fc.integer({ min: 0, max: 9 }),
      }),
      { maxLength: 8 },
    ),
  })
  .map(({ index, hasEnded, folder, runs }) =>
    shard(
      index,
      runs.map(({ lane, place, outcome, atMs }) => record({ lane, number: place * OF + index - 1 }, outcome, atMs)),
      {
        hasEnded,
        folders: [folder],
        campaign: campaign(index, { name: `${folder}-${index}` }),
        refusals: [['local', `nothing on ${folder}`]],
        kept: runs.slice(0, 1).map(({ lane, place }) => ({
          lane,
          number: place * OF + index - 1,
          run: `${folder}/run`,
          shrunk: null,
          regression: null,
        })),
      },
    ),
  );

const resultOf = (merged: MergedCampaign) => {
  const totals = { ...totalsOf(merged.campaign, merged.records, merged.missing), failedReplays: [] };
  return {
    merged,
    totals,
    verdict: verdictsOfNight({ ...merged, totals, bugs: [], unreadable: [], hasLostRun: false }).valid,
  };
};

describe('the result does not depend on', () => {
  test('the order of the shards, or on repeated shards', async () => {
    const shuffled = fc
      .array(anyShard, { minLength: 1, maxLength: 6 })
      .chain((given) =>
        fc.tuple(
          fc.constant(given),
          fc.shuffledSubarray([...given, ...given], { minLength: 2 * given.length, maxLength: 2 * given.length }),
        ),
      );
    await fc.assert(
      fc.property(shuffled, ([given, again]) => {
        expect(resultOf(mergeShards(again))).toEqual(resultOf(mergeShards(given)));
      }),
    );
  });

  test('the steps in which the shards are merged', async () => {
    const groups = fc.array(fc.array(anyShard, { minLength: 1, maxLength: 4 }), { minLength: 1, maxLength: 4 });
    await fc.assert(
      fc.property(groups, (given) => {
        const inSteps = mergeShards(given.flatMap((group) => mergeShards(group).shards));
        expect(resultOf(inSteps)).toEqual(resultOf(mergeShards(given.flat())));
      }),
    );
  });
});

test('all shards together equal the campaign on one machine', () => {
  const merged = mergeShards([3, 1, 2].map(whole));
  const alone = [1, 2, 3].flatMap((index) => whole(index).records);
  expect(merged.missing).toEqual([]);
  expect(merged.campaign).toEqual(campaign(1, { name: 'part-1', shard: { index: 1, of: 1 } }));
  expect(totalsOf(merged.campaign, merged.records)).toEqual(totalsOf(merged.campaign, alone));
  expect(resultOf(merged).verdict).toBe(true);
});

test('keeps a violation that only one of two attempts found', () => {
  const [first, ...others] = [1, 2, 3].map(whole);
  const second = shard(1, [record({ lane: 'real', number: 0 }, 'invalid')], { folders: ['again'] });
  const merged = mergeShards([first, second, ...others].flatMap((one) => one ?? []));
  expect(resultOf(merged)).toMatchObject({ verdict: false, totals: { runs: 16, outcomes: { invalid: 1, valid: 15 } } });
  expect(merged.shards[0]?.folders).toEqual(['again', 'm1']);
});

describe('an incomplete campaign is unknown:', () => {
  const complete = [whole(1), whole(3)];
  const simulatedOnly = (index: number) => whole(index).records.filter(({ lane }) => lane === 'simulated');

  test.each<[what: string, second: readonly ShardResult[], missing: string]>([
    ['a missing shard', [], 'shard 2 of 3 was not given'],
    ['a shard without its last run', [shard(2, whole(2).records.slice(0, -1))], 'is not finished: it did 3 of 4 runs'],
    [
      'a shard without its runs in real time',
      [shard(2, simulatedOnly(2))],
      'is not finished: it did 0 of 1 run in real time',
    ],
  ])('%s', (_what, second, missing) => {
    const merged = mergeShards([...complete, ...second]);
    expect(merged.missing).toEqual([expect.stringContaining(missing)]);
    expect(resultOf(merged).verdict).toBe('unknown');
  });

  test.each<[what: string, atMinutes: number, hasEnded: boolean, missing: readonly string[]]>([
    ['killed after half of its time', 30, false, ['shard 1 of 1 is not finished: it did 30.0 of 60 minutes']],
    ['whose last run ended after its time', 60.1, false, []],
    ['that reported its end', 59.999, true, []],
  ])('a campaign of 60 minutes %s', (_what, atMinutes, hasEnded, missing) => {
    const head = {
      minutes: 60,
      runs: null,
      shard: { index: 1, of: 1 },
      entries: entriesOf({ target: ['raft'] }, () => ''),
    };
    const records = [record({ lane: 'simulated', number: 0 }, 'valid', atMinutes * 60_000)];
    const one = shard(1, records, { hasEnded, campaign: campaign(1, head) });
    expect(mergeShards([one]).missing).toEqual(missing);
  });
});

test.each<[over: Partial<Campaign>, message: string]>([
  [{ seed: 4 }, 'their seed differs (3 and 4); give all shards the same --seed'],
  [{ runs: 13 }, 'their number of runs differs (12 and 13)'],
  [{ minutes: 5 }, 'their number of minutes differs (no end and 5)'],
  [{ shard: { index: 2, of: 4 } }, 'their number of shards differs (3 and 4)'],
  [{ entries: entriesOf({ target: ['locks'] }, () => '') }, 'they draw from different targets or options'],
])('refuses shards of another campaign: %o', (over, message) => {
  const other = shard(2, [], { campaign: campaign(2, over) });
  expect(() => mergeShards([whole(1), other])).toThrow(
    expect.objectContaining({
      name: 'UserError',
      message: expect.stringContaining(`m1 and m2 are not from the same campaign: ${message}`),
    }),
  );
});
