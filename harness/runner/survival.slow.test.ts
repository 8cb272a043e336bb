/**
 * Tests that correct targets are valid under the faults that reveal planted bugs. `harness campaign` tests them with
 * many more seeds.
 */
import { expect, test } from 'vitest';
import type { PlanOptions } from '../plan/plan.ts';
import { planWith } from '../testing/runner.ts';
import { SEED } from '../testing/seed.ts';
import { runTest } from './run.ts';

const EVENTUAL = { consistency: 'eventual' };
/** The node is often down. With the usual timeout, the clients could spend the whole run on a few operations. */
const RESTLESS = { nemesisIntervalSeconds: 0.2, opTimeoutSeconds: 0.2, timeLimitSeconds: 20 };

test.each<[string, Partial<PlanOptions>, seeds: number]>([
  ['three nodes under all nemeses', { nodes: 3, nemesis: 'all', timeLimitSeconds: 30 }, 5],
  ['five nodes under all nemeses', { nodes: 5, nemesis: 'all', timeLimitSeconds: 30 }, 5],
  ['seven nodes under all nemeses', { nodes: 7, nemesis: 'all', timeLimitSeconds: 30 }, 3],
  ['four nodes, of which two are no majority', { nodes: 4, nemesis: 'partition:halves,kill' }, 3],
  ['two nodes, both of which are needed', { nodes: 2, nemesis: 'partition,kill,disk' }, 3],
  // A regression test: after losing unsynced data, a single node led the same term twice, with different entries.
  ['one node that loses what it has not synced', { nodes: 1, nemesis: 'kill,disk', ...RESTLESS }, 8],
  ['faults that never leave time to recover', { nodes: 5, nemesis: 'all', nemesisIntervalSeconds: 0.1 }, 2],
  ['quorums that overlap', { target: 'quorum', nemesis: 'all', timeLimitSeconds: 30 }, 3],
  ['quorums on seven nodes', { target: 'quorum', nodes: 7, nemesis: 'all', timeLimitSeconds: 20 }, 2],
  ['replicas that converge', { target: 'quorum', workload: 'convergence', nemesis: 'all', settings: EVENTUAL }, 3],
])('%s', async (_name, options, seeds) => {
  for (let seed = SEED; seed < SEED + seeds; seed++) {
    const { valid, checkers } = await runTest(planWith({ ...options, seed }), { store: null });
    const notValid = Object.entries(checkers).filter(([, verdict]) => verdict.valid !== true);
    expect([seed, valid, notValid]).toEqual([seed, true, []]);
  }
});
