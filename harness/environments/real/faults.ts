/**
 * Injects faults into real processes and their network. Nemeses decide what happens and when. Every function rejects if
 * the name is not a node.
 */

import type { DiskState, FaultKind, Faults, Link, Membership, NetworkFaults } from '../../../nemesis/faults.ts';
import { type ConnectionFaults, type LackedShapes, lackAmong } from '../../../nemesis/network/connection-faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { UserError } from '../../core/errors.ts';
import { fabricAdvice, thisPlatform } from '../platform.ts';
import type { ClientEndpoint } from './client-endpoint.ts';
import { type ClusterNetwork, type DirectConnection, RUNNER } from './fabric.ts';
import { clockFaults, findMachine, type Machine } from './machine.ts';
import type { NodeProcesses } from './processes.ts';
import { ProgramMachine } from './programs.ts';
import { findHolders, type TcpSocket } from './reach.ts';
import { ServiceMachine } from './service-machine.ts';

interface FaultTargets {
  readonly machines: ReadonlyMap<NodeId, Machine>;
  /** Includes released clients: the events that were held back for them still count. */
  readonly clients: ReadonlyMap<NodeId, ClientEndpoint>;
  /** The processes of those clients that are programs. */
  readonly clientMachines?: ReadonlyMap<NodeId, Machine> | undefined;
  readonly fabric: ClusterNetwork;
  /** Set if connections can bypass the fabric. */
  readonly bypasses?: BypassWatch | undefined;
  /** The parts that together break connections. */
  readonly connections?: readonly ConnectionFaults[] | undefined;
  /** Set if faults of the run wait for events. */
  readonly event?: Faults['event'] | undefined;
}

/** Returns the faults of all available kinds. */
export function realFaults(
  targets: FaultTargets,
  unavailableFaults: { readonly [kind in FaultKind]?: string },
): Partial<Faults> {
  const { machines, clients, clientMachines = new Map<NodeId, Machine>(), event, connections } = targets;
  const inTurn: InTurn = event === undefined ? (act) => act : oneAtATime();
  const machine = (id: NodeId): Machine => findMachine(machines, id);
  const stopFirst = stopsTogether();
  const kill = async (id: NodeId): Promise<boolean> => {
    await stopFirst(machine(id));
    return machine(id).kill();
  };
  const powerFailure = inTurn(async (id: NodeId, kind: DiskState) => {
    const victim = machine(id);
    // A program cuts its own power: it has to run for that, and never sees connections.
    if (victim instanceof ProgramMachine) return victim.powerFailure(kind);
    await Promise.all([stopFirst(victim), victim.powerOffDisk()]);
    return victim.powerFailure(kind);
  });
  const all: Omit<Faults, 'access' | 'twins'> = {
    network: new RealNetwork(targets),
    ...(event && { event }),
    ...(connections && { connection: realConnections(connections, targets.bypasses) }),
    process: {
      kill: inTurn(kill),
      terminate: inTurn(async (id, limitMs) => machine(id).terminate(limitMs)),
      start: inTurn((id) => machine(id).start()),
    },
    pause: {
      pause: inTurn(async (id) => {
        const [isPaused] = await Promise.all([
          (clients.get(id) ?? machine(id)).pause(),
          clientMachines.get(id)?.pause(),
        ]);
        return isPaused;
      }),
      resume: inTurn(async (id) => {
        const ofProgram = (await clientMachines.get(id)?.resume()) ?? 0;
        return ofProgram + (await (clients.get(id) ?? machine(id)).resume());
      }),
    },
    clock: clockFaults((id) => clientMachines.get(id) ?? (clients.has(id) ? undefined : machine(id)), clients),
    disk: {
      powerFailure,
      loseUnsynced: async (id) => (await powerFailure(id, 'lose')).writes,
      tearUnsynced: async (id) => (await powerFailure(id, 'tear')).bytes,
      loseFsync: async (id, probability) => serviceOn(machine(id)).loseFsync(probability),
      slowSync: async (id, delayMs) => machine(id).slowSync(delayMs),
      hang: async (id, isHung) => machine(id).hang(isHung),
      failSync: async (id, probability) => machine(id).failSync(probability),
      full: async (id, isFull) => machine(id).full(isFull),
    },
    file: {
      corrupt: inTurn(async (id, damage, seed, files) =>
        (await kill(id)) ? machine(id).corrupt(damage, seed, files) : undefined,
      ),
      async ended() {
        const all = [...machines.values()];
        const haveEnded = await Promise.all(all.map((one) => one.endsAfterDamage()));
        return all.filter((_, i) => haveEnded[i]).map(({ id }) => id);
      },
    },
    version: { install: inTurn((id, version) => serviceOn(machine(id)).install(version)) },
  };
  return Object.fromEntries(Object.entries(all).filter(([kind]) => !Object.hasOwn(unavailableFaults, kind)));
}

