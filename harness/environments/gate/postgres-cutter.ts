/**
 * Cuts a connection to PostgreSQL at each message after which the client may wait: a simple query, Sync or Flush. So a
 * pipeline is one cut for each Sync. Drivers send the text of a prepared statement only once, so it is kept by its name.
 */
import {
  type BoundValue,
  errorFields,
  Fields,
  type Frame,
  framesOf,
  isStartup,
  messageOf,
} from '../wire/postgres-frames.ts';
import { onlyStatementIn, type SqlKind, statementsIn } from '../wire/sql-text.ts';
import { withoutComments } from '../wire/sql-tokens.ts';
import {
  type Answer,
  type Command,
  type Cut,
  type Cutter,
  type Halves,
  joined,
  type StatementError,
  withoutStatement,
} from './cutter.ts';

/** Parse, Bind, Describe, Execute and Close get no answer before the next Sync or Flush. */
const CONTINUES = 'PBDEC';
/** The last four digits of the requests for SSL and GSSAPI. The server answers each with one letter. */
const ENCRYPTION = [5679, 5680];
/** They concern only their own connection. */
const PRIVATE: readonly SqlKind[] = ['begin', 'setting', 'private'];
const [FLUSH, SYNC] = [messageOf('H'), messageOf('S')];
/** Binds, describes and executes the unnamed statement, without parameters and with results as text. */
const RUN = Buffer.concat([messageOf('B', Buffer.alloc(8)), messageOf('D', 'P\0'), messageOf('E', Buffer.alloc(5))]);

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
  database: string | undefined;
  readonly #prepared = new Map<string, { readonly sql: string; readonly types: readonly number[] }>();
  readonly #portals = new Map<string, { readonly sql: string; readonly parameters: readonly BoundValue[] }>();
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
        cuts.push(this.#cutOf(pending, frame, all.subarray(start, frame.end)));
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

  canSeparate(cut: Cut): boolean {
    const awaited = this.#awaited.find((one) => one.cut === cut);
    const texts = cut.commands.map(([sql = '']) => onlyStatementIn(sql));
    if (awaited === undefined || this.obstacle !== undefined) return false;
    if (awaited.endsWithSync)
      return texts.every(
        (text) => !text || (!['begin', 'commit', 'rollback'].includes(text.kind) && text.tokens[0]?.text !== 'copy'),
      );
    // Only one statement fits into a Parse, and the answer can be restored only from its first byte.
    const isQuery = texts[0]?.kind === 'query' && texts[0].tokens.every(({ parameter }) => parameter === undefined);
    return (
      isQuery && framesOf(cut.bytes)[0]?.type === 'Q' && awaited === this.#awaited[0] && this.#fromServer.length === 0
    );
  }

  /**
   * Outside of a transaction, Sync commits. A Flush in its place makes the server answer the rest. A simple query has no
   * Sync, so it is sent as the unnamed prepared statement, which it would have destroyed anyway.
   */
  separate(cut: Cut): Halves {
    const at = this.#awaited.findIndex((one) => one.cut === cut);
    const commit = { bytes: SYNC, commands: [['commit']], isBoundary: true };
    const [whole] = this.#awaited.splice(
      at,
      1,
      { cut, endsWithSync: false, isEmpty: true, executes: cut.commands.length },
      { cut: commit, endsWithSync: true, isEmpty: true },
    );
    if (whole?.endsWithSync) {
      return { first: Buffer.concat([cut.bytes.subarray(0, -SYNC.length), FLUSH]), commit, restore: (same) => same };
    }
    const parse = messageOf('P', '\0', ...framesOf(cut.bytes).map(({ body }) => body), '\0\0');
    return { first: Buffer.concat([parse, RUN, FLUSH]), commit, restore: asSimpleAnswer };
  }

  /** Names and values come in turn. Without a database, the server takes the name of the user. */
  #noteLogin(words: readonly string[]): void {
    const named = (name: string) => words.find((_, at) => at % 2 === 1 && words[at - 1] === name);
    this.settings.push(words.join(' '));
    this.database = named('database') || named('user');
  }

  #cutOf(frames: readonly Frame[], { type, body }: Frame, bytes: Buffer): Cut {
    const commands = frames.flatMap((frame) => this.#commandsIn(frame));
    const isLoneSync = type === 'S' && !this.isInTransaction && this.#awaited.length === 0;
    const cut = { bytes, commands, isLoneSync, isBoundary: commands.filter((one) => this.#isBoundary(one)).length > 0 };
    const awaited = { cut, endsWithSync: type === 'S', isEmpty: true };
    if (type === '') {
      this.#awaitsLetter = ENCRYPTION.includes(body.readUInt16BE(2));
      this.#hasBegun = !this.#awaitsLetter;
      if (this.#hasBegun) this.#noteLogin(body.toString('utf8', 4).split('\0'));
    }
    if (type === '' ? this.#hasBegun : 'QSF'.includes(type)) this.#awaited.push(awaited);
    else if (commands.length > 0) this.#awaited.push({ ...awaited, executes: commands.length });
    for (const [sql = ''] of commands) {
      const isNew = statementsIn(sql)?.some(({ kind }) => kind === 'setting') && !this.settings.includes(sql);
      if (isNew) this.settings.push(sql);
    }
    return cut;
  }

  /** Must get each command, in their order. */
  #isBoundary([sql = '']: Command): boolean {
    const [text, wasPrivate] = [onlyStatementIn(sql), this.#isPrivate];
    if (statementsIn(sql)?.length === 0) return false;
    const isIdlePing = text?.isPing && !this.isInTransaction && !wasPrivate;
    if (text !== undefined && (PRIVATE.includes(text.kind) || text.isGreeting || isIdlePing)) {
      this.#isPrivate ||= text.kind === 'begin' && !this.isInTransaction && this.#awaited.length === 0;
      return false;
    }
    this.#isPrivate = false;
    // With a comment it stays a boundary, which conflicts with nothing, because stored kills have counted it.
    return !(wasPrivate && ['commit', 'rollback'].includes(text?.outline ?? '') && withoutComments(sql) === sql);
  }

  #commandsIn(frame: Frame): readonly Command[] {
    const fields = new Fields(frame);
    if (frame.type === 'Q') return [[fields.text()]];
    if (frame.type === 'F') return [['(function call)']];
    if (frame.type === 'P')
      this.#prepared.set(fields.text(), { sql: fields.text(), types: fields.list(() => fields.int32()) });
    if (frame.type === 'B') {
      const [portal, name] = [fields.text(), fields.text()];
      const { sql, types } = this.#prepared.get(name) ?? { sql: `execute "${name}"`, types: [] };
      this.#portals.set(portal, { sql, parameters: fields.parameters(types) });
    }
    if (frame.type !== 'E') return [];
    const portal = fields.text();
    const { sql, parameters } = this.#portals.get(portal) ?? { sql: `fetch "${portal}"`, parameters: [] };
    return [Object.assign([sql], { parameters })];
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

/** A simple query gets no ParseComplete, BindComplete and NoData, and no CommandComplete if its commit fails. */
function asSimpleAnswer(answers: Buffer): Buffer {
  const frames = framesOf(answers);
  const own = frames.slice(0, frames.findIndex(({ type }) => type === 'Z') + 1);
  const dropped = own.some(({ type }) => type === 'E') ? '12nC' : '12n';
  const kept = own.filter(({ type }) => !dropped.includes(type)).map(({ start, end }) => answers.subarray(start, end));
  return Buffer.concat([...kept, answers.subarray(own.at(-1)?.end)]);
}
