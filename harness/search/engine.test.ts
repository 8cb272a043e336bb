/** The order, the limits and the placement of runs. Most runs are fake, because only their order matters. */
import { ChildProcess } from 'node:child_process';
import { devNull } from 'node:os';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ClientMistake, StartFailure, UserError } from '../core/errors.ts';
import { randomOf } from '../core/random.ts';
import type { TestPlan } from '../plan/plan.ts';
import { ImpossibleNemeses } from '../runner/faults/impossible.ts';
import { planWith } from '../testing/runner.ts';
import { type EngineOptions, runMany, type Task } from './engine.ts';
import { messageOf, outcomeIn, type RunOutcome, type RunPool, unjudgedOutcome } from './run-pool.ts';
import { inheritedFlags, Workers } from './workers.ts';

const tiny = planWith({ nodes: 1, timeLimitSeconds: 0.2 });
const outcomeOf = ({ seed }: TestPlan): RunOutcome => ({ ...unjudgedOutcome('made', 'No.'), operations: seed * 7 });

function* seeds(over: (seed: number) => Partial<TestPlan> = () => ({})): Generator<Task> {
  for (let seed = 0; ; seed++) yield { plan: { ...tiny, seed, ...over(seed) } };
}

/** Completes its runs in a random order. `beside` has for each seed how many other runs were in progress. */
function poolOf(jobs: number, chance = 1) {
  const random = randomOf(chance);
  const waiting: (() => void)[] = [];
  const beside = new Map<number, number>();
  const run: RunPool['run'] = async (plan, signal) => {
    beside.set(plan.seed, waiting.length);
    await new Promise<void>((resolve) => {
      waiting.push(resolve);
      setImmediate(() => waiting.splice(random.int(waiting.length), 1)[0]?.());
    });
    if (plan.seed === 1_000) throw new Error('lost');
    return signal?.aborted ? undefined : outcomeOf(plan);
  };
  return { jobs, run, beside, close: async () => {} };
}

async function seedsOf(tasks: Iterable<Task>, options: EngineOptions): Promise<number[]> {
  const all: number[] = [];
  for await (const { task } of runMany(tasks, options)) all.push(task.plan.seed);
  return all;
}

const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);

test.each([1, 2, 7, 50])('with %i jobs, outcomes come in the order of the plans, up to the count', async (jobs) => {
  const pool = poolOf(jobs);
  expect(await seedsOf(seeds(), { pool, count: 100 })).toEqual(upTo(100));
  expect(pool.beside.size).toBe(100);
  expect(Math.max(...pool.beside.values())).toBe(jobs - 1);
});

test('an error belongs to its run, and the others go on', async () => {
  const errors: unknown[] = [];
  const tasks = seeds((seed) => ({ seed: 998 + seed }));
  for await (const one of runMany(tasks, { pool: poolOf(3), count: 5 })) errors.push(!one.outcome && one.error);
  expect(errors).toEqual([false, false, new Error('lost'), false, false]);
});

test('leaving the loop aborts the runs in progress', async () => {
  const pool = poolOf(4);
  const run = vi.spyOn(pool, 'run');
  for await (const { task } of runMany(seeds(), { pool })) if (task.plan.seed === 9) break;
  expect(run.mock.lastCall?.[1]?.aborted).toBe(true);
});

test('a signal ends an endless sequence', async () => {
  const stop = new AbortController();
  const tasks = seeds((seed) => {
    if (seed === 30) stop.abort();
    return {};
  });
  expect(await seedsOf(tasks, { pool: poolOf(1), signal: stop.signal })).toEqual(upTo(30));
  expect(await seedsOf(seeds(), { pool: poolOf(4), signal: stop.signal })).toEqual([]);
});

test('after the time limit no run begins, and those in progress count', async () => {
  const pool = poolOf(4);
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => pool.beside.size * 10);
  expect(await seedsOf(seeds(), { pool, timeMs: 200 }).finally(() => clock.mockRestore())).toEqual(upTo(20));
});

test('plans that are derived from outcomes are the same with any number of jobs', async () => {
  const lookahead = 5;
  const derived = async (jobs: number, chance: number) => {
    const seen: number[] = [];
    const tasks = seeds((n) => ({ seed: n < lookahead ? n : ((seen[n - lookahead] ?? Number.NaN) + n) % 997 }));
    for await (const { outcome } of runMany(tasks, { pool: poolOf(jobs, chance), count: 60, lookahead })) {
      seen.push(outcome?.operations ?? Number.NaN);
    }
    return seen;
  };
  const alone = await derived(1, 0);
  expect(alone).not.toContain(Number.NaN);
  for (const jobs of [2, 5, 16]) expect(await derived(jobs, jobs)).toEqual(alone);
});

test('a run in real time has the machine to itself', async () => {
  const pool = poolOf(4);
  const tasks = seeds((seed) => (seed % 10 === 5 ? { env: 'local' } : {}));
  expect(await seedsOf(tasks, { pool, count: 20 })).toEqual(upTo(20));
  expect([4, 5, 6, 15, 16].map((seed) => pool.beside.get(seed))).toEqual([3, 0, 0, 0, 0]);
});

test('spare jobs stay idle', async () => {
  const pool = poolOf(4);
  await seedsOf(seeds(), { pool, count: 20, spareJobs: () => 1 });
  expect(Math.max(...pool.beside.values())).toBe(2);
});

test.each([
  [{ count: 2 }, false],
  [{ count: 1_000 }, true],
  [{ timeMs: 600_000 }, true],
])('with %j, the first run goes to a worker: %s', async (limit, isInWorker) => {
  const pool = { ...poolOf(2), isLazy: true };
  for await (const first of runMany(seeds(), { pool, ...limit })) {
    expect(first.outcome?.cpuMs === undefined).toBe(isInWorker);
    break;
  }
  expect(pool.beside.size > 0).toBe(isInWorker);
});

test.each([
  new UserError('wrong'),
  new StartFailure('no start', ['a log']),
  new ClientMistake('no answer'),
  new ImpossibleNemeses([{ name: 'disk', reason: 'no FUSE' }]),
  new Error('a defect'),
])('an error keeps its class on the way from a worker: %s', async (error) => {
  const onHistory = () => {
    throw error;
  };
  const message = structuredClone(await messageOf(tiny, { onHistory }));
  const received = await Promise.resolve(message)
    .then(outcomeIn)
    .catch((thrown: unknown) => thrown);
  expect(Object.getPrototypeOf(received)).toBe(Object.getPrototypeOf(error));
  expect(received).toMatchObject({ ...error, message: error.message, stack: error.stack });
});

test('workers inherit loaders and limits, but not what would run something else', () => {
  const kept = ['--max-old-space-size=99', '--import', 'tsx', '--conditions=x'];
  expect(inheritedFlags(['--inspect=9', '-e', 'code', ...kept, '--input-type=module', '--test'])).toEqual(kept);
});

test('a worker that answers while it is closed keeps the program alive until it has ended', async () => {
  const unref = vi.spyOn(ChildProcess.prototype, 'unref');
  onTestFinished(() => unref.mockRestore());
  const workers = new Workers(devNull, 1);
  const answer = workers.ask('request');
  await Promise.resolve();
  const child = unref.mock.contexts[0] as ChildProcess;
  const closed = workers.close();
  child.emit('message', 'late');
  await closed;
  expect([await answer, unref.mock.calls.length]).toEqual([undefined, 1]);
});
