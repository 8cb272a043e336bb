/**
 * Whole runs of all ten workloads against nodes that share one memory, and so are correct. Plans vary as in a campaign.
 * The examples test real nodes.
 */
import { describe, expect, test } from 'vitest';
import type { Invocation } from '../../../histories/op.ts';
import type { Json } from '../../core/json.ts';
import { randomOf } from '../../core/random.ts';
import { targetOf } from '../../definitions/target.ts';
import { DEFAULTS, type PlanOptions } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { notValid } from '../../runner/result.ts';
import { runTest } from '../../runner/run.ts';

import { type Body, maelstromSettings, maelstromWorkloads } from './index.ts';

type Name = keyof typeof maelstromWorkloads;
const NAMES = Object.keys(maelstromWorkloads) as Name[];

/** Has all requests of a workload. */
function memory(name: Name): (body: Body) => Body {
  const values = new Map<unknown, Json | undefined>();
  const listOf = (key: unknown) => (values.get(key) ?? []) as readonly Json[];
  const append = (key: unknown, value: Json = null) => listOf(values.set(key, [...listOf(key), value]) && key).length;
  const entriesOf = (offsets: Json | undefined) => Object.entries(Object(offsets)) as [string, number][];
  const handlers: { readonly [type: string]: (body: Body) => Body | undefined } = {
    echo: ({ echo }) => ({ echo }),
    generate: () => ({ id: append('ids') }),
    broadcast: ({ message }) => void append('all', message),
    add: ({ element, delta }) => void append('all', element ?? delta),
    read({ key }) {
      if (name === 'lin-kv') return values.has(key) ? { value: values.get(key) } : { type: 'error', code: 20 };
      if (name.endsWith('counter'))
        return { value: listOf('all').reduce((sum: number, delta) => sum + Number(delta), 0) };
      return { [name === 'broadcast' ? 'messages' : 'value']: listOf('all') };
    },
    write: ({ key, value }) => void values.set(key, value),
    cas: ({ key, from, to }) => (values.get(key) === from ? void values.set(key, to) : { type: 'error', code: 22 }),
    send: ({ key, msg }) => ({ offset: append(key, [listOf(key).length, msg ?? null]) - 1 }),
    poll: ({ offsets }) => ({
      msgs: Object.fromEntries(entriesOf(offsets).map(([key, from]) => [key, listOf(key).slice(from, from + 3)])),
    }),
    commit_offsets: ({ offsets }) =>
      void values.set('committed', { ...Object(values.get('committed')), ...Object(offsets) }),
    list_committed_offsets: () => ({ offsets: values.get('committed') ?? {} }),
    txn: ({ txn }) => ({
      txn: (txn as readonly [string, number, number][]).map(([f, key, value]) => {
        if (f === 'append') append(key, value);
        if (f === 'w') values.set(key, value);
        return [f, key, f === 'r' ? (values.get(key) ?? null) : value];
      }),
    }),
  };
  return (body) => ({ type: `${body.type}_ok`, ...handlers[String(body.type)]?.(body) });
}

/** What a node does instead of serving a request. */
type Role = (node: string, nowMs: number, body: Body) => 'refuses' | 'silent' | undefined;

async function run(name: Name, options: Partial<PlanOptions>, roleOf: Role = () => undefined) {
  const workload = maelstromWorkloads[name];
  const serve = memory(name);
  let startMs: number | undefined;
  const target = targetOf({
    name: 'memory',
    workloads: [workload],
    settings: maelstromSettings,
    start: () => ({ status: () => ({ role: 'node', primary: false }) }),
    open({ runtime: { clock, timers, random }, node, timeoutMs }) {
      const wait = (ms: number) => new Promise<void>((done) => timers.after(ms, done));
      const request = async (body: Body): Promise<Body> => {
        startMs ??= clock.wall();
        const role = roleOf(node, clock.wall() - startMs, body);
        await wait(role === 'silent' ? timeoutMs : random.float());
        if (role === 'silent') throw new Error('no answer');
        const answer = role === 'refuses' ? { type: 'error', code: 11 } : serve(body);
        await wait(random.float());
        return answer;
      };
      return { invoke: (invocation: Invocation) => workload.invoke(request, invocation) };
    },
  });
  const plan = planOf({ ...DEFAULTS, target, nodes: 3, timeLimitSeconds: 3, rate: 60, seed: 1, ...options });
  const result = await runTest(plan, { store: null, target });
  return { ...result, problems: Object.fromEntries(notValid(result.checkers)) };
}

describe.each(NAMES)('%s', (name) => {
  test('is valid under a partition that has nothing to drop', async () => {
    expect(
      (await run(name, { nemesis: 'partition', nemesisIntervalSeconds: 0.5, settings: { availability: 'total' } }))
        .problems,
    ).toEqual({});
  });

  test('is never invalid, whatever the plan', async () => {
    for (let seed = 0; seed < 12; seed++) {
      const random = randomOf(seed);
      const { problems } = await run(name, {
        seed,
        nodes: random.between(1, 5),
        concurrency: String(random.between(1, 12)),
        rate: random.pick([1, 20, 300]),
        timeLimitSeconds: random.pick([0.05, 0.5, 1]),
        keyCount: random.pick([1, 3, 1_000]),
        opsPerKey: random.pick([1, 200]),
        failoverSeconds: random.pick([0, 0.1]),
        settings: { 'max-txn-length': random.pick([1, 4, 9]), 'max-writes-per-key': random.pick([1, 16, 1_000]) },
        failFast: true,
      });
      expect(Object.values(problems).filter(({ valid }) => valid === false)).toEqual([]);
    }
  });

  test.skipIf(name === 'echo')('is valid if followers answer 11', async () => {
    expect((await run(name, {}, (node) => (node === 'n2' ? undefined : 'refuses'))).problems).toEqual({});
  });

  test.skipIf(name === 'echo')('demands that each node serves again, and waits for a slow one', async () => {
    const options = { nemesis: 'partition', nemesisIntervalSeconds: 1 };
    const failing = (role: ReturnType<Role>, untilMs: number) =>
      run(name, options, (node, nowMs) => (node !== 'n2' && nowMs > 2_500 && nowMs < untilMs ? role : undefined));
    expect((await failing('refuses', 20_000)).problems).toEqual({});
    // These nodes have taken writes, so they may have fenced themselves.
    expect((await failing('refuses', Infinity)).checkers.liveness?.valid).toBe('unknown');
    // The last polls wait for the silent nodes, and their late successes look like a slow recovery.
    expect((await failing('silent', Infinity)).checkers.liveness?.valid).toBe(name === 'kafka' && 'unknown');
  });
});

