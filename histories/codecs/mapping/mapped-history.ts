/**
 * Makes one history of the files that a mapping explains. Each record goes to the mapping as it arrives, and only its
 * operation is kept. No name or value of a field has a meaning here.
 */
import { excerptOf, UserError } from '../../../harness/core/errors.ts';
import type { JsonObject } from '../../../harness/core/json.ts';
import { canonical } from '../../values.ts';
import { malformed } from '../decoded.ts';
import { readWithGuesses } from '../doubts.ts';
import type { FilesDecoder, TextSink } from '../pieces.ts';
import { cellsText, Kinds, type Meaning, meaningText, type RowKind } from '../row-kinds.ts';
import { eventsOf } from '../tables/row-events.ts';
import { Column, cellOf } from '../tables/table.ts';
import { Timeline } from '../tables/timeline.ts';
import { Clock, dateText, hasZone, type Instant, parseTime } from '../times.ts';
import { cellsOf, FieldUse, type Rows } from './field-use.ts';
import { JoinedLines } from './joined-lines.ts';
import type { MappedOperation, Mapping } from './mapping.ts';
import { Meanings, operationIn, plain, WrongResult } from './meanings.ts';
import { RecordReader } from './record-reader.ts';

export interface LoadedMapping {
  readonly mapping: Mapping;
  /** The name of the built-in model. Undefined for the user's own. */
  readonly model: string | undefined;
  /** Says where and why a function of the mapping threw. */
  describeError(error: unknown): string;
}

type Kind = Rows & Omit<RowKind, 'unused' | 'count'> & Pick<Meaning, 'f' | 'type'>;

const SKIPPED: Meaning = { f: '', type: 'fail', input: null, output: null };
const NO_TIME = 'no time';

