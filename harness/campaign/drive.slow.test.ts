/**
 * Tests of runs in real time. A simulation replaces the real environment, with a network that supports only some
 * faults. Unsupported nemeses are left out and reported, and the other ones run.
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { listRuns } from '../../histories/store.ts';
import { DEFAULTS, type PlanOptions } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import { RealRuns } from './real-lane.ts';

vi.mock(import('../environments/index.ts'), async (load) => {
  const original = await load();
  const { sim } = original.environments;
  const effects = new Set(['cut', 'one-way', 'loss'] as const);
  const deploy: typeof sim.deploy = async (request) => {
    const cluster = await sim.deploy(request);
    return new Proxy(cluster, {
      get(whole, name) {
        if (name === 'effects') return effects;
        const member: unknown = Reflect.get(whole, name, whole);
        return typeof member === 'function' ? member.bind(whole) : member;
      },
    });
  };
  return { ...original, environments: { ...original.environments, partial: { ...sim, name: 'partial', deploy } } };
});

let store = '';
beforeEach(() => {
  store = mkdtempSync(join(tmpdir(), 'harness-real-run-'));
});
afterEach(() => rmSync(store, { recursive: true, force: true }));

const NEMESES = ['partition', 'packet:duplicate', 'packet:reorder'];
const plan = (nemesis: string, over: Partial<PlanOptions> = {}) =>
  planOf({ ...DEFAULTS, env: 'partial', nodes: 3, timeLimitSeconds: 3, seed: 4, nemesis, ...over });

function realRuns(signal = new AbortController().signal) {
  const reported: string[] = [];
  const runs = new RealRuns({ store, signal, onImpossible: (env, because) => reported.push(`${env}: ${because}`) });
  return { runs, reported };
}

test('leaves out an unsupported nemesis, and reports it once', async () => {
  const { runs, reported } = realRuns();
  const both = await runs.run(plan('packet:duplicate@1,partition@0.5'), { nemeses: NEMESES });
  expect(both).toMatchObject({ run: null, without: ['packet:duplicate'], result: { valid: true } });
  expect(both.result?.plan.nemesis).toBe('partition@0.5');
  const alone = await runs.run(plan('packet:duplicate@2'), { nemeses: NEMESES });
  expect(alone).toMatchObject({ without: ['packet:duplicate'], result: { plan: { nemesis: 'none' } } });
  expect(reported).toEqual([
    expect.stringMatching(/^partial: nemesis packet:duplicate needs links that support duplicate/),
  ]);
});

test('refuses a run if none of the requested nemeses is supported', async () => {
  const { runs, reported } = realRuns();
  const refused = runs.run(plan('packet:duplicate@1,packet:reorder@1'), { nemeses: NEMESES.slice(1) });
  await expect(refused).rejects.toThrow(/^nemesis packet:duplicate needs links that support duplicate/);
  expect(reported).toEqual([]);
  expect(listRuns(store)).toEqual([]);
});

test('stores only failing runs, and keeps the link to the latest run correct', async () => {
  const { runs } = realRuns();
  const entry = { nemeses: NEMESES };
  expect((await runs.run(plan('none'), entry)).run).toBeNull();
  expect(existsSync(join(store, 'latest'))).toBe(false);
  const bug = { bug: ['answered-before-replication'], timeLimitSeconds: 20, keyCount: 1, failFast: true };
  const bad = await runs.run(plan('partition@1', bug), entry);
  expect(bad.result?.valid).toBe(false);
  await runs.run(plan('none'), entry);
  expect(listRuns(store).map(({ path }) => path)).toEqual([bad.run]);
  expect(existsSync(join(store, 'latest', 'results.json'))).toBe(true);
});

test('ignores an interrupted run, and does not store it', async () => {
  const stop = new AbortController();
  stop.abort();
  const { runs } = realRuns(stop.signal);
  expect(await runs.run(plan('none'), { nemeses: NEMESES })).toEqual({ result: undefined, run: null, without: [] });
  expect(listRuns(store)).toEqual([]);
});
