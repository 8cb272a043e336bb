/** Sorts the records of a service by the ends of its connections: what each has read and written, and when. */
import type { NodeId } from '../../../../targets/runtime.ts';
import type { Call, Frame, Origin, ServiceRecord } from '../../../environments/service-records.ts';

/** An incoming request of one process, among those of all processes. */
export type RequestKey = string;

export const requestKey = (process: number, request: number): RequestKey => `${process}/${request}`;

export interface Moment {
  readonly timeNs: number;
  /** The index of its record, which orders the moments of one time. */
  readonly order: number;
  readonly process: number;
}

export interface Write extends Moment {
  /** The request in whose context it was written. It may have been written for another one. */
  readonly context: RequestKey | undefined;
  readonly frames: readonly Frame[];
  /** Of a statement. One line may send several, as `BEGIN` and `COMMIT`. */
  readonly verb?: string;
}

export interface Read extends Moment {
  readonly bytes: Uint8Array;
  readonly requests: RequestKey[];
}

export interface Written extends Write {
  readonly bytes: Uint8Array;
  /** What a driver has told about the statements that begin in it. */
  readonly statements?: readonly Call[] | undefined;
  /** Its origin, if the user's code has written it without a package. */
  readonly direct?: Origin | undefined;
}

/** One end of a connection. */
export interface End {
  readonly node: NodeId;
  peer?: NodeId | undefined;
  /** The same for both ends. */
  connection?: string;
  isAccepted?: boolean;
  readonly reads: Read[];
  readonly writes: Written[];
}

export function endsOf(records: readonly ServiceRecord[]): readonly End[] {
  const ends = new Map<string, End>();
  for (const [order, { timeNs, node, process, peer, record }] of records.entries()) {
    if (!('socket' in record)) continue;
    const key = `${process}/${record.socket}`;
    const end = ends.getOrInsertComputed(key, () => ({ node, reads: [], writes: [] }));
    end.peer = peer ?? end.peer;
    const moment = { timeNs, order, process };
    if (record.kind === 'connected') {
      const sides = [`${node}:${record.port}`, `${peer}:${record.peerPort}`];
      end.isAccepted = record.isAccepted;
      end.connection = (record.isAccepted ? sides.reverse() : sides).join(' ');
    }
    if (record.kind === 'read') end.reads.push({ ...moment, bytes: record.bytes, requests: [] });
    if (record.kind === 'request') end.reads.at(-1)?.requests.push(requestKey(process, record.request));
    if (record.kind === 'write') {
      const context = record.request === undefined ? undefined : requestKey(process, record.request);
      const { bytes, frames, statements, isDirect } = record;
      end.writes.push({ ...moment, bytes, context, frames, statements, direct: isDirect ? record : undefined });
    }
  }
  return [...ends.values()];
}

export const bytesOf = (chunks: readonly { readonly bytes: Uint8Array }[]): readonly Uint8Array[] =>
  chunks.map(({ bytes }) => bytes);
