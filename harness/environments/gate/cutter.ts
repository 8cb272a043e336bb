/** What the gate needs of a protocol: where a statement ends, and where its answer does. */
import type { BoundValue } from '../wire/postgres-frames.ts';

/** The text of one SQL query with its parameters, or the words of one command of Redis. */
export type Command = readonly string[] & { readonly parameters?: readonly BoundValue[] };

/** Bytes of a client that reach the server together. */
export interface Cut {
  readonly bytes: Buffer;
  /** Empty if the bytes run nothing, such as a login, or a command that waits for EXEC. */
  readonly commands: readonly Command[];
  /** False if no other connection can tell when it ran, such as BEGIN. */
  readonly isBoundary: boolean;
  /** It ends with Sync, and was sent when its connection had neither a transaction nor an open question. */
  readonly isLoneSync?: boolean;
}

/** A statement and its implicit commit. */
export interface Halves {
  /** What the server gets in place of the statement. */
  readonly first: Buffer;
  readonly commit: Cut;
  /** Turns the answers to both into the answer that the client expects. */
  restore(answers: Buffer): Buffer;
}

/** `code` is the SQLSTATE, or the first word of an error of Redis. */
export type StatementError = { readonly code: string; readonly message: string };

export interface Answer {
  readonly cut: Cut;
  /** No row, nil or 0: what a poll gets if there is no work. */
  readonly isEmpty: boolean;
  readonly error?: StatementError | undefined;
}

/** Reads one connection. */
export interface Cutter {
  /** The cuts that these bytes complete. */
  fromClient(bytes: Buffer): readonly Cut[];
  /** The answers that these bytes complete. */
  fromServer(bytes: Buffer): readonly Answer[];
  /** Whether `separate` works for this cut, which has not passed yet, and is outside of a transaction. */
  canSeparate?(cut: Cut): boolean;
  separate?(cut: Cut): Halves;
  /** As of the latest answer. */
  readonly isInTransaction: boolean;
  /** The process id by which PostgreSQL names the connection. */
  readonly backend: number | undefined;
  /** The parameters of the login, and the statements that changed settings for the rest of the connection. */
  readonly settings: readonly string[];
  /** Of the login to PostgreSQL. */
  readonly database?: string | undefined;
  /** Why its statements cannot be told apart, as a clause: `uses TLS`. From then on, all bytes pass. */
  readonly obstacle: string | undefined;
}

export const withoutStatement = (bytes: Buffer): Cut => ({ bytes, commands: [], isBoundary: false });

export const joined = (rest: Buffer, bytes: Buffer): Buffer =>
  rest.length === 0 ? bytes : Buffer.concat([rest, bytes]);
