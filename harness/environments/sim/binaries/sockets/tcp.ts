/**
 * A TCP socket of a program. The connection itself, with its window and its retransmissions, belongs to the
 * host. Two sockets of one node are joined directly, without a delay.
 */
import type { ConnectionEffect, SocketAddress, SocketEnds, SocketEvent } from '../../os/sockets.ts';
import type { Answer, Call } from '../call.ts';
import { type ErrorCode, errorOf, fail, unsupported } from '../linux.ts';
import type { System } from '../system.ts';
import { encodeAddress, type Internet, type Port } from './internet.ts';
import { AF, type SocketKind, StreamSocket } from './socket.ts';

/** With more unread bytes in the native layer, further ones stay in the host and close its window. */
const MAX_UNREAD = 131_072;
/** The layer gets new credit for so many bytes, once the host has room for them. */
const CREDIT_STEP = 32_768;
const MAX_BACKLOG = 4096;

export class TcpSocket extends StreamSocket {
  readonly #internet: Internet;
  /** 0 while the host does not know it. */
  #id = 0;
  #bound: Port | undefined;
  #listening: Port | undefined;
  /** The other end, if it is on this node. */
  #peer: TcpSocket | 'closed' | undefined;
  #local: SocketAddress | undefined;
  /** `connect` has not yet told the program how it ended. */
  #isPending = false;
  #unread = 0;
  #uncredited = 0;

  constructor(system: System, kind: SocketKind, internet: Internet) {
    super(system, kind);
    this.#internet = internet;
  }

  override get description(): string {
    return `TCP ${this.#internet.describe(this, this.remoteName)}`;
  }

