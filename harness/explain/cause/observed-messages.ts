/**
 * The stored messages of nodes that speak Maelstrom's protocol, with their bodies. An answer is linked to its request by
 * `in_reply_to`. Nothing else about what caused a message is known.
 */
import { FATES, type MessageLog } from '../../../histories/codecs/messages.ts';
import { parseJson } from '../../core/input.ts';
import { type Json, type JsonObject, objectOf } from '../../core/json.ts';
import { countWhile } from '../../core/lists.ts';
import { nodeThatAnswered } from '../answers.ts';
import type { Attempt } from '../attempts.ts';

export interface Message {
  readonly number: number;
  readonly from: string;
  readonly to: string;
  readonly name: string;
  readonly sentNs: number;
  /** Infinite if it was lost, or still on its way at the end. */
  readonly arrivedNs: number;
  readonly isLost: boolean;
  /** When the network delivered it a second time. */
  readonly againNs: number | undefined;
  /** The message that it answers. */
  request?: Message;
  /** The first message that answers it. */
  answer?: Message;
}

/** The resolution of stored times. */
const UNIT_NS = 1_000;
const LINE_FEED = 10;

const isClient = (name: string): boolean => /^c\d+$/.test(name);

export class Messages {
  /** Those between nodes and services, in the order in which they were sent. */
  readonly inner: readonly Message[];
  /** From this time on, messages or their bodies are missing. Infinite if all are stored. */
  readonly knownUntilNs: number;
  /** False for the runs of programs and Node.js services, and for others that have stored none. */
  readonly hasBodies: boolean;
  readonly #log: MessageLog;
  readonly #nodes: readonly string[];
  readonly #ofClients: readonly Message[];
  readonly #lines: Uint8Array;
  readonly #starts = [0];
  readonly #decoder = new TextDecoder();

  constructor(log: MessageLog, nodes: readonly string[]) {
    this.#log = log;
    this.#nodes = nodes;
    this.hasBodies = log.bodies !== undefined;
    const lines = log.bodies?.lines() ?? new Uint8Array();
    for (let end = lines.indexOf(LINE_FEED); end >= 0; end = lines.indexOf(LINE_FEED, end + 1))
      this.#starts.push(end + 1);
    this.#lines = lines;
    const all = messagesIn(log);
    const hasClient = ({ from, to }: Message): boolean => this.#isClient(from) || this.#isClient(to);
    this.inner = all.filter((one) => !hasClient(one));
    this.#ofClients = all.filter(hasClient);
    const firstUnknown = all[this.#starts.length - 1] ?? (log.omitted > 0 ? all.at(-1) : undefined);
    this.knownUntilNs = firstUnknown?.sentNs ?? Number.POSITIVE_INFINITY;
    this.#linkAnswers();
  }

  #isClient(name: string): boolean {
    return isClient(name) && !this.#nodes.includes(name);
  }

