/**
 * Tells from the answers of a run which nodes serve a kind of operation: only the leader, or several nodes side by side.
 * It does not use the status of nodes, because many targets have none, and a new leader serves before its status is polled.
 * The runner chooses the nodes of the recovery with it, and `liveness` the nodes that have to serve again.
 */
import { faultEventOf, isRestartEvent } from '../histories/faults.ts';
import type { Invocation, Op } from '../histories/op.ts';
import { isCallEvent } from '../histories/outside-calls.ts';

/** Between two faults, leaders hardly change so often. Nodes that all serve take turns all the time. */
const TURNS_OF_PEERS = 3;

interface OfKind {
  readonly haveServed: Set<string>;
  /** Those of them that then refused it before any fault. */
  readonly selective: Set<string>;
  latest?: { readonly node: string; readonly timeNs: number };
  /** How often another node than before has served, since the last fault began or ended. */
  turns: number;
  /** Set once the nodes have taken turns. */
  tookTurns?: 'before the faults' | 'later';
  hasFollowerRefused: boolean;
}

export class Servers {
  readonly #kindOf: (operation: Invocation) => string;
  readonly #contactOf: (process: number) => string;
  readonly #kinds = new Map<string, OfKind>();
  readonly #invokedAt = new Map<number, number>();
  #hasHadFault = false;

  constructor(kindOf: (operation: Invocation) => string, contactOf: (process: number) => string) {
    this.#kindOf = kindOf;
    this.#contactOf = contactOf;
  }

  isOnlyLeader(operation: Invocation): boolean {
    const { hasFollowerRefused, tookTurns } = this.#of(operation);
    return hasFollowerRefused && tookTurns === undefined;
  }

  /**
   * Whether this node has served this kind, and that was no role which has moved on. During a partition, a deposed leader
   * can take turns with its successor. So such turns show nothing if a follower has refused.
   */
  isPeer(node: string, operation: Invocation): boolean {
    const { haveServed, hasFollowerRefused, tookTurns } = this.#of(operation);
    return (
      haveServed.has(node) && (tookTurns === 'before the faults' || (tookTurns === 'later' && !hasFollowerRefused))
    );
  }

  /** Whether this node refuses some operations of this kind while it is healthy, as a shard does for the keys of others. */
  isSelective(node: string, operation: Invocation): boolean {
    return this.#of(operation).selective.has(node);
  }

  /** Takes every event of the history. */
  record(op: Op): void {
    const { process, type, time } = op;
    if (process === 'nemesis') {
      if (isCallEvent(op) || isRestartEvent(op)) return;
      this.#hasHadFault ||= faultEventOf(op) !== undefined;
      for (const kind of this.#kinds.values()) kind.turns = 0;
    } else if (type === 'invoke') this.#invokedAt.set(process, time);
    else {
      const [kind, node] = [this.#of(op), this.#contactOf(process)];
      if (type === 'ok') this.#served(kind, node, this.#invokedAt.get(process) ?? time, time);
      // A node that has served before may be broken now, so its refusal shows nothing.
      else if (!kind.haveServed.has(node)) kind.hasFollowerRefused = true;
      else if (type === 'fail' && !this.#hasHadFault) kind.selective.add(node);
      this.#invokedAt.delete(process);
    }
  }

  #served(kind: OfKind, node: string, invokedAtNs: number, timeNs: number): void {
    const { haveServed, latest } = kind;
    haveServed.add(node);
    // A late answer of a former leader is no turn.
    if (latest !== undefined && invokedAtNs < latest.timeNs) return;
    if (latest !== undefined && latest.node !== node) kind.turns++;
    if (kind.turns >= TURNS_OF_PEERS) kind.tookTurns ??= this.#hasHadFault ? 'later' : 'before the faults';
    kind.latest = { node, timeNs };
  }

  #of(operation: Invocation): OfKind {
    const empty = (): OfKind => ({ haveServed: new Set(), selective: new Set(), turns: 0, hasFollowerRefused: false });
    return this.#kinds.getOrInsertComputed(this.#kindOf(operation), empty);
  }
}
