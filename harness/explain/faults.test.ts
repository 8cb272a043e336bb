/** The sentences for the decisions of every nemesis, and the intervals of faults. */
import { describe, expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { nemeses, nemesisNames } from '../../nemesis/index.ts';
import type { Json } from '../core/json.ts';
import { randomOf } from '../core/random.ts';
import { clusterEventsIn, toldFaults } from './faults.ts';

const event = (index: number, f: string, value: Json): Op => ({
  index,
  time: index * 1e9,
  process: 'nemesis',
  type: 'info',
  f,
  value,
});
/** Only some nemeses report what they have changed. */
const detail = { changed: { n1: 'log: sector 3 is zero' } };
const textOf = (nemesis: string, decision: Json): string | undefined =>
  toldFaults([event(0, 'start-x', { nemesis, decision, bites: 1, detail })])[0]?.text;

describe('describes a decision', () => {
  test.each<[nemesis: string, decision: Json, text: string]>([
    ['partition', { grudge: { n1: ['n3'], n2: ['n3'], n3: ['n1', 'n2'] } }, 'n3 is partitioned from n1 and n2'],
    [
      'partition',
      { grudge: { n1: ['n2', 'n3'], n2: ['n1', 'n3'], n3: ['n1', 'n2'] } },
      'the links between n1 | n2 | n3 are cut',
    ],
    ['disk', { fault: 'fail-sync', nodes: [] }, 'a fault hits no node'],
    [
      'crash',
      { fault: 'kill', nodes: ['n1'], node: 'n1', after: 'write', kind: 'directory entry #', downMs: 1 },
      'n1 is killed right after it creates, renames or removes a file',
    ],
    ['partition:one-way', { grudge: { n1: ['n2', 'n3'] } }, 'n1 receives nothing from n2 and n3'],
    ['partition', { grudge: {} }, 'no node is partitioned'],
    ['pause', { nodes: ['n1'] }, 'n1 is paused'],
    [
      'crash',
      { fault: 'power', nodes: ['n1'], node: 'n1', after: 'send', kind: '204' },
      'n1 loses power right after it sends the answer 204',
    ],
    [
      'crash',
      { fault: 'kill', nodes: ['n1', 'n2'], node: 'n2', after: 'sync', kind: 'log' },
      'n1 and n2 are killed right after n2 syncs log',
    ],
    [
      'crash',
      { fault: 'power', nodes: ['n1'], node: 'n1', after: 'write', kind: '#' },
      'n1 loses power right after it writes a file',
    ],
    ['slow', { latencyMs: 0, syncMs: 200 }, 'syncs take 200 ms longer on average'],
    ['late', { fates: ['once'], maxMs: 2_000, kind: 'PUT' }, 'some messages of the kind PUT arrive up to 2 s late'],
    ['kill:majority', { nodes: ['n1', 'n2', 'n3'] }, 'n1, n2 and n3 are killed'],
    ['clock', { fault: 'drift', nodes: ['n1'], ppm: { n1: -50_000 } }, "n1's clock runs 5 % slow"],
    ['clock', { fault: 'bump', nodes: ['n1'], deltaMs: { n1: 2_000 } }, "n1's clock jumps 2 s forward"],
    [
      'clock:strobe',
      { fault: 'strobe', nodes: ['n1'], deltaMs: { n1: -40 }, periodMs: { n1: 100 } },
      "n1's clock jumps 40.0 ms back and forth every 100 ms",
    ],
    [
      'packet',
      { fault: 'loss', nodes: ['n1'], effect: { loss: 0.25 } },
      'messages to and from n1 are lost with a probability of 25 %',
    ],
    ['disk', { fault: 'lose-unsynced', nodes: ['n1'] }, 'n1 loses power and its unsynced writes'],
    [
      'disk:corrupt',
      { fault: 'corrupt', nodes: ['n1'] },
      'n1 is killed, and a file of it is damaged (log: sector 3 is zero)',
    ],
    ['disk:full', { fault: 'full', nodes: ['n1', 'n2'] }, 'n1 and n2 have full disks'],
    ['compound', { paused: ['n1', 'n2'], isolated: ['n2'] }, 'n2 is paused and isolated and n1 is paused'],
    ['compound', { paused: [], isolated: ['n2'] }, 'n2 is isolated'],
    ['operator', { task: 'transfer', nodes: ['n2'] }, 'an operator asks n2 to lead'],
    ['operator', { task: 'remove', nodes: ['n1', 'n2'] }, 'an operator wants the members n1 and n2'],
    ['operator', { task: 'nothing', nodes: [] }, 'an operator finds nothing to do'],
    ['traitor', { conduct: 'lie', nodes: ['n2'], traitors: ['n2'] }, 'n2 becomes a traitor (lie)'],
    ['traitor:2', { conduct: 'mute', nodes: ['n1'], traitors: ['n2', 'n1'] }, 'n2 and n1 are traitors (n1: mute)'],
    ['traitor', { conduct: 'lie', nodes: [], traitors: [] }, 'no node is a traitor'],
    ['upgrade:one', { nodes: ['n1'] }, 'n1 runs the other version'],
    ['earthquake:small', { nodes: ['n1'] }, 'earthquake:small is active on n1'],
    ['earthquake', null, 'earthquake is active'],
    // A target's own nemesis with the name of a built-in one.
    ['disk', { nodes: ['n1', 'n2'] }, 'disk is active on n1 and n2'],
    [
      'partition:one+clients',
      { withClients: true, grudge: { n1: ['n2', 'n3'], n2: ['n1'], n3: ['n1'] } },
      'n1 is partitioned from n2 and n3, together with their clients',
    ],
    ['partition', 'nonsense', 'partition is active'],
  ])('%s %j', (nemesis, decision, text) => {
    expect(textOf(nemesis, decision)).toBe(text);
  });

  // No decision that a nemesis can draw may be left without a description.
  test.each(nemesisNames())('every decision of %s', (name) => {
    const [family = '', shape] = name.split(':');
    const nemesis = nemeses[family as keyof typeof nemeses].of(shape);
    const nodes = ['n1', 'n2', 'n3', 'n4', 'n5'];
    const view = { nodes, up: nodes, paused: [], clients: ['c0', 'c1'], primaries: ['n1'] };
    for (let seed = 0; seed < 30; seed++) {
      const drawn = nemesis?.next(view, undefined, randomOf(seed));
      const event = { node: 'n1', action: 'send', kind: 'Vote', skip: 0, leadMs: 1 } as const;
      const decision = (drawn && nemesis?.trigger?.decide(drawn, event, view)) ?? drawn;
      expect(textOf(name, decision?.value ?? null)).not.toMatch(/is active|no node|undefined|NaN/);
    }
  });
});

test('a fault ends when it is stopped, when it changes, or when all faults are healed', () => {
  const of = (nemesis: string, decision: Json) => ({ nemesis, decision, bites: 0 });
  const faults = toldFaults([
    event(1, 'start-pause', of('pause', { nodes: ['n1'] })),
    event(2, 'start-partition', { nemesis: 'partition', decision: {} }),
    event(2, 'start-partition', of('partition', { grudge: { n1: ['n2'] } })),
    event(3, 'change-partition', of('partition', { grudge: { n2: ['n1'] } })),
    event(4, 'stop-pause', of('pause', { nodes: ['n1'] })),
    event(5, 'change-partition', of('partition', { grudge: {} })),
    event(6, 'heal-all', { phase: 'start' }),
  ]);
  expect(faults.map(({ key, fromNs, toNs }) => [key, fromNs / 1e9, toNs / 1e9])).toEqual([
    ['pause', 1, 4],
    ['partition', 2, 3],
    ['partition', 3, 5],
  ]);
});

test('a real power failure is listed once, although its node goes down before it is recorded', () => {
  const decided = { nemesis: 'disk', decision: { fault: 'lose-unsynced', nodes: ['n1'] } };
  const faults = toldFaults([event(1, 'start-disk', decided), event(3, 'start-disk', { ...decided, bites: 1 })]);
  const states = [0, 2e9].flatMap((time) =>
    ['n1', 'n2'].map((node) => ({ time, node, up: time === 0, paused: false })),
  );
  expect(clusterEventsIn({ fromNs: 0, toNs: 9e9 }, faults, states, 0).map(({ text }) => text)).toEqual([
    'n2 goes down',
    'n1 loses power and its unsynced writes',
  ]);
});

const apart = { n1: ['n2', 'n3'], n2: ['n1', 'n3'], n3: ['n1', 'n2'] };
test.each([
  [apart, 3, 'the network is split into n1 | n2 | n3'],
  [apart, 5, 'the links between n1 | n2 | n3 are cut, but n4 and n5 reach all nodes'],
  [{ n1: ['n2'], n2: ['n1'] }, 3, 'n1 is partitioned from n2, but n3 reaches all nodes'],
])('names the nodes that bridge a cut: %j of %i nodes', (grudge, size, text) => {
  const history = [event(0, 'start-x', { nemesis: 'partition', decision: { grudge }, bites: 1 })];
  expect(toldFaults(history, ['n1', 'n2', 'n3', 'n4', 'n5'].slice(0, size))[0]?.text).toBe(text);
});
