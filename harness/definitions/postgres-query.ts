/**
 * Sends SQL to the built-in service `postgres`, on a connection of its own. It needs no driver, because that server asks
 * for no password, and values stay text.
 */
import { connect } from 'node:net';
import { type Endpoint, hostAndPort } from '../../targets/target.ts';

export type Row = { readonly [column: string]: string | null };

/** The server has refused the connection or a statement. */
export class PostgresError extends Error {
  override readonly name = 'PostgresError';
  /** The SQLSTATE, such as `42601`. */
  readonly code: string;
  /** The number of the character at which the server has found the mistake, from 1. */
  readonly position: number | undefined;

  constructor(body: Buffer) {
    const parts = body.toString().split('\0');
    const fields = new Map(parts.map((field) => [field.slice(0, 1), field.slice(1)]));
    super(fields.get('M'));
    this.code = fields.get('C') ?? '';
    this.position = fields.has('P') ? Number(fields.get('P')) : undefined;
  }
}

const PROTOCOL_3 = '\0\x03\0\0';
const STARTUP = `${PROTOCOL_3}${['user', 'postgres', 'client_encoding', 'UTF8'].join('\0')}\0\0`;

/** Resolves with the rows of the last statement that returns any. Several statements are one transaction. */
export function postgresQuery(endpoint: Endpoint, sql: string, timeoutMs: number): Promise<readonly Row[]> {
  if (endpoint.tls !== undefined) {
    return Promise.reject(new Error('the built-in queries to PostgreSQL have no TLS: use a driver in TypeScript'));
  }
  return new Promise((resolve, reject) => {
    const socket = connect(endpoint, () => socket.write(message('', STARTUP)));
    const fail = (error: Error): void => {
      socket.destroy();
      reject(error);
    };
    let [columns, rows, isSent]: [readonly string[], Row[], boolean] = [[], [], false];
    const handle = (type: string, body: Buffer): void => {
      if (type === 'E') fail(new PostgresError(body));
      else if (type === 'R' && body.readInt32BE() !== 0) fail(new Error('the server asks for a password'));
      else if (type === 'G') socket.write(message('f', 'write INSERT statements\0'));
      else if (type === 'T') [columns, rows] = [columnsIn(body), []];
      else if (type === 'D') rows.push(rowIn(body, columns));
      else if (type === 'Z' && !isSent) {
        isSent = true;
        socket.write(message('Q', `${sql}\0`));
      } else if (type === 'Z') {
        socket.end(message('X', ''));
        resolve(rows);
      }
    };
    let unread: Buffer = Buffer.alloc(0);
    socket.on('data', (chunk: Buffer) => {
      unread = Buffer.concat([unread, chunk]);
      while (!socket.destroyed && unread.length >= 5 && unread.length > unread.readUInt32BE(1)) {
        const end = 1 + unread.readUInt32BE(1);
        handle(unread.toString('latin1', 0, 1), unread.subarray(5, end));
        unread = unread.subarray(end);
      }
    });
    const where = hostAndPort(endpoint);
    socket.setTimeout(timeoutMs, () => fail(new Error(`${where} has not answered within ${timeoutMs} ms`)));
    socket.on('error', fail);
    socket.once('close', () => fail(new Error(`${where} has closed the connection`)));
  });
}

function message(type: string, text: string): Buffer {
  const [body, length] = [Buffer.from(text), Buffer.alloc(4)];
  length.writeUInt32BE(4 + body.length);
  return Buffer.concat([Buffer.from(type), length, body]);
}

/** The table, the type and the format of a column follow its name. */
const BYTES_AFTER_NAME = 18;

function columnsIn(body: Buffer): readonly string[] {
  const names: string[] = [];
  for (let at = 2; names.length < body.readUInt16BE(); ) {
    const end = body.indexOf(0, at);
    names.push(body.toString('utf8', at, end));
    at = end + 1 + BYTES_AFTER_NAME;
  }
  return names;
}

function rowIn(body: Buffer, columns: readonly string[]): Row {
  let at = 2;
  const values = columns.map((column) => {
    const [length, start] = [body.readInt32BE(at), at + 4];
    at = start + Math.max(0, length);
    return [column, length < 0 ? null : body.toString('utf8', start, at)] as const;
  });
  return Object.fromEntries(values);
}
