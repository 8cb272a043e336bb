/** The rules of Linux for the addresses of sockets: who receives a packet, and who may share a port. For TCP and UDP. */

export const LOOPBACK = '127.0.0.1';
export const isLoopback = (address: string): boolean => address === '::1' || address.startsWith('127.');
export const isWildcard = (address: string): boolean => address === '::' || address === '0.0.0.0';

export const EPHEMERAL_PORTS = { first: 32_768, count: 28_000 } as const;

/** The address and port of a socket. An address that is no loopback and no wildcard is that of the host. */
export interface Binding {
  readonly address: string;
  readonly port: number;
  /** Sockets can share a port if all of them allow it. */
  readonly isShared?: boolean;
  readonly isIpv6Only?: boolean;
}

/** The addresses of a packet of which one is a loopback address. Other packets have the addresses of their hosts. */
export interface Route {
  readonly from: string;
  readonly to: string;
}

export const encodeRoute = (route: Route | undefined): Uint8Array =>
  new TextEncoder().encode(route === undefined ? '' : `${route.from} ${route.to}`);

export function decodeRoute(bytes: Uint8Array): Route | undefined {
  if (bytes.length === 0) return undefined;
  const [from = '', to = ''] = new TextDecoder().decode(bytes).split(' ');
  return { from, to };
}

/** Whether the socket receives what is sent to this address. Without one, the address of the host is meant. */
function covers({ address, isIpv6Only }: Binding, to = ''): boolean {
  if (address === '::') return !isIpv6Only || to.includes(':');
  if (address === '0.0.0.0') return !to.includes(':');
  return isLoopback(address) ? address === to : !isLoopback(to) && !isWildcard(to);
}

/** The sockets of a host that have a port. */
export class Bindings<Socket extends Binding> {
  readonly #byPort = new Map<number, readonly Socket[]>();

  on(port: number): readonly Socket[] {
    return this.#byPort.get(port) ?? [];
  }

  isFree(wanted: Binding): boolean {
    const overlaps = (other: Binding): boolean => covers(other, wanted.address) || covers(wanted, other.address);
    return this.on(wanted.port).every((other) => (wanted.isShared && other.isShared) || !overlaps(other));
  }

  /** Returns a function that removes the socket, or undefined if its port is in use. */
  add(socket: Socket): (() => void) | undefined {
    if (!this.isFree(socket)) return undefined;
    const { port } = socket;
    this.#byPort.set(port, [...this.on(port), socket]);
    return () => {
      const left = this.on(port).filter((other) => other !== socket);
      if (left.length === 0) this.#byPort.delete(port);
      else this.#byPort.set(port, left);
    };
  }

  /** The sockets that can receive a packet. One with the exact address wins over those with a wildcard. */
  receivers(port: number, route: Route | undefined): readonly Socket[] {
    const found = this.on(port).filter((socket) => covers(socket, route?.to));
    const exact = found.filter(({ address }) => !isWildcard(address));
    return exact.length > 0 ? exact : found;
  }
}
