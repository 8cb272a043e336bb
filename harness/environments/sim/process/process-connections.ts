/** The TCP sockets of a simulated process: servers and connections. */
import type { NodeId } from '../../../../targets/runtime.ts';
import { NS_PER_S } from '../../../core/time.ts';
import type { Incarnation } from '../host.ts';
import type { BlockingRequest, ConnectionEffect, ProcessEvent } from './protocol.ts';
import type { ConnectionListener, TcpConnection, TcpStack } from './tcp.ts';

/** Linux gives up an address of its network at which nobody answers after this time. */
const UNREACHABLE_NS = 3 * NS_PER_S;
const MAX_READ_SIZE = 65_536;

interface ConnectionEnvironment {
  /** The host on which a client runs, or that of the service. */
  hostOf(client: string): { readonly incarnation: Incarnation; readonly tcp: TcpStack };
  hostNamed(name: string): NodeId | undefined;
  addressOf(host: NodeId): string;
}

type Named<Message, Name> = Extract<Message, readonly [Name, ...unknown[]]>;

export class ProcessConnections {
  readonly #environment: ConnectionEnvironment;
  readonly #deliver: (event: ProcessEvent) => void;
  readonly #connections = new Map<number, TcpConnection>();
  /** The functions that close the servers. */
  readonly #servers = new Map<number, () => void>();
  /** Events of connections that the process does not read now. */
  readonly #unread = new Map<number, (() => void)[]>();
  #accepted = 0;

  /** `deliver` is called as an event of an incarnation. */
  constructor(environment: ConnectionEnvironment, deliver: (event: ProcessEvent) => void) {
    this.#environment = environment;
    this.#deliver = deliver;
  }

  /** Returns the port, or undefined if it is in use. As with SO_REUSEADDR, only a server that listens occupies it. */
  choosePort([, binding, client]: Named<BlockingRequest, 'choosePort'>): string | undefined {
    const { tcp } = this.#environment.hostOf(client);
    if (binding.port === 0) return String(tcp.freePort());
    return tcp.listeners.isFree(binding) ? String(binding.port) : undefined;
  }

  /** Returns the code of an error if the port is in use. */
  listen([, server, binding, backlog]: Named<BlockingRequest, 'listen'>): string | undefined {
    const { incarnation, tcp } = this.#environment.hostOf('');
    let waiting = 0;
    const close = tcp.listeners.add({
      ...binding,
      isFull: () => waiting > backlog,
      accept: (connection) => {
        const socket = -++this.#accepted;
        this.#connections.set(socket, connection);
        const { route, peer, peerPort, port } = connection;
        const remote = { address: route?.from ?? this.#environment.addressOf(peer), port: peerPort };
        const local = { address: route?.to ?? this.#environment.addressOf(incarnation.host.id), port };
        waiting++;
        incarnation.handle(() => {
          waiting--;
          this.#deliver(['accepted', socket, server, { local, remote }]);
        }, peer);
        return this.#listenerOf(socket, incarnation, peer);
      },
    });
    if (close === undefined) return 'EADDRINUSE';
    this.#servers.set(server, close);
    return undefined;
  }

  apply(effect: ConnectionEffect): void {
    const [, socket] = effect;
    const connection = this.#connections.get(socket);
    switch (effect[0]) {
      case 'connect':
        this.#connect(effect);
        return;
      case 'send':
        connection?.send(effect[2]);
        return;
      case 'drain':
        connection?.onDrained(() =>
          this.#environment.hostOf('').incarnation.handle(() => this.#deliver(['drained', socket])),
        );
        return;
      case 'keepAlive':
        connection?.setKeepAlive(effect[2]);
        return;
      case 'userTimeout':
        connection?.setUserTimeout(effect[2]);
        return;
      case 'pause':
        this.#unread.set(socket, this.#unread.get(socket) ?? []);
        return;
      case 'resume':
        this.#resume(socket);
        return;
      case 'finish':
        connection?.finish();
        return;
      case 'close':
        if (effect[2]) connection?.reset();
        else connection?.close();
        this.#servers.get(socket)?.();
        for (const sockets of [this.#connections, this.#servers, this.#unread]) sockets.delete(socket);
    }
  }

  closeAll(): void {
    for (const socket of [...this.#servers.keys(), ...this.#connections.keys()]) this.apply(['close', socket]);
  }

  #resume(socket: number): void {
    const unread = this.#unread.get(socket) ?? [];
    this.#unread.delete(socket);
    for (const read of unread) read();
  }

  #connect([, socket, { address, port }, origin, client]: Named<ConnectionEffect, 'connect'>): void {
    const { incarnation, tcp } = this.#environment.hostOf(client);
    const fail = (afterNs: number, code: string): void =>
      void incarnation.handleAfter(afterNs, () => this.#deliver(['failed', socket, code]));
    const peer = this.#environment.hostNamed(address);
    if (peer === undefined) fail(UNREACHABLE_NS, 'EHOSTUNREACH');
    else if (origin.port !== undefined && tcp.isConnected(peer, port, origin.port)) fail(0, 'EADDRNOTAVAIL');
    else this.#connections.set(socket, tcp.connect(peer, port, this.#listenerOf(socket, incarnation, peer), origin));
  }

  #listenerOf(socket: number, incarnation: Incarnation, peer: NodeId): ConnectionListener {
    const deliver = (event: ProcessEvent): void => incarnation.handle(() => this.#deliver(event), peer);
    const deliverInOrder = (read: () => void): void => {
      const unread = this.#unread.get(socket);
      if (unread === undefined) incarnation.handle(read, peer);
      else unread.push(() => incarnation.handle(read, peer));
    };
    return {
      connected: () => {
        const { route, port = 0 } = this.#connections.get(socket) ?? {};
        const address = route?.from ?? this.#environment.addressOf(incarnation.host.id);
        deliver(['connected', socket, { address, port }]);
      },
      data: (bytes, release) =>
        deliverInOrder(() => {
          release();
          this.#deliver(['data', socket, bytes]);
        }),
      ended: () => deliverInOrder(() => this.#deliver(['ended', socket])),
      failed: (code) => {
        // What has arrived before can still be read.
        this.#resume(socket);
        deliver(['failed', socket, code]);
      },
    };
  }
}

/** Data that arrives while a process is busy is read as one chunk. Undefined if the events cannot be joined. */
export function joinReads(first: ProcessEvent | undefined, second: ProcessEvent): ProcessEvent | undefined {
  if (first?.[0] !== 'data' || second[0] !== 'data' || first[1] !== second[1]) return undefined;
  if (first[2].length + second[2].length > MAX_READ_SIZE) return undefined;
  const bytes = new Uint8Array(first[2].length + second[2].length);
  bytes.set(first[2]);
  bytes.set(second[2], first[2].length);
  return ['data', first[1], bytes];
}
