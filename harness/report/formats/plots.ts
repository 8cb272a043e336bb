/**
 * Draws the plots of a run as SVG: latency, throughput, and the timeline of the witness, with the faults as bands
 * behind them. Observable Plot draws into a DOM that needs no browser. The packages are loaded only when a plot is
 * requested.
 */
import type { Op } from '../../../histories/op.ts';
import { withPackages } from '../../core/optional-package.ts';
import { NS_PER_MS, nsToMs, nsToSeconds } from '../../core/time.ts';
import { attemptsOf } from '../../explain/attempts.ts';
import { type ToldFault, toldFaults } from '../../explain/faults.ts';
import type { Story } from '../../explain/story-data.ts';
import { FONT, type PlotName } from './index.ts';

interface Point {
  readonly seconds: number;
  readonly latencyMs: number;
  readonly outcome: 'ok' | 'fail' | 'info';
}

interface Rate {
  readonly seconds: number;
  readonly perSecond: number;
  readonly outcome: Point['outcome'];
}

interface Band {
  readonly from: number;
  readonly to: number;
  readonly lasts: boolean;
}

const outcomes = ['ok', 'fail', 'info'] as const;

/** More points make the SVG too large to open. */
const MAX_POINTS = 20_000;

/** One point per operation. If there are too many, only every n-th operation is drawn. */
function pointsOf(history: readonly Op[]): readonly Point[] {
  const endNs = history.at(-1)?.time ?? 0;
  const points = attemptsOf(history).map(({ fromNs, toNs, outcome }) => ({
    seconds: nsToSeconds(fromNs),
    // An operation that never returned lasts until the end of the run. At least 1 µs, because the scale is logarithmic.
    latencyMs: nsToMs(Math.max(1_000, (Number.isFinite(toNs) ? toNs : endNs) - fromNs)),
    outcome,
  }));
  const step = Math.ceil(points.length / MAX_POINTS);
  return step <= 1 ? points : points.filter((_, index) => index % step === 0);
}

