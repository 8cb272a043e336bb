/** Nodes and clients together: quorums, repairs, and the outcomes that clients get. */
import { describe, expect, test } from 'vitest';
import type { NodeId } from '../runtime.ts';
import { DidNotHappen } from '../target.ts';
import { ManualCluster } from '../testing/quorum-cluster.ts';
import type { Message } from './messages.ts';
import { Ring, VIRTUAL_NODES } from './ring.ts';

const KEY = 'x';
const READ = { f: 'read', value: { key: KEY } } as const;
const GET = { f: 'get', value: { key: KEY } } as const;
const REMOVE = { f: 'remove', value: { key: KEY } } as const;
const put = (value: number) => ({ f: 'put', value: { key: KEY, value } }) as const;
const write = (value: number | null) => ({ f: 'write', value: { key: KEY, value } }) as const;
const preferenceListOf = (nodes: number, n = 3): readonly NodeId[] =>
  new Ring(
    Array.from({ length: nodes }, (_, i) => `n${i + 1}`),
    { replication: n, virtualNodes: VIRTUAL_NODES },
  ).preferenceList(KEY);

/** Disconnects these nodes from the others. Clients reach all nodes. */
const partition =
  (...isolated: readonly NodeId[]) =>
  (from: NodeId, to: NodeId): boolean =>
    [from, to].every((id) => id.startsWith('n')) && isolated.includes(from) !== isolated.includes(to);
const storesTo =
  (...nodes: readonly NodeId[]) =>
  (_from: NodeId, to: NodeId, message: Message): boolean =>
    message.type === 'store' && nodes.includes(to);
const valuesAt = (cluster: ManualCluster, id: NodeId) =>
  cluster
    .node(id)
    .replica.read(KEY)
    .found.map(({ value }) => value);

describe('a strong store', () => {
  test('reads the written value, and null after a removal', async () => {
    const cluster = new ManualCluster({ nodes: 5 });
    const [one, other] = [cluster.client('n1'), cluster.client('n4', 'c2')];
    expect(await cluster.invoke(other, READ)).toEqual({ key: KEY, value: null });
    await cluster.invoke(one, write(1));
    expect(await cluster.invoke(other, READ)).toEqual({ key: KEY, value: 1 });
    await cluster.invoke(other, write(null));
    expect(await cluster.invoke(one, READ)).toEqual({ key: KEY, value: null });
  });

  test('acknowledges a write only when it is on stable storage on a majority', async () => {
    const cluster = new ManualCluster();
    cluster.slowDisks.add('n2').add('n3');
    const written = cluster.invoke(cluster.client('n1'), write(1));
    await Promise.resolve();
    expect(cluster.seen.some(({ message }) => message.type === 'done')).toBe(false);
    cluster.slowDisks.delete('n3');
    expect(await written).toEqual(write(1).value);
  });

  test('writes the result of a read back to a majority, so no later read returns an older value', async () => {
    const cluster = new ManualCluster({ settings: { 'anti-entropy': 'off' } });
    await cluster.invoke(cluster.client('n1'), write(1));
    cluster.drops = storesTo('n2', 'n3');
    const unfinished = await cluster.invoke(cluster.client('n1', 'c1'), write(2));
    expect(unfinished).toBeInstanceOf(Error);
    expect(unfinished).not.toBeInstanceOf(DidNotHappen);
    expect(['n1', 'n2', 'n3'].map((id) => valuesAt(cluster, id))).toEqual([[2], [1], [1]]);
    cluster.drops = partition('n3');
    expect(await cluster.invoke(cluster.client('n1', 'c2'), READ)).toMatchObject({ value: 2 });
    cluster.drops = partition('n1');
    expect(await cluster.invoke(cluster.client('n3', 'c3'), READ)).toMatchObject({ value: 2 });
  });

  test.each<[string, object, NodeId[]]>([
    ['without write-back', { 'write-back': 'off', 'read-repair': 'off' }, []],
    ['with the planted bug', { 'read-repair': 'off' }, ['read-not-written-back']],
  ])('%s, a later read returns an older value (new-old inversion)', async (_what, settings, bugs) => {
    const rules = bugs.length > 0 ? { writesBack: false } : {};
    const cluster = new ManualCluster({ settings: { 'anti-entropy': 'off', ...settings }, rules });
    cluster.drops = storesTo('n2', 'n3');
    await cluster.invoke(cluster.client('n1'), write(2));
    cluster.drops = partition('n3');
    expect(await cluster.invoke(cluster.client('n1', 'c2'), READ)).toMatchObject({ value: 2 });
    cluster.drops = partition('n1');
    expect(await cluster.invoke(cluster.client('n3', 'c3'), READ)).toMatchObject({ value: null });
  });

  test('never uses a version twice, even after a restart of the coordinator', async () => {
    const cluster = new ManualCluster({ settings: { 'anti-entropy': 'off' } });
    cluster.drops = storesTo('n2', 'n3');
    cluster.slowDisks.add('n1');
    await cluster.invoke(cluster.client('n1'), put(1));
    const [first] = cluster.node('n1').replica.read('x').found;
    cluster.kill('n1');
    cluster.slowDisks.clear();
    cluster.drops = () => false;
    cluster.start('n1');
    const output = await cluster.invoke(cluster.client('n1', 'c2'), put(2));
    // The counter is the same, because no node has seen the first one, but the actor name is new.
    expect(first?.stamp).toEqual([1, 'n1.1']);
    expect(output).toMatchObject({ stamp: [1, 'n1.2'] });
  });
});

