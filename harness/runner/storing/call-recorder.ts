/**
 * Names the segments of HTTP/2 in a stored run, and keeps what the latest ones carry. Only a run that does not pass
 * decodes that, and stores it as the bodies of its messages.
 */
import { type Bodies, FATES, type MessageLog } from '../../../histories/codecs/messages.ts';
import type { DecodeCall } from '../../../targets/target.ts';
import { stringifyJson } from '../../core/json.ts';
import { Http2Segments, http2Name } from '../../environments/sim/os/http2-segments.ts';
import type { Http2Piece } from '../../environments/wire/http2.ts';
import { callsIn, isControl } from '../../environments/wire/http2-text.ts';

/** Decoding this much takes about a second. The latest ones stay, because a violation is mostly near the end. */
const KEPT = { segments: 50_000, bytes: 16 * 2 ** 20 };

export class CallRecorder {
  readonly #segments = new Http2Segments();
  readonly #decode: DecodeCall | undefined;
  readonly #kept: { readonly message: number; readonly piece: Http2Piece; readonly size: number }[] = [];
  /** The index of the oldest one that counts as kept. */
  #first = 0;
  #bytes = 0;

  constructor(decode: DecodeCall | undefined) {
    this.#decode = decode;
  }

  /** Returns the name of a segment of HTTP/2. */
  sent(message: number, from: string, to: string, bytes: Uint8Array): string | undefined {
    const piece = this.#segments.read(from, to, bytes);
    if (piece === undefined) return undefined;
    if (!isControl(piece)) this.#keep(message, piece, bytes.length);
    return http2Name(piece);
  }

  #keep(message: number, piece: Http2Piece, size: number): void {
    const kept = this.#kept;
    kept.push({ message, piece, size });
    this.#bytes += size;
    while (this.#bytes > KEPT.bytes || kept.length - this.#first > KEPT.segments)
      this.#bytes -= kept[this.#first++]?.size ?? 0;
    if (this.#first < kept.length / 2) return;
    kept.splice(0, this.#first);
    this.#first = 0;
  }

  /** One line for each message: a list of its calls as JSON, or nothing. Undefined for a run without calls. */
  bodies({ fate }: Pick<MessageLog, 'fate'>): Bodies | undefined {
    if (this.#kept.length === 0) return undefined;
    const lines = (): Uint8Array => {
      const texts: string[] = [];
      const sent = new Set<Http2Piece>();
      for (const { message, piece } of this.#kept.slice(this.#first)) {
        // A partition drops each retransmission, which would bury the calls themselves.
        if (sent.has(piece) && FATES[fate[message] ?? 0] !== 'delivered') continue;
        sent.add(piece);
        texts[message] = stringifyJson(callsIn(piece, this.#decode));
      }
      return Buffer.from(`${texts.join('\n')}\n`);
    };
    return { lines };
  }
}
