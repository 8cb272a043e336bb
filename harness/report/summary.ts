/**
 * Formats the summary of one run, as `harness test --verbose` prints it: the verdict, its reasons, what the run did, and the
 * command that replays it. Pure functions from a result to text.
 */

import { dirname, relative } from 'node:path';
import type { Verdict } from '../../checkers/checker.ts';
import { heldLevels } from '../../checkers/consistency/levels.ts';
import { findingName } from '../../histories/finding.ts';
import { reproductionPath } from '../../histories/runs/opened-run.ts';
import { DEFAULT_STORE } from '../../histories/store.ts';
import { stepsIn } from '../../nemesis/adversary/index.ts';
import { type Json, objectOf } from '../core/json.ts';
import { otherOptions } from '../core/options.ts';
import {
  count,
  counter,
  duration,
  HARNESS,
  milliseconds,
  number,
  printable,
  shellWord,
  speed,
} from '../core/wording.ts';
import { LOST_SECONDS } from '../definitions/promises/lost-seconds.ts';
import { chosenSettings } from '../definitions/settings.ts';
import { NetCounts } from '../environments/maelstrom/net.ts';
import { ignoreLines } from '../episodes/serial/ignore.ts';
import { differenceText } from '../episodes/serial/verdict.ts';
import { episodeLines, isComplete } from '../episodes/verdict.ts';
import type { Cause } from '../explain/cause/steps.ts';
import { sentencesOf } from '../explain/violation.ts';
import type { TestPlan } from '../plan/plan.ts';
import { sizeOf } from '../plan/reproduction/reproduction.ts';
import { racesIn } from '../runner/bug/failure.ts';
import { notValid, type TestResult } from '../runner/result.ts';
import type { DeploymentStep } from '../runner/run-options.ts';
import { figuresIn } from '../runner/verdict/limits.ts';
import {
  type Canvas,
  labelled,
  labelledCommand,
  labelledPath,
  lengthOf,
  paragraph,
  table,
  verdictWord,
} from './layout.ts';
import { reproductionLines, sizeText } from './reproduction.ts';
import { passedRunsText, shortRunsText } from './test-runs.ts';
import { durationRows, LOSSES, rowLines, serverRows, testedRows, warningLines } from './tested.ts';
import { problems } from './witness.ts';

export const summary = (result: TestResult, canvas: Canvas, options: DetailOptions = {}): string =>
  `${verdictText(result, canvas)}\n\n${lines(detailsText(result, canvas, options), endingText(result, canvas))}`;

/** The first part of a summary: the verdict and its reasons. */
export const verdictText = (result: TestResult, canvas: Canvas): string =>
  [
    lines(headline(result, canvas), paragraph(planText(result.plan), canvas.width)),
    ...problems(result.checkers, canvas),
    ...warningLines(result.valid, result.tested, canvas),
  ].join('\n\n');

export interface DetailOptions {
  readonly hasReport?: boolean;
  /** The command that searches harder than this run. */
  readonly harder?: string | undefined;
}

/** The second part: what the run did, where it is stored, and how to replay it. */
export function detailsText(result: TestResult, canvas: Canvas, options: DetailOptions): string {
  const { hasReport = false, harder } = options;
  const { availability, consistency } = result.checkers;
  const blocks = [
    operationTable(result, canvas),
    latencyTable(availability, canvas),
    zoneTable(availability, canvas),
    netTable(result, canvas),
    lines(
      levelLine(consistency, canvas),
      lossLine(result, canvas),
      figuresLine(result, canvas),
      ...rowLines(result.tested === undefined ? [] : testedRows(result.tested, canvas.style.yellow), canvas),
      sidesLine(availability, canvas),
      closingLine(result.checkers.exceptions, canvas),
      clusterLine(result, canvas),
      ...rowLines(durationRows(result.durations), canvas),
      ...rowLines(serverRows(result.madeWith?.servers), canvas),
    ),
    reproductionLines(result, canvas),
    offerLines(result, canvas),
    lines(
      result.virtualMs === 0 ? undefined : labelled('Speed', speedOf(result), canvas),
      episodeRunLines(result, canvas),
      shortRunsLine(result, canvas),
      result.steps === undefined ? undefined : labelled('Deployment', stepsOf(result.steps), canvas),
      result.run === null ? undefined : labelledPath('Stored', result.run, canvas),
      hasReport ? labelled('Report', 'report.html in the same directory', canvas) : undefined,
      ...raceLines(result, canvas),
      bugHint(result, canvas),
      harder === undefined ? undefined : labelledCommand('Search more', harder, canvas),
      labelledCommand('Replay', result.replay, canvas),
    ),
  ];
  return blocks.filter((block) => block !== undefined && block !== '').join('\n\n');
}

