/**
 * Follows one HTTP/2 connection (RFC 9113), and says what each piece of its bytes adds to which stream. It divides the
 * data of gRPC into messages. `http2-text.ts` has the words.
 */
import { HpackReader } from './hpack.ts';

export const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

export interface Request {
  readonly method: string;
  readonly path: string;
  readonly isGrpc: boolean;
}

/** A whole message of gRPC. Any other body is divided only after a line or a whole value of JSON. */
export interface Body {
  readonly size: number;
  /** Undefined if it is too large to be kept. */
  readonly bytes: Uint8Array | undefined;
  /** The content type of a message of gRPC, such as `application/grpc+json`. */
  readonly grpcType?: string;
  readonly compression?: string | undefined;
}

/** What one piece of the connection has of one stream. */
export interface StreamPart {
  readonly stream: number;
  /** Undefined if it is not known. */
  readonly request: Request | undefined;
  readonly isAnswer: boolean;
  readonly bodies: Body[];
  status?: string | undefined;
  grpcStatus?: string | undefined;
  /** As it was sent, with percent signs. */
  grpcMessage?: string | undefined;
  /** The error code of RST_STREAM. */
  reset?: number | undefined;
}

export interface Http2Piece {
  readonly parts: StreamPart[];
  goAway?: { readonly code: number; readonly reason: Uint8Array };
  /** The type of its first whole frame. */
  frame?: string;
}

const FRAMES = 'DATA HEADERS PRIORITY RST_STREAM SETTINGS PUSH_PROMISE PING GOAWAY WINDOW_UPDATE CONTINUATION'.split(
  ' ',
);
const [END_STREAM, END_HEADERS, PADDED, PRIORITY] = [0x1, 0x4, 0x8, 0x20];
const [FRAME_HEADER_BYTES, GRPC_HEADER_BYTES, PRIORITY_BYTES] = [9, 5, 5];
/** Of a larger message or body, only the size is kept. */
export const MAX_BODY_BYTES = 2 ** 20;
/** Frames may be under way when the other side ends their stream, so the last ones that have ended stay known. */
const ENDED_STREAMS = 1_000;
const NOTHING = Buffer.alloc(0);
const GRPC = /^application\/grpc(?:$|[+;])/i;

interface Stream {
  readonly request: Request | undefined;
  status?: string | undefined;
  isAnswered?: true;
  isListedAsEnded?: true;
  requestBodies?: Bodies;
  answerBodies?: Bodies;
}

/** Both sides may be read in any order, as long as a request comes before its answer. */
export class Http2Connection {
  readonly client: Http2Side;
  readonly server: Http2Side;

  constructor() {
    const streams = new Streams();
    this.client = new Http2Side(streams, false);
    this.server = new Http2Side(streams, true);
  }
}

class Streams extends Map<number, Stream> {
  readonly #ended: number[] = [];

