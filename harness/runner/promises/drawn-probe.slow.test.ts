/** The probe at the end of simulated runs, and the kinds of standstill, on a Raft whose nodes miss some messages. */
import { expect, test } from 'vitest';
import { decisionsIn, isHealing } from '../../../histories/faults.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import { isProbeStep } from '../../../nemesis/scenarios/probe.ts';
import { type AnyClient, DidNotHappen } from '../../../targets/client.ts';
import { raft } from '../../../targets/raft/index.ts';
import type { Runtime } from '../../../targets/runtime.ts';
import type { RunOptions } from '../../../targets/target.ts';
import { failingTrace, unprovenCause } from '../../explain/cause/steps.ts';
import type { PlanOptions, ReproductionPlan } from '../../plan/plan.ts';
import { Search } from '../../search/search.ts';
import { shrink, toReproductionPlan } from '../../search/shrink.ts';
import { firstFailure, follow, tinyRun } from '../../testing/search/event-faults.ts';
import { failureOf } from '../bug/failure.ts';
import type { Trying } from '../run-options.ts';

const { claims, variants, monitor, bugs, ...plain } = raft;
const SHORT = {
  nodes: 3,
  nemesis: 'adversary:kill+partition+steps=400',
  rate: 20,
  concurrency: '3',
  opTimeoutSeconds: 1,
  recoverySeconds: 6,
};
const QUIET = { ...SHORT, nemesis: 'adversary:clock', timeLimitSeconds: 2, seed: 1, failFast: true };

/** A Raft whose nodes drop the messages of peers that their filter selects. */
const withFilter = (filterOf: (runtime: Runtime) => (bytes: Uint8Array) => boolean) => ({
  ...plain,
  name: 'own',
  start(runtime: Runtime, options: RunOptions) {
    const [{ network, peers }, drops] = [runtime, filterOf(runtime)];
    const hearing: Runtime['network'] = {
      send: (to, bytes) => network.send(to, bytes),
      receive: (handle) =>
        network.receive((from, bytes) => void ((peers.includes(from) && drops(bytes)) || handle(from, bytes))),
    };
    return raft.start?.({ ...runtime, network: hearing }, options);
  },
});

/** After a second, these nodes hear nothing of their peers. */
const withDeaf = (...deaf: string[]) =>
  withFilter(({ timers, self }) => {
    let isDeaf = false;
    timers.after(1_000, () => (isDeaf = deaf.includes(self)));
    return () => isDeaf;
  });

const toldOf = async (plan: ReproductionPlan, { target }: Trying) =>
  unprovenCause((await failingTrace(plan, { target })) ?? expect.unreachable(), { target });

const pausesIn = (history: readonly Op[]) =>
  decisionsIn(history).filter(({ phase, decision }) => phase === 'start' && isProbeStep(decision));

test.each<[string, Partial<PlanOptions>]>([
  ['raft', {}],
  ['raft', { nodes: 5, failoverSeconds: 0.1, readBack: true }],
  // With fewer steps, each tryAcquire may find its lock held.
  ['locks', { nemesis: 'adversary:kill+partition+steps=1000', concurrency: '6', settings: { 'ttl-ms': 500 }, seed: 2 }],
  ['quorum', {}],
])('%s with %j is never whole before its probe, needs each node, and repeats', async (target, options) => {
  const played = await tinyRun(target, { ...SHORT, seed: 1, ...options });
  const { result, history } = played;
  expect(Object.entries(result.checkers).filter(([, { valid }]) => valid !== true)).toEqual([]);
  expect(result.checkers.majority).toMatchObject({ valid: true });
  expect(pausesIn(history)[0]?.time).toBe(history.find((op) => isHealing(op, 'start'))?.time);
  const paused: string[][] = pausesIn(history).map(({ decision }) => Object(decision).nodes);
  expect(paused[0]).toHaveLength((played.plan.nodes - 1) / 2);
  expect(paused.flat().filter((node) => paused.every((out) => out.includes(node)))).toEqual([]);
  const plan = toReproductionPlan(played, history, { checker: 'majority', shape: 'standstill', because: '' });
  const answers = (ops: readonly Op[]) =>
    ops.filter(({ type }) => type === 'ok').map(({ time, value }) => [time, value]);
  expect(answers((await follow(plan, played.target)).history)).toEqual(answers(history));
});

