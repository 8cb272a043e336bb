/**
 * Replaces the methods of the native object of `net.Socket` and `net.Server` by those of a simulated socket. The object
 * never gets a file descriptor.
 */
import type { Server, Socket } from 'node:net';
import type { SocketAddress, SocketEnds } from '../../os/sockets.ts';
import type { Hosts } from './addresses.ts';
import { Connection, type Reader } from './connection.ts';
import { simulateRequestTimeouts } from './http-timeouts.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { internalBinding, internalModule, replace } from './replace.ts';
import { refuseCall } from './unsupported.ts';

/** The flags of libuv for the options `ipv6Only` and `reusePort`. */
const IPV6_ONLY = 1;
const REUSE_PORT = 2;
/** What libuv sets together with the delay of keep-alive, unless the program names other values. */
const PROBES = { intervalSeconds: 1, count: 10 } as const;
/** The default of Linux (net.core.somaxconn). */
const MAX_BACKLOG = 4_096;
const ENCODINGS = { Ascii: 'latin1', Latin1: 'latin1', Ucs2: 'utf16le', Utf8: 'utf8' } as const;

export interface NativeStream {
  /** Returns the next buffer if the socket has the option `onread`. */
  onread(buffer?: ArrayBufferLike): Uint8Array | undefined;
}

interface NativeHandle extends NativeStream {
  onconnection(status: number, accepted: NativeHandle): void;
  close(): void;
}

interface Request {
  readonly writeStatus?: null;
  oncomplete?(...values: unknown[]): void;
}

type Method = (this: NativeHandle, connection: Connection, ...values: never[]) => unknown;

const { TCP, constants } = internalBinding<{
  readonly TCP: { new (type: number): NativeHandle; readonly prototype: NativeHandle };
  readonly constants: { readonly SOCKET: number };
}>('tcp_wrap');
/** Native streams pass the results of reads and writes in an array. */
const streams = internalBinding<
  { readonly streamBaseState: Int32Array } & Readonly<
    Record<
      'kReadBytesOrError' | 'kArrayBufferOffset' | 'kBytesWritten' | 'kLastWriteWasAsync' | 'kLastWriteErr',
      number
    >
  >
>('stream_wrap');
const { streamBaseState: results } = streams;
const { owner_symbol: OWNER } = internalBinding<{ readonly owner_symbol: symbol }>('symbols');

export class TcpHandles {
  readonly #kernel: ProcessKernel;
  readonly #hosts: Hosts;
  readonly #known = new WeakMap<NativeHandle, Connection>();
  readonly #open = new Map<number, { readonly handle: NativeHandle; readonly connection: Connection }>();
  readonly #closeNative = TCP.prototype.close;
  #opened = 0;

