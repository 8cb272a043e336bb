/**
 * Reads a table from text with commas, semicolons, tabs, bars or blanks between its cells. Finds the header below title
 * rows, and skips empty rows, comments and repeated headers.
 */

import { excerptOf } from '../../../harness/core/errors.ts';
import { type Decoded, malformed } from '../decoded.ts';
import type { PieceDecoder } from '../pieces.ts';
import { parseTime } from '../times.ts';
import { type Columns, hasTimes, isHarmlessColumn, isHeader, positionsOf } from './columns.ts';
import { BLANKS, CsvSplitter, delimiterOf, type Layout, rowsIn } from './csv-splitter.ts';
import { eventColumn } from './events.ts';
import { historyOf } from './history.ts';
import type { LastCell } from './last-row.ts';
import { cellOf, refuseManyColumns, Table } from './table.ts';

const MAX_TITLE_ROWS = 100;

interface Header extends Layout {
  /** How many columns have a role. */
  readonly known: number;
  readonly isComplete: boolean;
}

/** The first line that names the operation and its times, or else the one that comes nearest to it. */
function findHeader(text: string, columns: Columns | undefined): Header {
  const lines = text.slice(0, 2 ** 17).split('\n', MAX_TITLE_ROWS);
  if (isHeader(columns)) {
    const rows = lines.filter((line) => !/^\s*(?:#|$)/.test(line));
    const found = delimiterOf(rows.join('\n'), columns.length) ?? BLANKS;
    // Between blanks, a list such as [1,2] has commas, too.
    const delimiter = (rows[0] ?? '').split(found).length >= columns.length ? found : BLANKS;
    return { line: 0, delimiter, known: columns.length, isComplete: true };
  }
  let nearest: Header = { line: 1, delimiter: ',', known: 0, isComplete: false };
  for (const splitsAtBlanks of [false, true]) {
    for (const [at, line] of lines.entries()) {
      const delimiter = splitsAtBlanks ? BLANKS : delimiterOf(line);
      if (delimiter === undefined || !line.includes(delimiter)) continue;
      const names = line.replaceAll('"', '').split(delimiter, 1_000);
      const positions = positionsOf(names, columns);
      const ofLog = positionsOf(names, columns, true);
      const isLog = ofLog.event !== undefined && ofLog.op !== undefined && (ofLog.client ?? ofLog.id) !== undefined;
      const known = Object.keys(ofLog.event === undefined || hasTimes(positions) ? positions : ofLog).length;
      // A sentence may have these words, too.
      const isProse = splitsAtBlanks && 2 * known <= names.filter((name) => name !== '').length;
      const isComplete = (isLog || (hasTimes(positions) && positions.op !== undefined)) && !isProse;
      const header = { line: at + 1, delimiter, known, isComplete };
      if (isComplete) return header;
      if (header.known > nearest.known && !splitsAtBlanks) nearest = header;
    }
  }
  return nearest;
}

/** With three known names it is a table, and its reader can say which column is missing. */
export function looksLikeTable(text: string): boolean {
  const { isComplete, known } = findHeader(text, undefined);
  return isComplete || known >= 3;
}

/** Texts up to this number are stored once, such as the names of operations and keys. */
const MAX_SHARED_TEXTS = 20_000;

export class CsvDecoder implements PieceDecoder {
  readonly #file: string;
  readonly #model: string | undefined;
  readonly #columns: Columns | undefined;
  readonly #header: Header;
  readonly #splitter: CsvSplitter;
  readonly #sample: readonly string[];
  #rows: Rows | undefined;

  constructor(file: string, model: string | undefined, start: string, columns?: Columns) {
    this.#file = file;
    this.#model = model;
    this.#columns = columns;
    this.#header = findHeader(start, columns);
    this.#sample = start.split('\n', 2 * MAX_TITLE_ROWS).slice(this.#header.line);
    this.#splitter = new CsvSplitter(file, this.#header, (cells, line) => {
      const isFirst = this.#rows === undefined;
      this.#rows ??= this.#begin(isHeader(columns) ? columns : cells, line);
      if (!isFirst || isHeader(columns)) this.#rows.add(cells, line);
    });
  }

  push(piece: string): void {
    this.#splitter.push(piece);
  }

  end(): Decoded {
    const isClosed = this.#splitter.end();
    const table = this.#rows?.table;
    if (table === undefined || table.length === 0)
      throw malformed(this.#file, this.#header.line || 1, 'expected a row for each operation, got none');
    return historyOf(table, undefined, isClosed ? undefined : this.#rows?.lastCell);
  }

  #begin(header: readonly string[], line: number): Rows {
    const [file, columns] = [this.#file, this.#columns];
    refuseManyColumns(header.length, file, line);
    const names = header.map((name) => name.trim());
    const sample = rowsIn(this.#sample.join('\n'), this.#header.delimiter).map((cells) => cells.map(cellOf));
    const event = eventColumn(names, sample, columns);
    const { start = 0 } = positionsOf(names, columns);
    const above = this.#splitter.titles.findIndex((title) => {
      const cells = title.replaceAll('"', '').split(this.#header.delimiter);
      return cells.length >= names.length && parseTime(cells[start]) !== undefined;
    });
    if (above !== -1)
      throw malformed(file, above + 1, `expected the header of line ${line} above this row: move it up`);
    return new Rows(new Table({ file, line, names, columns, event, isText: true, model: this.#model }), header);
  }
}

/** Puts the rows below a header into its table. */
export class Rows {
  readonly table: Table;
  readonly #header: readonly string[];
  /** The positions of the columns that matter. */
  readonly #times: readonly number[];
  readonly #others: readonly number[];
  /** Some programs leave out empty cells at the end of a row. If a cell before the last time is missing, they have shifted. */
  readonly #fewestCells: number;
  readonly #op: number;
  /** Blanks around cells only align them. Otherwise they may belong to a value. */
  readonly #isPadded: boolean;
  readonly #texts = new Map<string, string>();
  #last: readonly string[] | undefined;
  #longest = '';

  constructor(table: Table, header: readonly string[]) {
    this.table = table;
    this.#header = header;
    const names = table.columns.map(({ name }) => name);
    const { error, ...positions } = table.positions;
    const { event, time = 0 } = positions;
    const needed = Object.values(positions);
    const kept = [...names.keys()].filter(
      (at) => event !== undefined || needed.includes(at) || at === error || !isHarmlessColumn(names[at] ?? ''),
    );
    this.#times = kept.filter((at) => table.isTime(at));
    this.#others = kept.filter((at) => !table.isTime(at));
    this.#fewestCells = Math.max(...(event === undefined ? needed : [event, time])) + 1;
    this.#op = event ?? positions.op ?? 0;
    this.#isPadded = header.some((name, at) => name !== names[at]);
  }

  add(given: readonly string[], line: number): void {
    const { table } = this;
    const cells = this.#isPadded ? given.map((cell) => cell.trim().replace(/^"(.*)"$/s, '$1')) : given;
    this.#last = this.#isNoRow(cells) ? undefined : cells;
    if (this.#last === undefined) return;
    const lastText = cells[cells.length - 1] ?? '';
    if (lastText.length > this.#longest.length && cells.length === this.#header.length) this.#longest = lastText;
    const { length } = this.#header;
    if (cells.length < this.#fewestCells || (cells.length > length && cells.slice(length).join('').trim() !== '')) {
      const got = `${cells.length}: ${excerptOf(cells.join(' | '))}`;
      throw malformed(table.file, line, `expected ${length} cells, one for each column, got ${got}`);
    }
    table.addRow(line);
    for (const at of this.#times) table.setTime(at, cellOf(cells[at] ?? ''));
    for (const at of this.#others) {
      const cell = cellOf(cells[at] ?? '');
      table.set(at, typeof cell === 'string' ? this.#shared(cell) : cell);
    }
  }

  /** Undefined if the last line is no row, or ends with a cell that does not matter. */
  get lastCell(): LastCell | undefined {
    const position = (this.#last?.length ?? 0) - 1;
    if (!this.#times.includes(position) && !this.#others.includes(position)) return undefined;
    const longest = position === this.#header.length - 1 ? this.#longest : '';
    return { position, text: this.#last?.[position] ?? '', longest };
  }

  /** An empty row, a line of dashes, a comment, or the header of another file that was appended. */
  #isNoRow(cells: readonly string[]): boolean {
    const op = cells[this.#op] ?? '';
    if (op === this.table.columns[this.#op]?.name) return true;
    // A client or key may begin with #, too. So does a cell that a spreadsheet could not compute or show.
    if (cells[0]?.startsWith('#')) {
      if (/^#\s/.test(cells[0])) return true;
      const isError = /^#(?:#+|N\/A|[A-Z/0]+[!?])$/.test(cells[0]) && cells.length >= this.#fewestCells;
      return (
        !isError &&
        (this.#op === 0 || this.table.isTime(0) || this.#times.every((at) => parseTime(cells[at]) === undefined))
      );
    }
    return !(op.charCodeAt(0) > 64) && cells.every((cell) => /^[\s:=+-]*$/.test(cell));
  }

  #shared(text: string): string {
    const known = this.#texts.get(text);
    if (known === undefined && this.#texts.size < MAX_SHARED_TEXTS) this.#texts.set(text, text);
    return known ?? text;
  }
}
