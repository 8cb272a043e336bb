/** Shrinking stays at its bug, also with a short recovery and after an interruption. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { openRun } from '../../histories/index.ts';
import { hasReproduction } from '../../histories/runs/opened-run.ts';
import { storedCause } from '../explain/cause/stored-cause.ts';
import { searchCause } from '../explain/cause-search.ts';
import type { ReproductionPlan } from '../plan/plan.ts';
import { failuresByTime } from '../runner/bug/failure.ts';
import { runTest } from '../runner/run.ts';
import type { Trying } from '../runner/run-options.ts';
import { failedRelay, operationsAt, VALUES, withWholeRecovery } from '../testing/search/relay.ts';
import { missingLateRequests, shortRecoveries, withRecovery } from './short-recovery.ts';
import { shrink } from './shrink.ts';

const { jams, naps, guards, panics } = VALUES;

async function replayed(plan: ReproductionPlan | undefined, { target }: Trying) {
  if (plan === undefined) throw new Error('the run was not shrunk');
  const { checkers } = await runTest(plan, { target, store: null });
  const { operations, healAtMs = 0, untilMs } = plan.reproduction;
  return {
    rules: failuresByTime(checkers).map(({ checker }) => checker),
    values: operations.map(({ value }) => Object(value).value),
    recoverySeconds: Math.round((untilMs - healAtMs) / 1_000),
  };
}

test.each([
  ['a failed node', [guards, 14, 15, 16, panics, jams]],
  ['a cluster that is only slow', [naps, jams]],
])('a standstill does not become %s', async (_, values) => {
  const failed = await failedRelay('liveness', withWholeRecovery(...values));
  const shrunk = await shrink(failed);
  expect(await replayed(shrunk?.plan, failed)).toEqual({
    rules: ['liveness'],
    values: [jams, 23],
    recoverySeconds: 30,
  });
});

test('the rule that broke first stays, although the checker fails without it', async () => {
  const failed = await failedRelay('nodes', {
    operations: operationsAt([0, 14], [10, 15], [60], [70, 16], [100, panics]),
    messages: [{ afterMs: 0, from: 'n1', to: 'n2', fate: 'duplicate', againMs: 40 }],
  });
  const { rules, values } = await replayed((await shrink(failed))?.plan, failed);
  expect(rules).toEqual(['linearizable', 'nodes']);
  expect(values).not.toContain(16);
});

test('late requests to one node do not replace those to another', async () => {
  const { reproduction } = (await failedRelay('liveness', withWholeRecovery(jams))).plan;
  const missing = (...contacts: string[]) => {
    const operations = contacts.flatMap((contact) => operationsAt([26_000, 23]).map((one) => ({ ...one, contact })));
    return missingLateRequests({ ...reproduction, nodes: ['n1', 'n2'], operations });
  };
  expect([missing(), missing('n1', 'n1', 'n1', 'n1'), missing('n1', 'n1', 'n1', 'n2')]).toEqual([6, 3, 2]);
});

test('a short recovery moves only the times of the wait', async () => {
  const { plan } = await failedRelay('liveness', withWholeRecovery(14, jams));
  const timesOf = (whole: ReproductionPlan) => withRecovery(whole, 2)?.reproduction.operations.map(({ atMs }) => atMs);
  expect(timesOf(plan)).toEqual([0, 10, 101, 694, 1_827]);
  expect([30, 5, 3].map((recoverySeconds) => shortRecoveries({ ...plan, recoverySeconds }))).toEqual([[2, 8], [2], []]);
  const failure = { ...plan.reproduction.failure, checker: 'majority' };
  const reproduction = { ...plan.reproduction, failure, healAtMs: undefined };
  expect(timesOf({ ...plan, reproduction, recoverySeconds: 20 })).toEqual([0, 10, 101, 6_300, 8_000]);
  expect(timesOf({ ...plan, reproduction })).toBeUndefined();
});

test.each([3, 6, 40])('an interruption with %i operations left stores and tells a run that fails', async (left) => {
  const failed = await failedRelay('liveness', withWholeRecovery(14, 15, 16, 17, naps, jams));
  const store = mkdtempSync(join(tmpdir(), 'harness-same-bug-'));
  onTestFinished(() => rmSync(store, { recursive: true }));
  const run = openRun((await runTest(failed.plan, { target: failed.target, store })).run ?? '');
  const stop = new AbortController();
  const { shrunk, cause } = await searchCause(
    { ...failed, run, checker: 'liveness' },
    {
      signal: stop.signal,
      warn: expect.unreachable,
      showProgress: () => ({ update: ({ size }) => size.operations <= left && stop.abort(), end() {} }),
    },
  );
  expect(shrunk?.interrupted).toBe(true);
  expect(await replayed(shrunk?.plan, failed)).toMatchObject({ rules: ['liveness'], recoverySeconds: 30 });
  expect(cause?.steps.length).toBeGreaterThan(0);
  expect([hasReproduction(run), storedCause(run)?.cause]).toEqual([true, cause?.cause]);
});
