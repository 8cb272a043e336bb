/**
 * Lets TLS and HTTP/2 run over simulated connections. Node.js can do this for any stream, but expects a connection to
 * have a native object, and opens a native connection unless it gets one.
 */
import net, { type Socket } from 'node:net';
import { constants } from 'node:os';
import tls, { type ConnectionOptions } from 'node:tls';
import { internalModule, replace } from './replace.ts';

interface InternalTlsSocket extends tls.TLSSocket {
  connecting: boolean;
  _init(socket: Socket | null | undefined, wrap: unknown): void;
}

const { _normalizeArgs: normalizeArguments } = net as unknown as {
  _normalizeArgs(parameters: readonly unknown[]): readonly [ConnectionOptions, (() => void) | null];
};

/** The class of Node.js that makes a native object from any stream. */
interface StreamWrap {
  doWrite(request: object, buffers: readonly Uint8Array[]): number;
  doShutdown(request: object): number;
}

export function runTlsOverSockets(): void {
  replaceConnect();
  refuseWritesAfterEnd();
  const prototype = tls.TLSSocket.prototype as InternalTlsSocket;
  const { _init: init } = prototype;
  replace(prototype, {
    _init(this: InternalTlsSocket, socket: Socket | null | undefined, wrap: unknown) {
      init.call(this, socket, wrap);
      if (!(socket instanceof net.Socket)) return;
      // TLS believes that a socket without a native object is not connected yet.
      this.connecting = socket.connecting;
      // TLS ends the connection itself, after its own last message.
      socket.allowHalfOpen = true;
    },
  });
}

/**
 * HTTP/2 may write after it has ended a connection. A native connection answers with EPIPE, but the class that wraps
 * streams throws an error, which would end the process.
 */
function refuseWritesAfterEnd(): void {
  const { prototype } = internalModule<{ readonly prototype: StreamWrap }>('js_stream_socket');
  const { doWrite, doShutdown } = prototype;
  const ended = new WeakSet<StreamWrap>();
  replace(prototype, {
    doWrite(this: StreamWrap, request: object, buffers: readonly Uint8Array[]) {
      return ended.has(this) ? -constants.errno.EPIPE : doWrite.call(this, request, buffers);
    },
    doShutdown(this: StreamWrap, request: object) {
      ended.add(this);
      return doShutdown.call(this, request);
    },
  });
}

function replaceConnect(): void {
  const { connect } = tls;
  replace(tls, {
    connect(...parameters: unknown[]) {
      const [given, listener] = normalizeArguments(parameters);
      // The options may follow the port, or the port and the host.
      const more = parameters.slice(1, 3).find((one) => typeof one === 'object' && one !== null);
      const options: ConnectionOptions = { ...given, ...more };
      if (options.socket !== undefined) return connect(options, listener ?? undefined);
      const { host = 'localhost', port, lookup, timeout } = options;
      const socket = net.connect({ host, port: Number(port), ...(lookup === undefined ? {} : { lookup }) });
      const secured = connect({ ...options, socket }, listener ?? undefined);
      socket.once('ready', () => secured.emit('ready'));
      if (timeout) secured.setTimeout(timeout);
      return secured;
    },
  });
}
