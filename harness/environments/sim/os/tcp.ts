/**
 * TCP on a simulated host: its ports and listeners, and which connection gets a segment. It belongs to the operating system of
 * the host: it still answers while a process is paused, and closes the connections of a process that was killed.
 * tcp-connection.ts has the protocol of one connection.
 */
import type { NodeId } from '../../../../targets/runtime.ts';
import type { Random } from '../../../core/random.ts';
import type { Scheduler } from '../scheduler.ts';
import { type Binding, Bindings, decodeRoute, EPHEMERAL_PORTS, encodeRoute } from './bindings.ts';
import type { Origin } from './sockets.ts';
import {
  type Arriving,
  type BreakableEnd,
  Connection,
  type ConnectionListener,
  type Ends,
  type TcpConnection,
} from './tcp-connection.ts';
import { decodeSegment, EMPTY, encode, HEADER_SIZE, type Segment, type SegmentPool } from './tcp-segment.ts';

interface StackOptions {
  readonly pool?: SegmentPool | undefined;
  readonly random: Random;
  readonly scheduler: Scheduler;
  send(to: NodeId, bytes: Uint8Array): void;
  readonly arriving?: Arriving;
}

interface Listener extends Binding {
  /** Whether too many connections wait for the process. Then the host does not answer further ones. */
  isFull?(): boolean;
  accept(connection: TcpConnection): ConnectionListener;
}

export class TcpStack {
  readonly listeners = new Bindings<Listener>();
  /** Set on the host of a stand-in, which has no `listeners`. */
  onAnyPort: Listener['accept'] | undefined;
  readonly #options: StackOptions;
  /** By their peer, and then by both ports. */
  readonly #connections = new Map<NodeId, Map<number, Connection>>();
  #nextPort: number;

  constructor(options: StackOptions) {
    this.#options = options;
    this.#nextPort = options.random.int(EPHEMERAL_PORTS.count);
  }

  freePort(): number {
    for (;;) {
      const port = EPHEMERAL_PORTS.first + (this.#nextPort++ % EPHEMERAL_PORTS.count);
      if (this.listeners.on(port).length === 0) return port;
    }
  }

  isConnected(peer: NodeId, peerPort: number, port: number): boolean {
    return this.endAt(peer, peerPort, port) !== undefined;
  }

  endAt(peer: NodeId, peerPort: number, port: number): BreakableEnd | undefined {
    return this.#connections.get(peer)?.get(keyOf(peerPort, port));
  }

  ends(): readonly BreakableEnd[] {
    return [...this.#connections.values()].flatMap((ofPeer) => [...ofPeer.values()]);
  }

  connect(peer: NodeId, peerPort: number, listener: ConnectionListener, origin: Origin = {}): TcpConnection {
    const { route, port = this.freePort() } = origin;
    const connection = this.#open({ peer, peerPort, port, route });
    connection.listener = listener;
    connection.enqueue('SYN', encodeRoute(route));
    return connection;
  }

  /** Returns false for data that a break of its connection has taken. */
  receive(from: NodeId, bytes: Uint8Array): boolean {
    const segment = decodeSegment(bytes);
    const { type, fromPort, toPort } = segment;
    const connection = this.#connections.get(from)?.get(keyOf(fromPort, toPort));
    if (connection !== undefined) connection.receive(segment);
    else if (type === 'SYN') this.#accept(from, segment);
    else if (type !== 'RST') this.#reset(from, toPort, fromPort);
    return !connection?.hasLost(segment);
  }

  /** As a power failure does. A peer learns of it only when it sends something after the boot, which gets a reset. */
  forgetConnections(): void {
    for (const ofPeer of this.#connections.values()) for (const connection of ofPeer.values()) connection.vanish();
  }

  #accept(peer: NodeId, syn: Segment): void {
    const { fromPort: peerPort, toPort: port } = syn;
    const route = decodeRoute(syn.payload);
    const { onAnyPort } = this;
    if (onAnyPort !== undefined) {
      const accepted = this.#open({ peer, peerPort, port, route });
      accepted.accept(syn, () => Object.assign(accepted, { listener: onAnyPort(accepted) }));
      return;
    }
    const listeners = this.listeners.receivers(port, route);
    const listener = listeners[listeners.length > 1 ? this.#options.random.int(listeners.length) : 0];
    if (listener === undefined) this.#reset(peer, port, peerPort);
    if (listener === undefined || listener.isFull?.()) return;
    const accepted = this.#open({ peer, peerPort, port, route });
    accepted.accept(syn, () => {
      if (this.listeners.on(port).includes(listener)) accepted.listener = listener.accept(accepted);
      else accepted.reset();
    });
  }

  #open(ends: Ends): Connection {
    const { scheduler, random, arriving } = this.#options;
    const [ofPeer, key] = [
      this.#connections.get(ends.peer) ?? new Map<number, Connection>(),
      keyOf(ends.peerPort, ends.port),
    ];
    const connection = new Connection(ends, {
      scheduler,
      random,
      arriving,
      transmit: (segment) => this.#transmit(ends.peer, segment),
      forget: () => ofPeer.delete(key),
    });
    this.#connections.set(ends.peer, ofPeer.set(key, connection));
    return connection;
  }

  #reset(to: NodeId, fromPort: number, toPort: number): void {
    this.#transmit(to, { type: 'RST', fromPort, toPort, sequence: 0, acknowledged: 0, window: 0, payload: EMPTY });
  }

  #transmit(to: NodeId, segment: Segment): void {
    const size = HEADER_SIZE + segment.payload.length;
    const pooled = size > HEADER_SIZE ? this.#options.pool?.take(size) : undefined;
    this.#options.send(to, encode(segment, pooled ?? new Uint8Array(size)));
  }
}

const keyOf = (peerPort: number, port: number): number => (peerPort << 16) | port;
