/** Charts of the whole run: latencies, throughput, times without a successful operation, and clock offsets. */

import { useMemo } from 'preact/hooks';
import type uPlot from 'uplot';
import { countWhile } from '../../core/lists.ts';
import { nsToMs, nsToSeconds, secondsToNs } from '../../core/time.ts';
import { KINDS } from '../html/data.ts';
import type { Operations } from '../html/operations.ts';
import { clockOffsets, gaps, OUTCOMES, QUANTILES, quantilesOverTime, throughput } from './data.ts';
import { useOperationList, usePage } from './page.ts';
import { Legend } from './parts.tsx';
import { NO_LINES, Plot, type PlotSpec, rowAxis, rowGeometry, rowScale, textIn, timeOf, xOf } from './plot.tsx';
import { FONT } from './plot-frame.ts';
import type { Palette } from './theme.ts';
import { operationLines, SEVERITY, scaled } from './timeline.tsx';
import { duration, instant, lengthOf, number } from './words.ts';

const HEIGHT = 210;
/** Indexes of colours in `Palette.kinds`, because thin lines and points need stronger colours than bars. */
const OUTCOME_KINDS = { ok: 0, fail: 7, info: 2, invoke: 2 } as const;

export function Charts({ operations }: { readonly operations: Operations }) {
  return (
    <>
      <h3>Latency of each operation (ms)</h3>
      <Legend entries={OUTCOMES.map((outcome) => [`kind-${OUTCOME_KINDS[outcome]}`, outcome])} />
      <Latencies operations={operations} />
      <h3>Latency quantiles of successful operations (ms)</h3>
      <Legend entries={QUANTILES.map((q, at) => [`kind-${at}`, quantileName(q)])} />
      <Quantiles operations={operations} />
      <h3>Operations per second, by outcome</h3>
      <Legend entries={OUTCOMES.map((outcome) => [`kind-${OUTCOME_KINDS[outcome]}`, outcome])} />
      <Throughput operations={operations} />
      <h3>Times without a successful operation</h3>
      <Gaps operations={operations} />
      <Clocks />
    </>
  );
}

const quantileName = (q: number): string => (q === 1 ? 'longest' : `p${q * 100}`);

function Latencies({ operations }: { readonly operations: Operations }) {
  const page = usePage();
  const list = useOperationList();
  const spec = useMemo((): PlotSpec => {
    const scatter = new Scatter(operations);
    return {
      ...NO_LINES,
      y: logScale(scatter.leastMs, scatter.mostMs),
      yAxis: () => LOG_AXIS,
      draw(u, colours) {
        scatter.draw(
          u,
          timeOf(u),
          KINDS.map((kind) => colours.kinds[OUTCOME_KINDS[kind]] ?? ''),
          { witness: page.witness, selected: page.selected.value, colours },
        );
      },
      hover(u, x, y) {
        const at = scatter.at(u, timeOf(u), x, y);
        return at === undefined ? undefined : operationLines(list, operations, at);
      },
      tap: (u, x, y) => page.selected.set(scatter.at(u, timeOf(u), x, y)),
    };
  }, [operations, page, list]);
  return <Plot label="Latency of each operation over time" height={HEIGHT} spec={spec} />;
}

function Quantiles({ operations }: { readonly operations: Operations }) {
  const page = usePage();
  const spec = useMemo((): PlotSpec => {
    const data = quantilesOverTime(operations, page.run.report.endNs, page.run.report.file?.startNs);
    const all = data
      .slice(1)
      .flat()
      .filter((ms) => ms !== null);
    return {
      data: data as unknown as uPlot.AlignedData,
      // An interval without a successful operation has no quantiles, and the line must have a gap there.
      series: (colours) =>
        QUANTILES.map((_, at) => ({ ...line(colours, at), spanGaps: false, points: { show: true, size: 4 } })),
      y: logScale(Math.min(...all), Math.max(...all)),
      yAxis: () => LOG_AXIS,
      hover: (u) => valuesAt(u, QUANTILES.map(quantileName), (ms) => duration(ms)),
    };
  }, [operations, page]);
  return <Plot label="Latency quantiles over time" height={HEIGHT} spec={spec} />;
}

function Throughput({ operations }: { readonly operations: Operations }) {
  const page = usePage();
  const spec = useMemo((): PlotSpec => {
    const data = throughput(operations, page.run.report.endNs, page.run.report.file?.startNs);
    const most = data.slice(1).reduce((max, column) => Math.max(max, ...column), 1);
    return {
      data: data as uPlot.AlignedData,
      series: (colours) =>
        OUTCOMES.map((outcome) => ({
          stroke: colours.kinds[OUTCOME_KINDS[outcome]] ?? '',
          width: 1.5,
          points: { show: false },
        })),
      y: { auto: false, range: () => [0, most * 1.05] },
      hover: (u) => valuesAt(u, OUTCOMES, (perSecond) => `${number(Math.round(perSecond * 10) / 10)} per second`),
    };
  }, [operations, page]);
  return <Plot label="Operations per second over time, by outcome" height={HEIGHT} spec={spec} />;
}

