import { expect, test } from 'vitest';
import { PREFACE } from '../../../environments/wire/http2.ts';
import { frame, grpcMessage, headerBlock, TYPE } from '../../../testing/explain/http2.ts';
import type { End } from './connections.ts';
import { http2Exchanges } from './http2-exchanges.ts';

const GRPC = { 'content-type': 'application/grpc' };
const headers = (stream: number, all: Record<string, string>) => frame(TYPE.headers, 4, stream, headerBlock(all));
const data = (stream: number, text: string) => frame(TYPE.data, 0, stream, grpcMessage(Buffer.from(text)));

function endOf(node: string, writes: readonly Buffer[], reads: readonly Buffer[]): End {
  const chunk = (bytes: Buffer, order: number) => ({ bytes, order, timeNs: order, process: 0 });
  return {
    node,
    writes: writes.map((bytes, at) => ({ ...chunk(bytes, at), context: undefined, frames: [] })),
    reads: reads.map((bytes, at) => ({ ...chunk(bytes, at), requests: [] })),
  };
}

test('answers belong to their streams, and the further messages of a stream are exchanges of their own', () => {
  const requests = [
    PREFACE,
    ...[1, 3].flatMap((stream) => [
      headers(stream, { ':method': 'POST', ':path': '/KV/Get', ...GRPC }),
      data(stream, `k${stream}`),
    ]),
    headers(5, { ':method': 'GET', ':path': '/health' }),
    data(1, 'more'),
  ];
  const head = { ':status': '200', ...GRPC };
  const answers = [
    headers(3, head),
    data(3, 'c'),
    headers(3, { 'grpc-status': '0' }),
    headers(1, head),
    data(1, 'a'),
    data(1, 'b'),
  ];
  const exchanges = http2Exchanges(
    endOf('n1', requests, [Buffer.concat(answers.slice(0, 3))]),
    endOf('n2', answers, [Buffer.concat(requests.slice(0, -1))]),
    ({ bytes }) => ({ v: Buffer.from(bytes).toString() }),
  );
  expect(
    exchanges?.map(({ from, text, received, answer }) => [
      from,
      text,
      received !== undefined,
      answer?.text,
      answer?.isRead,
    ]),
  ).toEqual([
    ['n1', 'KV/Get v=k1', true, 'reply v=a', false],
    ['n1', 'KV/Get v=more', false, undefined, undefined],
    ['n2', 'KV/Get reply v=b', false, undefined, undefined],
    ['n1', 'KV/Get v=k3', true, 'OK v=c', true],
    ['n1', 'GET /health', true, undefined, undefined],
  ]);
});
