/** Whole runs on systems that lose or block old keys, and on their correct twins. */

import { describe, expect, test } from 'vitest';
import type { Invocation, Op } from '../../../histories/op.ts';
import { DidNotHappen, type Target } from '../../../targets/target.ts';
import type { Json } from '../../core/json.ts';
import { checkedTarget } from '../../definitions/loading/load.ts';
import { workloadOf } from '../../definitions/names.ts';
import { targetOf } from '../../definitions/target.ts';
import { workloads } from '../../library/workloads.ts';
import type { PlanOptions, TestPlan } from '../../plan/plan.ts';
import { shrink } from '../../search/shrink.ts';
import { planWith } from '../../testing/runner.ts';
import { notebook } from '../../testing/search/event-faults.ts';
import { builtInRows, readyRows, runCell, transactionRows } from '../../testing/workloads/saboteur-table.ts';
import type { Saboteur } from '../../testing/workloads/saboteurs.ts';
import { forUsers } from '../../workloads/described.ts';
import { registers } from '../../workloads/ready.ts';
import type { AnyWorkload } from '../../workloads/workload.ts';
import { failureOf } from '../bug/failure.ts';
import { runTest } from '../run.ts';
import { finalKeysOf } from './final-check.ts';

type Habit =
  | 'none'
  | 'forgets-old'
  | 'locks-old'
  | 'hides-first'
  | 'shows-first-late'
  | 'refuses-odd'
  | 'unlocks-late'
  | 'cold'
  | 'fails-cas'
  | 'locks-first'
  | 'drowsy';

/** Registers of one node. The habit begins with its first restart. */
function desk(habit: Habit, workload: AnyWorkload = registers()): Target {
  let [values, old, busyUntilMs, firstMs] = [new Map<Json, Json>(), new Set<Json>(), 0, 0];
  let isReady = false;
  return targetOf({
    name: 'desk',
    workloads: [workload],
    nodes: [1, 1],
    start({ disk, clock }) {
      if (disk.read('started') === undefined) [values, busyUntilMs, firstMs] = [new Map(), 0, clock.wall()];
      disk.write('started', Uint8Array.of(1));
      isReady = false;
      disk.sync('started', () => {
        isReady = true;
      });
      old = new Set(values.keys());
      if (habit === 'forgets-old') values = new Map([...values].slice(-12));
      return {};
    },
    open: ({ timers, clock, timeoutMs }) => ({
      async invoke({ f, value: input }: Invocation) {
        const { key, from, to, value = to } = Object(input);
        const isLocking = habit === 'locks-old' || (habit === 'unlocks-late' && clock.wall() - firstMs < 30_000);
        const isFirstLocked = habit === 'locks-first' && key === 0 && clock.wall() - firstMs > 5_000;
        const isHiding = habit === 'hides-first' || (habit === 'shows-first-late' && clock.wall() - firstMs < 50_000);
        const hangs = old.has(key) && (f === 'read' ? isHiding && key === 0 : isLocking || isFirstLocked);
        // One disk serves the reads in turn, also those that their clients have given up.
        const isCold = habit === 'cold' && f === 'read' && key < old.size - 12;
        if (isCold) busyUntilMs = Math.max(busyUntilMs, clock.wall()) + 3_000;
        const isAsleep = habit === 'drowsy' && typeof key === 'number' && clock.wall() - firstMs > 6_000;
        const ms = hangs ? timeoutMs : isCold ? busyUntilMs - clock.wall() : isAsleep ? 6_000 : 1;
        await new Promise<void>((resolve) => void timers.after(Math.min(ms, timeoutMs), resolve));
        if (ms >= timeoutMs) throw new Error('no answer');
        if (!isReady) throw new DidNotHappen('starting');
        const held = values.get(key) ?? null;
        if (f === 'read') return { key, value: held };
        if (f === 'cas' && held !== from) {
          if (habit === 'fails-cas') throw new DidNotHappen('no match');
          return { key, from, to, applied: false };
        }
        if (habit === 'refuses-odd' && old.size > 0 && key % 2 === 1) throw new DidNotHappen('read-only');
        values.set(key, value);
        return f === 'cas' ? { key, from, to, applied: true } : input;
      },
    }),
  });
}

const LOAD = { nodes: 1, nemesis: 'kill@1', concurrency: '8', timeLimitSeconds: 6, recoverySeconds: 30, rate: 60 };
const planFor = (target: Target, options: Partial<PlanOptions> = {}): TestPlan =>
  planWith({ target, ...LOAD, keyCount: 2, opsPerKey: 10, seed: 1, ...options });

