/** Checks which nodes can communicate in every partition shape, in random clusters of one to nine nodes. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type Random, randomOf } from '../../harness/core/random.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { majorityOf } from '../aiming/victims.ts';
import { type Grudge, linksOf, parseNamedShape, partitionShapes, ringNeighbours } from './partition-shapes.ts';

const cluster = (size: number): NodeId[] => Array.from({ length: size }, (_, index) => `n${index + 1}`);
const receives = (grudge: Grudge, receiver: NodeId, sender: NodeId) => !(grudge[receiver] ?? []).includes(sender);
/** The nodes that this node can exchange messages with in both directions, and the node itself. */
const sees = (grudge: Grudge, nodes: readonly NodeId[], node: NodeId) =>
  nodes.filter((other) => other === node || (receives(grudge, node, other) && receives(grudge, other, node)));
const views = (grudge: Grudge, nodes: readonly NodeId[]) => nodes.map((node) => sees(grudge, nodes, node).join(' '));
/** The sizes of the groups. Only valid for shapes that split the cluster into disjoint groups. */
const groups = (grudge: Grudge, nodes: readonly NodeId[]) =>
  [...new Set(views(grudge, nodes))].map((v) => v.split(' ').length);

async function forAll(
  shape: keyof typeof partitionShapes,
  check: (grudge: Grudge, nodes: NodeId[], primaries: NodeId[]) => void,
) {
  const drawn = fc.tuple(fc.integer({ min: 1, max: 9 }), fc.nat(), fc.array(fc.integer({ min: 1, max: 9 })));
  await fc.assert(
    fc.property(drawn, ([size, seed, leaders]) => {
      const nodes = cluster(size);
      const primaries = nodes.filter((_, index) => leaders.includes(index + 1));
      check(partitionShapes[shape].draw(nodes, randomOf(seed), primaries), nodes, primaries);
    }),
    { numRuns: 200 },
  );
}

for (const shape of Object.keys(partitionShapes) as (keyof typeof partitionShapes)[]) {
  describe(shape, () => {
    test('cuts nothing in a cluster below the minimum size and something in any other', async () => {
      await forAll(shape, (grudge, nodes) => {
        expect(Object.keys(grudge).length > 0).toBe(nodes.length >= partitionShapes[shape].minNodes);
      });
    });

    test('lists each cut link once, between two different nodes of the cluster', async () => {
      await forAll(shape, (grudge, nodes) => {
        const links = linksOf(grudge, { cut: true });
        expect(new Set(links.map(({ from, to }) => `${from} ${to}`)).size).toBe(links.length);
        for (const { from, to, cut } of links) {
          expect(cut && from !== to && nodes.includes(from) && nodes.includes(to)).toBe(true);
        }
      });
    });

    if (shape === 'one-way') return;
    test('cuts both directions', async () => {
      await forAll(shape, (grudge, nodes) => {
        for (const a of nodes) for (const b of nodes) expect(receives(grudge, a, b)).toBe(receives(grudge, b, a));
      });
    });
  });
}

test('one: isolates one node and keeps the others connected', async () => {
  await forAll('one', (grudge, nodes) => {
    const expected = nodes.length === 1 ? [1] : nodes.length === 2 ? [1, 1] : [1, nodes.length - 1];
    expect(groups(grudge, nodes).sort((a, b) => a - b)).toEqual(expected);
  });
});

test.each(['halves', 'random-halves'] as const)('%s: leaves a majority if and only if n is odd', async (shape) => {
  await forAll(shape, (grudge, nodes) => {
    const n = nodes.length;
    expect(groups(grudge, nodes).reduce((a, b) => a + b)).toBe(n);
    expect(Math.max(...groups(grudge, nodes))).toBe(Math.ceil(n / 2));
    expect(Math.max(...groups(grudge, nodes)) >= majorityOf(n)).toBe(n % 2 === 1);
  });
});

test('halves: always cuts off the first nodes', async () => {
  await forAll('halves', (grudge, nodes) => {
    if (nodes.length === 5) expect(sees(grudge, nodes, 'n1')).toEqual(['n1', 'n2']);
  });
});

test('majority-minority: leaves the smallest possible majority', async () => {
  await forAll('majority-minority', (grudge, nodes) => {
    expect(Math.max(...groups(grudge, nodes))).toBe(nodes.length < 3 ? nodes.length : majorityOf(nodes.length));
  });
});

test('majorities-ring: every node sees a different majority, and at most one node sees more nodes than needed', async () => {
  await forAll('majorities-ring', (grudge, nodes) => {
    if (nodes.length < 3) return;
    const seen = nodes.map((node) => sees(grudge, nodes, node));
    expect(seen.every((view) => view.length >= majorityOf(nodes.length))).toBe(true);
    expect(new Set(seen.map((view) => view.join(' '))).size).toBe(nodes.length);
    expect(seen.filter((view) => view.length > majorityOf(nodes.length)).length).toBeLessThanOrEqual(1);
  });
});

test('majorities-ring: works for up to 40 nodes, and in a cluster of five each node sees its neighbours', () => {
  for (let n = 3; n <= 40; n++) {
    const seen = [...ringNeighbours(cluster(n))].map(([node, others]) => [node, ...others].sort());
    expect(seen.every((view) => view.length >= majorityOf(n))).toBe(true);
    expect(new Set(seen.map((view) => view.join(' '))).size).toBe(n);
  }
  expect([...(ringNeighbours(cluster(5)).get('n1') ?? [])].sort()).toEqual(['n2', 'n5']);
});

