/** Decides which messages are marked as late, as overtaken, or as a further copy. */
import { NS_PER_MS } from '../../core/time.ts';
import type { Entry } from './activity.ts';

export interface Sent {
  readonly message: number;
  readonly from: string;
  readonly to: string;
  readonly sentNs: number;
  /** The number of its copies that have arrived so far. */
  copies: number;
}

export interface Arrival<Message extends Sent = Sent> {
  readonly sent: Message;
  readonly timeNs: number;
  readonly copy: number;
  readonly isOvertaken: boolean;
}

/** Latencies without a fault differ by less than this. */
const JITTER_NS = 2 * NS_PER_MS;
/** For two hosts whose messages were all delayed. */
const ALWAYS_LATE_NS = 200 * NS_PER_MS;

export class Arrivals {
  readonly #links = new Map<string, Map<string, { newest: number; fastestNs: number }>>();

  /** Call this in the order of time. */
  add<Message extends Sent>(sent: Message, timeNs: number): Arrival<Message> {
    const link = this.#link(sent.from, sent.to);
    link.newest = Math.max(link.newest, sent.message);
    link.fastestNs = Math.min(link.fastestNs, timeNs - sent.sentNs);
    return { sent, timeNs, copy: ++sent.copies, isOvertaken: sent.message < link.newest };
  }

  /** Call this when all are added: a message is late in comparison with the fastest one between its two hosts. */
  entryOf({ sent: { message, from, to, sentNs }, timeNs, copy, isOvertaken }: Arrival, content: Content): Entry {
    const fastestNs = Math.min(this.#link(from, to).fastestNs, this.#link(to, from).fastestNs);
    const isLate = timeNs - sentNs > Math.min(2 * fastestNs + JITTER_NS, ALWAYS_LATE_NS);
    return {
      kind: 'in',
      peer: from,
      message,
      sentNs,
      ...content,
      ...(copy > 1 && { copy }),
      ...(isLate && { isLate }),
      ...(isOvertaken && copy === 1 && { isOvertaken }),
    };
  }

  #link(from: string, to: string) {
    const known = this.#links.get(from)?.get(to);
    if (known !== undefined) return known;
    const link = { newest: -1, fastestNs: Number.POSITIVE_INFINITY };
    this.#links.set(from, (this.#links.get(from) ?? new Map()).set(to, link));
    return link;
  }
}

export type Content = Pick<Entry, 'name' | 'fields' | 'text' | 'isWitness'>;