test.each<Partial<PlanOptions>>([{ nodes: 5 }, { settings: { w: 3 } }, { settings: { 'fan-out': 'quorum' } }])(
  'quorum with %j promises nothing',
  async (options) => {
    const { result, history } = await tinyRun('quorum', { ...SHORT, ...options });
    expect([result.checkers.majority, pausesIn(history)]).toEqual([undefined, []]);
  },
);

test('a replica that no longer counts is found and shrunk, and the repaired system passes', async () => {
  const played = await tinyRun(withDeaf('n3'), QUIET);
  const failure = failureOf(played.result.checkers);
  expect(failure).toMatchObject({ checker: 'majority', shape: 'standstill', standstill: 'no-leader' });
  expect(played.result.checkers.liveness?.valid).toBe(true);
  const shrunk = failure && (await shrink({ ...played, failure }, { budget: 15_000 }));
  if (shrunk === undefined) throw new Error('the failure did not repeat');
  expect(shrunk.after.operations).toBeLessThan(shrunk.before.operations);
  expect((await follow(shrunk.plan, played.target)).result.reproduction?.failed).toBe(true);
  expect((await toldOf(shrunk.plan, played)).cause).toMatch(/^n\d and n3 keep sending .*ote.*, and no write succeeds/);
  const { target: repaired } = await tinyRun(withDeaf(), QUIET);
  expect((await follow(shrunk.plan, repaired)).result).toMatchObject({
    valid: true,
    checkers: { majority: { valid: true } },
  });
});

/** With `loses`, reads from the end of the load on find nothing of what was written before. They fail for `unreadMs`. */
function losingAtEnd(loses: boolean, unreadMs = 0) {
  const rewritten = new Set<unknown>();
  let startMs: number | undefined;
  const open = (session: { readonly runtime: Runtime }) => {
    const client: AnyClient = Object(raft).open(session);
    const { clock, timers } = session.runtime;
    startMs ??= clock.wall();
    const endMs = startMs + 1_000 * QUIET.timeLimitSeconds;
    const invoke = async (operation: Invocation) => {
      const [{ key }, isLate] = [Object(operation.value), clock.wall() >= endMs];
      if (isLate && operation.f === 'read' && clock.wall() < endMs + unreadMs) {
        await new Promise<void>((resolve) => void timers.after(1, resolve));
        throw new DidNotHappen('loading');
      }
      if (isLate && operation.f === 'write') rewritten.add(key);
      const answer = await client.invoke(operation);
      return loses && isLate && !rewritten.has(key) ? { key, value: null } : answer;
    };
    return { invoke, close: () => client.close() };
  };
  return { ...withDeaf(), open };
}

const KEYS = [
  ['keys that last long', { opsPerKey: 1_000 }],
  ['one fixed key', { opsPerKey: 100_000 }],
  ['one fixed key and visitors', { opsPerKey: 100_000, failoverSeconds: 0.1 }],
  ['no reads after faults', { opsPerKey: 1_000, readBack: false }],
  ['one fixed key and no reads after faults', { opsPerKey: 100_000, readBack: false }],
] as const;

test.each(KEYS)('with %s, the probe does not overwrite a lost write', async (_, keys) => {
  for (const loses of [true, false]) {
    const { result, history } = await tinyRun(losingAtEnd(loses), { ...QUIET, ...keys, workload: 'rw-register' });
    expect(pausesIn(history)).not.toEqual([]);
    expect(result).toMatchObject({
      valid: !loses,
      checkers: loses ? { linearizable: { valid: false } } : { majority: { valid: true } },
    });
  }
});

test.each([
  [3_000, true, false],
  [3_000, false, true],
  [8_000, true, 'unknown'],
])('if the only key cannot be read for %d ms, and its loss is %s, the verdict is %s', async (ms, loses, valid) => {
  const { result } = await tinyRun(losingAtEnd(loses, ms), { ...QUIET, opsPerKey: 100_000, workload: 'rw-register' });
  expect(result.valid).toBe(valid);
  expect(JSON.stringify(result.checkers).includes('wrote that key unread')).toBe(valid === 'unknown');
});

test.each(KEYS)('with %s, the probe finds a replica that no longer counts', async (_, keys) => {
  const { result } = await tinyRun(withDeaf('n3'), { ...QUIET, ...keys });
  expect(failureOf(result.checkers)).toMatchObject({ checker: 'majority', shape: 'standstill' });
});