test('bridge: one node sees all nodes, the others only see their side and the bridge', async () => {
  await forAll('bridge', (grudge, nodes) => {
    const n = nodes.length;
    if (n < 3) return;
    const sizes = nodes.map((node) => sees(grudge, nodes, node).length).sort((a, b) => a - b);
    const [small, large] = [Math.floor((n - 1) / 2), Math.ceil((n - 1) / 2)];
    expect(sizes).toEqual([...Array(small).fill(small + 1), ...Array(large).fill(large + 1), n]);
    expect(sizes.filter((size) => size >= majorityOf(n)).length).toBe(n % 2 === 1 ? n : large + 1);
  });
});

test('outliers: a majority is connected, and each other node sees one member of it', async () => {
  await forAll('outliers', (grudge, nodes) => {
    const n = nodes.length;
    // With three nodes the outlier sees a majority, too.
    if (n < 4) return;
    const seen = nodes.map((node) => sees(grudge, nodes, node));
    const outliers = seen.filter((view) => view.length < majorityOf(n));
    expect(outliers.map((view) => view.length)).toEqual(Array(n - majorityOf(n)).fill(2));
    const contacts = outliers.flatMap((view) => view.filter((node) => (seen[nodes.indexOf(node)]?.length ?? 0) > 2));
    expect(new Set(contacts).size).toBe(outliers.length);
  });
});

test('hubs: a minority sees all nodes, and the others see only this minority', async () => {
  await forAll('hubs', (grudge, nodes) => {
    const n = nodes.length;
    if (n < 3) return;
    const hubs = n - majorityOf(n);
    const sizes = nodes.map((node) => sees(grudge, nodes, node).length).sort((a, b) => a - b);
    expect(sizes).toEqual([...Array(n - hubs).fill(hubs + 1), ...Array(hubs).fill(n)]);
  });
});

test('primaries: isolates each leader, or one node if there is no leader', async () => {
  await forAll('primaries', (grudge, nodes, primaries) => {
    const rest = nodes.filter((node) => !primaries.includes(node));
    for (const leader of primaries) expect(sees(grudge, nodes, leader)).toEqual([leader]);
    if (primaries.length > 0) for (const node of rest) expect(sees(grudge, nodes, node)).toEqual(rest);
    else if (nodes.length > 2) expect(groups(grudge, nodes).sort((a, b) => a - b)).toEqual([1, nodes.length - 1]);
  });
});

test('primaries: ignores leaders that are not in the cluster', () => {
  expect(Object.keys(partitionShapes.primaries.draw(cluster(3), randomOf(1), ['n9'])).length).toBe(3);
});

test('one-way: muted nodes receive all messages, the others only receive messages from each other', async () => {
  await forAll('one-way', (grudge, nodes) => {
    const others = nodes.filter((node) => grudge[node] !== undefined);
    const muted = nodes.filter((node) => !others.includes(node));
    for (const node of others) expect(grudge[node]).toEqual(muted);
    if (nodes.length > 1) expect(others.length * muted.length).toBeGreaterThan(0);
  });
});

test('one-link: cuts the link between two neighbours, in a ring of all nodes', async () => {
  const endsOf = (grudge: Grudge, nodes: readonly NodeId[]): number[] =>
    nodes.flatMap((node, index) => (nodes.length > sees(grudge, nodes, node).length ? [index] : []));
  await forAll('one-link', (grudge, nodes) => {
    const n = nodes.length;
    const [a = 0, b = 0, ...others] = endsOf(grudge, nodes);
    expect(others).toEqual([]);
    expect(n < 2 || b - a === 1 || b - a === n - 1).toBe(true);
  });
  const nodes = cluster(5);
  const drawn = new Set<string>();
  for (let seed = 1; seed <= 100; seed++) {
    drawn.add(endsOf(partitionShapes['one-link'].draw(nodes, randomOf(seed)), nodes).join(' '));
  }
  expect([...drawn].sort()).toEqual(['0 1', '0 4', '1 2', '2 3', '3 4']);
});

test('draws the same grudge for the same seed, and others for other seeds', () => {
  const draw = (random: Random) => JSON.stringify(partitionShapes['random-halves'].draw(cluster(9), random));
  expect(draw(randomOf(7))).toBe(draw(randomOf(7)));
  expect(new Set(Array.from({ length: 20 }, (_, seed) => draw(randomOf(seed)))).size).toBeGreaterThan(10);
});

describe('shapes that name nodes', () => {
  test.each([
    ['n3', 'n3>n1 n3>n2 n1>n3 n2>n3'],
    ['n1+n3', 'n2>n1 n1>n2 n3>n2 n2>n3'],
    ['n1-n3', 'n3>n1 n1>n3'],
    ['n3-to-n1', 'n3>n1'],
    ['n1-n2+n1-to-n3', 'n2>n1 n1>n2 n1>n3'],
  ])('%s cuts %s', (shape, cut) => {
    const links = linksOf(parseNamedShape(shape)?.(cluster(3)) ?? {}, {});
    expect(links.map(({ from, to }) => `${from}>${to}`).join(' ')).toBe(cut);
  });

  test('n1 is not n10', () => {
    expect(parseNamedShape('n1-to-n10')?.(cluster(11))).toEqual({ n10: ['n1'] });
  });

  test.each(['', 'n1-n1', 'n1-', 'n1+n2-n3', 'n1-n2-n3', 'n01', 'c1'])('"%s" is no shape', (shape) => {
    expect(parseNamedShape(shape)).toBeUndefined();
  });
});
