/**
 * The plot of the cluster over time: a lane per nemesis with its faults, and a lane per node with its role and term,
 * crashes, pauses and clock errors.
 */
import { useMemo } from 'preact/hooks';
import type uPlot from 'uplot';
import { hasFinished } from '../../../histories/states.ts';
import { nsToSeconds } from '../../core/time.ts';
import type { FaultBand, NodeInterval, Report } from '../html/data.ts';
import { NodeButton } from './node-panel.tsx';
import { type Page, usePage } from './page.ts';
import {
  NO_LINES,
  Plot,
  type PlotSpec,
  type RowGeometry,
  rowAt,
  rowAxis,
  rowGeometry,
  rowScale,
  textIn,
  xOf,
} from './plot.tsx';
import { FONT } from './plot-frame.ts';
import { StateLegend } from './state-legend.tsx';
import type { Palette } from './theme.ts';
import { scaled } from './timeline.tsx';
import { duration, instant, lengthOf } from './words.ts';

const ROW = 24;
const AXIS_HEIGHT = 36;

interface Lane {
  readonly label: string;
  readonly node?: string;
  readonly intervals: readonly LaneInterval[];
}

interface LaneInterval {
  readonly fromNs: number;
  readonly toNs: number;
  readonly text: string;
  readonly lines: readonly string[];
  readonly fill: keyof Palette & ('faultBar' | 'up' | 'primary' | 'down' | 'paused');
  /** Whether the node's clock is wrong, which is drawn as a stripe at the bottom of the bar. */
  readonly isSkewed: boolean;
  /** A fault that does not last is a narrow mark, with its text beside it. */
  readonly isMark?: boolean;
}

export function Cluster() {
  const page = usePage();
  const lanes = useMemo(() => lanesOf(page.run.report), [page]);
  const spec = useMemo(() => clusterSpec(lanes, page), [lanes, page]);
  if (lanes.length === 0 && page.run.report.file) return null;
  if (lanes.length === 0)
    return <p class="empty">The run had no faults, and the states of the nodes were not stored.</p>;
  const fills = new Set<string>(lanes.flatMap(({ intervals }) => intervals.map(({ fill }) => fill)));
  if (lanes.some(({ intervals }) => intervals.some(({ isSkewed }) => isSkewed))) fills.add('skewed');
  return (
    <>
      <StateLegend shown={fills} />
      <Plot label="Faults, and the states of the nodes" height={lanes.length * ROW + AXIS_HEIGHT} spec={spec} />
      {page.run.report.nodes.length > 0 && (
        <p class="toolbar muted">
          To list what a node saw, click its lane or its name:
          {page.run.report.nodes.map(({ node }) => (
            <NodeButton key={node} of="original" node={node} />
          ))}
        </p>
      )}
    </>
  );
}

function lanesOf({ faults, nodes }: Report): readonly Lane[] {
  const nemeses = [...new Set(faults.map(({ nemesis }) => nemesis))].sort();
  return [
    ...nemeses.map((nemesis) => ({
      label: nemesis.split(':')[0] ?? nemesis,
      intervals: faults.filter((fault) => fault.nemesis === nemesis).map(faultInterval),
    })),
    ...nodes.map(({ node, intervals }) => ({
      label: node,
      node,
      intervals: intervals.filter((one) => !hasFinished(one)).map((one) => nodeInterval(node, one)),
    })),
  ];
}

const faultInterval = ({ nemesis, kind, lasts, fromNs, toNs, text }: FaultBand): LaneInterval => ({
  fromNs,
  toNs,
  text,
  lines: [
    kind === undefined || nemesis.includes(kind) ? nemesis : `${nemesis}: ${kind}`,
    text,
    lasts ? `${instant(fromNs)} to ${instant(toNs)}, ${lengthOf(fromNs, toNs)}` : `at ${instant(fromNs)}`,
  ],
  fill: 'faultBar',
  isSkewed: false,
  isMark: !lasts,
});