function Gaps({ operations }: { readonly operations: Operations }) {
  const page = usePage();
  const found = useMemo(() => gaps(operations, page.run.report.endNs), [operations, page]);
  const spec = useMemo((): PlotSpec => gapSpec(found), [found]);
  if (found.length === 0) return <p class="empty">There was no long time without a successful operation.</p>;
  return <Plot label={`${found.length} times without a successful operation`} height={64} spec={spec} />;
}

function gapSpec(found: ReturnType<typeof gaps>): PlotSpec {
  return {
    ...NO_LINES,
    y: rowScale(1),
    yAxis: () => rowAxis(['gaps'], 28),
    draw(u, colours) {
      const { top, height, pixelRatio } = rowGeometry(u, 1);
      const x = xOf(u);
      u.ctx.font = scaled(FONT, pixelRatio);
      u.ctx.textBaseline = 'middle';
      for (const { fromNs, toNs } of found) {
        const left = Math.max(u.bbox.left, x(nsToSeconds(fromNs)));
        const right = Math.min(u.bbox.left + u.bbox.width, x(nsToSeconds(toNs)));
        if (right < left) continue;
        u.ctx.fillStyle = colours.down;
        u.ctx.fillRect(left, top(0), Math.max(right - left, pixelRatio), height);
        u.ctx.fillStyle = colours.onBar;
        textIn(u.ctx, lengthOf(fromNs, toNs), left, right - left, top(0) + height / 2);
      }
    },
    hover(u, x) {
      const at = secondsToNs(u.posToVal(x, 'x'));
      const gap = found.find(({ fromNs, toNs }) => fromNs <= at && at <= toNs);
      return (
        gap && [
          `no operation succeeded for ${lengthOf(gap.fromNs, gap.toNs)}`,
          `${instant(gap.fromNs)} to ${instant(gap.toNs)}`,
        ]
      );
    },
  };
}

function Clocks() {
  const { run } = usePage();
  const { nodes } = run.report;
  const spec = useMemo((): PlotSpec | undefined => {
    if (!nodes.some(({ intervals }) => intervals.some(({ clock }) => clock !== undefined))) return undefined;
    const data = clockOffsets(nodes);
    const all = data
      .slice(1)
      .flat()
      .filter((ms) => ms !== null);
    const [least, most] = [Math.min(0, ...all), Math.max(0, ...all)];
    const margin = 0.05 * (most - least) || 1;
    return {
      data: data as unknown as uPlot.AlignedData,
      series: (colours) => nodes.map((_, at) => line(colours, at)),
      y: { auto: false, range: () => [least - margin, most + margin] },
      hover: (u) =>
        valuesAt(
          u,
          nodes.map(({ node }) => node),
          (ms) => `${ms < 0 ? 'behind by ' : 'ahead by '}${duration(Math.abs(ms))}`,
        ),
    };
  }, [nodes]);
  if (nodes.length === 0) return null;
  return (
    <>
      <h3>Clock offsets (ms)</h3>
      {spec === undefined ? (
        <p class="empty">All clocks were correct during the whole run.</p>
      ) : (
        <>
          <Legend entries={nodes.map(({ node }, at) => [`kind-${at % 8}`, node])} />
          <Plot label="Offsets of the nodes' clocks over time" height={HEIGHT} spec={spec} />
        </>
      )}
    </>
  );
}

const line = (colours: Palette, at: number): uPlot.Series => ({
  stroke: colours.kinds[at % colours.kinds.length] ?? '',
  width: 1.5,
  points: { show: false },
  spanGaps: true,
});

/** The lines of a tooltip: the values of all series at the pointer. */
function valuesAt(u: uPlot, names: readonly string[], format: (value: number) => string): string[] | undefined {
  const at = u.cursor.idx;
  if (at === null || at === undefined) return undefined;
  const seconds = u.data[0]?.[at];
  if (seconds === null || seconds === undefined) return undefined;
  return [
    instant(secondsToNs(seconds)),
    ...names.flatMap((name, series) => {
      const value = u.data[series + 1]?.[at];
      return value === null || value === undefined ? [] : [`${name}: ${format(value)}`];
    }),
  ];
}

/** A logarithmic scale between powers of ten that contains both values. */
function logScale(least: number, most: number): uPlot.Scale {
  const low = 10 ** Math.floor(Math.log10(Number.isFinite(least) && least > 0 ? least : 0.1));
  const high = 10 ** Math.ceil(Math.log10(Number.isFinite(most) && most > low ? most : low * 10));
  return { distr: 3, auto: false, range: () => [low, Math.max(high, low * 10)] };
}

const LOG_AXIS: uPlot.Axis = {
  splits: (_u, _axis, min, max) => {
    const powers = Math.round(Math.log10(max / min));
    return Array.from({ length: powers + 1 }, (_, at) => min * 10 ** at);
  },
  filter: (_u, splits) => splits,
  values: (_u, splits) => splits.map((ms) => (ms >= 1 ? number(Math.round(ms)) : String(Number(ms.toPrecision(1))))),
};

interface TimeRange {
  readonly min: number;
  readonly max: number;
}

