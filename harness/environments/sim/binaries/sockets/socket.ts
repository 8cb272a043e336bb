/** What all sockets have in common, and the two ways in which they carry data: as a stream, or as datagrams. */
import type { Answer, Call } from '../call.ts';
import { type ErrorCode, fail, MSG, O, POLL, pack, S, SIGNALS } from '../linux.ts';
import { OpenObject } from '../objects.ts';
import { STATE } from '../protocol.ts';
import type { System } from '../system.ts';

export const AF = { UNSPEC: 0, UNIX: 1, INET: 2, INET6: 10, NETLINK: 16 } as const;
export const SOCK = { STREAM: 1, DGRAM: 2, SEQPACKET: 5 } as const;
/** net.core.wmem_default and rmem_default. */
export const BUFFER_SIZE = 212_992;

export interface SocketKind {
  readonly family: number;
  readonly type: number;
  readonly flags: number;
  readonly creator: number;
}

/** The options that change what a socket does. Timeouts are in nanoseconds, and `linger` is -1 if it is off. */
const USUAL_SETTINGS = {
  reusesAddress: 0,
  reusesPort: 0,
  isIpv6Only: 0,
  keepsAlive: 0,
  idleSeconds: 7200,
  intervalSeconds: 75,
  probes: 9,
  userTimeoutMs: 0,
  linger: -1,
  readTimeoutNs: 0,
  writeTimeoutNs: 0,
};
export type Settings = typeof USUAL_SETTINGS;

/** Writes an address. The next argument points at the size of its buffer, and gets its whole size. */
export function writeSized(call: Call, position: number, bytes: Buffer): 0 {
  if (call.long(position) === 0) return 0;
  call.write(position, bytes.subarray(0, call.read(position + 1, 4).readUInt32LE()));
  return call.write(position + 1, pack('4', bytes.length));
}

export function brokenPipe({ processes }: System, call: Call): never {
  const { processId, threadId } = call;
  if (!(call.int(3) & MSG.NOSIGNAL))
    processes.signal(processId, SIGNALS.SIGPIPE, { thread: threadId, sender: processId });
  return fail('EPIPE');
}

export abstract class Socket extends OpenObject {
  override readonly fileType = S.SOCK;
  readonly kind: SocketKind;
  settings = { ...USUAL_SETTINGS };
  /** The values of options that only affect speed. */
  hints = new Map<string, number>();
  phase: 'new' | 'listening' | 'connecting' | 'connected' | 'closed' = 'new';
  peerProcess = 0;
  protected readonly system: System;
  protected error: ErrorCode | undefined;
  /** No more data arrives, and none may be sent. */
  protected hasEnded = false;
  protected isShut = false;

  constructor(system: System, kind: SocketKind) {
    super(system.objects, { flags: kind.flags, value: BUFFER_SIZE });
    this.system = system;
    this.kind = kind;
    this.setState(STATE.isSocket, POLL.OUT | (kind.type === SOCK.STREAM ? POLL.HUP : 0));
  }

  abstract bind(address: Buffer, call: Call): 0;
  abstract connect(address: Buffer, call: Call): Answer;
  abstract ownName(): Buffer;
  abstract peerName(): Buffer | undefined;
  /** Tells the native layer the state. */
  protected abstract update(): void;

  listen(_backlog: number): 0 {
    return fail('EOPNOTSUPP');
  }

  accept(_call: Call, _flags: number): Answer {
    return fail('EOPNOTSUPP');
  }

  shutDown(reads: boolean, writes: boolean): 0 {
    this.hasEnded ||= reads;
    this.isShut ||= writes;
    this.update();
    return 0;
  }

  /** As Linux numbers it. */
  get tcpState(): number {
    const [ESTABLISHED, FIN_WAIT2, CLOSE, CLOSE_WAIT] = [1, 5, 7, 8];
    if (this.phase !== 'connected') return { connecting: 2, listening: 10, new: CLOSE, closed: CLOSE }[this.phase];
    if (this.isShut) return this.hasEnded ? CLOSE : FIN_WAIT2;
    return this.hasEnded ? CLOSE_WAIT : ESTABLISHED;
  }

  takeError(): ErrorCode | undefined {
    const { error } = this;
    this.error = undefined;
    if (error !== undefined) this.update();
    return error;
  }

  applySettings(): void {
    this.channel.send('timeouts', [this.index, this.settings.readTimeoutNs, this.settings.writeTimeoutNs]);
  }

  protected failIfBroken(): void {
    const error = this.takeError();
    if (error !== undefined) fail(error);
  }

  protected get eventsOfEnds(): number {
    const ofShut = this.isShut ? POLL.OUT | (this.hasEnded ? POLL.HUP : 0) : 0;
    return ofShut | (this.hasEnded ? POLL.IN | POLL.RDHUP : 0) | (this.error ? POLL.ERR : 0);
  }
}

