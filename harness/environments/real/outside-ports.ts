/** Gives each stand-in an address on the network of real nodes. They speak plain HTTP and SMTP there, without TLS. */
import type { Socket } from 'node:net';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Addresses } from '../../../targets/target.ts';
import { portOfStandIn } from '../../placeholders/stand-ins.ts';
import type { Traffic } from '../gate/traffic.ts';
import { StandIns } from '../outside/stand-ins.ts';
import { type Interception, RUNNER } from './fabric.ts';
import type { GateProxy, Surroundings } from './gate-proxy.ts';
import type { NodeProcesses } from './processes.ts';
import { findHolders, tcpSockets } from './reach.ts';

export class OutsidePorts {
  readonly standIns: StandIns;
  readonly #surroundings: Surroundings;
  readonly #hosts = new Map<string, Interception>();
  readonly #sockets = new Set<Socket>();
  /** Below zero, because the gate counts its own connections upwards. */
  #connections = 0;

  /** Undefined if the target has no stand-in. */
  static async open(
    surroundings: Surroundings,
    proxy: GateProxy | undefined,
    processes: ReadonlyMap<NodeId, NodeProcesses> = new Map(),
  ): Promise<OutsidePorts | undefined> {
    const { request, fabric, clock } = surroundings;
    const outside = request.program.kind === 'service' ? request.program.outside : undefined;
    if (outside === undefined) return undefined;
    if (fabric.intercept === undefined) throw new Error(`the network ${fabric.name} has no place for a stand-in`);
    const random = request.random.fork('outside');
    const ports = new OutsidePorts(
      surroundings,
      new StandIns({ outside, clock, random, gate: proxy?.gate, offersTls: false, onFailure: request.onPartFailure }),
    );
    try {
      for (const [host, standIn] of Object.entries(outside)) {
        const accept = (from: NodeId, socket: Socket) =>
          ports.#accept(host, from === RUNNER ? (callerOf(socket, processes) ?? from) : from, socket);
        ports.#hosts.set(host, await fabric.intercept(host, portOfStandIn(standIn), accept));
      }
    } catch (error) {
      ports.close();
      throw error;
    }
    return ports;
  }

  private constructor(surroundings: Surroundings, standIns: StandIns) {
    this.#surroundings = surroundings;
    this.standIns = standIns;
  }

  /** The addresses from which the command and the files of a node are made. */
  addressesFor(self: NodeId, { route }: Addresses): Pick<Addresses, 'route'> {
    return { route: (from, to, port) => this.#hosts.get(to)?.endpointFor(self) ?? route(from, to, port) };
  }

  close(): void {
    for (const host of this.#hosts.values()) host.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #accept(server: string, from: NodeId, socket: Socket): void {
    const { request, clock } = this.#surroundings;
    const ends = { from, server, protocol: 'outside', connection: --this.#connections } as const;
    const record = (way: Traffic['way'], bytes: Buffer, owner?: number): void =>
      request.onTraffic?.({ ...ends, timeNs: clock.now(), way, bytes: bytes.toString('latin1'), request: owner });
    const caller = this.standIns.accept(server, from, {
      write(bytes) {
        if (!socket.writable) return;
        if (!socket.readableEnded) record('delivered', bytes);
        socket.write(bytes);
      },
      end: () => socket.end(),
      reset: () => socket.destroyed || socket.resetAndDestroy(),
      took(call, answer, owner) {
        record('passed', call, owner);
        record('answered', answer);
      },
    });
    this.#sockets.add(socket.setNoDelay(true));
    socket.on('data', (bytes: Buffer) => caller.data(bytes));
    for (const event of ['end', 'error']) socket.on(event, () => caller.ended());
    socket.on('close', () => this.#sockets.delete(socket)).resume();
  }
}

/** An address in a request is the same for all replicas, so on loopback only the other end of the socket tells who calls. */
function callerOf(socket: Socket, processes: ReadonlyMap<NodeId, NodeProcesses>): NodeId | undefined {
  const ends = tcpSockets().filter((one) => one.localPort === socket.remotePort && one.remotePort === socket.localPort);
  for (const [node, own] of processes) {
    const pids = own.find().map(({ pid }) => pid);
    if (findHolders(ends, pids).size > 0) return node;
  }
  return undefined;
}