interface Marks {
  readonly witness: ReadonlyMap<number, boolean>;
  readonly selected: number | undefined;
  readonly colours: Palette;
}

const POINT_PIXELS = 3;
const REACH_PIXELS = 8;
/** The minimum latency, because a logarithmic scale has no 0. */
const MIN_MS = 1e-3;

/** Draws operations as points: latency over the time of the invocation. Each cell is drawn only once, for speed. */
class Scatter {
  readonly leastMs: number;
  readonly mostMs: number;
  readonly #operations: Operations;
  readonly #latencies: Float64Array;

  constructor(operations: Operations) {
    this.#operations = operations;
    const { callNs, endNs } = operations;
    this.#latencies = callNs.map((call, at) => Math.max(MIN_MS, nsToMs((endNs[at] ?? 0) - call)));
    this.leastMs = this.#latencies.reduce((least, ms) => Math.min(least, ms), Number.POSITIVE_INFINITY);
    this.mostMs = this.#latencies.reduce((most, ms) => Math.max(most, ms), 0);
  }

  draw(u: uPlot, view: TimeRange, fills: readonly string[], { witness, selected, colours }: Marks): void {
    const { ctx, bbox } = u;
    const ratio = devicePixelRatio;
    const cell = POINT_PIXELS * ratio;
    const columns = Math.ceil(bbox.width / cell) + 1;
    const cells = new Uint8Array(columns * (Math.ceil(bbox.height / cell) + 1));
    const place = this.#placer(u, view);
    const [from, to] = this.#range(view);
    for (let at = from; at < to; at++) {
      const { x, y } = place(at);
      const where = Math.floor((y - bbox.top) / cell) * columns + Math.floor((x - bbox.left) / cell);
      const kind = this.#operations.kind[at] ?? 0;
      const taken = cells[where];
      // Cells have the kind plus 1, because 0 means empty.
      if (taken === 0 || (taken !== undefined && (SEVERITY[taken - 1] ?? 0) < (SEVERITY[kind] ?? 0)))
        cells[where] = kind + 1;
    }
    KINDS.forEach((_, kind) => {
      ctx.fillStyle = fills[kind] ?? '';
      for (let where = cells.indexOf(kind + 1); where >= 0; where = cells.indexOf(kind + 1, where + 1)) {
        const [row, column] = [Math.floor(where / columns), where % columns];
        ctx.fillRect(bbox.left + column * cell, bbox.top + row * cell, cell, cell);
      }
    });
    for (const [at, isCulprit] of witness)
      dot(ctx, place(at), 4 * ratio, isCulprit ? colours.culprit : colours.witness);
    if (selected !== undefined) ring(ctx, place(selected), 7 * ratio, colours.selected);
  }

  /** The nearest operation within REACH_PIXELS of a position. */
  at(u: uPlot, view: TimeRange, left: number, top: number): number | undefined {
    const ratio = devicePixelRatio;
    const place = this.#placer(u, view);
    const [x, y] = [u.bbox.left + left * ratio, u.bbox.top + top * ratio];
    const reach = (REACH_PIXELS * (view.max - view.min)) / Math.max(1, u.over.clientWidth);
    const seconds = u.posToVal(left, 'x');
    const [from, to] = this.#range({ min: seconds - reach, max: seconds + reach });
    let [nearest, best] = [undefined as number | undefined, REACH_PIXELS * ratio];
    for (let at = from; at < to; at++) {
      const point = place(at);
      const away = Math.hypot(point.x - x, point.y - y);
      if (away <= best) [nearest, best] = [at, away];
    }
    return nearest;
  }

  #placer({ bbox, scales }: uPlot, { min, max }: TimeRange): (at: number) => { x: number; y: number } {
    const [low, high] = [Math.log10(scales.y?.min ?? 1), Math.log10(scales.y?.max ?? 10)];
    const [scaleX, scaleY] = [bbox.width / (max - min), bbox.height / (high - low)];
    return (at) => ({
      x: bbox.left + (nsToSeconds(this.#operations.callNs[at] ?? 0) - min) * scaleX,
      y: bbox.top + (high - Math.log10(this.#latencies[at] ?? 1)) * scaleY,
    });
  }

  /** The operations that were invoked within this time, as a range of indexes. */
  #range({ min, max }: TimeRange): [from: number, to: number] {
    const { callNs } = this.#operations;
    const below = (ns: number): number => countWhile(callNs, (call) => call < ns);
    return [below(secondsToNs(min)), below(secondsToNs(max))];
  }
}

function dot(ctx: CanvasRenderingContext2D, { x, y }: { x: number; y: number }, radius: number, fill: string): void {
  ctx.fillStyle = fill;
  ctx.beginPath();
  ctx.arc(x, y, radius, 0, 2 * Math.PI);
  ctx.fill();
}

function ring(ctx: CanvasRenderingContext2D, { x, y }: { x: number; y: number }, radius: number, stroke: string): void {
  ctx.strokeStyle = stroke;
  ctx.lineWidth = 2 * devicePixelRatio;
  ctx.beginPath();
  ctx.arc(x, y, radius, 0, 2 * Math.PI);
  ctx.stroke();
}
