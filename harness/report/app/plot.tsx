/**
 * The component for all plots of the report. They share the visible time, the cursor and the gestures, and shade the
 * faults in the background. uPlot draws axes and lines; a plot draws everything else, such as bars and messages, in its
 * `draw` function.
 */
import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import { nsToSeconds } from '../../core/time.ts';
import { type Page, type TimeWindow, usePage } from './page.ts';
import { axisLook, FONT, keepWidth, measureIn, NARROW_AXIS_WIDTH, widthOf } from './plot-frame.ts';
import { useObservable } from './store.ts';
import { shortened } from './text-fit.ts';
import { type Palette, palette } from './theme.ts';
import { tick } from './words.ts';

interface PlotProps {
  /** The description for screen readers. */
  readonly label: string;
  readonly height: number;
  readonly spec: PlotSpec;
}

/** The plot is rebuilt whenever this object changes, so callers must memoize it. */
export interface PlotSpec {
  readonly data: uPlot.AlignedData;
  series(colours: Palette): uPlot.Series[];
  readonly y: uPlot.Scale;
  yAxis?(colours: Palette): uPlot.Axis;
  /** Called after everything else is drawn. Coordinates are pixels of the canvas; the plot area is clipped. */
  draw?(u: uPlot, colours: Palette): void;
  /** The lines of the tooltip for a position, in CSS pixels from the corner of the plot area. */
  hover?(u: uPlot, x: number, y: number): readonly string[] | undefined;
  tap?(u: uPlot, x: number, y: number): void;
}

export function Plot({ label, height, spec }: PlotProps) {
  const page = usePage();
  const place = useRef<HTMLDivElement>(null);
  const scheme = useObservable(page.scheme);
  useEffect(() => {
    const element = place.current;
    if (element === null) return;
    return mount(element, { height, spec }, page);
    // `scheme` is a dependency because `mount` reads the colours of the current scheme.
  }, [page, spec, height, scheme]);
  return <div class="plot" ref={place} role="img" aria-label={label} style={{ minHeight: `${height}px` }} />;
}

/** Returns a function that removes the plot. */
function mount(element: HTMLElement, { height, spec }: Pick<PlotProps, 'height' | 'spec'>, page: Page): () => void {
  const { view, tip } = page;
  const colours = palette();
  const look = axisLook(colours, widthOf(element));
  const u = new uPlot(
    {
      width: widthOf(element),
      height,
      legend: { show: false },
      padding: [6, 12, 0, 0],
      cursor: {
        sync: { key: 'time', scales: ['x', null] },
        y: false,
        points: { show: false },
        drag: { x: true, y: false, setScale: false },
        bind: {
          // uPlot handles only drags with Shift, which select a time. Other drags move the time, see attachGestures.
          mousedown: (_u, _target, handle) => (event) => (event.shiftKey ? handle(event) : null),
          dblclick: () => () => null,
        },
      },
      scales: { x: { time: false, range: () => [view.min, view.max] }, y: { ...spec.y } },
      axes: [
        {
          ...look.x,
          values: (_u, splits, _axis, _space, step) => splits.map((seconds) => tick(seconds, step)),
        },
        { ...look.y, ...spec.yAxis?.(colours) },
      ],
      series: [{}, ...spec.series(colours)],
      hooks: {
        drawClear: [(self) => drawFaults(self, page, colours)],
        draw: [(self) => clipped(self, () => spec.draw?.(self, colours))],
        setSelect: [(self) => select(self, page)],
      },
    },
    spec.data,
    element,
  );
  const detach = attachGestures(u.over, view, (x, y) => spec.tap?.(u, x, y));
  const off = new AbortController();
  const { signal } = off;
  const hover = (event: PointerEvent): void => {
    const { left, top } = u.over.getBoundingClientRect();
    const lines = spec.hover?.(u, event.clientX - left, event.clientY - top);
    tip.set(lines && { clientX: event.clientX, clientY: event.clientY, lines });
  };
  u.over.addEventListener('pointermove', hover, { signal });
  u.over.addEventListener('pointerdown', hover, { signal });
  u.over.addEventListener('pointerleave', () => tip.set(undefined), { signal });
  const stopFollowing = follow(u, element, page);
  const stopResizing = keepWidth(u, element, height);
  return () => {
    off.abort();
    detach();
    stopFollowing();
    stopResizing();
    u.destroy();
  };
}