test.each<[string, Name, Role, string | boolean]>([
  ['one node is silent', 'broadcast', (node) => (node === 'n3' ? 'silent' : undefined), 'clients-not-served'],
  ['one node is silent', 'lin-kv', (node) => (node === 'n3' ? 'silent' : undefined), true],
  ['all nodes are silent', 'lin-kv', () => 'silent', 'no-recovery'],
  ['all nodes refuse', 'lin-kv', () => 'refuses', 'unknown'],
])('liveness if %s in %s', async (_what, name, roleOf, expected) => {
  const { liveness } = (await run(name, {}, roleOf)).checkers;
  expect(liveness?.valid === false ? liveness.finding?.kind : liveness?.valid).toBe(expected);
  if (liveness?.valid === false) expect(liveness.because).toContain('stricter than Maelstrom');
});

const writtenKeys = ({ type, key, txn = [] }: Body): readonly unknown[] =>
  type === 'write' || type === 'cas' || type === 'send'
    ? [key]
    : (txn as readonly [string, number][]).flatMap(([f, one]) => (f === 'r' ? [] : one));

describe.each(['lin-kv', 'kafka', 'txn-list-append', 'txn-rw-register'] as const)('an old key of %s', (name) => {
  const options = { nemesis: 'partition', nemesisIntervalSeconds: 1, keyCount: 1, opsPerKey: 10, recoverySeconds: 8 };
  const lockedUntil = (untilMs: number, fromMs = 2_500, more: Partial<PlanOptions> = {}) =>
    run(name, { ...options, settings: { 'max-writes-per-key': 4 }, ...more }, (_node, nowMs, body) =>
      nowMs >= fromMs && nowMs < untilMs && writtenKeys(body).map(String).includes('0') ? 'silent' : undefined,
    );

  test('must take a write again, and may be slow', async () => {
    expect((await lockedUntil(Infinity)).problems).toEqual({
      liveness: expect.objectContaining({ valid: 'unknown', because: expect.stringMatching(/key 0\b/i) }),
    });
    expect((await lockedUntil(name === 'kafka' ? 17_000 : 7_000)).problems).toEqual({});
  });

  test('must not be refused for ever, unless it belongs to another shard', async () => {
    const withKeys = (refuses: (node: string, nowMs: number, key: number) => boolean) =>
      run(name, { ...options, settings: { 'max-writes-per-key': 4 } }, (node, nowMs, body) =>
        writtenKeys(body).some((key, at) => at === 0 && refuses(node, nowMs, Number(key))) ? 'refuses' : undefined,
      );
    expect((await withKeys((_node, nowMs, key) => nowMs >= 2_500 && key === 0)).problems).toEqual({
      liveness: expect.objectContaining({ valid: 'unknown', because: expect.stringMatching(/key 0\b/i) }),
    });
    expect((await withKeys((node, _nowMs, key) => node !== `n${1 + (key % 3)}`)).problems).toEqual({});
  });

  test('need not take it from a follower that serves reads', async () => {
    const { problems } = await run(name, options, (node, _nowMs, body) =>
      node !== 'n2' && writtenKeys(body).length > 0 ? 'refuses' : undefined,
    );
    expect(problems).toEqual({});
  });

  test.skipIf(name === 'lin-kv')('is among the sample if its last write has no answer', async () => {
    const many = { rate: 200, opTimeoutSeconds: 0.1, settings: { 'max-writes-per-key': 1 } };
    const { problems, ops } = await run(name, { ...options, ...many }, (_node, _nowMs, body) =>
      writtenKeys(body).map(String).includes('101') ? 'silent' : undefined,
    );
    expect((ops.txn ?? ops.send)?.invoke).toBeGreaterThan(200);
    expect(problems.liveness?.because).toMatch(/key 101\b/i);
  });
});

test('the figures of a workload have limits', async () => {
  const { problems } = await run('broadcast', { limits: { stableLatencyMaxMs: 0, stableCount: 10 } });
  expect(problems).toEqual({
    limits: expect.objectContaining({ because: expect.stringMatching(/^stableCount is \d+/) }),
  });
});

test.each([
  ['g-counter', { add: 1 / 3, read: 2 / 3 }],
  ['broadcast', { broadcast: 1 / 2, read: 1 / 2 }],
  ['lin-kv', { read: 1 / 2, write: 1 / 6, cas: 1 / 3 }],
  ['kafka', { send: 1 / 2, poll: 31 / 64, assign: 1 / 64 }],
] as const)('%s has the mix of Maelstrom', async (name, shares) => {
  const { ops } = await run(name, { rate: 500, timeLimitSeconds: 2 });
  const all = Object.values(ops).reduce((sum, { invoke }) => sum + invoke, 0);
  for (const [f, share] of Object.entries(shares)) expect((ops[f]?.invoke ?? 0) / all).toBeCloseTo(share, 1);
});
