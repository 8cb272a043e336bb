/** Tests the contract of Nemesis for every nemesis in every shape, with a fake cluster of one to five nodes. */
import { describe, expect, test } from 'vitest';
import { randomOf } from '../harness/core/random.ts';
import { textOf } from './decisions/decision.ts';
import { nemeses, nemesisNames, parseNemeses, resolveNemesis } from './index.ts';
import type { FaultOp, Nemesis } from './nemesis.ts';
import { FakeCluster } from './testing/fake-faults.ts';

/** The others do not start and stop by the clock. The simulation tests them, in harness/search/event-faults-protocols.slow.test.ts. */
const byTheClock = nemesisNames().filter((name) => !nemeses[name].of()?.startsAtOnce);
const everyName = byTheClock.flatMap((name) => [
  name as string,
  ...Object.keys(nemeses[name].shapes).map((shape) => `${name}:${shape}`),
]);
const unharmed = new FakeCluster(5).damage();

function nemesisNamed(name: string): Nemesis {
  const nemesis = resolveNemesis(name);
  if (nemesis === undefined) throw new Error(`no nemesis ${name}`);
  return nemesis;
}

/** The next decision, which must not be to leave everything as it is. */
function decide(nemesis: Nemesis, cluster: FakeCluster, seed: number, previous?: FaultOp): FaultOp {
  const op = nemesis.next(cluster.view(), previous, randomOf(seed));
  if (op === undefined) throw new Error(`${nemesis.name} changes nothing`);
  return op;
}

/** Makes and carries out up to `count` decisions like the runner, and returns them after a JSON round trip like a history. */
async function play(nemesis: Nemesis, cluster: FakeCluster, count: number, seed: number) {
  const random = randomOf(seed);
  const ops: FaultOp[] = [];
  let bites = 0;
  for (let decision = 0; decision < count; decision++) {
    const op = nemesis.next(cluster.view(), ops.at(-1), random);
    if (op === undefined) continue;
    ops.push(JSON.parse(JSON.stringify(op)) as FaultOp);
    bites += (await nemesis.invoke(cluster, op)).bites;
  }
  return { ops, bites };
}

describe.each(everyName)('%s', (name) => {
  const nemesis = nemesisNamed(name);
  const family = name.replace(/:.*/, '');

  test('has the requested name, a summary, needs and a unit for bites', () => {
    expect(nemesis.name).toBe(name);
    expect(nemesis.summary).not.toBe('');
    expect(nemesis.bites).not.toBe('');
    expect(nemesis.needs.length).toBeGreaterThan(0);
  });

  test('alternates starts and stops, with changes only in between', async () => {
    const { ops } = await play(nemesis, new FakeCluster(5), 60, 1);
    const phases = ops.map((op) => op.f.replace(`-${family}`, '')).filter((phase) => phase !== 'change');
    expect(phases.every((phase, index) => phase === (index % 2 === 0 ? 'start' : 'stop'))).toBe(true);
    expect(ops[0]?.f).toBe(`start-${family}`);
  });

  test('undoes the fault when it stops', async () => {
    const cluster = new FakeCluster(5);
    const random = randomOf(2);
    let previous: FaultOp | undefined;
    for (let decision = 0; decision < 60; decision++) {
      const op: FaultOp | undefined = nemesis.next(cluster.view(), previous, random);
      if (op === undefined) continue;
      previous = op;
      await nemesis.invoke(cluster, previous);
      if (previous.f.startsWith('stop-')) expect(cluster.damage()).toEqual(unharmed);
      else if (name !== 'kill:none' && name !== 'pause:none') expect(cluster.damage()).not.toEqual(unharmed);
    }
  });

  test('heals at any time: before the first fault, during a fault, and twice', async () => {
    for (let count = 0; count <= 12; count++) {
      const cluster = new FakeCluster(5);
      await play(nemesis, cluster, count, count);
      await nemesis.heal(cluster, cluster.nodes, cluster.clients);
      expect(cluster.damage()).toEqual(unharmed);
      expect((await nemesis.heal(cluster, cluster.nodes, cluster.clients)).bites).toBe(0);
      expect(cluster.damage()).toEqual(unharmed);
    }
  });

  test('makes the same decisions for the same seed, and others for another seed if it draws anything', async () => {
    const calls = async (seed: number) => {
      const cluster = new FakeCluster(5);
      const { ops } = await play(nemesis, cluster, 20, seed);
      return JSON.stringify([ops, cluster.calls]);
    };
    expect(await calls(3)).toBe(await calls(3));
    const random = randomOf(3);
    nemesis.next(new FakeCluster(5).view(), undefined, random);
    if (random.float() !== randomOf(3).float()) expect(await calls(3)).not.toBe(await calls(4));
  });

  test('repeats the same faults from recorded decisions', async () => {
    const original = new FakeCluster(5);
    const { ops } = await play(nemesis, original, 40, 5);
    const replayed = new FakeCluster(5);
    for (const op of ops) await resolveNemesis(textOf(op, 'nemesis'))?.invoke(replayed, op);
    expect(replayed.calls).toEqual(original.calls);
  });

  test('has an effect on a cluster of five, and records its name', async () => {
    const cluster = new FakeCluster(5);
    const { ops, bites } = await play(nemesis, cluster, 20, 6);
    const healed = await nemesis.heal(cluster, cluster.nodes, cluster.clients);
    if (name === 'kill:none' || name === 'pause:none') expect(bites + healed.bites).toBe(0);
    else expect(bites + healed.bites).toBeGreaterThan(0);
    expect(ops.every(({ value }) => JSON.stringify(value).startsWith(`{"nemesis":"${name}"`))).toBe(true);
  });

  test.each([1, 2, 3, 4])('works in a cluster of %i and heals it', async (size) => {
    const cluster = new FakeCluster(size);
    await play(nemesis, cluster, 41, 7);
    await nemesis.heal(cluster, cluster.nodes, cluster.clients);
    expect(cluster.damage()).toEqual(unharmed);
  });

  test('can decide when all nodes are down, and when all are paused', async () => {
    for (const state of ['down', 'stopped'] as const) {
      const cluster = new FakeCluster(3);
      for (const node of cluster.nodes) cluster[state].add(node);
      const { ops } = await play(nemesis, cluster, 2, 8);
      expect(ops.length).toBe(name === 'partition:one-link' ? 1 : 2);
    }
  });
});

