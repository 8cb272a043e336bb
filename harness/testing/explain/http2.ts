/** Makes the bytes of HTTP/2 for tests: single frames by hand, and whole connections with `node:http2`. */
import { once } from 'node:events';
import http2 from 'node:http2';
import { Duplex } from 'node:stream';

export const TYPE = { data: 0, headers: 1, reset: 3, settings: 4, promise: 5, ping: 6, goAway: 7, window: 8, more: 9 };

export function frame(type: number, flags: number, stream: number, ...payload: readonly Uint8Array[]): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(9), ...payload]);
  bytes.writeUIntBE(bytes.length - 9, 0, 3);
  bytes.set([type, flags], 3);
  bytes.writeUInt32BE(stream, 5);
  return bytes;
}

/** Short headers without Huffman's code. Each enters the table. */
export const headerBlock = (headers: { readonly [name: string]: string }): Buffer =>
  Buffer.concat(
    Object.entries(headers).flatMap(([name, value]) => [
      Buffer.of(0x40),
      ...[name, value].flatMap((text) => [Buffer.of(text.length), Buffer.from(text)]),
    ]),
  );

export const uint32 = (value: number): Buffer => Buffer.of(value >>> 24, value >>> 16, value >>> 8, value);

export const grpcMessage = (bytes: Uint8Array, isCompressed = false): Buffer =>
  Buffer.concat([Buffer.of(Number(isCompressed)), uint32(bytes.length), bytes]);

export interface Written {
  readonly isServer: boolean;
  readonly bytes: Buffer;
}

/** Connects a client and a server of nghttp2 in memory, and returns what both have written. */
export async function recordedSession(
  serve: (stream: http2.ServerHttp2Stream, headers: http2.IncomingHttpHeaders) => void,
  call: (client: http2.ClientHttp2Session) => Promise<void>,
  options: http2.SessionOptions = {},
): Promise<readonly Written[]> {
  const written: Written[] = [];
  const endOf = (isServer: boolean): Duplex =>
    new Duplex({
      read() {},
      write(bytes: Buffer, _encoding, done) {
        written.push({ isServer, bytes: Buffer.from(bytes) });
        setImmediate(() => {
          (isServer ? clientEnd : serverEnd).push(Buffer.from(bytes));
          done();
        });
      },
    });
  const [clientEnd, serverEnd] = [endOf(false), endOf(true)];
  const server = http2.performServerHandshake(serverEnd, options);
  server.on('stream', (stream, headers) => serve(stream.on('error', () => {}) as http2.ServerHttp2Stream, headers));
  const client = http2.connect('http://n1', { ...options, createConnection: () => clientEnd });
  try {
    await once(client, 'remoteSettings');
    await call(client);
    return [...written];
  } finally {
    for (const session of [client, server]) session.on('error', () => {}).destroy();
  }
}
