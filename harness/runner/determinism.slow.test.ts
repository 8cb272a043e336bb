/**
 * Tests determinism: for every target that runs in the simulation, the same plan gives the same files, byte by byte,
 * and another seed gives another history.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { isService } from '../../targets/target.ts';
import { targetNamed, targets, workloadNames } from '../definitions/names.ts';
import type { TestPlan } from '../plan/plan.ts';
import { planWith, repeatable, withStore } from '../testing/runner.ts';
import { SEED } from '../testing/seed.ts';
import { runTest } from './run.ts';

/** Returns the stored files of a run, and its result. */
async function tracesOf(
  plan: TestPlan,
): Promise<{ history: string; logs: string; states: string; messages: string; result: string }> {
  return withStore(async (store) => {
    const result = await runTest(plan, { store });
    const directory = result.run ?? '';
    const read = (...path: string[]) => readFileSync(join(directory, ...path), 'utf8');
    const logs = readdirSync(join(directory, 'nodes'))
      .sort()
      .map((node) => `${node}\n${read('nodes', node)}`);
    return {
      history: read('history.jsonl'),
      logs: logs.join(''),
      states: read('states.jsonl'),
      messages: readFileSync(join(directory, 'messages.bin'), 'latin1'),
      result: repeatable(result),
    };
  });
}

/** Services are left out, because they are not deterministic. */
const programs = Object.keys(targets).filter((name) => !isService(targetNamed(name)));

describe.each(programs)('%s', (name) => {
  const target = targetNamed(name);
  const nodes = Math.max(5, target.minimumNodes);
  const planOfSeed = (seed: number, bug: readonly string[] = []): TestPlan =>
    planWith({ target: name, workload: workloadNames(target)[0], nodes, nemesis: 'all', seed, bug });

  test.each<[string, TestPlan]>([
    ['without a bug', planOfSeed(SEED)],
    ...target.bugs.slice(0, 1).map((bug): [string, TestPlan] => [`with ${bug.name}`, planOfSeed(SEED + 2, [bug.name])]),
  ])('%s: repeating a plan gives the same files, and another seed gives others', async (_what, plan) => {
    const first = await tracesOf(plan);
    // Another run in the same process must not change the result.
    expect((await tracesOf({ ...plan, seed: plan.seed + 1 })).history).not.toBe(first.history);
    expect(await tracesOf(plan)).toEqual(first);
    expect(first.history.split('\n').length).toBeGreaterThan(100);
    for (const what of ['logs', 'states', 'messages'] as const) expect(first[what]).not.toBe('');
  });
});
