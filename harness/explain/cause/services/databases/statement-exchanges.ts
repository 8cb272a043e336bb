/**
 * Turns the statements on a connection to a database into exchanges: when the server began and ended each, and which
 * call of the user's code has asked for it. Without a word of the driver, a statement has no request and no line.
 */
import type { Call, Origin, ServiceRecord } from '../../../../environments/service-records.ts';
import { bytesOf, type End, type Moment, requestKey, type Written } from '../connections.ts';
import type { Exchange } from '../exchange.ts';
import { SourceLines } from '../source-lines.ts';
import { type Conversation, chunkFinder, type WireStatement } from './conversation.ts';
import { type DatabaseReader, databaseReader } from './index.ts';

/** A query that postgres.js has given to a connection. */
interface Query extends Call {
  readonly process: number;
  readonly backend: number;
  readonly parts: readonly string[];
  readonly order: number;
  endOrder: number;
}

export class StatementExchanges {
  readonly #read: DatabaseReader;
  readonly #callers: readonly End[];
  readonly #queries = new Set<Query>();
  readonly #backends = new Map<End, number | undefined>();
  readonly #lines = new SourceLines();
  #connections = 0;

  constructor(ends: readonly End[], records: readonly ServiceRecord[]) {
    this.#read = databaseReader(ends.map((end) => bytesOf(end.isAccepted ? end.reads : end.writes)));
    this.#callers = ends.filter(({ isAccepted }) => !isAccepted);
    const byNumber = new Map<string, Query[]>();
    for (const [order, { process, record }] of records.entries()) {
      if (!('query' in record)) continue;
      const key = `${process}/${record.query}`;
      if (record.kind === 'query ended') for (const query of byNumber.get(key) ?? []) query.endOrder = order;
      else {
        const query = { ...record, process, order, endOrder: Number.POSITIVE_INFINITY };
        byNumber.set(key, [...(byNumber.get(key) ?? []), query]);
        this.#queries.add(query);
      }
    }
  }

  /** Undefined if the connection has another protocol. */
  between(caller: End, recorded: End): readonly Exchange[] | undefined {
    const isRecorded = caller.writes.length > 0;
    const server = isRecorded && !receives(recorded, caller) ? asSeenBy(caller, recorded) : recorded;
    const conversation = this.#read(bytesOf(isRecorded ? caller.writes : server.reads), bytesOf(server.writes));
    if (conversation === undefined) return undefined;
    const [writeAt, arrivalAt] = [finder(caller.writes), finder(server.reads)];
    const [answerAt, readAt] = [finder(server.writes), finder(caller.reads)];
    const origins = this.#originsOf(conversation, caller);
    const number = ++this.#connections;
    const shared = { connection: caller, system: conversation.system };
    const statements = conversation.statements.map((wire, at): Exchange => {
      const { text, verb, sql, role, parameters, endsTransaction = false, isBatched = false, result } = wire;
      const [write, received, origin] = [writeAt(wire.start), arrivalAt(wire.end - 1), origins[at]];
      const answered = result && answerAt(result.end - 1);
      const isAlone = [at - 1, at + 1].every(
        (one) => arrivalAt((conversation.statements[one]?.end ?? 0) - 1) !== received,
      );
      const context = write && origin?.request !== undefined ? requestKey(write.process, origin.request) : undefined;
      const transaction = wire.transaction === undefined ? undefined : `${number}/${wire.transaction}`;
      const call = origin && `${write?.process}/${origin.call ?? `write ${write?.order}`}`;
      return {
        from: caller.node,
        to: server.node,
        text,
        sent: write && { ...momentOf(write), context, frames: origin?.frames ?? [], verb },
        received,
        handler: isAlone ? received?.requests[0] : undefined,
        answer: answered && {
          text: result.text,
          sent: answered,
          isRead: isRecorded ? readAt(result.end - 1) !== undefined : undefined,
        },
        isPaired: true,
        statement: {
          ...shared,
          verb,
          sql,
          role,
          parameters,
          endsTransaction,
          isBatched,
          result,
          transaction,
          call,
          packageFrames: origin?.packageFrames,
        },
      };
    });
    const pushes = conversation.pushes.map((result): Exchange => {
      const push = { verb: '', role: 'work', parameters: [], transaction: undefined, call: undefined } as const;
      return {
        from: server.node,
        to: caller.node,
        text: result.text,
        sent: answerAt(result.end - 1),
        received: readAt(result.end - 1),
        handler: undefined,
        answer: undefined,
        isPaired: false,
        statement: { ...shared, ...push, result, isPush: true },
      };
    });
    return [...statements, ...pushes];
  }