async function runOn(target: Target, plan = planFor(target)) {
  let history: readonly Op[] = [];
  const result = await runTest(plan, { store: null, target, onHistory: (all) => (history = all) });
  const because = Object.values(result.checkers).flatMap((one) => (one.valid === true ? [] : one.because));
  return { ...result, target, history, because: because.join('\n') };
}

test.each<[Habit, boolean | 'unknown', RegExp]>([
  ['none', true, /^$/],
  ['fails-cas', true, /^$/],
  ['unlocks-late', true, /^$/],
  ['forgets-old', false, /key \d/],
  ['locks-old', false, /^Key \d+ did not recover: none of \d writes .* The last write of keys? \d/],
  ['locks-first', false, /^Key 0 did not recover: none of \d+ writes/],
  ['hides-first', false, /^Key 0 did not recover: none of \d+ reads/],
  ['shows-first-late', false, /^Key 0 did not recover: none of \d+ reads/],
  ['refuses-odd', 'unknown', /every write of key \d*[13579] was refused/],
])('a store with the habit %s: %s', async (habit, valid, words) => {
  const result = await runOn(desk(habit));
  expect(result.because).toMatch(words);
  expect(result.valid).toBe(valid);
  expect(result.checkers.liveness?.evidence?.unseen).toBeUndefined();
});

test.each<[string, Habit, Partial<PlanOptions>, RegExp]>([
  ['keys that are slower than the timeout', 'drowsy', {}, /^$/],
  ['the same with a short timeout', 'drowsy', { opTimeoutSeconds: 0.3 }, /^$/],
  ['too many slow keys', 'drowsy', { opsPerKey: 1, rate: 200 }, /^Not all keys .* a last read of \d+ of \d+ keys/],
  ['a slow disk', 'cold', { recoverySeconds: 60 }, /^$/],
  ['a slow disk and too little time', 'cold', { recoverySeconds: 10 }, /^Not all keys were checked/],
  ['a huge run', 'none', { rate: 3_000, opsPerKey: 1 }, /^$/],
])('a correct store with %s is valid, unless the time ends', async (_, habit, options, words) => {
  const target = desk(habit);
  const { because, valid, checkers } = await runOn(target, planFor(target, options));
  expect(because).toMatch(words);
  expect(valid).toBe(because === '' || 'unknown');
  expect(checkers.liveness?.evidence?.unseen).toBeUndefined();
});

test.each([
  [8_000, true],
  [80_000, false],
])('a set whose last read takes %i ms is valid: %s', async (readMs, valid) => {
  const elements: Json[] = [];
  let firstMs: number | undefined;
  const target = targetOf({
    name: 'shelf',
    workloads: [workloads.set()],
    nodes: [1, 1],
    start: () => ({}),
    open: ({ timers, clock, timeoutMs }) => ({
      async invoke({ f, value }: Invocation) {
        firstMs ??= clock.wall();
        const ms = f === 'read' && clock.wall() - firstMs > 5_000 ? readMs : 1;
        await new Promise<void>((resolve) => void timers.after(Math.min(ms, timeoutMs), resolve));
        if (ms >= timeoutMs) throw new Error('no answer');
        if (f === 'read') return { elements: [...elements] };
        elements.push(Object(value).element);
        return value;
      },
    }),
  });
  expect((await runOn(target, planFor(target, { nemesis: 'none' }))).valid).toBe(valid);
});

test.each<Habit>(['forgets-old', 'locks-old'])('%s shrinks, and the correct twin passes its replay', async (habit) => {
  const target = desk(habit);
  const run = await runOn(
    target,
    planFor(target, { concurrency: '2', timeLimitSeconds: 4, rate: 15, opsPerKey: 3, readBack: false }),
  );
  const failure = failureOf(run.checkers);
  const shrunk = failure && (await shrink({ ...run, failure }, { budget: 15_000 }));
  if (shrunk === undefined) throw new Error('the run was not shrunk');
  expect(shrunk.plan.reproduction.operations.length).toBeLessThan(run.operations);
  expect(failureOf((await runOn(run.target, shrunk.plan)).checkers)?.shape).toBe(failure?.shape);
  expect((await runOn(desk('none'), shrunk.plan)).because).toBe('');
});

test('a workload with its own readsOf gets all reads, and names the missing writes', async () => {
  const own: AnyWorkload = {
    ...workloads.registers(),
    readsOf: ({ value }) => [{ f: 'read', value: { key: Object(value).key } }],
  };
  expect((await runOn(desk('forgets-old', own))).valid).toBe(false);
  const { checkers } = await runOn(desk('locks-old', own));
  expect(checkers.liveness?.evidence?.unseen).toEqual(['a last write to the keys of the load']);
});

