/** Observes a replay, and keeps the events of one span. It decodes nothing, because most events are dropped again. */
import type { NodeState, StateChange } from '../../../histories/states.ts';
import type { CausalEvent } from '../../environments/causality.ts';
import type { ClusterObserver } from '../../environments/environment.ts';
import type { ServiceRecord } from '../../environments/service-records.ts';
import type { Loss } from './activity.ts';
import { type Arrival, Arrivals, type Sent } from './arrivals.ts';

/** With `fromNs`, the first events from then on are kept. Otherwise the last ones until `toNs` are. */
export interface Wanted {
  readonly nodes: readonly string[];
  readonly fromNs?: number | undefined;
  readonly toNs: number;
  readonly mostEvents: number;
}

export interface Packet extends Sent {
  /** One character for each byte. A million strings need much less memory than as many arrays. */
  readonly body: string;
  lost: Loss | undefined;
}

export interface KeptEvent {
  readonly event: CausalEvent;
  readonly arrival: Arrival<Packet> | undefined;
}

export class ActivityRecorder implements ClusterObserver {
  readonly stacksFromNs = Number.POSITIVE_INFINITY;
  readonly arrivals = new Arrivals();
  /** By their numbers. A copy of any of them can still arrive. */
  readonly packets: (Packet | undefined)[] = [];
  readonly states: StateChange[] = [];
  readonly records: ServiceRecord[] = [];
  readonly events: KeptEvent[] = [];
  /** The last event with a status that each node had before the kept ones. */
  readonly earlier = new Map<string, CausalEvent>();
  /** No event between these times is missing. */
  fromNs: number;
  toNs: number;
  readonly detailsOf: Wanted;
  readonly #onSent: ClusterObserver['sent'] | undefined;
  #skipped: CausalEvent | undefined;

  constructor(wanted: Wanted, onSent?: ClusterObserver['sent']) {
    this.detailsOf = wanted;
    this.#onSent = onSent;
    this.fromNs = wanted.fromNs ?? 0;
    this.toNs = wanted.toNs;
  }

  sent(sentNs: number, message: number, from: string, to: string, bytes: Uint8Array): void {
    this.#onSent?.(sentNs, message, from, to, bytes);
    const { nodes } = this.detailsOf;
    const isWanted = nodes.includes(from) || nodes.includes(to);
    const body = isWanted && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
    this.packets[message] =
      body === false ? undefined : { message, from, to, sentNs, body, copies: 0, lost: undefined };
  }

  delivered(): void {}

  dropped(_timeNs: number, message: number, why: Loss): void {
    const packet = this.packets[message];
    if (packet !== undefined) packet.lost = why;
  }

  state(time: number, node: string, state: NodeState): void {
    this.states.push({ time, node, ...state });
  }

  serviceRecord(record: ServiceRecord): void {
    this.records.push(record);
  }

  event(event: CausalEvent): void {
    const [{ timeNs, host, trigger }, { nodes, fromNs, mostEvents }] = [event, this.detailsOf];
    // An event has its status only when it is over.
    if (this.#skipped !== undefined) this.#forget(this.#skipped);
    const packet = trigger.kind === 'message' ? this.packets[trigger.message] : undefined;
    const arrival = packet && this.arrivals.add(packet, timeNs);
    this.#skipped = timeNs < this.fromNs ? event : undefined;
    if (timeNs < this.fromNs || timeNs > this.toNs || !nodes.includes(host)) return;
    this.events.push({ event, arrival });
    if (fromNs !== undefined && this.events.length >= mostEvents) this.toNs = timeNs;
    if (fromNs === undefined && this.events.length >= 2 * mostEvents) this.keepLast(mostEvents, this.toNs);
  }

  keepLast(most: number, toNs: number): void {
    this.toNs = toNs;
    this.events.length = this.events.findLastIndex(({ event }) => event.timeNs <= toNs) + 1;
    for (const { event } of this.events.splice(0, this.events.length - most)) {
      this.#forget(event);
      this.fromNs = event.timeNs + 1;
    }
  }

  #forget(event: CausalEvent): void {
    if (event.status !== undefined || event.trigger.kind === 'crash') this.earlier.set(event.host, event);
  }
}
