/**
 * Finds the HTTP/2 connections among the TCP segments of a run, and reads what each segment carries. Headers depend on
 * all earlier ones of their connection, so it must get each segment of a connection, in the order of sending. It takes
 * no part in the run: faults know these segments only as `DATA`.
 */
import { Http2Connection, type Http2Piece, type Http2Side, PREFACE } from '../../wire/http2.ts';
import { pieceName } from '../../wire/http2-text.ts';
import { pathName } from './segment-names.ts';
import { decodeSegment, HEADER_SIZE, portsOf, type Segment, typeOf } from './tcp-segment.ts';

/** One direction of a connection. */
interface Flow {
  readonly from: string;
  readonly to: string;
  readonly ports: number;
  /** Undefined until its first bytes of HTTP/2. */
  side: Http2Side | undefined;
  readonly connection: Http2Connection;
  back?: Flow;
  isProven?: boolean;
  /** For retransmissions: what the segments from `firstSequence` on have carried. */
  readonly recent: { readonly size: number; readonly piece: Http2Piece | undefined }[];
  firstSequence: number;
}

/** The SYN has number 0. */
const FIRST_DATA = 1;
/** A sender repeats so many acknowledged segments only if the acknowledgements are lost for long. They then have no name. */
const ACKNOWLEDGED_KEPT = 256;
/** One end may go on sending after the other has ended the connection, so the last ones that have ended stay known. */
const ENDED_CONNECTIONS = 256;

export class Http2Segments {
  /** By both ports, which saves building a key for each segment. */
  readonly #flows = new Map<number, Flow[]>();
  readonly #ended = new Set<Flow>();

  /** Undefined for a segment without data, for other protocols, and where the state of the connection is not known. */
  read(from: string, to: string, bytes: Uint8Array): Http2Piece | undefined {
    const type = typeOf(bytes);
    if (type === undefined) return undefined;
    const ports = (portsOf(bytes) ?? 0) | 0;
    const known = this.#flows.get(ports)?.find((one) => one.from === from && one.to === to);
    if (known === undefined && (type !== 'DATA' || !FIRST_BYTES.includes(bytes[HEADER_SIZE] ?? -1))) return undefined;
    const segment = decodeSegment(bytes);
    if (known?.back !== undefined) {
      forgetAcknowledged(known.back, segment.acknowledged);
      if (type === 'SYN') this.#forget(known);
      if (type === 'FIN' || type === 'RST') this.#end(known);
    }
    if (type !== 'DATA') return undefined;
    if (known?.side !== undefined) return follow(known, segment);
    const start = startOf(segment);
    if (start === undefined) return undefined;
    const flow = known ?? this.#open({ from, to, ports });
    flow.side = flow.connection[start.side];
    flow.firstSequence = segment.sequence;
    return follow(flow, segment, start.offset);
  }

  #open({ from, to, ports }: Pick<Flow, 'from' | 'to' | 'ports'>): Flow {
    const shared = { side: undefined, connection: new Http2Connection(), firstSequence: 0 };
    const flow: Flow = { from, to, ports, recent: [], ...shared };
    flow.back = { from: to, to: from, ports: (ports << 16) | (ports >>> 16), recent: [], back: flow, ...shared };
    for (const one of [flow, flow.back]) this.#flows.getOrInsert(one.ports, []).push(one);
    return flow;
  }

  #end(flow: Flow): void {
    const [oldest] = this.#ended.add(flow);
    if (oldest !== undefined && this.#ended.size > 2 * ENDED_CONNECTIONS) this.#forget(oldest);
  }

  #forget(flow: Flow): void {
    for (const one of [flow, flow.back ?? flow]) {
      const others = this.#flows.get(one.ports)?.filter((other) => other !== one) ?? [];
      if (others.length === 0) this.#flows.delete(one.ports);
      else this.#flows.set(one.ports, others);
      this.#ended.delete(one);
    }
  }
}

/** The name of a segment for diagrams. As with HTTP/1, a path has no numbers and no query. */
export const http2Name = (piece: Http2Piece): string => pieceName(piece, (path) => pathName(path.split('?')[0] ?? ''));

function follow(flow: Flow, { sequence, payload }: Segment, offset = 0): Http2Piece | undefined {
  const { recent, firstSequence, side, connection, back } = flow;
  const at = sequence - firstSequence;
  if (at !== recent.length) return recent[at]?.size === payload.length ? recent[at].piece : undefined;
  const read = side?.read(offset === 0 ? payload : payload.subarray(offset));
  // A few bytes may also begin another protocol. The whole preface is the proof, or settings that stand alone.
  flow.isProven ||= side === connection.client && read !== undefined && side.hasPreface;
  const isSettings = at === 0 && read?.frame === 'SETTINGS' && read.parts.length === 0;
  const piece = flow.isProven || back?.isProven || isSettings ? read : undefined;
  recent.push({ size: payload.length, piece });
  return piece;
}

function forgetAcknowledged(flow: Flow, acknowledged: number): void {
  const old = Math.min(acknowledged - flow.firstSequence, flow.recent.length) - ACKNOWLEDGED_KEPT;
  if (old < ACKNOWLEDGED_KEPT) return;
  flow.recent.splice(0, old);
  flow.firstSequence += old;
}

/** Of the preface, of a server's settings, and of its consent to an upgrade from HTTP/1. */
const FIRST_BYTES = [0x50, 0x00, 0x48];
const UPGRADE = /^HTTP\/1\.1 101 (?:[^\r]*\r\n)+?upgrade: *h2c\r\n(?:[^\r]+\r\n)*\r\n/i;
const SETTINGS = [0, undefined, undefined, 4, 0, 0, 0, 0, 0];

/** The first segment of a side may be torn, so the bytes that it has must suffice. */
function startOf({ sequence, payload }: Segment): { side: 'client' | 'server'; offset: number } | undefined {
  const isFirst = sequence === FIRST_DATA;
  const fits = (byte: number | undefined, at: number): boolean => (payload[at] ?? byte) === (byte ?? payload[at]);
  if ((isFirst || payload.length >= PREFACE.length) && PREFACE.every(fits)) return { side: 'client', offset: 0 };
  if (isFirst && SETTINGS.every(fits)) return { side: 'server', offset: 0 };
  const isSwitch = payload[9] === 0x31 && payload[11] === 0x31;
  const head = isSwitch ? UPGRADE.exec(Buffer.from(payload).toString('latin1'))?.[0] : undefined;
  return head === undefined ? undefined : { side: 'server', offset: head.length };
}