describe('outcomes of client operations', () => {
  test.each(['read', 'write'] as const)('a %s without a majority did not happen', async (f) => {
    const cluster = new ManualCluster();
    cluster.drops = (from, to) => [from, to].every((id) => id.startsWith('n')) && from !== to;
    // Enough time for one attempt. An attempt that is still running at the timeout would have an unknown outcome.
    const client = cluster.client('n1', 'c1', 1_530);
    expect(await cluster.invoke(client, f === 'read' ? READ : write(1))).toBeInstanceOf(DidNotHappen);
    expect(cluster.ids.flatMap((id) => valuesAt(cluster, id))).toEqual([]);
  });

  test('the client tries the next node if the first one is down', async () => {
    const cluster = new ManualCluster();
    cluster.kill('n1');
    const client = cluster.client('n1');
    expect(await cluster.invoke(client, write(1))).toEqual(write(1).value);
    expect(await cluster.invoke(client, READ)).toMatchObject({ value: 1 });
  });

  test('a write without an answer is not sent to another node', async () => {
    const cluster = new ManualCluster();
    cluster.drops = (_from, to, { type }) => type === 'done' && to === 'c1';
    const outcome = await cluster.invoke(cluster.client('n1'), write(1));
    expect(outcome).toBeInstanceOf(Error);
    expect(outcome).not.toBeInstanceOf(DidNotHappen);
    const calls = cluster.seen.filter(({ message }) => message.type === 'call');
    expect(calls.map(({ to }) => to)).toEqual(['n1']);
  });

  test('a write that the network delivers twice is executed once', async () => {
    const cluster = new ManualCluster();
    await cluster.invoke(cluster.client('n1'), write(1));
    const call = cluster.seen.find(({ message }) => message.type === 'call');
    await cluster.invoke(cluster.client('n2', 'c2'), write(2));
    if (call !== undefined) cluster.deliver(call.from, call.to, call.message);
    cluster.advance(1_000);
    expect(cluster.node('n1').issued).toBe(1);
    expect(await cluster.invoke(cluster.client('n3', 'c3'), READ)).toMatchObject({ value: 2 });
  });

  test('a write with a ticket from before a restart has an unknown outcome', async () => {
    const cluster = new ManualCluster();
    await cluster.invoke(cluster.client('n1'), write(1));
    const call = cluster.seen.find(({ message }) => message.type === 'call');
    cluster.kill('n1');
    cluster.start('n1');
    if (call !== undefined) cluster.deliver(call.from, call.to, call.message);
    expect(cluster.seen.at(-1)?.message).toMatchObject({ type: 'failed', failure: 'unknown' });
    expect(cluster.node('n1').issued).toBe(0);
  });

  test.each<[string, Parameters<ManualCluster['invoke']>[1], string]>([
    ['a cas', { f: 'cas', value: { key: KEY, from: 1, to: 2 } }, 'cannot compare and set'],
    [
      'a level above N',
      { f: 'put', value: { key: KEY, value: 1, level: 'THREE' } },
      'level THREE needs 3 replicas, and a key has 2',
    ],
  ])('%s is refused with a reason', async (_what, invocation, reason) => {
    const cluster = new ManualCluster({ settings: { n: 2 } });
    const outcome = await cluster.invoke(cluster.client('n1'), invocation);
    expect(outcome).toBeInstanceOf(DidNotHappen);
    expect(String(outcome)).toContain(reason);
  });

  test.each<[string, Uint8Array]>([
    ['no bytes', new Uint8Array()],
    ['bytes of something else', new TextEncoder().encode('GET / HTTP/1.1')],
    ['an unknown type', Uint8Array.of(0x92, 0x7f, 0x01)],
  ])('%s: answered with an error, and the node keeps running', async (_what, bytes) => {
    const cluster = new ManualCluster();
    cluster.client('n1');
    cluster.deliver('c1', 'n1', bytes);
    expect(cluster.seen.at(-1)).toMatchObject({
      to: 'c1',
      message: { type: 'failed', sequence: 0, failure: 'refused' },
    });
    expect(await cluster.invoke(cluster.client('n1'), write(1))).toEqual(write(1).value);
  });

  test('a write without a ticket is refused', () => {
    const cluster = new ManualCluster();
    cluster.client('n1');
    const call = { f: 'put', key: KEY, level: null, value: 1, context: {} } as const;
    cluster.deliver('c1', 'n1', { type: 'call', sequence: 1, ticket: null, call });
    expect(cluster.seen.at(-1)?.message).toMatchObject({ type: 'failed', failure: 'refused' });
  });
});

