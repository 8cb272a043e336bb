/**
 * Pairs the statements on a connection to PostgreSQL with their results and transactions. The server answers the
 * messages of a client in order, and after an error skips them until the next Sync. The login is never read.
 */
import { Fields, type Frame, framesOf, verbOf } from '../../../../environments/wire/postgres-frames.ts';
import { onlyStatementIn, statementsIn } from '../../../../environments/wire/sql-text.ts';
import { shortened } from '../protocols.ts';
import type { Conversation, WireResult, WireStatement } from './conversation.ts';
import { type Column, columnsOf, type Parameter, resultOf, statementText } from './postgres-text.ts';
import { valueText } from './postgres-values.ts';

interface Prepared {
  readonly sql: string;
  types: readonly number[];
  columns: readonly Column[];
}

interface Portal {
  readonly sql: string;
  readonly parameters: readonly Parameter[];
  columns: readonly Column[];
  readonly prepared?: Prepared;
}

/** The last four digits of the requests for SSL and GSSAPI. The server answers each with one letter. */
const ENCRYPTION = [5679, 5680];
const CANCEL = 5678;
/**
 * They say nothing about the data. psycopg sends DEALLOCATE after each rollback, and pgx pings with a comment.
 * `select 1` stays, because it may take the snapshot of a transaction.
 */
const isSetup = (sql: string): boolean =>
  statementsIn(sql)?.every(({ isGreeting, tokens }) => isGreeting || tokens[0]?.text === 'deallocate') ?? false;

export function readPostgres(sent: Buffer, answered: Buffer): Conversation {
  const frames = framesOf(sent);
  const letters = frames.filter(({ type, body }) => type === '' && ENCRYPTION.includes(body.readUInt16BE(2))).length;
  const isEncrypted = /[SG]/.test(answered.toString('latin1', 0, letters));
  const answers = framesOf(answered, letters);
  const session = new Session(answers);
  try {
    if (!isEncrypted) for (const frame of frames) session.read(frame);
    session.end();
    return {
      system: 'postgres',
      statements: session.statements,
      pushes: isEncrypted ? [] : answers.filter(({ type }) => type === 'A').map(notificationOf),
      backend: answers.find(({ type }) => type === 'K')?.body.readInt32BE(),
    };
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    const rest = { text: '(messages that cannot be read)', verb: '', role: 'work', parameters: [] } as const;
    const start = session.statements.at(-1)?.end ?? 0;
    return {
      system: 'postgres',
      statements: [...session.statements, { ...rest, start, end: sent.length }],
      pushes: [],
    };
  }
}

function notificationOf(frame: Frame): WireResult {
  const fields = new Fields(frame);
  const [, channel, payload] = [fields.int32(), fields.text(), fields.text()];
  const text = shortened(`notification ${channel} ${payload}`.trim());
  return { text, values: [channel, payload], kind: 'something', start: frame.start, end: frame.end };
}

class Session {
  readonly statements: WireStatement[] = [];
  readonly #answers: readonly Frame[];
  readonly #prepared = new Map<string, Prepared>();
  readonly #portals = new Map<string, Portal>();
  #next = 0;
  /** Where the messages of the next statement begin. */
  #start: number | undefined;
  /** The statements since the last Sync. */
  #batch: WireStatement[] = [];
  /** Those of them that the server has answered at the last Flush, and that only Sync will commit. */
  #flushed: WireStatement[] = [];
  /** Where the last Flush ends. */
  #flushEnd = 0;
  /** The error after which the server skips messages. `sql` is set until a statement has got it as its result. */
  #failure: { readonly frames: readonly Frame[]; sql: string | undefined } | undefined;
  /** The server ignores Sync while it waits for the data of COPY. */
  #isCopying = false;
  #transactions = 0;
  #isInTransaction = false;

  constructor(answers: readonly Frame[]) {
    this.#answers = answers;
  }

