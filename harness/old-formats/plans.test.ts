import { expect, test } from 'vitest';
import { targetNamed } from '../definitions/names.ts';
import { presentPlan } from './plans.ts';

const service = targetNamed('etcd');

test.each([
  ['of 0.5.0 gets none', {}, []],
  ['of 0.6.0 draws them', { drawsChoices: true }, undefined],
  ['of today draws them', { targetKind: 'program' }, undefined],
  ['of real processes has none to draw', { env: 'local' }, undefined],
])('without choices, a reproduction %s', (_, fields, choices) => {
  expect(presentPlan({ env: 'sim', reproduction: {}, ...fields }).reproduction).toEqual({ choices });
});

test.each([
  ['kill', 'disk:lose-unsynced,disk:torn-write'],
  ['pause, kill:primaries@2', 'pause,disk:lose-unsynced+primaries@2,disk:torn-write+primaries@2'],
  ['disk:torn-write@1,kill@2', 'disk:torn-write@2,disk:lose-unsynced@2'],
  ['all', 'all'],
])('the nemesis %s of a service of 0.1.0 is %s', (nemesis, present) => {
  expect(presentPlan({ env: 'sim', nemesis }, service).nemesis).toBe(present);
  for (const later of [{ faultsVersion: 2 }, { targetKind: 'service' }, { env: 'local' }])
    expect(presentPlan({ env: 'sim', nemesis, ...later }, service).nemesis).toBe(nemesis);
  expect(presentPlan({ env: 'sim', nemesis }, targetNamed('raft')).nemesis).toBe(nemesis);
});

test('a converted plan has no switches, and is not converted again', () => {
  const switches = { wholeSectors: true, linuxDisks: true, drawsChoices: true, checksAllKeys: true, faultsVersion: 2 };
  const plan = presentPlan({ env: 'sim', nemesis: 'kill', ...switches });
  expect(plan).toEqual({ env: 'sim', nemesis: 'kill', targetKind: 'service', minOkRate: 0.01, failFast: false });
  expect(presentPlan(plan, service)).toEqual(plan);
});

test('a reproduction of 0.1.0 loses power where it killed, and its other seeds try each crash point', () => {
  const test = { env: 'sim', nemesis: 'kill:one', seed: 3, nodes: 1, concurrency: 2 };
  const faults = [{ atMs: 1, f: 'start-kill', value: { nemesis: 'kill:one', nodes: ['n1'] } }];
  expect(presentPlan({ ...test, reproduction: { faults } }, service).reproduction).toEqual({
    choices: [],
    faults: [
      { atMs: 1, f: 'start-disk', value: { nemesis: 'disk:lose-unsynced+one', fault: 'lose-unsynced', nodes: ['n1'] } },
    ],
    original: { nemesis: 'crash:points', seed: 3, nodes: 1, concurrency: 2, timeLimitSeconds: 60 },
    hitRate: { of: 'seed', hits: 0, runs: 0 },
  });
});

test('a reproduction that may need half of a sector loses its rate of hits, and its other seeds tear many writes', () => {
  const faults = [{ atMs: 1, f: 'start-disk', value: { nemesis: 'disk:torn-write', fault: 'torn-write' } }];
  const reproduction = { choices: [], faults, original: { nemesis: 'pause,disk' }, hitRate: { hits: 6, runs: 9 } };
  const stored = { env: 'sim', faultsVersion: 2, reproduction };
  expect(presentPlan(stored, service).reproduction).toMatchObject({
    original: { nemesis: 'pause,disk,crash:torn+write@0.02' },
    hitRate: { hits: 0, runs: 0 },
  });
  expect(presentPlan({ ...stored, wholeSectors: true }, service).reproduction).toEqual(reproduction);
});
