/**
 * What a simulated Node.js process records when a run is explained: what it reads and writes on its sockets and files, in the
 * context of which incoming request, and from which lines of the user's code. These are observations. Whether a message
 * really belongs to the request of its context is decided by explain/cause/services/attribution.ts.
 */
import type { NodeId } from '../../targets/runtime.ts';

export interface Frame {
  /** An absolute path. */
  readonly file: string;
  /** Counted from 1, like the column. */
  readonly line: number;
  readonly column: number;
  /** The process has applied a source map already. */
  readonly isMapped: boolean;
  readonly isOfPackage?: true;
}

/** Requests and sockets have numbers that count within one process. */
export interface Origin {
  readonly request: number | undefined;
  /** Only the user's code. The innermost call comes first. */
  readonly frames: readonly Frame[];
}

/** The origin of a statement, as the driver of a database tells it. */
export interface Call extends Origin {
  /** Equal for all statements that one call of the user's code has caused. */
  readonly call: number;
  /** The code of packages above the driver and the ORM that has asked for it, one frame for each file. */
  readonly packageFrames?: readonly Frame[] | undefined;
}

export type ProcessRecord =
  /** The process tries to connect. */
  | { readonly kind: 'connecting'; readonly socket: number; readonly address: string }
  | {
      readonly kind: 'connected';
      readonly socket: number;
      readonly isAccepted: boolean;
      readonly port: number;
      readonly address: string;
      readonly peerPort: number;
    }
  | { readonly kind: 'closed'; readonly socket: number }
  /** The number of modules that the process has loaded so far. */
  | { readonly kind: 'modules'; readonly count: number }
  /** The bytes of a TLS socket are those before encryption. */
  | { readonly kind: 'read'; readonly socket: number; readonly bytes: Uint8Array }
  | ({
      readonly kind: 'write';
      readonly socket: number;
      readonly bytes: Uint8Array;
      /** One for each statement that begins in these bytes. */
      readonly statements?: readonly Call[] | undefined;
      /** The user's code has written to the socket itself, without a package. */
      readonly isDirect?: boolean | undefined;
    } & Origin)
  /** postgres.js has given a query to the connection with this process id. `parts` are its text between the values. */
  | ({
      readonly kind: 'query';
      readonly query: number;
      readonly backend: number;
      readonly parts: readonly string[];
    } & Call)
  | { readonly kind: 'query ended'; readonly query: number }
  /** The last read has brought the head of an HTTP request. For other protocols, each read of a server is a request. */
  | { readonly kind: 'request'; readonly socket: number; readonly request: number }
  /** The code of a request has begun something asynchronous. `resource` is its type in `node:async_hooks`. */
  | ({ readonly kind: 'suspended'; readonly wait: number; readonly resource: string } & Origin)
  /** The code of a request calls a function of `node:fs`. `files` are as the code names them. */
  | ({
      readonly kind: 'file call';
      readonly call: number;
      readonly name: string;
      readonly files: readonly string[];
    } & Origin)
  /** `result` is the code of an error, or the content of a short file that `readFile` has read. */
  | { readonly kind: 'file result'; readonly call: number; readonly result: string | Uint8Array | undefined }
  /** A request continues after virtual time has passed. */
  | { readonly kind: 'resumed'; readonly wait: number }
  /** Code in the context of one request has settled a promise of another one, or has written its answer. */
  | { readonly kind: 'handover'; readonly request: number; readonly to: number };

export interface ServiceRecord {
  readonly timeNs: number;
  readonly node: NodeId;
  /** Differs for each start of each process. */
  readonly process: number;
  /** The host that has the address of the record. */
  readonly peer: NodeId | undefined;
  readonly record: ProcessRecord;
}