  read(frame: Frame): void {
    const [{ type }, fields] = [frame, new Fields(frame)];
    if ('QPBE'.includes(type || '-')) this.#start ??= frame.start;
    if (type === '') this.#begin(frame);
    else if (type === 'Q') this.#query(fields.text(), frame);
    else if (type === 'P') this.#parse(fields);
    else if (type === 'B') this.#bind(fields);
    else if (type === 'D') this.#describe(fields);
    else if (type === 'E') this.#execute(fields.text(), frame);
    else if (type === 'C') this.#step('3', '');
    else if (type === 'H') this.#flush(frame);
    else if (type === 'S') this.#sync(frame);
    else if (type === 'F') this.#take('Z');
    else if (type === 'c' || type === 'f') this.#isCopying = false;
  }

  /** The client has sent nothing more, so the server rolls back what waits for Sync. */
  end(): void {
    for (const statement of this.#flushed) {
      const { result } = statement;
      if (result) statement.result = { ...result, text: `${result.text} (never committed)`.trim(), wide: undefined };
    }
  }

  /** The answers up to one of these types. Undefined if it never came. A fatal error is the last of all. */
  #take(types: string): readonly Frame[] | undefined {
    const first = this.#next;
    while (this.#next < this.#answers.length)
      if (types.includes(this.#answers[this.#next++]?.type || '-')) return this.#answers.slice(first, this.#next);
    const rest = this.#answers.slice(first);
    return rest.some(({ type }) => type === 'E') ? rest : undefined;
  }

  /** The answers to one message of the extended protocol, unless it fails or is skipped. */
  #step(types: string, sql: string): readonly Frame[] | undefined {
    if (this.#failure !== undefined) return undefined;
    const frames = this.#take(`${types}E`);
    if (frames?.at(-1)?.type !== 'E') return frames;
    this.#failure = { frames, sql };
    return undefined;
  }

  #begin(frame: Frame): void {
    const request = frame.body.readUInt16BE(2);
    if (ENCRYPTION.includes(request)) return;
    const frames = request === CANCEL ? undefined : this.#take('Z');
    if (request !== CANCEL && frames?.at(-1)?.type !== 'E') return;
    this.#start = frame.start;
    this.#add({ sql: request === CANCEL ? '(cancel)' : '(connect)', parameters: [], columns: [] }, frame, frames);
  }

  #query(sql: string, frame: Frame): void {
    if (this.#failure !== undefined) return;
    const frames = this.#take('Z');
    this.#add({ sql, parameters: [], columns: [] }, frame, frames);
    this.#ready(frames);
  }

  #parse(fields: Fields): void {
    const [name, sql, types] = [fields.text(), fields.text(), fields.list(() => fields.int32())];
    // A failed Parse leaves an older statement of this name as it is.
    const isParsed = this.#step('1', sql) !== undefined || this.#failure === undefined;
    if (isParsed || name === '' || !this.#prepared.has(name)) this.#prepared.set(name, { sql, types, columns: [] });
  }

  #bind(fields: Fields): void {
    const [portal, name] = [fields.text(), fields.text()];
    const prepared = this.#prepared.get(name) ?? { sql: `execute "${name}"`, types: [], columns: [] };
    const { sql, types, columns } = prepared;
    const [values, isBinaryResult] = [fields.parameters(types), fields.formats()];
    this.#portals.set(portal, {
      sql,
      prepared,
      parameters: values.map(({ bytes, isBinary, type }) => ({
        value: bytes && valueText(bytes, isBinary, type),
        type,
      })),
      columns: columns.map((column, at) => ({ ...column, isBinary: isBinaryResult(at) })),
    });
    this.#step('2', sql);
  }

  #describe(fields: Fields): void {
    const [isStatement, name] = [fields.bytes(1).toString() === 'S', fields.text()];
    const described = (isStatement ? this.#prepared : this.#portals).get(name);
    for (const frame of this.#step('Tn', described?.sql ?? '') ?? []) {
      const answer = new Fields(frame);
      if (described === undefined) return;
      if (frame.type === 'T') described.columns = columnsOf(frame);
      if (frame.type === 'T' && 'prepared' in described) described.prepared.columns = described.columns;
      if (frame.type === 't' && 'types' in described) described.types = answer.list(() => answer.int32());
    }
  }

  #execute(name: string, frame: Frame): void {
    const portal = this.#portals.get(name) ?? { sql: `fetch "${name}"`, parameters: [], columns: [] };
    const first = this.#next;
    const frames = this.#step('CIs', portal.sql);
    this.#isCopying = this.#answers.slice(first, this.#next).some(({ type }) => type === 'G');
    const failure = this.#failure;
    const statement = this.#add(portal, frame, frames ?? failure?.frames);
    if (failure === undefined) return;
    if (failure.sql === undefined && statement.result !== undefined)
      statement.result = { ...statement.result, text: 'skipped after the error' };
    failure.sql = undefined;
  }

  #flush({ end }: Frame): void {
    const isUncommitted = (one: WireStatement): boolean => one.end > this.#flushEnd && one.transaction === undefined;
    this.#flushed = this.#failure === undefined ? this.#batch.filter(isUncommitted) : [];
    this.#flushEnd = end;
  }

  #sync(frame: Frame): void {
    if (this.#isCopying) return;
    const { sql, frames: failed } = this.#failure ?? {};
    // A driver that first asks for the types sends no Execute after an error.
    if (sql !== undefined) this.#add({ sql, parameters: [], columns: [] }, frame, failed);
    this.#failure = undefined;
    const frames = this.#take('Z');
    const error = frames?.find(({ type }) => type === 'E');
    const last = this.#batch.at(-1);
    // Without BEGIN the commit happens here, and a deferred constraint can fail it.
    if (error !== undefined && last?.result !== undefined && last.result.kind !== 'error') {
      const { text } = resultOf([error], { sql: last.sql ?? '', verb: last.verb, columns: [] });
      last.result = { ...last.result, text: `${last.result.text}; then ${text}`, kind: 'error', end: error.end };
    }
    // The gate sends Flush and holds Sync. Other connections read the old rows until then, so the statement ends here.
    const end = frames?.at(-1)?.end;
    for (const statement of frame.start === this.#flushEnd ? this.#flushed : [])
      statement.result = statement.result && end !== undefined ? { ...statement.result, end } : undefined;
    if (this.#batch.length > 1) for (const statement of this.#batch) statement.isBatched = true;
    this.#ready(frames);
  }

  /** The server tells whether a transaction is open. That also covers several statements in one query. */
  #ready(frames: readonly Frame[] | undefined): void {
    const [last, status] = [this.#batch.at(-1), frames?.at(-1)];
    [this.#batch, this.#flushed, this.#start] = [[], [], undefined];
    if (status?.type !== 'Z' || last === undefined) return;
    const isOpen = status.body.toString() !== 'I';
    if (isOpen && !this.#isInTransaction) this.#transactions++;
    if (isOpen) last.transaction ??= this.#transactions;
    else if (last.transaction !== undefined) last.endsTransaction = true;
    this.#isInTransaction = isOpen;
  }

  #add({ sql, parameters, columns }: Portal, frame: Frame, frames: readonly Frame[] | undefined): WireStatement {
    const verb = verbOf(sql);
    const kind = onlyStatementIn(sql)?.kind;
    const isEnd = kind === 'commit' || kind === 'rollback';
    if (kind === 'begin' && !this.#isInTransaction) {
      this.#transactions++;
      this.#isInTransaction = true;
    }
    const [first, last] = [frames?.[0], frames?.at(-1)];
    const statement: WireStatement = {
      text: statementText(sql, parameters),
      verb,
      sql,
      role: isSetup(sql) ? 'setup' : isEnd || kind === 'begin' ? 'control' : 'work',
      parameters: parameters.map(({ value }) => value ?? ''),
      start: this.#start ?? frame.start,
      end: frame.end,
      result: frames &&
        first &&
        last && { ...resultOf(frames, { sql, verb, columns }), start: first.start, end: last.end },
      transaction: this.#isInTransaction ? this.#transactions : undefined,
      endsTransaction: isEnd,
    };
    if (isEnd) this.#isInTransaction = false;
    this.#start = undefined;
    this.#batch.push(statement);
    this.statements.push(statement);
    return statement;
  }
}