type NodeFault<Rest extends unknown[], T> = (id: NodeId, ...rest: Rest) => Promise<T>;
type InTurn = <Rest extends unknown[], T>(act: NodeFault<Rest, T>) => NodeFault<Rest, T>;

/**
 * Faults at events come while others are carried out, so those of one node must take turns. Otherwise a pause that still
 * looks for processes would stop them again after a resume, and a kill would hit the processes of the next start.
 */
function oneAtATime(): InTurn {
  const last = new Map<NodeId, Promise<unknown>>();
  return (act) =>
    (id, ...rest) => {
      const result = Promise.allSettled([last.get(id)]).then(() => act(id, ...rest));
      last.set(id, result);
      return result;
    };
}

/**
 * Returns a function that stops a node, and waits until the other victims of the same fault have stopped, too. A node
 * that ran on would see the others die, get no new requests, and have time to sync the old ones.
 */
function stopsTogether(): (machine: Machine) => Promise<void> {
  const stopping = new Set<Promise<void>>();
  return async (machine) => {
    const stopped = machine.freeze();
    stopping.add(stopped);
    await stopped.finally(() => stopping.delete(stopped));
    await Promise.allSettled(stopping);
  };
}

/** Each connection passes only one of the parts, or none if it bypasses the proxies. */
function realConnections(parts: readonly ConnectionFaults[], bypasses: BypassWatch | undefined): ConnectionFaults {
  const lacks: LackedShapes = Object.assign({}, ...parts.map((part) => part.lacks));
  return {
    lacks,
    async set(layer, fault) {
      // A replay has decisions that were drawn elsewhere.
      const [shape, lack] = (fault && lackAmong([fault.manner, fault.moment, ...fault.callers], lacks)) ?? [];
      if (shape !== undefined) throw new UserError(`connection:${shape} is not available here: ${lack}`);
      bypasses?.change(layer, fault?.callers.flatMap((from) => fault.nodes.map((to) => ({ from, to }))) ?? []);
      return (await Promise.all(parts.map((part) => part.set(layer, fault)))).flat();
    },
  };
}

export function membershipOf(machines: ReadonlyMap<NodeId, Machine>): Membership {
  const service = (id: NodeId): ServiceMachine => serviceOn(findMachine(machines, id));
  return {
    get leaving() {
      return [...machines.keys()].filter((id) => service(id).isLeaving);
    },
    leave: (id, request) => service(id).leave(request),
    join: (id, members) => service(id).join(members),
  };
}

function serviceOn(machine: Machine): ServiceMachine {
  if (machine instanceof ServiceMachine) return machine;
  throw new Error(`${machine.id} runs a protocol, and this fault needs a real system`);
}

/**
 * Applies link faults through the fabric. Just before a cut is healed, both sides reset their connections across it.
 * Otherwise TCP would retransmit data that was lost in the cut seconds later, and would need long to notice that the
 * link works again. A paused node cannot reset its connections, so its data may still arrive, as on a real network.
 */
class RealNetwork implements NetworkFaults {
  readonly #targets: FaultTargets;
  readonly #cuts = new Map<string, readonly Link[]>();

  constructor(targets: FaultTargets) {
    this.#targets = targets;
  }

  async setLinks(layer: string, links: readonly Link[]): Promise<{ readonly touched: number }> {
    const before = this.#cutPairs();
    this.#cuts.set(
      layer,
      links.filter(({ cut }) => cut === true),
    );
    const after = this.#cutPairs();
    await this.#resetConnections([...before.values()].filter((pair) => !after.has(keyOf(pair))));
    const wasBypassed = this.#targets.bypasses?.change(layer, links) === true;
    const { touched } = await this.#targets.fabric.setLinks(layer, links);
    return { touched: wasBypassed ? 0 : touched };
  }

  #cutPairs(): ReadonlyMap<string, Pair> {
    return new Map([...this.#cuts.values()].flat().map((link) => [keyOf(link), link]));
  }

  /** Both directions, because the acknowledgements of one direction travel in the other. */
  async #resetConnections(healed: readonly Pair[]): Promise<void> {
    const { machines, clients } = this.#targets;
    const both = healed.flatMap(({ from, to }) => [
      { from, to },
      { from: to, to: from },
    ]);
    await Promise.all(
      [...machines.values()].map(async (machine) => {
        const peers = both.flatMap(({ from, to }) => (from === machine.id ? [to] : []));
        if (peers.length > 0 && machine instanceof ProgramMachine) await machine.reset(peers);
      }),
    );
    // The fabric treats all clients as one endpoint.
    for (const { from, to } of both) {
      if (!machines.has(from)) for (const client of clients.values()) client.reset(to);
    }
  }
}

