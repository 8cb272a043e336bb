/**
 * Runs all reproductions in histories/regressions: with its planted bug, each must fail in the recorded way; without
 * the bug, none may fail. If a reproduction no longer fails, create it again: npm run bench shrink -- --write BUG.
 */

import { expect, test } from 'vitest';
import type { Target } from '../../targets/target.ts';
import { targets } from '../definitions/names.ts';
import { causeOf } from '../explain/cause/steps.ts';
import { DEFAULTS } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import { sizeOf } from '../plan/reproduction/reproduction.ts';
import { targetIn } from '../plan/test.ts';
import { runTest } from '../runner/run.ts';
import { repeated } from '../search/search.ts';
import { regression, regressionNames } from '../testing/cli/regressions.ts';
import { repeatable } from '../testing/runner.ts';

const regressions = regressionNames().map((name) => [name, regression(name)] as const);

/** Only a steady load shows this one, and a smaller run keeps clients waiting without the bug, too. */
const WITHOUT_REPRODUCTION = 'raft-transferred-before-caught-up';

test('every planted bug has a reproduction', () => {
  const planted = Object.values<Target>(targets).flatMap(({ name, bugs }) => bugs.map((bug) => `${name}-${bug.name}`));
  expect(planted).toContain(WITHOUT_REPRODUCTION);
  const expected = planted.filter((name) => name !== WITHOUT_REPRODUCTION);
  expect(regressions.flatMap(([name, { bug }]) => (bug === null ? [] : [name]))).toEqual(expected.toSorted());
});

test.each(regressions)('%s', async (_name, plan) => {
  if (plan.bug !== null) {
    const failing = await runTest(plan, { store: null });
    expect(failing.reproduction).toMatchObject({ failed: true });
    expect(repeatable(await runTest(plan, { store: null }))).toBe(repeatable(failing));
  }
  const { valid, checkers } = await runTest({ ...plan, bug: null }, { store: null });
  const wrong = Object.entries(checkers).filter(([, verdict]) => verdict.valid === false);
  expect(wrong).toEqual([]);
  expect(valid).not.toBe(false);
});

/** An overload needs hundreds of operations, so this former bug has a plan and no reproduction. */
test('a leader of multi-paxos recovers from an overload, although its clients retry', async () => {
  const plan = planOf({
    ...DEFAULTS,
    target: 'multi-paxos',
    settings: { 'phase-one': 'always', window: 1 },
    nemesis: 'clock:bump@0.29,packet:bandwidth@0.25,slow',
    nodes: 6,
    zones: '2-2-2',
    rttMs: '5',
    concurrency: '19',
    rate: 255,
    timeLimitSeconds: 2,
    keyCount: 2,
    opsPerKey: 10,
    opTimeoutSeconds: 0.1,
    readBack: true,
    seed: 1_354_725_947,
  });
  const { checkers } = await runTest(plan, { store: null });
  expect(checkers.liveness?.valid).toBe(true);
});

test('recoveries of epaxos end although their timeout is shorter than a round trip', async () => {
  const plan = planOf({
    ...DEFAULTS,
    target: 'epaxos',
    workload: 'rw-register',
    settings: { 'recovery-timeout': 10 },
    nemesis: 'disk:full@0.54,disk:lose-unsynced@0.33,pause@0.42,slow,late',
    nodes: 3,
    zones: '1-1-1',
    rttMs: '20',
    concurrency: '5',
    rate: 78,
    timeLimitSeconds: 4,
    keyCount: 2,
    opsPerKey: 20,
    opTimeoutSeconds: 0.5,
    seed: 34_922_351,
  });
  const { checkers } = await runTest(plan, { store: null });
  expect(checkers.liveness?.valid).toBe(true);
});

/** Its reproduction has 48 faults. */
test('pbft keeps a committed request if all nodes crash while a traitor begins its view', async () => {
  const plan = planOf({
    ...DEFAULTS,
    target: 'pbft',
    nemesis: 'partition:shifting@0.29,traitor@0.54,crash:kill@1.33',
    nodes: 4,
    concurrency: '5',
    rate: 3,
    timeLimitSeconds: 17,
    keyCount: 3,
    opsPerKey: 50,
    opTimeoutSeconds: 2,
    seed: 463_838_779,
  });
  const { checkers } = await runTest(plan, { store: null });
  expect([checkers.invariants?.valid, checkers.linearizable?.valid]).toEqual([true, true]);
});

test('a search does not wait for the end of a run, and takes it for no failure', async () => {
  const plan = regression('multi-paxos-gap-left-open');
  const target = targetIn(plan);
  const whole = await repeated(plan, { target });
  const interrupted = await repeated(plan, { target, signal: AbortSignal.abort() });
  expect(whole.reproduction?.failed).toBe(true);
  expect(interrupted.reproduction).toBeUndefined();
  expect(interrupted.virtualMs).toBeLessThan(whole.virtualMs);
  expect(await causeOf(plan, { target, signal: AbortSignal.abort() })).toBeUndefined();
});

test('reproductions are small', () => {
  const large = regressions.filter(([, { reproduction }]) => {
    const { operations, faults, messages } = sizeOf(reproduction);
    // Some bugs need three leaders, two changes of members and the partitions between them.
    return operations > 10 || faults + messages > 12;
  });
  expect(large.map(([name]) => name)).toEqual([]);
});
