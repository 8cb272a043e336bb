/**
 * The exchanges of an HTTP/2 connection. A stream is one exchange, with its first message and its whole answer. Each
 * further message of a streaming call is an exchange of its own.
 */
import type { DecodeCall } from '../../../../targets/target.ts';
import { Http2Connection, type Http2Side, PREFACE, type StreamPart } from '../../../environments/wire/http2.ts';
import { callName, outcomeOf, partContents } from '../../../environments/wire/http2-text.ts';
import { contentsText } from '../../activity/words.ts';
import { bytesOf, type End, type Read, type Written } from './connections.ts';
import type { Exchange } from './exchange.ts';
import { shortened } from './protocols.ts';

/** A message, and the chunk in which it ends. */
interface Found<Chunk> {
  readonly part: StreamPart;
  readonly chunk: Chunk;
}

interface Ends<Chunk> {
  readonly requests: Map<number, Found<Chunk>[]>;
  readonly answers: Map<number, Found<Chunk>[]>;
}

/** Undefined for other protocols. */
export function http2Exchanges(caller: End, server: End, decode: DecodeCall | undefined): Exchange[] | undefined {
  const isRecorded = caller.writes.length > 0;
  const requests = isRecorded ? caller.writes : server.reads;
  const start = Buffer.concat(bytesOf(requests.slice(0, PREFACE.length)), PREFACE.length);
  if (!start.equals(PREFACE)) return undefined;
  const atCaller = messagesIn<Written | Read>(caller.writes, caller.reads);
  const atServer = messagesIn<Written | Read>(server.reads, server.writes);
  const sent = (found: Found<Written | Read> | undefined) =>
    found && 'frames' in found.chunk ? found.chunk : undefined;
  const textOf = (name: string | undefined, { part }: Found<unknown>): string =>
    shortened(contentsText({ ...partContents(part, decode), name }));
  const readers = Map.groupBy([...atServer.requests.values()].flat(), ({ chunk }) => chunk);
  const handlerOf = (found: Found<Written | Read> | undefined) =>
    found && 'requests' in found.chunk && readers.get(found.chunk)?.length === 1 && found.chunk.requests.length === 1
      ? found.chunk.requests[0]
      : undefined;
  return [...(isRecorded ? atCaller : atServer).requests].flatMap(([stream, own]) => {
    const request = own[0]?.part.request;
    const call = request && callName(request);
    const nameOf = ({ part }: Found<unknown>): string => [call, outcomeOf(part)].filter(Boolean).join(' ');
    const [answers = [], read = []] = [atServer.answers.get(stream), atCaller.answers.get(stream)];
    const [first, ...later] = answers;
    const answered = sent(first);
    const isRead = isRecorded ? read.length > 0 : undefined;
    const answer = first && answered && { text: textOf(outcomeOf(first.part), first), sent: answered, isRead };
    const forth = own.map((found, at): Exchange => {
      const arrival = atServer.requests.get(stream)?.[at];
      return {
        from: caller.node,
        to: server.node,
        text: textOf(nameOf(found), found),
        sent: sent(found),
        received: arrival?.chunk,
        handler: handlerOf(arrival),
        answer: at === 0 ? answer : undefined,
        isPaired: at === 0,
      };
    });
    const back = later.map((found, at): Exchange => {
      const moments = { sent: sent(found), received: read[at + 1]?.chunk, handler: undefined, answer: undefined };
      return { from: server.node, to: caller.node, text: textOf(nameOf(found), found), isPaired: false, ...moments };
    });
    return [...forth, ...back];
  });
}

/** What one end has seen, by streams. The requests come first, because their answers are read with them. */
function messagesIn<Chunk extends Written | Read>(requests: readonly Chunk[], answers: readonly Chunk[]): Ends<Chunk> {
  const { client, server } = new Http2Connection();
  return { requests: messagesOf(client, requests), answers: messagesOf(server, answers) };
}

/** Both ends must find the same messages, although their chunks differ. */
function messagesOf<Chunk extends Written | Read>(side: Http2Side, chunks: readonly Chunk[]) {
  const streams = new Map<number, Found<Chunk>[]>();
  for (const chunk of chunks)
    for (const part of side.read(chunk.bytes)?.parts ?? []) {
      const all = streams.getOrInsert(part.stream, []);
      const { bodies, grpcStatus, grpcMessage, reset, ...head } = part;
      if (all.length === 0) all.push({ part: { ...head, bodies: [] }, chunk });
      for (const body of bodies) {
        // The headers belong to the first message.
        if (all.length === 1 && all[0]?.part.bodies.length === 0) all.pop();
        all.push({ part: { ...head, bodies: [body] }, chunk });
      }
      const [only, second] = all;
      const isOfOnly = only !== undefined && second === undefined && part.isAnswer;
      if (grpcStatus === undefined && reset === undefined) continue;
      const end = { ...(isOfOnly ? only.part : { ...head, bodies: [] }), grpcStatus, grpcMessage, reset };
      all.splice(isOfOnly ? 0 : all.length, 1, { part: end, chunk });
    }
  return streams;
}
