/**
 * Cuts a connection to PostgreSQL at each message after which the client may wait: a simple query, Sync or Flush. So a
 * pipeline is one cut for each Sync. Drivers send the text of a prepared statement only once, so it is kept by its name.
 */
import { errorFields, Fields, type Frame, framesOf, isGreeting, isStartup, verbOf } from '../wire/postgres-frames.ts';
import {
  type Answer,
  type Command,
  type Cut,
  type Cutter,
  joined,
  type StatementError,
  withoutStatement,
} from './cutter.ts';

/** Parse, Bind, Describe, Execute and Close get no answer before the next Sync or Flush. */
const CONTINUES = 'PBDEC';
/** The last four digits of the requests for SSL and GSSAPI. The server answers each with one letter. */
const ENCRYPTION = [5679, 5680];
/** They concern only their own connection. */
const PRIVATE_VERBS = new Set(['', 'BEGIN', 'SET', 'RESET', 'SHOW', 'SAVEPOINT', 'RELEASE', 'DEALLOCATE']);
const OF_TRANSACTION = /^\s*set\s+(?:local|transaction|constraints)\b/i;

const FLUSH = Buffer.from('H\0\0\0\x04', 'latin1');

interface Awaited {
  readonly cut: Cut;
  /** For a cut that ends with Flush: its Executes without an answer. Otherwise the answer ends with ReadyForQuery. */
  executes?: number;
  /** The server ignores Sync while it waits for the data of COPY. */
  readonly endsWithSync: boolean;
  isEmpty: boolean;
  error?: StatementError;
}

export class PostgresCutter implements Cutter {
  isInTransaction = false;
  backend: number | undefined;
  obstacle: string | undefined;
  readonly settings: string[] = [];
  readonly #prepared = new Map<string, string>();
  readonly #portals = new Map<string, string>();
  readonly #awaited: Awaited[] = [];
  #fromClient: Buffer = Buffer.alloc(0);
  #fromServer: Buffer = Buffer.alloc(0);
  /** The transaction has had no boundary, so nobody can tell when it ends. */
  #isPrivate = false;
  #hasBegun = false;
  #awaitsLetter = false;

