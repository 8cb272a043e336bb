/** The promises of a cluster in whole simulated runs of a Raft, whose status some tests replace. */
import { expect, test } from 'vitest';
import { type AnyClient, DidNotHappen } from '../../../targets/client.ts';
import { raft } from '../../../targets/raft/index.ts';
import type { Runtime } from '../../../targets/runtime.ts';
import type { RunOptions } from '../../../targets/target.ts';
import { existing } from '../../environments/existing/index.ts';
import { sim } from '../../environments/sim/index.ts';
import type { PlanOptions } from '../../plan/plan.ts';
import type { Test } from '../../plan/test.ts';
import { toReproductionPlan } from '../../search/shrink.ts';
import { follow, tinyRun } from '../../testing/search/event-faults.ts';
import { obstacleToMajority } from './majority.ts';

const { claims, variants, monitor, ...plain } = raft;
const bugs = [{ name: 'leader-not-counted', rule: 'A leader counts its own copy.' }];
const run = (fields: object, options: Partial<PlanOptions> = {}) =>
  tinyRun({ ...plain, name: 'own', bugs, promises: 'consensus', ...fields }, { nodes: 3, nemesis: 'none', ...options });

/** `isOdd` is true for one millisecond, after the first second. */
const reporting = (statusOf: (node: string, isOdd: boolean) => object) => ({
  start(runtime: Runtime, options: RunOptions) {
    let isOdd = false;
    for (const ms of [1_000, 1_001]) runtime.timers.after(ms, () => (isOdd = !isOdd));
    raft.start?.(runtime, options);
    return { status: () => ({ role: 'node', primary: runtime.self === 'n1', ...statusOf(runtime.self, isOdd) }) };
  },
});

test.each([
  ['term-leaders', 'election-safety', reporting((node, isOdd) => ({ primary: node === 'n1' || isOdd, term: 1 }))],
  ['terms', 'term-never-falls', reporting((_node, isOdd) => ({ term: isOdd ? 1 : 2 }))],
])('%s sees a violation of one millisecond, which stops the run and repeats', async (checker, kind, fields) => {
  const played = await run(fields, { failFast: true, timeLimitSeconds: 60 });
  const broken = { valid: false, checkers: { [checker]: { finding: { kind } } } };
  expect(played.result).toMatchObject(broken);
  expect(played.history.at(-1)?.time).toBeLessThan(3e9);
  const plan = toReproductionPlan(played, played.history, { checker, shape: kind, because: '' });
  expect((await follow(plan, played.target)).result).toMatchObject(broken);
});

/** Begins a term every 20 ms, and tells a peer when `store` calls back. */
const counting = (store: (runtime: Runtime, term: number, done: () => void) => void) => ({
  start(runtime: Runtime) {
    let term = runtime.disk.read('term')?.[0] ?? 0;
    const next = (): void => {
      store(runtime, ++term, () => runtime.network.send(runtime.self === 'n1' ? 'n2' : 'n1', Uint8Array.of()));
      runtime.timers.after(20, next);
    };
    runtime.timers.after(20, next);
    return { status: () => ({ role: 'follower', primary: false, term }) };
  },
});
const save = ({ disk }: Runtime, term: number, done: () => void): void => {
  disk.write('term', Uint8Array.of(term));
  disk.sync('term', done);
};

test.each([
  ['synced before it is sent', true, counting(save)],
  ['written later', true, counting((runtime, term, done) => runtime.timers.after(15, () => save(runtime, term, done)))],
  ['never written', false, counting((_runtime, _term, done) => done())],
  ['written wrongly', false, counting((runtime, term, done) => save(runtime, term - 1, done))],
])('a term that is %s gives %s after power failures', async (_name, valid, fields) => {
  const { result } = await run(fields, { nemesis: 'crash:power@0.1,kill@0.1', rate: 1, recoverySeconds: 1 });
  expect(result.checkers.terms?.valid).toBe(valid);
});

test('a node may report term 0 until it has read its disk', async () => {
  const start = ({ timers }: Runtime) => {
    let term = 0;
    for (const ms of [1, 5, 1_200]) timers.after(ms, () => (term = ms > 1 ? 3 : 0));
    return { status: () => ({ role: 'follower', primary: false, term }) };
  };
  const { result } = await run({ start }, { nemesis: 'kill:all@3', timeLimitSeconds: 12, rate: 1, recoverySeconds: 1 });
  expect(result.checkers.terms?.valid).toBe(true);
  expect(result.tested?.warnings).toHaveProperty('term-never-falls');
});

test.each(['adversary', 'crash@0.2,disk@0.3,operator@0.3'])(
  'a correct Raft keeps its terms under %s',
  async (nemesis) => {
    const { result } = await run({}, { nemesis, timeLimitSeconds: 5 });
    expect(result.checkers).toMatchObject({ terms: { valid: true }, 'term-leaders': { valid: true } });
  },
);