/** Completed operations per second, by outcome, in intervals of equal length. */
function ratesOf(history: readonly Op[]): readonly Rate[] {
  const endSeconds = nsToSeconds(history.at(-1)?.time ?? 0);
  const width = widthFor(endSeconds);
  const counts = new Map<string, number>();
  for (const { type, process, time } of history) {
    if (process === 'nemesis' || type === 'invoke') continue;
    const key = `${Math.floor(nsToSeconds(time) / width)} ${type}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  // The last interval is incomplete and is left out.
  const intervals = Math.max(1, Math.floor(endSeconds / width));
  return outcomes.flatMap((outcome) =>
    Array.from({ length: intervals }, (_, index) => ({
      seconds: (index + 0.5) * width,
      perSecond: (counts.get(`${index} ${outcome}`) ?? 0) / width,
      outcome,
    })),
  );
}

/** A round length that gives about a hundred intervals. */
function widthFor(seconds: number): number {
  const rough = seconds / 100;
  return [0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30, 60].find((width) => width >= rough) ?? 300;
}

function bandsOf({ history, faults = toldFaults(history) }: Plotted): readonly Band[] {
  const endNs = history.at(-1)?.time ?? 0;
  return faults.map(({ lasts, fromNs, toNs }) => ({
    from: nsToSeconds(fromNs),
    to: nsToSeconds(Math.min(toNs, endNs)),
    lasts,
  }));
}

interface Plotted {
  readonly history: readonly Op[];
  /** Default: those that the nemeses of the harness have recorded. */
  readonly faults?: readonly ToldFault[];
  readonly story: Story;
  /** `raft, workload register, environment sim, seed 3` */
  readonly title: string;
}

const WIDTH = 1_000;
const COLOURS = { domain: [...outcomes], range: ['#0b7a4b', '#c2410c', '#7c3aed'] };
const BAND = '#64748b';
const CULPRIT = '#b91c1c';

type PlotPackage = typeof import('@observablehq/plot');

/** What all plots share. */
interface Frame {
  readonly Plot: PlotPackage;
  readonly plotted: Plotted;
  readonly options: object;
  readonly time: { readonly label: string; readonly grid: boolean; readonly domain: readonly [number, number] };
  readonly bands: readonly Band[];
  background(bands: readonly Band[], caption: string): ReturnType<PlotPackage['text']>[];
}

const drawings: { readonly [name in PlotName]: (frame: Frame) => ReturnType<PlotPackage['plot']> } = {
  latency: ({ Plot, plotted, options, time, bands, background }) =>
    Plot.plot({
      ...options,
      height: 420,
      marginLeft: 64,
      x: time,
      y: { type: 'log', label: null, grid: true, tickFormat: (ms: number) => String(ms) },
      color: { ...COLOURS, type: 'categorical' },
      marks: [
        ...background(bands, 'latency (ms)'),
        Plot.dot(pointsOf(plotted.history), {
          x: 'seconds',
          y: 'latencyMs',
          fill: 'outcome',
          r: 1.6,
          fillOpacity: 0.7,
        }),
        ...legend(Plot),
      ],
    }),
  throughput: ({ Plot, plotted, options, time, bands, background }) =>
    Plot.plot({
      ...options,
      height: 320,
      marginLeft: 64,
      x: time,
      y: { label: null, grid: true },
      color: { ...COLOURS, type: 'categorical' },
      marks: [
        ...background(bands, 'operations per second'),
        Plot.lineY(ratesOf(plotted.history), {
          x: 'seconds',
          y: 'perSecond',
          z: 'outcome',
          stroke: 'outcome',
          strokeWidth: 1.6,
        }),
        Plot.ruleY([0]),
        ...legend(Plot),
      ],
    }),
  witness: drawWitness,
};

export async function svgOf(name: PlotName, plotted: Plotted): Promise<string> {
  const [Plot, { parseHTML }] = await withPackages('pictures', ['@observablehq/plot', 'linkedom'], () =>
    Promise.all([import('@observablehq/plot'), import('linkedom')]),
  );
  const { document } = parseHTML('<html><body></body></html>');
  const [title, rest] = titleOf(plotted.title);
  /** Lines of text above the plot. */
  const line = (row: number, text: string, isBold: boolean) =>
    Plot.text([shortened(text)], {
      frameAnchor: 'top-left',
      dy: -74 + 20 * row,
      text: (words: string) => words,
      fontWeight: isBold ? 'bold' : 'normal',
    });
  const svg = drawings[name]({
    Plot,
    plotted,
    options: {
      document,
      width: WIDTH,
      marginTop: 84,
      marginBottom: 44,
      style: { background: 'white', color: '#0f172a', fontFamily: FONT, fontSize: '12px' },
    },
    time: {
      label: 'time (s)',
      grid: false,
      domain: [0, Math.max(0.001, nsToSeconds(plotted.history.at(-1)?.time ?? 0))],
    },
    bands: bandsOf(plotted),
    background: (bands, caption) => [
      Plot.rectX(bands, { x1: 'from', x2: 'to', fill: BAND, fillOpacity: 0.14 }),
      // A fault that does not last has no width.
      Plot.ruleX(
        bands.filter(({ lasts }) => !lasts),
        { x: 'from', stroke: BAND, strokeDasharray: '4 3' },
      ),
      line(0, title, true),
      line(1, rest, false),
      line(2, caption, false),
    ],
  });
  svg.setAttribute('xmlns', 'http://www.w3.org/2000/svg');
  svg.setAttribute('xmlns:xlink', 'http://www.w3.org/1999/xlink');
  return `${svg.outerHTML}\n`;
}

/** The operations of the witness as bars. Each has its own lane, so that labels do not overlap. */
function drawWitness({ Plot, plotted, options, time, bands, background }: Frame) {
  const [from, to] = span(plotted.story);
  const middle = (from + to) / 2;
  const bars = byLane(plotted.story.witness).map(({ process, fromNs, toNs, text, isCulprit }) => ({
    lane: typeof process === 'number' ? `client ${process}` : process,
    from: nsToSeconds(fromNs),
    to: toNs === undefined ? to : nsToSeconds(toNs),
    text,
    colour: isCulprit ? CULPRIT : '#1d4ed8',
  }));
  type Bar = (typeof bars)[number];
  const visible = bands.filter((band) => band.to >= from && band.from <= to);
  const lane = (_bar: unknown, index: number): number => index;
  const isRight = (bar: Bar): boolean => (bar.from + bar.to) / 2 > middle;
  /** Labels begin at the start of a bar on the left half, and end at the end of a bar on the right half. */
  const labels = (textAnchor: 'start' | 'end') =>
    Plot.text(bars, {
      x: textAnchor === 'start' ? 'from' : 'to',
      y: lane,
      text: 'text',
      dy: -15,
      fill: 'colour',
      textAnchor,
      filter: (bar: Bar) => isRight(bar) === (textAnchor === 'end'),
    });
  return Plot.plot({
    ...options,
    height: 150 + 44 * Math.max(1, bars.length),
    marginLeft: 110,
    x: { ...time, domain: [from, to] },
    y: {
      label: null,
      domain: bars.map((_, index) => index),
      tickFormat: (index: number) => bars[index]?.lane ?? '',
      type: 'band',
      padding: 0.55,
    },
    marks: [
      ...background(
        visible.map((band) => ({ ...band, from: Math.max(band.from, from), to: Math.min(band.to, to) })),
        plotted.story.headline,
      ),
      Plot.barX(bars, { x1: 'from', x2: 'to', y: lane, fill: 'colour', stroke: 'colour', rx: 2 }),
      labels('start'),
      labels('end'),
    ],
  });
}

const byLane = (witness: Story['witness']): Story['witness'] =>
  [...witness].sort(
    (a, b) => String(a.process).localeCompare(String(b.process), 'en', { numeric: true }) || a.fromNs - b.fromNs,
  );

/** The time of the witness, with a margin, in seconds. */
function span({ witness }: Story): readonly [from: number, to: number] {
  const from = Math.min(...witness.map(({ fromNs }) => fromNs));
  const to = Math.max(...witness.map(({ fromNs, toNs }) => toNs ?? fromNs));
  const margin = Math.max(0.12 * (to - from), NS_PER_MS);
  return [nsToSeconds(Math.max(0, from - margin)), nsToSeconds(to + margin)];
}

/** Splits the plan into the title (target, workload, environment, seed) and the other options. */
function titleOf(plan: string): readonly [title: string, rest: string] {
  const parts = plan.split(', ');
  return [parts.slice(0, 4).join(', '), parts.slice(4).join(', ')];
}

const MAX_LETTERS = 130;
const shortened = (text: string): string =>
  text.length <= MAX_LETTERS ? text : `${text.slice(0, MAX_LETTERS - 1).trimEnd()}…`;

/** Drawn as text marks, because the legends of Observable Plot are HTML and cannot be in an SVG file. */
function legend(Plot: PlotPackage) {
  const entries = [
    ['fault', BAND],
    ...outcomes.map((outcome, index) => [outcome, COLOURS.range[index] ?? BAND] as const),
  ] as const;
  return entries.map(([entry, colour], index) =>
    Plot.text([entry], {
      frameAnchor: 'top-right',
      dx: -62 * (entries.length - 1 - index),
      dy: -34,
      textAnchor: 'end',
      text: (name: string) => `● ${name}`,
      fill: colour,
    }),
  );
}