  fromClient(bytes: Buffer): readonly Cut[] {
    const all = joined(this.#fromClient, bytes);
    if (!this.#hasBegun && all.length >= 8 && !isStartup(all)) this.obstacle ??= 'uses TLS';
    const cuts: Cut[] = [];
    let [start, pending]: [number, Frame[]] = [0, []];
    try {
      for (const frame of this.obstacle === undefined ? framesOf(all) : []) {
        pending.push(frame);
        if (frame.type !== '' && CONTINUES.includes(frame.type)) continue;
        cuts.push(...this.#cutsOf(pending, frame, all.subarray(start, frame.end)));
        [start, pending] = [frame.end, []];
      }
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.obstacle = 'has messages that cannot be read';
    }
    this.#fromClient = all.subarray(this.obstacle === undefined ? start : all.length);
    return this.obstacle === undefined ? cuts : [...cuts, withoutStatement(all.subarray(start))];
  }

  fromServer(bytes: Buffer): readonly Answer[] {
    let all = joined(this.#fromServer, bytes);
    if (this.#awaitsLetter) {
      if (all.toString('latin1', 0, 1) !== 'N') this.obstacle = 'uses TLS';
      [all, this.#awaitsLetter] = [all.subarray(1), false];
    }
    if (this.obstacle !== undefined) return [];
    const frames = framesOf(all);
    this.#fromServer = all.subarray(frames.at(-1)?.end ?? 0);
    return frames.flatMap((frame) => this.#answerIn(frame) ?? []);
  }

  /**
   * Outside of a transaction, Sync commits. Two `insert ... where not exists` both insert if both run before either commits,
   * so the Sync of such a statement is a boundary of its own. A Flush in its place makes the server answer the rest.
   */
  #cutsOf(frames: readonly Frame[], last: Frame, bytes: Buffer): readonly Cut[] {
    const commands = frames.flatMap((frame) => this.#commandsIn(frame));
    const isAlone = last.type === 'S' && !this.isInTransaction && this.#awaited.length === 0;
    const texts = commands.map(([sql = '']) => sql);
    const isSplit = isAlone && texts.some(readsToWrite) && !texts.some((sql) => verbOf(sql) === 'BEGIN');
    if (!isSplit) return [this.#cutOf(commands, last, bytes)];
    const sync = bytes.length - FLUSH.length;
    const first = this.#cutOf(
      commands,
      { type: 'H', body: last.body },
      Buffer.concat([bytes.subarray(0, sync), FLUSH]),
    );
    return [
      Object.assign(first, { isFirstHalf: true as const }),
      Object.assign(this.#cutOf([['commit']], last, bytes.subarray(sync)), { isSecondHalf: true as const }),
    ];
  }

  #cutOf(commands: readonly Command[], { type, body }: Pick<Frame, 'type' | 'body'>, bytes: Buffer): Cut {
    const cut = { bytes, commands, isBoundary: commands.filter((one) => this.#isBoundary(one)).length > 0 };
    const awaited = { cut, endsWithSync: type === 'S', isEmpty: true };
    if (type === '') {
      this.#awaitsLetter = ENCRYPTION.includes(body.readUInt16BE(2));
      this.#hasBegun = !this.#awaitsLetter;
      if (this.#hasBegun) this.settings.push(body.toString('utf8', 4).replaceAll('\0', ' '));
    }
    if (type === '' ? this.#hasBegun : 'QSF'.includes(type)) this.#awaited.push(awaited);
    else if (commands.length > 0) this.#awaited.push({ ...awaited, executes: commands.length });
    for (const [sql = ''] of commands) {
      const isNew = verbOf(sql) === 'SET' && !OF_TRANSACTION.test(sql) && !this.settings.includes(sql);
      if (isNew) this.settings.push(sql);
    }
    return cut;
  }

  /** Must get each command, in their order. */
  #isBoundary([sql = '']: Command): boolean {
    const [verb, wasPrivate] = [verbOf(sql), this.#isPrivate];
    // In a transaction, even this query takes its snapshot.
    const isSnapshot = (this.isInTransaction || wasPrivate) && /^\s*select\s+1\b/i.test(sql);
    if (!isBoundary(sql) && !isSnapshot) {
      this.#isPrivate ||= verb === 'BEGIN' && !this.isInTransaction && this.#awaited.length === 0;
      return false;
    }
    this.#isPrivate = false;
    return !(wasPrivate && /^\s*(?:commit|rollback)\s*;?\s*$/i.test(sql));
  }

  #commandsIn(frame: Frame): readonly Command[] {
    const fields = new Fields(frame);
    if (frame.type === 'Q') return [[fields.text()]];
    if (frame.type === 'F') return [['(function call)']];
    if (frame.type === 'P') this.#prepared.set(fields.text(), fields.text());
    if (frame.type === 'B') {
      const [portal, name] = [fields.text(), fields.text()];
      this.#portals.set(portal, this.#prepared.get(name) ?? `execute "${name}"`);
    }
    if (frame.type !== 'E') return [];
    const portal = fields.text();
    return [[this.#portals.get(portal) ?? `fetch "${portal}"`]];
  }

  #answerIn({ type, body }: Frame): Answer | undefined {
    if (type === 'K') this.backend = body.readInt32BE();
    if (type === 'Z') this.isInTransaction = body.toString() !== 'I';
    const [first] = this.#awaited;
    if (first === undefined) return undefined;
    if (type === 'D' || (type === 'C' && !body.toString().endsWith(' 0\0'))) first.isEmpty = false;
    if (type === 'E') {
      const fields = errorFields({ body });
      first.error ??= { code: fields.get('C') ?? '', message: fields.get('M') ?? '' };
    }
    if (type === 'G' && !first.endsWithSync && first.executes === undefined) {
      // The client must get this now, although the query is answered only after its data.
      this.#awaited[0] = { ...first, cut: withoutStatement(first.cut.bytes) };
      return { cut: first.cut, isEmpty: false };
    }
    if (first.executes !== undefined && 'CIs'.includes(type)) first.executes--;
    // Until the next Sync, there is an implicit transaction.
    this.isInTransaction ||= first.executes === 0;
    const isComplete = first.executes === undefined ? type === 'Z' : first.executes === 0 || type === 'E';
    return isComplete || type === 'G' ? this.#awaited.shift() : undefined;
  }
}

/** A write with a subquery or a join, or a call of a function or procedure, which may have both. */
function readsToWrite(sql: string): boolean {
  const verb = verbOf(sql);
  if (verb === 'SELECT') return /^\W*select\s+(?:\*\s+from\s+)?[\w".]+\s*\(\s*\$/i.test(sql);
  if (verb === 'WITH') return /\b(?:insert|update|delete)\b/i.test(sql);
  if (verb === 'UPDATE' || verb === 'INSERT') return /\b(?:select|from)\b/i.test(sql);
  return verb === 'DELETE' ? /\b(?:select|using)\b/i.test(sql) : verb === 'MERGE';
}

function isBoundary(sql: string): boolean {
  const isSingle = !/;\s*\S/.test(sql);
  const mayRunChecks = /^\s*set\s+constraints\b|^\(/i.test(sql);
  return !isSingle || mayRunChecks || !(PRIVATE_VERBS.has(verbOf(sql)) || isGreeting(sql));
}
