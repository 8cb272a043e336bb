/** What the stand-ins need of a protocol: where a call ends, and how it is answered. */
import type { OutsideCall } from '../../../histories/outside-calls.ts';

/** Reads one connection. */
export interface Session {
  /** What the server says first. */
  readonly greeting: readonly Step[];
  /** The steps that these bytes complete. */
  read(bytes: Buffer): readonly Step[];
}

/** A reply that has no effect, or a call. */
export type Step = Reply | Incoming;

export interface Reply {
  readonly reply: Buffer;
  /** The connection ends after it. */
  readonly isLast?: boolean;
}

export interface Incoming {
  /** Set if the stand-in is asked as the proxy for this host. */
  readonly host?: string | undefined;
  /** Without its values: `POST /v1/charges/:id`. */
  readonly label: string;
  /** The call in its protocol, without credentials, for explanations. */
  readonly bytes: Buffer;
  /** Lets it take effect, unless it is refused. */
  take(isRefused: boolean): Reply & { readonly call: CallFields };
}

export type CallFields = Omit<OutsideCall, 'call' | 'host' | 'node' | 'fault'>;

/** A larger call would fill the memory of the run. */
export const MAX_CALL_BYTES = 32 * 2 ** 20;
const MAX_TEXT_LENGTH = 100_000;

export const bounded = (text: string): string =>
  text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}...` : text;

/** Bytes that are no call. They are recorded all the same, and end the connection. */
export const unreadable = (problem: string, reply: string): Incoming => ({
  label: '(unreadable)',
  bytes: Buffer.alloc(0),
  take: () => ({ reply: Buffer.from(reply), isLast: true, call: { name: null, outcome: 'fail', problem } }),
});

export const USES_TLS = 'it uses TLS, which stand-ins speak only in the simulation';

/** The first byte of a handshake. */
export const isTls = (bytes: Buffer): boolean => bytes[0] === 0x16;
