/**
 * Decides for which client a message of a service was sent. The asynchronous context of a write is not proof: the code
 * of one request can work off a queue, flush a batch or release a lock, and so send the messages of another one. If the
 * records show a sign of that, the message belongs to nobody.
 */
import type { NodeId } from '../../../../targets/runtime.ts';
import { addTo, countWhile } from '../../../core/lists.ts';
import type { ServiceRecord } from '../../../environments/service-records.ts';
import { type Moment, type RequestKey, requestKey, type Write } from './connections.ts';
import type { Exchange } from './exchange.ts';

export const isClient = (host: NodeId): boolean => /^c\d+$/.test(host);

/** The host from which the harness asks for readiness and status. */
const HARNESS = 'harness';

interface Arrival {
  readonly key: RequestKey;
  readonly other: Exchange;
  readonly received: Moment;
}

export class Attribution {
  /** The exchange that each request has come from. */
  readonly #incoming = new Map<RequestKey, Exchange>();
  readonly #outgoing = new Map<RequestKey, Write[]>();
  readonly #exchanges = new Map<Write, Exchange>();
  readonly #servers = new Set<number>();
  readonly #served = new Map<RequestKey, Set<RequestKey>>();
  readonly #doubts = new Map<Write, boolean>();
  /** The incoming requests, in the order of their arrival. */
  readonly #arrivals: Arrival[] = [];
  /** For each of them, the earlier ones that were still open. */
  readonly #openBefore = new Map<RequestKey, readonly Arrival[]>();

  constructor(exchanges: readonly Exchange[], records: readonly ServiceRecord[]) {
    for (const exchange of exchanges) {
      const { handler, sent, received, from, statement } = exchange;
      if (received !== undefined && from !== HARNESS && !statement?.isPush) this.#servers.add(received.process);
      if (handler !== undefined) this.#incoming.set(handler, exchange);
      if (sent?.context === undefined) continue;
      addTo(this.#outgoing, sent.context, sent);
      this.#exchanges.set(sent, exchange);
    }
    for (const [key, other] of this.#incoming) {
      if (other.received !== undefined) this.#arrivals.push({ key, other, received: other.received });
    }
    let open: readonly Arrival[] = [];
    for (const arrival of this.#arrivals.sort((a, b) => a.received.order - b.received.order)) {
      open = open.filter(({ other }) => endOf(other) >= arrival.received.order);
      this.#openBefore.set(arrival.key, open);
      open = [...open, arrival];
    }
    for (const { process, record } of records) {
      if (record.kind !== 'handover') continue;
      const key = requestKey(process, record.request);
      this.#served.set(key, (this.#served.get(key) ?? new Set<RequestKey>()).add(requestKey(process, record.to)));
    }
  }

  /** The request of a client or of the harness from which this exchange follows, also through other nodes. */
  rootOf(exchange: Exchange): Exchange | undefined {
    return exchange.sent === undefined ? exchange : this.rootOfWrite(exchange.sent);
  }

  rootOfWrite(write: Write): Exchange | undefined {
    const incoming = write.context === undefined ? undefined : this.#incoming.get(write.context);
    if (write.context === undefined || incoming === undefined) return undefined;
    const isDoubtful = this.#doubts.get(write) ?? this.#isDoubtful(write, write.context, incoming);
    this.#doubts.set(write, isDoubtful);
    return isDoubtful ? undefined : this.rootOf(incoming);
  }

  /** The same as `rootOf`, but by the contexts alone. */
  contextOf(exchange: Exchange | undefined): Exchange | undefined {
    return exchange?.sent === undefined ? exchange : this.contextOf(this.#incoming.get(exchange.sent.context ?? ''));
  }

  /** Whether the process gets requests at all. A worker does not. */
  serves(process: number): boolean {
    return this.#servers.has(process);
  }

  incomingOf(request: RequestKey): Exchange | undefined {
    return this.#incoming.get(request);
  }

  #writesOf(request: RequestKey): readonly Write[] {
    return this.#outgoing.get(request) ?? [];
  }

  /** At least all requests that were open at some time between the arrival of this one and the write. */
  *#around(request: RequestKey, { received }: Exchange, write: Write): Iterable<Arrival> {
    yield* this.#openBefore.get(request) ?? [];
    for (let at = countWhile(this.#arrivals, (one) => one.received.order < (received?.order ?? 0)); ; at++) {
      const arrival = this.#arrivals[at];
      if (arrival === undefined || arrival.received.order > write.order) return;
      yield arrival;
    }
  }

  /** A loop that works off a queue sends another message in each round. A retry sends the one that has failed. */
  #isRetry(write: Write, earlier: Write): boolean {
    const [again, first] = [this.#exchanges.get(write), this.#exchanges.get(earlier)];
    return first !== undefined && hasFailed(first) && first.to === again?.to && first.text === again.text;
  }

  #isDoubtful(write: Write, request: RequestKey, incoming: Exchange): boolean {
    const site = siteOf(write);
    const isLate = write.order > endOf(incoming);
    const isRepeated = this.#writesOf(request).some(
      (one) => one.order < write.order && siteOf(one) === site && !this.#isRetry(write, one),
    );
    const isRival = (key: RequestKey, { received }: Exchange): boolean =>
      key !== request && received?.process === write.process && received.order <= write.order;
    for (const key of this.#served.get(request) ?? []) {
      const other = this.#incoming.get(key);
      // If it is missing, it came in a read with several messages, so nothing is known about it.
      if (other === undefined || (isRival(key, other) && write.order < endOf(other))) return true;
    }
    for (const { key, other } of this.#around(request, incoming, write)) {
      const { from } = other;
      if (!isRival(key, other) || from === HARNESS || endOf(other) < (incoming.received?.order ?? 0)) continue;
      const own = this.#writesOf(key);
      // It may wait in a queue, and the run has ended before the handover.
      if (own.length === 0 && other.answer === undefined && (other.isPaired || isClient(from))) return true;
      // A loop or a timer, which may send what the other request has left in a buffer.
      if ((isLate || isRepeated) && !own.some((one) => siteOf(one) === site)) return true;
    }
    return false;
  }
}

const endOf = ({ answer }: Exchange): number => answer?.sent.order ?? Number.POSITIVE_INFINITY;

/** The sender has got no answer, or an error. HTTP and SMTP both have their errors from 400 to 599. */
function hasFailed({ answer, isPaired, statement }: Exchange): boolean {
  if (answer === undefined) return isPaired;
  return answer.isRead === false || (statement ? statement.result?.kind === 'error' : /^[45]\d\d\b/.test(answer.text));
}

/** Only the innermost lines count as one place, because the first round of a loop has other callers than the next. */
const siteOf = ({ frames: [frame], verb = '' }: Write): string =>
  frame === undefined ? verb : `${frame.file}:${frame.line} ${verb}`;
