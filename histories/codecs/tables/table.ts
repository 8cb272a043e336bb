/**
 * Holds the rows of a table, column by column, until the whole file shows what they mean. A cell needs 8 bytes here.
 * Times are parsed when they arrive, because their texts are large.
 */
import { excerptOf } from '../../../harness/core/errors.ts';
import { exactNumber } from '../../../harness/core/input.ts';
import type { Json } from '../../../harness/core/json.ts';
import { malformed } from '../decoded.ts';
import { type Instant, parseTime, zoneGuard } from '../times.ts';
import { type Columns, isHeader, isTimeRole, positionsOf, type Role } from './columns.ts';

/** Undefined if it is empty, or if the row lacks the field. */
export type Cell = Json | undefined;

/** A whole number becomes a number if that loses nothing: `007` stays text. */
export function cellOf(text: string): Cell {
  const { length } = text;
  if (length === 0) return undefined;
  let number = 0;
  let at = 0;
  for (; at < length; at++) {
    const digit = text.charCodeAt(at) - 48;
    if (digit < 0 || digit > 9) break;
    number = 10 * number + digit;
  }
  if (at === length && length < 16) return length > 1 && text[0] === '0' ? text : number;
  return (at === length || text[0] === '-') && /^-?[1-9]\d*$/.test(text) ? exactNumber(text) : text;
}

const BLOCK_BITS = 12;
const IN_BLOCK = 2 ** BLOCK_BITS - 1;
const MAX_COLUMNS = 1_000;
const IN_SECOND = /^(\d{4}-.{5}[T ]\d\d:\d\d:\d\d)\.(\d{1,9})([Z +-].*)?$/;
/** The nanoseconds in the last digit of a fraction, by its length. */
const FRACTION_NS = [1e9, 1e8, 1e7, 1e6, 1e5, 1e4, 1e3, 100, 10, 1];
const MAX_SECONDS = 10_000;

/** Call this before the roles of the columns are searched, which takes long for millions of them. */
export function refuseManyColumns(columns: number, file: string, line: number): void {
  if (columns > MAX_COLUMNS)
    throw malformed(file, line, 'expected at most 1,000 columns, got more: remove those that are not needed');
}

export class Column {
  readonly name: string;
  /** One array that grows would leave copies of three times its size as garbage. */
  readonly #blocks: Cell[][] = [];

  constructor(name: string) {
    this.name = name;
  }

  at(row: number): Cell {
    return this.#blocks[row >> BLOCK_BITS]?.[row & IN_BLOCK];
  }

