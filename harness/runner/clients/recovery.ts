/**
 * Decides how clients ask after all faults are healed, so that only a cluster that does not serve them is blamed.
 *
 * - They wait at least a second for an answer. With a timeout of 1 ms, no cluster would seem to recover. After a timeout
 *   they wait twice as long, because clients that give up and ask again can keep a slow cluster overloaded for ever.
 * - If a node serves again, but lets a request for a key of the load time out, that key may only be slow. From then on,
 *   they wait for the whole time for recovery. This follows from the history alone, so a replay does the same.
 * - Each stays with its own node, because every node must serve again. But in some systems only the leader serves, and
 *   the others refuse. If the run has shown that for a kind of operation, a client that is refused tries the next node.
 *   It returns for each kind that its own node has served side by side with others, such as the reads of a replica.
 */

import { functionOf, type KindOptions } from '../../../checkers/each-kind.ts';
import { recoveryTimeoutSeconds } from '../../../checkers/liveness.ts';
import { Servers } from '../../../checkers/servers.ts';
import { faultEventOf } from '../../../histories/faults.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import { isProbeStep } from '../../../nemesis/scenarios/probe.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { secondsToNs } from '../../core/time.ts';

interface RecoveryOptions extends KindOptions {
  readonly concurrency: number;
  readonly opTimeoutSeconds: number;
  readonly recoverySeconds: number;
  /** Whether the operation reads or writes a key that the load has written. */
  usesOldKey(operation: Invocation): boolean;
  /** The nodes that a refused client may try. Empty if clients find the leader themselves. */
  readonly contacts: readonly NodeId[];
  /** The node that a process contacts according to the plan. */
  contactOf(process: number): NodeId;
  /** The node of its thread. */
  homeOf(process: number): NodeId;
  isPrimary(node: NodeId): boolean;
  /** Whether a node may rightly stay out after the healing. */
  mayStayOut(node: NodeId): boolean;
}

/** Timeouts stop growing here, so that several attempts fit into the time for recovery. */
const LONGEST_TIMEOUT_SECONDS = 4;

/** The timer of a real client can fire a little early. */
const TIMED_OUT_SHARE = 0.9;

export class Recovery {
  /** Whether clients that are opened now wait for the whole time for recovery, because of a slow key. */
  waitsForKeys = false;
  /** The timeout of clients that are opened now. */
  timeoutSeconds: number;
  readonly #options: RecoveryOptions;
  readonly #servers: Servers;
  readonly #invokedAt = new Map<number, number>();
  /** The threads that their node has refused, with the one that they try in its place. */
  readonly #leaders = new Map<number, NodeId>();
  /** The node at which each of these threads is now. */
  readonly #moved = new Map<number, NodeId>();
  /** The timeouts and the nodes of the clients, by process. */
  readonly #clients = new Map<number, { readonly timeoutSeconds: number; readonly node: NodeId }>();
  #begunAtNs = Number.POSITIVE_INFINITY;
  /** When each node first served after the healing. Undefined before that, and during a probe. */
  #servedAtNs: Map<NodeId, number> | undefined;

  constructor(options: RecoveryOptions) {
    this.#options = options;
    this.#servers = new Servers(options.kindOf ?? functionOf, (process) => this.#contactOf(process));
    this.timeoutSeconds = options.opTimeoutSeconds;
  }