export class MappedHistory implements FilesDecoder {
  readonly #loaded: LoadedMapping;
  readonly #meanings: Meanings;
  readonly #use: FieldUse;
  readonly #kinds = new Kinds<Kind>();
  readonly #lines = new JoinedLines();
  readonly #lists = new Set<string>();
  readonly #warnings: string[] = [];
  readonly #clock = new Clock();
  readonly #starts: Instant[] = [];
  readonly #ends: (Instant | undefined)[] = [];
  readonly #columns = {
    kind: new Column(''),
    input: new Column(''),
    output: new Column(''),
    client: new Column(''),
    line: new Column(''),
    answerLine: new Column(''),
  };
  #hasClients = false;
  /** Times can be compared only if all have the form of the first. */
  #formOfTimes: string | undefined;

  constructor(loaded: LoadedMapping) {
    this.#loaded = loaded;
    this.#meanings = new Meanings(loaded.model);
    this.#use = new FieldUse(loaded.mapping.pair !== undefined);
  }

  open(file: string): TextSink {
    const { mapping } = this.#loaded;
    const calls = new Map<string, { readonly call: JsonObject; readonly line: number }>();
    const onRecord = (record: JsonObject, lineInFile: number): void => {
      const line = this.#lines.count(lineInFile);
      if (mapping.pair === undefined) {
        this.#read(record, line, line);
        return;
      }
      const id = this.#idOf(record, line);
      const open = id === null ? undefined : calls.get(id);
      if (id === null) this.#count(SKIPPED, record, line);
      else if (open === undefined) calls.set(id, { call: record, line });
      else {
        calls.delete(id);
        this.#read({ call: open.call, answer: record }, open.line, line);
      }
    };
    this.#lines.begin(file);
    const records = new RecordReader({
      file,
      header: mapping.header,
      onRecord,
      lists: this.#lists,
      warn: (text) => this.#warnings.push(text),
    });
    return {
      push: (piece) => records.push(piece),
      end: () => {
        records.end();
        for (const { call, line } of calls.values()) this.#read({ call }, line, undefined);
      },
    };
  }

  #idOf(record: JsonObject, line: number): string | null {
    try {
      const id = this.#loaded.mapping.pair?.(this.#use.watchedForId(record));
      if (id === undefined) throw new WrongResult('pair returned nothing: return an id, or null to skip the record');
      return id === null ? null : canonical(plain(id, 'the id'));
    } catch (error) {
      throw this.#refusal(error, record, line);
    }
  }

  #read(record: JsonObject, line: number, answerLine: number | undefined): void {
    try {
      const mapped = operationIn(this.#loaded.mapping.read(this.#use.watched(record)));
      const meaning = mapped === null ? SKIPPED : this.#meanings.of(mapped);
      const kind = this.#count(meaning, record, line);
      if (mapped === null) return;
      if (answerLine === undefined && meaning.type === 'ok')
        throw new WrongResult('this call has no answer, so its outcome cannot be "ok": return "unknown"');
      const row = this.#starts.length;
      this.#addTimes(mapped, line, answerLine);
      const client = plain(mapped.client ?? null, 'client');
      this.#use.add(record, kind, line, answerLine ?? line);
      this.#hasClients ||= client !== null;
      const columns = this.#columns;
      columns.kind.set(row, kind.id);
      columns.input.set(row, meaning.input);
      columns.output.set(row, meaning.output);
      columns.client.set(
        row,
        typeof client === 'string' ? cellOf(client) : client && typeof client === 'object' ? canonical(client) : client,
      );
      columns.line.set(row, line);
      if (answerLine !== line) columns.answerLine.set(row, answerLine);
    } catch (error) {
      throw this.#refusal(error, record, line);
    }
  }

  #refusal(error: unknown, record: JsonObject, line: number): UserError {
    const problem = error instanceof WrongResult ? error.message : this.#loaded.describeError(error);
    return malformed(...this.#lines.placeOf(line), `${problem}; the record has ${cellsText(cellsOf(record))}`);
  }

  #count(meaning: Meaning, record: JsonObject, line: number): Kind {
    const kind =
      this.#kinds.get(meaning) ??
      this.#kinds.add(meaning, {
        id: this.#kinds.all.length,
        f: meaning.f,
        type: meaning.type,
        isAnswered: meaning.type === 'ok',
        count: 0,
        line,
        example: cellsText(cellsOf(record)),
        meaning: meaning === SKIPPED ? 'skipped' : meaningText(meaning, { isOwn: this.#loaded.model === undefined }),
      });
    kind.count++;
    return kind;
  }

  /** Only the end of a successful operation matters, so the others may have any filler there. */
  #addTimes({ start, end, outcome }: MappedOperation, line: number, answerLine: number | undefined): void {
    const isByLines = this.#loaded.mapping.pair !== undefined && start === undefined && end === undefined;
    if (isByLines) this.#requireForm(NO_TIME);
    const from = isByLines ? line : this.#timeOf(start, 'start');
    const to =
      outcome === 'unknown' ? undefined : outcome === 'fail' ? from : isByLines ? answerLine : this.#timeOf(end, 'end');
    if (to !== undefined && to < from)
      throw new WrongResult(
        'end is before start: all times need one clock, and an operation without an answer has the outcome "unknown"',
      );
    this.#starts.push(from);
    this.#ends.push(to);
    this.#clock.add(from);
    if (to !== undefined) this.#clock.add(to);
  }

  #timeOf(given: MappedOperation['end'], name: string): Instant {
    const cell = typeof given === 'string' ? cellOf(given) : given;
    const time = parseTime(cell);
    if (time === undefined)
      throw new WrongResult(
        `expected read to return ${name} as a number, or a date like 2026-03-01T10:00:00.123Z, got ${typeof given === 'number' ? given : excerptOf(given)}`,
      );
    const date = dateText(cell);
    // `1,234` may have a mark for thousands, and a spreadsheet rounds to `1.7E+12`.
    if (typeof cell === 'string' && date === undefined && /^\s*[1-9]\d{0,2},\d{3}\s*$|E\+/.test(cell))
      throw new WrongResult(
        `the time ${cell} may be rounded, or have a mark for thousands: let read return ${name} as a number`,
      );
    this.#requireForm(date === undefined ? 'a number' : hasZone(date) ? 'a date with a zone' : 'a date without a zone');
    return time;
  }

  #requireForm(form: string): void {
    this.#formOfTimes ??= form;
    if (form !== this.#formOfTimes)
      throw new WrongResult(`expected times of one form, got ${this.#formOfTimes} first and ${form} here`);
  }

  end(): ReturnType<FilesDecoder['end']> {
    const { kind, input, output, client, line, answerLine } = this.#columns;
    const [file, kinds, lacksTimes] = [this.#lines.name, this.#kinds.all, this.#formOfTimes === NO_TIME];
    if (this.#starts.length === 0) throw new UserError(`${file}: expected at least one operation, got none`);
    if (lacksTimes) this.#lines.refuseWithoutTimes();
    const { unused, unread } = this.#use.end(this.#loaded.mapping.ignore ?? []);
    const rowKinds = kinds.map(({ id, count, line, example, meaning }) => ({
      count,
      line,
      example,
      meaning,
      unused: unused[id] ?? [],
    }));
    const lineOf = (row: number) => line.at(row) as number;
    const answerLineOf = (row: number) => (answerLine.at(row) ?? lineOf(row)) as number;
    const rows = {
      file,
      length: this.#starts.length,
      lineOf,
      answerLineOf,
      paired: this.#loaded.mapping.pair && { lacksTimes },
    };
    return readWithGuesses((guesses): ReturnType<FilesDecoder['end']> => {
      const clients = this.#hasClients ? client : undefined;
      const timeline = new Timeline(
        { rows, starts: this.#starts, ends: this.#ends, clock: this.#clock, clients },
        guesses,
      );
      const { facts, ...events } = eventsOf(timeline, (row) => {
        const { f, type } = kinds[kind.at(row) as number] as Kind;
        return { f, type, input: input.at(row) ?? null, output: output.at(row) ?? null };
      });
      return {
        ...events,
        model: this.#meanings.fitting,
        warnings: this.#warnings,
        facts: {
          ...facts,
          ...timeline.facts,
          ...this.#lines.facts,
          ...this.#meanings.facts,
          isNilSeen: true,
          rowKinds,
          unreadFields: unread,
        },
      };
    });
  }
}
