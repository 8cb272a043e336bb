/**
 * Tests the generators of the lock workloads in a simulation without a cluster, and runs the workloads on the lock
 * service.
 */
import { describe, expect, test } from 'vitest';
import type { Invocation } from '../../histories/op.ts';
import type { LockingOps, LockServiceOps } from '../../histories/vocabularies.ts';
import { randomOf } from '../core/random.ts';
import { msToNs, nsToMs } from '../core/time.ts';
import { targets, workloadNames } from '../definitions/names.ts';
import { stagger, timeLimit } from '../generators/index.ts';
import { type SimulatedEvent, simulate } from '../generators/simulate.ts';
import { runTest } from '../runner/run.ts';
import { planWith } from '../testing/runner.ts';
import { lockWorkload } from './lock.ts';
import { schedulerWorkload } from './scheduler.ts';

const TTL_MS = 500;
const options = (settings = {}) => ({
  keyCount: 3,
  nodes: 3,
  opsPerKey: 100,
  settings: { 'ttl-ms': TTL_MS, renewal: 'on', holder: 'careful', ...settings },
});

type LockEvent = SimulatedEvent<Invocation<LockingOps>>;

/** Events of the lock workload. A third of the attempts to acquire a lock is refused. */
function lockEvents(settings = {}): readonly LockEvent[] {
  const random = randomOf(1);
  return simulate({
    generator: timeLimit(msToNs(60_000), stagger(msToNs(2), lockWorkload.generator(options(settings)))),
    concurrency: 6,
    random: random.fork('generator'),
    complete: ({ op }) => ({
      latencyNs: random.between(1, msToNs(4)),
      type: op.f.toLowerCase().endsWith('acquire') && random.chance(0.33) ? 'fail' : 'ok',
    }),
  });
}

/** For each acquired lock, the operations of its holder. `ms` counts from the moment when the lock was acquired. */
function tenuresIn(events: readonly LockEvent[]): { f: string; ms: number }[][] {
  const tenures: { f: string; ms: number }[][] = [];
  for (const thread of [0, 1, 2, 3, 4, 5]) {
    let tenure: { f: string; ms: number }[] | undefined;
    let since = 0;
    for (const { type, time, op } of events.filter((event) => event.thread === thread)) {
      const isAcquire = op.f === 'tryAcquire' || op.f === 'acquire';
      if (isAcquire && type === 'ok') {
        tenure = [];
        tenures.push(tenure);
        since = time;
      } else if (type === 'invoke') {
        if (isAcquire) tenure = undefined;
        tenure?.push({ f: op.f, ms: nsToMs(time - since) });
      }
    }
  }
  return tenures;
}

describe('the lock generator', () => {
  const tenures = tenuresIn(lockEvents());

  test('renews a lock until it releases it or crashes', () => {
    const ended = tenures.filter((tenure) => tenure.some(({ f }) => f !== 'renew'));
    // At the end of the run, each of the six threads may still hold a lock.
    expect(ended.length).toBeGreaterThanOrEqual(tenures.length - 6);
    for (const tenure of ended) {
      const fs = tenure.map(({ f }) => f);
      const end = fs.findIndex((f) => f !== 'renew');
      expect(['release', 'crash']).toContain(fs[end]);
    }
    const fates = ended.map((tenure) => tenure.find(({ f }) => f !== 'renew')?.f);
    // Binomial with p = 0.2 and n of several hundred.
    expect(fates.filter((f) => f === 'crash').length).toBeGreaterThan(ended.length / 10);
    expect(fates.filter((f) => f === 'release').length).toBeGreaterThan(ended.length / 2);
  });

  test('renews every third of the TTL', () => {
    const renewals = tenures.map((tenure) => tenure.filter(({ f }) => f === 'renew'));
    expect(Math.max(...renewals.map(({ length }) => length))).toBeGreaterThanOrEqual(5);
    for (const tenure of renewals) {
      tenure.forEach(({ ms }, index) => {
        const before = tenure[index - 1]?.ms ?? 0;
        expect(ms - before).toBeGreaterThanOrEqual(TTL_MS / 3);
        // The generator offers an operation every 2 ms, so six threads never wait long.
        expect(ms - before).toBeLessThan(TTL_MS / 3 + 60);
      });
    }
  });

  test('never renews a lock with the setting renewal=off, but holds it as long', () => {
    const without = tenuresIn(lockEvents({ renewal: 'off' }));
    const ends = without.flatMap((tenure) => tenure.slice(0, 1));
    expect(ends.some(({ f }) => f === 'renew')).toBe(false);
    expect(Math.max(...ends.map(({ ms }) => ms))).toBeGreaterThan(TTL_MS * 1.5);
  });

  test('uses the process of the client as owner', () => {
    for (const { op, process, type } of lockEvents()) {
      if (type === 'invoke' && 'owner' in op.value) expect(op.value.owner).toBe(String(process));
    }
  });
});