  set(row: number, cell: Cell): void {
    if (cell === undefined && this.#blocks[row >> BLOCK_BITS] === undefined) return;
    this.#blocks[row >> BLOCK_BITS] ??= new Array<Cell>(IN_BLOCK + 1);
    (this.#blocks[row >> BLOCK_BITS] as Cell[])[row & IN_BLOCK] = cell;
  }
}

export type Roles = { readonly [R in Role]?: Column | undefined };

interface Paired {
  readonly roles: Roles;
  readonly answerLines: Column;
  readonly lacksTimes: boolean;
}

interface Setup {
  readonly file: string;
  /** That of the header, or of the first row. */
  readonly line: number;
  readonly names: readonly string[];
  readonly columns?: Columns | undefined;
  /** In a log of events, the column that tells calls from answers. */
  readonly event?: string | undefined;
  /** The cells have no types, so `null` and `[1, 2]` are texts. */
  readonly isText?: boolean;
  /** The format says that -1 or `empty` is the answer of an empty container. */
  readonly definesEmpty?: boolean;
  /** The model that the user chose. */
  readonly model?: string | undefined;
}

/** How programs write that there is no value. */
export const NO_VALUE = /^(?:|null|nil|none|nan|nat|n\/a|na|undefined|\\N|<nil>|<na>|\(nil\)|\(null\)|-)$/i;

export class Table {
  readonly file: string;
  readonly isText: boolean;
  readonly definesEmpty: boolean;
  readonly model: string | undefined;
  readonly columns: Column[];
  /** The columns that the user named. */
  readonly named: { readonly [R in Role]?: string };
  length = 0;
  /** Set if the rows were made from a log of events. */
  paired: Paired | undefined;
  readonly line: number;
  /** The first line with a time that is a date. */
  dateLine: number | undefined;
  readonly #guardZone: ReturnType<typeof zoneGuard>;
  /** A row that was cut, so that its outcome is unknown. */
  lostRow: number | undefined;
  #numberLine: number | undefined;
  /** Dates are kept as nanoseconds since the first one, because numbers are faster than bigints. */
  #origin: bigint | undefined;
  readonly #seconds = new Map<string, number>();
  readonly #chosen: { [R in Role]?: string };
  readonly #times = new Map<number, string>();
  readonly #lines = new Column('');
  /** A time such as `1,234` is a fraction or has a mark for thousands. Other times show which. */
  #grouped: { readonly line: number; readonly text: string } | undefined;
  #hasFractions = false;
  #hasWholeTimes = false;

  constructor({ file, line, names, columns = {}, event, isText = false, definesEmpty = false, model }: Setup) {
    this.file = file;
    this.#guardZone = zoneGuard(file);
    this.isText = isText;
    this.definesEmpty = definesEmpty;
    this.model = model;
    this.columns = [];
    for (const name of names) this.addColumn(name, line);
    this.line = line;
    this.named = isHeader(columns) ? {} : columns;
    this.#chosen = { ...this.named, ...(event !== undefined && { event }) };
    for (const [role, at] of Object.entries(positionsOf(names, this.#chosen))) {
      if (!isTimeRole(role)) continue;
      this.#times.set(at, role);
      this.#chosen[role as Role] = names[at] ?? '';
    }
  }

  /** Returns its position. */
  addColumn(name: string, line: number): number {
    refuseManyColumns(this.columns.length + 1, this.file, line);
    return this.columns.push(new Column(name)) - 1;
  }

  addRow(line: number): void {
    this.#lines.set(this.length++, line);
  }

  isTime(position: number): boolean {
    return this.#times.has(position);
  }

  /** Whether the user named the column of this role, which is no time. */
  isChosen(role: Role): boolean {
    return this.#chosen[role] !== undefined;
  }

  cellsOf(column: Column): readonly Cell[] {
    return Array.from({ length: this.length }, (_, row) => column.at(row));
  }

  /** Sets a cell of the last row. */
  set(position: number, cell: Cell): void {
    this.columns[position]?.set(this.length - 1, cell);
  }

  setTime(position: number, cell: Cell): void {
    if (typeof cell === 'number') {
      this.#hasWholeTimes ||= cell > 0;
      if (cell > 0 && this.#times.get(position) !== 'duration') this.#numberLine ??= this.lineOf(this.length - 1);
    }
    this.set(position, typeof cell === 'number' || cell === undefined ? cell : this.#parse(position, cell));
  }

  /** Parses the second of a date only once for all its fractions. Undefined for other forms. */
  #inKnownSecond(text: string): number | undefined {
    const found = IN_SECOND.exec(text);
    if (found === null || this.#origin === undefined) return undefined;
    const [fraction = '', zone = ''] = [found[2], found[3]];
    const name = found[1] + zone;
    let second = this.#seconds.get(name);
    if (second === undefined) {
      const time = parseTime(name);
      if (typeof time !== 'bigint') return undefined;
      if (!name.startsWith('0001')) this.#guardZone(name, this.lineOf(this.length - 1));
      second = Number(time - this.#origin);
      if (this.#seconds.size === MAX_SECONDS) this.#seconds.clear();
      this.#seconds.set(name, second);
    }
    const time = second + Number(fraction) * (FRACTION_NS[fraction.length] as number);
    return Number.isSafeInteger(second) && Number.isSafeInteger(time) ? time : undefined;
  }

  #parse(position: number, cell: Json): Instant | undefined {
    const known = typeof cell === 'string' ? this.#inKnownSecond(cell) : undefined;
    if (known !== undefined) return known;
    const time = parseTime(cell);
    const line = this.lineOf(this.length - 1);
    const text = typeof cell === 'string' ? cell.trim() : '';
    if (time === undefined) {
      // Go prints the time that was never set as the year 1.
      if (
        cell === null ||
        (typeof cell === 'string' && (NO_VALUE.test(text) || /^(?:\+?inf(?:inity)?|0001-01-01.*)$/i.test(text)))
      )
        return undefined;
      const expected = `${this.columns[position]?.name} to be a number, or a date like 2026-03-01T10:00:00.123Z`;
      const advice = this.length > 1 ? '' : `; name another column with --columns ${this.#times.get(position)}=NAME`;
      throw malformed(this.file, line, `expected ${expected}, got ${excerptOf(cell)}${advice}`);
    }
    if (text.includes(':')) {
      if (text.startsWith('0001')) return undefined;
      this.dateLine ??= line;
      this.#guardZone(text, line);
      this.#origin ??= BigInt(time);
      return parseTime(BigInt(time) - this.#origin);
    }
    if (/^\d(?:[.,]\d{1,6})?E\+[1-9]\d$/.test(text)) {
      throw malformed(this.file, line, `the time ${text} was rounded by a spreadsheet: export it with all its digits`);
    }
    if (time > 0 && this.#times.get(position) !== 'duration') this.#numberLine ??= line;
    if (/^[1-9]\d{0,2}[.,]\d{3}$/.test(text)) this.#grouped ??= { line, text };
    else this.#hasFractions ||= /[.,]/.test(text);
    return time;
  }

  readonly lineOf = (row: number): number => this.#lines.at(row) as number;
  readonly answerLineOf = (row: number): number => (this.paired?.answerLines.at(row) ?? this.lineOf(row)) as number;

  get positions() {
    return positionsOf(
      this.columns.map(({ name }) => name),
      this.#chosen,
    );
  }

  /** The columns by their roles. Throws if the table as a whole cannot be read. */
  end(): Roles {
    if (this.paired !== undefined) return this.paired.roles;
    const { file, dateLine } = this;
    if (dateLine !== undefined && this.#numberLine !== undefined)
      throw malformed(file, this.#numberLine, `expected a date as the time, as on line ${dateLine}, got a number`);
    if (this.#grouped !== undefined && this.#hasWholeTimes && !this.#hasFractions) {
      const { line, text } = this.#grouped;
      throw malformed(file, line, `the time ${text} may have a mark for thousands: remove it, or write ${text}0`);
    }
    return Object.fromEntries(Object.entries(this.positions).map(([role, at]) => [role, this.columns[at]]));
  }
}