  end(id: number, stream: Stream): void {
    if (stream.isListedAsEnded) return;
    stream.isListedAsEnded = true;
    if (this.#ended.push(id) > 2 * ENDED_STREAMS)
      for (const old of this.#ended.splice(0, ENDED_STREAMS)) this.delete(old);
  }
}

interface Frame {
  readonly type: string | undefined;
  readonly flags: number;
  readonly stream: number;
  readonly payload: Buffer;
}

export class Http2Side {
  readonly #streams: Streams;
  readonly #isServer: boolean;
  #hpack: HpackReader | undefined;
  /** The bytes of the preface that are still to come. */
  #preface: Buffer;
  /** The start of the next frame, and how many bytes it needs before anything more can be read. */
  #pending: Buffer[] = [];
  #missing = 0;
  /** The frames of a header block that has not ended. */
  #block: Frame[] = [];
  #isLost = false;

  constructor(streams: Streams, isServer: boolean) {
    this.#streams = streams;
    this.#isServer = isServer;
    this.#preface = isServer ? NOTHING : PREFACE;
  }

  get hasPreface(): boolean {
    return this.#preface.length === 0;
  }

  /** Undefined from the first bytes on that break the protocol, because later headers depend on all earlier ones. */
  read(chunk: Uint8Array): Http2Piece | undefined {
    if (this.#isLost) return undefined;
    const piece: Http2Piece = { parts: [] };
    this.#pending.push(Buffer.from(chunk));
    this.#missing -= chunk.length;
    try {
      if (this.#missing <= 0) this.#readFrames(piece);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#isLost = true;
      return undefined;
    }
    const [start] = this.#pending;
    const isWithinData = start !== undefined && start.length >= FRAME_HEADER_BYTES && FRAMES[start[3] ?? -1] === 'DATA';
    if (isWithinData) this.#partOf(streamAt(start, 5), piece);
    return piece;
  }

  #readFrames(piece: Http2Piece): void {
    const bytes = joined(this.#pending);
    let at = Math.min(bytes.length, this.#preface.length);
    if (at > 0 && bytes.compare(this.#preface, 0, at, 0, at) !== 0) throw new RangeError('no preface');
    if (at > 0) this.#preface = this.#preface.subarray(at);
    for (;;) {
      const size = bytes.length - at < FRAME_HEADER_BYTES ? 0 : bytes.readUIntBE(at, 3);
      const end = at + FRAME_HEADER_BYTES + size;
      this.#missing = end - bytes.length;
      if (this.#missing > 0) break;
      const type = FRAMES[bytes.readUInt8(at + 3)];
      const payload = bytes.subarray(end - size, end);
      if (type !== undefined) piece.frame ??= type;
      this.#take({ type, flags: bytes.readUInt8(at + 4), stream: streamAt(bytes, at + 5), payload }, piece);
      at = end;
    }
    this.#pending = at === bytes.length ? [] : [bytes.subarray(at)];
    if (this.#pending.length === 0) this.#missing = 0;
  }

  #take(frame: Frame, piece: Http2Piece): void {
    const { type, flags, stream, payload } = frame;
    const [open] = this.#block;
    if ((type === 'CONTINUATION') !== (open !== undefined) || (open?.stream ?? stream) !== stream)
      throw new RangeError('a header block was interrupted');
    switch (type) {
      case 'HEADERS':
      case 'PUSH_PROMISE':
      case 'CONTINUATION':
        this.#block.push(frame);
        if (flags & END_HEADERS) this.#takeHeaders(open ?? frame, piece);
        break;
      case 'DATA':
        this.#takeData(frame, piece);
        break;
      case 'RST_STREAM':
        this.#takeReset(frame, piece);
        break;
      case 'GOAWAY':
        piece.goAway = { code: payload.readUInt32BE(4), reason: payload.subarray(8) };
    }
  }

  #takeHeaders(first: Frame, piece: Http2Piece): void {
    const isPromise = first.type === 'PUSH_PROMISE';
    const start = unpadded(first);
    const fragment = isPromise ? start.subarray(4) : first.flags & PRIORITY ? start.subarray(PRIORITY_BYTES) : start;
    const rest = this.#block.slice(1).map(({ payload }) => payload);
    this.#block = [];
    this.#hpack ??= new HpackReader();
    const headers = this.#hpack.read(rest.length === 0 ? fragment : Buffer.concat([fragment, ...rest]));
    if (headers === undefined) throw new RangeError('a header block is damaged');
    const id = isPromise ? streamAt(start, 0) : first.stream;
    const method = headers.get(':method');
    const status = headers.get(':status');
    const type = headers.get('content-type');
    const isGrpc = type !== undefined && GRPC.test(type);
    const bodies = (): Bodies => new Bodies(isGrpc ? type : undefined, headers.get('grpc-encoding'));
    if (method !== undefined) {
      const path = headers.get(':path') ?? headers.get(':authority') ?? '';
      this.#streams.set(id, { request: { method, path, isGrpc }, requestBodies: bodies() });
      if (!isPromise) this.#partOf(id, piece);
      return;
    }
    const stream = this.#streams.getOrInsert(id, { request: undefined });
    if (status !== undefined) {
      stream.answerBodies = bodies();
      // gRPC has its own status, in the trailers.
      stream.status = status === '200' && isGrpc ? undefined : status;
      if (stream.status !== undefined) this.#partOf(id, piece).status = status;
    }
    const grpcStatus = headers.get('grpc-status');
    if (grpcStatus !== undefined)
      Object.assign(this.#partOf(id, piece), { grpcStatus, grpcMessage: headers.get('grpc-message') });
    if (first.flags & END_STREAM)
      this.#takeData({ type: 'DATA', flags: END_STREAM, stream: id, payload: NOTHING }, piece);
  }

  #takeData(frame: Frame, piece: Http2Piece): void {
    const stream = this.#streams.get(frame.stream);
    const data = unpadded(frame);
    const isEnd = (frame.flags & END_STREAM) !== 0;
    const reader = this.#isServer ? stream?.answerBodies : stream?.requestBodies;
    const bodies = reader?.add(data, isEnd) ?? [];
    if (data.length + bodies.length > 0) {
      const part = this.#partOf(frame.stream, piece);
      for (const body of bodies) part.bodies.push(body);
    }
    if (!isEnd || !this.#isServer || stream === undefined) return;
    stream.isAnswered = true;
    this.#streams.end(frame.stream, stream);
  }

  #takeReset({ stream: id, payload }: Frame, piece: Http2Piece): void {
    const [stream, code] = [this.#streams.get(id), payload.readUInt32BE(0)];
    // Many libraries tidy up so after the whole answer.
    if (stream?.isAnswered && (code === 0 || this.#isServer)) return;
    this.#partOf(id, piece).reset = code;
    if (stream !== undefined) this.#streams.end(id, stream);
  }

  #partOf(id: number, { parts }: Http2Piece): StreamPart {
    const known = parts.findLast(({ stream }) => stream === id);
    if (known !== undefined) return known;
    const { request, status } = this.#streams.get(id) ?? {};
    const isAnswer = this.#isServer;
    const part = { stream: id, request, isAnswer, bodies: [], status: isAnswer ? status : undefined };
    parts.push(part);
    return part;
  }
}

const joined = (pieces: readonly Buffer[]): Buffer =>
  pieces.length > 1 ? Buffer.concat(pieces) : (pieces[0] ?? NOTHING);

const streamAt = (bytes: Buffer, at: number): number => bytes.readUInt32BE(at) & 0x7fff_ffff;

const grpcHeaderAt = (bytes: Buffer, at: number) => ({
  isCompressed: bytes[at] === 1,
  size: bytes.readUInt32BE(at + 1),
});

function unpadded({ flags, payload }: Frame): Buffer {
  if (!(flags & PADDED)) return payload;
  const end = payload.length - payload.readUInt8(0);
  if (end < 1) throw new RangeError('the padding is longer than its frame');
  return payload.subarray(1, end);
}

/** Joins the data that one side sends on one stream. A body that is shown in halves could give a secret away. */
class Bodies {
  readonly #grpcType: string | undefined;
  readonly #encoding: string | undefined;
  #pieces: Buffer[] = [];
  #size = 0;
  /** Of the message of gRPC that has begun. */
  #header: { readonly isCompressed: boolean; readonly size: number } | undefined;

  constructor(grpcType: string | undefined, encoding: string | undefined) {
    this.#grpcType = grpcType;
    this.#encoding = encoding;
  }

  /** Returns what is complete. */
  add(data: Buffer, isEnd: boolean): readonly Body[] {
    if (this.#grpcType !== undefined) return this.#messagesIn(data, this.#grpcType);
    this.#keep(data);
    const last = data.toString('latin1', data.length - 1);
    const isWhole = isEnd || last === '\n' || ((last === '}' || last === ']') && this.#isJson());
    return isWhole && this.#size > 0 ? [{ size: this.#size, bytes: this.#taken() }] : [];
  }

  #isJson(): boolean {
    try {
      return JSON.parse(joined(this.#pieces).toString()) !== undefined;
    } catch {
      return false;
    }
  }

  #messagesIn(data: Buffer, grpcType: string): readonly Body[] {
    const messages: Body[] = [];
    for (let at = 0; ;) {
      // A view of each header would cost more than the rest.
      if (this.#header === undefined && this.#size === 0 && at + GRPC_HEADER_BYTES <= data.length) {
        this.#header = grpcHeaderAt(data, at);
        at += GRPC_HEADER_BYTES;
      }
      const header = this.#header;
      const missing = (header?.size ?? GRPC_HEADER_BYTES) - this.#size;
      if (at < data.length) this.#keep(data.subarray(at, at + missing));
      at += missing;
      if (at > data.length) return messages;
      const bytes = this.#taken();
      this.#header = header ? undefined : bytes && grpcHeaderAt(bytes, 0);
      const compression = header?.isCompressed ? (this.#encoding ?? 'an unknown method') : undefined;
      if (header !== undefined) messages.push({ size: header.size, bytes, grpcType, compression });
    }
  }

  #keep(data: Buffer): void {
    this.#size += data.length;
    if (this.#size > MAX_BODY_BYTES) this.#pieces = [];
    else if (data.length > 0) this.#pieces.push(data);
  }

  #taken(): Buffer | undefined {
    const bytes = joined(this.#pieces);
    const isKept = this.#size <= MAX_BODY_BYTES;
    this.#pieces = [];
    this.#size = 0;
    return isKept ? bytes : undefined;
  }
}
