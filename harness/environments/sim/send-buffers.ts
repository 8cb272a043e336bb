/**
 * Keeps the messages between nodes that a partition has dropped, as the send buffer of a TCP connection does. If the connection
 * outlasts the partition, they arrive after the healing, in their order. Services need none of this, because they have TCP.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import type { Choices } from './choices.ts';

/** A transport drops what does not fit into its queue. */
const MAX_MESSAGES = 32;

interface End {
  readonly id: NodeId;
  /** The running process. A connection ends with it. */
  readonly incarnation?: object | undefined;
}

interface Message {
  readonly from: End;
  readonly to: End;
  readonly number: number;
}

interface SendBuffer<M> {
  readonly isOpen: () => boolean;
  readonly messages: M[];
}

export class SendBuffers<M extends Message> {
  readonly #nodes: readonly NodeId[];
  readonly #choices: Choices;
  /** By receiver and sender. */
  readonly #buffers = new Map<NodeId, Map<NodeId, SendBuffer<M>>>();

  constructor(nodes: readonly NodeId[], choices: Choices) {
    this.#nodes = nodes;
    this.#choices = choices;
    for (const node of nodes) this.#buffers.set(node, new Map());
  }

  keep(message: M): void {
    const { from, to } = message;
    const bySender = this.#buffers.get(to.id);
    const sender = from.incarnation;
    const receiver = to.incarnation;
    if (bySender === undefined || !this.#nodes.includes(from.id) || !sender || !receiver) return;
    const buffer = bySender.get(from.id);
    if (buffer?.isOpen() !== true) {
      const isOpen = (): boolean => from.incarnation === sender && to.incarnation === receiver;
      bySender.set(from.id, { isOpen, messages: [message] });
    } else if (buffer.messages.length < MAX_MESSAGES) buffer.messages.push(message);
  }

  /** Empties the buffers of all links that work again. Returns the messages that are retransmitted, in their order. */
  release(isCut: (from: NodeId, to: NodeId) => boolean): readonly M[] {
    const released: M[] = [];
    for (const to of this.#nodes) {
      const bySender = this.#buffers.get(to);
      if (!bySender?.size) continue;
      const open = new Map<NodeId, M[]>();
      bySender.forEach(({ isOpen, messages }, from) => {
        if (isCut(from, to)) return;
        bySender.delete(from);
        if (isOpen()) open.set(from, messages);
      });
      const senders = open.size === 0 ? [] : (this.#choices.choose('retransmission', to, [...open.keys()]) ?? []);
      // A message that was in flight at the cut is dropped after those that were sent right after the cut.
      for (const from of senders) released.push(...(open.get(from)?.sort((a, b) => a.number - b.number) ?? []));
    }
    return released;
  }
}
