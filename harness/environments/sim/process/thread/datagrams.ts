/**
 * Replaces the native object of `dgram.Socket` by a UDP socket of the simulated host. The class itself is that of
 * Node.js.
 */
import { AsyncResource } from 'node:async_hooks';
import { constants } from 'node:os';
import { EPHEMERAL_PORTS } from '../../os/bindings.ts';
import type { SocketAddress } from '../../os/sockets.ts';
import { describeEnd, type Hosts, unmapped } from './addresses.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { internalBinding, replace } from './replace.ts';
import { refuseCall } from './unsupported.ts';

const { EADDRINUSE, EADDRNOTAVAIL, EINVAL, EMSGSIZE, ENETUNREACH, ECONNREFUSED } = constants.errno;
const MAX_PAYLOAD = 65_507;
/** The default of Linux, and the most that a program can ask for. It gets twice what it asks for. */
const BUFFER_SIZE = 212_992;
const MIN_BUFFER_SIZES = { receive: 2_304, send: 4_608 } as const;
const MAX_TTL = 255;
const GROUP = /^(?:22[4-9]|23\d)\.|^255\.255\.255\.255$|^10\.255\.255\.255$|^ff/i;

/** The native object. */
interface NativeSocket {
  onmessage(size: number, handle: NativeSocket, bytes?: Buffer, remote?: object): void;
  close(done?: () => void): void;
}

const { UDP, constants: FLAGS } = internalBinding<{
  readonly UDP: { readonly prototype: NativeSocket };
  readonly constants: {
    readonly UV_UDP_IPV6ONLY: number;
    readonly UV_UDP_REUSEADDR: number;
    readonly UV_UDP_REUSEPORT?: number;
  };
}>('udp_wrap');

export function simulateDatagrams(kernel: ProcessKernel, hosts: Hosts): void {
  const sockets = new Map<number, DatagramSocket>();
  const known = new WeakMap<NativeSocket, DatagramSocket>();
  let created = 0;
  const socketOf = (native: NativeSocket): DatagramSocket => {
    let socket = known.get(native);
    if (socket === undefined) {
      socket = new DatagramSocket(kernel, hosts, { number: ++created, native });
      known.set(native, socket);
      sockets.set(socket.number, socket);
    }
    return socket;
  };
  const { prototype } = UDP;
  const { close } = prototype;
  const methods: { readonly [name: string]: (socket: DatagramSocket, ...values: never[]) => unknown } = {
    bind: (socket, address: string, port: number, flags: number) => socket.open(address, port, flags),
    connect: (socket, address: string, port: number) => socket.connect({ address, port }),
    disconnect: (socket) => socket.connect(undefined),
    send: (socket, _request: object, parts: readonly Uint8Array[], _count: number, port: unknown, address: string) =>
      socket.send(Buffer.concat(parts), typeof port === 'number' ? { address, port } : undefined),
    recvStart: (socket) => socket.setReading(true),
    recvStop: (socket) => socket.setReading(false),
    ref: (socket) => socket.setReferenced(true),
    unref: (socket) => socket.setReferenced(false),
    bufferSize: (socket, size: number, isReceive: boolean) => socket.bufferSize(size, isReceive ? 'receive' : 'send'),
    hasRef: (socket) => socket.isReferenced,
    getsockname: (socket, out: object) => socket.describe(socket.local, out),
    getpeername: (socket, out: object) => socket.describe(socket.remote, out),
  };
  const replacements = Object.entries(methods).map(([name, method]) => [
    name,
    function (this: NativeSocket, ...values: never[]) {
      return method(socketOf(this), ...values);
    },
  ]);
  const succeed = (): number => 0;
  const refuse = (): never => refuseCall(kernel, 'dgram: multicast');
  replace(prototype, {
    ...Object.fromEntries(replacements),
    close(this: NativeSocket, done?: () => void) {
      socketOf(this).close();
      sockets.delete(socketOf(this).number);
      close.call(this, done);
    },
    getSendQueueSize: succeed,
    getSendQueueCount: succeed,
    // All hosts are one hop away. The other settings concern datagrams to groups, which `send` refuses.
    setTTL: (ttl: number) => (ttl >= 1 && ttl <= MAX_TTL ? 0 : -EINVAL),
    setBroadcast: succeed,
    setMulticastTTL: succeed,
    setMulticastLoopback: succeed,
    setMulticastInterface: succeed,
    addMembership: refuse,
    addSourceSpecificMembership: refuse,
    dropMembership: refuse,
    dropSourceSpecificMembership: refuse,
    open: () => refuseCall(kernel, 'dgram: the option fd'),
  });
  for (const name of ['bind', 'connect', 'send']) replace(prototype, { [`${name}6`]: Reflect.get(prototype, name) });
  kernel.onReset(() => {
    for (const socket of sockets.values()) close.call(socket.native);
    sockets.clear();
    created = 0;
  });
  kernel.on('datagram', (number: number, bytes: Uint8Array, remote: SocketAddress) =>
    sockets.get(number)?.receive(bytes, remote),
  );
  kernel.on('unreachable', (number: number, remote: SocketAddress) => sockets.get(number)?.fail(remote));
}