const LONGEST_REMINDER = 300;

/** The last part: an empty line, the verdict on all runs, and the next command if it is not valid. `cause` tells the failure. */
export function endingText(result: TestResult, canvas: Canvas, cause?: Cause): string {
  const { valid, checkers, run, plan } = result;
  const word = verdictWord(valid, canvas.style);
  const all = notValid(checkers);
  const first = all.find(([name]) => cause && name === plan.reproduction?.failure.checker) ?? all[0];
  if (valid === true || first === undefined)
    return lines('', labelled('Verdict', valid === true ? `${word}: ${passedText(result)}` : word, canvas));
  const [checker, verdict] = first;
  const { because } = verdict;
  const finding = verdict.valid === false ? verdict.finding : undefined;
  const reason = cause?.symptom ?? (finding ? sentencesOf({ because, finding })[0] : because);
  const which = finding?.others ? `, the first of ${count(finding.others.length + 1, 'races')}` : '';
  return lines(
    '',
    labelled('Verdict', `${word} (${checker}${which}): ${reminder(reason)}`, canvas),
    cause && cause.cause !== reason ? labelled('Cause', reminder(cause.cause), canvas) : undefined,
    cause?.diskLoss && labelled('Disk', printable(cause.diskLoss.sentences.join(' ')), canvas),
    cause && verdict.advice ? labelled('Note', printable(verdict.advice), canvas) : undefined,
    run === null ? undefined : labelledCommand('Explain', inspectLine(run), canvas),
  );
}

/** The beginning of a reason, which can be as long as a stack trace. It ends with a whole sentence if one fits. */
export function reminder(text: string): string {
  const [line = ''] = printable(text).split('\n', 1);
  if (line.length <= LONGEST_REMINDER) return line;
  const start = line.slice(0, LONGEST_REMINDER);
  return `${/^.*[^.]\.(?= [A-Z])/.exec(start)?.[0] ?? start.replace(/ \S*$/, '')} ...`;
}

const passedText = (result: TestResult): string =>
  (result.nearby ?? result.repeats) === undefined ? passedRunsText(result) : 'the failure did not show again';

export function episodeRunLines(
  { episodeRun, interrupted, shortRuns }: TestResult,
  canvas: Canvas,
  { hasEpisodes = true } = {},
): string | undefined {
  if (episodeRun === undefined) return undefined;
  const { valid, because, episodes, replay } = episodeRun;
  if (valid === false)
    return labelled('Second run', 'random load showed no violation; this is the run with episodes after it', canvas);
  if (interrupted && shortRuns === undefined) return labelled('Second run', 'with episodes: interrupted', canvas);
  return lines(
    labelled('Second run', `with episodes: ${valid === true ? 'valid' : 'could not decide'}`, canvas),
    because && labelled('  Unknown', because.split('\n', 1).join(), canvas),
    ...(episodes && hasEpisodes ? episodeLines(episodes) : []).map((line, at) =>
      labelled(at === 0 ? '  Episodes' : '', line, canvas),
    ),
    labelledCommand('  Replay', replay, canvas),
  );
}

export function shortRunsLine({ shortRuns, valid: verdict }: TestResult, canvas: Canvas): string | undefined {
  if (shortRuns === undefined) return undefined;
  const { runs, doubt, interrupted } = shortRuns;
  const text =
    verdict === false || shortRuns.isLast
      ? `the first run showed no violation; this is short run ${number(runs)} after it`
      : shortRunsText(shortRuns);
  return lines(
    labelled('Short runs', interrupted ? `${text}; interrupted` : text, canvas),
    doubt && labelled('  Unknown', doubt.because.split('\n', 1).join(), canvas),
    doubt && labelledCommand('  Replay', doubt.replay, canvas),
  );
}

/** The lines to paste are neither indented nor wrapped, because YAML would read them otherwise. */
export function offerLines({ tested, plan }: TestResult, canvas: Canvas): string | undefined {
  const { offered, decides } = tested?.episodes?.serial ?? {};
  if (offered === undefined || !decides) return undefined;
  const advice =
    'these lines allow them all: paste them into the target, in place of any ignore, and delete each entry that hides a bug';
  return lines(
    ...offered.entries.map(({ name, group, difference }, at) =>
      labelled(at === 0 ? 'Differences' : '', printable(`${name} in ${group} (${differenceText(difference)})`), canvas),
    ),
    labelled('If harmless', advice, canvas),
    '',
    ...ignoreLines(offered.ignore, plan.targetFile?.path ?? '').map(printable),
  );
}

