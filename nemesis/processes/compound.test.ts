/** Tests the order of the steps of `compound`: which nodes are paused and isolated at the same time, and for how long. */
import { expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import { fieldsOf, nodesOf } from '../decisions/decision.ts';
import type { FaultOp } from '../nemesis.ts';
import { FakeCluster } from '../testing/fake-faults.ts';
import { compound } from './compound.ts';

const nemesis = compound.of();

/** All steps of one fault, with their times since its start. */
function drawSteps(seed: number) {
  const cluster = new FakeCluster(3);
  cluster.primaries = ['n2'];
  const steps: { readonly op: FaultOp; readonly atMs: number }[] = [];
  let atMs = 0;
  for (let previous: FaultOp | undefined; ;) {
    const op = nemesis?.next(cluster.view(), previous, randomOf(seed));
    if (op === undefined) throw new Error('compound changes nothing');
    steps.push({ op, atMs });
    const followUpMs = nemesis?.followUpMs?.(op);
    if (followUpMs === undefined) return steps;
    atMs += followUpMs;
    previous = op;
  }
}

const faults = Array.from({ length: 200 }, (_, seed) => drawSteps(seed));

test('every fault is over after its last step, within 5 s', () => {
  for (const steps of faults) {
    expect(steps.map(({ op }) => op.f.split('-')[0])).toEqual(
      steps.map((_, index) => (index === 0 ? 'start' : index === steps.length - 1 ? 'stop' : 'change')),
    );
    const last = steps.at(-1);
    expect(last && [nodesOf(last.op, 'paused'), nodesOf(last.op, 'isolated')]).toEqual([[], []]);
    expect(last?.atMs).toBeLessThan(5_000);
  }
});

test('often a follower pauses first, and the leader resumes while it is still isolated', () => {
  const leaderWakesIsolated = faults.filter((steps) =>
    steps.some(({ op }) => nodesOf(op, 'resumed').includes('n2') && nodesOf(op, 'isolated').includes('n2')),
  );
  const followerFirst = leaderWakesIsolated.filter(([first]) => first && !nodesOf(first.op, 'isolated').includes('n2'));
  expect(leaderWakesIsolated.length).toBeGreaterThan(100);
  expect(followerFirst.length).toBeGreaterThan(60);
});

test('cuts links only in steps that change them', () => {
  for (const steps of faults) {
    steps.forEach(({ op }, index) => {
      const before = steps[index - 1];
      const isSame = String(before ? nodesOf(before.op, 'isolated') : []) === String(nodesOf(op, 'isolated'));
      expect(fieldsOf(op).grudge === undefined).toBe(isSame);
    });
  }
});
