/**
 * Tests of a whole run: its stored files, interruptions, errors, and runs that are unknown because they tested nothing.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { liveness } from '../../checkers/liveness.ts';
import type { Op } from '../../histories/op.ts';
import { nemeses } from '../../nemesis/index.ts';
import type { Nemesis } from '../../nemesis/nemesis.ts';
import { DidNotHappen } from '../../targets/target.ts';
import { targets } from '../definitions/names.ts';
import type { TestPlan } from '../plan/plan.ts';
import { replayLine } from '../plan/replay-line.ts';
import { huntPlan } from '../search/hunt.ts';
import { clientOf, planWith, repeatable, withStore } from '../testing/runner.ts';
import { workloads } from '../workloads/index.ts';
import { runTest } from './run.ts';
import type { RunOptions, RunProgress } from './run-options.ts';

afterEach(() => vi.restoreAllMocks());

const directoryOf = (store: string): string => {
  const [test = ''] = readdirSync(store).filter((name) => name !== 'latest');
  const [run = ''] = readdirSync(join(store, test)).filter((name) => name !== 'latest');
  return join(store, test, run);
};

const lines = (path: string) => readFileSync(path, 'utf8').trimEnd().split('\n');
const historyIn = (directory: string): Op[] => lines(join(directory, 'history.jsonl')).map((line) => JSON.parse(line));
const json = (path: string) => JSON.parse(readFileSync(path, 'utf8'));

/** Runs the plan in a temporary store. `seen` is what `look` has read from the folder of the run. */
async function kept<T>(plan: TestPlan, options: Partial<RunOptions>, look: (directory: string) => T) {
  return withStore(async (store) => {
    const ended = await runTest(plan, { ...options, store }).then(
      (result) => ({ result, error: undefined }),
      (error: unknown) => ({ result: undefined, error }),
    );
    return { ...ended, seen: look(directoryOf(store)) };
  });
}

const isHealed = (history: readonly Op[]) =>
  history.some(({ f, value }) => f === 'heal-all' && JSON.stringify(value).includes('done'));

