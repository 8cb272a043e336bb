/** A UDP socket of a program, without multicast and broadcast. */

import type { SocketEvent } from '../../os/sockets.ts';
import { fail, unsupported } from '../linux.ts';
import type { System } from '../system.ts';
import { encodeAddress, type Internet, type Port, type Way } from './internet.ts';
import { AF, DatagramSocket, type SocketKind } from './socket.ts';

const [MAX_SIZE, FIRST_MULTICAST] = [65_507, 224];

export class UdpSocket extends DatagramSocket {
  readonly #internet: Internet;
  readonly #id: number;
  #bound: Port | undefined;
  #way: Way | undefined;

  constructor(system: System, kind: SocketKind, internet: Internet) {
    super(system, kind);
    this.#internet = internet;
    this.#id = internet.register((event) => this.#receive(event));
  }

  override get description(): string {
    return `UDP ${this.#internet.describe(this, this.peerName() ?? this.lastPeer)}`;
  }

  ownName(): Buffer {
    return encodeAddress(
      this.kind.family,
      this.#bound && { ...this.#bound, address: this.#way?.from ?? this.#bound.address },
    );
  }

  peerName(): Buffer | undefined {
    return this.#way && encodeAddress(this.kind.family, this.#way.to);
  }

  bind(address?: Buffer): 0 {
    const port = this.#bound === undefined ? this.#internet.bind(this, address) : fail('EINVAL');
    this.#bound = port;
    this.system.later(() => this.#internet.datagrams.bind(['bind', this.#id, port, '']));
    return 0;
  }

  connect(address: Buffer): 0 {
    this.#way = address.readUInt16LE() === AF.UNSPEC ? undefined : this.#wayTo(address);
    return 0;
  }

  override shutDown(reads: boolean, writes: boolean): 0 {
    super.shutDown(reads, writes);
    return this.#way === undefined ? fail('ENOTCONN') : 0;
  }

  override released(): void {
    this.#bound?.free();
    this.#internet.receivers.delete(this.#id);
    this.system.later(() => this.#internet.datagrams.close(this.#id));
  }

  protected transmit(bytes: Buffer, to: Buffer | undefined): number {
    const { host, route } = to === undefined ? (this.#way ?? fail('EDESTADDRREQ')) : this.#wayTo(to);
    this.lastPeer = to;
    if (bytes.length > MAX_SIZE) fail('EMSGSIZE');
    if (Number.parseInt(host.address, 10) >= FIRST_MULTICAST || host.address.endsWith('.255.255'))
      unsupported('for multicast or broadcast', 'ENETUNREACH');
    this.system.later(() => this.#internet.datagrams.send(['sendDatagram', this.#id, bytes, host, route]));
    return bytes.length;
  }

  #wayTo(address: Buffer): Way {
    if (this.#bound === undefined) this.bind();
    return this.#internet.wayTo(this, address, this.#bound);
  }

  #receive(event: SocketEvent): void {
    if (event[0] !== 'datagram' && event[0] !== 'unreachable') return;
    const from = encodeAddress(this.kind.family, event[0] === 'datagram' ? event[3] : event[2]);
    const isPeer = this.peerName()?.equals(from);
    if (event[0] === 'datagram' && isPeer !== false && !this.isFull) this.enqueue(event[2], from);
    if (event[0] !== 'unreachable' || !isPeer) return;
    this.error = 'ECONNREFUSED';
    this.update();
  }
}