function nodeInterval(node: string, interval: NodeInterval): LaneInterval {
  const { fromNs, toNs, up, paused, primary, term, clock } = interval;
  const role = interval.role ?? (up ? 'up' : 'down');
  const state = !up ? 'down' : paused ? `paused, ${role}` : role;
  const text = term === undefined ? state : `${state} ${term}`;
  return {
    fromNs,
    toNs,
    text,
    lines: [
      `${node}: ${state}${term === undefined ? '' : `, term ${term}`}`,
      ...(clock === undefined ? [] : [clockText(clock)]),
      `${instant(fromNs)} to ${instant(toNs)}, ${lengthOf(fromNs, toNs)}`,
    ],
    fill: !up ? 'down' : paused ? 'paused' : primary === true ? 'primary' : 'up',
    isSkewed: clock !== undefined,
  };
}

function clockText({ offsetMs, ppm, strobeMs }: NonNullable<NodeInterval['clock']>): string {
  const parts = [
    ...(offsetMs === 0 ? [] : [`${duration(Math.abs(offsetMs))} ${offsetMs > 0 ? 'ahead' : 'behind'}`]),
    ...(ppm === 0 ? [] : [`runs ${Math.abs(ppm)} ppm ${ppm > 0 ? 'fast' : 'slow'}`]),
    ...(strobeMs === 0 ? [] : [`jumps back and forth by ${duration(strobeMs)}`]),
  ];
  return `its clock is ${parts.join(', ')}`;
}

function clusterSpec(lanes: readonly Lane[], { nodeTrail }: Page): PlotSpec {
  const find = (u: uPlot, x: number, y: number): LaneInterval | undefined => {
    const [at, reach] = [u.posToVal(x, 'x') * 1e9, (u.posToVal(3, 'x') - u.posToVal(0, 'x')) * 1e9];
    const { intervals = [] } = lanes[rowAt(u, y, lanes.length)] ?? {};
    return intervals.findLast(({ fromNs, toNs }) => fromNs <= at + reach && at - reach <= toNs);
  };
  return {
    ...NO_LINES,
    y: rowScale(lanes.length),
    yAxis: () =>
      rowAxis(
        lanes.map(({ label }) => label),
        ROW,
      ),
    draw(u, colours) {
      const geometry = rowGeometry(u, lanes.length);
      u.ctx.font = scaled(FONT, geometry.pixelRatio);
      u.ctx.textBaseline = 'middle';
      lanes.forEach(({ intervals }, row) => {
        drawLane(u, intervals, row, geometry, xOf(u), colours);
      });
    },
    hover: (u, x, y) => find(u, x, y)?.lines,
    tap(u, x, y) {
      const { node } = lanes[rowAt(u, y, lanes.length)] ?? {};
      if (node !== undefined) nodeTrail.set([{ of: 'original', node, atNs: Math.max(0, u.posToVal(x, 'x') * 1e9) }]);
    },
  };
}

function drawLane(
  { ctx, bbox }: uPlot,
  intervals: readonly LaneInterval[],
  row: number,
  { top, height, pixelRatio }: RowGeometry,
  x: (seconds: number) => number,
  colours: Palette,
): void {
  const y = top(row);
  const [first, last] = [bbox.left, bbox.left + bbox.width];
  for (const [at, { fromNs, toNs, text, fill, isSkewed, isMark }] of intervals.entries()) {
    const left = Math.max(first, Math.round(x(nsToSeconds(fromNs))));
    const right = Math.min(last, Math.round(x(nsToSeconds(toNs))));
    if (right < first || left > last) continue;
    // Faults of one nemesis can overlap, so a text ends where the next one begins.
    const next = Math.min(last, x(nsToSeconds(intervals[at + 1]?.fromNs ?? Number.MAX_SAFE_INTEGER)));
    ctx.fillStyle = colours[fill];
    if (isMark) {
      const half = 2 * pixelRatio;
      ctx.fillRect(left - half, y, 2 * half, height);
      ctx.fillStyle = colours.text;
      textIn(ctx, text, left + half, next - left - 2 * half, y + height / 2);
      continue;
    }
    const width = Math.max(1, right - left - (right - left > 3 ? 1 : 0));
    ctx.fillRect(left, y, width, height);
    if (isSkewed) {
      ctx.fillStyle = colours.skewed;
      ctx.fillRect(left, y + height - 3 * pixelRatio, width, 3 * pixelRatio);
    }
    ctx.fillStyle = fill === 'up' ? colours.text : colours.onBar;
    textIn(ctx, text, left, Math.min(width, next - left), y + height / 2);
  }
}
