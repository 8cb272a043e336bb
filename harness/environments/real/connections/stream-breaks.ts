/**
 * Breaks the connections that pass a proxy in the runner. A message is what the proxy reads at once. The kernel of the
 * proxy answers keep-alive probes, so only data and a close meet the reset of a dropped connection.
 */
import type { Socket } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import {
  type BrokenConnection,
  CLIENTS,
  type ConnectionFault,
  type ConnectionFaults,
  type LackedShapes,
  PIECES_OF_REQUEST,
  sizeOfPart,
} from '../../../../nemesis/network/connection-faults.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import { type HalfOpenEnd, type WhichEnds, waitsForEver, wasDropped } from '../../half-open.ts';
import type { TcpSocket } from '../reach.ts';
import { isOwnConnection } from './own-connections.ts';

export type Piece = Buffer | 'end' | 'reset';
export type Side = 'caller' | 'node';

/** Gives `deliver` what arrives of a piece that one side has sent. */
export type Carry = (from: Side, piece: Piece, deliver: (piece: Piece) => void) => void;

interface Stream {
  readonly link: Pick<BrokenConnection, 'caller' | 'node' | 'port'>;
  readonly sockets: { readonly [side in Side]: Socket };
  /** The port of the caller, if a tunnel hides it from the proxy. */
  readonly callerPort: number | undefined;
  /** It counts the connections in the order in which they were opened. */
  readonly number: number;
  /** The messages of the caller since the last one of the node. */
  unanswered: number;
  isBroken: boolean;
  /** Set if it has broken silently. */
  cause?: HalfOpenEnd['cause'];
}

interface Layer {
  readonly fault: ConnectionFault;
  readonly broken: BrokenConnection[];
  /** The messages that have fitted the moment. */
  messages: number;
  /** The link of the last break, and the number of the last connection before it. */
  last?: Pick<Stream, 'link' | 'number'>;
}

type SocketsOf = (node: NodeId) => Promise<readonly TcpSocket[]>;

export class StreamBreaks implements ConnectionFaults {
  readonly lacks: LackedShapes;
  readonly #streams = new Set<Stream>();
  readonly #layers = new Map<string, Layer>();
  readonly #socketsOf: SocketsOf;
  #opened = 0;

  /** `socketsOf` has the other ends of the proxy's sockets. A proxy that cannot see them must lack `drop`. */
  constructor(socketsOf: SocketsOf, lacks: LackedShapes = {}) {
    this.#socketsOf = socketsOf;
    this.lacks = lacks;
  }

  /** The proxy must pass all that these sockets receive through the result. */
  watch(link: Stream['link'], sockets: Stream['sockets'], callerPort?: number): Carry {
    const stream: Stream = { link, sockets, callerPort, number: ++this.#opened, unanswered: 0, isBroken: false };
    this.#streams.add(stream);
    for (const socket of [sockets.caller, sockets.node]) {
      socket.once('close', () => sockets.caller.destroyed && sockets.node.destroyed && this.#streams.delete(stream));
    }
    return (from, piece, deliver) => {
      if (stream.isBroken) reset(sockets[from]);
      else if (typeof piece === 'string') deliver(piece);
      else this.#carry(stream, from, piece, deliver);
    };
  }

  async set(name: string, fault: ConnectionFault | undefined): Promise<readonly BrokenConnection[]> {
    const { broken = [] } = this.#layers.get(name) ?? {};
    if (fault === undefined) {
      this.#layers.delete(name);
      await this.probeHalfOpenEnds(wasDropped);
      return broken;
    }
    const layer: Layer = { fault, broken: [], messages: 0 };
    this.#layers.set(name, layer);
    for (const stream of fault.moment === 'now' ? this.#streams : []) {
      const isOpen = Object.values(stream.sockets).every(({ readyState }) => readyState === 'open');
      if (isOpen && isAimedAt(layer, stream)) this.#break(stream, layer, {});
    }
    return [...broken, ...layer.broken.splice(0)];
  }

  /** The proxy must keep the end of the node's sockets from the other side. */
  powerFailed(node: NodeId): void {
    for (const stream of this.#streams) {
      if (stream.isBroken || (stream.link.caller !== node && stream.link.node !== node)) continue;
      stream.isBroken = true;
      stream.cause = 'power';
    }
  }

  /** See `Cluster`. */
  async probeHalfOpenEnds(only: WhichEnds = () => true): Promise<readonly HalfOpenEnd[]> {
    const tables = new Map<NodeId, Promise<readonly TcpSocket[]>>();
    const waiting: HalfOpenEnd[] = [];
    for (const { link, sockets, callerPort, cause } of [...this.#streams]) {
      if (cause === undefined) continue;
      for (const [side, peer] of [
        ['caller', link.node],
        ['node', link.caller],
      ] as const) {
        if (!only({ peer, cause })) continue;
        const [own, node] = [sockets[side], link[side]];
        const [local, remote] =
          side === 'caller' && callerPort !== undefined ? [callerPort, link.port] : [own.remotePort, own.localPort];
        const table = node === CLIENTS ? [] : await tables.getOrInsertComputed(node, this.#socketsOf);
        const end = table.find(
          ({ isEstablished, localPort, remotePort }) => isEstablished && localPort === local && remotePort === remote,
        );
        if (!waitsForEver(end?.state)) reset(own);
        else waiting.push({ node, peer, isCaller: side === 'caller', port: link.port, cause });
      }
    }
    return waiting;
  }

  #carry(stream: Stream, from: Side, bytes: Buffer, deliver: (piece: Piece) => void): void {
    const isAnswer = from === 'node';
    const isOneWay = stream.unanswered >= PIECES_OF_REQUEST;
    stream.unanswered = isAnswer ? 0 : stream.unanswered + 1;
    const fits = { now: false, before: !isAnswer, within: bytes.length > 1, after: isAnswer || isOneWay };
    for (const layer of this.#layers.values()) {
      const { moment, skip, times, share } = layer.fault;
      if (!fits[moment] || layer.broken.length >= times || !isAimedAt(layer, stream)) continue;
      if (++layer.messages % (skip + 1) !== 0) continue;
      if (moment === 'within') deliver(bytes.subarray(0, sizeOfPart(bytes.length, share)));
      else if (moment === 'after' && !isAnswer) deliver(bytes);
      this.#break(stream, layer, { isAnswer, bytes: bytes.length });
      return;
    }
    deliver(bytes);
  }

  #break(stream: Stream, layer: Layer, message: Pick<BrokenConnection, 'isAnswer' | 'bytes'>): void {
    stream.isBroken = true;
    layer.broken.push({ ...stream.link, ...message });
    if (layer.fault.followsReconnect && layer.fault.moment !== 'now')
      layer.last = { link: stream.link, number: this.#opened };
    if (layer.fault.manner === 'reset') resetBoth(stream);
    else stream.cause = 'drop';
  }
}

function isAimedAt({ fault, last }: Layer, { link, sockets, number, isBroken }: Stream): boolean {
  if (isBroken || !fault.callers.includes(link.caller) || !fault.nodes.includes(link.node)) return false;
  if (last !== undefined && !(number > last.number && isDeepStrictEqual(link, last.link))) return false;
  return link.caller !== CLIENTS || !isOwnConnection(sockets.caller);
}

function resetBoth({ sockets }: Stream): void {
  reset(sockets.caller);
  reset(sockets.node);
}

export function reset(socket: Socket): void {
  if (socket.destroyed) return;
  // Node.js refuses to reset a socket whose FIN is still under way.
  if (socket.writableEnded && !socket.writableFinished) socket.destroy();
  else socket.resetAndDestroy();
}
