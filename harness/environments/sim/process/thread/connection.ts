/**
 * A TCP socket of the simulated host, which does what libuv does for a real one. Its methods return the result of the
 * native ones: 0, or the negative number of an error.
 */
import { AsyncResource } from 'node:async_hooks';
import type { Binding } from '../../os/bindings.ts';
import type { KeepAlive, SocketAddress, SocketEnds } from '../../os/sockets.ts';
import { describeEnd, errorNumber, type Hosts, unmapped } from './addresses.ts';
import type { ProcessKernel } from './process-kernel.ts';

/** After this many bytes, a writer waits until the send buffer of the connection has space. */
const MAX_UNCONFIRMED_BYTES = 131_072;
/** The defaults of Linux (tcp_keepalive_time, tcp_keepalive_intvl, tcp_keepalive_probes). */
const SYSTEM_KEEP_ALIVE: KeepAlive = { idleSeconds: 7_200, intervalSeconds: 75, probes: 9 };
/** Before version 1.52, libuv reports the end of the data if it finds a connection broken after a read. */
const HIDES_ERROR_AFTER_DATA = process.versions.uv.localeCompare('1.52', 'en', { numeric: true }) < 0;
/** The result of a read at the end of the data. */
export const END_OF_DATA = -4095;

type Done = (status: number) => void;

export interface Reader {
  /** Returns the number of bytes that it has taken. */
  data(bytes: Uint8Array): number;
  /** `status` is `END_OF_DATA` or an error. */
  end(status: number): void;
  destroy(): void;
}

interface ConnectionOptions {
  readonly kernel: ProcessKernel;
  readonly hosts: Hosts;
  /** Identifies the socket to the simulation. */
  readonly number: number;
  readonly reader: Reader;
  forget(): void;
}

export class Connection {
  readonly number: number;
  reader: Reader;
  bytesRead = 0;
  bytesWritten = 0;
  isIpv6 = false;
  /** Has no effect, because the simulated network has no priorities. */
  typeOfService = 0;
  readonly #options: ConnectionOptions;
  readonly #kernel: ProcessKernel;
  #scope = new AsyncResource('TCPWRAP');
  #state: 'new' | 'listening' | 'connecting' | 'connected' | 'closed' = 'new';
  #binding: Binding | undefined;
  /** libuv reports that a port is in use only when the socket is used. */
  #bindError = 0;
  #local: SocketAddress | undefined;
  #remote: SocketAddress | undefined;
  #keepAlive = SYSTEM_KEEP_ALIVE;
  #isReferenced = true;
  #keepsProcessAlive = false;
  #onConnected: Done | undefined;

  #isReading = false;
  /** The simulation was told to hold back further data. */
  #isPaused = false;
  #isReadPlanned = false;
  readonly #unread: Uint8Array[] = [];
  #end: 'open' | 'arrived' | 'read' = 'open';
  /** The connection is broken. As in Linux, only the first read or write gets the error. */
  #isBroken = false;
  #error = 0;

  #unconfirmedBytes = 0;
  /** A write that waits for space. */
  #writer: { readonly size: number; readonly done: Done } | undefined;
  #shutdown: 'none' | 'pending' | 'done' = 'none';

  constructor(options: ConnectionOptions) {
    this.#options = options;
    this.#kernel = options.kernel;
    this.number = options.number;
    this.reader = options.reader;
  }

  get isReferenced(): boolean {
    return this.#isReferenced;
  }

  get isListening(): boolean {
    return this.#state === 'listening';
  }

  /** Undefined unless it is connected. */
  get peerAddress(): string | undefined {
    return this.#state === 'connected' ? this.#remote?.address : undefined;
  }

  get waitingBytes(): number {
    return this.#writer?.size ?? 0;
  }

  get hasUnread(): boolean {
    return this.#unread.length > 0;
  }

  /** Runs a callback in the asynchronous context in which the socket was opened. */
  run(callback: () => void): void {
    this.#scope.runInAsyncScope(callback);
  }

  /** Lets callbacks run in the present context, because another request uses the connection now. */
  renewScope(): void {
    this.#scope = new AsyncResource('TCPWRAP');
  }