  ownName(): Buffer {
    return encodeAddress(this.kind.family, this.#local ?? this.#bound);
  }

  bind(address: Buffer): 0 {
    if (this.#bound !== undefined || this.phase !== 'new') fail('EINVAL');
    this.#bound = this.#internet.bind(this, address);
    return 0;
  }

  override listen(backlog: number): 0 {
    if (this.phase !== 'new') return this.phase === 'listening' ? 0 : fail('EINVAL');
    this.#bound ??= this.#internet.bind(this);
    const port = this.#internet.listen(this, this.#bound);
    this.#listening = port;
    const id = this.#begin('listening');
    this.system.later(() =>
      this.#internet.connections.listen(['listen', id, port, Math.min(backlog >>> 0, MAX_BACKLOG)]),
    );
    return 0;
  }

  connect(address: Buffer, call: Call): Answer {
    if (address.readUInt16LE() === AF.UNSPEC) unsupported('to end a connection');
    const wait = (code: ErrorCode): Answer =>
      call.wait({ timeoutNs: this.settings.writeTimeoutNs, result: errorOf(code) });
    if (this.phase === 'connecting') return wait(call.isRetry ? 'EINPROGRESS' : 'EALREADY');
    if (this.phase !== 'new') return this.#isPending ? this.#outcome() : fail('EISCONN');
    const { from, to, host, route } = this.#internet.wayTo(this, address, this.#bound);
    const port = this.#bound?.port ?? this.system.host.tcp.freePort();
    this.#local = { address: from, port };
    this.remoteName = encodeAddress(this.kind.family, to);
    this.#isPending = true;
    const listener = host.address === this.system.address ? this.#internet.listenerAt(to.port, route) : undefined;
    if (listener instanceof TcpSocket) {
      this.#join(listener.#accepted({ local: to, remote: this.#local }));
      return call.mayWait ? this.#outcome() : fail('EINPROGRESS');
    }
    this.#tell(['connect', this.#begin('connecting'), host, { route, port }, '']);
    this.applySettings();
    return wait('EINPROGRESS');
  }

  override shutDown(reads: boolean, writes: boolean): 0 {
    if (this.phase === 'new' || this.phase === 'closed') fail('ENOTCONN');
    if (this.phase === 'connected') {
      if (writes) this.#tell(['finish', this.#id]);
      if (writes && this.#peer instanceof TcpSocket) this.#peer.#receive(['ended', 0]);
      return super.shutDown(reads, writes);
    }
    if (this.phase === 'listening' && !reads) return 0;
    if (this.phase === 'connecting') this.#break('ECONNRESET');
    else this.phase = 'new';
    this.#leaveHost(false);
    this.update();
    return 0;
  }

  override applySettings(): void {
    super.applySettings();
    const { keepsAlive, userTimeoutMs, ...times } = this.settings;
    if (this.#id === 0) return;
    this.#tell(['keepAlive', this.#id, keepsAlive ? times : undefined]);
    this.#tell(['userTimeout', this.#id, userTimeoutMs]);
  }

  override sent(bytes: Buffer): void {
    if (this.#peer === 'closed') this.#receive(['failed', 0, 'ECONNRESET']);
    this.#tell(['send', this.#id, bytes]);
    this.#uncredited += bytes.length;
    if (this.#uncredited >= CREDIT_STEP) this.#tell(['drain', this.#id]);
  }

  override consumed(size: number): void {
    const wasPaused = this.#unread > MAX_UNREAD;
    this.#unread -= size;
    if (wasPaused && this.#unread <= MAX_UNREAD) this.#tell(['resume', this.#id]);
  }

  override released(unreadSize: number): void {
    this.#bound?.free();
    this.#leaveHost(unreadSize > 0 || this.settings.linger === 0);
  }

  #begin(phase: 'listening' | 'connecting'): number {
    this.#id = this.#internet.register((event) => this.#receive(event));
    Object.assign(this, { phase, hasEnded: false, isShut: false });
    this.update();
    return this.#id;
  }

  #accepted({ local, remote }: SocketEnds, id?: number): TcpSocket {
    const socket = new TcpSocket(this.system, this.kind, this.#internet);
    if (id !== undefined) socket.#id = this.#internet.register((event) => socket.#receive(event), id);
    socket.#local = local;
    socket.remoteName = encodeAddress(this.kind.family, remote);
    this.arrive(socket);
    return socket;
  }

  #join(peer: TcpSocket): void {
    [this.#peer, peer.#peer] = [peer, this];
    this.channel.send('join', [this.index, peer.index]);
    this.phase = 'connected';
    this.update();
  }

  /** After a failure, the socket can connect again. */
  #outcome(): 0 {
    this.#isPending = false;
    if (this.phase === 'connected') return 0;
    this.#leaveHost(false);
    Object.assign(this, { phase: 'new', hasEnded: false, isShut: false });
    return fail(this.takeError() ?? 'ECONNABORTED');
  }

  #leaveHost(isReset: boolean): void {
    for (const waiting of this.arrivals.splice(0)) {
      waiting.settings.linger = 0;
      waiting.drop();
    }
    const peer = this.#peer;
    if (peer instanceof TcpSocket) {
      peer.#peer = 'closed';
      peer.#receive(isReset ? ['failed', 0, 'ECONNRESET'] : ['ended', 0]);
    }
    this.#peer = undefined;
    this.#listening?.free();
    this.#internet.receivers.delete(this.#id);
    this.#tell(['close', this.#id, isReset]);
    this.#id = 0;
  }

  #break(error: ErrorCode): void {
    this.error = this.hasEnded && error === 'ECONNRESET' ? 'EPIPE' : error;
    Object.assign(this, { phase: 'closed', hasEnded: true, isShut: true });
  }

  #receive(event: SocketEvent): void {
    switch (event[0]) {
      case 'data':
        this.channel.send('feed', [this.index], event[2]);
        this.#unread += event[2].length;
        if (this.#unread > MAX_UNREAD) this.#internet.connections.apply(['pause', this.#id]);
        return;
      case 'drained':
        this.channel.send('credit', [this.index, this.#uncredited]);
        this.#uncredited = 0;
        return;
      case 'accepted':
        this.#accepted(event[3], event[1]);
        return;
      case 'connected':
        this.phase = 'connected';
        break;
      case 'ended':
        this.hasEnded = true;
        break;
      case 'failed':
        this.#break(event[2] as ErrorCode);
    }
    this.update();
  }

  #tell(effect: ConnectionEffect): void {
    if (this.#id !== 0) this.system.later(() => this.#internet.connections.apply(effect));
  }
}
