/**
 * Replaces `net.Socket` and `net.Server` by connections of the simulated host. Everything that is built on them works
 * unchanged: http, https, http2, fetch, ws and the drivers of databases.
 */
import dns from 'node:dns';
import http from 'node:http';
import net, { type AddressInfo, type Server, type Socket } from 'node:net';
import type { SocketAddress } from '../protocol.ts';
import { Connection, type InternalSocket } from './connection.ts';
import { simulateDatagrams } from './datagrams.ts';
import { simulateHttp2Timeouts, simulateRequestTimeouts } from './http-timeouts.ts';
import { idleTimerOf } from './idle-timer.ts';
import { isLoopback, LOOPBACK, replaceLookups } from './names.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { internalModule, replace } from './replace.ts';
import { systemError } from './system-error.ts';
import { runTlsOverSockets } from './tls.ts';
import { NotSimulated } from './unsupported.ts';

/** The hosts of the cluster, as this process sees them. */
export interface Hosts {
  readonly self: string;
  readonly addresses: { readonly [name: string]: string };
}

type Callback = (...parameters: unknown[]) => void;

type Lookup = (host: string, options: object, done: LookupDone) => void;
type LookupDone = (error: Error | null, address: string, family: number) => void;

interface ConnectOptions {
  readonly host?: string;
  readonly port?: number | string;
  readonly path?: string;
  readonly lookup?: Lookup;
  readonly onread?: object;
}

interface ListenOptions extends ConnectOptions {
  readonly signal?: AbortSignal;
}

/** Members of Node's own class that its modules use, and that are the same in Node.js 20 to 26. */
interface InternalServer extends Server {
  allowHalfOpen?: boolean;
  pauseOnConnect?: boolean;
  _connections: number;
  _handle: object | null;
}
const { _normalizeArgs: normalizeArguments } = net as unknown as {
  _normalizeArgs(parameters: readonly unknown[]): readonly [ConnectOptions, Callback | null];
};

const { validatePort } = internalModule<{ validatePort(port: unknown): number }>('validators');

const FIRST_FREE_PORT = 20_000;

export class SimulatedNetwork {
  hosts: Hosts = { self: '', addresses: {} };
  readonly #kernel: ProcessKernel;
  readonly #sockets = new Map<number, Connection>();
  readonly #servers = new Map<number, InternalServer>();
  #opened = 0;
  #nextFreePort = FIRST_FREE_PORT;