/** What to do with each race. A reproduction with one race is that file already. */
function raceLines({ run, checkers, plan }: TestResult, canvas: Canvas): readonly string[] {
  const races = racesIn(checkers);
  if (run === null || races.length <= Number(plan.reproduction !== undefined)) return [];
  return [
    ...races.flatMap(({ checker }, place) => [
      labelledPath(`Race ${place + 1}`, reproductionPath(run, place), canvas),
      ...(place === 0
        ? []
        : [labelledCommand('  Explain', `${inspectLine(run)} --checker ${findingName(checker, place)}`, canvas)]),
    ]),
    labelled('', 'harness replay FILE tests a repair; harness accept FILE lets campaigns pass with that race', canvas),
  ];
}

/** A run with episodes says nothing about the groups that it has not tried. */
function shareText({ valid, tested, episodeRun }: TestResult): string {
  const tried = tested?.episodes ?? episodeRun?.episodes;
  if (valid !== true || tried === undefined) return '';
  const begun = tried.groups.filter((group) => group.tried > 0);
  const complete = begun.filter((group) => isComplete(group, tried));
  const all = count(tried.groups.length + tried.groupsLeft, 'groups');
  return `; ${number(begun.length)} of ${all} of requests tried, ${number(complete.length)} completely`;
}

/** Beside rules, a race is only a warning, which stands far below the headline. */
function warningsText({ valid, tested, episodeRun }: TestResult): string {
  const { races = [], warnings = [] } = (tested?.episodes ?? episodeRun?.episodes)?.serial ?? {};
  const all = races.length + warnings.length;
  return valid === true && all > 0 ? `; ${count(all, 'warnings')} about races` : '';
}

/** A planted bug shows only in some runs. */
export function bugHint({ valid, plan }: TestResult, canvas: Canvas): string | undefined {
  if (valid !== true || plan.bug === null || plan.reproduction !== undefined) return undefined;
  const command = `${HARNESS} bugs ${shellWord(plan.targetFile?.path ?? plan.target)} --bug ${plan.bug}`;
  return lines(
    labelled('Planted bug', 'it did not show in this run; this command finds a run that shows it:', canvas),
    labelledCommand('', command, canvas),
  );
}

export function headline(result: TestResult, canvas: Canvas): string {
  const { plan, valid, interrupted, checkers, virtualMs } = result;
  const passed = Object.values(checkers).filter((verdict) => verdict.valid === true).length;
  const all = Object.keys(checkers).length;
  const verdict = `${verdictWord(valid, canvas.style)}  ${passed === all ? `all ${all}` : `${passed} of ${all}`} checkers passed`;
  const limitMs = plan.timeLimitSeconds * 1000;
  const when = `after ${duration(virtualMs)} of ${duration(limitMs)}`;
  const isLater = valid !== false && (result.shortRuns ?? result.episodeRun) !== undefined;
  const early = interrupted
    ? `, interrupted ${isLater ? 'after the first run' : when}; only this part was judged`
    : plan.failFast &&
        valid === false &&
        (plan.stepLimit ?? stepsIn(plan.nemesis)) === undefined &&
        virtualMs < limitMs &&
        plan.episodes === undefined
      ? `, stopped at the first violation, ${when}`
      : '';
  return paragraph(`${verdict}${shareText(result)}${warningsText(result)}${early}`, canvas.width);
}

export const planText = (plan: TestPlan, seeds?: string): string => [plan.target, ...planParts(plan, seeds)].join(', ');

/** What a plan does with its target: the workload, the seeds, the settings that differ from the defaults, the load. */
export function planParts(plan: TestPlan, seeds = `seed ${plan.seed}`): readonly string[] {
  return [
    `workload ${plan.workload}`,
    `environment ${environmentText(plan)}`,
    seeds,
    ...chosenSettings(plan).map(([name, value]) => `${name} ${value}`),
    ...(plan.protocol && plan.latencyMs ? [`latency ${number(plan.latencyMs)} ms`] : []),
    ...(plan.bug === null ? [] : [`planted bug ${plan.bug}`]),
    ...(plan.reproduction === undefined
      ? drawnText(plan)
      : [sizeText(sizeOf(plan.reproduction), plan.reproduction.episodes?.length)]),
    ...otherOptions(plan),
  ];
}