describe('the scheduler generator', () => {
  const random = randomOf(1);
  const events: readonly SimulatedEvent<Invocation<Pick<LockServiceOps, 'runJob' | 'read'>>>[] = simulate({
    generator: timeLimit(msToNs(20_000), stagger(msToNs(1), schedulerWorkload.generator(options()))),
    concurrency: 6,
    random: random.fork('generator'),
    complete: ({ op }) => ({
      latencyNs: random.between(1, msToNs(10)),
      type: op.f === 'runJob' && random.chance(0.4) ? 'fail' : 'ok',
    }),
  });
  const runs = events.filter(({ op }) => op.f === 'runJob');
  const schedulersOf = (job: string, type: string) =>
    new Set(
      runs.filter((run) => run.op.value.resource === job && run.type === type).map(({ thread }) => Number(thread) % 3),
    );

  test('runs every job on all three schedulers, until each knows that the job is done', () => {
    for (const job of ['job-0', 'job-7', 'job-60']) {
      expect(schedulersOf(job, 'invoke')).toEqual(new Set([0, 1, 2]));
      expect(schedulersOf(job, 'ok')).toEqual(new Set([0, 1, 2]));
    }
  });

  test('runs a new job in every period', () => {
    for (const n of [0, 7, 60]) {
      const first = runs.find(({ op }) => op.value.resource === `job-${n}`);
      expect(nsToMs(first?.time ?? 0)).toBeGreaterThanOrEqual((n * 500) / 3);
      expect(nsToMs(first?.time ?? 0)).toBeLessThan((n * 500) / 3 + 60);
    }
  });

  test('reads the effects of jobs that are done', () => {
    const reads = events.filter(({ op, type }) => op.f === 'read' && type === 'ok');
    expect(new Set(reads.map(({ op }) => op.value.resource)).size).toBeGreaterThan(80);
  });
});

/** Two seeds are enough here. For more, run `harness test --target locks --nemesis all --test-count 1000`. */
describe('the lock service is valid', () => {
  test.each(workloadNames(targets.locks).flatMap((workload) => [1, 2].map((seed) => [workload, seed] as const)))(
    'for workload %s under all nemeses, seed %i',
    async (workload, seed) => {
      const settings = { reentrant: workload === 'reentrant-lock' ? 'on' : 'off' };
      const plan = planWith({ target: 'locks', workload, settings, nemesis: 'all', timeLimitSeconds: 15, seed });
      const { valid, checkers } = await runTest(plan, { store: null });
      const notValid = Object.entries(checkers).filter(([, verdict]) => verdict.valid !== true);
      expect([valid, notValid]).toEqual([true, []]);
    },
  );
});

/** One entry in a round trip of 20 ms: with many clients at once, a lease of 200 ms is over before its write. */
test.each(['fenced-counter', 'scheduler', 'fenced-writes', 'lock'])(
  'a healthy cluster that is too slow for its leases has recovered: %s',
  async (workload) => {
    const settings = { 'ttl-ms': 200, renewal: 'off', 'batch-entries': 1 };
    const load = { concurrency: '12', rate: 5, timeLimitSeconds: 2 };
    const plan = planWith({ target: 'locks', workload, settings, zones: '2-1-1-1', rttMs: '20', ...load });
    expect((await runTest(plan, { store: null })).checkers.liveness).toMatchObject({ valid: true });
  },
);