  constructor(kernel: ProcessKernel) {
    this.#kernel = kernel;
    this.#replaceSockets();
    this.#replaceServers();
    replaceLookups((name) => this.#lookUp(name));
    runTlsOverSockets();
    simulateDatagrams(kernel, {
      addressOf: (name) => this.addressOf(name),
      self: () => this.addressOf('localhost'),
    });
    sendSimulatedDates();
    simulateHttp2Timeouts();
    this.#handleEvents();
    kernel.onReset(() => {
      this.#servers.clear();
      this.#opened = 0;
      this.#nextFreePort = FIRST_FREE_PORT;
    });
  }

  get hasConnections(): boolean {
    return this.#sockets.size > 0;
  }

  failConnections(): void {
    for (const connection of [...this.#sockets.values()]) connection.onFailed('ETIMEDOUT');
  }

  /** The answer of a name server. */
  #lookUp(name: string): string | undefined {
    if (net.isIP(name) !== 0) return name;
    return name === 'localhost' ? LOOPBACK : this.addressOf(name);
  }

  /** The address of the host that a name or an address leads to. Undefined if the cluster has no such host. */
  addressOf(name: string | undefined): string | undefined {
    const { self, addresses } = this.hosts;
    if (name === undefined || name === 'localhost' || name === self) return addresses[self] ?? LOOPBACK;
    if (isLoopback(name) || name === '0.0.0.0' || name === '::') return addresses[self];
    return addresses[name] ?? Object.values(addresses).find((address) => address === name);
  }

  #replaceSockets(): void {
    const network = this;
    replace(net.Socket.prototype, {
      connect(this: InternalSocket, ...parameters: unknown[]) {
        const [first] = parameters;
        const [options, listener] = Array.isArray(first) ? (first as never) : normalizeArguments(parameters);
        return network.#connect(this, options, listener);
      },
      setNoDelay: returnThis,
      setKeepAlive: returnThis,
      ref(this: InternalSocket) {
        return network.#setReferenced(this, true);
      },
      unref(this: InternalSocket) {
        return network.#setReferenced(this, false);
      },
      setTimeout(this: InternalSocket, ms: number, callback?: Callback) {
        idleTimerOf(this).set(ms, callback);
        return this;
      },
      _unrefTimer(this: InternalSocket) {
        idleTimerOf(this).touch();
      },
    });
  }

  #connect(socket: InternalSocket, options: ConnectOptions, listener: Callback | null): Socket {
    if (options.path) this.#refuse('Unix sockets');
    if (options.onread) this.#refuse('the option onread');
    if (options.port === undefined) {
      const error = new TypeError('The "options" or "port" or "path" argument must be specified');
      throw Object.assign(error, { code: 'ERR_MISSING_ARGS' });
    }
    const { lookup = dns.lookup as unknown as Lookup } = options;
    const host = options.host || 'localhost';
    const port = validatePort(options.port);
    // A closed socket can connect again. Node.js has replaced its `write` if the other side closed it.
    if (socket.destroyed) socket._undestroy();
    Reflect.deleteProperty(socket, 'write');
    if (listener) socket.once('connect', listener);
    socket.connecting = true;
    const connection = this.#open(++this.#opened, socket);
    const connect = (address: string): void => {
      const remote = { address, port };
      connection.setEnds(remote);
      const peer = this.addressOf(address);
      if (peer === undefined) {
        process.nextTick(() => socket.destroy(systemError('ENETUNREACH', 'connect', remote)));
      } else this.#kernel.emit('connect', connection.number, peer, port, this.#kernel.currentClient());
    };
    if (net.isIP(host) !== 0) connect(host);
    else {
      lookup(host, { all: false }, (error, address, family) => {
        if (!socket.connecting) return;
        socket.emit('lookup', error, address, family, host);
        if (error) socket.destroy(error);
        else connect(address);
      });
    }
    return socket;
  }

  #open(number: number, socket: InternalSocket): Connection {
    const connection = new Connection(this.#kernel, { number, socket, forget: () => this.#sockets.delete(number) });
    this.#sockets.set(number, connection);
    return connection;
  }

