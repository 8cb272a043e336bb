/**
 * A client that asks single nodes who leads, and sends requests for registers to the leader that its own node names. So
 * clients of different nodes can use different leaders. A write without an answer has an unknown outcome, and is not sent
 * again, because it could take effect twice.
 */

import { sleep } from '../../harness/core/sleep.ts';
import type { Invocation, Output } from '../../histories/op.ts';
import type { LeadershipOps, RegisterOps } from '../../histories/vocabularies.ts';
import type { NodeId, Runtime } from '../runtime.ts';
import { type Client, type ClientOptions, DidNotHappen } from '../target.ts';
import { decode, encode, type Message, type MessageOf, type RegisterInvocation } from './messages.ts';

type Ops = LeadershipOps & RegisterOps;
type Answer = MessageOf<'answer' | 'result' | 'notLeader'>;

/** A node that runs answers questions at once. */
const QUESTION_MS = 250;
/** A write needs other nodes and their disks. */
const REQUEST_MS = 1_000;
/** The pause before the next attempt, when no node leads. */
const PAUSE_MS = 50;

export class ElectionClient implements Client<Ops> {
  readonly #runtime: Runtime;
  readonly #timeoutMs: number;
  readonly #waiting = new Map<number, (answer: Answer) => void>();
  readonly #home: NodeId;
  #sequence = 0;

  constructor(runtime: Runtime, home: NodeId, { timeoutMs }: Pick<ClientOptions, 'timeoutMs'>) {
    this.#runtime = runtime;
    this.#home = home;
    this.#timeoutMs = timeoutMs;
    runtime.network.receive((_from, bytes) => {
      const message = decode(bytes);
      if (isAnswer(message)) this.#waiting.get(message.sequence)?.(message);
    });
  }

  async invoke(invocation: Invocation<Ops>): Promise<Output<Ops>> {
    if (invocation.f !== 'whoLeads') return this.#request(invocation);
    const { value } = invocation;
    const answer = await this.#ask(value.node, { type: 'question', sequence: ++this.#sequence }, QUESTION_MS);
    // A question changes nothing, so it can be given up.
    if (answer?.type !== 'answer') throw new DidNotHappen(`no answer from ${value.node} within ${QUESTION_MS} ms`);
    return { ...value, leader: answer.leader, reign: answer.reign, term: null };
  }

  close(): void {}

  /** Looks for the leader until it answers, or until the timeout. */
  async #request(invocation: RegisterInvocation): Promise<Output<RegisterOps>> {
    const { clock, timers } = this.#runtime;
    const endNs = clock.monotonic() + this.#timeoutMs * 1e6;
    let contact = this.#home;
    while (clock.monotonic() < endNs) {
      const answer = await this.#ask(contact, { type: 'request', sequence: ++this.#sequence, invocation }, REQUEST_MS);
      if (answer?.type === 'result') return outputOf(invocation, answer);
      if (answer === undefined && invocation.f !== 'read')
        throw new Error(`no answer from ${contact} within ${REQUEST_MS} ms`);
      const leader = answer?.type === 'notLeader' ? answer.leader : null;
      if (leader === null) {
        contact = this.#after(contact);
        await sleep(timers, PAUSE_MS);
      } else contact = leader;
    }
    throw new DidNotHappen(`no node led within ${this.#timeoutMs} ms`);
  }

  #after(node: NodeId): NodeId {
    const { peers } = this.#runtime;
    return peers[(peers.indexOf(node) + 1) % peers.length] ?? node;
  }

  /** Resolves with undefined if there is no answer in time. */
  #ask(node: NodeId, message: MessageOf<'question' | 'request'>, ms: number): Promise<Answer | undefined> {
    const { network, timers } = this.#runtime;
    const { sequence } = message;
    return new Promise((resolve) => {
      const finish = (answer?: Answer): void => {
        this.#waiting.delete(sequence);
        timer.cancel();
        resolve(answer);
      };
      const timer = timers.after(ms, finish);
      this.#waiting.set(sequence, finish);
      network.send(node, encode(message));
    });
  }
}

const isAnswer = (message: Message): message is Answer =>
  message.type === 'answer' || message.type === 'result' || message.type === 'notLeader';

function outputOf({ f, value }: RegisterInvocation, result: MessageOf<'result'>): Output<RegisterOps> {
  if (f === 'read') return { ...value, value: result.value };
  return f === 'write' ? value : { ...value, applied: result.applied };
}
