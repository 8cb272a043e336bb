/**
 * Joins the records of both ends of each connection to exchanges: a message, when it was sent and received, and its
 * answer. Clients record nothing, so their messages are known from the nodes that read them.
 */

import type { DecodeCall } from '../../../../targets/target.ts';
import { withoutCutSecrets } from '../../../core/contents.ts';
import type { ServiceRecord } from '../../../environments/service-records.ts';
import { EMPTY } from '../../../environments/sim/os/tcp-segment.ts';
import { bytesOf, type End, endsOf, type Read, type RequestKey, type Written } from './connections.ts';
import { StatementExchanges } from './databases/statement-exchanges.ts';
import type { Exchange } from './exchange.ts';
import { http2Exchanges } from './http2-exchanges.ts';
import { bytesText, protocolOf, type WireMessage, type WireProtocol } from './protocols.ts';

export function exchangesOf(records: readonly ServiceRecord[], decode?: DecodeCall): readonly Exchange[] {
  const ends = endsOf(records);
  const accepted = new Map(ends.filter((end) => end.isAccepted).map((end) => [end.connection, end]));
  const callers = ends.filter((end) => !end.isAccepted);
  const called = new Set(callers.map(({ connection }) => connection));
  const statements = new StatementExchanges(ends, records);
  const between = (caller: End | undefined, server: End | undefined): readonly Exchange[] =>
    caller === undefined || server === undefined
      ? []
      : (statements.between(caller, server) ??
        http2Exchanges(caller, server, decode) ??
        exchangesBetween(caller, server));
  const ofClients = [...accepted.values()].filter(({ connection }) => !called.has(connection));
  return [
    ...callers.flatMap((caller) => between(caller, accepted.get(caller.connection) ?? unrecordedPeer(caller))),
    ...ofClients.flatMap((server) => between(unrecordedPeer(server), server)),
  ];
}

const unrecordedPeer = ({ peer }: End): End | undefined =>
  peer === undefined ? undefined : { node: peer, reads: [], writes: [] };

function exchangesBetween(caller: End, server: End): readonly Exchange[] {
  const protocol = protocolOf(bytesOf(caller.writes.length > 0 ? caller.writes : server.reads));
  return protocol === undefined ? plainExchanges(caller, server) : pairedExchanges(protocol, caller, server);
}

function pairedExchanges(protocol: WireProtocol, caller: End, server: End): readonly Exchange[] {
  const sent = protocol.requests(bytesOf(caller.writes));
  const received = protocol.requests(bytesOf(server.reads));
  const requests = sent.length > 0 ? sent : received;
  const answers = protocol.answers(bytesOf(server.writes), requests);
  const read = protocol.answers(bytesOf(caller.reads), requests);
  const exchanges = requests.map((request, at): Exchange => {
    const [arrival, answer] = [received[at], answers[at]];
    const answered = answer && server.writes[answer.first];
    return {
      from: caller.node,
      to: server.node,
      text: request.text,
      sent: sent.length > 0 ? caller.writes[request.first] : undefined,
      received: arrival && server.reads[arrival.last],
      handler: arrival && handlerOf(arrival, received, server.reads),
      answer: answered && { text: answer.text, sent: answered, isRead: sent.length > 0 ? at < read.length : undefined },
      isPaired: true,
    };
  });
  if (answers.at(-1)?.isLast !== true) return exchanges;
  const after = <Chunk>(chunks: Chunk[], messages: readonly WireMessage[]): Chunk[] =>
    chunks.slice((messages.at(-1)?.last ?? -1) + 1);
  const upgraded = plainExchanges(
    { ...caller, writes: after(caller.writes, sent), reads: [] },
    { ...server, writes: after(server.writes, answers), reads: after(server.reads, received) },
  );
  return [...exchanges, ...upgraded];
}

/** If one read brings several messages, the process must have told as many requests apart. */
function handlerOf(message: WireMessage, all: readonly WireMessage[], reads: readonly Read[]): RequestKey | undefined {
  const together = all.filter(({ handled }) => handled === message.handled);
  const { requests = [] } = reads[message.handled] ?? {};
  return requests.length === together.length ? requests[together.indexOf(message)] : undefined;
}

/** Without a known protocol, the answer to a message is what the server writes back while it handles the message. */
function plainExchanges(caller: End, server: End): readonly Exchange[] {
  const forth = plainMessages(caller, server);
  const back = plainMessages(server, caller);
  const answerTo = ({ handler }: Exchange) =>
    handler === undefined ? undefined : back.find(({ sent }) => sent?.context === handler);
  const answers = new Set(forth.map(answerTo));
  const answered = forth.map((exchange): Exchange => {
    const { text = '', sent, received } = answerTo(exchange) ?? {};
    const isRead = caller.reads.length === 0 && caller.writes.length === 0 ? undefined : received !== undefined;
    return { ...exchange, answer: sent && { text, sent, isRead } };
  });
  return [...answered, ...back.filter((exchange) => !answers.has(exchange))];
}

function plainMessages(sender: End, receiver: End): readonly Exchange[] {
  const shared = { from: sender.node, to: receiver.node, answer: undefined, isPaired: false };
  if (sender.writes.length === 0 && sender.connection === undefined) {
    // A client sends its next message when it has an answer. The reads in between are parts of one message.
    const isAnsweredBetween = (one: Read, next: Read): boolean =>
      receiver.writes.some(({ order }) => order > one.order && order < next.order);
    return joined(receiver.reads, (one, next) => !isAnsweredBetween(one, next)).map(({ last, text }) => {
      return { ...shared, text, sent: undefined, received: last, handler: last.requests[0] };
    });
  }
  const isSameCall = (one: Written, next: Written): boolean =>
    one.order + 1 === next.order && one.context === next.context && one.frames[0]?.line === next.frames[0]?.line;
  const messages = joined(sender.writes, isSameCall);
  const [messageEnds, readEnds] = [endOffsets(messages), endOffsets(receiver.reads)];
  const reads = messageEnds.map((end) => receiver.reads[readEnds.findIndex((readEnd) => readEnd >= end)]);
  return messages.map(({ last, text }, at) => {
    const received = reads[at];
    const isAlone = reads[at - 1] !== received && reads[at + 1] !== received;
    return {
      ...shared,
      text,
      sent: last,
      received,
      handler: isAlone ? received?.requests[0] : undefined,
    };
  });
}

function joined<Chunk extends { readonly bytes: Uint8Array }>(
  chunks: readonly Chunk[],
  belongTogether: (one: Chunk, next: Chunk) => boolean,
): readonly { readonly last: Chunk; readonly bytes: Uint8Array; readonly text: string }[] {
  const groups: { last: Chunk; bytes: Uint8Array }[] = [];
  for (const chunk of chunks) {
    const group = groups.at(-1);
    if (group === undefined || !belongTogether(group.last, chunk)) groups.push({ last: chunk, bytes: chunk.bytes });
    else Object.assign(group, { last: chunk, bytes: Buffer.concat([group.bytes, chunk.bytes]) });
  }
  const shown = withoutCutSecrets(bytesOf(groups));
  return groups.map((group, at) => ({ ...group, text: bytesText(shown[at] ?? EMPTY) }));
}

function endOffsets(chunks: readonly { readonly bytes: Uint8Array }[]): readonly number[] {
  let offset = 0;
  return chunks.map(({ bytes }) => {
    offset += bytes.length;
    return offset;
  });
}
