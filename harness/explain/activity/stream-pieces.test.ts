/** Wherever the network or a program divides a secret, no list, arrow or exchange shows a part of it. */
import { expect, test } from 'vitest';
import { contentIn, cutBesideSecrets } from '../../core/contents.ts';
import { addSecret, hideSecrets } from '../../core/secrets.ts';
import { tokens } from '../../core/tokens.ts';
import type { ServiceRecord } from '../../environments/service-records.ts';
import { encode, HEADER_SIZE } from '../../environments/sim/os/tcp-segment.ts';
import { serviceArrows } from '../cause/services/arrows.ts';
import { exchangesOf } from '../cause/services/exchanges.ts';
import type { TracedMessage } from '../cause/trace.ts';
import { shownWrites } from './replayed-steps.ts';
import { streamPieces } from './stream-pieces.ts';
import { contentsText } from './words.ts';

// No other text of this file has one of these capitals.
const [SECRET, TOKEN] = ['QWZXJVQZWXJQVZ', 'ZXQJWVZQXWJZVQ'];
addSecret('KEY', SECRET);
tokens.add('1', [TOKEN]);

function segment(text: string, at: number): Buffer {
  const ports = { fromPort: 40_000, toPort: 80 };
  const all = { type: 'DATA', ...ports, sequence: at + 1, acknowledged: 1, window: 0 } as const;
  return Buffer.from(encode({ ...all, payload: Buffer.from(text) }, new Uint8Array(HEADER_SIZE + text.length)));
}

function listed(texts: readonly string[], order = [...texts.keys()]): readonly string[] {
  const bodies = order.map((at) => segment(texts[at] ?? '', at).toString('latin1'));
  const found = streamPieces(bodies.map((body, message) => ({ message, from: 'n1', to: 'n2', body })));
  return [...found.values()].map((pieces) =>
    pieces.map(({ start, bytes }) => contentsText(contentIn(bytes, start))).join('; '),
  );
}

function drawn(texts: readonly string[]): unknown {
  const messages = texts.map(
    (text, at) => ({ from: 'n1', to: 'n2', bytes: segment(text, at) }) as unknown as TracedMessage,
  );
  const arrows = messages.map((one) => [one, { arrivedNs: 1 }] as const);
  return serviceArrows(arrows, { messages });
}

function exchanged(texts: readonly string[]): readonly string[] {
  // Writes from different lines are different messages.
  const records = texts.map((text, line) => {
    const record = { kind: 'write', socket: 1, bytes: Buffer.from(text), frames: [{ file: 'a.js', line }] };
    return { timeNs: line, node: 'n1', process: 1, peer: 'n2', record } as unknown as ServiceRecord;
  });
  return exchangesOf(records).map(({ text }) => text);
}

function written(texts: readonly string[]): unknown {
  const events = texts.map((text) => ({ host: 'n1', writes: [{ file: 'log', bytes: Buffer.from(text) }] }));
  return [...shownWrites(events).values()].map((bytes) => bytes && contentIn(bytes));
}

const chunk = (text: string): string => `${text.length.toString(16)}\r\n${text}\r\n`;
const CHUNKED = 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n';

test.each([`key ${SECRET} end`, `key ${TOKEN} end`, '{"password":"QWZ XJV","a":1}', 'a=1&password=QWZXJV&b=2'])(
  'no part of %s shows',
  (body) => {
    const head = `PUT /a HTTP/1.1\r\nContent-Length: ${body.length}\r\n\r\n`;
    const halves = [...body].slice(1).map((_, at) => [body.slice(0, at + 1), body.slice(at + 1)]);
    for (const parts of [...halves, [...body]]) {
      const shown = [
        listed(parts),
        listed([head + parts[0], ...parts.slice(1)]),
        listed([CHUNKED, ...parts.map(chunk)]),
        listed([CHUNKED + parts.map(chunk).join('')]),
        drawn(parts),
        exchanged(parts),
        written(parts),
      ];
      expect(JSON.stringify(shown), parts.join('|')).not.toMatch(/[QWZXJV]/);
    }
  },
);

test('a line that is too long is not cut within a secret', () => {
  const whole = `${'.'.repeat(300)}${SECRET}${'.'.repeat(300)}`;
  for (let length = 290; length < whole.length; length++) {
    const at = cutBesideSecrets(whole.slice(0, length));
    expect(at).toBeGreaterThan(100);
    expect(hideSecrets(whole.slice(0, at)) + hideSecrets(whole.slice(at))).toBe(hideSecrets(whole));
  }
});

test('all other pieces are shown, without headers and the sizes of chunks', () => {
  expect(listed(['set a', `auth ${SECRET}`, 'get a'])).toEqual(['set a', 'auth {{secret.KEY}}', 'get a']);
  expect(exchanged(['set a', 'auth QWZ', SECRET.slice(3), 'get a'])).toEqual([
    'set a',
    '(8 bytes with a part of a secret)',
    '(11 bytes with a part of a secret)',
    'get a',
  ]);
  const texts = [
    `${CHUNKED}${chunk('{"a"')}${chunk(':1}')}`,
    chunk('more'),
    `0\r\n\r\nHTTP/1.1 204 Done\r\nA: b\r\n\r\n`,
  ];
  expect(listed(texts, [0, 1, 1, 2])).toEqual(['200 OK a=1', 'more', 'more', '204 Done']);
  expect(listed(['GET /a HTTP/1.1\r\nCook', 'ie: id=1\r\n\r\n'])).toEqual(['', 'GET /a']);
  const upgrade = 'GET /a HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: chat\r\n\r\n';
  expect(listed([upgrade, 'hello'])).toEqual(['GET /a', 'hello']);
  expect(listed(['HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n', 'HTTP/1.1 404 No\r\n\r\n'])).toEqual([
    '200 OK',
    '404 No',
  ]);
});

test.each([
  ['GET /a HTTP/1.1\r\nCookie: id=1\r\n\r\n', 'GET /a'],
  [`${CHUNKED}0\r\n\r\n`, '200 OK'],
])('the first message of a connection shows no headers, wherever it is cut: %j', (text, start) => {
  for (let at = 1; at < text.length; at++)
    expect(listed([text.slice(0, at), text.slice(at)], [0, 0, 1]).findLast(Boolean), `at ${at}`).toBe(start);
});