describe('a whole run', () => {
  test('with a partition that takes clients along measures both sides', async () => {
    const { checkers } = await runTest(
      planWith({ nemesis: 'partition:majority-minority+clients', timeLimitSeconds: 5 }),
      { store: null },
    );
    expect(checkers.nemesis).toMatchObject({ valid: true });
    expect(checkers.availability?.evidence).toMatchObject({
      withMajority: { succeeded: expect.any(Number) },
      withMinority: { succeeded: 0 },
    });
  });

  test('is valid, and its folder has everything to judge and repeat it', async () => {
    const plan = planWith({ nemesis: 'kill,partition' });
    const { result, seen } = await kept(plan, {}, (directory) => ({
      directory,
      history: historyIn(directory),
      plan: json(join(directory, 'plan.json')),
      results: json(join(directory, 'results.json')),
      logs: readdirSync(join(directory, 'nodes')).length,
      latest: existsSync(join(directory, '..', '..', 'latest')) || existsSync(join(directory, '..', 'latest')),
    }));
    expect(result).toMatchObject({
      valid: true,
      version: plan.version,
      seed: 1,
      run: seen.directory,
      replay: replayLine(plan),
      interrupted: false,
      plan,
    });
    expect(seen).toMatchObject({ plan, results: JSON.parse(JSON.stringify(result)), logs: 5, latest: true });
    expect(Object.values(result?.checkers ?? {}).map(({ valid }) => valid)).not.toContain(undefined);
    expect(Object.keys(result?.checkers ?? {})).toEqual(
      expect.arrayContaining([
        'linearizable',
        'invariants',
        'nodes',
        'stats',
        'availability',
        'exceptions',
        'liveness',
        'nemesis',
      ]),
    );
    const ofClients = (history: readonly Op[]) => history.filter(({ process }) => process !== 'nemesis');
    const invoked = ofClients(seen.history).filter(({ type }) => type === 'invoke');
    expect(invoked).toHaveLength(result?.operations ?? -1);
    const clients = ofClients(
      seen.history.slice(
        0,
        seen.history.findIndex(({ f }) => f === 'heal-all'),
      ),
    );
    for (const [f, counts] of Object.entries(result?.ops ?? {})) {
      for (const [type, count] of Object.entries(counts)) {
        expect([f, type, clients.filter((op) => op.f === f && op.type === type).length]).toEqual([f, type, count]);
      }
    }
    for (const nemesis of ['kill', 'partition']) {
      expect(result?.nemesis[nemesis]?.decisions).toBeGreaterThan(3);
      expect(result?.nemesis[nemesis]?.bites).toBeGreaterThan(0);
    }
    expect(result?.virtualMs).toBeGreaterThanOrEqual(10_000);
  });

  test('gives the same result without a store', async () => {
    const plan = planWith({ nemesis: 'pause' });
    const alone = await runTest(plan, { store: null });
    const { result } = await kept(plan, {}, () => undefined);
    expect(alone.run).toBe(null);
    expect(repeatable(alone)).toBe(repeatable(result));
  });

  test('reports progress every second of virtual time, with its phases in order', async () => {
    const reported: RunProgress[] = [];
    await runTest(planWith(), { store: null, onProgress: (progress) => reported.push(progress) });
    expect(reported[0]).toEqual({ phase: 'running', nowSeconds: 0, totalSeconds: 10, operations: 0 });
    expect(reported.slice(0, 10).map(({ nowSeconds }) => nowSeconds)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
    expect(reported.at(-1)?.phase).toBe('checking');
    const order = ['running', 'healing', 'recovering', 'checking'];
    const phases = reported.map(({ phase }) => order.indexOf(phase));
    expect(phases).toEqual([...phases].sort());
  });
});

describe('ending early:', () => {
  const abortAt = (seconds: number) => {
    const controller = new AbortController();
    const onProgress = ({ nowSeconds }: RunProgress) => nowSeconds >= seconds && controller.abort();
    return { signal: controller.signal, onProgress };
  };

  test.each([0, 4])('an abort after %i s heals the cluster, stores the history and judges it', async (seconds) => {
    const options = abortAt(seconds);
    const { result, seen } = await kept(planWith({ nemesis: 'partition,kill' }), options, historyIn);
    expect(result).toMatchObject({ interrupted: true, valid: 'unknown' });
    expect(isHealed(seen)).toBe(true);
    expect(result?.virtualMs).toBeGreaterThanOrEqual(seconds * 1000);
    expect(result?.virtualMs).toBeLessThan(seconds * 1000 + 6000);
    expect((await liveness({ concurrency: 1, opTimeoutSeconds: 1 }).check(seen, options.signal)).valid).toBe('unknown');
  });

  test('an abort before the start gives an unknown verdict', async () => {
    const { result, seen } = await kept(planWith(), { signal: AbortSignal.abort() }, historyIn);
    expect([result?.valid, result?.operations, isHealed(seen)]).toEqual(['unknown', 0, true]);
  });

  test('a violation before the abort still makes the run invalid', async () => {
    const plan = planWith({ nodes: 3, nemesis: 'disk:lose-unsynced', bug: ['log-not-synced'], timeLimitSeconds: 60 });
    expect(await runTest(plan, { store: null, ...abortAt(20) })).toMatchObject({ interrupted: true, valid: false });
  });

  test('fail-fast ends a run soon after the first broken invariant', async () => {
    const plan = planWith({ nodes: 3, nemesis: 'disk:lose-unsynced', bug: ['log-not-synced'], timeLimitSeconds: 60 });
    const whole = await runTest(plan, { store: null });
    const fast = await runTest({ ...plan, failFast: true }, { store: null });
    expect([whole.valid, fast.valid, fast.interrupted]).toEqual([false, false, false]);
    expect(fast.virtualMs).toBeLessThan(whole.virtualMs / 2);
    expect(fast.checkers.invariants).toMatchObject({ valid: false });
  });

  test('fail-fast ends a run soon after a violation that only the history shows', async () => {
    const bug = targets.raft.bugs.find(({ name }) => name === 'answered-before-replication');
    if (bug === undefined) throw new Error('the target no longer has this bug');
    const plan = {
      ...huntPlan({ target: 'raft', bug }, { seed: 1 }),
      timeLimitSeconds: 120,
      failFast: false,
    };
    const whole = await runTest(plan, { store: null });
    const fast = await runTest({ ...plan, failFast: true }, { store: null });
    expect([whole.valid, fast.valid]).toEqual([false, false]);
    expect(fast.checkers).toMatchObject({ invariants: { valid: true }, linearizable: { valid: false } });
    expect(fast.virtualMs).toBeLessThan(whole.virtualMs / 2);
    // A variant that does not promise linearizability must not end early because of it.
    vi.spyOn(workloads.register, 'checkers').mockReturnValue([]);
    const weak = await runTest({ ...plan, timeLimitSeconds: 20, failFast: true }, { store: null });
    expect(weak.checkers).not.toHaveProperty('linearizable');
    expect(weak.virtualMs).toBeGreaterThan(20_000);
  });
});

describe('an internal error is thrown after the faults were healed and the history was stored:', () => {
  const broken = (fields: Partial<Nemesis>): Partial<RunOptions> => {
    const good = nemeses.partition.of('one');
    if (good === undefined) throw new Error('there is no partition:one');
    vi.spyOn(nemeses.partition, 'of').mockReturnValue({ ...good, name: 'partition', ...fields } as typeof good);
    return {};
  };
  const mishap = new Error('mishap');
  const fails = () => {
    throw mishap;
  };

  test.each<[string, () => Partial<RunOptions>, healed: boolean]>([
    ['a nemesis that cannot decide', () => broken({ next: fails }), true],
    ['a fault that cannot be carried out', () => broken({ invoke: async () => fails() }), true],
    ['a nemesis that cannot heal', () => broken({ heal: async () => fails() }), false],
    [
      'an error in onProgress',
      () => ({ onProgress: ({ nowSeconds }) => (nowSeconds >= 3 ? fails() : undefined) }),
      true,
    ],
  ])('%s', async (_name, prepare, healed) => {
    const options = prepare();
    const { error, seen } = await kept(
      planWith({ nemesis: 'partition', recoverySeconds: 5 }),
      options,
      (directory) => ({
        history: historyIn(directory),
        judged: existsSync(join(directory, 'results.json')),
      }),
    );
    expect(error).toBe(mishap);
    expect(seen.history.length).toBeGreaterThan(10);
    // The run must not continue to its time limit without faults.
    if (healed) expect(seen.history.at(-1)?.time).toBeLessThan(9.5e9);
    expect([isHealed(seen.history), seen.judged]).toEqual([healed, false]);
  });
});

describe('a run that tested nothing is not valid:', () => {
  test('the nemesis had no effect', async () => {
    const result = await runTest(planWith({ nodes: 1, nemesis: 'partition' }), { store: null });
    expect(result).toMatchObject({
      valid: 'unknown',
      checkers: { nemesis: { valid: 'unknown' }, linearizable: { valid: true } },
    });
  });

  test.each<[string, (f: string) => Error | undefined, checkers: object]>([
    ['reads always fail', (f) => (f === 'read' ? new DidNotHappen('no') : undefined), { stats: { valid: 'unknown' } }],
    [
      'all outcomes are unknown',
      () => new Error('cut'),
      { stats: { valid: 'unknown' }, availability: { valid: 'unknown' }, liveness: { valid: false } },
    ],
  ])('%s', async (_name, errorOf, checkers) => {
    const { open } = targets.raft;
    vi.spyOn(targets.raft, 'open').mockImplementation((opening) => {
      const real = open(opening);
      return {
        ...clientOf(() => Promise.resolve(null)),
        async invoke(invocation) {
          const error = errorOf(invocation.f);
          if (error !== undefined) throw error;
          return real.invoke(invocation);
        },
      };
    });
    const result = await runTest(planWith({ timeLimitSeconds: 5, recoverySeconds: 3 }), { store: null });
    expect(result.valid).not.toBe(true);
    expect(result).toMatchObject({ checkers });
  });

  test('no client can be opened', async () => {
    vi.spyOn(targets.raft, 'open').mockImplementation(() => {
      throw new TypeError('no such address');
    });
    const result = await runTest(planWith({ timeLimitSeconds: 2, recoverySeconds: 1 }), { store: null });
    expect(result).toMatchObject({
      valid: 'unknown',
      checkers: { stats: { valid: 'unknown' }, liveness: { valid: 'unknown' } },
    });
    expect(JSON.stringify(result.checkers.exceptions)).toContain('crash: TypeError: no such address');
  });

  test('the code of a node throws', async () => {
    const { run } = targets.raft;
    vi.spyOn(targets.raft, 'run').mockImplementation((options) => {
      const program = run(options);
      if (program.kind !== 'program') throw new Error('raft is a program');
      return {
        ...program,
        start(runtime) {
          if (runtime.self === 'n2')
            runtime.timers.after(2000, () => {
              throw new Error('out of ideas');
            });
          return program.start(runtime);
        },
      };
    });
    const result = await runTest(planWith({ timeLimitSeconds: 5 }), { store: null });
    expect(result).toMatchObject({
      valid: false,
      checkers: { nodes: { valid: false, because: expect.stringContaining('n2 failed at 2.0') } },
    });
  });
});
