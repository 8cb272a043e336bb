/**
 * Lays out text for a terminal of a given width: wrapped paragraphs, tables, labelled lines, and command lines with
 * line breaks that a shell accepts. Colours only repeat what the words say, so output without colours loses nothing.
 */
import { relative } from 'node:path';
import { stripVTControlCharacters, styleText } from 'node:util';
import stringWidth from 'string-width';
import wrapAnsi from 'wrap-ansi';
import type { Validity } from '../../checkers/checker.ts';
import { HARNESS, number } from '../core/wording.ts';

/** Longer texts lose their middle in the terminal. results.json and --json have the full texts. */
const LONGEST_PARAGRAPH = 4_000;
const LONGEST_CELL = 800;

/** The value of such a flag stays on one line, so that it can be copied. */
const ADVISED_VALUE = /(?<=--(?:model|assume|columns) )(?:'[^'\n]*'|\S+)/g;
const NO_BREAK = '\u00a0';

/** Wraps a text and indents every line. */
export function paragraph(text: string, width: number, indent = 0): string {
  const shown = shortened(text, LONGEST_PARAGRAPH);
  const joined = shown.replace(ADVISED_VALUE, (value) => value.replaceAll(' ', NO_BREAK));
  const wrapped = wrapAnsi(joined, Math.max(20, width - indent), { hard: shown.search(ADVISED_VALUE) < 0, trim: true });
  const lines = (joined === shown ? wrapped : wrapped.replaceAll(NO_BREAK, ' ')).split('\n');
  return lines.map((line) => (line === '' ? '' : ' '.repeat(indent) + line)).join('\n');
}

/** Leaves out the middle of a long text. Colours are removed, because their codes could be cut in two. */
function shortened(text: string, longest: number): string {
  if (text.length <= longest) return text;
  const half = longest / 2;
  // The slices are twice as long as what is shown, so a colour code that is cut in two is in the hidden part. The
  // regular expressions drop half a surrogate pair.
  const start = stripVTControlCharacters(text.slice(0, longest))
    .slice(0, half)
    .replace(/[\uD800-\uDBFF]$/, '');
  const end = stripVTControlCharacters(text.slice(-longest))
    .slice(-half)
    .replace(/^[\uDC00-\uDFFF]/, '');
  return `${start} ... (${number(text.length - start.length - end.length)} characters left out) ... ${end}`;
}

type Cells = readonly string[];

interface TableOptions {
  /** By column; the default is left. */
  readonly align?: readonly ('left' | 'right')[];
  readonly indent?: number;
  /** Spaces between columns. */
  readonly gap?: number;
  /** The first cell of the head is the title of the table, and is bold. */
  readonly isTitled?: boolean;
}

/** A cell is not wrapped to fewer columns than this; the table gets wider than the terminal instead. */
const NARROWEST_CELL = 16;

/**
 * Only the last column is wrapped, and only if it is aligned to the left. Callers must keep the other columns narrow.
 */
export function table(head: Cells, rows: readonly Cells[], options: TableOptions, { style, width }: Canvas): string {
  const { align = [], indent = 0, gap = 2, isTitled = false } = options;
  const last = head.length - 1;
  const texts = [head, ...rows].map((cells) => cells.map((text) => shortened(text, LONGEST_CELL)));
  const widthOf = (column: number): number => Math.max(...texts.map((cells) => lengthOf(cells[column])));
  const widths = head.map((_, column) => widthOf(column));
  const room = width - indent - widths.slice(0, last).reduce((sum, columns) => sum + columns + gap, 0);
  const isWrapped = align[last] !== 'right' && room >= NARROWEST_CELL;
  const linesOf = (text: string, column: number): readonly string[] =>
    (column === last && isWrapped ? wrapAnsi(text, room, { hard: true }) : text).split('\n');
  return texts
    .flatMap((cells, row) => {
      const columns = cells.map(linesOf);
      const height = Math.max(...columns.map((lines) => lines.length));
      return Array.from({ length: height }, (_, line) => {
        const parts = columns.map((lines, column) => {
          const text = lines[line] ?? '';
          const padding = ' '.repeat(Math.max(0, (widths[column] ?? 0) - lengthOf(text)));
          const shown = row > 0 ? text : isTitled && column === 0 ? style.bold(text) : style.dim(text);
          return align[column] === 'right' ? padding + shown : shown + padding;
        });
        return (' '.repeat(indent) + parts.join(' '.repeat(gap))).trimEnd();
      });
    })
    .join('\n');
}

