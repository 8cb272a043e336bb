/**
 * Tests that shrinking keeps the failure, makes the run smaller, and always gives the same result. `bench/shrink.ts`
 * shrinks all planted bugs.
 */

import { expect, test } from 'vitest';
import { checkLinearizable } from '../../checkers/linearizable/index.ts';
import { casRegister } from '../../checkers/models/registers.ts';
import { type Line, operationsFrom } from '../../checkers/testing/operations.ts';
import { openRun } from '../../histories/index.ts';
import type { RegisterOps } from '../../histories/vocabularies.ts';
import { targetNamed } from '../definitions/names.ts';
import type { TestPlan } from '../plan/plan.ts';
import { targetIn } from '../plan/test.ts';
import { failureOf } from '../runner/bug/failure.ts';
import { runTest } from '../runner/run.ts';
import { planWith, withStore } from '../testing/runner.ts';
import { huntPlan } from './hunt.ts';
import { checkingOnly } from './search.ts';
import { shrink } from './shrink.ts';

const shrunk = (plan: TestPlan, budget?: number) =>
  withStore(async (store) => {
    const { run, checkers } = await runTest(plan, { store });
    const { history } = openRun(run ?? '', store).history();
    const failure = failureOf(checkers) ?? { checker: 'linearizable', shape: 'read fits nowhere', because: '' };
    return shrink({ plan, target: targetIn(plan), history, failure }, budget === undefined ? {} : { budget });
  });

function hunted(target: string, name: string, seed: number): TestPlan {
  const bug = targetNamed(target).bugs.find((planted) => planted.name === name);
  if (bug === undefined) throw new Error(`no bug ${name}`);
  return huntPlan({ target, bug }, { seed });
}

test.each([
  ['raft', 'answered-before-replication', { operations: 1, faults: 0 }],
  ['locks', 'held-lock-granted-again', { operations: 2, faults: 0 }],
])('shrinks %s with %s', async (target, name, most) => {
  const plan = hunted(target, name, 1);
  const result = await shrunk(plan);
  expect(result).toMatchObject({ cutShort: false, passesWithoutBug: true });
  expect(result?.after.operations).toBeLessThanOrEqual(most.operations);
  expect(result?.after.faults).toBeLessThanOrEqual(most.faults);
  expect(result?.plan.reproduction.timing).toEqual({ messages: 'constant', syncs: 'constant' });
  const again = await runTest(result?.plan ?? plan, { store: null });
  expect(again.reproduction).toEqual({ failed: true, misfits: [] });
});

test('gives the same result each time', async () => {
  const plan = hunted('raft', 'answered-before-replication', 1);
  expect((await shrunk(plan))?.plan).toEqual((await shrunk(plan))?.plan);
});

test('returns the best result so far when the budget is used up', async () => {
  const result = await shrunk(hunted('raft', 'answered-before-replication', 1), 3_000);
  expect(result).toMatchObject({ cutShort: true });
  const again = result && (await runTest(result.plan, { store: null }));
  expect(again?.reproduction).toMatchObject({ failed: true });
});

test('returns undefined if the run does not fail', async () => {
  expect(await shrunk(planWith({ timeLimitSeconds: 1 }))).toBeUndefined();
});

test('a candidate that is too hard to check is given up after a counted amount of work', async () => {
  const hard = operationsFrom<RegisterOps>([
    ...Array.from({ length: 30 }, (_, i): Line<RegisterOps> => ['write', { value: i }, { value: i }, 0, 10]),
    ['read', {}, { value: -1 }, 11, 12],
  ]);
  const bounds = checkingOnly({ checker: 'linearizable', shape: 'stale-read', because: '' });
  expect(await checkLinearizable(hard, casRegister, { ...bounds, algorithm: 'wgl' })).toMatchObject({
    because: expect.stringContaining('memory limit of 128 MiB'),
  });
});