test.each([
  ['no node reported a number', 'unknown', reporting(() => ({}))],
  ['no node reported a number', 'unknown', reporting(() => ({ term: 'first' }))],
  ['no node reported a number', 'unknown', reporting(() => ({ term: Number.NaN }))],
  ['no node reported that it leads', true, reporting(() => ({ term: 1, primary: false }))],
  ['no leader reported a number', true, reporting((node) => (node === 'n1' ? {} : { term: 1 }))],
])('a run is unknown if %s (%#)', async (reason, valid, fields) => {
  const leaders = { valid: 'unknown', nothingToJudge: true, because: expect.stringContaining(reason) };
  expect((await run(fields)).result).toMatchObject({
    valid: 'unknown',
    checkers: { terms: { valid }, 'term-leaders': leaders },
  });
});

test('a term that is at times no number leaves the promises undecided', async () => {
  const { result } = await run(reporting((_node, isOdd) => ({ term: isOdd ? '1' : 2 })));
  expect(result.checkers.terms).toMatchObject({ valid: 'unknown', nothingToJudge: false });
});

test('without a fault, the promise of a majority is not tried', async () => {
  const { result } = await run({});
  expect([result.valid, result.checkers.majority]).toEqual([true, undefined]);
  expect(result.tested?.notReached.join()).toContain('the promise majorityServes');
});

test.each([
  [{ uncheckable: { majorityServes: { because: 'of its services' } } }, sim, 'services'],
  [{}, existing, '--env existing'],
])('it cannot be checked for some targets and environments (%#)', (target, environment, reason) => {
  expect(obstacleToMajority({ target, environment, plan: { env: environment.name } } as Test)).toContain(reason);
});

const LONG_FAULTS = { timeLimitSeconds: 20, rate: 10, recoverySeconds: 2 };
const WITHOUT_PROBE = { variants: [{ workloads: ['register'], settings: {}, faults: ['partition'] }] };
const NEEDS_ALL = { ...LONG_FAULTS, bug: ['leader-not-counted'] };

test.each(['partition:n3@6', 'kill:n3@6', 'pause:n3@6', 'partition:n3@6,pause:n3@0.5'])(
  'a standstill under %s is judged from the history',
  async (nemesis) => {
    const { result } = await run({}, { ...NEEDS_ALL, nemesis });
    expect(result.checkers.majority).toMatchObject({ finding: { kind: 'standstill', nodes: ['n1', 'n2'] } });
    expect((await run({}, { ...LONG_FAULTS, nemesis })).result.checkers.majority).toEqual({ valid: true });
  },
);

test.each([
  ['no promise', { promises: {} }, { ...NEEDS_ALL, nemesis: 'kill:n3@6' }],
  ['no majority', {}, { ...LONG_FAULTS, nemesis: 'kill:majority@6' }],
  ['short faults and no probe', WITHOUT_PROBE, { ...NEEDS_ALL, nemesis: 'partition:n3@0.5' }],
  ['few writes', {}, { ...LONG_FAULTS, nemesis: 'kill:primaries@6', rate: 0.5, timeLimitSeconds: 60 }],
])('no standstill is blamed with %s', async (_name, fields, options) => {
  expect((await run(fields, options)).result.valid).toBe(true);
});

test.each([
  ['a crash in the first failed write', false, 1, new TypeError('no such field')],
  ['a crash in a later one', 'unknown', 12, new TypeError('no such field')],
  ['a later write that was not sent', 'unknown', 12, new DidNotHappen('unexplained: not sent')],
])('a standstill with %s has the verdict %s', async (_name, valid, odd, error) => {
  let failed = 0;
  const open = (session: never) => {
    const client = raft.open?.(session) as AnyClient;
    const invoke: AnyClient['invoke'] = (operation) =>
      client.invoke(operation).catch((cause) => {
        throw operation.f === 'write' && ++failed === odd ? error : cause;
      });
    return { invoke, close: () => client.close() };
  };
  const { result } = await run(
    { open, ...WITHOUT_PROBE },
    { ...NEEDS_ALL, recoverySeconds: 8, opTimeoutSeconds: 0.5, timeLimitSeconds: 45, nemesis: 'partition:n3@20' },
  );
  expect(result.checkers.majority).toMatchObject({
    valid,
    because: expect.stringMatching(valid ? /clients crashed in writes/ : /accepted no write/),
  });
});

test('a standstill is unknown if the leader has no client', async () => {
  const { result } = await run(
    reporting((node) => ({ primary: node === 'n2', term: 1 })),
    { ...NEEDS_ALL, nemesis: 'kill:n3@6', concurrency: '1' },
  );
  expect(result.checkers.majority).toMatchObject({
    valid: 'unknown',
    because: expect.stringContaining('no write to n2'),
  });
});
