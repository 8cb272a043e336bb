/** The UDP sockets of a simulated process. */
import type { Incarnation } from '../host.ts';
import type { HostNetwork } from './process-host.ts';
import type { DatagramEffect, SocketEvent, SocketRequest } from './sockets.ts';
import type { UdpSocket } from './udp.ts';

/** The default of Linux (net.core.rmem_default). What a paused process does not read is lost when it is full. */
const RECEIVE_BUFFER_SIZE = 212_992;

export class ProcessDatagrams {
  readonly #environment: HostNetwork;
  readonly #deliver: (incarnation: Incarnation, event: SocketEvent) => void;
  readonly #sockets = new Map<number, UdpSocket>();
  readonly #bufferSizes = new Map<number, number>();

  constructor(environment: HostNetwork, deliver: (incarnation: Incarnation, event: SocketEvent) => void) {
    this.#environment = environment;
    this.#deliver = deliver;
  }

  /** Returns the code of an error if the port is in use. */
  bind([, number, binding, client]: Extract<SocketRequest, readonly ['bind', ...unknown[]]>) {
    const { incarnation, udp } = this.#environment.hostOf(client);
    let unreadBytes = 0;
    const socket = udp.bind(binding, {
      received: (from, fromPort, payload, route) => {
        if (unreadBytes > (this.#bufferSizes.get(number) ?? RECEIVE_BUFFER_SIZE)) return;
        unreadBytes += payload.length;
        const remote = { address: route?.from ?? this.#environment.addressOf(from), port: fromPort };
        incarnation.handle(() => {
          unreadBytes -= payload.length;
          this.#deliver(incarnation, ['datagram', number, payload, remote]);
        }, from);
      },
      unreachable: (host, unreachablePort, route) => {
        const remote = { address: route?.from ?? this.#environment.addressOf(host), port: unreachablePort };
        this.#deliver(incarnation, ['unreachable', number, remote]);
      },
    });
    if (socket === undefined) return 'EADDRINUSE';
    this.#sockets.set(number, socket);
    return undefined;
  }

  setBufferSize(number: number, size: number): void {
    this.#bufferSizes.set(number, size);
  }

  send([, number, bytes, { address, port }, route]: Extract<
    DatagramEffect,
    readonly ['sendDatagram', ...unknown[]]
  >): void {
    const host = this.#environment.hostNamed(address);
    if (host !== undefined) this.#sockets.get(number)?.send(host, port, bytes, route);
  }

  close(number: number): void {
    this.#sockets.get(number)?.close();
    this.#sockets.delete(number);
    this.#bufferSizes.delete(number);
  }

  closeAll(): void {
    for (const number of this.#sockets.keys()) this.close(number);
  }
}
