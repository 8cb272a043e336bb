/** Tests that the library uses the same networks as the command line, and that results name the network. */
import { beforeAll, expect, test } from 'vitest';
import { chooseFabric } from '../../environments/local/fabrics.ts';
import { DEFAULTS } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { build } from '../../testing/built.ts';
import { runTest } from '../run.ts';

beforeAll(build, 300_000);

const plan = planOf({ ...DEFAULTS, env: 'local', nodes: 3, timeLimitSeconds: 1, nemesis: 'none', seed: 1 });

test('uses the best fabric that works on this machine', async () => {
  const { kind } = await chooseFabric();
  const phases = new Set<string>();
  const result = await runTest(plan, { store: null, onProgress: ({ phase }) => phases.add(phase) });
  expect(result).toMatchObject({ valid: true, plan: { fabric: kind.name } });
  expect(phases).toContain('checking');
});

test('warns and uses the fabric proxy if the run cannot be sent to another process', async () => {
  const warnings: string[] = [];
  const observer = { state: () => undefined } as never;
  const result = await runTest(plan, { store: null, observer, warn: (text) => warnings.push(text) });
  expect(result.plan.fabric).toBe('proxy');
  expect(warnings).toEqual([expect.stringMatching(/^this run uses the fabric proxy, because its observer/)]);
});

test('a run of a search has the same fabric, and only its checker', async () => {
  const { kind } = await chooseFabric();
  const { plan: used, checkers } = await runTest(plan, { store: null, isTrial: true, judging: { only: 'stats' } });
  expect([used.fabric, 'stats' in checkers, 'linearizable' in checkers]).toEqual([kind.name, true, false]);
});

test('an interrupted run still returns its result', async () => {
  const controller = new AbortController();
  const result = await runTest(
    { ...plan, timeLimitSeconds: 1_000 },
    { store: null, signal: controller.signal, onProgress: () => controller.abort() },
  );
  expect(result.interrupted).toBe(true);
});
