/**
 * Names the arrows of a service by the messages that their TCP segments carry: `PUT /4 17` in place of `DATA`. A message
 * of several segments is one arrow. Segments of TCP itself, and encrypted ones, keep their names.
 */

import { withoutCutSecrets } from '../../../core/contents.ts';
import { decodeSegment } from '../../../environments/sim/os/tcp-segment.ts';
import { isDatagram } from '../../../environments/sim/os/udp.ts';
import { callsIn, isControl } from '../../../environments/wire/http2-text.ts';
import { contentsText } from '../../activity/words.ts';
import type { Trace, TracedMessage } from '../trace.ts';
import { type Conversation, chunkFinder } from './databases/conversation.ts';
import { databaseReader } from './databases/index.ts';
import { protocolOf, shortened, textOf, type WireMessage } from './protocols.ts';

/** The segments that one side of a connection has sent, by their sequence numbers. Retransmissions share one. */
type Stream = Map<number, { readonly payload: Uint8Array; readonly copies: TracedMessage[] }>;

type Carried = Pick<WireMessage, 'text'>;

interface Arrow {
  readonly arrivedNs?: number | undefined;
}

const MAX_LABEL_LENGTH = 40;
const MAX_CONTENT_LENGTH = 300;

/** More arrows would hide the race. */
const MAX_SEGMENTS = 40;

/** The segments with data that were sent in this time, unless they are too many. A race needs the reads of all requests. */
export function dataBetween(fromNs: number, toNs: number, all: readonly TracedMessage[]): readonly TracedMessage[] {
  const found = all.filter(
    ({ from, to, sentNs, bytes, http2 }) =>
      sentNs >= fromNs &&
      sentNs <= toNs &&
      ![from, to].includes('harness') &&
      !(http2 && isControl(http2)) &&
      !isDatagram(bytes) &&
      decodeSegment(bytes).type === 'DATA',
  );
  return found.length > MAX_SEGMENTS ? [] : found;
}

/** The arrows keep their order. */
export function serviceArrows<Drawn extends Arrow>(
  arrows: readonly (readonly [TracedMessage, Drawn])[],
  { messages, decodeCall }: Pick<Trace, 'messages' | 'decodeCall'>,
): readonly Drawn[] {
  const others = messages.filter(({ http2 }) => http2 === undefined);
  const carried = carriedBy(others, new Set(arrows.map(([message]) => message)));
  for (const [message] of arrows) {
    const text = message.http2 && callsIn(message.http2, decodeCall).map(contentsText).join('; ');
    if (text) carried.set(message, { text: shortened(text, MAX_CONTENT_LENGTH) });
  }
  const lastArrivals = new Map<Carried | undefined, Drawn>();
  for (const [message, arrow] of arrows) {
    const own = carried.get(message);
    if ((arrow.arrivedNs ?? -1) > (lastArrivals.get(own)?.arrivedNs ?? -1)) lastArrivals.set(own, arrow);
  }
  return arrows.flatMap(([message, arrow]) => {
    const own = carried.get(message);
    if (own === undefined) return [arrow];
    if (arrow.arrivedNs !== undefined && lastArrivals.get(own) !== arrow) return [];
    const characters = [...own.text];
    const label =
      characters.length <= MAX_LABEL_LENGTH ? own.text : `${characters.slice(0, MAX_LABEL_LENGTH).join('')}…`;
    return [{ ...arrow, label, content: label === own.text ? undefined : own.text }];
  });
}

function carriedBy(all: readonly TracedMessage[], drawn: ReadonlySet<TracedMessage>): Map<TracedMessage, Carried> {
  const streams = new Map<string, { readonly back: string; readonly segments: Stream }>();
  for (const message of all.filter(({ bytes }) => !isDatagram(bytes))) {
    const { type, fromPort, toPort, sequence, payload } = decodeSegment(message.bytes);
    if (type !== 'DATA') continue;
    const [from, to] = [`${message.from}:${fromPort}`, `${message.to}:${toPort}`];
    const stream = streams.getOrInsertComputed(`${from} ${to}`, () => ({ back: `${to} ${from}`, segments: new Map() }));
    stream.segments.set(sequence, { payload, copies: [...(stream.segments.get(sequence)?.copies ?? []), message] });
  }
  const carried = new Map<TracedMessage, Carried>();
  const read = databaseReader([...streams.values()].map(({ segments }) => payloadsOf(segments)));
  for (const [key, { back, segments }] of streams) {
    const own = [...segments.values()];
    if (!own.some(({ copies }) => copies.some((copy) => drawn.has(copy)))) continue;
    const [forth, other] = [payloadsOf(segments), payloadsOf(streams.get(back)?.segments)];
    // The side that sends first is the client of a database.
    const isCaller = [...streams.keys()].find((one) => one === key || one === back) === key;
    const conversation = isCaller ? read(forth, other) : read(other, forth);
    const messages = conversation ? statementsIn(conversation, forth, isCaller) : messagesIn(forth, other);
    const shown = conversation ? [] : withoutCutSecrets(forth);
    for (const [at, { copies }] of own.entries()) {
      const text = shown[at] && textOf(shown[at]);
      const whole = messages.find(({ first, last }) => first <= at && at <= last);
      const one = whole ?? (text ? { text } : undefined);
      if (one !== undefined) for (const copy of copies) carried.set(copy, one);
    }
  }
  return carried;
}

const payloadsOf = (stream: Stream | undefined): readonly Uint8Array[] =>
  [...(stream?.values() ?? [])].map(({ payload }) => payload);

/** `other` is what the other side has sent. */
function messagesIn(own: readonly Uint8Array[], other: readonly Uint8Array[]): readonly WireMessage[] {
  const asked = protocolOf(other);
  return protocolOf(own)?.requests(own) ?? asked?.answers(own, asked.requests(other)) ?? [];
}

/** The statements that the caller has sent in these segments, or else their results. */
function statementsIn(
  { statements, pushes }: Conversation,
  own: readonly Uint8Array[],
  isCaller: boolean,
): readonly WireMessage[] {
  const indexAt = chunkFinder(own);
  const parts = isCaller ? statements : [...statements.flatMap(({ result }) => result ?? []), ...pushes];
  const messages: WireMessage[] = [];
  for (const { text, start, end } of parts.toSorted((a, b) => a.start - b.start)) {
    const [first, last, before] = [indexAt(start), indexAt(end - 1), messages.at(-1)];
    if (before === undefined || before.last < first) messages.push({ text: text || 'ok', first, handled: last, last });
    else
      messages.splice(-1, 1, {
        ...before,
        text: shortened(`${before.text}; ${text || 'ok'}`, MAX_CONTENT_LENGTH),
        last,
      });
  }
  return messages;
}
