/** What the gate needs of a protocol: where a statement ends, and where its answer does. */

/** The text of one SQL query, or the words of one command of Redis. */
export type Command = readonly string[];

/** Bytes of a client that reach the server together. */
export interface Cut {
  readonly bytes: Buffer;
  /** Empty if the bytes run nothing, such as a login, or a command that waits for EXEC. */
  readonly commands: readonly Command[];
  /** False if no other connection can tell when it ran, such as BEGIN. */
  readonly isBoundary: boolean;
  /** Its implicit commit is the next cut. */
  readonly isFirstHalf?: true;
  /** It is the implicit commit of the cut before it. */
  readonly isSecondHalf?: true;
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
  /** As of the latest answer. */
  readonly isInTransaction: boolean;
  /** The process id by which PostgreSQL names the connection. */
  readonly backend: number | undefined;
  /** The parameters of the login, and the statements that changed settings for the rest of the connection. */
  readonly settings: readonly string[];
  /** Why its statements cannot be told apart, as a clause: `uses TLS`. From then on, all bytes pass. */
  readonly obstacle: string | undefined;
}

export const withoutStatement = (bytes: Buffer): Cut => ({ bytes, commands: [], isBoundary: false });

export const joined = (rest: Buffer, bytes: Buffer): Buffer =>
  rest.length === 0 ? bytes : Buffer.concat([rest, bytes]);
