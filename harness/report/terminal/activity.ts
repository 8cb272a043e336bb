/** Lays out the list of one node, and the loop of a standstill, for the terminal. Their words are those of the page. */
import type { Standstill } from '../../explain/activity/activity.ts';
import type { NodeList } from '../../explain/activity/list.ts';
import {
  type Line,
  linesOf,
  listSentences,
  listTitle,
  type Section,
  standstillSections,
} from '../../explain/activity/words.ts';
import { type Canvas, paragraph } from '../layout.ts';

/** The rows below the headings. The loop also gets those of the first five that statuses and warnings leave. */
type Rows = readonly [loop: number, statuses: number, warnings: number];

const SHORT_ROWS: Rows = [5, 5, 6];
/** The cause often stands after the level and a general message, in the second row. */
const ROWS_OF_WARNING = 2;
const FEWER_ROWS: readonly Rows[] = [
  [4, 3, 4],
  [2, 3, 2],
  [2, 2, 2],
  [2, 1, 2],
];

/** `isShort`: at most twelve lines, and seven for warnings. */
export function standstillText(standstill: Standstill, canvas: Canvas, { isShort = false } = {}): string {
  if (isShort) return shortText(standstill, canvas, SHORT_ROWS);
  return standstillSections(standstill)
    .filter(({ lines }) => lines.length > 0)
    .map(({ heading, lines }) =>
      [paragraph(canvas.style.bold(heading), canvas.width), ...indented(lines, canvas)].join('\n'),
    )
    .join('\n\n');
}

/** Ever shorter texts. The last one still has a message, its answer, a warning and a status. */
export const standstillForms = (standstill: Standstill, canvas: Canvas): readonly string[] =>
  [SHORT_ROWS, ...FEWER_ROWS].map((rows) => shortText(standstill, canvas, rows));

export const shortLoopWithAllStatuses = (standstill: Standstill, canvas: Canvas): string =>
  shortText(standstill, canvas, [SHORT_ROWS[0], Number.POSITIVE_INFINITY, SHORT_ROWS[2]]);

const indented = (lines: readonly string[], { width }: Canvas): readonly string[] =>
  lines.flatMap((line) => wrapped(line, width - 4).map((part, at) => (at === 0 ? '  ' : '    ') + part));

/** Messages are cut at the width. A status is whole or left out, unless not even the first one fits. */
function shortText(standstill: Standstill, canvas: Canvas, [loopRows, statusRows, warningRows]: Rows): string {
  const { style, width } = canvas;
  const [loop, warnings, nodes] = standstillSections(standstill, true);
  const titleOf = ({ heading, lines }: Section, most: number): string =>
    paragraph(style.bold(heading) + (lines.length > most ? ` (${lines.length - most} more: --verbose)` : ''), width);
  const block = (section: Section, most: number, rows: number): readonly string[] => {
    const { lines } = section;
    if (lines.length === 0) return [];
    const shown = lines.slice(0, most);
    const whole = indented(shown, canvas);
    const cut = shown.map((line) => `  ${line.length <= width - 2 ? line : `${wrapped(line, width - 6)[0]} ...`}`);
    return [titleOf(section, most), ...(whole.length <= rows ? whole : cut)];
  };
  const fitting = nodes.lines.filter((_, at) => indented(nodes.lines.slice(0, at + 1), canvas).length <= statusRows);
  const statuses = block(nodes, Math.max(1, fitting.length), statusRows);
  const quoted = warnings.lines.slice(0, warningRows / ROWS_OF_WARNING);
  const logged =
    quoted.length === 0 ? [] : [titleOf(warnings, quoted.length), ...quoted.flatMap((one) => firstRows(one, canvas))];
  const rows = loopRows + Math.max(0, Math.min(statusRows, SHORT_ROWS[1]) + 1 - statuses.length - logged.length);
  return [...block(loop, rows, rows), ...logged, ...statuses].join('\n');
}

function firstRows(line: string, canvas: Canvas): readonly string[] {
  const whole = indented([line], canvas);
  if (whole.length <= ROWS_OF_WARNING) return whole;
  const rows = indented([line], { ...canvas, width: canvas.width - 4 }).slice(0, ROWS_OF_WARNING);
  return rows.with(-1, `${rows.at(-1)} ...`);
}

const LABEL_WIDTH = 8;

export function nodeListText(list: NodeList, canvas: Canvas, { isVerbose = false } = {}): string {
  const { style, width } = canvas;
  const lines = list.rows.flatMap((row) => linesOf(row, isVerbose));
  const timeWidth = lines.reduce((widest, { time }) => Math.max(widest, time.length), 0);
  const indent = ' '.repeat(timeWidth + LABEL_WIDTH + 2);
  const texts = lines.map((line) => {
    const { time, label, mark, text } = line;
    const whole = [label.padEnd(LABEL_WIDTH), mark, text].filter(Boolean).join(' ').trimEnd();
    const parts = wrapped(whole, width - indent.length, width - timeWidth - 1).map(paintOf(line, canvas));
    return `${time.padStart(timeWidth)} ${parts.join(`\n${indent}`)}`;
  });
  const sentences = listSentences(list).map((text) => paragraph(text, width));
  return [paragraph(style.bold(listTitle(list)), width), ...sentences, '', texts.join('\n')].join('\n').trimEnd();
}

function paintOf({ entry, mark }: Line, { style }: Canvas): (text: string) => string {
  if (entry === undefined) return style.dim;
  if (['broken', 'breaks', 'fails', 'down'].includes(entry.kind)) return style.red;
  if (entry.kind === 'start' || entry.kind === 'status') return style.cyan;
  return mark !== '' || entry.kind === 'fault' ? style.yellow : String;
}

/** `paragraph` leaves out the middle of a long text, and takes seconds for the lines of a long run. */
function wrapped(text: string, width: number, firstWidth = width): readonly string[] {
  const parts: string[] = [];
  let rest = text;
  for (let room = firstWidth; rest.length > room; room = width) {
    const space = rest.lastIndexOf(' ', room);
    const isInPair = (rest.codePointAt(room - 1) ?? 0) > 0xffff;
    const end = space > room / 3 ? space : room - Number(isInPair);
    parts.push(rest.slice(0, end).trimEnd());
    rest = rest.slice(end).trimStart();
  }
  return [...parts, rest];
}