/** The width of the widest line, in columns of the terminal. */
export function lengthOf(text = ''): number {
  return text.split('\n').reduce((widest, line) => Math.max(widest, stringWidth(line)), 0);
}

const LABEL_WIDTH = 14;

/** A bold label with the wrapped text beside it. */
export function labelled(label: string, text: string, { style, width }: Canvas): string {
  return `${style.bold(label.padEnd(LABEL_WIDTH))}${paragraph(text, width, LABEL_WIDTH).trimStart()}`;
}

/**
 * A label with a path, relative to the current directory if that is shorter. The path is never broken, so that it can
 * be copied.
 */
export function labelledPath(label: string, path: string, { style, width }: Canvas): string {
  const shorter = relative(process.cwd(), path);
  const text = shorter !== '' && shorter.length < path.length ? shorter : path;
  return text.length <= width - LABEL_WIDTH
    ? `${style.bold(label.padEnd(LABEL_WIDTH))}${text}`
    : `${style.bold(label)}\n  ${text}`;
}

/** A label with a command line, which goes below the label if it does not fit beside it. */
export function labelledCommand(label: string, command: string, { style, width }: Canvas): string {
  const beside = commandLine(command, width, LABEL_WIDTH);
  return lengthOf(beside) <= width
    ? `${style.bold(label.padEnd(LABEL_WIDTH))}${style.cyan(beside.trimStart())}`
    : `${style.bold(label)}\n${style.cyan(commandLine(command, width, 2))}`;
}

/**
 * Breaks a command line before flags, or before the value of a long flag, with backslashes so that a shell reads one
 * line.
 */
export function commandLine(command: string, width: number, indent = 0): string {
  // Two columns are reserved for a space and a backslash.
  const fits = (line: string): boolean => indent + line.length + 2 <= width;
  const parts = flagsOf(command).flatMap((words) => (fits(`  ${words.join(' ')}`) ? [words.join(' ')] : words));
  const lines: string[] = [];
  let line = '';
  for (const part of parts) {
    const longer = line === '' ? part : `${line} ${part}`;
    if (line === '' || fits(longer)) line = longer;
    else {
      lines.push(`${line} \\`);
      line = `${part.startsWith('--') ? '  ' : '    '}${part}`;
    }
  }
  return [...lines, line].map((text) => ' '.repeat(indent) + text).join('\n');
}

/** The option of npx is no flag of ours. A quoted word stays whole: a line break in it would become part of it. */
const WORD = new RegExp(String.raw`${HARNESS}(?= )|(?:\\.|'[^']*'|[^ ])+`, 'g');

/** Groups the words of a command by their flag. */
function flagsOf(command: string): string[][] {
  const groups: string[][] = [];
  for (const [word] of command.matchAll(WORD)) {
    const last = word.startsWith('--') ? undefined : groups.at(-1);
    if (last === undefined) groups.push([word]);
    else last.push(word);
  }
  return groups;
}

const STYLES = ['bold', 'dim', 'red', 'green', 'yellow', 'cyan'] as const;

type Style = { readonly [name in (typeof STYLES)[number]]: (text: string) => string };

/** How to write for an output: its colours and its width. */
export interface Canvas {
  readonly style: Style;
  /** In columns. */
  readonly width: number;
}

export function styleOf(isColoured: boolean): Style {
  const styles = STYLES.map((name) => [
    name,
    (text: string) => (isColoured ? styleText(name, text, { validateStream: false }) : text),
  ]);
  return Object.fromEntries(styles);
}

/** `VALID`, `INVALID` or `UNKNOWN`. */
export function verdictWord(valid: Validity, { bold, green, red, yellow }: Style): string {
  if (valid === true) return bold(green('VALID'));
  return valid === false ? bold(red('INVALID')) : bold(yellow('UNKNOWN'));
}

export type Column<Row> = readonly [head: string, align: 'left' | 'right', cell: (row: Row) => string];

/** A table that leaves out columns if the terminal is too narrow. `dispensable` names these columns, in this order. */
export function fittingTable<Row>(
  all: readonly Column<Row>[],
  rows: readonly Row[],
  dispensable: readonly string[],
  canvas: Canvas,
): string {
  let columns = all;
  const drawn = () =>
    table(
      columns.map(([head]) => head),
      rows.map((row) => columns.map(([, , cell]) => cell(row))),
      // The largest gap with which the longest names and seeds of ten digits fit into 80 columns.
      { align: columns.map(([, align]) => align), gap: 1 },
      canvas,
    );
  for (const name of dispensable) {
    if (lengthOf(drawn()) <= canvas.width) break;
    columns = columns.filter(([head]) => head !== name);
  }
  return drawn();
}
