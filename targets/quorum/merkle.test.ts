/** Merkle trees: equal contents have equal roots, whatever their history, and a difference is found in its leaf. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { childrenOf, isLeaf, MerkleTree, ROOT } from './merkle-tree.ts';
import { hashOf, xor } from './ring.ts';

type Contents = ReadonlyMap<number, string>;

const treeOf = (contents: Contents): MerkleTree => {
  const tree = new MerkleTree();
  for (const [key, digest] of contents) tree.set(key, digest);
  return tree;
};

const contents = fc
  .array(fc.tuple(fc.nat(60), fc.constantFrom('v1', 'v2', 'v3')), { maxLength: 40 })
  .map((entries): Contents => new Map(entries));

/** Returns the keys of all leaves that differ, by descending from the roots. */
function differing(one: MerkleTree, other: MerkleTree, position = ROOT): number[] {
  if (one.hashAt(position) === other.hashAt(position)) return [];
  if (isLeaf(position)) return [...one.keysAt(position), ...other.keysAt(position)].map(Number);
  return childrenOf(position).flatMap((child) => differing(one, other, child));
}

describe('two trees', () => {
  test('have the same root if and only if their contents are equal', async () => {
    await fc.assert(
      fc.property(contents, contents, (a, b) => {
        const same = a.size === b.size && [...a].every(([key, digest]) => b.get(key) === digest);
        expect(treeOf(a).hashAt(ROOT) === treeOf(b).hashAt(ROOT)).toBe(same);
      }),
      { numRuns: 300 },
    );
  });

  test('have the same root even if one had other contents before', async () => {
    await fc.assert(
      fc.property(contents, contents, (a, b) => {
        const tree = treeOf(b);
        expect(tree.hashAt(ROOT)).toBe(treeOf(b).hashAt(ROOT));
        for (const key of b.keys()) if (!a.has(key)) tree.set(key, undefined);
        for (const [key, digest] of a) tree.set(key, digest);
        expect(tree.hashAt(ROOT)).toBe(treeOf(a).hashAt(ROOT));
      }),
    );
  });

  test('find every key that differs', async () => {
    await fc.assert(
      fc.property(contents, contents, (a, b) => {
        const found = new Set(differing(treeOf(a), treeOf(b)));
        for (const key of new Set([...a.keys(), ...b.keys()]))
          if (a.get(key) !== b.get(key)) expect(found).toContain(key);
      }),
    );
  });

  /** A linear hash such as a CRC would miss this difference after an xor. */
  test('differ if two keys of a leaf swap their versions', () => {
    const keys = Array.from({ length: 200 }, (_, key) => key);
    for (const other of keys.slice(1)) {
      const [one, swapped] = [
        new Map([
          [0, 'v1'],
          [other, 'v2'],
        ]),
        new Map([
          [0, 'v2'],
          [other, 'v1'],
        ]),
      ];
      expect(treeOf(one).hashAt(ROOT)).not.toBe(treeOf(swapped).hashAt(ROOT));
    }
  });
});

describe('hashes', () => {
  test('are evenly distributed whole numbers of at most 53 bits', () => {
    const hashes = Array.from({ length: 20_000 }, (_, i) => hashOf(`key ${i}`));
    expect(new Set(hashes).size).toBe(hashes.length);
    expect(hashes.every((hash) => Number.isSafeInteger(hash) && hash >= 0)).toBe(true);
    // Binomial, n = 20000, p = 1/2: sd 71; five of them is 354.
    expect(Math.abs(hashes.filter((hash) => hash > 2 ** 52).length - 10_000)).toBeLessThan(354);
  });

  test('can be combined with xor and separated again', async () => {
    const hash = fc.string().map(hashOf);
    await fc.assert(
      fc.property(hash, hash, (a, b) => {
        expect([xor(xor(a, b), b), xor(a, b)]).toEqual([a, xor(b, a)]);
        expect(Number.isSafeInteger(xor(a, b))).toBe(true);
      }),
    );
  });
});