  #originsOf(conversation: Conversation, caller: End): readonly ((Origin & Partial<Call>) | undefined)[] {
    const [writeAt, readAt] = [finder(caller.writes), finder(caller.reads)];
    const together = new Map<Written | undefined, WireStatement[]>();
    for (const one of conversation.statements) {
      const write = writeAt(one.start);
      together.set(write, [...(together.get(write) ?? []), one]);
    }
    const hasQueries = this.#hasOwnBackend(caller);
    return conversation.statements.map((statement) => {
      const write = writeAt(statement.start);
      if (write === undefined) return undefined;
      const { statements: calls, direct } = write;
      const all = together.get(write) ?? [];
      if (calls !== undefined) return calls.length === all.length ? calls[all.indexOf(statement)] : undefined;
      const answered = statement.result && readAt(statement.result.start);
      const query = hasQueries ? this.#takeQuery(statement, conversation, { write, answered }) : undefined;
      // In a bundle, only the source map tells the user's code from that of a driver.
      return query ?? (direct && this.#lines.of(direct.frames.slice(0, 1)).length > 0 ? direct : undefined);
    });
  }

  /** The first query for this connection with this text. One that has ended before the answer came was never sent. */
  #takeQuery(
    { sql = '' }: WireStatement,
    { backend }: Conversation,
    { write, answered = write }: { readonly write: Moment; readonly answered: Moment | undefined },
  ): Query | undefined {
    for (const query of this.#queries) {
      if (query.order > write.order) break;
      if (query.process !== write.process || query.backend !== backend || query.endOrder < answered.order) continue;
      if (!hasParts(sql, query.parts)) continue;
      this.#queries.delete(query);
      return query;
    }
    return undefined;
  }

  /** Two servers can use the same id at once, and PGlite has one for all connections. */
  #hasOwnBackend(caller: End): boolean {
    if (this.#queries.size === 0) return false;
    const overlaps = ({ writes: [first] }: End, { writes }: End): boolean =>
      first !== undefined && first.process === writes[0]?.process && first.order <= (writes.at(-1)?.order ?? 0);
    return !this.#callers.some(
      (other) =>
        other !== caller &&
        overlaps(other, caller) &&
        overlaps(caller, other) &&
        this.#backendOf(other) === this.#backendOf(caller),
    );
  }

  #backendOf(end: End): number | undefined {
    if (!this.#backends.has(end)) this.#backends.set(end, this.#read(bytesOf(end.writes), bytesOf(end.reads))?.backend);
    return this.#backends.get(end);
  }
}

const momentOf = ({ timeNs, order, process }: Moment): Moment => ({ timeNs, order, process });

function finder<Chunk extends { readonly bytes: Uint8Array }>(chunks: readonly Chunk[]) {
  const indexAt = chunkFinder(bytesOf(chunks));
  return (offset: number): Chunk | undefined => (offset < 0 ? undefined : chunks[indexAt(offset)]);
}

function hasParts(sql: string, parts: readonly string[]): boolean {
  let at = 0;
  return parts.every((part) => {
    const found = sql.indexOf(part, at);
    at = found + part.length;
    return found >= 0;
  });
}

/** Not if the server has recorded encrypted bytes. */
function receives(server: End, caller: End): boolean {
  const read = Buffer.concat(bytesOf(server.reads));
  return read.equals(Buffer.concat(bytesOf(caller.writes)).subarray(0, read.length));
}

/** The moments of the caller are the closest that is known. */
const asSeenBy = (caller: End, { node }: End): End => ({
  node,
  reads: caller.writes.map((write) => ({ ...write, requests: [] })),
  writes: caller.reads.map((read) => ({ ...read, context: undefined, frames: [] })),
});
