/**
 * The plot of all operations over time, one row per client thread. Operations have tooltips and can be selected. The
 * witness of a violation is visible at every zoom level.
 */

import { useEffect, useMemo, useRef } from 'preact/hooks';
import type uPlot from 'uplot';
import { countWhile } from '../../core/lists.ts';
import { nsToSeconds, secondsToNs } from '../../core/time.ts';
import type { Story } from '../../explain/story.ts';
import { KINDS } from '../html/data.ts';
import type { Operations } from '../html/operations.ts';
import { type OperationList, OUTCOME_WORDS, timesOf } from './data.ts';
import { useChosenOperations } from './filter-bar.tsx';
import { type Page, useOperationList, usePage } from './page.ts';
import { NO_LINES, Plot, type PlotSpec, rowAt, rowAxis, rowGeometry, rowScale, textIn, timeOf, xOf } from './plot.tsx';
import { FONT } from './plot-frame.ts';
import type { Palette } from './theme.ts';
import { AFFECTED_WORDS } from './violation-layout.ts';
import { clientText, instant, lengthOf } from './words.ts';

const TALLEST = 620;
const AXIS_HEIGHT = 36;
const REACH_PIXELS = 6;

const heightOfRow = (rows: number): number => Math.min(24, Math.max(3, TALLEST / rows));

export function Timeline({ operations }: { readonly operations: Operations }) {
  const page = usePage();
  const list = useRef<OperationList | undefined>(undefined);
  const loaded = useOperationList();
  useEffect(() => {
    list.current = loaded;
    // Redraws the bars with their texts, which were not available before.
    if (loaded !== undefined) page.view.show(page.view.min, page.view.max);
  }, [loaded, page]);
  const chosen = useChosenOperations(operations, loaded);
  const spec = useMemo(() => timelineSpec(chosen, page, () => list.current), [chosen, page]);
  const height = Math.round(operations.rows * heightOfRow(operations.rows)) + AXIS_HEIGHT;
  const label = `Timeline of ${chosen.count} operations in ${operations.rows} client threads`;
  return <Plot label={label} height={height} spec={spec} />;
}

export function operationLines(list: OperationList | undefined, operations: Operations, at: number): string[] {
  const { fromNs: from, toNs: to } = list?.timesOf(at) ?? timesOf(operations, at, new Map());
  const kind = KINDS[operations.kind[at] ?? 0] ?? 'invoke';
  const end = kind === 'invoke' ? 'never returned' : `${instant(to)}, ${lengthOf(from, to)}`;
  const error = list?.error(at);
  return [
    list?.text(at) ?? operations.fs[operations.f[at] ?? 0] ?? '',
    `client ${clientText(operations.process[at] ?? 0, operations)}, ${operations.line ? `line ${operations.line[at]}` : `operation ${operations.id[at]}`}`,
    `${instant(from)} to ${end}`,
    ...(kind === 'ok' ? [] : [OUTCOME_WORDS[kind]]),
    ...(error === undefined ? [] : [error]),
  ];
}

function timelineSpec(operations: Operations, page: Page, list: () => OperationList | undefined): PlotSpec {
  const { rows } = operations;
  const labels = Array.from({ length: rows }, (_, row) => rowLabel(operations.clients?.labels[row] ?? String(row)));
  const find = (u: uPlot, x: number, y: number): number | undefined => {
    const reach = u.posToVal(REACH_PIXELS, 'x') - u.posToVal(0, 'x');
    return operationAt(operations, rowAt(u, y, rows), u.posToVal(x, 'x'), reach);
  };
  return {
    ...NO_LINES,
    y: rowScale(rows),
    yAxis: () => rowAxis(labels, heightOfRow(rows)),
    draw(u, colours) {
      const frame = { ...rowGeometry(u, rows), ...timeOf(u), x: xOf(u) };
      drawHolds(u.ctx, page, operations, frame, colours);
      const byKind = KINDS.map((kind) => (kind === 'invoke' ? colours.info : colours[kind]));
      const wide = drawBars(u.ctx, operations, frame, [...byKind, colours.affected], page.affected);
      if (frame.height >= 10 * frame.pixelRatio) drawTexts(u.ctx, wide, list(), colours, frame.pixelRatio);
      drawMarks(u.ctx, page, operations, frame, list(), colours);
    },
    hover(u, x, y) {
      const at = find(u, x, y);
      if (at === undefined) return undefined;
      const how = page.affected.has(at) ? page.run.report.affected?.how : undefined;
      return [...operationLines(list(), operations, at), ...(how === undefined ? [] : [AFFECTED_WORDS[how]])];
    },
    tap: (u, x, y) => page.selected.set(find(u, x, y)),
  };
}