const drawnText = ({
  nodes,
  concurrency,
  rate,
  timeLimitSeconds,
  stepLimit,
  episodes,
  nemesis,
  ...zones
}: TestPlan): readonly string[] => [
  `${count(nodes, 'nodes')}${zonesText(zones)}`,
  ...(episodes === undefined
    ? [
        count(concurrency, 'clients'),
        `${number(rate)} operations/s for ${(stepLimit ?? stepsIn(nemesis)) ? 'at most ' : ''}${number(timeLimitSeconds)} s`,
      ]
    : [`at most ${count(episodes, 'episodes')}`]),
];

function zonesText({ zones, rttMs }: Pick<TestPlan, 'zones' | 'rttMs'>): string {
  if (zones === undefined) return '';
  return ` in zones ${zones}${rttMs === undefined ? '' : ` (round trip ${rttMs} ms)`}`;
}

const environmentText = ({ env, fabric }: TestPlan): string =>
  fabric === undefined ? env : `${env} (fabric ${fabric})`;

const stepsOf = (steps: readonly DeploymentStep[]): string =>
  steps.map(({ title, ms }) => `${title} ${duration(ms)}`).join(', ');

function speedOf({ virtualMs, wallMs }: TestResult): string {
  return `${duration(virtualMs)} of the run in ${duration(wallMs)} (${speed(virtualMs, wallMs)} real time)`;
}

function lines(...texts: readonly (string | undefined)[]): string {
  return texts.filter((text) => text !== undefined).join('\n');
}

/** Without a path `harness inspect` explains the latest run of the default store, which is this run. */
export const inspectLine = (run: string): string =>
  `${HARNESS} inspect${isInDefaultStore(run) ? '' : ` ${shellWord(run)}`}`;

/** The run that has just ended is the latest one of its store. Other stores have to be named. */
const isInDefaultStore = (run: string): boolean => dirname(dirname(relative(process.cwd(), run))) === DEFAULT_STORE;

function operationTable({ ops, operations }: TestResult, canvas: Canvas): string {
  if (operations === 0) return labelled('Operations', 'none', canvas);
  const rows = byName(ops).map(([f, { invoke, ok, fail, info }]) => [f, ...[invoke, ok, fail, info].map(number)]);
  return numbers(['Operations', 'invoked', 'ok', 'fail', 'info'], rows, canvas);
}

function latencyTable(availability: Verdict | undefined, canvas: Canvas): string | undefined {
  const byF = objectOf(availability?.evidence?.latencyMs);
  const rows = byName(byF).map(([f, quantiles]) => {
    const of = objectOf(quantiles);
    return [f, ...['p50', 'p95', 'p99', 'max'].map((q) => millisecondsOf(of[q]))];
  });
  return rows.length === 0 ? undefined : numbers(['Latency (ms)', 'p50', 'p95', 'p99', 'max'], rows, canvas);
}

/** How long clients in each zone waited. */
function zoneTable(availability: Verdict | undefined, canvas: Canvas): string | undefined {
  const byZone = byName(objectOf(availability?.evidence?.latencyByZoneMs));
  const names = byName(objectOf(availability?.evidence?.latencyMs)).map(([f]) => f);
  const rows = byZone.map(([zone, byF]) => [zone, ...names.map((f) => millisecondsOf(objectOf(objectOf(byF)[f]).p50))]);
  return rows.length === 0 ? undefined : numbers(['Zone p50 (ms)', ...names], rows, canvas);
}

function netTable({ net }: TestResult, canvas: Canvas): string | undefined {
  const rows = Object.entries(net ?? {}).map(([part, figures]) => [
    part,
    number(figures['send-count']),
    number(figures['recv-count']),
    figures['msgs-per-op']?.toFixed(2) ?? '-',
  ]);
  return net && numbers(['Messages', 'sent', 'received', 'per op'], rows, canvas);
}

/** How partitions with clients served both kinds of sides. */
function sidesLine(availability: Verdict | undefined, canvas: Canvas): string | undefined {
  const texts = [
    ['minority', objectOf(availability?.evidence?.withMinority)] as const,
    ['majority', objectOf(availability?.evidence?.withMajority)] as const,
  ].flatMap(([kind, { longestGapMs, succeeded }]) => {
    if (typeof longestGapMs !== 'number' || typeof succeeded !== 'number') return [];
    const gap = duration(longestGapMs);
    return [
      `clients with the ${kind}: ${succeeded === 0 ? `no success at all (longest gap ${gap})` : `no success for ${gap}`}`,
    ];
  });
  return texts.length === 0 ? undefined : labelled('Partitions', texts.join('; '), canvas);
}