test.each(['partition', 'packet'])('%s has no effect in a cluster of one, because there are no links', async (name) => {
  const cluster = new FakeCluster(1);
  expect((await play(nemesisNamed(name), cluster, 40, 9)).bites).toBe(0);
  expect(cluster.calls.every((call) => call.endsWith('[]'))).toBe(true);
});

test.each(['kill', 'pause', 'clock', 'disk'])('%s only selects nodes that are up', (name) => {
  const cluster = new FakeCluster(5);
  for (const node of ['n1', 'n2', 'n4']) cluster.down.add(node);
  for (let seed = 0; seed < 50; seed++) {
    const op = decide(nemesisNamed(name), cluster, seed);
    expect(['n3', 'n5']).toEqual(expect.arrayContaining((op.value as { nodes: string[] }).nodes));
  }
});

test.each(['kill', 'pause'])('%s selects no node if all nodes are already hit', async (name) => {
  const cluster = new FakeCluster(3);
  for (const node of cluster.nodes) cluster[name === 'kill' ? 'down' : 'stopped'].add(node);
  const nemesis = nemesisNamed(name);
  const op = decide(nemesis, cluster, 1);
  expect(op.value).toEqual({ nemesis: name, nodes: [] });
  expect(await nemesis.invoke(cluster, op)).toMatchObject({ bites: 0 });
});

test('pause:clients pauses at most half of the clients and no nodes; `pause` and `all` never pause clients', async () => {
  const clients = ['c0', 'c1', 'c2', 'c3', 'c4'];
  for (let seed = 0; seed < 50; seed++) {
    const victimsOf = (name: string, cluster = new FakeCluster(5)) => {
      const op = decide(nemesisNamed(name), cluster, seed);
      return (op.value as { nodes: string[] }).nodes;
    };
    const paused = victimsOf('pause:clients');
    expect(paused.length).toBeGreaterThanOrEqual(1);
    expect(paused.length).toBeLessThanOrEqual(3);
    expect(clients).toEqual(expect.arrayContaining(paused));
    expect(['n1', 'n2', 'n3', 'n4', 'n5']).toEqual(expect.arrayContaining(victimsOf('pause')));
    // Clients that are already paused are not selected again.
    const cluster = new FakeCluster(5);
    for (const client of clients.slice(1)) cluster.stopped.add(client);
    expect(victimsOf('pause:clients', cluster)).toEqual(['c0']);
  }
  expect(parseNemeses('all').map(({ name }) => name)).not.toContain('pause:clients');
});