/** The axis has room for about nine characters. */
const rowLabel = (name: string): string => (/^\d{1,2}$/.test(name) ? `client ${name}` : name);

const MAX_TEXTS = 600;

function drawTexts(
  ctx: CanvasRenderingContext2D,
  bars: readonly WideBar[],
  list: OperationList | undefined,
  colours: Palette,
  pixelRatio: number,
): void {
  if (list === undefined || bars.length > MAX_TEXTS) return;
  ctx.font = scaled(FONT, pixelRatio);
  ctx.fillStyle = colours.onBar;
  ctx.textBaseline = 'middle';
  for (const [at, { operation, left, width, middle }] of bars.entries()) {
    // Operations in one row overlap if the numbers of their processes are not those of one thread.
    const next = bars[at + 1];
    textIn(
      ctx,
      list.text(operation),
      left,
      next?.middle === middle ? Math.min(width, next.left - left) : width,
      middle,
    );
  }
}

type MarkFrame = ReturnType<typeof rowGeometry> & { x(seconds: number): number };

/** The times in which clients held locks, drawn behind their operations. */
function drawHolds(
  ctx: CanvasRenderingContext2D,
  { run }: Page,
  operations: Operations,
  { x, top, height }: MarkFrame,
  colours: Palette,
): void {
  ctx.fillStyle = colours.held;
  for (const { id, fromNs, toNs } of holdsOf(run.report.story)) {
    const left = x(nsToSeconds(fromNs));
    const right = x(nsToSeconds(toNs ?? run.report.endNs));
    ctx.fillRect(left, top(operations.row[operations.id.indexOf(id)] ?? 0), Math.max(1, right - left), height);
  }
}

export const holdsOf = ({ witness }: Story) => witness.filter(({ kind }) => kind === 'holding');

/** The witness and the selected operation, with a minimum width so that they are always visible. */
function drawMarks(
  ctx: CanvasRenderingContext2D,
  { run, witness, affected, selected }: Page,
  operations: Operations,
  { x, top, height, pixelRatio }: MarkFrame,
  list: OperationList | undefined,
  colours: Palette,
): void {
  const box = (at: number) => {
    const left = Math.round(x(nsToSeconds(operations.callNs[at] ?? 0)));
    const right = Math.round(x(nsToSeconds(operations.endNs[at] ?? 0)));
    return { left, width: Math.max(4 * pixelRatio, right - left), y: top(operations.row[at] ?? 0) };
  };
  ctx.font = scaled(`600 ${FONT}`, pixelRatio);
  ctx.textBaseline = 'middle';
  for (const [at, isCulprit] of witness) {
    const { left, width, y } = box(at);
    // Some checkers blame the lost write itself.
    const isAffected = affected.has(at) && (!isCulprit || run.report.affected?.how === 'lost');
    ctx.fillStyle = isAffected ? colours.affected : isCulprit ? colours.culprit : colours.witness;
    ctx.fillRect(left, y, width, height);
    ctx.fillStyle = colours.onMark;
    if (list !== undefined && height >= 10 * pixelRatio) textIn(ctx, list.text(at), left, width, y + height / 2);
  }
  if (selected.value === undefined) return;
  const { left, width, y } = box(selected.value);
  ctx.strokeStyle = colours.selected;
  ctx.lineWidth = 2 * pixelRatio;
  ctx.strokeRect(left - pixelRatio, y - pixelRatio, width + 2 * pixelRatio, height + 2 * pixelRatio);
}

/** Scales the size of a CSS font to pixels of the canvas. */
export const scaled = (font: string, pixelRatio: number): string =>
  font.replace(/([\d.]+)px/, (_, size: string) => `${Number(size) * pixelRatio}px`);

/**
 * The first operation of a row that ends at this instant or later. Binary search, because the operations of a row are
 * sorted.
 */
function firstAfter({ endNs }: Operations, row: Int32Array, ns: number): number {
  return countWhile(row, (operation) => (endNs[operation] ?? 0) < ns);
}

interface Frame {
  readonly min: number;
  readonly max: number;
  x(seconds: number): number;
  top(row: number): number;
  readonly height: number;
  readonly pixelRatio: number;
}

/** A bar that is wide enough for text. */
interface WideBar {
  readonly operation: number;
  readonly left: number;
  readonly width: number;
  readonly middle: number;
}

