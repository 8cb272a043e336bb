/**
 * Draws the witness of a story as text: a lane for each client and node, and a bar for each operation. Double lines
 * mark the violation. Faults, leader changes and crashes are marked by letters, which the list below the picture
 * repeats.
 */

import type { ClusterEvent, Story, WitnessOperation } from '../../explain/story-data.ts';
import { instant, withLines } from '../../explain/telling.ts';
import type { Canvas } from '../layout.ts';

/** As many bars as fit on a screen. If the witness has more, the last ones are shown. */
const MAX_SHOWN = 16;
/** In a narrower picture the lanes have short names: `c3` instead of `client 3`. */
const NARROW = 60;
const AROUND = 'around';

export function picture(story: Pick<Story, 'witness' | 'around'>, { style, width }: Canvas): readonly string[] {
  const all = story.witness;
  if (all.length === 0) return [];
  const shown = all.slice(-MAX_SHOWN);
  const lanes = [...new Set(shown.map(({ process }) => process))].sort(byLane);
  const names = lanes.map((lane) => (typeof lane === 'string' ? lane : width < NARROW ? `c${lane}` : `client ${lane}`));
  const letters = lettersOf(story);
  const margin = Math.max(...names.map((name) => name.length), letters.size === 0 ? 0 : AROUND.length) + 2;
  const columns = width - margin;
  const instants = shown.flatMap(({ fromNs, toNs }) => [fromNs, toNs ?? fromNs]);
  const isOpen = shown.some(({ toNs }) => toNs === undefined);
  const scale = scaleOf(isOpen ? [...instants, openEnd(instants)] : instants, columns);
  const drawn = lanes.flatMap((lane, index) => {
    const bars = shown
      .filter(({ process }) => process === lane)
      .map((operation) => barOf(operation, scale, columns, style));
    return rowsOf(bars, columns).map(
      (row, i) => `${(i === 0 ? (names[index] ?? '') : '').padEnd(margin)}${lineOf(row)}`,
    );
  });
  return [
    ...(all.length > shown.length ? [style.dim(`(${all.length - shown.length} before these are not shown)`)] : []),
    ' '.repeat(margin) + axis(instants, columns, scale, style),
    ...drawn,
    ...marks(letters, scale, margin, style),
    style.dim(legend(shown)),
  ].map((line) => line.trimEnd());
}

/** The end of the bar of an operation that never returned: some time after the last known instant. */
function openEnd(instants: readonly number[]): number {
  const [first, last] = [Math.min(...instants), Math.max(...instants)];
  return last + Math.max(1, (last - first) / 8);
}

/** The letters of the events that are within the time of the picture. */
export function lettersOf({ witness, around }: Pick<Story, 'witness' | 'around'>): ReadonlyMap<ClusterEvent, string> {
  const instants = witness.slice(-MAX_SHOWN).flatMap(({ fromNs, toNs }) => [fromNs, toNs ?? fromNs]);
  const within = around.filter(({ timeNs }) => timeNs > Math.min(...instants) && timeNs < Math.max(...instants));
  return new Map(within.map((event, index) => [event, String.fromCharCode('a'.charCodeAt(0) + index)]));
}

const byLane = (a: number | string, b: number | string): number => {
  if (typeof a !== typeof b) return typeof a === 'number' ? -1 : 1;
  return typeof a === 'number' ? a - Number(b) : a < String(b) ? -1 : 1;
};

function barOf(operation: WitnessOperation, scale: Scale, columns: number, style: Canvas['style']): Bar {
  const { fromNs, toNs, kind, isCulprit, text } = operation;
  const from = scale.columnOf(fromNs);
  const to = toNs === undefined ? columns - 1 : scale.columnOf(toNs);
  const [left, line, right, point] = isCulprit
    ? ['╞', '═', '╡', '╪']
    : kind === undefined
      ? ['├', '─', '┤', '┼']
      : ['┝', '━', '┥', '┿'];
  const glyphs = to <= from ? point : `${left}${line.repeat(to - from - 1)}${toNs === undefined ? '┄' : right}`;
  const paint = isCulprit
    ? (part: string) => style.red(part)
    : kind === undefined
      ? (part: string) => part
      : (part: string) => style.cyan(part);
  return { from, to: Math.max(from, to), glyphs, label: withLines(text, operation.lines), paint };
}

function axis(instants: readonly number[], columns: number, { isStretched }: Scale, style: Canvas['style']): string {
  const [first, last] = [instant(Math.min(...instants)), instant(Math.max(...instants))];
  const note = isStretched && first.length + last.length + 20 <= columns ? 'not to scale' : '';
  const room = columns - first.length - last.length;
  if (first === last || room < 1) return style.dim(first);
  const left = Math.floor((room - note.length) / 2);
  return style.dim(`${first}${' '.repeat(left)}${note}${' '.repeat(room - left - note.length)}${last}`);
}

function marks(
  letters: ReadonlyMap<ClusterEvent, string>,
  scale: Scale,
  margin: number,
  style: Canvas['style'],
): readonly string[] {
  const byColumn = new Map<number, string>();
  for (const [{ timeNs }, letter] of letters) {
    const column = scale.columnOf(timeNs);
    // If two events share a column, the earlier one is marked.
    if (!byColumn.has(column)) byColumn.set(column, letter);
  }
  if (byColumn.size === 0) return [];
  const pieces = [...byColumn].map(([column, text]) => ({
    at: column,
    text,
    paint: (part: string) => style.yellow(part),
  }));
  return [`${AROUND.padEnd(margin)}${lineOf(pieces)}`];
}