interface SocketParts {
  /** Identifies the socket to the simulation. */
  readonly number: number;
  readonly native: NativeSocket;
}

/** Its methods return the result of the native ones: 0, or the negative number of an error. */
class DatagramSocket extends AsyncResource {
  readonly number: number;
  isReferenced = true;
  local: SocketAddress | undefined;
  remote: SocketAddress | undefined;
  readonly #kernel: ProcessKernel;
  readonly #hosts: Hosts;
  readonly native: NativeSocket;
  #isReading = false;
  #isIpv6 = false;
  readonly #bufferSizes = { receive: BUFFER_SIZE, send: BUFFER_SIZE };

  constructor(kernel: ProcessKernel, hosts: Hosts, { number, native }: SocketParts) {
    super('UDPWRAP');
    this.#kernel = kernel;
    this.#hosts = hosts;
    this.number = number;
    this.native = native;
  }

  /** Gives the socket a port. */
  open(given: string, port: number, flags = 0): number {
    const address = unmapped(given);
    if (!this.#hosts.canBind(address)) return -EADDRNOTAVAIL;
    // Linux would spread the datagrams over the sockets.
    if ((flags & (FLAGS.UV_UDP_REUSEPORT ?? 0)) !== 0) refuseCall(this.#kernel, 'dgram: the option reusePort');
    this.#isIpv6 = given.includes(':');
    const options = {
      isShared: (flags & FLAGS.UV_UDP_REUSEADDR) !== 0,
      isIpv6Only: (flags & FLAGS.UV_UDP_IPV6ONLY) !== 0,
    };
    const client = this.#kernel.currentClient();
    const take = (chosen: number): boolean => {
      const binding = { address, port: chosen, ...options };
      if (this.#kernel.block(['bind', this.number, binding, client]) !== undefined) return false;
      this.local = { address, port: chosen };
      return true;
    };
    if (port) return take(Number(port)) ? 0 : -EADDRINUSE;
    while (!take(EPHEMERAL_PORTS.first + Math.floor(Math.random() * EPHEMERAL_PORTS.count)));
    return 0;
  }

  connect(remote: SocketAddress | undefined): number {
    const path = remote && this.#hosts.pathTo(remote.address, this.local?.address);
    if (typeof path === 'number') return path;
    this.remote = remote && path && { address: path.to, port: remote.port };
    return 0;
  }

  /** Sets the size, unless it is 0, and returns it. */
  bufferSize(size: number, buffer: 'receive' | 'send'): number {
    if (size === 0) return this.#bufferSizes[buffer];
    this.#bufferSizes[buffer] = Math.max(2 * Math.min(size, BUFFER_SIZE), MIN_BUFFER_SIZES[buffer]);
    this.#kernel.emit('receiveBuffer', this.number, this.#bufferSizes.receive);
    return size;
  }

  /** Returns the size and 1, which means that the datagram has left. */
  send(bytes: Buffer, to = this.remote): number {
    if (bytes.length > MAX_PAYLOAD) return -EMSGSIZE;
    if (to === undefined) return -ENETUNREACH;
    if (GROUP.test(to.address)) refuseCall(this.#kernel, 'dgram: broadcast and multicast');
    const path = this.#hosts.pathTo(to.address, this.local?.address);
    if (typeof path === 'number') return path;
    // A copy, because a view of a pool would be sent as the whole pool.
    this.#kernel.emit(
      'sendDatagram',
      this.number,
      new Uint8Array(bytes),
      { address: path.host, port: to.port },
      path.route,
    );
    return bytes.length + 1;
  }

  receive(bytes: Uint8Array, remote: SocketAddress): void {
    if (!this.#isReading || !this.#isFromPeer(remote)) return;
    const buffer = Buffer.from(bytes);
    const sender = describeEnd(remote, this.#isIpv6);
    this.runInAsyncScope(() => this.native.onmessage(buffer.length, this.native, buffer, sender));
  }

  /** Only connected sockets report that their peer has no such port. */
  fail(remote: SocketAddress): void {
    if (!this.#isReading || this.remote === undefined || !this.#isFromPeer(remote)) return;
    this.runInAsyncScope(() => this.native.onmessage(-ECONNREFUSED, this.native));
  }

  #isFromPeer({ address, port }: SocketAddress): boolean {
    const { remote } = this;
    return remote === undefined || (remote.port === port && remote.address === address);
  }

  /** A socket that receives keeps the process alive. */
  setReading(isReading: boolean): number {
    this.#count(() => {
      this.#isReading = isReading;
    });
    return 0;
  }

  setReferenced(isReferenced: boolean): void {
    this.#count(() => {
      this.isReferenced = isReferenced;
    });
  }

  #count(change: () => void): void {
    const before = this.#isReading && this.isReferenced;
    change();
    this.#kernel.references += Number(this.#isReading && this.isReferenced) - Number(before);
  }

  close(): void {
    this.setReading(false);
    if (this.local !== undefined) this.#kernel.emit('closeDatagrams', this.number);
    this.local = undefined;
  }

  describe(end: SocketAddress | undefined, out: object): number {
    if (end === undefined) return -constants.errno.EBADF;
    Object.assign(out, describeEnd(end, this.#isIpv6));
    return 0;
  }
}
