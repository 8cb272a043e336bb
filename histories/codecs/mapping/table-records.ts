/** Makes a record of each row of a table. Its delimiter and its header are found by counting cells, and not by their names. */
import { excerptOf } from '../../../harness/core/errors.ts';
import type { JsonObject } from '../../../harness/core/json.ts';
import { malformed } from '../decoded.ts';
import type { TextSink } from '../pieces.ts';
import { BLANKS, CsvSplitter, delimiterOf, type Layout, rowsIn } from '../tables/csv-splitter.ts';
import { parseTime } from '../times.ts';

export interface RecordOptions {
  readonly file: string;
  /** The names of the columns, if the file has no header. */
  readonly header?: readonly string[] | undefined;
  /** The fields in which earlier files of the history had their records. The reader adds those of this file. */
  readonly lists?: Set<string>;
  onRecord(record: JsonObject, line: number): void;
  /** Gets a message for each part of the file that is no record. */
  warn(text: string): void;
}

const SAMPLE_LINES = 200;
/** An empty row, or a line of dashes. */
const isBlank = (cell: string): boolean => /^[\s:=+-]*$/.test(cell);

/** A usual row shows the delimiter, because a title may have another. A title fills at most half as many cells. */
function layoutOf(start: string, hasHeader: boolean): Layout {
  // A tab beside another delimiter only aligns the cells.
  const lines = start.split('\n', SAMPLE_LINES).map((line) =>
    line.startsWith('# ')
      ? ''
      : line
          .split(/([,;|])/)
          .map((part) => part.trim())
          .join(''),
  );
  const widthOf = (line: string, delimiter: string): number =>
    rowsIn(line, delimiter)[0]?.filter((cell) => !isBlank(cell)).length ?? 0;
  const usualRow = (delimiterIn: (line: string) => string) => {
    const rows = lines.map((line) => {
      const delimiter = delimiterIn(line);
      return { delimiter, width: widthOf(line, delimiter) };
    });
    const sorted = rows.filter(({ width }) => width > 0).sort((a, b) => b.width - a.width);
    return sorted[sorted.length >> 2] ?? { delimiter: BLANKS, width: 0 };
  };
  const marked = usualRow((line) => delimiterOf(line) ?? ',');
  const { delimiter, width: usual } = marked.width > 2 ? marked : usualRow(() => BLANKS);
  const widths = lines.map((line) => widthOf(line, delimiter));
  return { delimiter, trimsCells: true, line: hasHeader ? widths.findIndex((width) => 2 * width > usual) + 1 : 0 };
}

export function tableRecords(start: string, { file, header, onRecord, warn }: RecordOptions): TextSink {
  const layout = layoutOf(start, header === undefined);
  let names = header;
  let given = header ?? [];
  let hasRows = false;
  let empty = emptyRecord(names ?? []);
  const begin = (cells: readonly string[], line: number): void => {
    given = cells;
    names = given.map((name, at) => name || `column${at + 1}`);
    empty = emptyRecord(names);
    const seen = new Set<string>();
    const twice = names.find((name) => seen.size === seen.add(name).size);
    if (twice !== undefined)
      throw malformed(
        file,
        line,
        `expected a header with a name for each column, got ${excerptOf(twice)} twice; if the file has no header, export header from a mapping`,
      );
    for (const [at, title] of splitter.titles.entries())
      if (/[\p{L}\d]/u.test(title)) warn(`${file}:${at + 1}: ignored ${excerptOf(title)} above the header`);
  };
  const splitter: CsvSplitter = new CsvSplitter(file, layout, (cells, line) => {
    if (
      cells.every(isBlank) ||
      cells[0]?.startsWith('# ') ||
      (cells[0] === '#' && (layout.delimiter === BLANKS || cells.length === 1))
    )
      return;
    if (names === undefined) return begin(cells, line);
    // The header of another file that was appended.
    if (cells[0] === given[0] && cells.every((cell, at) => cell === given[at])) return;
    // Blanks cannot mark an empty cell. With other delimiters, a short row may have been cut.
    if (
      cells.length < names.length
        ? layout.delimiter !== BLANKS
        : cells.length > names.length && cells.slice(names.length).join('').trim() !== ''
    )
      throw malformed(
        file,
        line,
        `expected ${names.length} cells, one for each column, got ${cells.length}: ${excerptOf(cells.join(' | '))}; a mapping gets whole lines with export const header = ['line']`,
      );
    const record = { ...empty };
    for (let at = 0; at < names.length; at++) record[names[at] as string] = cells[at] ?? '';
    hasRows = true;
    onRecord(record, line);
  });
  return {
    push: (piece) => splitter.push(piece),
    end() {
      splitter.end();
      // Beside other files, a single row without a header would vanish.
      if (!hasRows && header === undefined && given.some((name) => parseTime(name) !== undefined))
        throw malformed(file, layout.line, `expected a header above the only row, got ${excerptOf(given.join(' | '))}`);
    },
  };
}

const emptyRecord = (names: readonly string[]) => Object.fromEntries(names.map((name) => [name, '']));
