/** Connects a `net.Socket` to a connection of the simulated host. */
import { AsyncResource } from 'node:async_hooks';
import net, { type Server, type Socket } from 'node:net';
import type { SocketAddress } from '../protocol.ts';
import { idleTimerOf } from './idle-timer.ts';
import { isLoopback } from './names.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { systemError } from './system-error.ts';

type Done = (error?: Error | null) => void;

interface Chunk {
  readonly chunk: Uint8Array | string;
  readonly encoding: BufferEncoding;
}

/** Members of Node's own class that its modules use, and that are the same in Node.js 20 to 26. */
export interface InternalSocket extends Socket {
  connecting: boolean;
  server?: Server;
  _handle: object | null;
  _server?: Server;
  _unrefTimer(): void;
  _undestroy(): void;
}

/** After this many bytes, a writer waits until the send buffer of the connection has space. */
const MAX_UNCONFIRMED_BYTES = 131_072;

interface ConnectionOptions {
  /** Identifies the connection to the simulation. */
  readonly number: number;
  readonly socket: InternalSocket;
  forget(): void;
}

const socketClosedEarly = (): Error =>
  Object.assign(new Error('Socket closed before the connection was established'), {
    code: 'ERR_SOCKET_CLOSED_BEFORE_CONNECTION',
  });

export class Connection extends AsyncResource {
  readonly number: number;
  readonly socket: InternalSocket;
  readonly #kernel: ProcessKernel;
  readonly #forget: () => void;
  #remote: SocketAddress | undefined;
  #local: SocketAddress | undefined;
  #isReferenced = true;
  #isOpen = true;
  #isPaused = false;
  #isReset = false;
  /** The other side has reset the connection after it had sent all its data. Only writes notice that. */
  #isBroken = false;
  #unconfirmedBytes = 0;
  /** Continues a writer that waits for space. */
  #resumeWriter: Done | undefined;
  #bytesRead = 0;
  #bytesWritten = 0;

  constructor(kernel: ProcessKernel, { number, socket, forget }: ConnectionOptions) {
    super('TCPWRAP');
    this.#kernel = kernel;
    this.number = number;
    this.socket = socket;
    this.#forget = forget;
    kernel.references++;
    this.#replaceMethods();
    this.#defineCounters();
  }

  /** Runs a callback in the asynchronous context in which the connection was opened. */
  run(callback: () => void): void {
    this.runInAsyncScope(callback);
  }

  /** Sets the addresses of the two ends. The local port is known when the connection is established. */
  setEnds(remote: SocketAddress, local?: SocketAddress): void {
    this.#remote = remote;
    this.#local = local;
  }

  setReferenced(isReferenced: boolean): void {
    if (this.#isOpen && isReferenced !== this.#isReferenced) this.#kernel.references += isReferenced ? 1 : -1;
    this.#isReferenced = isReferenced;
  }

  onConnected(local: SocketAddress): void {
    const remote = this.#remote?.address ?? '';
    this.#local = isLoopback(remote) ? { ...local, address: remote } : local;
    this.socket.connecting = false;
    this.run(() => {
      this.socket.emit('connect');
      this.socket.emit('ready');
    });
  }

  onData(bytes: Uint8Array): void {
    this.#bytesRead += bytes.length;
    this.socket._unrefTimer();
    this.run(() => {
      if (this.socket.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)) || this.#isPaused) return;
      this.#isPaused = true;
      this.#kernel.emit('pause', this.number);
    });
  }

  onEnded(): void {
    this.run(() => {
      this.socket.push(null);
      this.socket.read(0);
    });
  }

  onDrained(): void {
    const resume = this.#resumeWriter;
    this.#resumeWriter = undefined;
    this.run(() => resume?.());
  }

