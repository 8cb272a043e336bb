/**
 * Breaks connections of the simulated TCP, as a proxy between the hosts would. It sees each piece of data when it arrives
 * in order, so a retransmission counts once. `tcp-connection.ts` says how an end behaves after its break.
 */
import {
  type BrokenConnection,
  CLIENTS,
  type ConnectionFault,
  type ConnectionFaults,
  PIECES_OF_REQUEST,
  sizeOfPart,
} from '../../../../nemesis/network/connection-faults.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import { type HalfOpenEnd, type WhichEnds, waitsForEver, wasDropped } from '../../half-open.ts';
import { nameOf } from './segment-names.ts';
import type { TcpStack } from './tcp.ts';
import type { BreakableEnd } from './tcp-connection.ts';
import type { Segment } from './tcp-segment.ts';

interface Layer {
  readonly fault: ConnectionFault;
  /** The fitting messages since the last break. */
  passed: number;
  breaks: number;
  /** The link of the last break. */
  last?: Link & { readonly timeNs: number };
  readonly broken: BrokenConnection[];
}

interface Link {
  /** A node, or `CLIENTS`. */
  readonly caller: NodeId;
  readonly node: NodeId;
  readonly port: number;
}

type InFlight = Pick<BrokenConnection, 'inFlight' | 'isAnswer' | 'bytes'>;

export class ConnectionBreaks implements ConnectionFaults {
  /** The hosts of clients. All others that are no nodes belong to the harness, and no fault names them. */
  readonly clients = new Set<NodeId>();
  readonly #nodes: readonly NodeId[];
  readonly #tcpOf: (host: NodeId) => TcpStack | undefined;
  readonly #layers = new Map<string, Layer>();
  /** The ends that may not know yet of their loss. */
  readonly #halfOpen = new Map<BreakableEnd, { readonly host: NodeId; readonly cause: HalfOpenEnd['cause'] }>();

  constructor(nodes: readonly NodeId[], tcpOf: (host: NodeId) => TcpStack | undefined) {
    this.#nodes = nodes;
    this.#tcpOf = tcpOf;
  }

  async set(name: string, fault: ConnectionFault | undefined): Promise<readonly BrokenConnection[]> {
    const { broken = [] } = this.#layers.get(name) ?? {};
    if (fault === undefined) {
      this.probeHalfOpenEnds(wasDropped);
      this.#layers.delete(name);
      return broken;
    }
    const layer = { fault, passed: 0, breaks: 0, broken };
    this.#layers.set(name, layer);
    if (fault.moment === 'now') this.#breakAll(layer);
    return broken.splice(0);
  }

  powerFailed(host: NodeId): void {
    const tcp = this.#tcpOf(host);
    for (const end of tcp?.ends() ?? []) {
      const other = this.#otherEnd(host, end);
      if (other !== undefined) this.#halfOpen.getOrInsert(other, { host: end.peer, cause: 'power' });
    }
    tcp?.forgetConnections();
  }

  /** See `Cluster`. */
  probeHalfOpenEnds(only: WhichEnds = () => true): readonly HalfOpenEnd[] {
    const waiting: HalfOpenEnd[] = [];
    for (const [end, { host, cause }] of this.#halfOpen) {
      const peer = this.#nodes.includes(end.peer) ? end.peer : CLIENTS;
      if (!only({ peer, cause })) continue;
      // A caller that was still connecting has reached its peer after the boot.
      const isLost = end.seemsOpen && (cause === 'drop' || this.#otherEnd(host, end) === undefined);
      if (isLost && waitsForEver(this.#nodes.includes(host) ? end : undefined)) {
        waiting.push({ node: host, peer, isCaller: end.isCaller, port: this.#linkOf(host, end).port, cause });
        continue;
      }
      if (isLost) end.sever('reset');
      this.#halfOpen.delete(end);
    }
    return waiting;
  }

  /** Returns the part of the data that reaches the process of `host`. */
  arriving(host: NodeId, end: BreakableEnd, segment: Segment): Uint8Array {
    const { payload } = segment;
    if (this.#layers.size === 0 || end.peer === host) return payload;
    const link = this.#linkOf(host, end);
    for (const layer of this.#layers.values()) {
      const { fault } = layer;
      if (layer.breaks >= fault.times || !selects(fault, link)) continue;
      const size = sizeThatArrives(fault, end, payload.length);
      if (size === undefined || (fault.followsReconnect && !isReconnect(layer, link, end))) continue;
      if (layer.passed++ < fault.skip) continue;
      const other = this.#otherEnd(host, end);
      const name = nameOf(end.isCaller ? other?.requestOf(segment) : segment);
      const inFlight = { ...(name !== undefined && { inFlight: name }), isAnswer: end.isCaller, bytes: payload.length };
      this.#break(layer, { host, end, other }, inFlight);
      return payload.subarray(0, size);
    }
    return payload;
  }

  #breakAll(layer: Layer): void {
    const { fault } = layer;
    for (const host of fault.nodes) {
      for (const end of this.#tcpOf(host)?.ends() ?? []) {
        if (end.isCaller || end.peer === host || !selects(fault, this.#linkOf(host, end))) continue;
        const other = this.#otherEnd(host, end);
        if (end.isInUse && other?.isInUse) this.#break(layer, { host, end, other }, {});
      }
    }
  }

  #break(layer: Layer, { host, end, other }: BothEnds, inFlight: InFlight): void {
    const { manner } = layer.fault;
    for (const [at, one] of [
      [host, end],
      [end.peer, other],
    ] as const) {
      one?.sever(manner);
      if (one !== undefined && manner === 'drop') this.#halfOpen.set(one, { host: at, cause: 'drop' });
    }
    const link = { ...this.#linkOf(host, end), timeNs: end.nowNs };
    layer.broken.push({ ...link, caller: end.isCaller ? host : end.peer, ...inFlight });
    layer.last = link;
    layer.passed = 0;
    layer.breaks++;
  }

  #linkOf(host: NodeId, { isCaller, peer, port, peerPort }: BreakableEnd): Link {
    const [caller, node] = isCaller ? [host, peer] : [peer, host];
    return { caller: this.clients.has(caller) ? CLIENTS : caller, node, port: isCaller ? peerPort : port };
  }

  #otherEnd(host: NodeId, { peer, port, peerPort }: BreakableEnd): BreakableEnd | undefined {
    return this.#tcpOf(peer)?.endAt(host, port, peerPort);
  }
}

interface BothEnds {
  readonly host: NodeId;
  readonly end: BreakableEnd;
  readonly other: BreakableEnd | undefined;
}

const selects = ({ callers, nodes }: ConnectionFault, { caller, node }: Link): boolean =>
  callers.includes(caller) && nodes.includes(node);

const isReconnect = ({ last }: Layer, { caller, node, port }: Link, { openedNs }: BreakableEnd): boolean =>
  last === undefined || (last.caller === caller && last.node === node && last.port === port && openedNs >= last.timeNs);

/** How many bytes arrive if the connection breaks at this message. Undefined if it does not fit the moment. */
function sizeThatArrives({ moment, share }: ConnectionFault, end: BreakableEnd, size: number): number | undefined {
  switch (moment) {
    case 'now':
      return undefined;
    case 'before':
      return end.isCaller ? undefined : 0;
    case 'within':
      return size < 2 ? undefined : sizeOfPart(size, share);
    case 'after':
      if (end.isCaller) return 0;
      // On a one-way stream, the data arrives and its sender does not learn that.
      return end.unanswered >= PIECES_OF_REQUEST ? size : undefined;
  }
}
