/** Adds up the counts of all nodes for the summary, also over restarts. The nodes state their invariants themselves. */
import type { NodeId } from '../runtime.ts';
import type { Monitor } from '../target.ts';
import type { QuorumNode } from './node.ts';

export class QuorumMonitor implements Monitor<QuorumNode> {
  readonly #nodes = new Map<NodeId, QuorumNode>();
  /** The counts of nodes before their last restart. */
  #earlierCounts = NO_COUNTS;

  started(id: NodeId, node: QuorumNode): void {
    const before = this.#nodes.get(id);
    if (before !== undefined) this.#earlierCounts = sumOf(this.#earlierCounts, countsOf(before));
    this.#nodes.set(id, node);
  }

  step(): undefined {}

  counts(): { readonly [name: string]: number } {
    const present = [...this.#nodes.values()].map(countsOf);
    return present.reduce(sumOf, this.#earlierCounts);
  }
}

const NO_COUNTS = {
  versionsIssued: 0,
  hintsKept: 0,
  hintsHandedOver: 0,
  readRepairs: 0,
  differencesExchanged: 0,
  tombstonesCollected: 0,
};

function countsOf({ issued, hints, coordinator, antiEntropy, replica }: QuorumNode): typeof NO_COUNTS {
  return {
    versionsIssued: issued,
    hintsKept: hints.kept,
    hintsHandedOver: hints.handedOver,
    readRepairs: coordinator.repairs,
    differencesExchanged: antiEntropy.differences,
    tombstonesCollected: replica.collected,
  };
}

function sumOf(one: typeof NO_COUNTS, other: typeof NO_COUNTS): typeof NO_COUNTS {
  return {
    versionsIssued: one.versionsIssued + other.versionsIssued,
    hintsKept: one.hintsKept + other.hintsKept,
    hintsHandedOver: one.hintsHandedOver + other.hintsHandedOver,
    readRepairs: one.readRepairs + other.readRepairs,
    differencesExchanged: one.differencesExchanged + other.differencesExchanged,
    tombstonesCollected: one.tombstonesCollected + other.tombstonesCollected,
  };
}
