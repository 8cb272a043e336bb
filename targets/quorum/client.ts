/**
 * A client of the store. A read without an answer is retried at another node, because it changes nothing. For a write,
 * the client first requests a ticket from one node after another, and then sends the write to the node that gave the
 * ticket. Without an answer the outcome is unknown. The write is not sent to another node, because it could take effect
 * twice and bring back a replaced value. With version vectors, a write contains the context of the client's last `get`
 * of the key.
 */

import { withoutStack } from '../../harness/core/errors.ts';
import type { Invocation, Output } from '../../histories/op.ts';
import type { Context, ExistenceOps, Key, QuorumOps, RegisterValue } from '../../histories/vocabularies.ts';
import type { NodeId, Runtime, Timer } from '../runtime.ts';
import { type Client, type ClientOptions, DidNotHappen } from '../target.ts';
import { decode, encode } from './codec.ts';
import type { Call, Message } from './messages.ts';
import { type KeyState, newestOf } from './versions.ts';

type Answered<T extends Message['type']> = Extract<Message, { type: T }>;

export type StoreOps = QuorumOps & Pick<ExistenceOps, 'exists'>;

export class QuorumClient implements Client<StoreOps> {
  readonly #runtime: Runtime;
  readonly #timeoutMs: number;
  readonly #ticketMs: number;
  readonly #contexts = new Map<Key, Context>();
  #contact: NodeId;
  #sequence = 0;
  #pending: PendingRequest | undefined;

  constructor(runtime: Runtime, node: NodeId, { timeoutMs, longestRttMs = 0 }: ClientOptions) {
    this.#runtime = runtime;
    this.#timeoutMs = timeoutMs;
    this.#ticketMs = TICKET_MS + longestRttMs;
    this.#contact = node;
    runtime.network.receive((from, bytes) => this.#pending?.receive(from, decode(bytes)));
  }

  async invoke(invocation: Invocation<StoreOps>): Promise<Output<StoreOps>> {
    const { f, value } = invocation;
    const key = value.key ?? 0;
    const level = 'level' in value ? (value.level ?? null) : null;
    switch (f) {
      case 'read': {
        const { state } = await this.#request({ f: 'get', key, level }, 'got');
        return Object.assign({}, value, { value: registerValue(state) });
      }
      case 'exists': {
        // A whole read: only the versions tell whether the value of one replica or the tombstone of another is newer.
        const { state } = await this.#request({ f: 'get', key, level }, 'got');
        return Object.assign({}, value, { exists: state.found.some((version) => version.value !== null) });
      }
      case 'write':
        // A write of null removes the key.
        if (value.value === null) await this.#request({ f: 'remove', key, level, context: {} }, 'done');
        else await this.#request({ f: 'put', key, level, value: value.value, context: {} }, 'done');
        return value;
      case 'cas':
        await this.#request({ f: 'cas', key }, 'done');
        throw new Error('the store carried out a compare and set, which it cannot');
      case 'get': {
        const { state } = await this.#request({ f: 'get', key, level }, 'got');
        this.#contexts.set(key, state.seen);
        return Object.assign({}, value, { found: state.found, context: state.seen });
      }
      case 'put': {
        const { stamp } = await this.#request(
          { f: 'put', key, level, value: value.value, context: this.#seen(key) },
          'done',
        );
        if (stamp === null) throw new Error('the store made a version without a name');
        return Object.assign({}, value, { stamp });
      }
      case 'remove': {
        const { stamp } = await this.#request({ f: 'remove', key, level, context: this.#seen(key) }, 'done');
        return Object.assign({}, value, { stamp });
      }
      case 'replicas': {
        const { states } = await this.#request({ f: 'replicas', key }, 'states');
        return Object.assign({}, value, {
          states: states.map(([node, { found, seen }]) => ({ node, found, context: seen })),
        });
      }
    }
  }

  close(): void {
    this.#pending?.giveUp(new Error('the client was closed'));
  }

  #seen(key: Key): Context {
    return this.#contexts.get(key) ?? {};
  }

  #request<T extends 'got' | 'done' | 'states'>(call: Call, expected: T): Promise<Answered<T>> {
    const isAnswer = (message: Message): message is Answered<T> => message.type === expected;
    return new Promise((resolve, reject) => {
      this.#pending = new PendingRequest({
        runtime: this.#runtime,
        contact: this.#contact,
        timeoutMs: this.#timeoutMs,
        ticketMs: this.#ticketMs,
        nextSequence: () => ++this.#sequence,
        call,
        done: (outcome, contact) => {
          this.#pending = undefined;
          this.#contact = contact;
          if (outcome instanceof Error) reject(outcome);
          else if (isAnswer(outcome)) resolve(outcome);
          else reject(new Error(`the store answered a ${call.f} with ${outcome.type}`));
        },
      });
      this.#pending.start();
    });
  }
}