  constructor(kernel: ProcessKernel, hosts: Hosts) {
    this.#kernel = kernel;
    this.#hosts = hosts;
    this.#replaceMethods();
    this.#handleEvents();
    const { Pipe } = internalBinding<{ readonly Pipe: { readonly prototype: object } }>('pipe_wrap');
    const unix = () => refuseCall(kernel, 'net: Unix sockets');
    const open = () => refuseCall(kernel, 'net: the option fd');
    replace(Pipe.prototype, { bind: unix, connect: unix, open });
    replace(TCP.prototype, { open });
    kernel.onReset(() => {
      for (const { handle } of this.#open.values()) this.#closeNative.call(handle);
      this.#open.clear();
      this.#opened = 0;
    });
  }

  isHandle(value: object): value is NativeHandle {
    return value instanceof TCP;
  }

  /** TLS checks that it gets a native stream, before it is given another one. */
  asNativeStreams<T>(work: () => T): T {
    replace(TCP.prototype, { isStreamBase: true });
    try {
      return work();
    } finally {
      replace(TCP.prototype, { isStreamBase: false });
    }
  }

  /** The open sockets, without servers. */
  connections(): readonly Connection[] {
    return [...this.#open.values()].map(({ connection }) => connection).filter(({ isListening }) => !isListening);
  }

  connectionOf(handle: NativeHandle): Connection {
    return this.#known.get(handle) ?? this.#add(handle, ++this.#opened);
  }

  #add(handle: NativeHandle, number: number): Connection {
    const forget = (): void => {
      if (this.#open.get(number)?.handle === handle) this.#open.delete(number);
      this.#closeNative.call(handle);
    };
    const reader = readerOf(handle);
    const connection = new Connection({ kernel: this.#kernel, hosts: this.#hosts, number, reader, forget });
    this.#known.set(handle, connection);
    this.#open.set(number, { handle, connection });
    return connection;
  }

  #replaceMethods(): void {
    const connectionOf = (handle: NativeHandle): Connection => this.connectionOf(handle);
    const forHandle = (method: Method) =>
      function (this: NativeHandle, ...values: never[]) {
        return method.call(this, connectionOf(this), ...values);
      };
    for (const [name, method] of Object.entries(METHODS)) replace(TCP.prototype, { [name]: forHandle(method) });
    const getters = { bytesRead: 'bytesRead', bytesWritten: 'bytesWritten', writeQueueSize: 'waitingBytes' } as const;
    for (const [name, field] of Object.entries(getters))
      Object.defineProperty(TCP.prototype, name, { get: forHandle((connection) => connection[field]) });
    // Otherwise the parsers of HTTP would read from the file descriptor.
    replace(TCP.prototype, { isStreamBase: false });
  }

  #handleEvents(): void {
    const kernel = this.#kernel;
    const find = (number: number) => this.#open.get(number)?.connection;
    kernel.on('accepted', (socket: number, server: number, ends: SocketEnds) => this.#accept(socket, server, ends));
    kernel.on('connected', (socket: number, local: SocketAddress) => find(socket)?.onConnected(local));
    kernel.on('data', (socket: number, bytes: Uint8Array) => find(socket)?.onData(bytes));
    kernel.on('ended', (socket: number) => find(socket)?.onEnded());
    kernel.on('drained', (socket: number) => find(socket)?.onDrained());
    kernel.on('failed', (socket: number, code: string) => find(socket)?.onFailed(code));
  }

  #accept(number: number, serverNumber: number, ends: SocketEnds): void {
    const server = this.#open.get(serverNumber);
    if (server === undefined) {
      this.#kernel.emit('close', number, true);
      return;
    }
    server.connection.run(() => {
      const handle = new TCP(constants.SOCKET);
      const connection = this.#add(handle, number);
      connection.isIpv6 = server.connection.isIpv6;
      connection.onAccepted(ends);
      server.handle.onconnection(0, handle);
    });
  }
}

/** Passes what a socket reads to Node.js. `buffer` is that of the option `onread`. */
export function readerOf(stream: NativeStream, buffer?: Uint8Array): Reader {
  let target = buffer;
  return {
    data(bytes) {
      const size = Math.min(bytes.length, target?.length ?? bytes.length);
      results[streams.kReadBytesOrError] = size;
      results[streams.kArrayBufferOffset] = bytes.byteOffset;
      if (target === undefined) stream.onread(bytes.buffer);
      else {
        target.set(bytes.subarray(0, size));
        target = stream.onread() ?? target;
      }
      return size;
    },
    end(status) {
      results[streams.kReadBytesOrError] = status;
      stream.onread();
    },
    destroy: () => void (Reflect.get(stream, OWNER) as Partial<Socket> | undefined)?.destroy?.(),
  };
}

/** Newer versions of Node.js pass no request. They expect one as the result if the write has to wait. */
function write(connection: Connection, given: Request | null, parts: readonly Uint8Array[]): number | Request {
  const request: Request = given ?? { writeStatus: null };
  const before = connection.bytesWritten;
  const status = connection.write(parts, (later) => request.oncomplete?.(later));
  const waits = status === 0 && connection.waitingBytes > 0;
  results[streams.kBytesWritten] = connection.bytesWritten - before;
  if (given === null) results[streams.kLastWriteErr] = 0;
  else results[streams.kLastWriteWasAsync] = Number(waits);
  return given === null && waits ? request : status;
}

function bind(connection: Connection, address: string, port: number | undefined, flags = 0): number {
  const isShared = (flags & REUSE_PORT) !== 0;
  return connection.bind({ address, port: Number(port ?? 0), isShared, isIpv6Only: (flags & IPV6_ONLY) !== 0 });
}

function connect(this: NativeHandle, connection: Connection, request: Request, address: string, port: number): number {
  let timer: NodeJS.Timeout | undefined;
  process.nextTick(() => {
    timer = takeAttemptTimer(request);
  });
  return connection.connect({ address, port }, (status) => {
    clearTimeout(timer);
    request.oncomplete?.(status, this, request, status === 0, status === 0);
  });
}

interface RealTimer {
  readonly _idleNext: RealTimer;
  readonly _idleTimeout: number;
  readonly _timerArgs?: readonly unknown[];
  readonly _onTimeout: (...values: unknown[]) => void;
}

const { timerListMap } = internalModule<{ readonly timerListMap: { readonly [ms: number]: RealTimer } }>('timers');
const { clearTimeout: clearRealTimeout } = globalThis;

/** If a name has several addresses, Node.js limits each attempt by a real timer. This replaces it by a simulated one. */
function takeAttemptTimer(request: Request): NodeJS.Timeout | undefined {
  for (const list of Object.values(timerListMap)) {
    for (let timer = list._idleNext; timer !== list; timer = timer._idleNext) {
      const { _timerArgs: values = [], _onTimeout: fire, _idleTimeout: ms } = timer;
      if (!values.includes(request)) continue;
      clearRealTimeout(timer as unknown as NodeJS.Timeout);
      return setTimeout(fire, ms, ...values);
    }
  }
  return undefined;
}

const METHODS: { readonly [name: string]: Method } = {
  bind,
  bind6: bind,
  connect,
  connect6: connect,
  listen(connection, backlog: number) {
    const status = connection.listen(backlog < 0 ? MAX_BACKLOG : Math.min(backlog, MAX_BACKLOG));
    const server = Reflect.get(this, OWNER) as Server;
    if (status === 0) server.once('listening', () => simulateRequestTimeouts(server));
    return status;
  },
  getsockname: (connection, out: object) => connection.describeLocal(out),
  getpeername: (connection, out: object) => connection.describeRemote(out),
  // Data always leaves at once. The algorithm of Nagle could only delay and join it, which the network does, too.
  setNoDelay: () => 0,
  setKeepAlive(connection, isOn: boolean, idleSeconds: number, interval?: number, count?: number) {
    const times = { idleSeconds, intervalSeconds: interval || PROBES.intervalSeconds, probes: count || PROBES.count };
    return connection.setKeepAlive(isOn ? times : undefined);
  },
  setTypeOfService(connection, value: number) {
    connection.typeOfService = value;
    return 0;
  },
  getTypeOfService: (connection) => connection.typeOfService,
  hasPendingRead: (connection) => connection.hasUnread,
  readStart: (connection) => connection.setReading(true),
  readStop: (connection) => connection.setReading(false),
  useUserBuffer(connection, buffer: Uint8Array) {
    connection.reader = readerOf(this, buffer);
  },
  writeBuffer: (connection, request: Request, bytes: Uint8Array) => write(connection, request, [bytes]),
  ...Object.fromEntries(
    Object.entries(ENCODINGS).map(([name, encoding]): [string, Method] => [
      `write${name}String`,
      (connection, request: Request, text: string) => write(connection, request, [Buffer.from(text, encoding)]),
    ]),
  ),
  /** Unless all chunks are buffers, each is followed by its encoding. */
  writev(connection, request: Request, chunks: readonly (Uint8Array | string)[], areBuffers: boolean) {
    const parts = chunks.flatMap((chunk, i) => {
      if (!areBuffers && i % 2 === 1) return [];
      return [typeof chunk === 'string' ? Buffer.from(chunk, chunks[i + 1] as BufferEncoding) : chunk];
    });
    return write(connection, request, parts);
  },
  shutdown: (connection, request: Request) => connection.shutdown((status) => request.oncomplete?.(status)),
  close: (connection, done?: () => void) => connection.close(done),
  reset: (connection, done?: () => void) => connection.reset(done),
  ref: (connection) => connection.setReferenced(true),
  unref: (connection) => connection.setReferenced(false),
  hasRef: (connection) => connection.isReferenced,
  asyncReset: (connection) => connection.renewScope(),
};