  #setReferenced(socket: InternalSocket, isReferenced: boolean): Socket {
    for (const connection of this.#sockets.values()) {
      if (connection.socket === socket) connection.setReferenced(isReferenced);
    }
    return socket;
  }

  #refuse(what: string): never {
    this.#kernel.emit('unsupported', `net: ${what}`);
    throw new NotSimulated(what);
  }

  #replaceServers(): void {
    const network = this;
    replace(net.Server.prototype, {
      listen(this: InternalServer, ...parameters: unknown[]) {
        const [options, listener] = normalizeArguments(parameters);
        return network.#listen(this, options, listener);
      },
    });
  }

  #listen(server: InternalServer, options: ListenOptions, listener: Callback | null): Server {
    if (options.path) this.#refuse('Unix sockets');
    if (server._handle) {
      const error = new Error('Listen method has been called more than once without closing.');
      throw Object.assign(error, { code: 'ERR_SERVER_ALREADY_LISTEN' });
    }
    if (listener) server.once('listening', listener);
    if (options.signal?.aborted) process.nextTick(() => server.close());
    else options.signal?.addEventListener('abort', () => server.close(), { once: true });
    const port = validatePort(options.port ?? 0) || this.#nextFreePort++;
    const address = options.host ? (this.#lookUp(options.host) ?? options.host) : '::';
    if (this.#servers.has(port)) {
      process.nextTick(() => server.emit('error', systemError('EADDRINUSE', 'listen', { address, port })));
      return server;
    }
    this.#servers.set(port, server);
    this.#kernel.references++;
    this.#kernel.emit('listen', port);
    server._handle = this.#handleOf(address, port);
    process.nextTick(() => {
      if (server._handle === null) return;
      server.emit('listening');
      simulateRequestTimeouts(server);
    });
    return server;
  }

  /** What `server.address()` and `server.close()` need. */
  #handleOf(address: string, port: number): object {
    const kernel = this.#kernel;
    let isReferenced = true;
    const setReferenced = (value: boolean): void => {
      if (value !== isReferenced) kernel.references += value ? 1 : -1;
      isReferenced = value;
    };
    return {
      ref: () => setReferenced(true),
      unref: () => setReferenced(false),
      getsockname: (out: object) =>
        void Object.assign(out, { address, family: net.isIPv6(address) ? 'IPv6' : 'IPv4', port }),
      close: (done?: Callback) => {
        if (this.#servers.delete(port)) kernel.emit('unlisten', port);
        setReferenced(false);
        if (done) process.nextTick(done);
      },
    };
  }

  #accept(number: number, port: number, remote: SocketAddress): void {
    const server = this.#servers.get(port);
    const local = { address: this.hosts.addresses[this.hosts.self] ?? '', port };
    const isFull = server !== undefined && server.maxConnections > 0 && server._connections >= server.maxConnections;
    if (server === undefined || isFull) {
      this.#kernel.emit('close', number);
      server?.emit('drop', {
        remoteAddress: remote.address,
        remotePort: remote.port,
        localAddress: local.address,
        localPort: port,
      });
      return;
    }
    const { allowHalfOpen = false } = server;
    const socket = new net.Socket({ allowHalfOpen }) as InternalSocket;
    const connection = this.#open(number, socket);
    const isWithinHost =
      remote.address === local.address && (server.address() as AddressInfo).address !== local.address;
    if (isWithinHost) connection.setEnds({ ...remote, address: LOOPBACK }, { address: LOOPBACK, port });
    else connection.setEnds(remote, local);
    if (server.pauseOnConnect) socket.pause();
    Object.assign(socket, { server, _server: server });
    server._connections++;
    connection.run(() => server.emit('connection', socket));
  }

  #handleEvents(): void {
    const kernel = this.#kernel;
    kernel.on('accepted', (socket: number, port: number, remote: SocketAddress) => this.#accept(socket, port, remote));
    kernel.on('connected', (socket: number, local: SocketAddress) => this.#sockets.get(socket)?.onConnected(local));
    kernel.on('data', (socket: number, bytes: Uint8Array) => this.#sockets.get(socket)?.onData(bytes));
    kernel.on('ended', (socket: number) => this.#sockets.get(socket)?.onEnded());
    kernel.on('drained', (socket: number) => this.#sockets.get(socket)?.onDrained());
    kernel.on('failed', (socket: number, code: string) => this.#sockets.get(socket)?.onFailed(code));
    kernel.on('portTaken', (port: number) => {
      const server = this.#servers.get(port);
      this.#servers.delete(port);
      if (server === undefined) return;
      server._handle = null;
      server.emit('error', systemError('EADDRINUSE', 'listen', { address: '::', port }));
    });
  }
}

function returnThis<T>(this: T): T {
  return this;
}

/** The header `Date` of answers comes from a clock that cannot be replaced, so it is written here. */
function sendSimulatedDates(): void {
  // HTTP/2 is not loaded yet, so it will take this function.
  replace(internalModule('http'), { utcDate: () => new Date().toUTCString() });
  const prototype = http.OutgoingMessage.prototype as unknown as {
    sendDate: boolean;
    _storeHeader(firstLine: string, headers: unknown): void;
  };
  const storeHeader = prototype._storeHeader;
  replace(prototype, {
    _storeHeader(this: typeof prototype, firstLine: string, headers: unknown) {
      if (!this.sendDate) return storeHeader.call(this, firstLine, headers);
      this.sendDate = false;
      const hasDate = headerNames(headers).some((name) => name.toLowerCase() === 'date');
      return storeHeader.call(this, hasDate ? firstLine : `${firstLine}Date: ${new Date().toUTCString()}\r\n`, headers);
    },
  });
}

/** Headers are an object, a list of pairs, or a list in which names and values alternate. */
function headerNames(headers: unknown): readonly string[] {
  if (!Array.isArray(headers)) return Object.keys(headers ?? {});
  return headers.flatMap((entry: unknown, i) => {
    if (Array.isArray(headers[0])) return String((entry as readonly unknown[])[0]);
    return i % 2 === 0 ? String(entry) : [];
  });
}
