/** What was said on one connection to a database, in terms that PostgreSQL and Redis share. Offsets count its bytes. */
import { countWhile } from '../../../../core/lists.ts';

export interface Conversation {
  readonly system: 'postgres' | 'redis';
  readonly statements: readonly WireStatement[];
  /** What the server has sent without a statement, such as a notification. */
  readonly pushes: readonly WireResult[];
  /** The process id by which PostgreSQL names the connection. */
  readonly backend?: number | undefined;
}

export interface WireStatement {
  /** One short line with the parameters, and without passwords. */
  readonly text: string;
  /** `SELECT`, `SET` */
  readonly verb: string;
  /** The whole SQL, to recognize it. It is never shown. */
  readonly sql?: string | undefined;
  /** `setup` prepares the connection, and `control` begins or ends a transaction. */
  readonly role: 'setup' | 'control' | 'work';
  readonly parameters: readonly string[];
  readonly start: number;
  /** The server can run it when it has the bytes up to here. Within MULTI, that is the end of EXEC. */
  end: number;
  result?: WireResult | undefined;
  /** Counts the transactions of the connection. */
  transaction?: number | undefined;
  endsTransaction?: boolean;
  /** The server answers it together with other statements, so a delay may come from any of them. */
  isBatched?: boolean;
}

export type ShownCell = readonly [column: string, text: string];

export interface WireResult {
  /** Empty if the statement has only succeeded. */
  readonly text: string;
  readonly values: readonly string[];
  /** The values of RETURNING, with the names of their columns. */
  readonly returned?: readonly (readonly [column: string, value: string])[];
  /** If `text` is cut off: its start, such as `1 row`, and the rows, so that the columns that matter can be chosen. */
  readonly wide?: { readonly head: string; readonly rows: readonly (readonly ShownCell[])[] } | undefined;
  /** `nothing`: no rows, nil, or 0. */
  readonly kind: 'something' | 'nothing' | 'error';
  readonly start: number;
  readonly end: number;
}

/** For each offset, finds the chunk that has the byte there. */
export function chunkFinder(chunks: readonly Uint8Array[]): (offset: number) => number {
  let size = 0;
  const ends = chunks.map(({ length }) => {
    size += length;
    return size;
  });
  return (offset) => countWhile(ends, (end) => end <= offset);
}