  onFailed(code: string): void {
    const { connecting, readableEnded } = this.socket;
    if (readableEnded && code === 'ECONNRESET') {
      this.#isBroken = true;
      this.#failWriter(systemError(code, 'write'));
      return;
    }
    this.#close();
    const error = systemError(code, connecting ? 'connect' : 'read', connecting ? this.#remote : undefined);
    this.run(() => this.socket.destroy(error));
  }

  #failWriter(error: Error): void {
    const resume = this.#resumeWriter;
    this.#resumeWriter = undefined;
    if (resume !== undefined) this.run(() => resume(error));
  }

  /** Returns false if the connection was closed before. */
  #close(): boolean {
    if (!this.#isOpen) return false;
    this.#isOpen = false;
    if (this.#isReferenced) this.#kernel.references--;
    this.#forget();
    return true;
  }

  #replaceMethods(): void {
    const { socket } = this;
    const whenConnected = (work: () => void, done: Done): void => {
      if (!socket.connecting) {
        work();
        return;
      }
      const giveUp = (): void => done(socketClosedEarly());
      socket.once('close', giveUp);
      socket.once('connect', () => {
        socket.off('close', giveUp);
        work();
      });
    };
    Object.assign(socket, {
      _read: () => {
        if (!this.#isPaused || !this.#isOpen) return;
        this.#isPaused = false;
        this.#kernel.emit('resume', this.number);
      },
      _write: (chunk: Uint8Array | string, encoding: BufferEncoding, done: Done) =>
        whenConnected(() => this.#write([{ chunk, encoding }], done), done),
      _writev: (chunks: readonly Chunk[], done: Done) => whenConnected(() => this.#write(chunks, done), done),
      _final: (done: Done) =>
        whenConnected(() => {
          if (this.#isOpen) this.#kernel.emit('finish', this.number);
          this.#kernel.afterCallbacks(done);
        }, done),
      _destroy: (error: Error | null, done: Done) => this.#destroy(error, done),
      _getsockname: () => this.#addressOf(this.#local),
      _getpeername: () => this.#addressOf(this.#remote),
      resetAndDestroy: () => {
        this.#isReset = true;
        return socket.destroy();
      },
    });
  }

  #addressOf(end: SocketAddress | undefined): object {
    return end === undefined || this.socket.connecting
      ? {}
      : { ...end, family: net.isIPv6(end.address) ? 'IPv6' : 'IPv4' };
  }

  #destroy(error: Error | null, done: Done): void {
    const { socket } = this;
    if (this.#close()) this.#kernel.emit('close', this.number, this.#isReset);
    idleTimerOf(socket).set(0);
    this.#failWriter(systemError('ECANCELED', 'write'));
    // Node's own method closes this native object, and emits 'close' afterwards.
    socket._handle = { close: (closed: () => void) => this.#kernel.afterCallbacks(closed) };
    net.Socket.prototype._destroy.call(socket, error, done);
  }

  #write(chunks: readonly Chunk[], done: Done): void {
    if (!this.#isOpen || this.#isBroken) {
      done(systemError('EPIPE', 'write'));
      return;
    }
    const parts = chunks.map(({ chunk, encoding }) =>
      typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk,
    );
    // A copy, because a view of a pool would be sent as the whole pool, and the caller may change the bytes later.
    const bytes = new Uint8Array(Buffer.concat(parts));
    this.#bytesWritten += bytes.length;
    this.#unconfirmedBytes += bytes.length;
    this.socket._unrefTimer();
    this.#kernel.emit('send', this.number, bytes);
    if (this.#unconfirmedBytes < MAX_UNCONFIRMED_BYTES) {
      done();
      return;
    }
    this.#unconfirmedBytes = 0;
    this.#resumeWriter = done;
    this.#kernel.emit('drain', this.number);
  }

  #defineCounters(): void {
    const { socket } = this;
    const getters = {
      bytesRead: () => this.#bytesRead,
      bytesWritten: () => this.#bytesWritten,
      pending: () => socket.connecting || socket.destroyed,
    };
    for (const [name, get] of Object.entries(getters)) Object.defineProperty(socket, name, { get, configurable: true });
  }
}