describe('levels', () => {
  const reach = [
    ['ONE', 2, true],
    ['TWO', 1, true],
    ['TWO', 2, false],
    ['THREE', 0, true],
    ['THREE', 1, false],
    ['QUORUM', 1, true],
    ['QUORUM', 2, false],
    ['ALL', 0, true],
    ['ALL', 1, false],
  ] as const;

  test.each(reach)('a put at %s with %i of 3 replicas down', async (level, down, works) => {
    const cluster = new ManualCluster({ settings: { consistency: 'custom' } });
    for (const id of ['n2', 'n3'].slice(0, down)) cluster.kill(id);
    const outcome = await cluster.invoke(cluster.client('n1'), { f: 'put', value: { key: KEY, value: 1, level } });
    expect(outcome instanceof Error).toBe(!works);
    // Some replicas may have the write, so it is never a definite failure.
    expect(outcome).not.toBeInstanceOf(DidNotHappen);
  });

  test.each(reach)('a get at %s with %i of 3 replicas down', async (level, down, works) => {
    const cluster = new ManualCluster({ settings: { consistency: 'custom' } });
    await cluster.invoke(cluster.client('n1'), put(1));
    cluster.advance(1_000);
    for (const id of ['n2', 'n3'].slice(0, down)) cluster.kill(id);
    const outcome = await cluster.invoke(cluster.client('n1', 'c2'), { f: 'get', value: { key: KEY, level } });
    if (works) expect(outcome).toMatchObject({ found: [{ value: 1 }] });
    else expect(outcome).toBeInstanceOf(DidNotHappen);
  });
});

