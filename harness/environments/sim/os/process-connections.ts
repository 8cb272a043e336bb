/** The TCP sockets of a simulated process: servers and connections. */
import type { NodeId } from '../../../../targets/runtime.ts';
import { NS_PER_S } from '../../../core/time.ts';
import type { Incarnation } from '../host.ts';
import type { HostNetwork } from './process-host.ts';
import type { ConnectionEffect, SocketEvent, SocketRequest } from './sockets.ts';
import type { ConnectionListener, TcpConnection } from './tcp-connection.ts';

/** Linux gives up an address of its network at which nobody answers after this time. */
const UNREACHABLE_NS = 3 * NS_PER_S;

type Named<Message, Name> = Extract<Message, readonly [Name, ...unknown[]]>;

export class ProcessConnections {
  readonly #environment: HostNetwork;
  readonly #deliver: (event: SocketEvent) => void;
  readonly #connections = new Map<number, TcpConnection>();
  /** The functions that close the servers. */
  readonly #servers = new Map<number, () => void>();
  /** Events of connections that the process does not read now. */
  readonly #unread = new Map<number, (() => void)[]>();
  #accepted = 0;

  /** `deliver` is called as an event of an incarnation. */
  constructor(environment: HostNetwork, deliver: (event: SocketEvent) => void) {
    this.#environment = environment;
    this.#deliver = deliver;
  }

  /** Returns the port, or undefined if it is in use. As with SO_REUSEADDR, only a server that listens occupies it. */
  choosePort([, binding, client]: Named<SocketRequest, 'choosePort'>): string | undefined {
    const { tcp } = this.#environment.hostOf(client);
    if (binding.port === 0) return String(tcp.freePort());
    return tcp.listeners.isFree(binding) ? String(binding.port) : undefined;
  }

  /** Returns the code of an error if the port is in use. */
  listen([, server, binding, backlog]: Named<SocketRequest, 'listen'>): string | undefined {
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
    const deliver = (event: SocketEvent): void => incarnation.handle(() => this.#deliver(event), peer);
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
