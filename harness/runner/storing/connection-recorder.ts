/**
 * Reduces the TCP segments of a simulated run to what became of each connection. The data of unchanged programs is mostly
 * binary, so single segments tell a reader little.
 */
import type { ConnectionEvent, ConnectionLog } from '../../../histories/runs/connections.ts';
import { msToNs } from '../../core/time.ts';
import { OBSERVER } from '../../environments/sim/cluster.ts';
import { decodeSegment, portsOf } from '../../environments/sim/os/tcp-segment.ts';

/** TCP sends a segment again after this time. */
const HELD_NS = msToNs(200);
/** The latest ones stay, because a violation is mostly near the end. */
const MOST_EVENTS = 100_000;

type Hold = Omit<ConnectionEvent, 'untilNs'> & { untilNs?: number };

/** One direction of a connection. */
interface Flow {
  readonly ends: Pick<ConnectionEvent, 'from' | 'to' | 'server'>;
  /** When each segment that has not arrived was first sent, by its sequence number. */
  readonly pending: Map<number, number>;
  nextSequence: number;
  hold?: Hold;
  hasSentFin?: true;
}

interface Connection {
  readonly out: Flow;
  readonly back: Flow;
  state: 'connecting' | 'open' | 'closed';
}

export class ConnectionRecorder {
  /** By the end that has connected, and then the one that listens. */
  readonly #connections = new Map<string, Connection>();
  /** A cache by both ports, which saves building those keys for each segment. */
  readonly #flows = new Map<number, Flow>();
  readonly #inFlight = new Map<number, { readonly flow: Flow; readonly sequence: number }>();
  readonly #events: ConnectionEvent[] = [];
  readonly #heldNs: number;
  #omitted = 0;
  #nowNs = 0;

  /** `usualMs` is the time that the plan gives each message. */
  constructor(usualMs = 0) {
    this.#heldNs = HELD_NS + msToNs(usualMs);
  }

  sent(timeNs: number, message: number, from: string, to: string, bytes: Uint8Array): void {
    this.#nowNs = timeNs;
    if (from === OBSERVER || to === OBSERVER || portsOf(bytes) === undefined) return;
    const { type, fromPort, toPort, sequence } = decodeSegment(bytes);
    if (type === 'ACK' || type === 'KEEP-ALIVE') return;
    const known = type === 'DATA' ? this.#flows.get((fromPort << 16) | toPort) : undefined;
    if (known?.ends.from === from && known.ends.to === to) {
      this.#follow(known, sequence, message);
      return;
    }
    if (type === 'SYN' || type === 'RST') this.#flows.clear();
    const [sender, receiver] = [`${from}:${fromPort}`, `${to}:${toPort}`];
    const [outKey, backKey] = [`${sender} ${receiver}`, `${receiver} ${sender}`];
    if (type === 'SYN' && (this.#connections.get(outKey)?.state ?? 'closed') === 'closed') {
      const [out, back] = [flowOf({ from, to, server: receiver }), flowOf({ from: to, to: from, server: receiver })];
      this.#connections.set(outKey, { out, back, state: 'connecting' });
    }
    const key = this.#connections.has(outKey) ? outKey : backKey;
    const connection = this.#connections.get(key);
    if (connection === undefined) return;
    const { state, out, back } = connection;
    const flow = key === outKey ? out : back;
    if (type === 'RST') {
      // The simulation has no TIME_WAIT, so it answers a late segment of a finished connection, which Linux would ignore.
      const isFinished = out.hasSentFin && back.hasSentFin;
      if (!isFinished)
        this.#add({ timeNs, kind: state === 'connecting' && flow === back ? 'refused' : 'reset', ...flow.ends });
      this.#forget(key, connection);
      return;
    }
    if (type === 'SYN-ACK' && state === 'connecting') {
      connection.state = 'open';
      this.#add({ timeNs, kind: 'opened', ...out.ends });
    }
    if (type === 'FIN') flow.hasSentFin = true;
    if (type === 'FIN' && state === 'open') {
      connection.state = 'closed';
      this.#add({ timeNs, kind: 'closed', ...flow.ends });
    }
    this.#flows.set((fromPort << 16) | toPort, flow);
    this.#follow(flow, sequence, message);
  }

  #follow(flow: Flow, sequence: number, message: number): void {
    if (sequence >= flow.nextSequence) flow.pending.set(sequence, this.#nowNs);
    flow.nextSequence = Math.max(flow.nextSequence, sequence + 1);
    this.#inFlight.set(message, { flow, sequence });
  }

  delivered(timeNs: number, message: number): void {
    const segment = this.#inFlight.get(message);
    if (segment === undefined) return;
    const { flow, sequence } = segment;
    const sentNs = flow.pending.get(sequence);
    this.#inFlight.delete(message);
    flow.pending.delete(sequence);
    if (sentNs !== undefined && timeNs - sentNs >= this.#heldNs) this.#holdOf(flow, sentNs).untilNs = timeNs;
  }

  dropped(message: number): void {
    this.#inFlight.delete(message);
  }

  /** Ends the recording. */
  log(): ConnectionLog {
    for (const [key, connection] of this.#connections) this.#forget(key, connection);
    return { events: this.#events.toSorted((a, b) => a.timeNs - b.timeNs), omitted: this.#omitted };
  }

  #forget(key: string, { out, back }: Connection): void {
    this.#connections.delete(key);
    for (const flow of [out, back]) {
      const [sentNs] = flow.pending.values();
      if (sentNs !== undefined && this.#nowNs - sentNs >= this.#heldNs) delete this.#holdOf(flow, sentNs).untilNs;
      flow.pending.clear();
    }
  }

  /** Segments that wait at the same time are one event. Their copies may arrive in any order. */
  #holdOf(flow: Flow, timeNs: number): Hold {
    const { hold } = flow;
    if (hold?.untilNs !== undefined && timeNs <= hold.untilNs)
      return Object.assign(hold, { timeNs: Math.min(hold.timeNs, timeNs) });
    flow.hold = { timeNs, kind: 'held', ...flow.ends };
    this.#add(flow.hold);
    return flow.hold;
  }

  #add(event: ConnectionEvent): void {
    if (this.#events.push(event) > MOST_EVENTS) this.#omitted += this.#events.splice(0, MOST_EVENTS / 2).length;
  }
}

const flowOf = (ends: Flow['ends']): Flow => ({ ends, pending: new Map(), nextSequence: 0 });
