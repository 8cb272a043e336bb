/**
 * Decides how clients ask after all faults are healed, so that only a cluster that does not serve them is blamed.
 *
 * - They wait at least a second for an answer. With a timeout of 1 ms, no cluster would seem to recover. After a timeout
 *   they wait twice as long, because clients that give up and ask again can keep a slow cluster overloaded for ever.
 * - Each stays with its own node, because every node must serve again. But in some systems only the leader serves, and
 *   the others refuse. If the run has shown that for a kind of operation, a client that is refused tries the next node.
 */

import { functionOf, type KindOptions } from '../../../checkers/each-kind.ts';
import { recoveryTimeoutSeconds } from '../../../checkers/liveness.ts';
import { faultEventOf, isRestartEvent } from '../../../histories/faults.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import { isCallEvent } from '../../../histories/outside-calls.ts';
import { isProbeStep } from '../../../nemesis/scenarios/probe.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { secondsToNs } from '../../core/time.ts';

interface RecoveryOptions extends KindOptions {
  readonly concurrency: number;
  readonly opTimeoutSeconds: number;
  /** The nodes that a refused client may try. Empty if clients find the leader themselves. */
  readonly contacts: readonly NodeId[];
  /** The node that a process contacts according to the plan. */
  contactOf(process: number): NodeId;
  isPrimary(node: NodeId): boolean;
}

/** Timeouts stop growing here, so that several attempts fit into the time for recovery. */
const LONGEST_TIMEOUT_SECONDS = 4;

export class Recovery {
  /** The timeout of clients that are opened now. */
  timeoutSeconds: number;
  readonly #options: RecoveryOptions;
  readonly #servers = new Map<string, Servers>();
  readonly #invokedAt = new Map<number, number>();
  /** The threads that have left their node, with their new one. */
  readonly #moved = new Map<number, NodeId>();
  /** The timeouts of the processes whose clients wait longer than those of the load. */
  readonly #patient = new Map<number, number>();
  #begunAtNs = Number.POSITIVE_INFINITY;

  constructor(options: RecoveryOptions) {
    this.#options = options;
    this.timeoutSeconds = options.opTimeoutSeconds;
  }

  /** Call this when all faults are healed. */
  begin(nowNs: number): void {
    this.#begunAtNs = nowNs;
    this.timeoutSeconds = recoveryTimeoutSeconds(this.#options.opTimeoutSeconds);
  }

  /** Call this for each new client. Returns its timeout, and its node if that is not the one of the plan. */
  open(process: number): { readonly timeoutSeconds: number; readonly movedTo: NodeId | undefined } {
    const { timeoutSeconds } = this;
    if (timeoutSeconds > this.#options.opTimeoutSeconds) this.#patient.set(process, timeoutSeconds);
    return { timeoutSeconds, movedTo: this.movedTo(this.#threadOf(process)) };
  }

  movedTo(thread: number): NodeId | undefined {
    return this.#moved.get(thread);
  }

  /** Call this for each event of the history. */
  record(op: Op): void {
    const { process, type, time } = op;
    if (isCallEvent(op) || isRestartEvent(op)) return;
    if (process === 'nemesis') {
      for (const servers of this.#servers.values()) servers.faultHappened();
      if (isProbeStep(faultEventOf(op)?.decision)) this.begin(time);
    } else if (type === 'invoke') this.#invokedAt.set(process, time);
    else {
      const invokedAtNs = this.#invokedAt.get(process) ?? time;
      this.#invokedAt.delete(process);
      if (type !== 'ok' && invokedAtNs >= this.#begunAtNs) this.#backOff(time - invokedAtNs);
      if (this.#options.contacts.length < 2) return;
      const servers = this.#serversOf(op);
      if (type === 'ok') servers.served(this.#contactOf(process), invokedAtNs, time);
      else servers.refused(this.#contactOf(process));
    }
  }

  #backOff(waitedNs: number): void {
    if (waitedNs < secondsToNs(this.timeoutSeconds) || this.timeoutSeconds >= LONGEST_TIMEOUT_SECONDS) return;
    this.timeoutSeconds = Math.min(2 * this.timeoutSeconds, LONGEST_TIMEOUT_SECONDS);
  }

  /** Call this if an operation of the recovery did not succeed. Returns whether its thread needs a new client. */
  replacesClient(process: number, operation: Invocation, elapsedNs: number): boolean {
    const { contacts, isPrimary, opTimeoutSeconds } = this.#options;
    const thread = this.#threadOf(process);
    if ((this.#patient.get(process) ?? opTimeoutSeconds) < this.timeoutSeconds) return true;
    const contact = this.#contactOf(process);
    // A node that does not answer at all has not recovered, whatever its role.
    const isAnswer = elapsedNs < secondsToNs(this.timeoutSeconds) / 2;
    if (!isAnswer || !this.#serversOf(operation).isOnlyLeader || isPrimary(contact)) return false;
    const at = contacts.indexOf(contact);
    const others = [...contacts.slice(at + 1), ...contacts.slice(0, at)];
    this.#moved.set(thread, others.find(isPrimary) ?? others[0] ?? contact);
    return true;
  }

  #serversOf(operation: Invocation): Servers {
    const kind = (this.#options.kindOf ?? functionOf)(operation);
    return this.#servers.getOrInsertComputed(kind, () => new Servers());
  }

  #threadOf(process: number): number {
    return process % this.#options.concurrency;
  }

  #contactOf(process: number): NodeId {
    return this.movedTo(this.#threadOf(process)) ?? this.#options.contactOf(process);
  }
}

/** Between two faults, leaders hardly change so often. Nodes that all serve take turns all the time. */
const TURNS_OF_PEERS = 3;

/**
 * Tells from the answers to one kind of operation whether only the leader serves it. It does not use the status of nodes, because
 * many targets have none, and a new leader serves before its status is polled.
 */
class Servers {
  readonly #haveServed = new Set<NodeId>();
  #latest: { readonly node: NodeId; readonly timeNs: number } | undefined;
  /** How often another node than before has served, since the last fault began or ended. */
  #turns = 0;
  #doFollowersServe = false;
  #hasFollowerRefused = false;

  get isOnlyLeader(): boolean {
    return this.#hasFollowerRefused && !this.#doFollowersServe;
  }

  served(node: NodeId, invokedAtNs: number, timeNs: number): void {
    this.#haveServed.add(node);
    // A late answer of a former leader is no turn.
    if (this.#latest !== undefined && invokedAtNs < this.#latest.timeNs) return;
    if (this.#latest !== undefined && this.#latest.node !== node) this.#turns++;
    if (this.#turns >= TURNS_OF_PEERS) this.#doFollowersServe = true;
    this.#latest = { node, timeNs };
  }

  /** A node that has served before may be broken now, so its refusal shows nothing. */
  refused(node: NodeId): void {
    if (!this.#haveServed.has(node)) this.#hasFollowerRefused = true;
  }

  faultHappened(): void {
    this.#turns = 0;
  }
}
