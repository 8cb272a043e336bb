/** The trends of all campaigns in the store: remarks, charts and a table, and the course of a single campaign. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import { causeCounts, causeSentence, stateText, timesText } from '../../campaign/cause-history.ts';
import type { CoursePoint } from '../../campaign/trends.ts';
import { HARNESS, speed } from '../../core/wording.ts';
import { Legend, type Tip, TipBox } from '../../report/app/parts.tsx';
import { axisLook, keepWidth, widthOf } from '../../report/app/plot-frame.ts';
import { Observable, useObservable } from '../../report/app/store.ts';
import { type Palette, palette } from '../../report/app/theme.ts';
import type { Campaign, CampaignCourse, CampaignTrends, RunRef } from '../api.ts';
import { withToken } from './client.ts';
import { go, runAddress, trendsAddress, useAnswer, usePage } from './page.ts';
import { duration, Link, number, Problem } from './words.tsx';

/** `chosen`: the id of the campaign whose course is shown. Default: the latest one. */
export function TrendsView({ chosen }: { readonly chosen: string | undefined }) {
  const { live } = usePage();
  const version = useObservable(live.version);
  const { data, problem } = useAnswer<CampaignTrends>('/api/trends', version);
  const tip = useMemo(() => new Observable<Tip | undefined>(undefined), []);
  const campaigns = data?.campaigns ?? [];
  const shown = chosen === undefined ? campaigns.at(-1) : campaigns.find(({ id }) => id === chosen);
  return (
    <>
      <section aria-labelledby="trends">
        <h1 id="trends">Campaigns and trends</h1>
        {problem !== undefined && <Problem>{problem}</Problem>}
        {data === undefined && problem === undefined && <p class="loading">Reading the campaigns.</p>}
        {data !== undefined && campaigns.length === 0 && (
          <p class="empty">
            No campaign has been run in this store yet. Start one with <code>{HARNESS} campaign --minutes 10</code>.
          </p>
        )}
        {shown?.report !== undefined && (
          <p>
            <a href={withToken(shown.report)}>Open the report of {nameOf(shown)}</a>
          </p>
        )}
        {data?.remarks.map((remark) => (
          <p key={remark} class="remark prose">
            {remark}
          </p>
        ))}
        {shown !== undefined && shown.failing.length > 0 && <Causes campaign={shown} />}
        {campaigns.length > 0 && (
          <>
            <h2>Charts</h2>
            <CampaignCharts campaigns={campaigns} tip={tip} />
            <h2>Campaigns</h2>
            <CampaignTable campaigns={campaigns} shown={shown?.id} />
          </>
        )}
      </section>
      {data !== undefined && chosen !== undefined && shown === undefined && campaigns.length > 0 && (
        <Problem>This store has no campaign {chosen}.</Problem>
      )}
      {shown !== undefined && <Course campaign={shown} version={version} tip={tip} />}
      <TipBox tip={tip} />
    </>
  );
}