  #linkAnswers(): void {
    const requests = new Map<string, Message>();
    for (const message of this.inner) {
      const { msg_id: id, in_reply_to: answered } = this.#parsed(message);
      const { from, to, sentNs } = message;
      const request = answered === undefined ? undefined : requests.get(`${to} ${from} ${answered}`);
      if (request !== undefined && request.arrivedNs <= sentNs) {
        message.request = request;
        request.answer ??= message;
      }
      // Some nodes give all messages one id, or use it again for a retry. The answer then belongs to one that arrived.
      if (id !== undefined && id !== null && !message.isLost) requests.set(`${from} ${to} ${id}`, message);
    }
  }

  /** Bodies are not kept as objects, which would take many times their size. */
  #parsed({ number }: Message): JsonObject {
    const [start, end] = [this.#starts[number], this.#starts[number + 1]];
    if (end === undefined) return {};
    try {
      return objectOf(parseJson(this.#decoder.decode(this.#lines.subarray(start, end))));
    } catch {
      // A secret was replaced outside of a text.
      return {};
    }
  }

  /** Without the fields of the protocol itself. Empty if it is not stored. */
  bodyOf(message: Message): JsonObject {
    const { type: _type, msg_id: _id, in_reply_to: _answered, ...body } = this.#parsed(message);
    return objectOf(unpacked(body));
  }

  isService(name: string): boolean {
    return !this.#nodes.includes(name) && !isClient(name);
  }

  /** The messages between nodes and services that were sent in this time. */
  between(fromNs: number, toNs: number): readonly Message[] {
    return sentBetween(this.inner, fromNs, toNs);
  }

  /** The requests of the operation's client, and their answers. */
  of({ process, fromNs, toNs }: Attempt): { requests: readonly Message[]; answers: readonly Message[] } {
    const client = `c${process}`;
    const sent = sentBetween(this.#ofClients, fromNs, toNs);
    return {
      // The next operation of the client may begin at the instant at which this one ends.
      requests: sent.filter(({ from, sentNs }) => from === client && sentNs < toNs),
      answers: sent.filter(({ to, arrivedNs }) => to === client && arrivedNs <= toNs + UNIT_NS),
    };
  }

  /**
   * Whether the node sent nothing to a node or service during the operation, and the request went to it alone. False
   * for operations without a key, such as those of sets, which are meant to be answered so.
   */
  isSilent(node: string, attempt: Attempt): boolean {
    const { fromNs, toNs } = attempt;
    const isAsked = this.of(attempt).requests.every(({ to }) => to === node);
    const isComplete = this.#log.omitted === 0 && this.#nodes.length > 1;
    return (
      attempt.input.key !== undefined &&
      isComplete &&
      isAsked &&
      this.between(fromNs, toNs).every(({ from }) => from !== node)
    );
  }

  /** False if no message was on its way from one node to another in this time. */
  hasPeersTalking(fromNs: number, toNs: number): boolean {
    const isOfPeers = ({ from, to }: Message): boolean => !this.isService(from) && !this.isService(to);
    return (
      this.#log.omitted > 0 || this.inner.some((one) => one.sentNs <= toNs && one.arrivedNs >= fromNs && isOfPeers(one))
    );
  }

  withNode(attempt: Attempt): Attempt {
    const node = attempt.outcome === 'info' ? undefined : nodeThatAnswered(this.#log, attempt, UNIT_NS);
    return node === undefined ? attempt : { ...attempt, node };
  }
}

/** Replaces JSON in texts by its value. Many nodes store their lists so. */
function unpacked(value: Json | undefined): Json | undefined {
  if (Array.isArray(value)) return value.some((one) => typeof one !== 'number') ? (value.map(unpacked) as Json) : value;
  if (typeof value === 'object' && value !== null)
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, unpacked(one)]));
  if (typeof value !== 'string' || !/^[[{].*[\]}]$/.test(value)) return value;
  try {
    return parseJson(value);
  } catch {
    return value;
  }
}

const sentBetween = (messages: readonly Message[], fromNs: number, toNs: number): readonly Message[] =>
  messages.slice(
    countWhile(messages, ({ sentNs }) => sentNs < fromNs),
    countWhile(messages, ({ sentNs }) => sentNs <= toNs),
  );

function messagesIn(log: MessageLog): readonly Message[] {
  const duplicates = Map.groupBy(log.duplicates, ({ message }) => message);
  return Array.from({ length: log.count }, (_, number): Message => {
    const fate = FATES[log.fate[number] ?? 0];
    return {
      number,
      from: log.endpoints[log.from[number] ?? -1] ?? '',
      to: log.endpoints[log.to[number] ?? -1] ?? '',
      name: log.names[log.name[number] ?? -1] ?? '',
      sentNs: log.sentNs[number] ?? 0,
      arrivedNs: (fate === 'delivered' ? log.endNs[number] : undefined) ?? Number.POSITIVE_INFINITY,
      isLost: fate !== 'delivered' && fate !== 'in flight',
      againNs: duplicates.get(number)?.[0]?.timeNs,
    };
  });
}

/** In the order of their arrival. */
export const arrivalsAt = (node: string, untilNs: number, messages: readonly Message[]): readonly Message[] =>
  messages.filter(({ to, arrivedNs }) => to === node && arrivedNs <= untilNs).sort((a, b) => a.arrivedNs - b.arrivedNs);
