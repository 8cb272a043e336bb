/**
 * Counts how often another node became the leader, from the statuses that nodes report. Services are polled, so a
 * leader that lasts less than the interval is missed.
 */
import type { NodeId } from '../../targets/runtime.ts';
import type { NodeStatus } from '../../targets/target.ts';

export class LeaderChanges {
  readonly #last = new Map<NodeId, Pick<NodeStatus, 'primary' | 'term'>>();
  #leader: NodeId | undefined;
  #isCounting = false;
  #count = 0;

  /** Undefined if no node has ever reported that it leads. */
  get count(): number | undefined {
    return this.#leader === undefined ? undefined : this.#count;
  }

  /** Call this at the first fault. The elections of a new cluster show nothing about faults. */
  startCounting(): void {
    this.#isCounting = true;
  }

  see(node: NodeId, status: NodeStatus): void {
    const { primary, term } = status;
    const last = this.#last.get(node);
    if (last?.primary === primary && last.term === term) return;
    this.#last.set(node, term === undefined ? { primary } : { primary, term });
    if (!primary) return;
    // A server that leads from its start, such as each of several independent ones, has replaced nobody.
    if (this.#isCounting && last !== undefined && this.#leader !== undefined && this.#leader !== node) this.#count++;
    this.#leader = node;
  }
}
