/**
 * Sorts steps into kinds, and gives each kind one rule. So a motif such as "cut off each new leader" repeats throughout
 * a strategy, which makes a chain of such faults likely.
 */
import type { Random } from '../../harness/core/random.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { NodeStep } from '../steps.ts';

/** With more, the kinds contain data, and no rule would apply twice. */
const MAX_KINDS = 2_000;

/** What came in, the role, whether the disk is behind, and what went out. */
export function kindOfStep({ cause, role, hasChanged, hasTruncated, hasUnsyncedWrites, sent }: NodeStep): string {
  const flags = `${hasChanged ? '!' : ''}${hasTruncated ? '-' : ''}${hasUnsyncedWrites ? '*' : ''}`;
  return `${cause} ${role}${flags} ${sent[0]?.kind} ${sent.at(-1)?.kind}`;
}

export class Rules<Rule> {
  readonly #random: Random;
  readonly #kinds = new Map<string, { readonly rule: Rule; readonly times: Map<NodeId, number> }>();

  constructor(random: Random) {
    this.#random = random;
  }

  /**
   * Counts an occurrence on this node, and returns its number with the rule. `draw` gets a stream of the kind, so a rule
   * does not depend on the order in which kinds occur.
   */
  count(kind: string, node: NodeId, draw: (random: Random) => Rule): { readonly rule: Rule; readonly nth: number } {
    let known = this.#kinds.get(kind);
    if (known === undefined) {
      known = { rule: draw(this.#random.fork(kind)), times: new Map() };
      if (this.#kinds.size === MAX_KINDS) this.#kinds.clear();
      this.#kinds.set(kind, known);
    }
    const nth = (known.times.get(node) ?? 0) + 1;
    known.times.set(node, nth);
    return { rule: known.rule, nth };
  }

  /** The next occurrence of each kind on this node is the first one again. */
  restartCounts(node: NodeId): void {
    for (const { times } of this.#kinds.values()) times.delete(node);
  }
}