/**
 * Redraws the plot when the visible time or the selection changes. A plot outside the viewport is redrawn when it
 * appears.
 */
function follow(u: uPlot, element: HTMLElement, { view, selected, message }: Page): () => void {
  let isVisible = true;
  let isStale = false;
  const show = (): void => {
    isStale = !isVisible;
    if (isVisible) u.setScale('x', { min: view.min, max: view.max });
  };
  const observer = new IntersectionObserver(([entry]) => {
    isVisible = entry?.isIntersecting ?? true;
    if (isStale) show();
  });
  observer.observe(element);
  const ends = [...[view, selected, message].map((source) => source.subscribe(show)), () => observer.disconnect()];
  return () => {
    for (const end of ends) end();
  };
}

function select(u: uPlot, { view }: Page): void {
  const { left, width } = u.select;
  if (width > 2) view.show(u.posToVal(left, 'x'), u.posToVal(left + width, 'x'));
  u.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
}

function drawFaults(u: uPlot, { run }: Page, colours: Palette): void {
  const { ctx, bbox } = u;
  const x = xOf(u);
  clipped(u, () => {
    for (const { fromNs, toNs, lasts } of run.report.faults) {
      // A line in the pale colour of the bands would be invisible.
      ctx.fillStyle = lasts ? colours.fault : colours.faultBar;
      const [left, right] = [x(nsToSeconds(fromNs)), x(nsToSeconds(toNs))];
      if (right >= bbox.left && left <= bbox.left + bbox.width) {
        ctx.fillRect(left, bbox.top, lasts ? Math.max(right - left, 1) : 1, bbox.height);
      }
    }
  });
}

function clipped({ ctx, bbox }: uPlot, draw: () => void): void {
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left, bbox.top, bbox.width, bbox.height);
  ctx.clip();
  draw();
  ctx.restore();
}

/** The time that a plot shows. It can differ from the page's time while the plot is outside the viewport. */
export function timeOf({ scales }: uPlot): { readonly min: number; readonly max: number } {
  return { min: scales.x?.min ?? 0, max: scales.x?.max ?? 1 };
}

/** Converts seconds to pixels of the canvas. */
export function xOf(u: uPlot): (seconds: number) => number {
  const { min, max } = timeOf(u);
  const { left, width } = u.bbox;
  const scale = width / (max - min);
  return (seconds) => left + (seconds - min) * scale;
}

type Tap = (x: number, y: number) => void;

const TAP_PIXELS = 5;
const WHEEL_ZOOM = 0.01;

/**
 * Handles pointer gestures on a plot: drag to move, pinch or Ctrl and wheel to zoom, scroll sideways to move,
 * double-click to zoom in, tap to select. Vertical scrolling is left to the page. Returns a function that removes the
 * listeners.
 */