describe('a sloppy quorum', () => {
  const [first = '', second = '', third = '', fourth = '', fifth = ''] = preferenceListOf(5);
  const settings = { consistency: 'dynamo', 'anti-entropy': 'off', 'read-repair': 'off' };

  test('accepts writes for disconnected replicas, and delivers them later, even after a restart', async () => {
    const cluster = new ManualCluster({ nodes: 5, settings });
    cluster.drops = partition(first, second, third);
    expect(await cluster.invoke(cluster.client(fourth), put(1))).toMatchObject({ value: 1 });
    cluster.advance(1_000);
    expect([first, second, third].flatMap((id) => valuesAt(cluster, id))).toEqual([]);
    for (const id of [fourth, fifth]) {
      cluster.kill(id);
      cluster.start(id);
    }
    cluster.drops = () => false;
    cluster.advance(1_000);
    expect([first, second, third].map((id) => valuesAt(cluster, id))).toEqual([[1], [1], [1]]);
    expect([fourth, fifth].map((id) => cluster.node(id).hints.pending(10))).toEqual([[], []]);
  });

  test.each([
    ['pw', put(1), false],
    ['pr', GET, true],
  ] as const)('with %s 2, stand-ins do not replace a second primary', async (name, invocation, isCertain) => {
    const cluster = new ManualCluster({ nodes: 5, settings: { ...settings, [name]: 2 } });
    cluster.drops = partition(first);
    expect(await cluster.invoke(cluster.client(fourth), invocation)).toMatchObject({ key: KEY });
    cluster.drops = partition(first, second);
    const error = await cluster.invoke(cluster.client(fourth, 'c2', isCertain ? 900 : 5_000), invocation);
    expect(error).toBeInstanceOf(Error);
    expect(error instanceof DidNotHappen).toBe(isCertain);
    if (!isCertain) expect(String(error)).toContain('1 of 2 primary replicas answered');
  });

  test('does not acknowledge a write because of a late answer to the hint of an earlier process', async () => {
    const cluster = new ManualCluster({ nodes: 5, settings: { ...settings, w: 1, pw: 1 } });
    cluster.drops = partition(first, second, third);
    await cluster.invoke(cluster.client(fourth), put(1));
    cluster.advance(1_000);
    // The next process crashes before its boot number is synced, so the one after it has the same number.
    cluster.kill(fourth);
    cluster.slowDisks.add(fourth);
    cluster.start(fourth);
    const late: [NodeId, Message][] = [];
    cluster.drops = (from, to, message) => {
      if (to === fourth) late.push([from, message]);
      return to === fourth;
    };
    cluster.advance(1_000);
    cluster.kill(fourth);
    cluster.slowDisks.clear();
    cluster.start(fourth);
    cluster.drops = storesTo(...cluster.ids);
    const writing = cluster.invoke(cluster.client(fourth, 'c2'), put(2));
    cluster.advance(200);
    for (const [from, message] of late) cluster.deliver(from, fourth, message);
    expect(await writing).toBeInstanceOf(Error);
  });

  test('loses hints in a restart if they are only in memory', async () => {
    const cluster = new ManualCluster({ nodes: 5, settings, rules: { keepsHintsOnDisk: false } });
    cluster.drops = partition(first, second, third);
    await cluster.invoke(cluster.client(fourth), put(1));
    for (const id of [fourth, fifth]) {
      cluster.kill(id);
      cluster.start(id);
    }
    cluster.drops = () => false;
    cluster.advance(1_000);
    expect([first, second, third].flatMap((id) => valuesAt(cluster, id))).toEqual([]);
  });

  test('does not overlap with the other side of a partition, which reads an old value', async () => {
    const cluster = new ManualCluster({ nodes: 5, settings });
    cluster.drops = partition(fourth, fifth);
    await cluster.invoke(cluster.client(fourth), put(1));
    expect(await cluster.invoke(cluster.client(first, 'c2'), READ)).toMatchObject({ value: null });
    expect(await cluster.invoke(cluster.client(fifth, 'c3'), READ)).toMatchObject({ value: 1 });
  });

  test('replaces newer values with hints only with the planted bug', async () => {
    for (const [rules, value] of [
      [{}, 2],
      [{ replaces: (reason: string) => reason === 'hint' }, 1],
    ] as const) {
      const cluster = new ManualCluster({ nodes: 5, settings, rules });
      cluster.drops = partition(fourth, fifth);
      await cluster.invoke(cluster.client(fourth), put(1));
      cluster.advance(10);
      await cluster.invoke(cluster.client(first, 'c2'), put(2));
      cluster.drops = () => false;
      cluster.advance(1_000);
      expect(valuesAt(cluster, first)).toEqual([value]);
    }
  });
});

describe('a replica that missed a write', () => {
  const quiet = { consistency: 'custom', hints: 'off', 'read-repair': 'off', 'anti-entropy': 'off' };
  const missed = async (settings: object) => {
    const cluster = new ManualCluster({ settings: { ...quiet, ...settings } });
    cluster.drops = partition('n3');
    await cluster.invoke(cluster.client('n1'), put(1));
    cluster.advance(1_000);
    cluster.drops = () => false;
    expect(valuesAt(cluster, 'n3')).toEqual([]);
    return cluster;
  };

  test('stays behind if all repairs are off', async () => {
    const cluster = await missed({});
    cluster.advance(10_000);
    expect(valuesAt(cluster, 'n3')).toEqual([]);
  });

  test.each([
    ['anti-entropy', { 'anti-entropy': 'on' }],
    ['hints', { hints: 'on' }],
  ])('gets the write through %s', async (_how, settings) => {
    const cluster = await missed(settings);
    cluster.advance(10_000);
    expect(valuesAt(cluster, 'n3')).toEqual([1]);
  });

  test('gets the write through read repair', async () => {
    const cluster = await missed({ 'read-repair': 'on' });
    await cluster.invoke(cluster.client('n2', 'c2'), READ);
    cluster.advance(1_000);
    expect(valuesAt(cluster, 'n3')).toEqual([1]);
  });

  test('is visible in the operation replicas', async () => {
    const cluster = await missed({});
    const output = await cluster.invoke(cluster.client('n2', 'c2'), { f: 'replicas', value: { key: KEY } });
    const found = 'states' in output ? output.states.map(({ node, found }) => [node, found.length]) : [];
    expect(Object.fromEntries(found)).toEqual({ n1: 1, n2: 1, n3: 0 });
  });
});

