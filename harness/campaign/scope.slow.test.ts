import { expect, test } from 'vitest';
import { DEFAULTS, type TestPlan } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import { replayLine } from '../plan/replay-line.ts';
import { targetIn } from '../plan/test.ts';
import { toReproductionPlan } from '../search/shrink.ts';
import { drawRun, entriesOf } from './draws/index.ts';
import type { EntryRequest } from './plan-file.ts';
import { withinScope } from './scope.ts';

const ofRaft = (request: EntryRequest) => entriesOf({ target: ['raft'], ...request }, () => '');
const failed = planOf({ ...DEFAULTS, seed: 1, target: 'raft', nodes: 3, nemesis: 'kill@1,pause@2' });

test.each<EntryRequest>([{}, { nemesis: ['partition', 'kill'], nodes: '3..5' }])(
  'a campaign replays each plan that it draws: %j',
  (request) => {
    const entries = entriesOf(request, () => '');
    for (let number = 0; number < 300; number++) {
      const { plan } = drawRun({ seed: 1, entries }, { lane: 'simulated', number });
      expect(withinScope(entries, plan), replayLine(plan)).toBeDefined();
    }
  },
);

test.each<[EntryRequest, boolean]>([
  [{ rate: '7', nodes: '5' }, true],
  [{ nemesis: ['kill', 'pause', 'clock'] }, true],
  [{ nemesis: ['kill'] }, false],
  [{ nodes: '1', settings: {} }, false],
  [{ workload: ['terms'] }, false],
  [{ target: ['locks'] }, false],
  [{ bug: ['random'] }, false],
  [{ env: ['local'] }, false],
])('a campaign with %j replays a failure of three nodes under kills and pauses: %s', (request, isReplayed) => {
  expect(withinScope(ofRaft(request), failed) !== undefined).toBe(isReplayed);
});

test('a reproduction needs only its own faults', () => {
  const failure = { checker: 'linearizable', shape: 'stale-read', because: '' };
  const { reproduction, ...rest } = toReproductionPlan({ plan: failed, target: targetIn(failed) }, [], failure);
  const faults = [{ atMs: 1, f: 'start-kill', value: { nemesis: 'kill' } }];
  const plan: TestPlan = { ...rest, reproduction: { ...reproduction, faults } };
  expect(withinScope(ofRaft({ nemesis: ['kill'] }), plan)?.reproduction?.original?.nemesis).toBe('kill@1');
  expect(withinScope(ofRaft({ nemesis: ['pause'] }), plan)).toBeUndefined();
});
