import { expect, test } from 'vitest';
import type { NodeStep, Steps } from '../../../nemesis/aiming/steps.ts';
import type { NodeStatus } from '../../../targets/target.ts';
import { Quorums, UNFINISHED_CHANGE } from './quorums.ts';

const nodes = ['n1', 'n2', 'n3', 'n4', 'n5'];
const [OLD, NEW] = [
  ['n1', 'n2', 'n3'],
  ['n1', 'n4', 'n5'],
];

function quorumsOf(statusOf: (node: string) => Partial<NodeStatus>, steps?: Pick<Steps, 'watch' | 'nowMs'>): Quorums {
  const quorums = new Quorums(
    {
      nodes,
      status: (node) => ({ role: 'node', primary: false, members: OLD, ...statusOf(node) }),
    },
    steps,
  );
  quorums.record({ index: 0, time: 0, process: 0, type: 'fail', f: 'write', value: null });
  return quorums;
}

test('former members count until three writes have followed each other', () => {
  let members = OLD;
  const quorums = quorumsOf((node) => ({ primary: node === 'n1', members }));
  const value = { nemesis: 'operator', decision: { task: 'exchange', nodes: NEW } };
  quorums.record({ index: 1, time: 0, process: 'nemesis', type: 'info', f: 'operator', value });
  expect(quorums.areMajority(['n1', 'n2'])).toBe(false);
  members = NEW;
  // The first write began before the leader reported the change.
  for (const ms of [10, 20, 30, 40]) {
    expect([quorums.areMajority(['n1', 'n4']), quorums.areMajority(['n1', 'n2', 'n4'])]).toEqual([false, true]);
    quorums.record({ index: ms, time: ms * 1e6, process: 0, type: 'ok', f: 'write', value: null }, ms - 5);
  }
  expect(quorums.areMajority(['n1', 'n4'])).toBe(true);
});

test('members count that came and went between two events of the history', () => {
  let [members, stepped] = [OLD, (_step: NodeStep) => {}];
  const watch: Steps['watch'] = (listener) => {
    stepped = listener;
    return () => {};
  };
  const quorums = quorumsOf((node) => ({ primary: node === 'n1', members }), { watch, nowMs: () => 50 });
  const value = { nemesis: 'operator', decision: { task: 'exchange', nodes: NEW } };
  quorums.record({ index: 1, time: 0, process: 'nemesis', type: 'info', f: 'operator', value });
  for (const ms of [10, 20, 30])
    quorums.record({ index: ms, time: ms * 1e6, process: 0, type: 'ok', f: 'write', value: null }, ms - 5);
  expect(quorums.areMajority(['n1', 'n2'])).toBe(true);
  for (members of [NEW, OLD]) stepped({ isPrimary: true, members } as unknown as NodeStep);
  expect(quorums.areMajority(['n1', 'n2'])).toBe(false);
});

test.each<[string[], Partial<NodeStep>, boolean]>([
  [['n4', 'n5'], { members: nodes }, false],
  [['n4', 'n5'], { members: [...OLD, 'n4'] }, true],
  [['n2', 'n3'], { members: nodes }, true],
  [['n2', 'n3'], { from: 'nemesis', cause: 'changeMembers' }, false],
  [['n2', 'n3'], { from: 'nemesis', cause: 'snapshot' }, true],
  [['n2', 'n3'], { from: 'c1', cause: 'write' }, true],
])('after a request for %j, three writes and the step %j, n1, n2 and n4 are enough: %s', (wanted, step, areEnough) => {
  let members: readonly string[] = OLD;
  let stepped = (_step: NodeStep) => {};
  const watch: Steps['watch'] = (listener) => {
    stepped = listener;
    return () => {};
  };
  const quorums = quorumsOf((node) => ({ primary: node === 'n1', members }), { watch, nowMs: () => 50 });
  const areEnoughAfter = (...writesMs: number[]): boolean => {
    for (const ms of writesMs)
      quorums.record({ index: ms, time: ms * 1e6, process: 0, type: 'ok', f: 'write', value: null }, ms - 5);
    return quorums.areMajority(['n1', 'n2', 'n4']);
  };
  const value = { nemesis: 'operator', decision: { task: 'exchange', nodes: wanted } };
  quorums.record({ index: 1, time: 0, process: 'nemesis', type: 'info', f: 'operator', value });
  expect(areEnoughAfter(10, 20, 30)).toBe(true);
  members = step.members ?? OLD;
  stepped({ isPrimary: true, members, ...step } as NodeStep);
  expect([areEnoughAfter(), areEnoughAfter(60, 70, 80)]).toEqual([areEnough, true]);
});

test.each<[string[], { [node: string]: Partial<NodeStatus> }, unknown]>([
  [['n1', 'n2'], {}, undefined],
  [['n1', 'n4', 'n5'], {}, UNFINISHED_CHANGE],
  [['n1', 'n2'], { n2: { members: nodes } }, UNFINISHED_CHANGE],
  [['n1', 'n2', 'n4'], { n4: { members: nodes } }, UNFINISHED_CHANGE],
  [['n1', 'n3'], { n3: { witness: true } }, expect.stringContaining('witness')],
  [['n1', 'n3'], { n1: { primary: true }, n3: { witness: true } }, undefined],
])('the doubt about %j with the statuses %j', (connected, statuses, doubt) => {
  expect(quorumsOf((node) => statuses[node] ?? {}).doubtAbout(connected)).toEqual(doubt);
});
