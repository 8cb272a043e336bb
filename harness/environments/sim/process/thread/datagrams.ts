/**
 * Replaces the native object of `dgram.Socket` by a UDP socket of the simulated host. The class itself is that of
 * Node.js.
 */
import { AsyncResource } from 'node:async_hooks';
import dgram from 'node:dgram';
import net from 'node:net';
import { constants } from 'node:os';
import type { SocketAddress } from '../protocol.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { replace } from './replace.ts';
import { NotSimulated } from './unsupported.ts';

const { EADDRINUSE, EADDRNOTAVAIL, EMSGSIZE, ENETUNREACH, ECONNREFUSED } = constants.errno;
/** The flag of libuv for the option `reuseAddr`. */
const REUSE_ADDRESS = 4;
const MAX_PAYLOAD = 65_507;
const BUFFER_SIZE = 212_992;
const EPHEMERAL_PORTS = { first: 32_768, count: 28_000 } as const;
const GROUP = /^(?:22[4-9]|23\d)\.|^255\.255\.255\.255$|^10\.255\.255\.255$|^ff/i;

/** The native object, which has the same methods in Node.js 20 to 26. */
interface NativeSocket {
  onmessage(size: number, handle: NativeSocket, bytes?: Buffer, remote?: object): void;
  close(done?: () => void): void;
}

interface Names {
  /** The address of the host of this process. */
  self(): string | undefined;
  addressOf(name: string): string | undefined;
}

export function simulateDatagrams(kernel: ProcessKernel, names: Names): void {
  const sockets = new Map<number, DatagramSocket>();
  const known = new WeakMap<NativeSocket, DatagramSocket>();
  let created = 0;
  const socketOf = (native: NativeSocket): DatagramSocket => {
    let socket = known.get(native);
    if (socket === undefined) {
      socket = new DatagramSocket(kernel, names, { number: ++created, native });
      known.set(native, socket);
      sockets.set(socket.number, socket);
    }
    return socket;
  };
  const prototype = prototypeOfNativeSocket();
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
  const refuse = (): never => {
    kernel.emit('unsupported', 'dgram: multicast');
    throw new NotSimulated('multicast');
  };
  replace(prototype, {
    ...Object.fromEntries(replacements),
    close(this: NativeSocket, done?: () => void) {
      socketOf(this).close();
      sockets.delete(socketOf(this).number);
      close.call(this, done);
    },
    bufferSize: (size: number) => size || BUFFER_SIZE,
    getSendQueueSize: succeed,
    getSendQueueCount: succeed,
    setBroadcast: succeed,
    setTTL: succeed,
    setMulticastTTL: succeed,
    setMulticastLoopback: succeed,
    setMulticastInterface: succeed,
    addMembership: refuse,
    addSourceSpecificMembership: refuse,
    open: refuse,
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

/** The native object is a property of each socket, under a symbol that Node.js does not export. */
function prototypeOfNativeSocket(): NativeSocket {
  const socket = dgram.createSocket('udp4');
  const states = Object.getOwnPropertySymbols(socket).map((symbol) => Reflect.get(socket, symbol) as unknown);
  const state = states.find((one): one is { readonly handle: NativeSocket } => {
    return typeof one === 'object' && one !== null && 'handle' in one && 'bindState' in one;
  });
  if (state === undefined) throw new Error('this version of Node.js has another class dgram.Socket');
  const prototype = Object.getPrototypeOf(state.handle) as NativeSocket;
  socket.close();
  return prototype;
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
  readonly #names: Names;
  readonly native: NativeSocket;
  #isReading = false;

  constructor(kernel: ProcessKernel, names: Names, { number, native }: SocketParts) {
    super('UDPWRAP');
    this.#kernel = kernel;
    this.#names = names;
    this.number = number;
    this.native = native;
  }

  /** Gives the socket a port. */
  open(address: string, port: number, flags: number): number {
    if (this.#names.addressOf(address) !== this.#names.self()) return -EADDRNOTAVAIL;
    const isShared = (flags & REUSE_ADDRESS) !== 0;
    const client = this.#kernel.currentClient();
    const take = (chosen: number): boolean => {
      if (this.#kernel.block(['bind', this.number, chosen, isShared, client]) !== undefined) return false;
      this.local = { address, port: chosen };
      return true;
    };
    if (port !== 0) return take(port) ? 0 : -EADDRINUSE;
    while (!take(EPHEMERAL_PORTS.first + Math.floor(Math.random() * EPHEMERAL_PORTS.count)));
    return 0;
  }

  connect(remote: SocketAddress | undefined): number {
    this.remote = remote;
    return 0;
  }

  /** Returns the size and 1, which means that the datagram has left. */
  send(bytes: Buffer, to = this.remote): number {
    if (bytes.length > MAX_PAYLOAD) return -EMSGSIZE;
    if (to === undefined) return -ENETUNREACH;
    if (GROUP.test(to.address)) {
      this.#kernel.emit('unsupported', 'dgram: broadcast and multicast');
      throw new NotSimulated('broadcast and multicast');
    }
    const address = this.#names.addressOf(to.address);
    if (address === undefined) return -ENETUNREACH;
    // A copy, because a view of a pool would be sent as the whole pool.
    this.#kernel.emit('sendDatagram', this.number, new Uint8Array(bytes), { address, port: to.port });
    return bytes.length + 1;
  }

  receive(bytes: Uint8Array, remote: SocketAddress): void {
    if (!this.#isReading || !this.#isFromPeer(remote)) return;
    const buffer = Buffer.from(bytes);
    const sender = { ...remote, family: 'IPv4' };
    this.runInAsyncScope(() => this.native.onmessage(buffer.length, this.native, buffer, sender));
  }

  /** Only connected sockets report that their peer has no such port. */
  fail(remote: SocketAddress): void {
    if (!this.#isReading || this.remote === undefined || !this.#isFromPeer(remote)) return;
    this.runInAsyncScope(() => this.native.onmessage(-ECONNREFUSED, this.native));
  }

  #isFromPeer({ address, port }: SocketAddress): boolean {
    const { remote } = this;
    return remote === undefined || (remote.port === port && this.#names.addressOf(remote.address) === address);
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
    Object.assign(out, end, { family: net.isIPv6(end.address) ? 'IPv6' : 'IPv4' });
    return 0;
  }
}