test('a partition does not heal the cuts of another one', async () => {
  const cluster = new FakeCluster(5);
  const [one, halves] = [nemesisNamed('partition:one'), nemesisNamed('partition:halves')];
  const op = decide(one, cluster, 1);
  await one.invoke(cluster, op);
  await halves.invoke(cluster, decide(halves, cluster, 1));
  await one.invoke(cluster, decide(one, cluster, 1, op));
  expect(cluster.damage().links.map(([layer]) => layer)).toEqual(['partition:halves']);
});

test('one-link cuts one link until all faults are healed', async () => {
  const cluster = new FakeCluster(5);
  const { ops } = await play(nemesisNamed('partition:one-link'), cluster, 20, 1);
  expect(ops.map(({ f }) => f)).toEqual(['start-partition']);
  const links = cluster.damage().links.flatMap(([, cut]) => cut);
  expect(links).toHaveLength(2);
  expect([links[0]?.from, links[0]?.to]).toEqual([links[1]?.to, links[1]?.from]);
});

test.each([
  [['n1'], ['n1'], undefined],
  [['n1'], [], undefined],
  [['n1'], ['n1', 'n2'], 'stop-partition'],
  [[], [], 'stop-partition'],
])('primaries-until-replaced, begun under the leaders %j, decides under %j: %s', (before, after, expected) => {
  const nemesis = nemesisNamed('partition:primaries-until-replaced');
  const view = new FakeCluster(3).view();
  const begun = nemesis.next({ ...view, primaries: before }, undefined, randomOf(1));
  expect(nemesis.next({ ...view, primaries: after }, begun, randomOf(2))?.f).toBe(expected);
});

test('with +clients a partition has the same shape, and each cut includes the clients of both nodes', async () => {
  for (const shape of Object.keys(nemeses.partition.shapes).filter((name) => !name.includes('+'))) {
    const [alone, together] = [new FakeCluster(5), new FakeCluster(5)];
    await play(nemesisNamed(`partition:${shape}`), alone, 21, 1);
    const { ops } = await play(nemesisNamed(`partition:${shape}+clients`), together, 21, 1);
    const linksOf = (cluster: FakeCluster) => cluster.damage().links.flatMap(([, links]) => links);
    expect(linksOf(together)).toEqual(linksOf(alone).map((link) => ({ ...link, withClients: true })));
    expect(ops[0]?.value).toMatchObject({ shape, withClients: true });
  }
});

test('`partition` never draws one-link, so that a seed still draws the same faults', () => {
  const cluster = new FakeCluster(5);
  const shapes = Array.from({ length: 300 }, (_, seed) => decide(nemesisNamed('partition'), cluster, seed).value);
  const drawn = new Set(shapes.map((value) => (value as { shape: string }).shape));
  const listed = Object.keys(nemeses.partition.shapes).filter((shape) => !/^one-link$|until-replaced|\+/.test(shape));
  expect([...drawn].sort()).toEqual(listed.sort());
});

test('a swizzle isolates its nodes one by one and reconnects them one by one', async () => {
  const cluster = new FakeCluster(5);
  const { ops } = await play(nemesisNamed('partition:swizzle'), cluster, 60, 2);
  const alone = ops.map((op) => (op.f.startsWith('stop') ? 0 : (op.value as { cut: string[] }).cut.length));
  const once = alone.slice(0, alone.indexOf(0) + 1);
  const most = Math.max(...once);
  expect(most).toBeGreaterThanOrEqual(2);
  expect(once).toEqual([
    ...Array.from({ length: most }, (_, i) => i + 1),
    ...Array.from({ length: most }, (_, i) => most - 1 - i),
  ]);
});

test('clock:bump+max=3 makes every jump up to its bound, and no larger one', async () => {
  const { ops } = await play(nemesisNamed('clock:bump+max=3'), new FakeCluster(5), 100, 3);
  const starts = ops.filter((op) => op.f === 'start-clock');
  const jumps = starts.flatMap((op) => Object.values((op.value as { deltaMs: Record<string, number> }).deltaMs));
  expect(new Set(jumps)).toEqual(new Set([-3, -2, -1, 1, 2, 3]));
});

test('a bounded jump begins at the true time, even if a shrunk run has lost the stop before it', async () => {
  const [nemesis, cluster] = [nemesisNamed('clock:bump+max=3'), new FakeCluster(1)];
  const op = decide(nemesis, cluster, 1);
  for (const start of [op, op]) await nemesis.invoke(cluster, start);
  const once = ['reset n1', expect.stringContaining('clock n1 bump')];
  expect(cluster.calls).toEqual([...once, ...once]);
});