/** An error while a client was closed. Its operations had been recorded by then, so the verdict is not affected. */
export function closingLine(exceptions: Verdict | undefined, canvas: Canvas): string | undefined {
  const outside = exceptions?.evidence?.outside;
  const [first] = Array.isArray(outside) ? outside.map(objectOf).filter(({ kind }) => kind === 'close') : [];
  if (first === undefined) return undefined;
  return labelled(
    'Clients',
    `${String(first.where)}: ${String(first.text)} (this does not affect the verdict)`,
    canvas,
  );
}

/** Sorts by name, because the stored order is that of the first events and differs from run to run. */
function byName<T>(byF: { readonly [f: string]: T }): [f: string, T][] {
  return Object.entries(byF).sort(([a], [b]) => (a < b ? -1 : 1));
}

const WIDEST_NUMBER = 8;

/** A table of numbers. All tables of a summary have equally wide columns, unless the terminal is too narrow. */
function numbers(head: readonly string[], rows: readonly string[][], canvas: Canvas): string {
  const drawn = (columns: number): string => {
    const padded = rows.map(([f = '', ...cells]) => [
      `  ${f.padEnd(12)}`,
      ...cells.map((cell) => cell.padStart(columns)),
    ]);
    return table(
      head,
      padded,
      { align: head.map((_, column) => (column === 0 ? 'left' : 'right')), isTitled: true },
      canvas,
    );
  };
  let columns = WIDEST_NUMBER;
  while (columns > 1 && lengthOf(drawn(columns)) > canvas.width) columns--;
  return drawn(columns);
}

const millisecondsOf = (value: Json | undefined): string => (typeof value === 'number' ? milliseconds(value) : '-');

/**
 * The most important counts, always shown. The others follow in the order of the environment, and only if they are not
 * 0.
 */
const FIRST = ['leadersDeposed', 'electionsWon', 'highestTerm', 'entriesCommitted', 'messagesSent', 'messagesDropped'];
/** Internal counts that say nothing about the run. */
const HIDDEN: ReadonlySet<string> = new Set([
  'events',
  'timersFired',
  'statementsChecked',
  'bytesSent',
  'messagesDelivered',
  'syncs',
  'starts',
  ...Object.keys(new NetCounts()),
]);

function clusterLine({ counts: all, net }: TestResult, canvas: Canvas): string | undefined {
  // The stored number of kills includes the power failures.
  const counts: TestResult['counts'] = { ...all, ...(all.kills && { kills: all.kills - (all.powerFailures ?? 0) }) };
  const names = [...FIRST, ...Object.keys(counts).filter((name) => !FIRST.includes(name) && !HIDDEN.has(name))];
  const texts = names.flatMap((name) => {
    const n = counts[name];
    if (net !== undefined && name === 'messagesSent') return [];
    return n === undefined || (n === 0 && !FIRST.includes(name)) ? [] : [counter(name, n)];
  });
  return texts.length === 0 ? undefined : labelled('Cluster', texts.join(', '), canvas);
}

/** Written as `--at-most` takes them. */
function figuresLine({ checkers }: TestResult, canvas: Canvas): string | undefined {
  const texts = Object.entries(figuresIn(checkers)).map(([name, n]) => `${name}=${Number(n.toFixed(4))}`);
  return texts.length === 0 ? undefined : labelled('Figures', texts.join(', '), canvas);
}

/** The strongest consistency level that held, if the registers were not linearizable. */
export function levelLine(verdict: Verdict | undefined, canvas: Canvas): string | undefined {
  const says = verdict?.evidence?.says;
  if (typeof says !== 'string' || heldLevels(verdict)?.includes('linearizable') !== false) return undefined;
  return labelled('Consistency', says, canvas);
}

/** Why the run has not tested the promise `powerFailureLosesSeconds`, if that has not made it unknown. */
export function lossLine({ checklist }: TestResult, canvas: Canvas): string | undefined {
  const item = checklist?.find(({ kind, name }) => kind === 'promise' && name === LOST_SECONDS);
  return item?.isOptional ? labelled(LOSSES, `the promise was not tested. ${item.because}`, canvas) : undefined;
}