test('a cluster that does not recover after its probe either has one finding', async () => {
  const { result, history } = await tinyRun(withDeaf('n1', 'n2', 'n3'), QUIET);
  expect(pausesIn(history)).toHaveLength(1);
  expect(failureOf(result.checkers)).toMatchObject({
    checker: 'liveness',
    shape: 'no-recovery',
    standstill: 'no-leader',
    because: expect.stringContaining('no leader'),
  });
});

test('a standstill is found that any read, election or newer snapshot would end', async () => {
  const answersSnapshotsOnce = withFilter(() => {
    const seen = new Set<number>();
    return (bytes) => {
      const { type, lastIndex } = Object(raft.decodeMessage?.(bytes));
      return type === 'installSnapshot' && seen.size === seen.add(lastIndex).size;
    };
  });
  const settings = { 'check-quorum': 'off', 'snapshot-entries': 3 };
  const options = { ...SHORT, nemesis: 'adversary:partition+steps=1200', timeLimitSeconds: 30, settings };
  const found = await firstFailure(answersSnapshotsOnce, options, 30);
  expect(found?.failure).toMatchObject({ checker: 'majority', standstill: 'replica-behind' });
});

test('clients do not wait for a write to a leader that is no contact', async () => {
  const target = { ...withDeaf(), contacts: ['n1', 'n2'] };
  for (let seed = 1; seed <= 8; seed++) {
    const { history } = await tinyRun(target, {
      ...SHORT,
      nemesis: 'adversary:partition+kill@30',
      timeLimitSeconds: 12,
      seed,
    });
    const times = history.filter(({ type }) => type === 'invoke').map(({ time }) => time);
    expect(Math.max(...times.map((time, at) => time - (times[at - 1] ?? 0)))).toBeLessThan(3e9);
  }
});

test('a short recovery gives up no request that is needed with the whole one', async () => {
  const played = await tinyRun(withDeaf('n3'), QUIET);
  const whole = toReproductionPlan(played, played.history, failureOf(played.result.checkers) ?? expect.unreachable());
  const { operations, faults, nodes } = whole.reproduction;
  const pausedMs = faults.findLast(({ f }) => f === 'start-pause')?.atMs ?? 0;
  // The wait is the last 6 s. The writes around 2.5 s are late only in the short recovery.
  const withWrites = (...seconds: number[]) => [
    ...operations.filter(({ atMs }) => atMs < pausedMs),
    ...seconds
      .flatMap((second) => nodes.map((contact) => ({ atMs: pausedMs + 1_000 * second, contact })))
      .map((one, at) => ({ ...one, client: 100 + at, f: 'write', value: { key: 0, value: 1 } })),
  ];
  const reproduction = {
    ...whole.reproduction,
    operations: withWrites(0.1, 2.2, 2.5, 2.8, 4, 5, 5.5, 6, 8),
    faults: faults.filter(({ atMs }) => atMs <= pausedMs),
    recording: undefined,
    healAtMs: undefined,
    untilMs: pausedMs + 10_000,
  };
  const search = await Search.from({ ...whole, reproduction }, { target: played.target, budget: Infinity });
  const keeps = (...seconds: number[]) => search?.try({ operations: withWrites(...seconds) }, { budgetFactor: 0 });
  expect(await search?.shortenRecovery(2)).toBe(true);
  expect([
    await keeps(0.1, 2.2, 2.5, 2.8, 4, 5, 6, 8),
    await keeps(0.1, 2.2, 2.5, 2.8, 6, 8),
    await search?.confirm(),
  ]).toEqual([true, false, true]);
});

test.each([false, true])(
  'only the cutoff keeps an ended search from confirming its short recovery: %s',
  async (isCut) => {
    const played = await tinyRun(withDeaf('n3'), QUIET);
    const whole = toReproductionPlan(played, played.history, failureOf(played.result.checkers) ?? expect.unreachable());
    const [stop, cut] = [new AbortController(), new AbortController()];
    const options = { target: played.target, budget: Infinity, signal: stop.signal, cutoff: cut.signal };
    const search = (await Search.from(whole, options)) ?? expect.unreachable();
    expect(await search.shortenRecovery(2)).toBe(true);
    const untilMs = whole.reproduction.untilMs + 1;
    expect(await search.try({ untilMs }, { budgetFactor: 0 })).toBe(true);
    stop.abort();
    if (isCut) cut.abort();
    expect(await search.confirm()).toBe(!isCut);
    expect(search.reproduction.untilMs).toBe(isCut ? whole.reproduction.untilMs : untilMs);
  },
);
