/** Runs the targets on Raft with small snapshots, batches, chunks and session limits. */
import { expect, test } from 'vitest';
import type { Settings } from '../../targets/settings.ts';
import { targetNamed } from '../definitions/names.ts';
import { defaultsFor } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import { runTest } from './run.ts';

function run(target: string, settings: Settings) {
  const options = { target, settings, nodes: 3, concurrency: '6', timeLimitSeconds: 2, seed: 1 };
  return runTest(planOf({ ...defaultsFor(targetNamed(target)), ...options }), { store: null });
}

test.each(['raft', 'locks', 'kv', 'shards', 'regions', 'contenders'])(
  '%s is correct with small sizes',
  async (target) => {
    const settings = { 'snapshot-entries': 2, 'batch-entries': 1, 'chunk-bytes': 32, 'max-sessions': 3 };
    const { valid, counts } = await run(target, settings);
    expect(valid).not.toBe(false);
    expect(counts.snapshotsTaken).toBeGreaterThan(0);
    const drawn = targetNamed(target).variants.flatMap((variant) => Object.keys(variant.settings));
    expect(drawn).toEqual(expect.arrayContaining(Object.keys(settings)));
  },
);

test('a leader that applies entries later does not acknowledge a write of a dropped session', async () => {
  const { checkers, ops } = await run('raft', { apply: 'later', 'max-sessions': 2 });
  expect(checkers.linearizable?.valid).toBe(true);
  expect(ops.write?.info).toBeGreaterThan(0);
});
