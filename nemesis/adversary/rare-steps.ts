/**
 * Tells how rare a step is in its run. The install of a snapshot or a change of members comes a few times among a
 * thousand heartbeats, so a rule that is drawn for each kind alike would hardly ever hit it.
 */
import type { NodeId } from '../../targets/runtime.ts';
import type { NodeStep } from '../steps.ts';

/** With more, the labels contain data, and each step would be rare. */
const MAX_LABELS = 200;
/** A label is as rare as can be until it has come so often. */
const FEW = 3;

export class Rarities {
  readonly #counts = new Map<string, number>();

  /** Counts the label, and returns its rarity from 0 to 1. What comes while the cluster starts is never rare. */
  count(label: string, hasStarted: boolean): number {
    const known = this.#counts.get(label);
    if (known === undefined && this.#counts.size === MAX_LABELS) return 0;
    const count = hasStarted ? (known ?? 0) + 1 : Number.POSITIVE_INFINITY;
    this.#counts.set(label, count);
    return Math.min(1, (FEW / count) ** 2);
  }
}

export class RareSteps {
  readonly #nodes: readonly NodeId[];
  readonly #rarities = new Rarities();
  readonly #ofSent = new Rarities();
  readonly #members = new Map<NodeId, string | undefined>();

  constructor(nodes: readonly NodeId[]) {
    this.#nodes = nodes;
  }

  /** The rarity of each message that the step sends to a peer, which tells of the peer's step before it comes. */
  countSent({ sent }: NodeStep, hasStarted: boolean): readonly { readonly to: NodeId; readonly rarity: number }[] {
    return sent
      .filter(({ to }) => this.#nodes.includes(to))
      .map(({ to, kind }) => ({ to, rarity: this.#ofSent.count(kind, hasStarted) }));
  }

  /** A step is as rare as the rarest thing that it receives or changes. */
  count(step: NodeStep, hasStarted: boolean): number {
    return Math.max(0, ...this.#labelsOf(step).map((label) => this.#rarities.count(label, hasStarted)));
  }

  #labelsOf({ node, from, cause, members, isPrimary, hasTruncated }: NodeStep): readonly string[] {
    const labels = from !== undefined && this.#nodes.includes(from) ? [cause] : [];
    const [before, now] = [this.#members.get(node), members?.join()];
    this.#members.set(node, now);
    if (cause === 'start') return labels;
    if (before !== undefined && before !== now) labels.push(`members ${isPrimary}`);
    if (hasTruncated) labels.push('truncate');
    return labels;
  }
}
