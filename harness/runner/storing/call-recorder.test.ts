import { expect, test } from 'vitest';
import { FATES } from '../../../histories/codecs/messages.ts';
import { encode, HEADER_SIZE } from '../../environments/sim/os/tcp-segment.ts';
import { PREFACE } from '../../environments/wire/http2.ts';
import { frame, grpcMessage, headerBlock, TYPE } from '../../testing/explain/http2.ts';
import { CallRecorder } from './call-recorder.ts';

const HEADERS = headerBlock({ ':method': 'POST', ':path': '/KV/Put', 'content-type': 'application/grpc' });
const FROM_TABLE = Buffer.of(0xc0, 0xbf, 0xbe);

function segment(sequence: number, size = 1): Uint8Array {
  const [start, headers] = sequence === 1 ? [[PREFACE], HEADERS] : [[], FROM_TABLE];
  const stream = 2 * sequence - 1;
  const body = frame(TYPE.data, 1, stream, grpcMessage(Buffer.alloc(size)));
  const payload = Buffer.concat([...start, frame(TYPE.headers, 4, stream, headers), body]);
  const fields = {
    type: 'DATA',
    fromPort: 40_000,
    toPort: 7000,
    sequence,
    acknowledged: 1,
    window: 0,
    payload,
  } as const;
  return encode(fields, new Uint8Array(HEADER_SIZE + payload.length));
}

const linesOf = (recorder: CallRecorder, fate = new Uint8Array()): readonly string[] =>
  Buffer.from(recorder.bodies({ fate })?.lines() ?? [])
    .toString()
    .split('\n');
const LINE = '[{"name":"KV/Put","fields":{"size":60000}}]';

test('a long run keeps its last calls, whose names come from headers that it has not kept', () => {
  const recorder = new CallRecorder(({ bytes }) => ({ size: bytes.length }));
  for (let at = 0; at < 700; at++) expect(recorder.sent(at, 'n1', 'n2', segment(at + 1, 60_000))).toBe('KV/Put');
  // 279 of these segments fit into 16 MB.
  expect(linesOf(recorder)).toEqual([...Array(421).fill(''), ...Array(279).fill(LINE), '']);
});

test('a retransmission is stored only if it arrives', () => {
  const recorder = new CallRecorder(undefined);
  for (const at of [0, 1, 2]) recorder.sent(at, 'n1', 'n2', segment(1, 2));
  const fate = Uint8Array.from(['cut', 'cut', 'delivered'] as const, (name) => FATES.indexOf(name));
  const line = '[{"name":"KV/Put","text":"(2 bytes)"}]';
  expect(linesOf(recorder, fate)).toEqual([line, '', line, '']);
});
