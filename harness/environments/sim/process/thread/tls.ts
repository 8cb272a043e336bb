/**
 * Lets TLS and HTTP/2 run over simulated connections. Their native code reads from a native stream, so it gets one that
 * passes everything to the simulated socket.
 */
import { constants } from 'node:os';
import tls from 'node:tls';
import type { Hosts } from './addresses.ts';
import { type Connection, END_OF_DATA } from './connection.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { internalBinding, internalModule, replace } from './replace.ts';
import { endTls, type StandInTls } from './stand-in-tls.ts';
import { type NativeStream, readerOf, type TcpHandles } from './tcp-handles.ts';

/** A native stream whose methods are written in JavaScript. */
interface JsStream {
  readBuffer(bytes: Uint8Array): void;
  emitEOF(): void;
  finishWrite(request: object, status: number): void;
  finishShutdown(request: object, status: number): void;
}

/** The class of Node.js that makes a native object from any stream. */
interface StreamWrap {
  doWrite(request: object, buffers: readonly Uint8Array[]): number;
  doShutdown(request: object): number;
}

export function runTlsOverSockets(kernel: ProcessKernel, handles: TcpHandles, hosts: Hosts): void {
  refuseWritesAfterEnd();
  const wrapHandle = Reflect.get(tls.TLSSocket.prototype, '_wrapHandle') as (...values: unknown[]) => unknown;
  replace(tls.TLSSocket.prototype, {
    _wrapHandle(this: tls.TLSSocket, ...values: unknown[]) {
      return handles.asNativeStreams(() => wrapHandle.apply(this, values));
    },
  });
  const { JSStream } = internalBinding<{ readonly JSStream: new () => JsStream }>('js_stream');
  const binding = internalBinding<{ wrap(stream: object, ...rest: unknown[]): NativeStream }>('tls_wrap');
  const { wrap } = binding;
  replace(binding, {
    wrap(below: object, ...rest: unknown[]) {
      if (!handles.isHandle(below)) return wrap(below, ...rest);
      const connection = handles.connectionOf(below);
      const stream = new JSStream();
      const standIn = standInOf(kernel, { hosts, connection, stream });
      Object.assign(stream, {
        isClosing: () => false,
        onreadstart: () => connection.setReading(true),
        onreadstop: () => connection.setReading(false),
        onshutdown: (request: object) => connection.shutdown((status) => stream.finishShutdown(request, status)),
        onwrite(request: object, parts: readonly Uint8Array[]) {
          const done = (status: number): void => stream.finishWrite(request, status);
          if (standIn() !== undefined) {
            standIn()?.fromProcess(Buffer.concat(parts));
            kernel.afterCallbacks(() => done(0));
            return 0;
          }
          const status = connection.write(parts, done);
          if (status === 0 && connection.waitingBytes === 0) kernel.afterCallbacks(() => done(0));
          return status;
        },
      });
      const secured = wrap(stream, ...rest);
      const { end, destroy } = readerOf(secured);
      // No authority has signed the certificate of a stand-in. Its names are still checked.
      const verifyError = Reflect.get(secured, 'verifyError') as () => unknown;
      Object.assign(secured, { verifyError: () => (standIn() === undefined ? verifyError.call(secured) : null) });
      connection.reader = {
        data(bytes) {
          if (standIn() === undefined) stream.readBuffer(bytes);
          else standIn()?.fromStandIn(bytes);
          return bytes.length;
        },
        end(status) {
          if (status !== END_OF_DATA) end(status);
          else if (standIn() === undefined) stream.emitEOF();
          else standIn()?.fromStandIn(undefined);
        },
        destroy,
      };
      return secured;
    },
  });
}

/** TLS is set up before a socket connects, so the result tells only later whether the peer is a stand-in. */
function standInOf(
  kernel: ProcessKernel,
  { hosts, connection, stream }: { hosts: Hosts; connection: Connection; stream: JsStream },
): () => StandInTls | undefined {
  let server: StandInTls | undefined;
  // Not while the native code writes, and not after it has closed its stream.
  const toProcess = (bytes: Uint8Array | undefined): void =>
    kernel.afterCallbacks(() => {
      if (connection.peerAddress !== undefined)
        connection.run(() => (bytes ? stream.readBuffer(bytes) : stream.emitEOF()));
    });
  const toStandIn = (bytes: Uint8Array): void => void connection.write([bytes], () => undefined);
  return () => {
    const { peerAddress: address = '' } = connection;
    const name = hosts.standIns.find((one) => hosts.addresses[one] === address);
    if (name !== undefined) server ??= endTls(name, address, { toProcess, toStandIn });
    return server;
  };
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
