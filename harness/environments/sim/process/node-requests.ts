/**
 * The nemeses of a target run in the thread of the clients. This is their side of the requests with which they make the
 * simulation run commands, and take nodes out of the cluster and back. service-nodes.ts carries the requests out.
 */
import type { Membership } from '../../../../nemesis/faults.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import type { Json } from '../../../core/json.ts';
import type { NodeAnswer, NodeRequest } from './protocol.ts';

export class NodeRequests implements Membership {
  leaving: readonly NodeId[] = [];
  readonly #send: (number: number, request: NodeRequest) => void;
  readonly #waiting = new Map<number, (answer: NodeAnswer) => void>();
  readonly #removals = new Map<NodeId, () => Promise<unknown>>();
  #count = 0;

  constructor(send: (number: number, request: NodeRequest) => void) {
    this.#send = send;
  }

  async run(node: NodeId, command: readonly string[]): Promise<string> {
    return String(await this.#ask({ do: 'run', node, command }));
  }

  async join(node: NodeId, members: readonly NodeId[]): Promise<boolean> {
    return (await this.#ask({ do: 'join', node, members })) === true;
  }

  async leave(node: NodeId, request: () => unknown): Promise<boolean> {
    let removal: Promise<unknown> | undefined;
    this.#removals.set(node, () => {
      removal = Promise.resolve().then(request);
      return removal;
    });
    // The caller gets its own error, and not a copy that has passed two threads.
    return (await this.#ask({ do: 'leave', node }).finally(() => removal)) === true;
  }

  /** The simulation calls this during `leave`, when it knows that the node may end. */
  async remove(node: NodeId): Promise<void> {
    await this.#removals.get(node)?.();
  }

  receive(number: number, answer: NodeAnswer): void {
    this.leaving = answer.leaving;
    this.#waiting.get(number)?.(answer);
    this.#waiting.delete(number);
  }

  async #ask(request: NodeRequest): Promise<Json> {
    const answer = await new Promise<NodeAnswer>((resolve) => {
      this.#waiting.set(++this.#count, resolve);
      this.#send(this.#count, request);
    });
    if ('error' in answer) throw new Error(answer.error);
    return answer.value;
  }
}
