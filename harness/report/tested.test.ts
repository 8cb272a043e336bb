import { expect, test } from 'vitest';
import { episodeLines } from '../episodes/verdict.ts';
import { testedRows, trialRows } from './tested.ts';

test.each([
  [0, '3: kill-all'],
  [2, '3, of which 2 changed the leader: kill-all'],
])('trials speak of a leader only if one has changed: %i', (failovers, text) => {
  expect(trialRows({ names: ['kill-all'], begun: 3, failovers })).toEqual([['Trials', text]]);
});

test('groups of requests that have no room are counted', () => {
  const groups = Array.from({ length: 15 }, (_, at) => ({
    name: `pay${at}`,
    kind: 'orders' as const,
    tried: 2,
    left: Number(at >= 2),
    strayed: 0,
  }));
  expect(episodeLines({ episodes: 30, groups, groupsLeft: 0, obstacles: [] })).toContain(
    '3 groups of requests not listed, 2 of them fully tried',
  );
});

test.each([{}, { trials: { names: ['kill-all'], begun: 1, failovers: 0 } }])(
  'the probe is not called a pause beside an untried nemesis pause: %j',
  (more) => {
    const probe = {
      times: 2,
      effects: { 'events held back': 3 },
      powerFailures: 0,
      powerFailuresWithLoss: 0,
      writesLost: 0,
    };
    const rows = testedRows({ faults: { 'pause:bystanders': probe }, notTried: ['pause'], notReached: [], ...more });
    expect(rows.slice(-2)).toEqual([
      ['Faults', 'majority probe 2 times (3 events held back)'],
      ['Not tried', 'nemesis pause'],
    ]);
  },
);
