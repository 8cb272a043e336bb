/** Tests of the message protocol over TCP on loopback. */

import { connect, createServer, type Server, type Socket } from 'node:net';
import * as fc from 'fast-check';
import { afterEach, describe, expect, test, vi } from 'vitest';
import type { Endpoint } from './fabric.ts';
import { encodeFrame, FrameReader, MAX_MESSAGE_BYTES, MessageServer, PeerConnection } from './wire.ts';

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
const textOf = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

describe('frames', () => {
  test('are restored from any pieces of the stream', async () => {
    const messages = fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 8 });
    const cuts = fc.array(fc.nat(), { maxLength: 20 });
    await fc.assert(
      fc.property(messages, cuts, (sent, at) => {
        const stream = Buffer.concat(sent.map(encodeFrame));
        const places = [0, ...at.map((n) => n % (stream.length + 1)), stream.length].sort((a, b) => a - b);
        const reader = new FrameReader();
        const received = places.slice(1).flatMap((end, i) => reader.push(stream.subarray(places[i], end)) ?? []);
        expect(received.map((one) => [...one])).toEqual(sent.map((one) => [...one]));
      }),
    );
  });

  test('refuse an invalid length and a message that is too long', () => {
    expect(new FrameReader().push(Buffer.from('GET / HTTP/1.1\r\n'))).toBeUndefined();
    expect(new FrameReader().push(Buffer.from([0x04, 0, 0, 1]))).toBeUndefined();
    expect(() => encodeFrame({ length: MAX_MESSAGE_BYTES + 1 } as Uint8Array)).toThrow(/at most/);
  });
});

const open: { close(): void }[] = [];
afterEach(() => {
  for (const one of open.splice(0)) one.close();
});

/** Starts a server that records the messages it receives. */
async function listen(at: Endpoint = { host: '127.0.0.1', port: 0 }) {
  const received: string[] = [];
  const server = new MessageServer((from, message) => received.push(`${from}: ${textOf(message)}`));
  await server.listen(at);
  open.push(server);
  return { received, server, at: server.address };
}

function connectTo(self: string, to: Endpoint) {
  const answers: string[] = [];
  const counts = { dropped: 0, connected: 0 };
  const connection = new PeerConnection({
    self,
    to,
    receive: (message) => answers.push(textOf(message)),
    onDropped: (count) => {
      counts.dropped += count;
    },
    onConnected: () => {
      counts.connected++;
    },
  });
  open.push(connection);
  return { answers, counts, connection };
}

const soon = <T>(check: () => T): Promise<T> => vi.waitFor(check, { timeout: 10_000, interval: 5 });

test('retryNow connects without waiting', async () => {
  const { at, server } = await listen();
  server.close();
  const { counts, connection } = connectTo('c1', at);
  const turn = () => new Promise((resolve) => setImmediate(resolve));
  // With fake timers nothing is retried because of elapsed time.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  try {
    connection.send(bytesOf('lost'));
    while (counts.dropped === 0) await turn();
    const { received } = await listen(at);
    connection.retryNow();
    connection.send(bytesOf('received'));
    while (received.length === 0) await turn();
    expect(received).toEqual(['c1: received']);
  } finally {
    vi.useRealTimers();
  }
});

test('delivers messages sent before the connection is open, and returns answers', async () => {
  const { received, server, at } = await listen();
  const { answers, counts, connection } = connectTo('c1', at);
  for (const text of ['a', '', 'c']) connection.send(bytesOf(text));
  await soon(() => expect(received).toEqual(['c1: a', 'c1: ', 'c1: c']));
  expect(server.send('c1', bytesOf('back'))).toBe(true);
  expect(server.send('c2', bytesOf('lost'))).toBe(false);
  await soon(() => expect(answers).toEqual(['back']));
  expect(counts).toEqual({ dropped: 0, connected: 1 });
});

test('a reset drops earlier messages, and later ones arrive', async () => {
  // Accepts connections but never reads, like a paused process, so messages stay under way.
  const sockets: Socket[] = [];
  const deaf: Server = createServer({ pauseOnConnect: true }, (socket) => sockets.push(socket.on('error', () => {})));
  await new Promise<void>((resolve) => deaf.listen(0, '127.0.0.1', resolve));
  const address = deaf.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  const { connection } = connectTo('n1', { host: '127.0.0.1', port });
  connection.send(bytesOf('before'));
  await soon(() => expect(sockets).toHaveLength(1));
  // Replace it with a server that reads.
  for (const socket of sockets) socket.destroy();
  await new Promise((resolve) => deaf.close(resolve));
  const { received } = await listen({ host: '127.0.0.1', port });
  connection.reset();
  await soon(() => {
    connection.send(bytesOf('after'));
    expect(received.length).toBeGreaterThan(0);
  });
  expect(new Set(received)).toEqual(new Set(['n1: after']));
});

test('drops and counts messages without a receiver, and continues to connect', async () => {
  const { at, server } = await listen();
  server.close();
  const { counts, connection } = connectTo('n1', at);
  connection.send(bytesOf('lost'));
  await soon(() => expect(counts.dropped).toBe(1));
  const { received } = await listen(at);
  await soon(() => expect(counts.connected).toBe(1));
  connection.send(bytesOf('found'));
  await soon(() => expect(received).toEqual(['n1: found']));
});

test('drops messages if too much data is queued', async () => {
  const { at, server } = await listen();
  server.close();
  const { counts, connection } = connectTo('n1', at);
  const large = new Uint8Array(3 * 1024 * 1024);
  for (let i = 0; i < 4; i++) connection.send(large);
  expect(counts.dropped).toBe(2);
});

test.each([
  ['another protocol', Buffer.from('GET / HTTP/1.1\r\n\r\n')],
  ['a greeting without a name', encodeFrame(bytesOf('somebody'))],
  ['a name that is too long', encodeFrame(bytesOf(`harness 1 ${'x'.repeat(100)}`))],
])('closes only the connection with %s', async (_, garbage) => {
  const { received, at } = await listen();
  const stranger = connect(at);
  stranger.on('error', () => {});
  stranger.write(garbage);
  await new Promise((resolve) => stranger.once('close', resolve));
  connectTo('c1', at).connection.send(bytesOf('hello'));
  await soon(() => expect(received).toEqual(['c1: hello']));
});

test('answers on the newest connection of a sender', async () => {
  const { received, server, at } = await listen();
  const first = connectTo('c1', at);
  first.connection.send(bytesOf('1'));
  await soon(() => expect(received).toHaveLength(1));
  const second = connectTo('c1', at);
  second.connection.send(bytesOf('2'));
  await soon(() => expect(received).toHaveLength(2));
  first.connection.close();
  server.send('c1', bytesOf('back'));
  await soon(() => expect(second.answers).toEqual(['back']));
});
