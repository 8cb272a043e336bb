/** Formats the requests of a service side by side, one column for each client, with the lines of code that acted. */
import wrapAnsi from 'wrap-ansi';
import type { Interleaving } from '../explain/cause/services/interleaving.ts';
import { type Grid, gridOf } from './interleaving-grid.ts';
import { type Canvas, lengthOf, paragraph } from './layout.ts';

const INDENT = '  ';
/** In narrower columns the names of the clients do not fit. Then each action begins with its client. */
const NARROWEST_COLUMN = 11;
const WIDEST_COLUMN = 44;
/** With more characters, the columns are narrow, so that the texts of the last one take fewer lines. */
const LONG_TEXTS = 2_000;
/** The room for the text of the last column. */
const MIN_TEXT_WIDTH = 36;
/** With less room, code goes below its place. */
const MIN_CODE_WIDTH = 48;

export function interleavingText(interleaving: Interleaving, canvas: Canvas): string {
  const grid = gridOf(interleaving);
  const text = (words: string): string => paragraph(words, canvas.width, INDENT.length);
  const code = grid.code.length === 0 ? [] : ['', ...codeLines(grid, canvas)];
  return [text(grid.introduction), ...actionLines(grid, canvas), ...grid.notes.map(text), ...code].join('\n');
}

const wrapped = (text: string, width: number): string[] =>
  text === '' ? [] : wrapAnsi(text, Math.max(10, width), { hard: true }).split('\n');

/** A row has only one action, so its text may run into the columns on its right. */
function actionLines({ columns, rows }: Grid, { style, width }: Canvas): readonly string[] {
  const timeWidth = Math.max('at (s)'.length, ...rows.map(({ time }) => time.length));
  const room = width - 2 * INDENT.length - timeWidth;
  const isLong = rows.reduce((sum, { text }) => sum + text.length, 0) > LONG_TEXTS;
  const fitting = Math.min(
    isLong ? NARROWEST_COLUMN + 1 : WIDEST_COLUMN,
    Math.floor((room - MIN_TEXT_WIDTH) / Math.max(1, columns.length - 1)),
  );
  const step = fitting < NARROWEST_COLUMN ? 0 : fitting;
  const line = (time: string, text: string): string => `${INDENT}${time.padStart(timeWidth)}${INDENT}${text}`.trimEnd();
  const head = step === 0 ? 'action' : columns.map((name) => name.padEnd(step)).join('');
  const actions = rows.flatMap(({ time, column, text, statement, source, open }) => {
    if (column === undefined) return [line(time, style.yellow(`── ${text} `.padEnd(Math.min(room, 60), '─')))];
    const start = column * step;
    const guides = step === 0 ? '' : columns.map((_, at) => (open.includes(at) ? '┃' : '│').padEnd(step)).join('');
    const whole = step === 0 ? `${columns[column]}: ${text}` : text;
    const own = [
      ...textLines(whole, statement, { style, width: room - start }),
      ...wrapped(source, room - start - INDENT.length).map((places) => `${INDENT}${style.cyan(places)}`),
    ];
    return own.map((cell, at) => {
      const [before, after] = [guides.slice(0, start), guides.slice(start + lengthOf(cell) + 1).trimEnd()];
      return line(at === 0 ? time : '', `${before && style.dim(before)}${cell} ${after && style.dim(after)}`);
    });
  });
  return [style.dim(line('at (s)', head)), ...actions];
}

/** The result of a statement gets lines of its own if both do not fit into one. */
function textLines(
  text: string,
  statement: Grid['rows'][number]['statement'],
  { style, width }: Canvas,
): readonly string[] {
  const result = statement?.result ? `-> ${statement.result}` : '';
  if (result === '' || !text.endsWith(result)) return wrapped(text, width);
  const paint = statement?.state === 'done' ? style.bold : statement?.state === 'failed' ? style.red : style.yellow;
  const head = text.slice(0, -result.length);
  if (lengthOf(text) <= width) return [`${head}${paint(result)}`];
  return [...wrapped(head, width), ...wrapped(result, width - INDENT.length).map((part) => `${INDENT}${paint(part)}`)];
}

/** Places are never wrapped, so that a terminal can open them. */
function codeLines({ code }: Grid, { style, width }: Canvas): readonly string[] {
  const beside = Math.max(...code.map(({ place }) => lengthOf(place))) + 2 * INDENT.length;
  const start = width - beside >= MIN_CODE_WIDTH ? beside : 2 * INDENT.length;
  return code.flatMap(({ place, text }) => {
    const name = `${INDENT}${style.cyan(place)}`;
    const [first = '', ...rest] = wrapped(text, width - start).map((part) => `${' '.repeat(start)}${part}`);
    return start === beside ? [`${name}${first.slice(lengthOf(name))}`, ...rest] : [name, first, ...rest];
  });
}

/** One action a line, for formats without a width. */
export function interleavingLines(interleaving: Interleaving): readonly string[] {
  const { columns, rows, notes } = gridOf(interleaving);
  const lines = rows.map(
    ({ time, column, text, source }) =>
      `${time} s${column === undefined ? '' : `, ${columns[column]}`}: ${text}${source && ` [${source}]`}`,
  );
  return [...lines, ...notes];
}