  bind(wanted: Binding): number {
    this.isIpv6 = wanted.address.includes(':');
    const binding = { ...wanted, address: unmapped(wanted.address) };
    if (this.#kernel.isEnded || !this.#options.hosts.canBind(binding.address)) return errorNumber('EADDRNOTAVAIL');
    const port = this.#kernel.block(['choosePort', binding, this.#kernel.currentClient()]);
    if (port === undefined) this.#bindError = errorNumber('EADDRINUSE');
    else this.#local = this.#binding = { ...binding, port: Number(port) };
    return 0;
  }

  listen(backlog: number): number {
    if (this.#binding === undefined) return this.#bindError || errorNumber('EINVAL');
    const code = this.#kernel.block(['listen', this.number, this.#binding, backlog]);
    if (code !== undefined) return errorNumber(code);
    this.#state = 'listening';
    return this.#count();
  }

  connect({ address, port }: SocketAddress, done: Done): number {
    if (this.#state !== 'new') return errorNumber(this.#state === 'connecting' ? 'EALREADY' : 'EISCONN');
    const path = this.#options.hosts.pathTo(address, this.#binding?.address);
    if (typeof path === 'number') return path;
    this.isIpv6 = address.includes(':');
    this.#remote = { address: path.to, port };
    this.#state = 'connecting';
    this.#onConnected = done;
    const origin = { route: path.route, port: this.#binding?.port };
    this.#kernel.emit('connect', this.number, { address: path.host, port }, origin, this.#kernel.currentClient());
    return this.#count();
  }

  onAccepted({ local, remote }: SocketEnds): void {
    this.#local = local;
    this.#remote = remote;
    this.#state = 'connected';
  }

  onConnected(local: SocketAddress): void {
    this.#local = local;
    this.#state = 'connected';
    this.#finishConnecting(0);
  }

  #finishConnecting(status: number): void {
    const done = this.#onConnected;
    this.#onConnected = undefined;
    this.#count();
    if (done !== undefined) this.run(() => done(status));
  }

  describeLocal(out: object): number {
    const end = this.#local ?? { address: this.isIpv6 ? '::' : '0.0.0.0', port: 0 };
    if (this.#bindError === 0) Object.assign(out, describeEnd(end, this.isIpv6));
    return this.#bindError;
  }

  describeRemote(out: object): number {
    if (this.#state !== 'connected' || this.#isBroken || this.#remote === undefined) return errorNumber('ENOTCONN');
    Object.assign(out, describeEnd(this.#remote, this.isIpv6));
    return 0;
  }

  /** Linux refuses a delay of 0, and the socket keeps its times. */
  setKeepAlive(times: KeepAlive | undefined): number {
    if (times !== undefined && times.idleSeconds > 0) this.#keepAlive = times;
    this.#kernel.emit('keepAlive', this.number, times && this.#keepAlive);
    return 0;
  }

  setReferenced(isReferenced: boolean): void {
    this.#isReferenced = isReferenced;
    this.#count();
  }

  /** A socket keeps the process alive while it waits for something. Connecting and writing do so even after `unref`. */
  #count(): number {
    const isActive = this.#state === 'listening' || (this.#state === 'connected' && this.#isReading);
    const keeps = (isActive && this.#isReferenced) || this.#state === 'connecting' || this.#writer !== undefined;
    this.#kernel.references += Number(keeps) - Number(this.#keepsProcessAlive);
    this.#keepsProcessAlive = keeps;
    return 0;
  }

  setReading(isReading: boolean): number {
    this.#isReading = isReading && this.#end !== 'read';
    if (this.#isPaused || this.#end === 'arrived' || this.#isBroken) this.#readSoon();
    return this.#count();
  }

  onData(bytes: Uint8Array): void {
    this.#unread.push(bytes);
    this.#read();
  }

  onEnded(): void {
    this.#end = 'arrived';
    this.#read();
  }

  onFailed(code: string): void {
    if (this.#state === 'connecting') {
      this.#state = 'new';
      this.#finishConnecting(errorNumber(code));
      return;
    }
    this.#isBroken = true;
    this.#error = errorNumber(code === 'ECONNRESET' && this.#end !== 'open' ? 'EPIPE' : code);
    if (this.#isReading && this.#end === 'open') this.#read();
    if (this.#writer !== undefined && this.#state === 'connected') this.#finishWrite(this.#takeError());
  }

  #takeError(): number {
    const error = this.#error || errorNumber('EPIPE');
    this.#error = 0;
    return error;
  }

  #readSoon(): void {
    if (!this.#isReading || this.#isReadPlanned) return;
    this.#isReadPlanned = true;
    this.#kernel.afterCallbacks(() => {
      this.#isReadPlanned = false;
      this.#read();
    });
  }

  /** Gives the reader one chunk, or the end. Each has its own macrotask, as in Node.js. */
  #read(): void {
    if (this.#state !== 'connected') return;
    const [bytes] = this.#unread;
    try {
      if (this.#isReading && bytes !== undefined) this.#readChunk(bytes);
      else if (this.#isReading && (this.#end === 'arrived' || this.#isBroken)) this.#readEnd();
    } finally {
      const hasUnread = this.#unread.length > 0;
      if (hasUnread !== this.#isPaused) this.#kernel.emit(hasUnread ? 'pause' : 'resume', this.number);
      this.#isPaused = hasUnread;
      if (hasUnread || this.#end === 'arrived' || this.#isBroken) this.#readSoon();
    }
  }

  #readChunk(bytes: Uint8Array): void {
    this.#unread.shift();
    this.bytesRead += bytes.length;
    if (this.#isBroken && HIDES_ERROR_AFTER_DATA) this.#end = 'arrived';
    this.run(() => {
      const taken = this.reader.data(bytes);
      if (taken === bytes.length) return;
      this.bytesRead -= bytes.length - taken;
      this.#unread.unshift(bytes.subarray(taken));
    });
  }

  #readEnd(): void {
    const status = this.#end === 'open' && this.#error !== 0 ? this.#takeError() : END_OF_DATA;
    this.#end = 'read';
    this.setReading(false);
    this.run(() => this.reader.end(status));
  }

  /** Calls `done` only if the write has to wait, which `waitingBytes` tells. */
  write(parts: readonly Uint8Array[], done: Done): number {
    const size = parts.reduce((sum, part) => sum + part.length, 0);
    // Node.js also counts the bytes of a write that fails.
    this.bytesWritten += size;
    if (this.#state === 'new' || this.#state === 'closed') return errorNumber('EBADF');
    if (this.#shutdown !== 'none') return errorNumber('EPIPE');
    if (this.#isBroken) return this.#takeError();
    // A copy, because a view of a pool would be sent as the whole pool, and the caller may change the bytes later.
    const bytes = new Uint8Array(size);
    let offset = 0;
    for (const part of parts) {
      bytes.set(part, offset);
      offset += part.length;
    }
    this.#unconfirmedBytes += size;
    this.#kernel.emit('send', this.number, bytes);
    const before = this.#writer;
    if (before === undefined && this.#unconfirmedBytes < MAX_UNCONFIRMED_BYTES) return 0;
    this.#unconfirmedBytes = 0;
    const both: Done = (status) => {
      before?.done(status);
      done(status);
    };
    this.#writer = { size: size + this.waitingBytes, done: both };
    this.#kernel.emit('drain', this.number);
    return this.#count();
  }

  onDrained(): void {
    this.#finishWrite(0);
  }

  #finishWrite(status: number): void {
    const writer = this.#writer;
    this.#writer = undefined;
    this.#count();
    if (writer !== undefined) this.run(() => writer.done(status));
  }

  shutdown(done: Done): number {
    if (this.#state !== 'connected' || this.#shutdown !== 'none') return errorNumber('ENOTCONN');
    this.#shutdown = 'pending';
    // As in libuv, a socket that is closed right after this call sends no FIN of its own.
    this.#kernel.afterCallbacks(() => {
      if (this.#state === 'connected') this.#kernel.emit('finish', this.number);
      this.#shutdown = 'done';
      this.run(() => done(0));
    });
    return 0;
  }

  /** Ends the connection at once. libuv refuses that during a shutdown, and leaves the socket open. */
  reset(done?: () => void): number {
    if (this.#shutdown === 'pending') return errorNumber('EINVAL');
    this.close(done, true);
    return 0;
  }

  /** Linux resets a connection whose data was not read. */
  close(done?: () => void, isReset = this.#unread.length > 0): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#isReading = false;
    this.#options.forget();
    this.#kernel.emit('close', this.number, isReset);
    this.#count();
    const cancelled = errorNumber('ECANCELED');
    if (this.#onConnected !== undefined) this.#kernel.afterCallbacks(() => this.#finishConnecting(cancelled));
    if (this.#writer !== undefined) this.#kernel.afterCallbacks(() => this.#finishWrite(cancelled));
    if (done !== undefined) this.#kernel.afterCallbacks(() => this.run(done));
  }
}
