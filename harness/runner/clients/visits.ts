/**
 * Has new clients read at the moments at which a fault can show, whichever nemesis causes it (`visit`):
 *
 * - While a node is being paused or isolated, they read from all nodes that are still connected, so that requests are
 *   under way when it happens.
 * - Just before and just after the fault ends, they read from the node itself. It may still believe what was true before:
 *   a paused leader wakes up and answers from its old state. Only a client that asks at once can notice.
 *
 * Other clients avoid a node that is paused while it is isolated. Otherwise it would first answer their requests from
 * before the fault, which may see the old state, and the visitors only after it has heard of the new leader.
 */

import { isolatedNodes } from '../../../nemesis/aiming/outage.ts';
import type { Faults, Link } from '../../../nemesis/faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { msToNs } from '../../core/time.ts';
import type { RunClock } from '../../environments/environment.ts';

interface VisitorOptions {
  /** The number of clients that read from each node at the same time. */
  readonly visitors: number;
  goesOn(): boolean;
}

const AT_END: VisitorOptions = { visitors: 3, goesOn: () => false };

export interface VisitOptions {
  readonly nodes: readonly NodeId[];
  readonly clock: RunClock;
  /** Resolves when the visitor has its answer. */
  visit(node: NodeId): Promise<unknown>;
  readonly failover?: { avoid(node: NodeId): void; stopAvoiding(node: NodeId): void } | undefined;
}

/** While a fault begins, so many clients read from each node that a request is always under way between nodes. */
const VISITORS_AT_BEGIN = 8;
/** From the first visits to the begin of a fault, so that one request after the other is under way. */
const BEGIN_LEAD_MS = 20;
/** The most reads of a visitor while a fault begins, which can take long on a busy machine. */
const MAX_READS = 20;
/** From the first visits to the end of a fault, so that the requests already wait at the node. */
const END_LEAD_MS = 50;

/** Returns the same faults with visits around them. */
export function withVisits(faults: Partial<Faults>, options: VisitOptions): Partial<Faults> {
  const { network, pause, process } = faults;
  const visits = new Visits(options);
  return {
    ...faults,
    ...(pause && {
      pause: {
        async pause(node) {
          if (!options.nodes.includes(node) || visits.paused.has(node)) return pause.pause(node);
          if (visits.isIsolated(node)) options.failover?.avoid(node);
          const isPaused = await visits.whileBegins(() => pause.pause(node));
          if (isPaused) visits.paused.add(node);
          return isPaused;
        },
        resume(node) {
          options.failover?.stopAvoiding(node);
          return visits.aroundEnd(visits.paused.delete(node) ? [node] : [], () => pause.resume(node));
        },
      },
    }),
    ...(network && {
      network: {
        async setLinks(layer, links) {
          const { begins, ends } = visits.changeLinks(layer, links);
          const change = () => visits.aroundEnd(ends, () => network.setLinks(layer, links));
          return begins.length === 0 ? change() : visits.whileBegins(change);
        },
      },
    }),
    ...(process && {
      process: {
        threads: process.threads,
        kill: (node) => process.kill(node),
        ...(process.firstStartCrashes && { firstStartCrashes: process.firstStartCrashes }),
        ...(process.terminate && { terminate: process.terminate.bind(process) }),
        async start(node) {
          const isStarted = await process.start(node);
          if (isStarted) void visits.start([node]);
          return isStarted;
        },
      },
    }),
  };
}

class Visits {
  readonly paused = new Set<NodeId>();
  readonly #options: VisitOptions;
  readonly #layers = new Map<string, readonly Link[]>();
  #isolated: readonly NodeId[] = [];
  /** Nodes at which visitors have waited since a fault of the node ended. */
  readonly #awaited = new Set<NodeId>();

  constructor(options: VisitOptions) {
    this.#options = options;
  }

  isIsolated(node: NodeId): boolean {
    return this.#isolated.includes(node);
  }

  /** Returns the nodes that lose or regain their connection to a majority. */
  changeLinks(layer: string, links: readonly Link[]) {
    this.#layers.set(layer, links);
    const before = this.#isolated;
    const after = isolatedNodes(this.#options.nodes, [...this.#layers.values()].flat());
    this.#isolated = after;
    return {
      begins: after.filter((node) => !before.includes(node)),
      ends: before.filter((node) => !after.includes(node)),
    };
  }

  /** Reads from the connected nodes until the fault has begun. */
  async whileBegins<T>(begin: () => Promise<T>): Promise<T> {
    const connected = this.#options.nodes.filter((node) => !this.paused.has(node) && !this.#isolated.includes(node));
    let hasBegun = false;
    void this.start(connected, { visitors: VISITORS_AT_BEGIN, goesOn: () => !hasBegun });
    await this.#wait(BEGIN_LEAD_MS);
    try {
      return await begin();
    } finally {
      hasBegun = true;
    }
  }

  async aroundEnd<T>(recovering: readonly NodeId[], end: () => Promise<T>): Promise<T> {
    if (recovering.length === 0) return end();
    // If another fault of the same node has just ended, its visitors may still wait there.
    const unvisited = recovering.filter((node) => !this.#awaited.has(node));
    if (unvisited.length > 0) {
      for (const node of unvisited) this.#await(node);
      await this.#wait(END_LEAD_MS);
    }
    const result = await end();
    void this.start(recovering);
    return result;
  }

  #await(node: NodeId): void {
    this.#awaited.add(node);
    void this.start([node]).then(() => this.#awaited.delete(node));
  }

  /** Sends visitors to these nodes. Each reads once, and again while `goesOn`. Resolves when all are answered. */
  start(nodes: readonly NodeId[], { visitors, goesOn }: VisitorOptions = AT_END): Promise<unknown> {
    const readFrom = async (node: NodeId): Promise<void> => {
      for (let read = 1; read === 1 || (read <= MAX_READS && goesOn()); read++) await this.#options.visit(node);
    };
    return Promise.all(nodes.flatMap((node) => Array.from({ length: visitors }, () => readFrom(node))));
  }

  #wait(ms: number): Promise<void> {
    const { clock } = this.#options;
    return new Promise((resolve) => {
      clock.at(clock.now() + msToNs(ms), resolve);
    });
  }
}
