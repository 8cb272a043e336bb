/**
 * A Merkle tree over the keys of one arc of the ring (Dynamo, section 4.7). Two replicas compare their roots, and
 * descend only where hashes differ, so equal ranges cost one hash. The depth is fixed. The hash of a leaf is the xor of
 * the hashes of its keys, so a change of one key updates it in one step.
 */
import type { Key } from '../../histories/vocabularies.ts';
import { hashOf, positionOf, xor } from './ring.ts';

const DEPTH = 4;
const LEAVES = 2 ** DEPTH;
/** Positions are numbered as in a heap: the children of `i` are `2i` and `2i + 1`. */
export const ROOT = 1;

export class MerkleTree {
  /** Only those that have had a key. A node builds dozens of trees at each start, and most stay empty. */
  readonly #leaves: Map<Key, number>[] = [];
  readonly #hashes: number[] = new Array<number>(2 * LEAVES).fill(0);
  /** True if the hashes above the leaves must be computed again. */
  #stale = false;

  /** Sets the digest of a key: a text that is equal for equal states. Undefined removes the key. */
  set(key: Key, digest: string | undefined): void {
    const leaf = positionOf(key) % LEAVES;
    this.#leaves[leaf] ??= new Map();
    const keys = this.#leaves[leaf];
    const before = keys.get(key) ?? 0;
    const after = digest === undefined ? 0 : hashOf(`${typeof key}:${key}:${digest}`);
    if (digest === undefined) keys.delete(key);
    else keys.set(key, after);
    this.#hashes[LEAVES + leaf] = xor(this.#hashes[LEAVES + leaf] ?? 0, xor(before, after));
    this.#stale = true;
  }

  hashAt(position: number): number {
    if (this.#stale) this.#rehash();
    return this.#hashes[position] ?? 0;
  }

  /** Returns the keys of a leaf. */
  keysAt(position: number): readonly Key[] {
    return [...(this.#leaves[position - LEAVES]?.keys() ?? [])];
  }

  #rehash(): void {
    for (let position = LEAVES - 1; position >= ROOT; position--) {
      const left = this.#hashes[2 * position] ?? 0;
      const right = this.#hashes[2 * position + 1] ?? 0;
      // Empty subtrees have the hash 0 at every height. That is safe, because only equal positions are compared.
      this.#hashes[position] = left === 0 && right === 0 ? 0 : hashOf(`${left},${right}`);
    }
    this.#stale = false;
  }
}

export const isLeaf = (position: number): boolean => position >= LEAVES && position < 2 * LEAVES;
export const childrenOf = (position: number): readonly [number, number] => [2 * position, 2 * position + 1];
