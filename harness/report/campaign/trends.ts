/** Shows the trends of campaigns on the terminal: charts of speed, failures and coverage, a table, and remarks. */
import { plot } from 'asciichart';
import { causeCounts, causeSentence, type KnownCause, stateText, timesText } from '../../campaign/cause-history.ts';
import type { CampaignPoint, Trends } from '../../campaign/trends.ts';
import { HARNESS, number } from '../../core/wording.ts';
import type { Canvas } from '../layout.ts';
import { fittingTable, paragraph, table } from '../layout.ts';

const HEIGHT = 6;
const AXIS = 12;
const MAX_ROWS = 10;

export function trendsReport({ campaigns, remarks }: Trends, canvas: Canvas): string {
  const { width, style } = canvas;
  if (campaigns.length === 0)
    return paragraph(`No campaign is in the trends yet: ${HARNESS} campaign --minutes 10`, width);
  const names = [...new Set(campaigns.flatMap(({ speeds }) => Object.keys(speeds)))];
  const charts: readonly (readonly [title: string, values: readonly number[]])[] = [
    ...names.map((name) => [`Speed of ${name}, times real time on a core`, speedsOf(campaigns, name)] as const),
    ['Runs a second', campaigns.map(({ runsPerSecond }) => runsPerSecond)],
    ['Failing runs', campaigns.map(({ failures, failedReplays }) => failures + failedReplays)],
    ['Situations reached', campaigns.map(({ reached }) => reached)],
  ];
  return [
    ...(campaigns.length < 2 ? [] : charts.map(([title, values]) => `${style.bold(title)}\n${chart(values, width)}`)),
    campaignTable(campaigns.slice(-MAX_ROWS), canvas),
    ...causes(campaigns.at(-1)?.failing ?? [], canvas),
    ...remarks.map((remark) => paragraph(style.yellow(remark), width)),
  ].join('\n\n');
}

/** The failures of the last campaign. */
function causes(failing: readonly KnownCause[], canvas: Canvas): readonly string[] {
  if (failing.length === 0) return [];
  const rows = failing.map((cause) => [stateText(cause), cause.target, timesText(cause), causeSentence(cause)]);
  const options = { align: ['left', 'left', 'right'] } as const;
  return [
    `${canvas.style.bold('Causes of failures in the last campaign')}: ${causeCounts(failing)}\n\n${table(['', 'target', 'runs', ''], rows, options, canvas)}`,
  ];
}

/** The speeds of one target. Campaigns without it are skipped. */
const speedsOf = (campaigns: readonly CampaignPoint[], name: string): readonly number[] =>
  campaigns.flatMap(({ speeds }) => speeds[name] ?? []);

function chart(values: readonly number[], width: number): string {
  const shown = values.slice(-(width - AXIS));
  // A chart needs at least two points, and a flat line needs only one row.
  const [first = 0] = shown;
  const points = shown.length === 1 ? [first, first] : [...shown];
  return plot(points, { height: points.every((one) => one === first) ? 1 : HEIGHT, format: label });
}

const label = (value: number): string =>
  (value >= 100 ? number(Math.round(value)) : value.toFixed(1)).padStart(AXIS - 4);

function campaignTable(campaigns: readonly CampaignPoint[], canvas: Canvas): string {
  return fittingTable<CampaignPoint>(
    [
      ['campaign', 'left', ({ name }) => name],
      ['ended', 'left', ({ endedAtMs }) => new Date(endedAtMs).toISOString().slice(0, 16).replace('T', ' ')],
      ['runs', 'right', ({ runs }) => number(runs)],
      ['runs/s', 'right', ({ runsPerSecond }) => runsPerSecond.toFixed(1)],
      ['virtual h', 'right', ({ virtualHours }) => virtualHours.toFixed(1)],
      ['faults', 'right', ({ faults }) => number(faults)],
      ['failed', 'right', ({ failures, failedReplays }) => number(failures + failedReplays)],
      ['causes', 'right', ({ causes }) => number(causes)],
      ['reached', 'right', ({ reached, situations }) => `${reached}/${situations}`],
    ],
    campaigns,
    ['faults', 'virtual h', 'ended', 'causes'],
    canvas,
  );
}
