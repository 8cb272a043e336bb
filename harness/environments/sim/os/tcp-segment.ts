/** The bytes of a TCP segment in the simulated network. Sequence numbers count segments and not bytes. */

export type SegmentType = 'SYN' | 'SYN-ACK' | 'ACK' | 'DATA' | 'FIN' | 'RST' | 'KEEP-ALIVE';
const TYPES: readonly SegmentType[] = ['SYN', 'SYN-ACK', 'ACK', 'DATA', 'FIN', 'RST', 'KEEP-ALIVE'];

export const HEADER_SIZE = 17;

export interface Segment {
  readonly type: SegmentType;
  /** The port of the host that sends this segment, and that of its receiver. */
  readonly fromPort: number;
  readonly toPort: number;
  readonly sequence: number;
  /** The first sequence number that the sender has not received. */
  readonly acknowledged: number;
  /** Free space in the sender's receive buffer, in bytes. */
  readonly window: number;
  /** Which kind of statement for PostgreSQL ends in this segment, or 0. It has the highest byte of the window. */
  readonly sqlCode?: number | undefined;
  /** The data, or the route of a SYN. */
  readonly payload: Uint8Array;
}

export const EMPTY: Uint8Array = new Uint8Array(0);
/** V8 keeps a small array in its heap. A view of each segment would move it out, which costs more than the rest. */
const header = new Uint8Array(HEADER_SIZE);
const headerView = new DataView(header.buffer);

export function encode(
  { type, fromPort, toPort, sequence, acknowledged, window, sqlCode = 0, payload }: Segment,
  bytes: Uint8Array,
): Uint8Array {
  headerView.setUint8(0, TYPES.indexOf(type));
  headerView.setUint16(1, fromPort);
  headerView.setUint16(3, toPort);
  headerView.setUint32(5, sequence);
  headerView.setUint32(9, acknowledged);
  headerView.setUint32(13, window);
  headerView.setUint8(13, sqlCode);
  bytes.set(header);
  if (payload.length > 0) bytes.set(payload, HEADER_SIZE);
  return bytes;
}

const byteAt = (bytes: Uint8Array, at: number): number => bytes[at] as number;
const uint16At = (bytes: Uint8Array, at: number): number => (byteAt(bytes, at) << 8) | byteAt(bytes, at + 1);
const uint32At = (bytes: Uint8Array, at: number): number => uint16At(bytes, at) * 2 ** 16 + uint16At(bytes, at + 2);

export function decodeSegment(bytes: Uint8Array): Segment & { readonly sqlCode: number } {
  if (bytes.length < HEADER_SIZE) throw new RangeError(`${bytes.length} bytes are no segment`);
  return {
    type: TYPES[byteAt(bytes, 0)] ?? 'RST',
    fromPort: uint16At(bytes, 1),
    toPort: uint16At(bytes, 3),
    sequence: uint32At(bytes, 5),
    acknowledged: uint32At(bytes, 9),
    window: uint32At(bytes, 13) & 0xff_ffff,
    sqlCode: byteAt(bytes, 13),
    payload: bytes.length === HEADER_SIZE ? EMPTY : bytes.subarray(HEADER_SIZE),
  };
}

export const typeOf = (bytes: Uint8Array): SegmentType | undefined => TYPES[bytes[0] ?? -1];

export const sqlCodeOf = (bytes: Uint8Array): number => byteAt(bytes, 13);

/** The data of a segment. Undefined if it has none. */
export const dataOf = (bytes: Uint8Array): Uint8Array | undefined =>
  typeOf(bytes) === 'DATA' ? bytes.subarray(HEADER_SIZE) : undefined;

/** Both ports of a segment as one number. Undefined for a message of UDP. */
export const portsOf = (bytes: Uint8Array): number | undefined => typeOf(bytes) && uint32At(bytes, 1);

const POOL_SIZE = 8_192;

/** Cuts small segments from shared blocks. A thread that gets such a segment gets a copy of its whole block. */
export class SegmentPool {
  #block = new ArrayBuffer(0);
  #free = 0;

  take(size: number): Uint8Array | undefined {
    if (size > POOL_SIZE / 4) return undefined;
    if (size > this.#free) [this.#block, this.#free] = [new ArrayBuffer(POOL_SIZE), POOL_SIZE];
    this.#free -= size;
    return new Uint8Array(this.#block, this.#free, size);
  }
}
