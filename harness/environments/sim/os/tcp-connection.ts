/**
 * One end of a simulated TCP connection: an ordered stream of bytes with acknowledgements, retransmission, flow control,
 * keep-alive and resets (RFC 9293, RFC 6298). There is no congestion control and no TIME_WAIT.
 */
import type { BreakManner } from '../../../../nemesis/network/connection-faults.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import type { Random } from '../../../core/random.ts';
import { msToNs, secondsToNs } from '../../../core/time.ts';
import type { SocketState } from '../../half-open.ts';
import { type Scheduler, scheduleAt } from '../scheduler.ts';
import type { Route } from './bindings.ts';
import type { KeepAlive } from './sockets.ts';
import { SqlCodes } from './statement-names.ts';
import { EMPTY, type Segment, type SegmentType } from './tcp-segment.ts';

/** The bytes that a receiver stores for a process that does not read them, and that a sender keeps for sending. */
const BUFFER_SIZE = 262_144;
const MAX_SEGMENT_SIZE = 65_536;
/** The probability that a segment is sent in two parts, so that receivers cannot rely on the size of a chunk. */
const TEAR_PROBABILITY = 0.02;
/** Linux waits this long for data that can carry the acknowledgement. */
const DELAYED_ACK_NS = msToNs(40);
const MIN_TIMEOUT_MS = 200;
const CONNECT_TIMEOUT_MS = 1_000;
const MAX_TIMEOUT_MS = 120_000;
/** Linux forgets a closed connection after this time, even if the peer keeps its side open (tcp_fin_timeout). */
const ORPHAN_NS = secondsToNs(60);
/** The time that a reset needs from the middle of the network. */
const RESET_NS = msToNs(0.3);
/** The defaults of Linux (tcp_syn_retries, tcp_retries2). */
const MAX_RETRIES = { connecting: 6, connected: 15 } as const;

/** What a process learns about one of its connections. */
export interface ConnectionListener {
  connected(): void;
  /** `release` must be called when the process has received the bytes. They count against the window until then. */
  data(bytes: Uint8Array, release: () => void): void;
  /** The other side sends no more data. */
  ended(): void;
  failed(code: 'ECONNREFUSED' | 'ECONNRESET' | 'ETIMEDOUT'): void;
}

export interface TcpConnection extends Ends {
  send(bytes: Uint8Array): void;
  /** Calls back once, as soon as less than half of the send buffer is used. */
  onDrained(callback: () => void): void;
  /** Lets the connection fail if it is idle and the peer does not answer. Undefined turns that off. */
  setKeepAlive(times: KeepAlive | undefined): void;
  /** TCP_USER_TIMEOUT: the connection fails if data or a probe has no answer for this long. 0 turns that off. */
  setUserTimeout(ms: number): void;
  /** Sends no more data. The other direction stays open. */
  finish(): void;
  /** The process no longer uses the connection. Data that it has sent is still delivered. */
  close(): void;
  /** Ends the connection at once. The peer gets ECONNRESET. */
  reset(): void;
}

/** What connection-breaks.ts sees of one end of a connection. */
export interface BreakableEnd extends Ends, SocketState {
  readonly isCaller: boolean;
  /** Its process holds it as a connection that works. */
  readonly seemsOpen: boolean;
  /** It seems open, and is not severed. */
  readonly isInUse: boolean;
  readonly openedNs: number;
  readonly nowNs: number;
  /** The segments of data that it has received since it last sent any. */
  readonly unanswered: number;
  /** The first segment of the request after which it has sent this one. */
  requestOf(answer: Segment): Segment | undefined;
  /** Nothing arrives any more, and what it sends meets a reset. `reset` also tells it so. */
  sever(manner: BreakManner): void;
}

export interface Ends {
  readonly peer: NodeId;
  readonly peerPort: number;
  readonly port: number;
  /** From the side that has connected to the side that listens. */
  readonly route: Route | undefined;
}

