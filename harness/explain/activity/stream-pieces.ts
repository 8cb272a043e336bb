/**
 * Finds what may be shown of each TCP segment: the first line and the body of HTTP/1, and all bytes of other protocols.
 * Headers, chunks and secrets can span segments, so it reads each direction of a connection as a whole.
 */
import { HTTPParser } from 'http-parser-js';
import { withoutCutSecrets } from '../../core/contents.ts';
import { decodeSegment, EMPTY } from '../../environments/sim/os/tcp-segment.ts';
import { isDatagram } from '../../environments/sim/os/udp.ts';
import type { Packet } from './recorder.ts';

interface Piece {
  /** `PUT /kv/1` or `200 OK`, if the head of a message ends in this segment. */
  readonly start?: string;
  bytes: Uint8Array;
}

/** By the numbers of the packets, which must be in the order of sending. */
export function streamPieces(
  packets: readonly Pick<Packet, 'message' | 'from' | 'to' | 'body'>[],
): ReadonlyMap<number, readonly Piece[]> {
  const [found, flows, bodies] = [new Map<number, readonly Piece[]>(), new Map<string, Flow>(), [] as Piece[][]];
  const segments: { message: number; flow: Flow; sequence: number; data: Buffer }[] = [];
  for (const { message, from, to, body } of packets) {
    const bytes = Buffer.from(body, 'latin1');
    if (isDatagram(bytes)) continue;
    const { type, fromPort, toPort, sequence, payload } = decodeSegment(bytes);
    const key = `${from}:${fromPort} ${to}:${toPort}`;
    // A new connection can have the ports of an earlier one.
    if (type === 'SYN') for (const one of [key, `${to}:${toPort} ${from}:${fromPort}`]) flows.delete(one);
    if (type !== 'DATA') continue;
    const flow = flows.getOrInsertComputed(key, () => new Flow(bodies));
    const data = Buffer.from(payload);
    flow.foresee(sequence, data);
    segments.push({ message, flow, sequence, data });
  }
  for (const { message, flow, sequence, data } of segments) found.set(message, flow.read(sequence, data));
  for (const pieces of bodies) {
    const shown = withoutCutSecrets(pieces.map(({ bytes }) => bytes));
    for (const [at, piece] of pieces.entries()) piece.bytes = shown[at] ?? EMPTY;
  }
  return found;
}

const HTTP_START = /^(?:([A-Z-]+ \S+) HTTP\/1\.\d|HTTP\/1\.\d [^\r]+)\r\n/;
const LONGEST_FIRST_LINE = 8_192;

class Flow {
  readonly #bodies: Piece[][];
  /** For retransmissions. */
  readonly #bySequence = new Map<number, readonly Piece[]>();
  /** Undefined for other protocols, also after an upgrade. */
  #parser: InstanceType<typeof HTTPParser> | undefined;
  /** The pieces of the present body, and those of the present segment. */
  #body: Piece[] = [];
  #pieces: Piece[] = [];
  /** The first bytes tell the protocol. A segment can end within them. */
  #beginning = '';
  #foreseen = -1;

  /** Adds the pieces of each body to `bodies`. */
  constructor(bodies: Piece[][]) {
    this.#bodies = bodies;
    bodies.push(this.#body);
  }

  /** Call this for all segments before the first `read`. */
  foresee(sequence: number, data: Buffer): void {
    if (sequence <= this.#foreseen || this.#beginning.length >= LONGEST_FIRST_LINE) return;
    this.#foreseen = sequence;
    this.#beginning += data.toString('latin1');
  }

  read(sequence: number, data: Buffer): readonly Piece[] {
    return this.#bySequence.getOrInsertComputed(sequence, () => {
      this.#pieces = [];
      const text = this.#bySequence.size === 0 ? this.#beginning : data.toString('latin1');
      const [start, request] = HTTP_START.exec(text) ?? [];
      // Only its request tells that an answer to HEAD has no body, so the parser begins anew.
      const beginsAnew = request === undefined ? start !== undefined : this.#parser === undefined;
      if (beginsAnew) this.#parser = this.#newParser(request !== undefined);
      if (this.#parser === undefined) this.#add({ bytes: data });
      else this.#parser.execute(data);
      return this.#pieces;
    });
  }

  #newParser(isRequest: boolean) {
    const parser = new HTTPParser(isRequest ? HTTPParser.REQUEST : HTTPParser.RESPONSE);
    parser[HTTPParser.kOnHeadersComplete] = ({ method, url, statusCode, statusMessage, upgrade }) => {
      this.#body = [];
      this.#bodies.push(this.#body);
      const start = isRequest ? `${HTTPParser.methods[method]} ${url}` : `${statusCode} ${statusMessage}`.trim();
      this.#add({ start, bytes: EMPTY });
      if (upgrade) this.#parser = undefined;
    };
    parser[HTTPParser.kOnBody] = (bytes) => {
      const last = this.#pieces.at(-1);
      if (last === undefined) this.#add({ bytes });
      else last.bytes = Buffer.concat([last.bytes, bytes]);
    };
    return parser;
  }

  #add(piece: Piece): void {
    this.#pieces.push(piece);
    this.#body.push(piece);
  }
}