function legend(shown: readonly WitnessOperation[]): string {
  return [
    ...(shown.some(({ isCulprit }) => isCulprit) ? ['═ violation'] : []),
    ...(shown.some(({ kind, isCulprit }) => kind !== undefined && !isCulprit) ? ['━ state, not an operation'] : []),
    ...(shown.some(({ toNs }) => toNs === undefined) ? ['┄ never returned'] : []),
  ].join('   ');
}

interface Bar {
  readonly from: number;
  readonly to: number;
  readonly glyphs: string;
  readonly label: string;
  readonly paint: (text: string) => string;
}

interface Piece {
  readonly at: number;
  readonly text: string;
  readonly paint: (text: string) => string;
}

/**
 * Packs the bars of one lane into rows, so that nothing overlaps. The label of a bar is to the right of it, else to the
 * left, else in rows below it.
 */
export function rowsOf(bars: readonly Bar[], columns: number): readonly (readonly Piece[])[] {
  const rows: Piece[][] = [];
  for (const bar of bars) {
    const labelled = labelledBar(bar, columns);
    if (labelled !== undefined) place(rows, [labelled]);
    else place(rows, [{ at: bar.from, text: bar.glyphs, paint: bar.paint }, ...labelBelow(bar, columns)]);
  }
  return rows;
}

/** The bar and its label in one piece; undefined if there is not enough space beside the bar. */
function labelledBar({ from, to, glyphs, label, paint }: Bar, columns: number): Piece | undefined {
  if (label === '') return { at: from, text: glyphs, paint };
  if (to + 2 + label.length <= columns) return { at: from, text: `${glyphs} ${label}`, paint };
  if (from - 1 - label.length >= 0) return { at: from - 1 - label.length, text: `${label} ${glyphs}`, paint };
  return undefined;
}

/** The label, wrapped into the columns of the picture. */
function labelBelow({ from, label, paint }: Bar, columns: number): readonly Piece[] {
  const lines: Piece[] = [];
  for (let rest = label; rest !== '';) {
    const cut =
      rest.length <= columns
        ? rest.length
        : rest.lastIndexOf(' ', columns) > 0
          ? rest.lastIndexOf(' ', columns)
          : columns;
    const text = rest.slice(0, cut);
    lines.push({ at: Math.max(0, Math.min(from, columns - text.length)), text, paint });
    rest = rest.slice(cut).trimStart();
  }
  return lines;
}

/** Places the pieces into consecutive rows, starting at the first row where all of them fit. */
function place(rows: Piece[][], pieces: readonly Piece[]): void {
  for (let top = 0; ; top++) {
    const isFree = pieces.every((piece, i) => (rows[top + i] ?? []).every((other) => areApart(piece, other)));
    if (!isFree) continue;
    pieces.forEach((piece, i) => {
      const row = rows[top + i] ?? [];
      row.push(piece);
      rows[top + i] = row;
    });
    return;
  }
}

function areApart(one: Piece, other: Piece): boolean {
  return one.at + one.text.length + 1 <= other.at || other.at + other.text.length + 1 <= one.at;
}

export function lineOf(pieces: readonly Piece[]): string {
  let line = '';
  let column = 0;
  for (const { at, text, paint } of [...pieces].sort((a, b) => a.at - b.at)) {
    line += ' '.repeat(Math.max(0, at - column)) + paint(text);
    column = Math.max(column, at) + text.length;
  }
  return line;
}

interface Scale {
  columnOf(timeNs: number): number;
  /** Whether close instants were moved apart, so that lengths cannot be compared. */
  readonly isStretched: boolean;
}

/**
 * Maps instants to columns. Different instants get different columns, however close they are, because the picture must
 * show whether one operation returned before another one was invoked. The remaining columns are distributed in
 * proportion to time.
 */
export function scaleOf(instantsNs: readonly number[], columns: number): Scale {
  const instants = [...new Set(instantsNs)].sort((a, b) => a - b);
  const last = Math.max(0, instants.length - 1);
  // If there are more instants than columns, some of them share a column.
  const gap = Math.min(2, Math.max(0, (columns - 1) / Math.max(1, last)));
  const [first = 0, end = first] = [instants[0], instants.at(-1)];
  const spare = Math.max(0, columns - 1 - gap * last);
  const place = (timeNs: number, index: number): number =>
    gap * index + (end === first ? 0 : (spare * (timeNs - first)) / (end - first));
  const places = instants.map(place);
  const isStretched = instants.some((timeNs, index) => {
    const natural = end === first ? 0 : ((columns - 1) * (timeNs - first)) / (end - first);
    return Math.abs(natural - (places[index] ?? 0)) > 1.5;
  });
  return {
    isStretched,
    columnOf(timeNs) {
      const after = instants.findIndex((instant) => instant >= timeNs);
      if (after < 0) return Math.round(places.at(-1) ?? 0);
      const [to = timeNs, from = to] = [instants[after], instants[after - 1]];
      const [right = 0, left = right] = [places[after], places[after - 1]];
      return Math.round(
        to === from || timeNs <= first ? right : left + ((right - left) * (timeNs - from)) / (to - from),
      );
    },
  };
}