/** Sees data before the process does, and returns the part of it that arrives. */
export type Arriving = (end: BreakableEnd, segment: Segment) => Uint8Array;

interface ConnectionOptions {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly arriving: Arriving | undefined;
  transmit(segment: Segment): void;
  forget(): void;
}

interface QueuedSegment {
  readonly type: SegmentType;
  readonly sequence: number;
  readonly payload: Uint8Array;
  readonly sqlCode?: number;
  readonly request?: Segment | undefined;
}

export class Connection implements TcpConnection, BreakableEnd {
  readonly peer: NodeId;
  readonly peerPort: number;
  readonly port: number;
  readonly route: Route | undefined;
  listener: ConnectionListener | undefined;
  readonly openedNs: number;
  isCaller = true;
  unanswered = 0;
  #request: Segment | undefined;
  #isSevered = false;
  /** The sequence number of the last data of which the process has got any bytes. */
  #lastPassed = 0;
  readonly #options: ConnectionOptions;
  #isConnected = false;
  /** Hands an incoming connection to the process. Called when the peer has acknowledged it, as in Linux. */
  #onEstablished: (() => void) | undefined;
  /** The process has closed the connection or has ended. */
  #isAbandoned = false;
  #closedNs = Number.POSITIVE_INFINITY;
  #isOver = false;
  #hasSentFin = false;
  #hasReceivedFin = false;

  /** Segments that were sent and not acknowledged, and those that wait for space in the window of the peer. */
  readonly #inFlight: QueuedSegment[] = [];
  readonly #waiting: QueuedSegment[] = [];
  readonly #sqlCodes = new SqlCodes();
  #nextSequence = 0;
  #bytesInFlight = 0;
  #bytesWaiting = 0;
  #peerWindow = BUFFER_SIZE;
  #onDrained: (() => void) | undefined;
  #retransmission: { cancel(): void } | undefined;
  #retries = 0;
  #userTimeoutNs = Number.POSITIVE_INFINITY;
  /** Since when the oldest segment in flight waits. */
  #waitsSinceNs = 0;

  /** The sequence number of the next segment, and segments that arrived before it. */
  #expected = 0;
  readonly #early = new Map<number, Segment>();
  #unreadBytes = 0;
  #delayedAck: { cancel(): void } | undefined;

  keepsAlive = false;
  #keepAlive: { cancel(): void } | undefined;
  #lastReceivedNs: number;
  #unansweredProbes = 0;

  constructor({ peer, peerPort, port, route }: Ends, options: ConnectionOptions) {
    this.#lastReceivedNs = options.scheduler.now;
    this.openedNs = options.scheduler.now;
    this.route = route;
    this.peer = peer;
    this.peerPort = peerPort;
    this.port = port;
    this.#options = options;
  }

  get seemsOpen(): boolean {
    return this.#isConnected && !this.#isAbandoned && !this.#isOver;
  }

  get isInUse(): boolean {
    return this.seemsOpen && !this.#isSevered;
  }

  get hasUnacknowledged(): boolean {
    return this.#inFlight.length > 0;
  }

  get nowNs(): number {
    return this.#options.scheduler.now;
  }

  requestOf(answer: Segment): Segment | undefined {
    return this.#inFlight.find(({ sequence }) => sequence === answer.sequence)?.request;
  }

