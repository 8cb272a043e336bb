/**
 * Consistent hashing (Karger et al. 1997; Dynamo, DeCandia et al. 2007, sections 4.2 and 4.3). Every node has several
 * positions on a ring of hashes, its virtual nodes. The replicas of a key are the first N distinct nodes clockwise from
 * the hash of the key; the following nodes can stand in for them in a sloppy quorum. All nodes compute the same ring
 * from the same names, because membership does not change during a run.
 *
 * With zones, a key has the same number of replicas in each of them: the first nodes clockwise in that zone, as with
 * NetworkTopologyStrategy of Cassandra.
 */

import { countWhile } from '../../harness/core/lists.ts';
import { memoized } from '../../harness/core/memoized.ts';
import type { Key } from '../../histories/vocabularies.ts';
import type { NodeId, Zone } from '../runtime.ts';

interface RingOptions {
  /** N: the number of replicas of each key. */
  readonly replication: number;
  readonly virtualNodes: number;
  /** The zones that each have the same number of replicas. Empty: replicas are placed without regard to zones. */
  readonly zones?: readonly Zone[];
}

/** The number of virtual nodes of each node. All nodes must use the same number. */
export const VIRTUAL_NODES = 8;

export class Ring {
  readonly replication: number;
  /**
   * The end positions of the arcs, in ascending order. Arc `i` contains the positions after the end of the previous
   * arc, up to and including its own end.
   */
  readonly #arcEnds: readonly number[];
  /** For each arc, all nodes in clockwise order. */
  readonly #preferenceLists: readonly (readonly NodeId[])[];

  constructor(nodes: readonly NodeId[], { replication, virtualNodes, zones = [] }: RingOptions) {
    const positions = [...nodes]
      .sort()
      .flatMap((node) => Array.from({ length: virtualNodes }, (_, i) => ({ node, at: hashOf(`${node}/${i}`) })))
      .sort((a, b) => a.at - b.at);
    this.replication = replication;
    this.#arcEnds = positions.map(({ at }) => at);
    const owners = positions.map(({ node }) => node);
    this.#preferenceLists = positions.map((_, arc) => {
      const clockwise: NodeId[] = [];
      for (let step = 0; step < owners.length && clockwise.length < nodes.length; step++) {
        const owner = owners[(arc + step) % owners.length] as NodeId;
        if (!clockwise.includes(owner)) clockwise.push(owner);
      }
      return zones.length === 0 ? clockwise : spread(clockwise, zones, replication / zones.length);
    });
  }

  get arcs(): number {
    return this.#arcEnds.length;
  }

  /**
   * Returns the arc that contains the key. Positions after the last end belong to the first arc, because the ring is
   * closed.
   */
  arcOf(key: Key): number {
    const at = positionOf(key);
    const low = countWhile(this.#arcEnds, (end) => end < at);
    return low === this.#arcEnds.length ? 0 : low;
  }

  /**
   * Returns all nodes in order of preference: first the replicas of the key, then the nodes that can stand in for them.
   */
  preferenceList(key: Key): readonly NodeId[] {
    return this.#preferenceLists[this.arcOf(key)] ?? [];
  }

  /** Returns the replicas of the key. */
  replicas(key: Key): readonly NodeId[] {
    return this.replicasOfArc(this.arcOf(key));
  }

  replicasOfArc(arc: number): readonly NodeId[] {
    return (this.#preferenceLists[arc] ?? []).slice(0, this.replication);
  }

  /** Returns the arcs for which both nodes are replicas. */
  sharedArcs(one: NodeId, other: NodeId): number[] {
    const arcs = Array.from({ length: this.arcs }, (_, arc) => arc);
    return arcs.filter((arc) => [one, other].every((node) => this.replicasOfArc(arc).includes(node)));
  }
}

/** Moves the first nodes of each zone to the front, as many as it has replicas. */
function spread(clockwise: readonly NodeId[], zones: readonly Zone[], replicasPerZone: number): readonly NodeId[] {
  const replicas = zones.flatMap(({ nodes }) =>
    clockwise.filter((node) => nodes.includes(node)).slice(0, replicasPerZone),
  );
  return [
    ...clockwise.filter((node) => replicas.includes(node)),
    ...clockwise.filter((node) => !replicas.includes(node)),
  ];
}

/** Returns the position of a key on the ring. The number 1 and the text '1' are different keys. */
export const positionOf = memoized((key: Key): number => hashOf(typeof key === 'number' ? `#${key}` : `"${key}`));

/**
 * A hash of 53 bits, for positions on the ring and for Merkle trees. It multiplies like murmur3, so unlike a CRC it is
 * not linear: if two keys of a leaf swap their versions, the xor of their hashes changes. It does not protect against
 * deliberate collisions.
 */
export function hashOf(text: string): number {
  let a = 0xdeadbeef;
  let b = 0x41c6ce57;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    a = Math.imul(a ^ unit, 0x9e3779b1);
    b = Math.imul(b ^ unit, 0x5f356495);
  }
  a = Math.imul(a ^ (a >>> 16), 0x85ebca6b) ^ Math.imul(b ^ (b >>> 13), 0xc2b2ae35);
  b = Math.imul(b ^ (b >>> 16), 0x85ebca6b) ^ Math.imul(a ^ (a >>> 13), 0xc2b2ae35);
  return 2 ** 32 * (b & 0x1fffff) + (a >>> 0);
}

/** The bitwise xor of two hashes of 53 bits. */
export function xor(one: number, other: number): number {
  const high = Math.floor(one / 2 ** 32) ^ Math.floor(other / 2 ** 32);
  return 2 ** 32 * high + (((one | 0) ^ (other | 0)) >>> 0);
}
