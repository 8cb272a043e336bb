import { once } from 'node:events';
import { constants } from 'node:http2';
import { deflateSync, gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import type { DecodeCall } from '../../../../targets/target.ts';
import { randomOf } from '../../../core/random.ts';
import { contentsText } from '../../../explain/activity/words.ts';
import { frame, grpcMessage, headerBlock, recordedSession, TYPE, uint32 } from '../../../testing/explain/http2.ts';
import { SEED } from '../../../testing/seed.ts';
import { MAX_BODY_BYTES, PREFACE } from '../../wire/http2.ts';
import { callsIn } from '../../wire/http2-text.ts';
import { Http2Segments, http2Name } from './http2-segments.ts';
import { EMPTY, encode, HEADER_SIZE, type SegmentType } from './tcp-segment.ts';

const decode: DecodeCall = ({ bytes, isAnswer }) => ({ [isAnswer ? 'out' : 'in']: Buffer.from(bytes).toString() });

class Link {
  readonly #segments: Http2Segments;
  readonly #client: string;
  next = { client: 1, server: 1 };

  constructor(segments = new Http2Segments(), client = 'n1') {
    this.#segments = segments;
    this.#client = client;
  }

  piece(side: 'client' | 'server', payload: Uint8Array, sequence = this.next[side]++, type: SegmentType = 'DATA') {
    const ends = [
      [this.#client, 40_000],
      ['n2', 7000],
    ] as const;
    const [[from, fromPort], [to, toPort]] = side === 'client' ? ends : [ends[1], ends[0]];
    const acknowledged = this.next[side === 'client' ? 'server' : 'client'];
    const segment = { type, fromPort, toPort, sequence, acknowledged, window: 0, payload };
    return this.#segments.read(from, to, encode(segment, new Uint8Array(HEADER_SIZE + payload.length)));
  }

  text(side: 'client' | 'server', payload: Uint8Array, sequence?: number): string | undefined {
    const piece = this.piece(side, payload, sequence);
    return piece && (callsIn(piece, decode).map(contentsText).join('; ') || http2Name(piece));
  }

  client = (...frames: readonly Uint8Array[]) => this.text('client', Buffer.concat(frames));
  server = (...frames: readonly Uint8Array[]) => this.text('server', Buffer.concat(frames));
}

const SETTINGS = frame(TYPE.settings, 0, 0);
const GRPC = { 'content-type': 'application/grpc' };
const headers = (stream: number, all: Record<string, string>, end = 0) =>
  frame(TYPE.headers, 4 | end, stream, headerBlock(all));
const call = (stream: number, method: string, more = {}) =>
  headers(stream, { ':method': 'POST', ':path': `/a.b.KV/${method}`, ...GRPC, ...more });
const head = (stream: number) => headers(stream, { ':status': '200', ...GRPC });
const trailers = (stream: number, more = {}) => headers(stream, { 'grpc-status': '0', ...more }, 1);
const message = (text: string) => grpcMessage(Buffer.from(text));
const data = (stream: number, ...payload: readonly Uint8Array[]) => frame(TYPE.data, 0, stream, ...payload);
const lastData = (stream: number, text: string) => frame(TYPE.data, 1, stream, Buffer.from(text));
/** The three headers of the last call, by their places in the table. */
const again = (stream: number) => frame(TYPE.headers, 4, stream, Buffer.of(0xc0, 0xbf, 0xbe));

function opened(link = new Link()): Link {
  expect([link.server(SETTINGS), link.client(PREFACE, SETTINGS)]).toEqual(['HTTP/2 SETTINGS', 'HTTP/2 SETTINGS']);
  return link;
}

test('an answer is named by the method of its request, in any order', () => {
  const { client, server } = opened();
  expect(client(call(1, 'Put'), data(1, message('a')))).toBe('KV/Put in=a');
  expect(client(call(3, 'Get'), data(3, message('b')), again(5), data(5, message('c')))).toBe(
    'KV/Get in=b; KV/Get in=c',
  );
  expect(server(head(3), data(3, message('x')), trailers(3))).toBe('KV/Get OK out=x');
  const refusal = { ':status': '200', ...GRPC, 'grpc-status': '14', 'grpc-message': 'no leader %E2%9C%97 100%' };
  expect(server(trailers(1, refusal), head(5), data(5, message('y')))).toBe(
    'KV/Put UNAVAILABLE grpc-message="no leader ✗ 100%"; KV/Get reply out=y',
  );
  expect(server(trailers(5))).toBe('KV/Get OK');
});

test('a segment with several calls has a short name', () => {
  const link = opened();
  const nameOf = (...methods: readonly string[]) => {
    const piece = link.piece('client', Buffer.concat(methods.map((method, at) => call(2 * at + 1, method))));
    return piece && http2Name(piece);
  };
  expect([nameOf('B', 'B'), nameOf('B', 'A'), nameOf('B', 'A', 'C')]).toEqual(['KV/B', 'KV/A + KV/B', 'KV/A + others']);
});

test('a stream has messages that share a frame, and messages that span frames and segments', () => {
  const { client, server } = opened();
  const [long, second] = [message('long'), data(1, message('two'))];
  expect(client(call(1, 'Watch'))).toBe('KV/Watch');
  expect(server(head(1))).toBe('HTTP/2 HEADERS');
  expect(server(data(1, message('a'), message(''), long.subarray(0, 3)))).toBe(
    'KV/Watch reply out=a; KV/Watch reply out=""',
  );
  expect(server(data(1, long.subarray(3, 7)))).toBe('KV/Watch reply');
  expect(server(data(1, long.subarray(7)), second.subarray(0, 4))).toBe('KV/Watch reply out=long');
  expect(server(second.subarray(4))).toBe('KV/Watch reply out=two');
  expect(client(frame(TYPE.reset, 0, 1, uint32(8)))).toBe('KV/Watch reset CANCEL');
  expect(server(data(1, message('late')))).toBe('KV/Watch reply out=late');
  expect(server(frame(TYPE.goAway, 0, 0, uint32(1), uint32(11), Buffer.from('too_many_pings')))).toBe(
    'GOAWAY ENHANCE_YOUR_CALM too_many_pings',
  );
});

test('padding, priorities, continuations, promises and unknown frames keep the table right', () => {
  const { client, server } = opened();
  const block = headerBlock({ ':method': 'POST', ':path': '/KV/Put', ...GRPC });
  const first = frame(TYPE.headers, 0x28, 1, Buffer.of(2), Buffer.alloc(5), block.subarray(0, 7), Buffer.alloc(2));
  expect(client(first)).toBe('HTTP/2 HEADERS');
  expect(client(frame(TYPE.more, 0, 1, block.subarray(7, 9)), frame(TYPE.more, 4, 1, block.subarray(9)))).toBe(
    'KV/Put',
  );
  const padded = frame(TYPE.data, 8, 3, Buffer.of(3), message('a'), Buffer.alloc(3));
  expect(client(frame(0x42, 0, 0, Buffer.of(1)), again(3), padded)).toBe('KV/Put in=a');
  const promised = headerBlock({ ':method': 'GET', ':path': '/more', ':status': '204' });
  expect(server(frame(TYPE.promise, 4, 1, uint32(2), promised))).toBe('HTTP/2 PUSH_PROMISE');
  expect(server(frame(TYPE.headers, 5, 2, Buffer.of(0xbe)))).toBe('GET /more 204');
});

test('pings, settings, window updates and the tidying after an answer name no call', () => {
  const { client, server } = opened();
  const [ping, update] = [frame(TYPE.ping, 0, 0, Buffer.alloc(8)), frame(TYPE.window, 0, 0, uint32(9))];
  expect(client(ping, call(1, 'Put'), update)).toBe('KV/Put');
  expect([client(frame(TYPE.data, 1, 1)), server(update, ping)]).toEqual(['HTTP/2 DATA', 'HTTP/2 WINDOW_UPDATE']);
  expect(server(head(1), trailers(1), frame(TYPE.reset, 0, 1, uint32(0)))).toBe('KV/Put OK');
});

test.each([
  ['gzip', gzipSync('a'), 'in=a'],
  ['deflate', deflateSync('a'), 'in=a'],
  ['snappy', Buffer.from('abc'), '(3 bytes, compressed with snappy)'],
  ['gzip', Buffer.from('abc'), '(3 bytes, compressed with gzip)'],
])('a message that is compressed with %s', (encoding, bytes, expected) => {
  const frames = [call(1, 'Put', { 'grpc-encoding': encoding }), data(1, grpcMessage(bytes, true))];
  const { client } = opened();
  expect([client(...frames), client(data(1, message('b')))]).toEqual([`KV/Put ${expected}`, 'KV/Put in=b']);
});

test('a message that is too large to be kept leaves the next one readable', () => {
  const { client } = opened();
  const large = grpcMessage(Buffer.alloc(MAX_BODY_BYTES + 1));
  expect(client(call(1, 'Put'), data(1, large))).toBe('KV/Put (1,048,577 bytes)');
  expect(client(data(1, message('b')))).toBe('KV/Put in=b');
});

test('other traffic has its method, path, status and body, and no passwords', () => {
  const link = opened();
  const request = [
    headers(1, { ':method': 'PUT', ':path': '/kv/17?password=abc' }),
    data(1, Buffer.from('{"secret":1,"a":2}')),
  ];
  expect(link.client(...request)).toBe('PUT /kv/17?password=*** secret="***" a=2');
  const piece = link.piece('server', Buffer.concat([headers(1, { ':status': '409' }), lastData(1, 'taken')]));
  expect(piece && [http2Name(piece), callsIn(piece, undefined)[0]?.text]).toEqual(['PUT /kv/# 409', 'taken']);
  link.client(call(3, 'Put'));
  expect(link.server(headers(3, { ':status': '503' }), lastData(3, 'no upstream'))).toBe('KV/Put 503 no upstream');
});

test('a body is shown in whole lines or values of JSON, so no frame has half a password', () => {
  const { client, server } = opened();
  client(headers(1, { ':method': 'GET', ':path': '/w' }));
  server(headers(1, { ':status': '200' }));
  const texts = ['password=open', 'sesame a\n', '{"secret":"a}', 'b"}', 'password='].map((text) =>
    server(data(1, Buffer.from(text))),
  );
  expect([...texts, server(lastData(1, 'sesame'))].map((text) => text?.replace('GET /w 200', '').trim())).toEqual([
    ...['', 'password=*** a'],
    ...['', 'secret="***"'],
    ...['', 'password=***'],
  ]);
});

test('an upgrade from HTTP/1 is followed', () => {
  const { client, server } = new Link();
  expect(client(Buffer.from('GET / HTTP/1.1\r\nUpgrade: h2c\r\n\r\n'))).toBeUndefined();
  server(Buffer.from('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n'), SETTINGS);
  expect(client(PREFACE, SETTINGS, headers(3, { ':method': 'GET', ':path': '/b' }))).toBe('GET /b');
  expect([1, 3].map((stream) => server(headers(stream, { ':status': '200' })))).toEqual(['200', 'GET /b 200']);
});

test.each([
  ['POST / HTTP/1.1\r\n\r\n'],
  ['P', 'UT / HTTP/1.1\r\n\r\n'],
  ['\0', '\0\0\x08abcdefgh'],
  ['\0\0\0\x04\0\0\0\0', '\x01'],
])('other protocols get no name: %j', (...chunks) => {
  const { client } = new Link();
  expect(chunks.flatMap((chunk) => client(Buffer.from(chunk, 'latin1')) ?? [])).toEqual([]);
});

test('a retransmission has the name of its original, and does not enter the table again', () => {
  const link = opened();
  const [put, get] = [call(1, 'Put'), call(3, 'Get')];
  expect([link.client(put), link.client(get), link.text('client', put, 2)]).toEqual(['KV/Put', 'KV/Get', 'KV/Put']);
  // Nothing is acknowledged, as in a partition.
  for (let stream = 5; stream < 4_000; stream += 2) expect(link.client(again(stream))).toBe('KV/Get');
  expect(link.text('client', get, 3)).toBe('KV/Get');
  expect(link.server(head(3), trailers(3))).toBe('KV/Get OK');
  expect([link.text('client', get, 3), link.client(again(4_001))]).toEqual([undefined, 'KV/Get']);
});

test('each connection has its own tables, and where they are lost there is no name', () => {
  const segments = new Http2Segments();
  const [one, other] = [opened(new Link(segments)), opened(new Link(segments, 'n3'))];
  one.client(call(1, 'Put'));
  other.client(call(1, 'Get'));
  expect([one.client(again(3)), other.client(again(3))]).toEqual(['KV/Put', 'KV/Get']);
  other.next.client++;
  expect(other.client(again(5))).toBeUndefined();
  // After a restart, the same ports have a new connection.
  one.piece('client', EMPTY, 0, 'SYN');
  const { client, server } = opened(new Link(segments));
  expect([client(again(1)), client(call(3, 'Put')), server(head(3), trailers(3))]).toEqual([
    undefined,
    undefined,
    'OK',
  ]);
  expect(new Link().text('client', call(1, 'Put'), 7)).toBeUndefined();
});

test.each([
  ['plain', {}],
  [
    'padded, with a large table',
    {
      paddingStrategy: constants.PADDING_STRATEGY_MAX,
      maxDeflateDynamicTableSize: 60_000,
      settings: { headerTableSize: 60_000 },
    },
  ],
  ['with a small table', { settings: { headerTableSize: 100 } }],
])('reads what nghttp2 writes, however TCP divides it: %s', async (_name, options) => {
  const random = randomOf(SEED);
  const noise = (length: number): string =>
    `x${String.fromCharCode(...Array.from({ length }, () => random.between(33, 255))).replaceAll('\x7f', '')}`;
  const paths = Array.from({ length: 80 }, () => `/key/${random.int(20)}`);
  const written = await recordedSession(
    (stream, { ':path': path }) => {
      stream.respond({ ':status': 201, noise: noise(random.int(90)) });
      stream.resume().end(`at ${path}`);
    },
    async (client) => {
      for (const [at, path] of paths.entries()) {
        // The long header needs continuations.
        const stream = client.request({
          ':method': 'PUT',
          ':path': path,
          noise: noise(at === 9 ? 30_000 : random.int(90)),
        });
        await once(stream.end(`value ${at}`).resume(), 'close');
      }
    },
    options,
  );
  const link = new Link();
  const texts = written.flatMap(({ isServer, bytes }) => {
    const cut = random.int(bytes.length);
    const chunks = [bytes.subarray(0, cut), bytes.subarray(cut)].filter(({ length }) => length > 0);
    return chunks.map((chunk) => link.text(isServer ? 'server' : 'client', chunk) ?? '');
  });
  expect(texts.filter((text) => /value|at /.test(text))).toEqual(
    paths.flatMap((path, at) => [`PUT ${path} value ${at}`, `PUT ${path} 201 at ${path}`]),
  );
});
