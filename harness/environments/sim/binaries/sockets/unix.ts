/** Unix sockets between the processes of one node. native/rights.c passes descriptors through them. */
import type { Answer, Call } from '../call.ts';
import { Inode } from '../inode.ts';
import { AT, fail, pack, padded, S, textIn, unsupported } from '../linux.ts';
import { checkWritable, inodeOf, placeOf } from '../lookup.ts';
import type { System } from '../system.ts';
import { AF, DatagramSocket, SOCK, type Socket, type SocketKind, StreamSocket } from './socket.ts';

const UNNAMED = pack('2', AF.UNIX);

function describe(socket: Socket): string {
  const name = socket.ownName() === UNNAMED ? (socket.peerName() ?? UNNAMED) : socket.ownName();
  return `Unix ${textIn(name.subarray(UNNAMED.length)) || 'socket'}`;
}

export class UnixNames {
  readonly #system: System;
  /** By their file, or by their abstract name. */
  readonly #sockets = new Map<Inode | string, Socket>();
  #lastChosen = 0;

  constructor(system: System) {
    this.#system = system;
  }

  /** Returns the name of the socket. */
  bind(socket: Socket, given: Buffer, call: Call): Buffer {
    if (socket.ownName() !== UNNAMED || given.readUInt16LE() !== AF.UNIX) fail('EINVAL');
    const address =
      given.length > 2 ? given : Buffer.from(`${given}\0${(++this.#lastChosen).toString(16).padStart(5, '0')}`);
    const path = textIn(address.subarray(2));
    const key = path === '' ? address.toString('latin1') : this.#newFile(path, call);
    if (this.#sockets.has(key)) fail('EADDRINUSE');
    this.#sockets.set(key, socket);
    return path === '' ? Buffer.from(address) : Buffer.concat([UNNAMED, padded(path)]);
  }

  find<Kind extends Socket>(from: Kind, address: Buffer, call: Call): Kind {
    const path = textIn(address.subarray(2));
    const key = path === '' ? address.toString('latin1') : inodeOf(this.#system, call, { path });
    const socket = this.#sockets.get(key) ?? fail('ECONNREFUSED');
    return socket.kind.type === from.kind.type ? (socket as Kind) : fail('EPROTOTYPE');
  }

  forget(socket: Socket): void {
    for (const [key, bound] of this.#sockets) if (bound === socket) this.#sockets.delete(key);
  }

  #newFile(path: string, call: Call): Inode {
    const { parent, name, inode } = placeOf(this.#system, call, { path, flags: AT.NOFOLLOW });
    if (inode !== undefined) fail('EADDRINUSE');
    checkWritable(parent);
    this.#system.used(parent.pathOf(name), 'change');
    return this.#system.tree.create(parent, name, new Inode(S.SOCK | (0o777 & ~this.#system.processes.of(call).umask)));
  }
}

export class UnixStream extends StreamSocket {
  readonly #names: UnixNames;
  #name = UNNAMED;
  #peer: UnixStream | undefined;

  constructor(system: System, kind: SocketKind, names: UnixNames) {
    super(system, kind);
    this.#names = names;
  }

  override get description(): string {
    return describe(this);
  }

  ownName(): Buffer {
    return this.#name;
  }

  bind(address: Buffer, call: Call): 0 {
    this.#name = this.#names.bind(this, address, call);
    return 0;
  }

  override listen(): 0 {
    this.phase = this.#name === UNNAMED || this.phase === 'connected' ? fail('EINVAL') : 'listening';
    this.update();
    return 0;
  }

  connect(address: Buffer, call: Call): 0 {
    const listener = this.#names.find<UnixStream>(this, address, call);
    if (listener.phase !== 'listening') fail('ECONNREFUSED');
    if (this.phase !== 'new') fail(this.phase === 'connected' ? 'EISCONN' : 'EINVAL');
    const accepted = new UnixStream(this.system, listener.kind, this.#names);
    accepted.#name = listener.#name;
    this.join(accepted);
    accepted.peerProcess = call.processId;
    listener.arrive(accepted);
    return 0;
  }

  join(other: UnixStream): void {
    this.channel.send('join', [this.index, other.index]);
    for (const [end, peer] of [
      [this, other],
      [other, this],
    ] as const) {
      end.#peer = peer;
      Object.assign(end, { phase: 'connected', remoteName: peer.#name, peerProcess: peer.kind.creator });
      end.#end(false, false);
    }
  }

  override shutDown(reads: boolean, writes: boolean): 0 {
    if (this.phase === 'listening' && reads) this.phase = 'closed';
    if (this.#peer !== undefined) this.#peer.#end(writes, reads);
    return this.#end(reads, writes);
  }

  override released(unreadSize: number): void {
    this.#names.forget(this);
    for (const waiting of this.arrivals) waiting.drop();
    const peer = this.#peer;
    if (peer === undefined) return;
    peer.#peer = undefined;
    if (unreadSize > 0) peer.error = 'ECONNRESET';
    peer.#end(true, true);
  }

  #end(reads: boolean, writes: boolean): 0 {
    return super.shutDown(reads, writes);
  }
}

/** Also a pair of the type SOCK_SEQPACKET, which differs in that one end learns of the close of the other. */
export class UnixDatagrams extends DatagramSocket {
  readonly #names: UnixNames;
  #name = UNNAMED;
  #peer: UnixDatagrams | undefined;
  /** Those that have found it full. */
  readonly #senders = new Set<UnixDatagrams>();

  constructor(system: System, kind: SocketKind, names: UnixNames) {
    super(system, kind);
    this.#names = names;
  }

  ownName(): Buffer {
    return this.#name;
  }

  override get description(): string {
    return describe(this);
  }

  peerName(): Buffer | undefined {
    return this.#peer?.ownName();
  }

  bind(address: Buffer, call: Call): 0 {
    if (this.kind.type === SOCK.SEQPACKET) unsupported('for SOCK_SEQPACKET');
    this.#name = this.#names.bind(this, address, call);
    return 0;
  }

  connect(address: Buffer, call: Call): 0 {
    this.#peer = address.readUInt16LE() === AF.UNSPEC ? undefined : this.#names.find(this, address, call);
    return 0;
  }

  join(other: UnixDatagrams): void {
    [this.#peer, other.#peer] = [other, this];
    [this.peerProcess, other.peerProcess] = [other.kind.creator, this.kind.creator];
    this.channel.send('join', [this.index, other.index]);
  }

  override read(call: Call): Answer {
    this.#wakeSenders();
    return super.read(call);
  }

  override released(): void {
    this.phase = 'closed';
    this.#names.forget(this);
    this.#wakeSenders();
    if (this.kind.type === SOCK.SEQPACKET && this.#peer?.phase === 'new') this.#peer.shutDown(true, true);
  }

  protected transmit(bytes: Buffer, to: Buffer | undefined, call: Call): Answer {
    const receiver =
      to === undefined ? (this.#peer ?? fail('ENOTCONN')) : this.#names.find<UnixDatagrams>(this, to, call);
    if (receiver.phase === 'closed') fail('ECONNREFUSED');
    if ((receiver.#peer ?? this) !== this) fail('EPERM');
    if (receiver.isFull) {
      receiver.#senders.add(this);
      return call.wait({ flags: call.int(3), timeoutNs: this.settings.writeTimeoutNs });
    }
    receiver.enqueue(bytes, this.#name === UNNAMED ? Buffer.alloc(0) : this.#name);
    return bytes.length;
  }

  #wakeSenders(): void {
    for (const sender of this.#senders) if (sender.phase !== 'closed') sender.update();
    this.#senders.clear();
  }
}
