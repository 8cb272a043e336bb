/**
 * Names the segments between a service and its database, for diagrams and for faults that aim at a kind of message:
 * `sql COMMIT`, its answer `sql COMMIT ok`, `redis SET`, `redis reply`. A name contains no data.
 */
import { bufferOf, errorFields, Fields, type Frame, framesOf, isStartup, verbOf } from '../../wire/postgres-frames.ts';
import { EPHEMERAL_PORTS } from './bindings.ts';

/** Stored runs have the indexes, so add only at the end. */
const VERBS = (
  'statement SELECT INSERT UPDATE DELETE MERGE WITH BEGIN COMMIT ROLLBACK SAVEPOINT RELEASE LOCK SET CALL DO COPY ' +
  'LISTEN NOTIFY CREATE ALTER DROP TRUNCATE PREPARE EXECUTE DECLARE FETCH'
).split(' ');

/** A client may first ask for two kinds of encryption. */
const MAX_SENDS_UNTIL_STARTUP = 3;

/**
 * Follows what one side of a connection sends. A prepared statement has its text only in an earlier message, so the
 * sender writes a code for the verb into the header of the segment.
 */
export class SqlCodes {
  readonly #statements = new Map<string, string>();
  readonly #portals = new Map<string, string>();
  #sends = 0;
  #isPostgres = false;

  /** 0 if the bytes run no statement. Of several statements, a commit counts, or else the first. */
  codeOf(bytes: Uint8Array): number {
    if (!this.#isPostgres && this.#sends++ < MAX_SENDS_UNTIL_STARTUP) this.#isPostgres = isStartup(bufferOf(bytes));
    if (!this.#isPostgres) return 0;
    try {
      const frames = framesOf(bufferOf(bytes));
      const verbs = frames.flatMap((frame) => this.#verbsOf(frame));
      const prepares = frames.some(({ type }) => type === 'P') ? 'PREPARE' : undefined;
      const verb = verbs.includes('COMMIT') ? 'COMMIT' : (verbs[0] ?? prepares);
      return verb === undefined ? 0 : Math.max(0, VERBS.indexOf(verb)) + 1;
    } catch (error) {
      if (error instanceof RangeError) return 0;
      throw error;
    }
  }

  #verbsOf(frame: Frame): readonly string[] {
    const fields = new Fields(frame);
    if (frame.type === 'Q') {
      const sql = fields.text();
      return /;\s*commit[\s;]*$/i.test(sql) ? ['COMMIT'] : [verbOf(sql)];
    }
    if (frame.type === 'P') this.#statements.set(fields.text(), verbOf(fields.text()));
    if (frame.type === 'B') this.#portals.set(fields.text(), this.#statements.get(fields.text()) ?? '');
    return frame.type === 'E' ? [this.#portals.get(fields.text()) ?? ''] : [];
  }
}

const COMMAND = /^\*\d+\r\n\$\d+\r\n([A-Za-z][A-Za-z._]{1,23})\r\n/;
const REPLY = /^(?:[$*%~>=:,]-?[\d.]+|\+(?:OK|QUEUED|PONG)|-[A-Z]{3,} [^'].*|_|#[tf])\r\n/;

interface Data {
  readonly payload: Uint8Array;
  readonly fromPort: number;
  readonly toPort: number;
  readonly sqlCode: number;
}

/** `start` is the beginning of the payload as text. Undefined if it is neither for a database nor from one. */
export function statementName({ payload, fromPort, toPort, sqlCode }: Data, start: string): string | undefined {
  if (sqlCode > 0) return `sql ${VERBS[sqlCode - 1] ?? VERBS[0]}`;
  // A reply of Redis that is a list of words looks like a command, so the ports must tell the direction.
  const command = toPort < EPHEMERAL_PORTS.first ? COMMAND.exec(start)?.[1]?.toUpperCase() : undefined;
  if (command !== undefined) return `redis ${endsWithExec(payload) ? 'EXEC' : command}`;
  return fromPort < EPHEMERAL_PORTS.first && REPLY.test(start) ? 'redis reply' : answerName(bufferOf(payload));
}

const endsWithExec = (data: Uint8Array): boolean =>
  /\*1\r\n\$4\r\nexec\r\n$/i.test(bufferOf(data.subarray(-14)).toString('latin1'));

function answerName(data: Buffer): string | undefined {
  const frames = framesOf(data);
  if (frames.at(-1)?.end !== data.length) return undefined;
  const error = frames.find(({ type }) => type === 'E');
  const state = error && errorFields(error).get('C');
  if (state !== undefined && /^[\dA-Z]{5}$/.test(state)) return `sql error ${state}`;
  const verbs = frames.flatMap(({ type, body }) => (type === 'C' ? [verbOf(body.toString())] : []));
  const verb = verbs.includes('COMMIT') ? 'COMMIT' : verbs[0];
  if (verb === undefined || frames.at(-1)?.type !== 'Z') return undefined;
  return `sql ${VERBS.includes(verb) ? verb : VERBS[0]} ok`;
}
