/**
 * Keeps whole exchanges: a request from a peer that made a node ask the others, and the messages that followed it to that
 * node. An old answer alone is mostly ignored. After a copy of its request, the node waits for that very answer again.
 */
import type { Random } from '../../harness/core/random.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { Repeat } from '../aiming/steps.ts';

const LIMITS = { exchanges: 8, answersPerPeer: 2 };

interface Exchange {
  readonly messages: Repeat[];
  readonly length: number;
}

export class OldExchanges {
  readonly #byNode = new Map<NodeId, Exchange[]>();

  begin(node: NodeId, request: readonly Repeat[], askedPeers: number): void {
    const exchange = { messages: [...request], length: request.length + LIMITS.answersPerPeer * askedPeers };
    this.#byNode.set(node, [...(this.#byNode.get(node) ?? []), exchange].slice(-LIMITS.exchanges));
  }

  /** Takes each message from a peer to this node. */
  add(node: NodeId, repeat: Repeat): void {
    for (const { messages, length } of this.#byNode.get(node) ?? [])
      if (messages.length < length) messages.push(repeat);
  }

  /** Prefers the latest one, which is most likely of the node's present term. */
  draw(node: NodeId, random: Random): readonly Repeat[] {
    const exchanges = this.#byNode.get(node);
    return exchanges === undefined ? [] : random.pick(random.chance(0.7) ? exchanges.slice(-1) : exchanges).messages;
  }
}
