/**
 * A space-time diagram of the messages (Lamport 1978): a row per node and client, and a line from the sending to the
 * receiving of each message. A dropped message ends in a cross. If too many messages are visible, only the dropped ones
 * are drawn, and the selected one.
 */

import { useEffect, useMemo, useState } from 'preact/hooks';
import type uPlot from 'uplot';
import { FATES, type Fate, type MessageLog } from '../../../histories/codecs/messages.ts';
import { countWhile } from '../../core/lists.ts';
import { nsToSeconds, secondsToNs } from '../../core/time.ts';
import { TextField, useChosenMessages } from './filter-bar.tsx';
import type { ChosenMessages } from './filters.ts';
import { type Page, usePage } from './page.ts';
import { NO_LINES, Plot, type PlotSpec, rowAxis, rowGeometry, rowScale, timeOf, xOf } from './plot.tsx';
import { messageLines, SelectedMessage } from './selected-message.tsx';
import { usePromise } from './store.ts';
import type { Palette } from './theme.ts';
import { count, instant } from './words.ts';

const TALLEST = 560;
const AXIS_HEIGHT = 36;
/** With more messages only the dropped ones are drawn, because the lines would cover the whole plot. */
const MAX_DRAWN = 1_500;
/** The number of messages that are still readable one by one. */
const READABLE = 250;
const REACH_PIXELS = 8;

export function Diagram() {
  const { run } = usePage();
  const log = usePromise(run.messages);
  if (run.report.messages === undefined)
    return <p class="empty">This run has no recorded messages. Only simulated runs record them.</p>;
  return log === undefined ? <p class="loading">Reading the messages.</p> : <Messages log={log} />;
}

function Messages({ log: all }: { readonly log: MessageLog }) {
  const page = usePage();
  const log = useChosenMessages(all);
  const [hasClients, setHasClients] = useState(true);
  const rows = useMemo(() => rowsOf(log, page, hasClients), [log, page, hasClients]);
  const spec = useMemo(() => diagramSpec(log, rows, page), [log, rows, page]);
  const pitch = pitchOf(rows);
  return (
    <>
      <div class="toolbar">
        <TextField />
        <Zoomer log={log} />
        <label>
          <input type="checkbox" checked={hasClients} onChange={() => setHasClients(!hasClients)} /> show clients
        </label>
      </div>
      <ul class="legend">
        {log.names.map((name, at) => (
          <li key={name}>
            <span class={`swatch kind-${at % 8}`} /> {name === '' ? 'message' : name}
          </li>
        ))}
        <li>
          <span class="swatch dropped" /> dropped ✕
        </li>
      </ul>
      <Plot label="Messages between nodes and clients" height={rows.labels.length * pitch + AXIS_HEIGHT} spec={spec} />
      <SelectedMessage all={all} chosen={log} />
    </>
  );
}

/** The number of visible messages, and a button that zooms in until they are readable. */
function Zoomer({ log }: { readonly log: MessageLog }) {
  const { run, view } = usePage();
  const [, redraw] = useState(0);
  useEffect(() => view.subscribe(() => redraw((n) => n + 1)), [view]);
  const head = run.report.messages;
  const [from, to] = sentWithin(log, view);
  const isPart = head !== undefined && head.count < head.of;
  const zoomIn = (): void => {
    const middle = lowerBound(log.sentNs, secondsToNs((view.min + view.max) / 2));
    const half = Math.floor(0.4 * READABLE);
    const at = (place: number): number => nsToSeconds(log.sentNs[Math.min(Math.max(place, 0), log.count - 1)] ?? 0);
    view.show(at(middle - half), at(middle + half));
  };
  return (
    <>
      <span role="status">
        {count(to - from, 'messages')} in the visible time
        {to - from > MAX_DRAWN ? '. These are too many to draw, so only dropped messages are shown.' : '.'}
        {isPart &&
          ` This report has only the messages from ${instant(head.fromNs)} to ${instant(head.toNs)}, ${count(head.count, 'messages')} of ${count(head.of, 'messages')}.`}
      </span>
      {to - from > READABLE && (
        <button type="button" onClick={zoomIn}>
          Zoom in to read them
        </button>
      )}
    </>
  );
}

interface Rows {
  readonly labels: readonly string[];
  /** The row of each endpoint; -1 if it is hidden. */
  readonly of: Int16Array;
}

/** First the nodes, then the client threads. All processes of a thread share a row. */
function rowsOf({ endpoints }: MessageLog, { run }: Page, hasClients: boolean): Rows {
  const threads = run.operations?.rows ?? 1;
  const labelOf = (name: string): string => {
    const [, process] = /^c(\d+)$/.exec(name) ?? [];
    return process === undefined ? name : `client ${Number(process) % threads}`;
  };
  const isClient = (label: string): boolean => label.startsWith('client ');
  const labels = [...new Set(endpoints.map(labelOf))]
    .filter((label) => hasClients || !isClient(label))
    .sort((a, b) => Number(isClient(a)) - Number(isClient(b)) || a.localeCompare(b, 'en', { numeric: true }));
  return { labels, of: Int16Array.from(endpoints, (name) => labels.indexOf(labelOf(name))) };
}