/**
 * The value of a register. A register has no siblings, because the plan refuses version vectors for register workloads;
 * if there are some, the newest one counts.
 */
function registerValue(state: KeyState): RegisterValue {
  return newestOf(state)?.value ?? null;
}

/**
 * How long to wait for a ticket, in addition to a round trip between zones. It needs no disk and no other node, so a node that does not answer soon is down,
 * paused or disconnected.
 */
const TICKET_MS = 100;
/** How long to wait for a read before it goes to the next node. */
const READ_MS = 1_000;
/** How long to wait before the next attempt, after a node could not reach enough replicas. */
const PAUSE_MS = 50;

interface PendingRequestOptions {
  readonly runtime: Runtime;
  readonly contact: NodeId;
  readonly timeoutMs: number;
  readonly ticketMs: number;
  readonly call: Call;
  /** Each attempt has its own sequence number. Otherwise a duplicated refusal of one attempt could end the next one. */
  nextSequence(): number;
  done(outcome: Message | Error, contact: NodeId): void;
}

/**
 * One request until its answer or its timeout. A write goes to another node only if it certainly did not happen: before
 * it was sent, or after a node reported that it wrote nothing.
 */
class PendingRequest {
  readonly #options: PendingRequestOptions;
  readonly #deadline: Timer;
  readonly #needsTicket: boolean;
  #contact: NodeId;
  #first = 0;
  #sequence = 0;
  #timer: Timer | undefined;
  /** True if a write was sent and no node has reported that it did not happen. */
  #mayHappen = false;
  #why = '';

  constructor(options: PendingRequestOptions) {
    this.#options = options;
    this.#contact = options.contact;
    this.#needsTicket = options.call.f === 'put' || options.call.f === 'remove';
    this.#deadline = options.runtime.timers.after(options.timeoutMs, () => this.#timedOut());
  }

  start(): void {
    const { nextSequence, call, ticketMs } = this.#options;
    const sequence = nextSequence();
    this.#sequence = sequence;
    if (this.#first === 0) this.#first = sequence;
    if (this.#needsTicket) this.#try({ type: 'admit', sequence }, ticketMs);
    else this.#try({ type: 'call', sequence, ticket: null, call }, READ_MS);
  }

  receive(from: NodeId, message: Message): void {
    if (!('sequence' in message)) return;
    const { call } = this.#options;
    const { sequence } = message;
    if (sequence !== this.#sequence) {
      // A late answer to an earlier attempt of a read is valid. Late tickets and refusals are ignored.
      const isAnswer = message.type === 'got' || message.type === 'states';
      if (isAnswer && sequence >= this.#first && sequence < this.#sequence) this.#finish(message, from);
    } else if (message.type === 'admitted') {
      if (this.#mayHappen) return;
      this.#timer?.cancel();
      this.#mayHappen = true;
      this.#send({ type: 'call', sequence, ticket: message.ticket, call });
    } else if (message.type === 'failed') this.#failed(from, message);
    else this.#finish(message, from);
  }

  giveUp(error: Error): void {
    this.#finish(error, this.#contact);
  }

  #failed(from: NodeId, { failure, reason }: Extract<Message, { type: 'failed' }>): void {
    if (failure === 'refused') this.#finish(withoutStack(DidNotHappen, reason), from);
    else if (failure === 'unknown') this.#finish(withoutStack(Error, reason), from);
    else {
      this.#mayHappen = false;
      this.#why = `: ${reason}`;
      this.#timer?.cancel();
      this.#timer = this.#options.runtime.timers.after(PAUSE_MS, () => this.#tryNext());
    }
  }

  #try(message: Message, waitMs: number): void {
    this.#send(message);
    this.#timer = this.#options.runtime.timers.after(waitMs, () => this.#tryNext());
  }

  #tryNext(): void {
    this.#contact = this.#nextNode();
    this.start();
  }

  #send(message: Message): void {
    this.#options.runtime.network.send(this.#contact, encode(message));
  }

  #nextNode(): NodeId {
    const { peers } = this.#options.runtime;
    return peers[(peers.indexOf(this.#contact) + 1) % peers.length] ?? this.#contact;
  }

  #timedOut(): void {
    const text = `no answer within ${this.#options.timeoutMs} ms${this.#why}`;
    this.#finish(withoutStack(this.#mayHappen ? Error : DidNotHappen, text), this.#nextNode());
  }

  #finish(outcome: Message | Error, contact: NodeId): void {
    this.#timer?.cancel();
    this.#deadline.cancel();
    this.#options.done(outcome, contact);
  }
}
