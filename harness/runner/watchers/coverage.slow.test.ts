/**
 * Tests of coverage: situations are counted with the active faults, and targets report the situations that they
 * declare.
 */
import { expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import { isService, type Target } from '../../../targets/target.ts';
import { targets } from '../../definitions/names.ts';
import { DEFAULTS } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { runTest } from '../run.ts';
import { Coverage } from './coverage.ts';

const decision = (f: string, nemesis: string, bites?: number): Op => {
  const value = { nemesis, decision: {}, ...(bites === undefined ? {} : { bites }) };
  return { index: 0, time: 0, process: 'nemesis', type: 'info', f, value };
};

test('counts situations with the active faults, and each fault once', () => {
  const coverage = new Coverage();
  const fault = (f: string, nemesis: string): void => {
    coverage.record(decision(f, nemesis));
    coverage.record(decision(f, nemesis, 1));
  };
  coverage.reached('a');
  fault('start-kill', 'kill:one');
  coverage.reached('a');
  fault('start-kill', 'kill');
  fault('stop-kill', 'kill:one');
  coverage.reached('a');
  fault('start-partition', 'partition');
  fault('change-partition', 'partition');
  coverage.reached('a');
  coverage.record({ ...decision('heal-all', ''), value: { phase: 'start' } });
  coverage.reached('a');
  coverage.reached('b');
  expect(coverage.situations()).toEqual({
    a: { times: 5, under: { kill: 3, partition: 1 } },
    b: { times: 1, under: {} },
  });
  expect(coverage.faults).toBe(4);
});

const simulated = Object.values<Target>(targets).filter((target) => !isService(target));

/** As many as the setting with the most values has. */
const RUNS_PER_VARIANT = 4;

/** A situation with an undeclared name would be missing from the totals. */
test.each(simulated.map(({ name }) => name))('%s reports the situations that it declares', async (target) => {
  const reached = new Set<string>();
  const { variants, situations: all } = targets[target as keyof typeof targets] as Target;
  const faults = { nemesis: 'all', nemesisIntervalSeconds: 0.5, timeLimitSeconds: 8 };
  for (const { workloads, settings: choices, needsZones, nodes = [DEFAULTS.nodes] } of variants) {
    for (let i = 0; i < RUNS_PER_VARIANT; i++) {
      const chosen = <T>(values: readonly T[]): T => values[i % values.length] as T;
      const settings = Object.fromEntries(Object.entries(choices).map(([name, values]) => [name, chosen(values)]));
      const zones = needsZones === true ? { zones: '2', nodes: Math.max(...nodes) } : {};
      const options = { ...DEFAULTS, target, workload: chosen(workloads), settings, ...faults, ...zones };
      const plan = planOf({ ...options, seed: 20 + i });
      const { situations = {} } = await runTest(plan, { store: null });
      for (const name of Object.keys(situations)) reached.add(name);
    }
  }
  const declared = Object.keys(all);
  expect(declared).not.toEqual([]);
  for (const name of reached) expect(declared).toContain(name);
  expect(reached.size).toBeGreaterThan(declared.length / 2);
});
