/** `--fail-fast` stops for every checker of a workload, and only if it has found a violation. */
import { expect, test } from 'vitest';
import { bugOf } from '../../plan/plan-of.ts';
import { huntPlan } from '../../search/hunt.ts';
import { notValid } from '../result.ts';
import { runTest } from '../run.ts';

test.each([
  ['locks', 'token-not-checked'],
  ['shards', 'last-committer-wins'],
])('stops for %s with %s, and adds no unknown verdict', async (target, name) => {
  const plan = { ...huntPlan({ target, bug: bugOf(target, name) }, { seed: 1 }), timeLimitSeconds: 30 };
  const { checkers, virtualMs } = await runTest(plan, { store: null });
  expect(new Set(notValid(checkers).map(([, { valid }]) => valid))).toEqual(new Set([false]));
  expect(virtualMs).toBeLessThan(15_000);
  const correct = await runTest({ ...plan, bug: null, timeLimitSeconds: 3 }, { store: null });
  expect(correct.checkers.liveness?.valid).toBe(true);
});