const pitchOf = ({ labels }: Rows): number => Math.min(44, Math.max(14, TALLEST / Math.max(1, labels.length)));

function diagramSpec(log: ChosenMessages, rows: Rows, { message: selected }: Page): PlotSpec {
  const arrows = new Arrows();
  const find = (u: uPlot, x: number, y: number): number | undefined =>
    arrows.at(canvasX(u, x), canvasY(u, y), REACH_PIXELS * devicePixelRatio);
  return {
    ...NO_LINES,
    y: rowScale(rows.labels.length),
    yAxis: () => rowAxis(rows.labels, pitchOf(rows)),
    draw(u, colours) {
      const { top, height, pixelRatio } = rowGeometry(u, rows.labels.length);
      const x = xOf(u);
      const y = (endpoint: number): number => top(rows.of[endpoint] ?? 0) + height / 2;
      u.ctx.strokeStyle = colours.grid;
      u.ctx.lineWidth = pixelRatio;
      u.ctx.beginPath();
      for (let row = 0; row < rows.labels.length; row++) {
        u.ctx.moveTo(u.bbox.left, top(row) + height / 2);
        u.ctx.lineTo(u.bbox.left + u.bbox.width, top(row) + height / 2);
      }
      u.ctx.stroke();
      const [first, to] = sentWithin(log, timeOf(u));
      const isCrowded = to - first > MAX_DRAWN;
      const [from] = rangeOf(log, timeOf(u));
      const marked = log.numbers.indexOf(selected.value ?? -1);
      arrows.clear();
      for (let message = from; message < to; message++) {
        const fate = FATES[log.fate[message] ?? 0] ?? 'in flight';
        const isDropped = fate === 'cut' || fate === 'loss' || fate === 'nobody';
        if (isCrowded && !isDropped && message !== marked) continue;
        const [sender, receiver] = [log.from[message] ?? 0, log.to[message] ?? 0];
        if ((rows.of[sender] ?? -1) < 0 || (rows.of[receiver] ?? -1) < 0) continue;
        const sentX = x(nsToSeconds(log.sentNs[message] ?? 0));
        const endX = fate === 'in flight' ? u.bbox.left + u.bbox.width : x(nsToSeconds(log.endNs[message] ?? 0));
        const end = { x: Math.max(endX, sentX), y: y(receiver) };
        arrows.add({ message, kind: log.name[message] ?? 0, fate, start: { x: sentX, y: y(sender) }, end });
      }
      for (const { message, timeNs } of log.duplicates) {
        if (message < from || message >= to || isCrowded) continue;
        const [sender, receiver] = [log.from[message] ?? 0, log.to[message] ?? 0];
        if ((rows.of[sender] ?? -1) < 0 || (rows.of[receiver] ?? -1) < 0) continue;
        const start = { x: x(nsToSeconds(log.sentNs[message] ?? 0)), y: y(sender) };
        const end = { x: x(nsToSeconds(timeNs)), y: y(receiver) };
        arrows.add({ message, kind: log.name[message] ?? 0, fate: 'delivered', start, end });
      }
      arrows.draw(u.ctx, colours, pixelRatio);
      arrows.mark(u.ctx, marked, colours, pixelRatio);
    },
    hover(u, x, y) {
      const message = find(u, x, y);
      return message === undefined ? undefined : messageLines(log, message);
    },
    tap: (u, x, y) => selected.set(log.numbers[find(u, x, y) ?? -1]),
  };
}

const canvasX = ({ bbox }: uPlot, x: number): number => bbox.left + x * devicePixelRatio;
const canvasY = ({ bbox }: uPlot, y: number): number => bbox.top + y * devicePixelRatio;

function sentWithin(log: MessageLog, { min, max }: { min: number; max: number }): [from: number, to: number] {
  return [lowerBound(log.sentNs, secondsToNs(min)), lowerBound(log.sentNs, secondsToNs(max))];
}

/**
 * The messages that were in flight during this time, as a range of indexes. Messages that were sent more than half of
 * the visible time earlier are left out.
 */
function rangeOf(log: MessageLog, { min, max }: { min: number; max: number }): [from: number, to: number] {
  return sentWithin(log, { min: min - 0.5 * (max - min), max });
}

function lowerBound(times: Float64Array, ns: number): number {
  return countWhile(times, (time) => time < ns);
}

interface Point {
  readonly x: number;
  readonly y: number;
}

interface Arrow {
  readonly message: number;
  /** The kind of the message, which determines its colour. */
  readonly kind: number;
  readonly fate: Fate;
  readonly start: Point;
  /** Where the message arrived, or would have arrived if it had not been dropped. */
  readonly end: Point;
}

