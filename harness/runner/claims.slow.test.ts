/** Tests each claim about a simulated target with one run. `harness verdicts` tries many seeds. */
import { expect, test } from 'vitest';
import { targets } from '../names.ts';
import { runTest } from './run.ts';
import { claimPlan } from './trial.ts';

/** The seed that shows a violation, where it is not 1. `harness verdicts TARGET --claim NAME` finds it. */
const SEEDS: Record<string, number> = {
  'raft leaders-alone-read-stale': 4,
  'raft lease-reads-with-bad-clocks': 6,
  'raft witness-only-votes': 2,
  'raft raft-with-twins': 3,
  'raft large-zone-may-fail': 2,
  'quorum five-replicas-r4-w2': 10,
  'quorum grace-shorter-than-partitions': 2,
  'elections leases-exclude-under-race': 4,
  'contenders kubernetes-lease-under-race': 3,
  'paxos paxos-as-often-written': 6,
  'epaxos epaxos-majority-decides-fast': 7,
};

const claims = Object.values(targets)
  .filter(({ kind }) => kind === 'program')
  .flatMap(({ name, claims }) => claims.map((claim) => [name, claim.name, claim] as const));

test.each(claims)('%s: %s', async (target, name, claim) => {
  const expected = claim.expect;
  const seed = expected.verdict === 'holds' ? Number(process.env.HARNESS_SEED) : (SEEDS[`${target} ${name}`] ?? 1);
  const { valid, checkers, replay } = await runTest(claimPlan(target, claim, seed), { store: null });
  if (expected.verdict === 'holds') expect(valid, replay).toBe(true);
  else expect(checkers[expected.checker]?.valid, replay).toBe(false);
});
