/**
 * UDP on a simulated host: datagrams between ports, which the network may lose, duplicate and reorder. Like TCP it
 * belongs to the operating system of the host: it answers a datagram to a port without a socket with an ICMP message,
 * also when no process runs. There is no multicast and no broadcast.
 */
import type { NodeId } from '../../../../targets/runtime.ts';
import { type Binding, Bindings, decodeRoute, encodeRoute, type Route } from './bindings.ts';

/** The first byte of a message. Segments of TCP begin with smaller numbers. */
const DATAGRAM = 64;
const UNREACHABLE = 65;
/** The type, two ports, and the length of the route, which follows. */
const HEADER_SIZE = 6;

/** What a process learns about its socket. */
export interface DatagramListener {
  received(from: NodeId, fromPort: number, payload: Uint8Array, route?: Route): void;
  /** An earlier datagram has reached a host on which no socket has this port. */
  unreachable(host: NodeId, port: number, route?: Route): void;
}

export interface UdpSocket {
  send(to: NodeId, toPort: number, payload: Uint8Array, route?: Route): void;
  close(): void;
}

interface BoundSocket extends Binding {
  readonly listener: DatagramListener;
}

export class UdpStack {
  readonly #send: (to: NodeId, bytes: Uint8Array) => void;
  /** If several share a port, the last one receives. */
  readonly #sockets = new Bindings<BoundSocket>();

  constructor(send: (to: NodeId, bytes: Uint8Array) => void) {
    this.#send = send;
  }

  /** Returns undefined if the port is in use. */
  bind(binding: Binding, listener: DatagramListener): UdpSocket | undefined {
    const close = this.#sockets.add({ ...binding, listener });
    if (close === undefined) return undefined;
    const fromPort = binding.port;
    return {
      send: (to, toPort, payload, route) => this.#transmit(DATAGRAM, { to, fromPort, toPort, payload, route }),
      close,
    };
  }

  receive(from: NodeId, bytes: Uint8Array): void {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const [fromPort, toPort, start] = [view.getUint16(1), view.getUint16(3), HEADER_SIZE + view.getUint8(5)];
    const route = decodeRoute(bytes.subarray(HEADER_SIZE, start));
    const listener = this.#sockets.receivers(toPort, route).at(-1)?.listener;
    if (bytes[0] === UNREACHABLE) listener?.unreachable(from, fromPort, route);
    else if (listener !== undefined) listener.received(from, fromPort, bytes.subarray(start), route);
    else {
      const back = route && { from: route.to, to: route.from };
      this.#transmit(UNREACHABLE, {
        to: from,
        fromPort: toPort,
        toPort: fromPort,
        payload: new Uint8Array(0),
        route: back,
      });
    }
  }

  #transmit(type: number, { to, fromPort, toPort, payload, route }: Datagram): void {
    const addresses = encodeRoute(route);
    const bytes = new Uint8Array(HEADER_SIZE + addresses.length + payload.length);
    const view = new DataView(bytes.buffer);
    view.setUint8(0, type);
    view.setUint16(1, fromPort);
    view.setUint16(3, toPort);
    view.setUint8(5, addresses.length);
    bytes.set(addresses, HEADER_SIZE);
    bytes.set(payload, HEADER_SIZE + addresses.length);
    this.#send(to, bytes);
  }
}

interface Datagram {
  readonly to: NodeId;
  readonly fromPort: number;
  readonly toPort: number;
  readonly payload: Uint8Array;
  readonly route: Route | undefined;
}

/** Whether a message belongs to UDP and not to TCP. */
export const isDatagram = (bytes: Uint8Array): boolean => (bytes[0] ?? 0) >= DATAGRAM;

/** Undefined for a message of ICMP. */
export const datagramPayload = (bytes: Uint8Array): Uint8Array | undefined =>
  bytes[0] === DATAGRAM ? bytes.subarray(HEADER_SIZE + (bytes[HEADER_SIZE - 1] ?? 0)) : undefined;

/** The name of a message for diagrams. */
export const datagramName = (bytes: Uint8Array): string => (bytes[0] === UNREACHABLE ? 'ICMP' : 'UDP');