test('clocks jump by 11 ms to 288 s in both directions, each node by its own amount', async () => {
  const { ops } = await play(nemesisNamed('clock:bump'), new FakeCluster(5), 400, 3);
  const starts = ops.filter((op) => op.f === 'start-clock');
  const jumps = starts.flatMap((op) => Object.values((op.value as { deltaMs: Record<string, number> }).deltaMs));
  expect(jumps.every((ms) => Math.abs(ms) >= 11 && Math.abs(ms) <= 288_000)).toBe(true);
  const usual = jumps.filter((ms) => Math.abs(ms) < 0.9 * 288_000);
  expect(usual.length / jumps.length).toBeCloseTo(0.6, 1);
  // In a log-uniform distribution half of the values are below the geometric mean, 1.8 s. In a uniform one, 1 % would
  // be.
  const short = usual.filter((ms) => Math.abs(ms) < 1_780).length / usual.length;
  expect(short).toBeGreaterThan(0.4);
  expect(short).toBeLessThan(0.6);
  expect(jumps.some((ms) => ms < 0) && jumps.some((ms) => ms > 0)).toBe(true);
  expect(new Set(jumps).size).toBeGreaterThan(jumps.length / 2);
});

test('plain `disk` never makes syncs fail and never fills a disk', async () => {
  const cluster = new FakeCluster(5);
  await play(nemesisNamed('disk'), cluster, 400, 4);
  expect(cluster.calls.filter((call) => /^(fail|full) /.test(call))).toEqual([]);
});

test('disk:corrupt damages files of one minority in the whole run, and +all those of all nodes', async () => {
  const damagedBy = async (name: string, members?: readonly string[]) => {
    const cluster = new FakeCluster(5);
    const view = cluster.view.bind(cluster);
    cluster.view = () => ({ ...view(), ...(members && { members }) });
    await play(nemesisNamed(name), cluster, 100, 4);
    const nodes = cluster.calls.flatMap((call) => /^corrupt (n\d)/.exec(call)?.[1] ?? []);
    return [...new Set(nodes)].sort();
  };
  expect(await damagedBy('disk:corrupt')).toHaveLength(2);
  expect(await damagedBy('disk:corrupt', ['n1', 'n2', 'n3'])).toHaveLength(1);
  expect(await damagedBy('disk:corrupt+all')).toEqual(['n1', 'n2', 'n3', 'n4', 'n5']);
});

test('disk:full frees the space when it stops, and counts the refused syncs', async () => {
  const cluster = new FakeCluster(5);
  const { ops, bites } = await play(nemesisNamed('disk:full'), cluster, 40, 4);
  const hit = ops.filter(({ f }) => f === 'start-disk').map(({ value }) => (value as { nodes: string[] }).nodes.length);
  expect(new Set(hit).size).toBeGreaterThan(1);
  expect(cluster.calls.filter((call) => call.endsWith(' 1'))).toHaveLength(hit.reduce((total, one) => total + one, 0));
  expect(bites).toBe(5 * cluster.calls.filter((call) => /^full n\d 0$/.test(call)).length);
});

test('refuses a recorded decision with missing or invalid fields', async () => {
  const cluster = new FakeCluster(3);
  for (const [f, value] of [
    ['start-kill', {}],
    ['start-kill', { nodes: [1] }],
    ['start-partition', { nemesis: 'partition', grudge: { n1: 'n2' } }],
    ['start-clock', { nodes: ['n1'], fault: 'bump', deltaMs: {} }],
    ['start-clock', { nodes: ['n1'], fault: 'melt' }],
    ['start-disk', { nodes: ['n1'], fault: 'slow-sync' }],
    ['start-disk', null],
  ] as const) {
    const act = async () => resolveNemesis(f.replace('start-', ''))?.invoke(cluster, { f, value });
    await expect(act(), `${f} ${JSON.stringify(value)}`).rejects.toThrow(`the decision ${f}`);
  }
  expect(cluster.damage()).toEqual(unharmed);
});

test('heals the other nodes if one node fails, and then reports the failure', async () => {
  const cluster = new FakeCluster(3);
  for (const node of cluster.nodes) cluster.stopped.add(node);
  const { resume } = cluster.pause;
  const broken = {
    pause: { ...cluster.pause, resume: async (node: string) => (node === 'n1' ? fail() : resume(node)) },
  };
  const fail = (): never => {
    throw new Error('n1 does not answer');
  };
  await expect(nemesisNamed('pause').heal({ ...cluster, ...broken }, cluster.nodes, [])).rejects.toThrow(
    'n1 does not answer',
  );
  expect([...cluster.stopped]).toEqual(['n1']);
});
