/** Tests how many victims each node spec selects for each cluster size, and that all of them are candidates. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import {
  drawNodeSpec,
  drawSubset,
  drawVictims,
  majorityOf,
  minorityOf,
  type NodeSpec,
  nodeSpecs,
  parseNodeSpec,
} from './victims.ts';

const cluster = (size: number) => Array.from({ length: size }, (_, index) => `n${index + 1}`);

test.each([
  ['none', [0, 0, 0, 0, 0, 0, 0, 0, 0]],
  ['one', [1, 1, 1, 1, 1, 1, 1, 1, 1]],
  ['minority', [0, 0, 1, 1, 2, 2, 3, 3, 4]],
  ['majority', [1, 2, 2, 3, 3, 4, 4, 5, 5]],
  ['minority-third', [0, 0, 0, 1, 1, 1, 2, 2, 2]],
  ['primaries', [1, 1, 1, 1, 1, 1, 1, 1, 1]],
  ['all', [1, 2, 3, 4, 5, 6, 7, 8, 9]],
] as const)('selects %s in clusters of one to nine nodes', (spec, sizes) => {
  const hit = sizes.map((_, index) => {
    const nodes = cluster(index + 1);
    return drawVictims(spec, { nodes, primaries: [] }, nodes, randomOf(3)).length;
  });
  expect(hit).toEqual(sizes);
});

test('selects distinct candidates, and all of them if there are too few', async () => {
  const anySpec = fc.constantFrom<NodeSpec>(...(Object.keys(nodeSpecs) as (keyof typeof nodeSpecs)[]), [
    'n2',
    'n3',
    'n7',
  ]);
  await fc.assert(
    fc.property(anySpec, fc.integer({ min: 1, max: 9 }), fc.nat(), fc.nat(511), (spec, size, seed, upBits) => {
      const nodes = cluster(size);
      const up = nodes.filter((_, index) => upBits & (1 << index));
      const view = { nodes, primaries: ['n1'] };
      const victims = drawVictims(spec, view, up, randomOf(seed));
      expect(new Set(victims).size).toBe(victims.length);
      expect(victims.every((node) => up.includes(node))).toBe(true);
      const wanted = drawVictims(spec, view, nodes, randomOf(seed)).length;
      if (typeof spec === 'string') expect(victims.length).toBe(Math.min(wanted, up.length));
    }),
  );
});

test('primaries selects the leaders among the candidates, or one node if there is no leader', () => {
  const nodes = cluster(5);
  const view = { nodes, primaries: ['n2', 'n4'] };
  expect(drawVictims('primaries', view, nodes, randomOf(1))).toEqual(['n2', 'n4']);
  expect(drawVictims('primaries', view, ['n1', 'n4'], randomOf(1))).toEqual(['n4']);
  expect(drawVictims('primaries', view, ['n1', 'n3'], randomOf(1)).length).toBe(1);
});

test('selects one zone, and those of its nodes that are candidates', () => {
  const zones = [
    { name: 'eu', nodes: ['n1', 'n2', 'n3'] },
    { name: 'us', nodes: ['n4', 'n5'] },
  ];
  const view = { nodes: cluster(5), primaries: [], zones };
  const drawn = (candidates: readonly string[]) =>
    new Set(Array.from({ length: 20 }, (_, seed) => drawVictims('zone', view, candidates, randomOf(seed)).join()));
  expect(drawn(view.nodes)).toEqual(new Set(['n1,n2,n3', 'n4,n5']));
  expect(drawn(['n2', 'n3'])).toEqual(new Set(['n2,n3']));
});

test('a majority remains after a minority fails, but not after a majority fails', () => {
  for (let size = 1; size <= 20; size++) {
    expect(size - minorityOf(size)).toBe(majorityOf(size));
    expect(size - majorityOf(size)).toBeLessThan(majorityOf(size));
  }
});

test('draws every weighted spec, and each selects at least one node at every cluster size', () => {
  for (let size = 1; size <= 5; size++) {
    const random = randomOf(size);
    const nodes = cluster(size);
    const drawn = Array.from({ length: 300 }, () => drawNodeSpec({ nodes }, random));
    for (const spec of drawn) expect(drawVictims(spec, { nodes, primaries: [] }, nodes, random)).not.toEqual([]);
    expect(new Set(drawn).size).toBe(size < 3 ? 4 : 5);
  }
});

test('draws subsets of one to all candidates, and an empty one without candidates', () => {
  const random = randomOf(5);
  const counts = Array.from({ length: 200 }, () => drawSubset(cluster(4), random).length);
  expect(new Set(counts)).toEqual(new Set([1, 2, 3, 4]));
  expect(drawSubset([], random)).toEqual([]);
});

test('parses a name or a list of nodes', () => {
  expect(parseNodeSpec('majority')).toBe('majority');
  expect(parseNodeSpec('n1+n12')).toEqual(['n1', 'n12']);
  for (const text of ['', 'some', 'n1,n2', 'n1+', 'toString']) expect(parseNodeSpec(text)).toBeUndefined();
});
