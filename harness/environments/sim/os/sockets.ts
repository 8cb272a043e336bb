/** What a simulated process does with its sockets, and what it hears of them. `socket` is a number that the process has chosen. */
import type { Binding, Route } from './bindings.ts';

export interface SocketAddress {
  readonly address: string;
  readonly port: number;
}

export interface SocketEnds {
  readonly local: SocketAddress;
  readonly remote: SocketAddress;
}

/** Where a connection comes from, if that is not the address of the host and a free port. */
export interface Origin {
  readonly route?: Route | undefined;
  readonly port?: number | undefined;
}

/** An idle connection sends probes, and fails if none of them is answered. */
export interface KeepAlive {
  readonly idleSeconds: number;
  readonly intervalSeconds: number;
  readonly probes: number;
}

export type SocketEvent =
  /** A new connection to a server. `socket` is chosen by the simulation, and negative. */
  | readonly ['accepted', socket: number, server: number, ends: SocketEnds]
  | readonly ['connected', socket: number, local: SocketAddress]
  | readonly ['data', socket: number, bytes: Uint8Array]
  /** The other side sends no more data. */
  | readonly ['ended', socket: number]
  /** The answer to the effect `drain`. */
  | readonly ['drained', socket: number]
  /** The connection is broken; `code` is that of the operating system, such as ECONNRESET. */
  | readonly ['failed', socket: number, code: string]
  | readonly ['datagram', socket: number, bytes: Uint8Array, remote: SocketAddress]
  /** The host that a datagram was sent to has no socket with this port. */
  | readonly ['unreachable', socket: number, remote: SocketAddress];

/** An effect on a TCP socket. `close` also closes a server. */
export type ConnectionEffect =
  | readonly ['connect', socket: number, to: SocketAddress, origin: Origin, client: string]
  | readonly ['keepAlive', socket: number, times: KeepAlive | undefined]
  | readonly ['userTimeout', socket: number, ms: number]
  | readonly ['send', socket: number, bytes: Uint8Array]
  /** Asks for the event `drained` when the send buffer has space again. */
  | readonly ['drain', socket: number]
  /** The process reads no more data until `resume`, so that the window of the connection can close. */
  | readonly ['pause', socket: number]
  | readonly ['resume', socket: number]
  /** Sends no more data. */
  | readonly ['finish', socket: number]
  /** `isReset`: the other side gets ECONNRESET, and not the end of the data. */
  | readonly ['close', socket: number, isReset?: boolean];

export type DatagramEffect =
  | readonly ['sendDatagram', socket: number, bytes: Uint8Array, to: SocketAddress, route: Route | undefined]
  | readonly ['receiveBuffer', socket: number, size: number]
  | readonly ['closeDatagrams', socket: number];

/** A request whose answer the process waits for. */
export type SocketRequest =
  /** Gives a UDP socket its port. The answer is EADDRINUSE if another socket has it, unless both are shared. */
  | readonly ['bind', socket: number, binding: Binding, client: string]
  /** For a TCP socket. The answer is its port, a free one in place of 0, or undefined if a server has it. */
  | readonly ['choosePort', binding: Binding, client: string]
  /** The answer is EADDRINUSE if another server has the port. */
  | readonly ['listen', socket: number, binding: Binding, backlog: number];