function attachGestures(area: HTMLElement, view: TimeWindow, tap: Tap): () => void {
  const pointers = new Map<number, { x: number; y: number }>();
  let start: { x: number; y: number } | undefined;
  const width = (): number => Math.max(1, area.clientWidth);
  const timeAt = (clientX: number): number => {
    const share = (clientX - area.getBoundingClientRect().left) / width();
    return view.min + share * (view.max - view.min);
  };

  const down = (event: PointerEvent): void => {
    if (event.button !== 0 || event.shiftKey) return;
    pointers.set(event.pointerId, { x: event.clientX, y: event.clientY });
    start = pointers.size === 1 ? { x: event.clientX, y: event.clientY } : undefined;
  };
  const move = (event: PointerEvent): void => {
    const last = pointers.get(event.pointerId);
    if (last === undefined) return;
    const [other] = [...pointers].filter(([id]) => id !== event.pointerId).map(([, place]) => place);
    if (other !== undefined) {
      const [before, now] = [Math.abs(last.x - other.x), Math.abs(event.clientX - other.x)];
      if (before > 1 && now > 1) view.zoom(before / now, timeAt((event.clientX + other.x) / 2));
    } else if (start === undefined || Math.abs(event.clientX - start.x) > TAP_PIXELS) {
      // The pointer is captured only after it has moved, because until then it may be a tap.
      if (start !== undefined) area.setPointerCapture(event.pointerId);
      start = undefined;
      view.pan((last.x - event.clientX) / width());
    } else return;
    pointers.set(event.pointerId, { x: event.clientX, y: event.clientY });
  };
  const up = (event: PointerEvent): void => {
    pointers.delete(event.pointerId);
    if (start === undefined || event.type !== 'pointerup') return;
    start = undefined;
    const { left, top } = area.getBoundingClientRect();
    tap(event.clientX - left, event.clientY - top);
  };
  const wheel = (event: WheelEvent): void => {
    const sideways = event.shiftKey ? event.deltaY : event.deltaX;
    if (event.ctrlKey || event.metaKey) view.zoom(Math.exp(event.deltaY * WHEEL_ZOOM), timeAt(event.clientX));
    else if (Math.abs(sideways) > Math.abs(event.shiftKey ? 0 : event.deltaY)) view.pan(sideways / width());
    else return;
    event.preventDefault();
  };
  const double = (event: MouseEvent): void => view.zoom(1 / 4, timeAt(event.clientX));

  const off = new AbortController();
  const { signal } = off;
  area.addEventListener('pointerdown', down, { signal });
  area.addEventListener('pointermove', move, { signal });
  area.addEventListener('pointerup', up, { signal });
  area.addEventListener('pointercancel', up, { signal });
  area.addEventListener('wheel', wheel, { signal, passive: false });
  area.addEventListener('dblclick', double, { signal });
  return () => off.abort();
}

/** The y scale of a plot with rows (clients, nodes, nemeses), which are numbered from 0 at the top. */
export function rowScale(rows: number): uPlot.Scale {
  return { dir: -1, auto: false, range: () => [0, Math.max(1, rows)] };
}

/** Labels at the middle of the rows. If the rows are too low for text, only every n-th row has a label. */
export function rowAxis(labels: readonly string[], heightOfRow: number): uPlot.Axis {
  const every = Math.max(1, Math.ceil(14 / heightOfRow));
  const shown = labels.map((_, row) => row).filter((row) => row % every === 0);
  // Long names of nodes differ at their ends.
  const measure = measureIn(FONT);
  const backwards = (text: string): string => [...text].reverse().join('');
  const fitting = labels.map((label) => backwards(shortened(backwards(label), NARROW_AXIS_WIDTH - 6, measure)));
  return {
    splits: () => shown.map((row) => row + 0.5),
    values: (_u, splits) => splits.map((at) => fitting[Math.floor(at)] ?? ''),
    grid: { show: false },
    ticks: { show: false },
    gap: 6,
    filter: (_u, splits) => splits,
  };
}

/** The row at a y coordinate of the plot area, in CSS pixels. */
export function rowAt(u: uPlot, y: number, rows: number): number {
  return Math.min(rows - 1, Math.max(0, Math.floor((y / u.over.clientHeight) * rows)));
}

export interface RowGeometry {
  /** The top of a row's bar and its height, in pixels of the canvas. */
  top(row: number): number;
  readonly height: number;
  readonly pixelRatio: number;
}

export function rowGeometry({ bbox }: uPlot, rows: number): RowGeometry {
  const pixelRatio = devicePixelRatio;
  const pitch = bbox.height / Math.max(1, rows);
  const gap = pitch > 8 * pixelRatio ? 2 * pixelRatio : pitch > 3 * pixelRatio ? pixelRatio : 0;
  return { top: (row) => bbox.top + row * pitch + gap / 2, height: Math.max(1, pitch - gap), pixelRatio };
}

/** For plots without lines, because uPlot needs data to create a scale. */
export const NO_LINES: Pick<PlotSpec, 'data' | 'series'> = { data: [[0], [0]], series: () => [{ show: false }] };

/** Draws a text that is shortened to fit into a box. Draws nothing if the box is very narrow. */
export function textIn(ctx: CanvasRenderingContext2D, text: string, left: number, width: number, middle: number): void {
  const room = width - 6;
  ctx.textAlign = 'left';
  if (room < 20) return;
  ctx.fillText(
    shortened(text, room, (part) => ctx.measureText(part).width),
    left + 3,
    middle,
  );
}