/** The failures of a campaign, each with a link to a run that shows it. */
function Causes({ campaign }: { readonly campaign: Campaign }) {
  return (
    <>
      <h2>
        Causes of failures in {nameOf(campaign)}: {causeCounts(campaign.failing)}
      </h2>
      <table>
        <thead>
          <tr>
            {['cause', 'target', 'runs', 'first seen', 'failure'].map((name) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {campaign.failing.map((cause) => {
            const { state, target, checker, shape, sinceMs, run } = cause;
            const because = causeSentence(cause);
            return (
              <tr key={`${target}/${checker}/${shape}`}>
                <th scope="row">{state === 'new' ? <strong>new</strong> : stateText(cause)}</th>
                <td>{target}</td>
                <td>{timesText(cause)}</td>
                <td>{new Date(sinceMs).toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })}</td>
                <td>{run === null ? because : <Link to={runAddress(refOf(run))}>{because}</Link>}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </>
  );
}

function refOf(run: string): RunRef {
  const [test = '', name = ''] = run.split('/');
  return { test, name };
}

interface ChartsProps {
  readonly campaigns: readonly Campaign[];
  readonly tip: Observable<Tip | undefined>;
}

/**
 * Charts with one point per campaign. The points have equal distances, because the time between campaigns has no
 * meaning.
 */
function CampaignCharts({ campaigns, tip }: ChartsProps) {
  const { address } = usePage();
  const charts = useMemo(() => {
    const pick = ({ id }: Campaign): void => go(address, trendsAddress(id), { isSamePlace: true });
    return chartsOf(campaigns).map((chart) => ({ ...chart, spec: chartSpec(campaigns, chart, pick) }));
  }, [campaigns, address]);
  return (
    <div class="charts">
      {charts.map(({ title, lines, spec }) => (
        <div key={title}>
          <h3>{title}</h3>
          {lines.length > 1 && (
            <Legend
              entries={lines.map(({ name, kind, isBound }) => [isBound === true ? 'bound' : `kind-${kind % 8}`, name])}
            />
          )}
          <TrendPlot label={`${title}, by campaign`} spec={spec} tip={tip} />
        </div>
      ))}
    </div>
  );
}

interface Chart {
  readonly title: string;
  readonly lines: readonly TrendLine[];
}

function chartSpec(campaigns: readonly Campaign[], { lines }: Chart, pick: (campaign: Campaign) => void): TrendSpec {
  const text = (at: number, format: (campaign: Campaign) => string): string => {
    const campaign = campaigns[at];
    return campaign === undefined ? '' : format(campaign);
  };
  const date = dateText(campaigns);
  return {
    x: campaigns.map((_, at) => at),
    lines,
    isStepped: true,
    tick: (at) => text(at, date),
    title: (at) => text(at, (campaign) => `${nameOf(campaign)}, ${endedText(campaign)}`),
    value: decimal,
    pick(at) {
      const campaign = campaigns[at];
      if (campaign !== undefined) pick(campaign);
    },
  };
}

function chartsOf(campaigns: readonly Campaign[]): readonly Chart[] {
  const line = (name: string, kind: number, of: (campaign: Campaign) => number | null): TrendLine => {
    return { name, kind, values: campaigns.map(of) };
  };
  const speeds = targetsOf(campaigns).map((target, kind) => line(target, kind, ({ speeds }) => speeds[target] ?? null));
  return [
    // Campaigns without simulated runs have no speeds.
    ...(speeds.length === 0 ? [] : [{ title: 'Speed, times real time on a core', lines: speeds }]),
    { title: 'Runs a second', lines: [line('runs a second', 0, ({ runsPerSecond }) => runsPerSecond)] },
    {
      title: 'Failing runs',
      lines: [
        line('failing runs', 2, ({ failures, failedReplays }) => failures + failedReplays),
        line('causes', 3, ({ causes }) => causes),
      ],
    },
    {
      title: 'Situations reached',
      lines: [
        line('reached', 1, ({ reached }) => reached),
        { ...line('total', 7, ({ situations }) => situations), isBound: true },
      ],
    },
  ];
}

/** Labels with the date, or with the time if all campaigns ended on the same day. */
function dateText(campaigns: readonly Campaign[]): (campaign: Campaign) => string {
  const isOneDay = new Set(campaigns.map(({ endedAtMs }) => new Date(endedAtMs).toDateString())).size === 1;
  return ({ endedAtMs }) =>
    isOneDay
      ? new Date(endedAtMs).toLocaleTimeString('en-GB', { timeStyle: 'short' })
      : new Date(endedAtMs).toLocaleDateString('en-GB', { day: 'numeric', month: 'short' });
}

interface CourseProps {
  readonly campaign: Campaign;
  /** Increases when the store has changed. */
  readonly version: number;
  readonly tip: Observable<Tip | undefined>;
}

/** The progress of one campaign over its time. */
function Course({ campaign, version, tip }: CourseProps) {
  const { id } = campaign;
  const { data, problem } = useAnswer<CampaignCourse>(
    `/api/trends/course?${new URLSearchParams({ campaign: id })}`,
    version,
  );
  return (
    <section aria-labelledby="course">
      <h2 id="course">Course of {nameOf(campaign)}</h2>
      {problem !== undefined && <Problem>{problem}</Problem>}
      {data !== undefined && data.course.length === 0 && <p class="empty">This campaign has no finished runs.</p>}
      {data !== undefined && data.course.length > 0 && <CourseCharts course={data.course} tip={tip} />}
    </section>
  );
}

const LINES: readonly (readonly [title: string, kind: number, of: (point: CoursePoint) => number])[] = [
  ['Runs', 0, ({ runs }) => runs],
  ['Failing runs', 2, ({ failures }) => failures],
  ['Situations reached', 1, ({ reached }) => reached],
];

function CourseCharts({ course, tip }: { readonly course: readonly CoursePoint[]; readonly tip: CourseProps['tip'] }) {
  const charts = useMemo(
    () => LINES.map(([title, kind, of]) => ({ title, spec: courseSpec(course, { title, kind, of }) })),
    [course],
  );
  return (
    <>
      <div class="charts narrow">
        {charts.map(({ title, spec }) => (
          <div key={title}>
            <h3>{title}</h3>
            <TrendPlot label={`${title} over the time of the campaign`} spec={spec} tip={tip} />
          </div>
        ))}
      </div>
      <details>
        <summary>Show as a table</summary>
        <CourseTable course={course} />
      </details>
    </>
  );
}

function courseSpec(
  course: readonly CoursePoint[],
  { title, kind, of }: { title: string; kind: number; of(point: CoursePoint): number },
): TrendSpec {
  // Every line starts at 0.
  const points: readonly CoursePoint[] = [{ atMs: 0, runs: 0, failures: 0, reached: 0 }, ...course];
  return {
    x: points.map(({ atMs }) => atMs),
    lines: [{ name: title.toLowerCase(), kind, values: points.map(of) }],
    isStepped: false,
    tick: (ms) => (ms === 0 ? '0' : duration(ms)),
    title: (at) => `after ${duration(points[at]?.atMs ?? 0)}`,
    value: decimal,
  };
}

function CourseTable({ course }: { readonly course: readonly CoursePoint[] }) {
  return (
    <table>
      <thead>
        <tr>
          <th scope="col">after</th>
          {LINES.map(([title]) => (
            <th key={title} scope="col" class="amount">
              {title.toLowerCase()}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {course.map((point) => (
          <tr key={point.atMs}>
            <th scope="row">{duration(point.atMs)}</th>
            {LINES.map(([title, , of]) => (
              <td key={title} class="amount">
                {number(of(point))}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

const FEW = 20;

const COLUMNS: readonly (readonly [name: string, of: (campaign: Campaign) => string])[] = [
  ['runs', ({ runs }) => number(runs)],
  ['runs/s', ({ runsPerSecond }) => runsPerSecond.toFixed(1)],
  ['virtual h', ({ virtualHours }) => virtualHours.toFixed(virtualHours < 10 ? 2 : 1)],
  ['faults', ({ faults }) => number(faults)],
  ['failed', ({ failures, failedReplays }) => number(failures + failedReplays)],
  ['causes', ({ causes }) => number(causes)],
  ['reached', ({ reached, situations }) => (situations === 0 ? '' : `${reached}/${situations}`)],
];

interface CampaignTableProps {
  readonly campaigns: readonly Campaign[];
  /** The campaign whose course is shown. */
  readonly shown: string | undefined;
}

/** The numbers of the charts, the newest campaign first, with links to the courses. */
function CampaignTable({ campaigns, shown }: CampaignTableProps) {
  const [isWhole, setWhole] = useState(false);
  const newest = [...campaigns].reverse();
  const rows = isWhole ? newest : newest.slice(0, FEW);
  return (
    <>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a table that scrolls sideways must be reachable by keys */}
      <section class="wide campaigns" aria-label="Campaigns in numbers" tabIndex={0}>
        <table>
          <thead>
            <tr>
              <th scope="col">campaign</th>
              <th scope="col">ended</th>
              {COLUMNS.map(([name]) => (
                <th key={name} scope="col" class="amount">
                  {name}
                </th>
              ))}
              <th scope="col">speed on a core, against real time</th>
            </tr>
          </thead>
          <tbody>
            {rows.map((campaign) => (
              <tr key={campaign.id} class={campaign.id === shown ? 'shown-below' : ''}>
                <th scope="row">
                  <Link to={trendsAddress(campaign.id)} isCurrent={campaign.id === shown} isSamePlace>
                    {nameOf(campaign)}
                  </Link>
                  {campaign.report !== undefined && (
                    <>
                      {' · '}
                      <a href={withToken(campaign.report)} aria-label={`Report of ${nameOf(campaign)}`}>
                        report
                      </a>
                    </>
                  )}
                </th>
                <td class="ended">
                  <time dateTime={new Date(campaign.endedAtMs).toISOString()}>{endedText(campaign)}</time>
                </td>
                {COLUMNS.map(([name, of]) => (
                  <td key={name} class="amount">
                    {of(campaign)}
                  </td>
                ))}
                <td class="speeds">{speedText(campaign)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </section>
      {rows.length < newest.length && (
        <button type="button" onClick={() => setWhole(true)}>
          Show all {number(newest.length)}
        </button>
      )}
    </>
  );
}

const speedText = ({ speeds }: Campaign): string =>
  Object.entries(speeds)
    .map(([target, ratio]) => `${target} ${speed(ratio, 1)}`)
    .join(', ');

interface TrendLine {
  readonly name: string;
  /** The index of a colour in the palette. */
  readonly kind: number;
  /** Null if a point has no value. */
  readonly values: readonly (number | null)[];
  /** A limit to compare with: a thin line without points. */
  readonly isBound?: boolean;
}

/** The plot is rebuilt whenever this object changes, so callers must memoize it. */
interface TrendSpec {
  readonly x: readonly number[];
  readonly lines: readonly TrendLine[];
  /** The label of a tick on the x axis. */
  tick(x: number): string;
  /** Allows ticks only at the positions of points. */
  readonly isStepped: boolean;
  /** The title of the tooltip of a point. */
  title(at: number): string;
  value(value: number): string;
  /** Called when a point is clicked. */
  pick?(at: number): void;
}

interface TrendPlotProps {
  readonly label: string;
  readonly spec: TrendSpec;
  readonly tip: Observable<Tip | undefined>;
}

const HEIGHT = 190;
/** Different dashes, so that lines can be distinguished without colours. */
const DASHES: readonly number[][] = [[], [7, 4], [2, 3], [10, 3, 2, 3]];
const MAX_POINTS = 100;
/** Space above the highest point, as a share of its value. */
const TOP_MARGIN = 0.1;

/**
 * A line chart with a few points. Every chart also has a table with the same numbers, for readers without a pointer.
 */
function TrendPlot({ label, spec, tip }: TrendPlotProps) {
  const place = useRef<HTMLDivElement>(null);
  const scheme = useObservable(usePage().scheme);
  useEffect(() => {
    const element = place.current;
    if (element === null) return;
    return mount(element, spec, tip);
    // `scheme` is a dependency because `mount` reads the colours of the current scheme.
  }, [spec, tip, scheme]);
  return <div class="plot" ref={place} role="img" aria-label={label} style={{ minHeight: `${HEIGHT}px` }} />;
}

/** Returns a function that removes the plot. */
function mount(element: HTMLElement, spec: TrendSpec, tip: Observable<Tip | undefined>): () => void {
  const colours = palette();
  const look = axisLook(colours, widthOf(element));
  const most = Math.max(0, ...spec.lines.flatMap(({ values }) => values.map((value) => value ?? 0)));
  const u = new uPlot(
    {
      width: widthOf(element),
      height: HEIGHT,
      legend: { show: false },
      padding: [6, 14, 0, 0],
      cursor: { y: false, points: { show: false }, drag: { x: false, y: false } },
      scales: {
        x: { time: false, auto: false, range: () => rangeOf(spec.x) },
        y: { auto: false, range: () => [0, most * (1 + TOP_MARGIN) || 1] },
      },
      axes: [
        {
          ...look.x,
          ...(spec.isStepped ? { incrs: WHOLE_STEPS } : {}),
          values: (_u, splits) => splits.map((x) => (isTick(x, spec) ? spec.tick(x) : '')),
        },
        { ...look.y, ...(most <= 5 ? { incrs: WHOLE_STEPS } : {}), values: (_u, splits) => splits.map(spec.value) },
      ],
      series: [{}, ...spec.lines.map((line, at) => seriesOf(line, at, { points: spec.x.length, colours }))],
    },
    [[...spec.x], ...spec.lines.map(({ values }) => [...values])] as uPlot.AlignedData,
    element,
  );
  const stopPointing = handlePointer(u, spec, tip);
  const stopResizing = keepWidth(u, element, HEIGHT);
  return () => {
    stopPointing();
    stopResizing();
    u.destroy();
  };
}

const WHOLE_STEPS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000];

const isTick = (x: number, { isStepped, x: points }: TrendSpec): boolean => !isStepped || points.includes(x);

/** The range of the x axis with a margin. A single point is in the middle. */
function rangeOf(x: readonly number[]): [number, number] {
  const [first = 0, last = 0] = [x[0], x.at(-1)];
  const margin = first === last ? 1 : (last - first) * 0.02;
  return [first - margin, last + margin];
}

function seriesOf(
  { kind, isBound = false }: TrendLine,
  at: number,
  { points, colours }: { readonly points: number; readonly colours: Palette },
): uPlot.Series {
  const stroke = isBound ? colours.muted : (colours.kinds[kind % colours.kinds.length] ?? '');
  return {
    stroke,
    width: isBound ? 1 : 1.75,
    dash: isBound ? [3, 4] : (DASHES[at % DASHES.length] ?? []),
    points: isBound ? { show: false } : { show: points <= MAX_POINTS, size: 6, fill: stroke },
    spanGaps: true,
  };
}

/** Shows tooltips and handles clicks. Returns a function that stops this. */
function handlePointer(u: uPlot, spec: TrendSpec, tip: Observable<Tip | undefined>): () => void {
  const off = new AbortController();
  const { signal } = off;
  let shown: Tip | undefined;
  const show = ({ clientX, clientY }: PointerEvent): void => {
    const at = u.posToIdx(clientX - u.over.getBoundingClientRect().left);
    shown = { clientX, clientY, lines: [spec.title(at), ...linesAt(spec, at)] };
    tip.set(shown);
  };
  u.over.addEventListener('pointermove', show, { signal });
  u.over.addEventListener('pointerdown', show, { signal });
  u.over.addEventListener('pointerleave', () => tip.set(undefined), { signal });
  const { pick } = spec;
  const click = ({ clientX }: MouseEvent) => pick?.(u.posToIdx(clientX - u.over.getBoundingClientRect().left));
  u.over.addEventListener('click', click, { signal });
  return () => {
    off.abort();
    // Does not remove the tooltip of another plot.
    if (tip.value === shown) tip.set(undefined);
  };
}

function linesAt({ lines, value }: TrendSpec, at: number): readonly string[] {
  return lines.flatMap(({ name, values }) => {
    const number = values[at];
    return number === null || number === undefined ? [] : [`${name}: ${value(number)}`];
  });
}

/** A whole number from 100 on, else with at most one decimal. */
const decimal = (value: number): string => number(value >= 100 ? Math.round(value) : Number(value.toFixed(1)));

const endedText = ({ endedAtMs }: Pick<Campaign, 'endedAtMs'>): string =>
  new Date(endedAtMs).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'short' });

/** In the order of their first campaigns. */
const targetsOf = (campaigns: readonly Campaign[]): readonly string[] => [
  ...new Set(campaigns.flatMap(({ speeds }) => Object.keys(speeds))),
];

/** `night`, or `night, shard 2 of 4` if the campaign was split into shards. */
function nameOf({ id, name }: Campaign): string {
  const [, index, of] = /\/(\d+)of(\d+)$/.exec(id) ?? [];
  return of === undefined || of === '1' ? name : `${name}, shard ${index} of ${of}`;
}