/** With more messages than this, lines have no arrowheads, because these would cover everything. */
const MAX_HEADS = 400;
/** The line of a dropped message ends after this share of its way. */
const DROPPED_SHARE = 0.55;
/** The minimum width of a dropped message, because one that is dropped at once would be a vertical line. */
const DROPPED_PIXELS = 14;

/** The visible messages as lines in pixels of the canvas: draws them, and finds the nearest one to a position. */
class Arrows {
  #arrows: Arrow[] = [];

  clear(): void {
    this.#arrows = [];
  }

  add(arrow: Arrow): void {
    this.#arrows.push(isDropped(arrow) ? { ...arrow, end: stump(arrow) } : arrow);
  }

  draw(ctx: CanvasRenderingContext2D, colours: Palette, pixelRatio: number): void {
    ctx.lineWidth = (this.#arrows.length > MAX_HEADS ? 0.8 : 1.3) * pixelRatio;
    const kinds = new Set(this.#arrows.map(({ kind }) => kind));
    for (const kind of kinds) {
      const ofKind = this.#arrows.filter((arrow) => arrow.kind === kind && !isDropped(arrow));
      ctx.strokeStyle = colours.kinds[kind % colours.kinds.length] ?? '';
      ctx.fillStyle = ctx.strokeStyle;
      stroke(ctx, ofKind);
      if (this.#arrows.length <= MAX_HEADS) for (const { start, end } of ofKind) head(ctx, start, end, 6 * pixelRatio);
    }
    const dropped = this.#arrows.filter(isDropped);
    ctx.strokeStyle = colours.dropped;
    ctx.fillStyle = colours.dropped;
    if (dropped.length > MAX_HEADS) {
      // Too many lines would overlap, so only their end points are drawn.
      const size = 2 * pixelRatio;
      for (const { end } of dropped) ctx.fillRect(end.x - size / 2, end.y - size / 2, size, size);
      return;
    }
    stroke(ctx, dropped);
    ctx.lineWidth = 1.8 * pixelRatio;
    ctx.beginPath();
    for (const { end } of dropped) cross(ctx, end, 4 * pixelRatio);
    ctx.stroke();
  }

  mark(ctx: CanvasRenderingContext2D, message: number, colours: Palette, pixelRatio: number): void {
    const own = this.#arrows.filter((arrow) => arrow.message === message);
    ctx.strokeStyle = colours.selected;
    ctx.fillStyle = colours.selected;
    ctx.lineWidth = 3 * pixelRatio;
    stroke(ctx, own);
    for (const arrow of own) if (!isDropped(arrow)) head(ctx, arrow.start, arrow.end, 12 * pixelRatio);
  }

  at(x: number, y: number, reach: number): number | undefined {
    let [nearest, best] = [undefined as number | undefined, reach];
    for (const { message, start, end } of this.#arrows) {
      const away = distance(x, y, start, end);
      if (away <= best) [nearest, best] = [message, away];
    }
    return nearest;
  }
}

const isDropped = ({ fate }: Arrow): boolean => fate === 'cut' || fate === 'loss' || fate === 'nobody';

function stump({ start, end }: Arrow): Point {
  const x = Math.max(end.x, start.x + DROPPED_PIXELS);
  return { x: start.x + DROPPED_SHARE * (x - start.x), y: start.y + DROPPED_SHARE * (end.y - start.y) };
}

function stroke(ctx: CanvasRenderingContext2D, arrows: readonly Arrow[]): void {
  ctx.beginPath();
  for (const { start, end } of arrows) {
    ctx.moveTo(start.x, start.y);
    ctx.lineTo(end.x, end.y);
  }
  ctx.stroke();
}

function head(ctx: CanvasRenderingContext2D, start: Point, end: Point, size: number): void {
  const angle = Math.atan2(end.y - start.y, end.x - start.x);
  ctx.beginPath();
  ctx.moveTo(end.x, end.y);
  ctx.lineTo(end.x - size * Math.cos(angle - 0.4), end.y - size * Math.sin(angle - 0.4));
  ctx.lineTo(end.x - size * Math.cos(angle + 0.4), end.y - size * Math.sin(angle + 0.4));
  ctx.fill();
}

function cross(ctx: CanvasRenderingContext2D, { x, y }: Point, size: number): void {
  ctx.moveTo(x - size, y - size);
  ctx.lineTo(x + size, y + size);
  ctx.moveTo(x - size, y + size);
  ctx.lineTo(x + size, y - size);
}

function distance(x: number, y: number, a: Point, b: Point): number {
  const [dx, dy] = [b.x - a.x, b.y - a.y];
  const length = dx * dx + dy * dy;
  const share = length === 0 ? 0 : Math.min(1, Math.max(0, ((x - a.x) * dx + (y - a.y) * dy) / length));
  return Math.hypot(x - a.x - share * dx, y - a.y - share * dy);
}