  /**
   * How long the runner waits for a client that overruns its timeout. That of a slow key does not double, because the key
   * could then be stuck for twice the time for recovery.
   */
  get graceSeconds(): number {
    return this.waitsForKeys ? recoveryTimeoutSeconds(this.#options.opTimeoutSeconds) : this.timeoutSeconds;
  }

  /** Call this when all faults are healed. */
  begin(nowNs: number): void {
    this.#servedAtNs = new Map();
    this.#beginWaiting(nowNs);
  }

  #beginWaiting(nowNs: number): void {
    this.#begunAtNs = nowNs;
    this.timeoutSeconds = recoveryTimeoutSeconds(this.#options.opTimeoutSeconds);
  }

  /** Call this for each new client. Returns its timeout, and its node if that is not the one of the plan. */
  open(process: number): { readonly timeoutSeconds: number; readonly movedTo: NodeId | undefined } {
    const { timeoutSeconds } = this;
    this.#clients.set(process, { timeoutSeconds, node: this.#contactOf(process) });
    return { timeoutSeconds, movedTo: this.movedTo(this.#threadOf(process)) };
  }

  movedTo(thread: number): NodeId | undefined {
    return this.#moved.get(thread);
  }

  /** Chooses the node for the next operation of a thread. Returns whether the client of this process is open at another one. */
  moveFor(process: number, operation: Invocation): boolean {
    const { homeOf, mayStayOut } = this.#options;
    const thread = this.#threadOf(process);
    const leader = this.#leaders.get(thread);
    if (leader === undefined) return false;
    const home = homeOf(process);
    const node = this.#servers.isPeer(home, operation) && !mayStayOut(home) ? home : leader;
    this.#moved.set(thread, node);
    return (this.#clients.get(process)?.node ?? node) !== node;
  }

  /** Call this for each event of the history. */
  record(op: Op): void {
    const { process, type, time } = op;
    if (this.#options.contacts.length > 1) this.#servers.record(op);
    if (process === 'nemesis') {
      if (isProbeStep(faultEventOf(op)?.decision)) this.#beginWaiting(time);
    } else if (type === 'invoke') this.#invokedAt.set(process, time);
    else {
      const invokedAtNs = this.#invokedAt.get(process) ?? time;
      this.#invokedAt.delete(process);
      if (invokedAtNs >= this.#begunAtNs) this.#watchKeys(op, process, invokedAtNs);
      if (type !== 'ok' && invokedAtNs >= this.#begunAtNs) this.#backOff(time - invokedAtNs);
    }
  }

  #watchKeys(end: Op, process: number, invokedAtNs: number): void {
    const { recoverySeconds, usesOldKey } = this.#options;
    if (this.#servedAtNs === undefined || this.timeoutSeconds >= recoverySeconds) return;
    const node = this.#contactOf(process);
    if (end.type === 'ok') {
      this.#servedAtNs.getOrInsert(node, end.time);
      return;
    }
    const hasTimedOut = end.time - invokedAtNs >= secondsToNs(this.#timeoutOf(process)) * TIMED_OUT_SHARE;
    if (!hasTimedOut || invokedAtNs < (this.#servedAtNs.get(node) ?? Infinity) || !usesOldKey(end)) return;
    this.waitsForKeys = true;
    this.timeoutSeconds = recoverySeconds;
  }

  /** Whether the client of this process is open, and gives up too early for a slow key. */
  isImpatient(process: number): boolean {
    return this.waitsForKeys && (this.#clients.get(process)?.timeoutSeconds ?? Infinity) < this.timeoutSeconds;
  }

  #timeoutOf(process: number): number {
    return this.#clients.get(process)?.timeoutSeconds ?? this.#options.opTimeoutSeconds;
  }

  #backOff(waitedNs: number): void {
    if (waitedNs < secondsToNs(this.timeoutSeconds) || this.timeoutSeconds >= LONGEST_TIMEOUT_SECONDS) return;
    this.timeoutSeconds = Math.min(2 * this.timeoutSeconds, LONGEST_TIMEOUT_SECONDS);
  }

  /** Call this if an operation of the recovery did not succeed. Returns whether its thread needs a new client. */
  replacesClient(process: number, operation: Invocation, elapsedNs: number): boolean {
    const { contacts, isPrimary } = this.#options;
    const thread = this.#threadOf(process);
    if (this.#timeoutOf(process) < this.timeoutSeconds) return true;
    const contact = this.#contactOf(process);
    // A node that does not answer at all has not recovered, whatever its role.
    const isAnswer = elapsedNs < secondsToNs(this.timeoutSeconds) / 2;
    if (!isAnswer || !this.#servers.isOnlyLeader(operation) || isPrimary(contact)) return false;
    const at = contacts.indexOf(contact);
    const others = [...contacts.slice(at + 1), ...contacts.slice(0, at)];
    const next = others.find(isPrimary) ?? others[0] ?? contact;
    this.#leaders.set(thread, next);
    this.#moved.set(thread, next);
    return true;
  }

  #threadOf(process: number): number {
    return process % this.#options.concurrency;
  }

  #contactOf(process: number): NodeId {
    return this.movedTo(this.#threadOf(process)) ?? this.#options.contactOf(process);
  }
}