/** Operations that the violation affects are drawn as one more kind, after those of KINDS. */
const AFFECTED = KINDS.length;
/** The priority of each kind if several operations share a pixel. Of the outcomes, `info` has the highest. */
export const SEVERITY = [2, 0, 1, 3, 4] as const;

/**
 * Draws the visible operations, and returns those that are wide enough for text. A hundred thousand operations can
 * share a few thousand pixels, so operations on the same pixel are drawn once, in the colour with the highest priority.
 */
function drawBars(
  ctx: CanvasRenderingContext2D,
  operations: Operations,
  frame: Frame,
  colours: readonly string[],
  affected: ReadonlySet<number>,
): readonly WideBar[] {
  const bars = new Bars();
  const wide: WideBar[] = [];
  const { min, max, x, top, height, pixelRatio } = frame;
  const [minNs, maxNs] = [secondsToNs(min), secondsToNs(max)];
  const [leftmost, rightmost] = [x(min) - 2, x(max) + 2];
  const widest = 30 * pixelRatio;
  operations.ofRow.forEach((row, number) => {
    const y = top(number);
    bars.begin(y);
    for (let at = firstAfter(operations, row, minNs); at < row.length; at++) {
      const operation = row[at] ?? 0;
      const callNs = operations.callNs[operation] ?? 0;
      if (callNs > maxNs) break;
      const left = Math.max(leftmost, x(nsToSeconds(callNs)));
      const right = Math.min(rightmost, x(nsToSeconds(operations.endNs[operation] ?? 0)));
      const from = Math.round(left);
      const width = Math.max(1, Math.round(right) - from);
      bars.add(from, width, affected.has(operation) ? AFFECTED : (operations.kind[operation] ?? 0));
      if (width > widest) wide.push({ operation, left: from, width, middle: y + height / 2 });
    }
    bars.end();
  });
  colours.forEach((colour, kind) => {
    ctx.fillStyle = colour;
    bars.each(kind, (left, y, width) => ctx.fillRect(left, y, width, height));
  });
  return wide;
}

/** Collects bars by outcome, and joins narrow bars that touch each other. */
class Bars {
  readonly #ofKind: number[][] = SEVERITY.map(() => []);
  #y = 0;
  #left = 0;
  #right = -1;
  #kind = -1;

  begin(y: number): void {
    this.#y = y;
    this.#kind = -1;
    this.#right = -1;
  }

  add(left: number, width: number, kind: number): void {
    const isNarrow = width <= 2;
    if (this.#kind >= 0 && isNarrow && left < this.#right) {
      // The pixel is used already: the outcome with the higher priority gets it.
      if ((SEVERITY[kind] ?? 0) > (SEVERITY[this.#kind] ?? 0)) {
        this.#right = left;
        this.end();
        this.#start(left, width, kind);
      } else this.#right = Math.max(this.#right, left + width);
    } else if (this.#kind === kind && isNarrow && left <= this.#right) this.#right = left + width;
    else {
      this.end();
      this.#start(left, width, kind);
    }
  }

  end(): void {
    if (this.#kind >= 0 && this.#right > this.#left) {
      this.#ofKind[this.#kind]?.push(this.#left, this.#y, this.#right - this.#left);
    }
    this.#kind = -1;
  }

  each(kind: number, draw: (left: number, y: number, width: number) => void): void {
    const bars = this.#ofKind[kind] ?? [];
    for (let i = 0; i < bars.length; i += 3) draw(bars[i] ?? 0, bars[i + 1] ?? 0, bars[i + 2] ?? 0);
  }

  #start(left: number, width: number, kind: number): void {
    // Wide bars that touch get a gap of one pixel.
    this.#left = this.#right === left && width > 4 ? left + 1 : left;
    this.#right = left + width;
    this.#kind = kind;
  }
}

/** The operation of a row at an instant, or else the nearest one within `reachSeconds`. */
function operationAt(operations: Operations, row: number, seconds: number, reachSeconds: number): number | undefined {
  const ofRow = operations.ofRow[row];
  if (ofRow === undefined) return undefined;
  const ns = secondsToNs(seconds);
  const first = firstAfter(operations, ofRow, ns);
  const near = [ofRow[first - 1], ofRow[first]].filter((one) => one !== undefined);
  const away = (one: number): number =>
    Math.max((operations.callNs[one] ?? 0) - ns, ns - (operations.endNs[one] ?? 0), 0);
  const [nearest] = near.sort((a, b) => away(a) - away(b));
  return nearest !== undefined && away(nearest) <= secondsToNs(reachSeconds) ? nearest : undefined;
}