test('a copy that has lost the reads of its keys says so', async () => {
  const { readsOf: _, ...original }: AnyWorkload = registers();
  const own: AnyWorkload = { ...forUsers(original), generator: (load) => original.generator(load) };
  const { checkers } = await runOn(desk('forgets-old', own));
  expect(checkers.liveness?.evidence?.unseen).toContain('a last read of the keys of the load');
});

/** After the fault, the writes of one key end with an error. With `until`, they work again after so many of them. */
const blocksOneKey =
  (until = Number.POSITIVE_INFINITY): Saboteur =>
  ({ writes, isAfterFault }) => {
    let [blocked, errors]: [unknown, number] = [undefined, 0];
    return async (operation, send) => {
      const { key, resource, from, to, success = [], failure = [] } = Object(operation.value);
      const steps = Array.isArray(operation.value) ? operation.value : [...success, ...failure];
      const ofSteps = steps.flatMap(([f, written]) => (f === 'r' || f === 'get' ? [] : [written]));
      const keys = operation.f === 'transfer' ? [from, to] : [key ?? resource ?? ofSteps].flat();
      if (!isAfterFault() || !writes(operation) || operation.f === 'release') return send(operation);
      blocked ??= keys[0];
      if (keys.includes(blocked) && errors++ < until) throw new Error('lock wait timeout');
      return send(operation);
    };
  };

const WITHOUT_KEYS = /^(set|queue|uniqueIds|barrier)|leader|terms|strict/;
const ROWS = [...readyRows, ...builtInRows, ...transactionRows.short, ...transactionRows.rest].filter(
  ({ name, level = 'serializable' }) => !WITHOUT_KEYS.test(name) && level === 'serializable',
);

describe.each(ROWS)('$name', (row) => {
  test('fails if one key stays blocked, and passes if it is freed', async () => {
    const { result } = await runCell(row, blocksOneKey());
    expect(result.checkers.liveness).toMatchObject({ finding: { kind: 'keys-not-served' } });
    const twin = await runCell(row, blocksOneKey(12));
    const others = [...Object.values(result.checkers), ...Object.values(twin.result.checkers)];
    expect(others.filter(({ valid }) => valid !== true)).toEqual([result.checkers.liveness]);
  });
});

/** Locks of one node. With `isStuck`, the first lease is never given back. */
function leases(isStuck: boolean): Target {
  const held = new Map<string, { owner: string; token: number; untilMs: number }>();
  let token = 0;
  return targetOf({
    name: 'leases',
    workloads: ['exclusive-lock'],
    nodes: [1, 1],
    start: () => ({}),
    open: ({ timers, clock }) => ({
      async invoke({ f, value }: Invocation) {
        const { resource, owner, ttlMs } = Object(value);
        await new Promise<void>((resolve) => void timers.after(1, resolve));
        const [lease, nowMs] = [held.get(resource), clock.wall()];
        if (isStuck && resource === held.keys().next().value) throw new DidNotHappen('taken');
        const holder = lease !== undefined && lease.untilMs > nowMs ? lease : undefined;
        if (holder?.owner !== (f === 'release' || f === 'renew' ? owner : undefined)) throw new DidNotHappen('taken');
        const next = { owner, token: holder?.token ?? ++token, untilMs: f === 'release' ? 0 : nowMs + ttlMs };
        held.set(resource, next);
        return f === 'release' ? {} : { token: next.token, waitedMs: 0 };
      },
    }),
  });
}

test.each([2_000, 10_000, 120_000])(
  'a stuck lock with a TTL of %i ms does not pass, and its twin does',
  async (ttlMs) => {
    const runWith = (target: Target) =>
      runOn(target, planFor(target, { nemesis: 'none', keyCount: 8, concurrency: '2', settings: { 'ttl-ms': ttlMs } }));
    expect((await runWith(leases(true))).because).toMatch(/every write of key lock-\d was refused/);
    const { because, checkers } = await runWith(leases(false));
    expect([because, checkers.liveness?.evidence?.unseen]).toEqual(['', undefined]);
  },
);

const { generator } = registers();
test.each([
  ['a built-in object', workloads.registers(), [true, true]],
  ['a copy with another name', { ...workloads.counter(), name: 'mine' }, [true, true]],
  ['a copy with another generator', { ...workloads.registers(), generator }, [true, false]],
  ['a copy without readsOf', { ...workloads.registers(), readsOf: undefined }, [false, false]],
])('the final reads and writes of %s in a definition', (_, workload, expected) => {
  const value = { ...notebook('correct'), workloads: [workload] };
  const target = checkedTarget({ file: 'a test', value, lineOf: () => undefined }, process.cwd());
  const keys = finalKeysOf(workloadOf(target));
  expect([keys?.read, keys?.write].map(Boolean)).toEqual(expected);
});
