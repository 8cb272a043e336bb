/**
 * Test data for reports: a canvas, and results with every part that a report can show, with very long names and
 * numbers.
 */
import type { Verdict } from '../../checkers/checker.ts';
import { invalid } from '../../checkers/violation.ts';
import type { TestPlan } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import { type Canvas, styleOf } from '../report/layout.ts';
import type { TestResult } from '../runner/result.ts';
import type { HuntedBug } from '../search/hunt.ts';
import type { TriedClaim } from '../search/trial.ts';

export const canvas = (width: number, isColoured = false): Canvas => ({ width, style: styleOf(isColoured) });

export const plan: TestPlan = planOf({
  target: 'raft',
  workload: 'register',
  env: 'sim',
  nemesis: 'partition:majorities-ring,packet:delay,clock:strobe,disk:slow-sync',
  nemesisIntervalSeconds: 0.25,
  bug: ['overwritten-entry-acknowledged'],
  nodes: 64,
  concurrency: '1000',
  rate: 12_345.5,
  timeLimitSeconds: 800,
  keyCount: 1_000_000,
  opsPerKey: 1_000_000,
  opTimeoutSeconds: 2.5,
  recoverySeconds: 12,
  minOkRate: 0.125,
  failFast: false,
  seed: Number.MAX_SAFE_INTEGER,
});

const operation = (id: number, text: string, role = 'evidence') => ({
  id,
  role,
  process: 12_345,
  fromNs: id * 1e9,
  toNs: (id + 1) * 1e9,
  completion: id + 1,
  text,
});

const long = 'txn [[w x 1] [r y nil] [w z 3] [r x 1] [w a-key-with-a-name-that-goes-on-and-on-without-any-space 4]]';

export const { finding } = invalid('not-linearizable', `${long} fits nowhere in any legal order.`, {
  facts: { minimal: true },
  operations: [operation(1, 'write 1 220'), operation(2, long), operation(3, 'read 1 -> 221', 'culprit')],
});

export const checkers: { readonly [name: string]: Verdict } = {
  invariants: {
    valid: false,
    because: `election safety is broken at 1.290422 s (step 683): n4 leads term 2, which n5 won before; ${long}`,
    witness: [1, 2, 3, 4, 5, 6].map((n) => ({ invariant: 'log matching', message: `${long} ${n}` })),
  },
  linearizable: { valid: false, because: `${long} fits nowhere in any legal order. `.repeat(3), finding },
  nemesis: {
    valid: 'unknown',
    because: 'These nemeses had no effect: disk:slow-sync (1,234,567 faults, 0 syncs slowed).',
  },
  availability: {
    valid: true,
    evidence: {
      latencyMs: { cas: { p50: 0.4, p95: 3, p99: 40, max: 123_456 }, read: { p50: 1, p95: 2, p99: 3, max: 4 } },
      latencyByZoneMs: {
        eu: { cas: { p50: 0.4 }, read: { p50: 1 } },
        us: { cas: { p50: 123_456 } },
      },
      longestGapMs: 123_456.789,
      gapsOverOneSecond: 1234,
      gaps: Array.from({ length: 6 }, (_, i) => ({ fromMs: 1_000_000 * i, lengthMs: 99_999 })),
      withMajority: { longestGapMs: 99_999, succeeded: 1_234_567 },
      withMinority: { longestGapMs: 123_456.789, succeeded: 0 },
    },
  },
  stats: { valid: true },
};

const noFaults = { effects: {}, powerFailures: 0, powerFailuresWithLoss: 0, writesLost: 0 };

export const result: TestResult = {
  version: 1,
  valid: false,
  seed: plan.seed,
  run: 'store/raft-register/2026-01-01T00-00-00.000Z-123456',
  replay:
    'npx --no-install harness test --seed 9007199254740991 --nemesis partition:majorities-ring,clock:strobe,packet:loss ' +
    '--nemesis-interval 0.25 --bug overwritten-entry-acknowledged --nodes 64 --concurrency 1000 --rate 12345.5',
  checkers,
  ops: {
    write: { invoke: 12_345_678, ok: 12_345_678, fail: 0, info: 0 },
    cas: { invoke: 1, ok: 0, fail: 0, info: 1 },
    'read-in-a-transaction': { invoke: 0, ok: 0, fail: 0, info: 0 },
  },
  nemesis: {
    'partition:majorities-ring': { decisions: 1_234_567, bites: 98_765_432, noun: 'messages dropped' },
    'disk:slow-sync': { decisions: 1, bites: 0, noun: 'syncs slowed' },
  },
  tested: {
    faults: {
      'partition:majorities-ring': { ...noFaults, times: 1_234_567, effects: { 'messages dropped': 98_765_432 } },
      'disk:slow-sync': { ...noFaults, times: 1 },
    },
    leaderChanges: 1,
    served: {
      loadMs: 800_000,
      outages: 3,
      outageMs: 200_001,
      longestGapMs: 123_456.789,
      invoked: 4_322,
      succeeded: 4_300,
    },
    notTried: ['pause', 'kill'],
    notReached: ['clock faults do not reach timers of the kernel'],
  },
  counts: { messagesSent: 123_456_789, highestTerm: 9, leadersDeposed: 0, kills: 1, syncsFailed: 0, events: 5 },
  operations: 12_345_679,
  virtualMs: 100_012_345,
  wallMs: 543_210,
  interrupted: true,
  plan,
};

export const hunted: readonly HuntedBug[] = [
  {
    name: 'overwritten-entry-acknowledged',
    target: 'raft',
    rule: 'a rule',
    found: true,
    checker: 'linearizable',
    seed: 4_294_967_295,
    runs: 200,
    virtualMs: 1_234_567,
    wallMs: 123_456,
    operations: 1_234_567,
    replay: result.replay,
  },
  {
    name: 'votes-twice',
    target: 'raft',
    rule: 'a rule',
    found: false,
    checker: null,
    seed: null,
    runs: 200,
    virtualMs: 0,
    wallMs: 0.4,
    operations: 0,
    replay: null,
  },
];

export const tried: readonly TriedClaim[] = [
  {
    name: 'a-claim-with-a-name-of-34-letters-',
    target: 'raft',
    claim: `${long}.`,
    plan,
    expected: 'violated',
    checker: 'linearizable',
    observed: 'violated',
    asExpected: true,
    runs: 1_000,
    valid: 1,
    invalid: 989,
    unknown: 10,
    levels: ['coherent', 'causal', 'writes-follow-reads', 'monotonic-writes'],
    seed: 1_234,
    shown: { seed: 1_234, checker: 'linearizable', verdict: { valid: false, because: long.repeat(3), finding } },
    replay: result.replay,
  },
  ...(['holds', 'unknown', 'otherwise', 'violated'] as const).map((observed): TriedClaim => {
    const counts = { runs: 50, valid: 49, invalid: 0, unknown: 1 };
    return {
      name: observed,
      target: 'raft',
      claim: 'It holds.',
      plan,
      expected: 'holds',
      checker: null,
      observed,
      asExpected: observed === 'holds',
      ...counts,
      levels: null,
      seed: null,
      shown: null,
      replay: result.replay,
    };
  }),
];
