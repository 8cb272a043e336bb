/** The ring: all nodes compute the same one, each key has N replicas, and a new node moves few keys. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Ring, VIRTUAL_NODES } from './ring.ts';

const namesOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${i + 1}`);
const ringOf = (nodes: readonly string[], replication = 3): Ring =>
  new Ring(nodes, { replication, virtualNodes: VIRTUAL_NODES });
const keys = Array.from({ length: 2_000 }, (_, key) => key);

const cluster = fc
  .integer({ min: 1, max: 12 })
  .chain((nodes) => fc.record({ nodes: fc.constant(namesOf(nodes)), replication: fc.integer({ min: 1, max: nodes }) }));
const anyKey = fc.oneof(fc.integer({ min: 0 }), fc.string());

describe('a key', () => {
  test('has N different replicas, and a preference list with all nodes', async () => {
    await fc.assert(
      fc.property(cluster, anyKey, ({ nodes, replication }, key) => {
        const ring = ringOf(nodes, replication);
        const preferenceList = ring.preferenceList(key);
        expect([...preferenceList].sort()).toEqual([...nodes].sort());
        expect(ring.replicas(key)).toEqual(preferenceList.slice(0, replication));
      }),
    );
  });

  test('has the same replicas, whatever the order of the node names', async () => {
    await fc.assert(
      fc.property(cluster, anyKey, fc.integer(), ({ nodes, replication }, key, turn) => {
        const at = Math.abs(turn) % nodes.length;
        const others = [...nodes.slice(at), ...nodes.slice(0, at)].reverse();
        expect(ringOf(others, replication).replicas(key)).toEqual(ringOf(nodes, replication).replicas(key));
      }),
    );
  });

  test('has the same number of replicas in each zone, however many nodes the zones have', () => {
    const zones = [
      { name: 'eu', nodes: ['n1', 'n2', 'n3', 'n4', 'n5'] },
      { name: 'us', nodes: ['n6', 'n7'] },
    ];
    const ring = new Ring(namesOf(7), { replication: 4, virtualNodes: VIRTUAL_NODES, zones });
    for (const key of keys) {
      const replicas = ring.replicas(key);
      expect(zones.map(({ nodes }) => replicas.filter((node) => nodes.includes(node)).length)).toEqual([2, 2]);
      expect([...ring.preferenceList(key)].sort()).toEqual(namesOf(7));
    }
  });

  test('has the replicas of its arc', async () => {
    await fc.assert(
      fc.property(cluster, anyKey, ({ nodes, replication }, key) => {
        const ring = ringOf(nodes, replication);
        expect(ring.replicasOfArc(ring.arcOf(key))).toEqual(ring.replicas(key));
      }),
    );
  });

  test('that is a number differs from the same text', () => {
    const ring = ringOf(namesOf(5));
    expect(keys.some((key) => ring.arcOf(key) !== ring.arcOf(String(key)))).toBe(true);
  });
});

test('two nodes share exactly the arcs that both replicate', () => {
  const nodes = namesOf(5);
  const ring = ringOf(nodes);
  for (const one of nodes) {
    for (const other of nodes) {
      if (one === other) continue;
      for (const key of keys.slice(0, 200)) {
        const both = [one, other].every((node) => ring.replicas(key).includes(node));
        expect(ring.sharedArcs(one, other).includes(ring.arcOf(key))).toBe(both);
      }
    }
  }
});

test('every arc contains keys, including the one that wraps around', () => {
  const ring = ringOf(namesOf(3));
  expect(new Set(keys.map((key) => ring.arcOf(key))).size).toBe(ring.arcs);
});

test('every node is a replica of at least a third of its fair share of keys', () => {
  const ring = ringOf(namesOf(5));
  for (const node of namesOf(5)) {
    const share = keys.filter((key) => ring.replicas(key).includes(node)).length / keys.length;
    expect(share).toBeGreaterThan(0.6 / 3);
    expect(share).toBeLessThanOrEqual(1);
  }
});

/** Monotonicity (consistent hashing, Karger et al. 1997): keys move only to the new node. */
test('a new node takes keys from others, and no key moves between the others', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 11 }), anyKey, (nodes, key) => {
      const before = ringOf(namesOf(nodes), 1).replicas(key);
      const after = ringOf(namesOf(nodes + 1), 1).replicas(key);
      if (after[0] !== `n${nodes + 1}`) expect(after).toEqual(before);
    }),
  );
});