export abstract class StreamSocket extends Socket {
  protected readonly arrivals: StreamSocket[] = [];
  /** Unlike `peerName`, it stays after a reset. */
  protected remoteName: Buffer = pack('2', this.kind.family);

  peerName(): Buffer | undefined {
    return this.phase === 'connected' ? this.remoteName : undefined;
  }

  override accept(call: Call, flags: number): Answer {
    if (this.phase !== 'listening') fail('EINVAL');
    const socket = this.arrivals.shift();
    if (socket === undefined) return call.wait({ timeoutNs: this.settings.readTimeoutNs });
    if (this.arrivals.length === 0) this.update();
    this.channel.send('flags', [socket.index, O.RDWR | (flags & O.NONBLOCK)]);
    writeSized(call, 1, socket.remoteName);
    return socket.handOver(flags);
  }

  override read(): Answer {
    // After the end of the data, a reset fails only writes.
    if (this.error !== 'EPIPE') this.failIfBroken();
    return this.hasEnded ? 0 : fail(this.kind.family === AF.UNIX ? 'EINVAL' : 'ENOTCONN');
  }

  override write(call: Call): Answer {
    if (this.phase === 'connecting') return call.wait({ flags: call.int(3), timeoutNs: this.settings.writeTimeoutNs });
    if (this.kind.family === AF.UNIX) return this.isShut ? brokenPipe(this.system, call) : fail('ENOTCONN');
    const error = this.takeError() ?? 'EPIPE';
    return error === 'EPIPE' ? brokenPipe(this.system, call) : fail(error);
  }

  protected arrive(socket: StreamSocket): void {
    Object.assign(socket, { settings: { ...this.settings }, hints: new Map(this.hints), phase: 'connected' });
    socket.applySettings();
    socket.update();
    this.arrivals.push(socket);
    this.update();
  }

  protected update(): void {
    const { phase } = this;
    const reads = (phase === 'connected' || phase === 'connecting') && !this.hasEnded ? STATE.readsHere : 0;
    const writes = phase === 'connected' && !this.isShut ? STATE.writesHere : 0;
    const events = (phase === 'new' ? POLL.OUT | POLL.HUP : 0) | (this.arrivals.length > 0 ? POLL.IN : 0);
    this.setState(STATE.isSocket | reads | writes, events | this.eventsOfEnds);
  }
}

/** What Linux counts for a datagram beside its bytes. */
const OVERHEAD = 768;

export abstract class DatagramSocket extends Socket {
  readonly #queue: { readonly bytes: Uint8Array; readonly from: Buffer }[] = [];
  #queuedSize = 0;
  /** The other side of the last read or write. */
  protected lastPeer: Buffer | undefined;

  protected abstract transmit(bytes: Buffer, to: Buffer | undefined, call: Call): Answer;

  protected get isFull(): boolean {
    return this.#queuedSize >= Math.max(BUFFER_SIZE, this.hints.get('SO_RCVBUF') ?? 0);
  }

  protected enqueue(bytes: Uint8Array, from: Buffer): void {
    this.#queue.push({ bytes, from });
    this.#queuedSize += bytes.length + OVERHEAD;
    this.update();
  }

  /** Returns the whole size, from which the native layer tells that the datagram was cut. */
  override read(call: Call): Answer {
    this.failIfBroken();
    const [[next], flags] = [this.#queue, call.int(3)];
    this.lastPeer = next?.from;
    if (next === undefined) return this.hasEnded ? 0 : call.wait({ flags, timeoutNs: this.settings.readTimeoutNs });
    writeSized(call, 4, next.from);
    call.write(1, next.bytes.subarray(0, call.long(2)));
    if (flags & MSG.PEEK) return next.bytes.length;
    this.#queue.shift();
    this.#queuedSize -= next.bytes.length + OVERHEAD;
    if (this.#queue.length === 0) this.update();
    return next.bytes.length;
  }

  override write(call: Call): Answer {
    this.failIfBroken();
    if (this.isShut) fail('EPIPE');
    if (call.long(2) > BUFFER_SIZE) fail('EMSGSIZE');
    const hasAddress = call.long(4) !== 0 && call.int(5) >= 2;
    return this.transmit(call.read(1, call.long(2)), hasAddress ? call.read(4, call.int(5)) : undefined, call);
  }

  override readableSize(): number {
    return this.#queue[0]?.bytes.length ?? 0;
  }

  protected update(): void {
    this.setState(STATE.isSocket, POLL.OUT | (this.#queue.length > 0 ? POLL.IN : 0) | this.eventsOfEnds);
  }
}
