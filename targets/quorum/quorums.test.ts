/** Which replicas requests wait for in zones, and when a later read meets a value without a write-back. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Zone } from '../runtime.ts';
import { areMetByReads, groupsFor, isEnough, type Need, ZONE_LEVELS } from './quorums.ts';
import { QUORUM_RULES } from './rules.ts';

const { majority } = QUORUM_RULES;
const zones: readonly Zone[] = [
  { name: 'eu', nodes: ['n1', 'n2', 'n3', 'n4'] },
  { name: 'us', nodes: ['n5', 'n6', 'n7'] },
];
/** n4 is no replica of the key. */
const replicas = ['n6', 'n2', 'n1', 'n5', 'n3', 'n7'];
const placement = { replicas, zones, majority };

test.each<[Need, string, string, boolean]>([
  [3, 'n1', 'n5 n6 n7', true],
  [3, 'n1', 'n5 n6', false],
  ['LOCAL_ONE', 'n1', 'n3', true],
  ['LOCAL_ONE', 'n1', 'n5 n6 n7', false],
  ['LOCAL_QUORUM', 'n1', 'n2 n3', true],
  ['LOCAL_QUORUM', 'n1', 'n2 n5 n6 n7', false],
  // A coordinator that is no replica itself.
  ['LOCAL_QUORUM', 'n4', 'n2 n3', true],
  ['LOCAL_QUORUM', 'n5', 'n2 n3', false],
  ['EACH_QUORUM', 'n5', 'n2 n3 n6 n7', true],
  ['EACH_QUORUM', 'n5', 'n1 n2 n3 n6', false],
])('%s at %s after answers of %s: %s', (need, coordinator, answered, enough) => {
  expect(isEnough(groupsFor(need, coordinator, placement), answered.split(' '))).toBe(enough);
});

test('a value is met by reads if and only if no read can avoid the nodes that have it', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(...ZONE_LEVELS), fc.subarray(replicas), (reads, nodes) => {
      const others = replicas.filter((node) => !nodes.includes(node));
      const canAvoid = ['n1', 'n5'].some((coordinator) => isEnough(groupsFor(reads, coordinator, placement), others));
      expect(areMetByReads(nodes, reads, placement)).toBe(!canAvoid);
    }),
  );
});