describe('a removal', () => {
  const settings = { consistency: 'custom', hints: 'off' };
  const comesBack = async (options: { settings?: object; rules?: object }) => {
    const cluster = new ManualCluster({ settings: { ...settings, ...options.settings }, rules: options.rules ?? {} });
    const client = cluster.client('n1');
    await cluster.invoke(client, put(1));
    cluster.advance(1_000);
    cluster.drops = partition('n3');
    await cluster.invoke(client, REMOVE);
    cluster.advance(1_000);
    cluster.drops = () => false;
    cluster.advance(10_000);
    return cluster.ids.map((id) => valuesAt(cluster, id).filter((value) => value !== null));
  };

  test.each([
    ['reaches a replica that missed it', {}, []],
    ['without a tombstone is undone by a replica that missed it', { rules: { keepsTombstones: false } }, [1]],
    ['is undone if its tombstone is deleted too early', { settings: { 'grace-ms': 500 } }, [1]],
    ['is not undone if its tombstone is kept long enough', { settings: { 'grace-ms': 5_000 } }, []],
  ])('%s', async (_what, options, left) => {
    expect(await comesBack(options)).toEqual([left, left, left]);
  });
});

describe('version vectors', () => {
  const settings = { consistency: 'custom', versions: 'vector' };
  const found = (output: unknown): unknown[] =>
    (output as { found: { value: unknown }[] }).found.map(({ value }) => value).sort();

  test('keep concurrent writes until a client that has read both writes again', async () => {
    const cluster = new ManualCluster({ settings });
    const [one, other] = [cluster.client('n1'), cluster.client('n2', 'c2')];
    await cluster.invoke(one, put(1));
    await cluster.invoke(other, put(2));
    expect(found(await cluster.invoke(one, GET))).toEqual([1, 2]);
    await cluster.invoke(one, put(3));
    expect(found(await cluster.invoke(other, GET))).toEqual([3]);
  });

  test('keep concurrent writes of one coordinator, unless the planted bug replaces all that it has seen', async () => {
    for (const [rules, values] of [
      [{}, [1, 2]],
      [{ overwritten: (_: unknown, state: { seen: object }) => state.seen as Record<string, number> }, [2]],
    ] as const) {
      const cluster = new ManualCluster({ settings, rules });
      await cluster.invoke(cluster.client('n1'), put(1));
      await cluster.invoke(cluster.client('n1', 'c2'), put(2));
      expect(found(await cluster.invoke(cluster.client('n3', 'c3'), GET))).toEqual(values);
    }
  });

  test('remove only the values that the client has read, and keep a concurrent write', async () => {
    const cluster = new ManualCluster({ settings });
    const [one, other] = [cluster.client('n1'), cluster.client('n2', 'c2')];
    await cluster.invoke(one, put(1));
    await cluster.invoke(one, GET);
    await cluster.invoke(other, put(2));
    await cluster.invoke(one, REMOVE);
    expect(found(await cluster.invoke(other, GET))).toEqual([2]);
  });
});

test('last write wins compares the clocks of coordinators, and not the real order', async () => {
  const cluster = new ManualCluster({ settings: { consistency: 'custom' } });
  cluster.bumpClock('n1', 60_000);
  await cluster.invoke(cluster.client('n1'), put(1));
  await cluster.invoke(cluster.client('n2', 'c2'), put(2));
  expect(await cluster.invoke(cluster.client('n3', 'c3'), READ)).toMatchObject({ value: 1 });
});

test('a removed key does not exist, even if a replica has missed the removal', async () => {
  const cluster = new ManualCluster({ settings: { 'anti-entropy': 'off' } });
  const exists = (node: NodeId) => cluster.invoke(cluster.client(node), { f: 'exists', value: { key: KEY } });
  expect(await exists('n1')).toEqual({ key: KEY, exists: false });
  await cluster.invoke(cluster.client('n1'), write(0));
  expect(await exists('n2')).toEqual({ key: KEY, exists: true });
  cluster.drops = partition('n3');
  await cluster.invoke(cluster.client('n1'), write(null));
  cluster.drops = partition('n1');
  expect(await exists('n3')).toEqual({ key: KEY, exists: false });
});
