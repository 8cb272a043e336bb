/**
 * Splits pieces of text into rows of cells, and counts their lines. Papa Parse finds the delimiter and does the
 * splitting, and is loaded only here.
 */
import { createRequire } from 'node:module';
import { malformed } from '../decoded.ts';
import { HeldText } from '../pieces.ts';

interface Parser {
  /** With `isPart`, the last row is left out, and `cursor` is where it begins. */
  parse(
    text: string,
    offset: 0,
    isPart: boolean,
  ): { data: string[][]; errors: { row: number }[]; meta: { cursor: number } };
}

interface Papa {
  readonly Parser: new (options: object) => Parser;
  parse(text: string, options: object): { errors: { type: string }[]; meta: { delimiter: string } };
}

let loaded: Papa | undefined;

function papa(): Papa {
  loaded ??= createRequire(import.meta.url)('papaparse') as Papa;
  return loaded;
}

// The fast mode splits each row twice, and is slower.
const parserFor = (delimiter: string): Parser => new (papa().Parser)({ delimiter, newline: '\n', fastMode: false });

/** Stands for runs of blanks, which Papa Parse does not know. */
export const BLANKS = ' ';

const DELIMITERS = ['\t', ';', ',', '|'];

/**
 * The delimiter that gives these rows the same number of cells, and the most. Undefined if none splits them. A known
 * number of columns comes first, because a list such as [1,2,3] can have more commas than its row has tabs.
 */
export function delimiterOf(rows: string, columns?: number): string | undefined {
  const fitting = DELIMITERS.filter((one) => columns !== undefined && rowsIn(rows, one)[0]?.length === columns);
  const { errors, meta } = papa().parse(rows, {
    delimitersToGuess: fitting.length > 0 ? fitting : DELIMITERS,
    newline: '\n',
    skipEmptyLines: true,
  });
  return errors.some(({ type }) => type === 'Delimiter') ? undefined : meta.delimiter;
}

const withoutGaps = (cells: string[], delimiter: string): string[] =>
  delimiter === BLANKS ? cells.filter((cell) => cell !== '') : cells;

/** For a sample, whose errors do not matter. */
export const rowsIn = (text: string, delimiter: string): readonly string[][] =>
  parserFor(delimiter)
    .parse(text, 0, false)
    .data.map((cells) => withoutGaps(cells, delimiter));

/** Removes the blanks around the cells of whole lines. Papa Parse sees a quote only at the very start of a cell. */
function trimCells(lines: string, delimiter: string): string {
  const [blank, inCell] = [`[^\\S\\n${delimiter}]`, `[^\\n${delimiter}]`];
  if (!new RegExp(blank).test(lines)) return lines;
  return lines.replace(new RegExp(`${blank}*(?:"[^"]*(?:"|$))+${inCell}*|${inCell}+`, 'g'), (cell, at: number) =>
    // A quote that is still open goes on in the next piece.
    at + cell.length === lines.length && cell.endsWith('\n') ? cell.trimStart() : cell.trim(),
  );
}

export interface Layout {
  /** The line of the header, or 0 if the file has none. */
  readonly line: number;
  readonly delimiter: string;
  /** Blanks around a cell belong to it only inside quotes. */
  readonly trimsCells?: true;
}

type OnRow = (cells: readonly string[], line: number) => void;

export class CsvSplitter {
  /** The lines above the header. */
  readonly titles: string[] = [];
  readonly #file: string;
  readonly #layout: Layout;
  readonly #onRow: OnRow;
  readonly #parser: Parser;
  readonly #held: HeldText;
  /** A long row is parsed again only when twice as much of it has arrived. */
  #enough = 0;
  #line = 1;

  constructor(file: string, layout: Layout, onRow: OnRow) {
    this.#file = file;
    this.#layout = layout;
    this.#onRow = onRow;
    this.#parser = parserFor(layout.delimiter);
    this.#held = new HeldText((limit) =>
      malformed(file, this.#line, `expected a row of at most ${limit}, got more: is a quote not closed?`),
    );
  }

  push(piece: string): void {
    this.#held.add(piece);
    if (this.#held.length >= this.#enough) this.#parse(true);
  }

  /** Returns whether a line break or a quote closes the last cell. */
  end(): boolean {
    const isClosed = /(?:^|["\n])$/.test(this.#held.pieces.at(-1)?.slice(-1) ?? '');
    this.#parse(false);
    return isClosed;
  }

  #parse(isPart: boolean): void {
    let text = this.#held.take();
    // Titles are not parsed, because a quote in them need not be closed.
    for (let to = text.indexOf('\n'); this.#line < this.#layout.line && to !== -1; to = text.indexOf('\n')) {
      this.titles.push(text.slice(0, to));
      text = text.slice(to + 1);
      this.#line++;
    }
    if (this.#layout.trimsCells) {
      const whole = isPart ? text.lastIndexOf('\n') + 1 : text.length;
      text = trimCells(text.slice(0, whole), this.#layout.delimiter) + text.slice(whole);
    }
    const { data, errors, meta } = this.#parser.parse(text, 0, isPart);
    const hasQuotes = text.includes('"');
    for (const [at, given] of data.entries()) {
      if (errors[0]?.row === at)
        throw malformed(
          this.#file,
          this.#line,
          'expected a quote at the end of a cell that begins with one; write a quote inside it as ""',
        );
      const cells = withoutGaps(given, this.#layout.delimiter);
      this.#onRow(cells, this.#line++);
      if (hasQuotes) for (const cell of cells) if (cell.includes('\n')) this.#line += cell.split('\n').length - 1;
    }
    if (isPart) this.#held.add(text.slice(meta.cursor));
    this.#enough = 2 * this.#held.length;
  }
}
