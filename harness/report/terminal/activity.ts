/** Lays out the list of one node, and the loop of a standstill, for the terminal. Their words are those of the page. */
import type { Standstill } from '../../explain/activity/activity.ts';
import type { NodeList } from '../../explain/activity/list.ts';
import { type Line, linesOf, listSentences, listTitle, standstillSections } from '../../explain/activity/words.ts';
import { type Canvas, paragraph } from '../layout.ts';

const SHORT_LINES = 12;
const SHORT_NODE_LINES = 5;

/** `isShort`: at most twelve lines, each cut at the width. */
export function standstillText(standstill: Standstill, { style, width }: Canvas, { isShort = false } = {}): string {
  const [loop, nodes] = standstillSections(standstill, isShort);
  const block = (heading: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : [style.bold(heading), ...lines];
  const whole = (lines: readonly string[]) =>
    lines.flatMap((line) => wrapped(line, width - 4).map((part, at) => (at === 0 ? '  ' : '    ') + part));
  const fitted = (lines: readonly string[], most: number): readonly string[] => {
    if (!isShort || whole(lines).length <= most) return whole(lines);
    const shown = lines.length > most ? [...lines.slice(0, most - 1), `(${lines.length - most + 1} more)`] : lines;
    return shown.map((line) => `  ${line.length <= width - 2 ? line : `${wrapped(line, width - 6)[0]} ...`}`);
  };
  const statuses = block(nodes.heading, fitted(nodes.lines, SHORT_NODE_LINES));
  const messages = block(loop.heading, fitted(loop.lines, SHORT_LINES - 1 - statuses.length));
  return [...messages, ...(isShort ? [] : ['']), ...statuses].join('\n').trimEnd();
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
  return [style.bold(listTitle(list)), ...sentences, '', texts.join('\n')].join('\n').trimEnd();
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
