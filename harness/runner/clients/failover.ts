/**
 * Chooses the node that each client contacts, if clients may leave a node that does not answer. Like official clients
 * with several endpoints, they avoid a silent node and return to it later. It only counts answers; the interpreter
 * moves the clients.
 */
import type { NodeId, Zone } from '../../../targets/runtime.ts';
import { nearestFirst } from '../../environments/zones.ts';

interface Homes {
  /** The nodes that clients contact. */
  readonly nodes: readonly NodeId[];
  readonly concurrency: number;
  /** Clients try the nodes of their zone before all others. */
  readonly zones?: readonly Zone[] | undefined;
}

interface FailoverOptions extends Homes {
  /** A client leaves its node after this time without an answer. */
  readonly patienceNs: number;
  /** A silent node is tried again after this time, even if nothing is known about it. */
  readonly retryNs: number;
  /** So many of the first threads never leave their node. Default: 0. */
  readonly staying?: number;
}

/**
 * Process numbers tell the contact, so that a checker or a reproduction needs nothing but the history: each thread
 * begins at its home node, and the next process of the thread contacts the next node. With 3 nodes and 6 threads,
 * thread 1 runs process 1 on n2, 7 on n3, 13 on n1, 19 on n2.
 */
export function contactAfterFailover({ nodes, concurrency, zones }: Homes, process: number): NodeId {
  const thread = process % concurrency;
  return nearestFirst(nodes, thread, zones)[Math.floor(process / concurrency) % nodes.length] as NodeId;
}

interface Functions {
  /** Those that a node has ever served. */
  readonly served: Set<string>;
  /** Those that it has left unanswered since its last success. */
  readonly unanswered: Set<string>;
}

export class Failover {
  readonly patienceNs: number;
  readonly #options: FailoverOptions;
  /** The highest process number of each thread so far. */
  readonly #latest: number[];
  /** When each node last answered with a success. */
  readonly #answeredAt = new Map<NodeId, number>();
  /** Nodes that do not answer, with the time of the last attempt. */
  readonly #silentSince = new Map<NodeId, number>();
  readonly #functions = new Map<NodeId, Functions>();
  /** Nodes that clients do not contact now, whatever they answer. */
  readonly #avoided = new Set<NodeId>();
  /** The time of the latest invocation that was answered by any node. */
  #latestServed = Number.NEGATIVE_INFINITY;
  /** When a client last left an operation although no later one had been served. */
  #triedAt = Number.NEGATIVE_INFINITY;

  constructor(options: FailoverOptions) {
    this.#options = options;
    this.patienceNs = options.patienceNs;
    this.#latest = Array.from({ length: options.concurrency }, (_, thread) => thread);
  }

  contactOf(process: number): NodeId {
    return contactAfterFailover(this.#options, process);
  }

  /** Call this for each success. */
  answered(process: number, f: string, invokedAtNs: number, nowNs: number): void {
    const node = this.contactOf(process);
    const { served, unanswered } = this.#functionsOf(node);
    served.add(f);
    if (unanswered.size > 0) unanswered.clear();
    this.#answeredAt.set(node, nowNs);
    this.#silentSince.delete(node);
    this.#latestServed = Math.max(this.#latestServed, invokedAtNs);
  }

  /** Call this for each operation that did not succeed, or that its client does not wait for any longer. */
  unanswered(process: number, f: string, nowNs: number): void {
    const node = this.contactOf(process);
    const answeredAt = this.#answeredAt.get(node) ?? Number.NEGATIVE_INFINITY;
    const { served, unanswered } = this.#functionsOf(node);
    unanswered.add(f);
    // A single refused operation says little while the node serves others.
    if (nowNs - answeredAt > this.patienceNs) this.#silentSince.set(node, nowNs);
    else if (!served.has(f)) this.#returnFor(f);
  }

  /** Nodes may divide the functions, as the head and the tail of a chain do. A refused read then says nothing about writes. */
  #returnFor(f: string): void {
    for (const node of this.#silentSince.keys())
      if (!this.#functionsOf(node).unanswered.has(f)) this.#silentSince.delete(node);
  }

  #functionsOf(node: NodeId): Functions {
    return this.#functions.getOrInsertComputed(node, () => ({ served: new Set(), unanswered: new Set() }));
  }

  /**
   * Whether a client should leave an operation that was invoked at this time: if a later one was served. Otherwise one
   * client at a time tries another node. If all did, they would leave one unknown operation after another while the
   * cluster serves nobody, and histories with many unknown operations are expensive to check.
   */
  isWorthLeaving(invokedAtNs: number, nowNs: number): boolean {
    if (this.#latestServed > invokedAtNs) return true;
    if (nowNs - this.#triedAt < this.patienceNs) return false;
    this.#triedAt = nowNs;
    return true;
  }

  /** From now on, clients do not contact this node. Only visitors do. */
  avoid(node: NodeId): void {
    this.#avoided.add(node);
  }

  stopAvoiding(node: NodeId): void {
    this.#avoided.delete(node);
  }

  /** The node for the next operation of a thread: its home, or the next node that is neither silent nor avoided. */
  bestContact(thread: number, nowNs: number): NodeId {
    if (this.stays(thread)) return this.home(thread);
    const { nodes, retryNs, zones } = this.#options;
    const isSilent = (node: NodeId): boolean =>
      this.#avoided.has(node) || nowNs - (this.#silentSince.get(node) ?? Number.NEGATIVE_INFINITY) < retryNs;
    return nearestFirst(nodes, thread, zones).find((node) => !isSilent(node)) ?? this.home(thread);
  }

  stays(thread: number): boolean {
    return thread < (this.#options.staying ?? 0);
  }

  home(thread: number): NodeId {
    return this.#options.nodes[thread % this.#options.nodes.length] as NodeId;
  }

  /** Takes the next process number of this thread that contacts the node. */
  nextProcess(thread: number, node: NodeId): number {
    const process = this.#unused(thread, node);
    this.#latest[thread] = process;
    return process;
  }

  #unused(thread: number, node: NodeId): number {
    const { concurrency, nodes } = this.#options;
    let process = (this.#latest[thread] ?? thread) + concurrency;
    for (let step = 1; step < nodes.length && this.contactOf(process) !== node; step++) process += concurrency;
    return process;
  }

  isContact(node: NodeId): boolean {
    return this.#options.nodes.includes(node);
  }

  /** Returns the number of a process that visits this contact once. */
  visitor(node: NodeId): number {
    const process = Math.min(...this.#latest.map((_, thread) => this.#unused(thread, node)));
    this.#latest[process % this.#options.concurrency] = process;
    return process;
  }
}
