/** The addresses that a simulated process can bind and reach, and how its sockets report them. */
import { constants } from 'node:os';
import { isLoopback, isWildcard, LOOPBACK, type Route } from '../../os/bindings.ts';
import type { SocketAddress } from '../../os/sockets.ts';

/** The result of a native method that fails with this code. */
export const errorNumber = (code: string): number => -constants.errno[code as keyof typeof constants.errno];

/** All simulated hosts are in this network, also the clients that are added after a process has started. */
const NETWORK = '10.';
const MAPPED = /^::ffff:(?=\d+\.)/i;

/** An IPv4 address has the form `::ffff:10.0.0.1` in IPv6 sockets. */
export const unmapped = (address: string): string => address.replace(MAPPED, '');

export function describeEnd({ address, port }: SocketAddress, isIpv6: boolean) {
  const isMapped = isIpv6 && !address.includes(':');
  return { address: isMapped ? `::ffff:${address}` : address, family: isIpv6 ? 'IPv6' : 'IPv4', port };
}

/** Where a packet goes. */
export interface Path {
  /** The address of the host. */
  readonly host: string;
  /** The address that the packet is sent to, which is no wildcard. */
  readonly to: string;
  readonly route: Route | undefined;
}

/** The hosts of the cluster, as this process sees them. */
export class Hosts {
  self = '';
  addresses: { readonly [name: string]: string } = {};
  standIns: readonly string[] = [];

  get ownAddress(): string {
    return this.addresses[this.self] ?? LOOPBACK;
  }

  /** The answer of a name server. Names have no case, and may end with a dot. */
  addressOf(name: string): string | undefined {
    const plain = name.toLowerCase().replace(/\.$/, '');
    if (plain === 'localhost') return LOOPBACK;
    return Object.entries(this.addresses).find(([host]) => host.toLowerCase() === plain)?.[1];
  }

  nameOf(address: string): string | undefined {
    if (isLoopback(address)) return 'localhost';
    return Object.keys(this.addresses).find((name) => this.addresses[name] === address);
  }

  canBind(address: string): boolean {
    return isWildcard(address) || isLoopback(address) || address === this.ownAddress;
  }

  /** Returns the number of an error if a socket with the address `bound` cannot send to this one. */
  pathTo(address: string, bound = '0.0.0.0'): Path | number {
    const own = this.ownAddress;
    const given = unmapped(address);
    const loopback = given.includes(':') ? '::1' : LOOPBACK;
    const to = isWildcard(given) ? loopback : given;
    if (isLoopback(to)) return { host: own, to, route: { from: isWildcard(bound) ? loopback : bound, to } };
    if (!to.startsWith(NETWORK)) return errorNumber('ENETUNREACH');
    if (!isLoopback(bound)) return { host: to, to, route: undefined };
    return to === own ? { host: own, to, route: { from: bound, to } } : errorNumber('EINVAL');
  }
}