  /** A proxy has acknowledged what is in flight, so no retransmission meets the reset. */
  sever(manner: BreakManner): void {
    if (this.#isOver) return;
    this.#isSevered = true;
    if (manner === 'reset' || this.#isAbandoned) this.#meetReset();
    this.#removeAcknowledged(Number.POSITIVE_INFINITY);
    this.#sendWaiting();
  }

  /** Whether a break has kept the data of this segment, which has just been received, from the process. */
  hasLost({ type, sequence }: Segment): boolean {
    return this.#isSevered && type === 'DATA' && sequence > this.#lastPassed;
  }

  #meetReset(): void {
    scheduleAt(this.#options.scheduler, this.nowNs + RESET_NS, () => this.#isOver || this.#fail('ECONNRESET'));
  }

  accept(syn: Segment, onEstablished: () => void): void {
    this.isCaller = false;
    this.#isConnected = true;
    this.#onEstablished = onEstablished;
    this.#expected = syn.sequence + 1;
    this.enqueue('SYN-ACK');
  }

  send(bytes: Uint8Array): void {
    if (this.#isOver) return;
    const { random } = this.#options;
    const sqlCode = this.#sqlCodes.codeOf(bytes);
    this.unanswered = 0;
    for (let start = 0; start < bytes.length; start += MAX_SEGMENT_SIZE) {
      const part = bytes.subarray(start, start + MAX_SEGMENT_SIZE);
      const cut = part.length > 1 && random.chance(TEAR_PROBABILITY) ? random.between(1, part.length - 1) : 0;
      if (cut > 0) this.enqueue('DATA', part.subarray(0, cut));
      this.enqueue('DATA', part.subarray(cut), start + part.length === bytes.length ? sqlCode : 0);
    }
  }

  onDrained(callback: () => void): void {
    this.#onDrained = callback;
    this.#checkDrained();
  }

  setKeepAlive(times: KeepAlive | undefined): void {
    this.keepsAlive = times !== undefined;
    this.#keepAlive?.cancel();
    if (times !== undefined && !this.#isOver) this.#probeAfter(secondsToNs(times.idleSeconds), times);
  }

  setUserTimeout(ms: number): void {
    this.#userTimeoutNs = msToNs(ms) || Number.POSITIVE_INFINITY;
  }

  #probeAfter(delayNs: number, times: KeepAlive): void {
    const { scheduler } = this.#options;
    this.#keepAlive = scheduleAt(scheduler, scheduler.now + delayNs, () => this.#probe(times));
  }

  /** As `tcp_keepalive_timer` of Linux. While data is not acknowledged, retransmission decides when to give up. */
  #probe(times: KeepAlive): void {
    const idleNs = secondsToNs(times.idleSeconds);
    const leftNs = this.#lastReceivedNs + idleNs - this.#options.scheduler.now;
    if (this.#inFlight.length > 0) this.#probeAfter(idleNs, times);
    else if (leftNs > 0) this.#probeAfter(leftNs, times);
    else if (this.#mayProbe(times, idleNs - leftNs)) {
      this.#unansweredProbes++;
      this.#transmit({ type: 'KEEP-ALIVE', sequence: this.#nextSequence, payload: EMPTY });
      this.#probeAfter(secondsToNs(times.intervalSeconds), times);
    } else {
      this.#transmit({ type: 'RST', sequence: this.#nextSequence, payload: EMPTY });
      this.#fail('ETIMEDOUT');
    }
  }

  #mayProbe({ probes }: KeepAlive, silentNs: number): boolean {
    if (!Number.isFinite(this.#userTimeoutNs)) return this.#unansweredProbes < probes;
    return this.#unansweredProbes === 0 || silentNs < this.#userTimeoutNs;
  }

  #answerProbe(): void {
    const isForgotten = this.#inFlight.length === 0 && this.#options.scheduler.now > this.#closedNs + ORPHAN_NS;
    if (isForgotten) this.reset();
    else this.#sendAck();
  }

  finish(): void {
    if (this.#hasSentFin || this.#isOver) return;
    this.#hasSentFin = true;
    this.enqueue('FIN');
    this.#forgetIfDone();
  }

  close(): void {
    if (this.#isAbandoned) return;
    this.#isAbandoned = true;
    this.#closedNs = this.#options.scheduler.now;
    this.#keepAlive?.cancel();
    this.#onDrained = undefined;
    if (!this.#isConnected) this.#forget();
    // Linux resets the connection if the process has not read everything that arrived.
    else if (this.#unreadBytes > 0) this.reset();
    else this.finish();
  }

  reset(): void {
    this.#isAbandoned = true;
    if (this.#isOver) return;
    this.#transmit({ type: 'RST', sequence: this.#nextSequence, payload: EMPTY });
    this.#forget();
  }

  /** Ends this side, and tells neither the peer nor the process. */
  vanish(): void {
    this.#isAbandoned = true;
    this.#forget();
  }

  enqueue(type: SegmentType, payload: Uint8Array = EMPTY, sqlCode = 0): void {
    this.#waiting.push({ type, sequence: this.#nextSequence++, payload, sqlCode, request: this.#request });
    this.#bytesWaiting += payload.length;
    this.#sendWaiting();
  }

  receive(segment: Segment): void {
    if (this.#isSevered) return;
    const { type, sequence, acknowledged, window } = segment;
    if (type === 'RST') {
      this.#fail(this.#isConnected ? 'ECONNRESET' : 'ECONNREFUSED');
      return;
    }
    if (!this.#isConnected && acknowledged > 1) {
      // The peer still has an earlier connection between these ports (RFC 9293, section 3.5.1).
      this.#transmit({ type: 'RST', sequence: acknowledged, payload: EMPTY });
      return;
    }
    this.#retries = 0;
    this.#unansweredProbes = 0;
    this.#lastReceivedNs = this.#options.scheduler.now;
    this.#peerWindow = window;
    this.#removeAcknowledged(acknowledged);
    if (acknowledged > 0) this.#establish();
    if (this.#isOver) return;
    if (type === 'KEEP-ALIVE') this.#answerProbe();
    if (type === 'ACK' || type === 'KEEP-ALIVE') {
      this.#sendWaiting();
      this.#forgetIfDone();
      return;
    }
    if (type === 'DATA' && this.#isAbandoned) {
      this.reset();
      return;
    }
    const hasSpace = this.#unreadBytes < BUFFER_SIZE;
    const isInOrder = sequence === this.#expected && hasSpace;
    const ready: Segment[] = isInOrder ? [segment] : [];
    if (isInOrder) this.#expected++;
    else if (sequence > this.#expected && hasSpace) this.#early.set(sequence, segment);
    for (let next = this.#early.get(this.#expected); next !== undefined; next = this.#early.get(this.#expected)) {
      this.#early.delete(this.#expected++);
      ready.push(next);
    }
    this.#acknowledge(type === 'DATA' && isInOrder);
    for (const next of ready) this.#take(next);
    this.#sendWaiting();
    this.#forgetIfDone();
  }

  #establish(): void {
    const onEstablished = this.#onEstablished;
    this.#onEstablished = undefined;
    onEstablished?.();
  }

  #take(segment: Segment): void {
    if (this.#isSevered) return;
    const { type } = segment;
    if (type === 'SYN-ACK') {
      this.#isConnected = true;
      this.listener?.connected();
    }
    if (type === 'FIN') {
      this.#hasReceivedFin = true;
      if (!this.#isAbandoned) this.listener?.ended();
    }
    if (type !== 'DATA' || this.#isAbandoned) return;
    const payload = this.#options.arriving?.(this, segment) ?? segment.payload;
    if (payload.length === 0) return;
    this.#lastPassed = segment.sequence;
    if (this.unanswered++ === 0 && !this.isCaller) this.#request = segment;
    this.#unreadBytes += payload.length;
    this.listener?.data(payload, () => this.#release(payload.length));
  }

  /** Tells the peer about new space if the buffer was full. */
  #release(bytes: number): void {
    const wasFull = this.#unreadBytes >= BUFFER_SIZE;
    this.#unreadBytes -= bytes;
    if (wasFull && this.#unreadBytes < BUFFER_SIZE && !this.#isOver) this.#sendAck();
  }

  /** Waits a moment for data that can carry the acknowledgement, but never for more than one segment. */
  #acknowledge(canWait: boolean): void {
    if (!canWait || this.#delayedAck !== undefined) {
      this.#sendAck();
      return;
    }
    const { scheduler } = this.#options;
    this.#delayedAck = scheduleAt(scheduler, scheduler.now + DELAYED_ACK_NS, () => this.#sendAck());
  }

  #sendAck(): void {
    if (!this.#isOver) this.#transmit({ type: 'ACK', sequence: this.#nextSequence, payload: EMPTY });
  }

  #removeAcknowledged(acknowledged: number): void {
    let count = 0;
    for (const { sequence, payload } of this.#inFlight) {
      if (sequence >= acknowledged) break;
      this.#bytesInFlight -= payload.length;
      count++;
    }
    if (count === 0) return;
    this.#inFlight.splice(0, count);
    this.#restartTimer();
    this.#checkDrained();
  }

  #checkDrained(): void {
    const callback = this.#onDrained;
    if (callback === undefined || this.#bytesInFlight + this.#bytesWaiting > BUFFER_SIZE / 2) return;
    this.#onDrained = undefined;
    callback();
  }

  /** Data leaves only after the connection is established, so a refused client has certainly said nothing. */
  #sendWaiting(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      const isAllowed = this.#isConnected || next.type === 'SYN';
      const fits = this.#bytesInFlight + next.payload.length <= this.#peerWindow;
      // One segment may always be in flight: it finds out when a full receiver has space again.
      if (!isAllowed || !(fits || this.#inFlight.length === 0)) return;
      this.#waiting.shift();
      this.#bytesWaiting -= next.payload.length;
      this.#bytesInFlight += next.payload.length;
      this.#inFlight.push(next);
      this.#transmit(next);
      if (this.#retransmission === undefined) this.#restartTimer();
    }
  }

  #transmit({ type, sequence, payload, sqlCode }: QueuedSegment): void {
    this.#delayedAck?.cancel();
    this.#delayedAck = undefined;
    if (this.#isSevered) {
      if (type !== 'ACK') this.#meetReset();
      return;
    }
    this.#options.transmit({
      type,
      fromPort: this.port,
      toPort: this.peerPort,
      sequence,
      acknowledged: this.#expected,
      window: Math.max(0, BUFFER_SIZE - this.#unreadBytes),
      sqlCode,
      payload,
    });
  }

  #restartTimer(): void {
    this.#retransmission?.cancel();
    this.#retransmission = undefined;
    if (this.#inFlight.length === 0) return;
    const firstMs = this.#isConnected ? MIN_TIMEOUT_MS : CONNECT_TIMEOUT_MS;
    const timeoutMs = Math.min(firstMs * 2 ** this.#retries, MAX_TIMEOUT_MS);
    const { scheduler } = this.#options;
    if (this.#retries === 0) this.#waitsSinceNs = scheduler.now;
    const dueNs = Math.min(scheduler.now + msToNs(timeoutMs), this.#waitsSinceNs + this.#userTimeoutNs);
    this.#retransmission = scheduleAt(scheduler, dueNs, () => this.#retransmit());
  }

  #retransmit(): void {
    this.#retries++;
    const isOverdue = this.#options.scheduler.now >= this.#waitsSinceNs + this.#userTimeoutNs;
    if (isOverdue || this.#retries > MAX_RETRIES[this.#isConnected ? 'connected' : 'connecting']) {
      this.#fail('ETIMEDOUT');
      return;
    }
    for (const segment of this.#inFlight) this.#transmit(segment);
    this.#restartTimer();
  }

  #fail(code: 'ECONNREFUSED' | 'ECONNRESET' | 'ETIMEDOUT'): void {
    const isExpected = this.#isAbandoned || (this.#hasSentFin && this.#hasReceivedFin);
    this.#forget();
    if (!isExpected) this.listener?.failed(code);
  }

  #forgetIfDone(): void {
    const isDone = this.#hasSentFin && this.#hasReceivedFin && this.#inFlight.length + this.#waiting.length === 0;
    if (isDone) this.#forget();
  }

  #forget(): void {
    this.#isOver = true;
    this.#retransmission?.cancel();
    this.#delayedAck?.cancel();
    this.#keepAlive?.cancel();
    this.#options.forget();
  }
}