type Pair = Pick<Link, 'from' | 'to'>;
const keyOf = ({ from, to }: Pair): string => `${from} ${to}`;

interface BypassOptions {
  directConnections(): readonly DirectConnection[];
  readonly processes: ReadonlyMap<NodeId, NodeProcesses>;
  report(why: string): void;
}

const BYPASS_POLL_MS = 100;

/**
 * Finds connections that bypass the proxies while a network fault is active, and reports each pair of nodes once.
 * Servers such as NATS tell each other their own addresses and then connect directly. A partition made by proxies does
 * not cut such a connection, so the run would test less than it claims.
 */
export class BypassWatch {
  readonly #options: BypassOptions;
  readonly #links = new Map<string, readonly Link[]>();
  readonly #reported = new Set<string>();
  /**
   * The node (or the runner) that opened each connection, by its two ports. Cached, because it takes longer to find
   * than the connections themselves.
   */
  readonly #connectors = new Map<string, NodeId | undefined>();
  #timer: NodeJS.Timeout | undefined;

  constructor(options: BypassOptions) {
    this.#options = options;
  }

  /**
   * Must be called for each change of links. Returns whether a connection bypassed the links that were active until
   * now.
   */
  change(layer: string, links: readonly Link[]): boolean {
    const wasBypassed = this.#check();
    this.#links.set(layer, links);
    const isInForce = [...this.#links.values()].some((all) => all.length > 0);
    if (!isInForce) this.close();
    else this.#timer ??= setInterval(() => this.#check(), BYPASS_POLL_MS).unref();
    return wasBypassed;
  }

  close(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #check(): boolean {
    const links = [...this.#links.values()].flat();
    if (links.length === 0) return false;
    const endOf = (id: string): string => (this.#options.processes.has(id) ? id : RUNNER);
    const affectedPairs = new Set(links.flatMap(({ from, to }) => [pairOf(endOf(from), endOf(to))]));
    for (const [from, to] of this.#bypasses()) {
      const pair = pairOf(from, to);
      if (!affectedPairs.has(pair) || this.#reported.has(pair)) continue;
      this.#reported.add(pair);
      this.#options.report(bypassWarning(from, to));
    }
    return [...this.#reported].some((pair) => affectedPairs.has(pair));
  }

  /**
   * Pairs of nodes with a direct connection. Connections of a node to itself, or from programs outside the run, are
   * ignored.
   */
  #bypasses(): readonly (readonly [from: string, to: NodeId])[] {
    const direct = this.#options.directConnections();
    const unknown = direct
      .filter(({ socket }) => !this.#connectors.has(connectionKey(socket)))
      .map(({ socket }) => socket);
    if (unknown.length > 0) this.#findConnectors(unknown);
    return direct.flatMap(({ socket, to }) => {
      const from = this.#connectors.get(connectionKey(socket));
      return from === undefined || from === to ? [] : [[from, to] as const];
    });
  }

  #findConnectors(sockets: readonly TcpSocket[]): void {
    for (const socket of sockets) this.#connectors.set(connectionKey(socket), undefined);
    for (const socket of findHolders(sockets, [process.pid]).keys())
      this.#connectors.set(connectionKey(socket), RUNNER);
    for (const [node, processes] of this.#options.processes) {
      const pids = processes.find().map(({ pid }) => pid);
      for (const socket of findHolders(sockets, pids).keys()) this.#connectors.set(connectionKey(socket), node);
    }
  }
}

const connectionKey = ({ localPort, remotePort }: TcpSocket): string => `${localPort} ${remotePort}`;
const pairOf = (one: string, other: string): string => [one, other].sort().join(' ');

function bypassWarning(from: string, to: NodeId): string {
  const who = from === RUNNER ? 'A client' : from;
  return (
    `${who} is connected to ${to} directly and not through the proxies, so network faults do not affect this connection: ` +
    `${fabricAdvice(thisPlatform())}, and set sharesAddresses: true in the target file.`
  );
}
