/**
 * The addresses and ports of a node, and the way from its sockets to TCP and UDP of its host. As for simulated Node.js
 * processes, a host has an address of IPv4, and of IPv6 only ::1.
 */
import { type Binding, Bindings, isLoopback, isWildcard, LOOPBACK, type Route } from '../../os/bindings.ts';
import { ProcessConnections } from '../../os/process-connections.ts';
import { ProcessDatagrams } from '../../os/process-datagrams.ts';
import type { SocketAddress, SocketEvent } from '../../os/sockets.ts';
import { fail, pack, unsupported } from '../linux.ts';
import type { System } from '../system.ts';
import { AF, SOCK, type Socket } from './socket.ts';

const IPV6 = { '::': '0'.repeat(32), '::1': '1'.padStart(32, '0'), mapped: 'ffff'.padStart(24, '0') } as const;
const FAMILY_SIZE = 2;

export const bytesOfAddress = (address: string): Buffer => Buffer.from(address.split('.').map(Number));

export function encodeAddress(family: number, { address, port }: SocketAddress = { address: '::', port: 0 }): Buffer {
  const head = pack('211', family, port >> 8, port & 255);
  if (family === AF.INET) return Buffer.concat([head, bytesOfAddress(address)], 16);
  const hex =
    address === '::' || address === '::1' ? IPV6[address] : IPV6.mapped + bytesOfAddress(address).toString('hex');
  return Buffer.concat([head, pack('4'), Buffer.from(hex, 'hex')], 28);
}

/** An address of IPv6 that no host has comes back as its digits. */
function decodeAddress({ kind }: Socket, bytes: Buffer): SocketAddress {
  const family = bytes.readUInt16LE() || kind.family;
  if (bytes.length < (family === AF.INET6 ? 24 : 16)) fail('EINVAL');
  if (family !== kind.family && !(family === AF.INET && kind.type === SOCK.DGRAM)) fail('EAFNOSUPPORT');
  const port = bytes.readUInt16BE(2);
  if (family === AF.INET) return { address: bytes.subarray(4, 8).join('.'), port };
  const hex = bytes.toString('hex', 8, 24);
  if (hex.startsWith(IPV6.mapped)) return { address: bytes.subarray(20, 24).join('.'), port };
  return { address: Object.entries(IPV6).find(([, known]) => known === hex)?.[0] ?? hex, port };
}

export interface Port extends Binding {
  free(): void;
}

export interface Way {
  readonly from: string;
  readonly to: SocketAddress;
  /** As the network of the simulation takes them. */
  readonly host: SocketAddress;
  readonly route: Route | undefined;
}

export class Internet {
  readonly connections: ProcessConnections;
  readonly datagrams: ProcessDatagrams;
  readonly receivers = new Map<number, (event: SocketEvent) => void>();
  readonly #system: System;
  /** The host learns of a port only at the end of the turn, so the node keeps these itself. */
  readonly #ports = {
    bound: new Bindings(),
    listening: new Bindings<Binding & { readonly socket: Socket }>(),
    udp: new Bindings(),
  };
  #lastId = 0;

  constructor(system: System) {
    this.#system = system;
    this.connections = new ProcessConnections(system.network, (event) => this.#deliver(event));
    this.datagrams = new ProcessDatagrams(system.network, (incarnation, event) =>
      incarnation.handle(() => this.#deliver(event)),
    );
  }

  /** Returns the number by which the host knows the socket. */
  register(receiver: (event: SocketEvent) => void, id = ++this.#lastId): number {
    this.receivers.set(id, receiver);
    return id;
  }

  /** Without an address, the socket gets a free port. */
  bind(socket: Socket, given: Buffer = encodeAddress(socket.kind.family)): Port {
    const { address, port } = decodeAddress(socket, given);
    if (!isWildcard(address) && !isLoopback(address) && address !== this.#system.address)
      return socket.hints.get('IP_FREEBIND') ? unsupported('with IP_FREEBIND') : fail('EADDRNOTAVAIL');
    const { reusesAddress, reusesPort, isIpv6Only } = socket.settings;
    const ports = this.#ports[socket.kind.type === SOCK.STREAM ? 'bound' : 'udp'];
    const binding = { address, port, isShared: Boolean(reusesAddress || reusesPort), isIpv6Only: isIpv6Only !== 0 };
    while (port === 0 && (binding.port === 0 || ports.on(binding.port).length > 0))
      binding.port = this.#system.host.tcp.freePort();
    if (ports === this.#ports.bound) this.listen(socket, binding).free();
    return { ...binding, free: ports.add(binding) ?? fail('EADDRINUSE') };
  }

  listen(socket: Socket, bound: Binding): Port {
    const binding = { ...bound, socket, isShared: socket.settings.reusesPort !== 0 };
    return { ...binding, free: this.#ports.listening.add(binding) ?? fail('EADDRINUSE') };
  }

  listenerAt(port: number, route: Route | undefined): Socket | undefined {
    const all = this.#ports.listening.receivers(port, route);
    return all.length === 0 ? undefined : this.#system.random.pick(all).socket;
  }

  wayTo(socket: Socket, given: Buffer, bound: Binding | undefined): Way {
    const { address: named, port } = decodeAddress(socket, given);
    const address = { '::': '::1', '0.0.0.0': LOOPBACK }[named] ?? named;
    if (!isLoopback(address) && !address.includes('.')) fail('ENETUNREACH');
    const own = this.#system.address;
    const usual = address === '::1' ? address : isLoopback(address) ? LOOPBACK : own;
    const from = bound === undefined || isWildcard(bound.address) ? usual : bound.address;
    if (isLoopback(from) && !isLoopback(address) && address !== own) fail('EINVAL');
    const route = isLoopback(from) || isLoopback(address) ? { from, to: address } : undefined;
    return { from, to: { address, port }, host: { address: route ? own : address, port }, route };
  }

  /** Such as `:2380 with n2:40112`. A socket without a peer has no name of one, or only its family. */
  describe(socket: Socket, peerName: Buffer | undefined): string {
    const own = `:${decodeAddress(socket, socket.ownName()).port}`;
    if (peerName === undefined || peerName.length <= FAMILY_SIZE) return own;
    const { address, port } = decodeAddress(socket, peerName);
    return `${own} with ${this.#system.network.hostNamed(address) ?? address}:${port}`;
  }

  closeAll(): void {
    this.connections.closeAll();
    this.datagrams.closeAll();
  }

  #deliver(event: SocketEvent): void {
    const receiver = this.receivers.get(Number(event[event[0] === 'accepted' ? 2 : 1]));
    if (receiver === undefined && event[0] === 'accepted') this.connections.apply(['close', event[1], true]);
    receiver?.(event);
    this.#system.wake();
  }
}
