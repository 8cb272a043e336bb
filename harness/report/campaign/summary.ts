/**
 * The summary of a campaign for the terminal: runs, faults, time and coverage, and for each failure the command that
 * repeats it.
 */

import type { Campaign } from '../../campaign/campaign.ts';
import { causeCounts, type KnownCause } from '../../campaign/cause-history.ts';
import { classicOf } from '../../campaign/classics.ts';
import type { FailedReplay } from '../../campaign/failed-replays.ts';
import type { Finding } from '../../campaign/findings.ts';
import { SUMMARY } from '../../campaign/journal.ts';
import { hasViolation, IN_REAL_TIME, type Totals, verdictOf } from '../../campaign/totals.ts';
import { changedMeaningsNote } from '../../core/changed-meanings.ts';
import { count, duration, number, shellWord, speed } from '../../core/wording.ts';
import { hasCause } from '../../explain/cause-search.ts';
import { replayLineOf } from '../../plan/stored-plan.ts';
import { shrunkCauseLines } from '../cause.ts';
import { type Canvas, labelled, labelledCommand, labelledPath, paragraph, table, verdictWord } from '../layout.ts';
import { episodeRows, rowLines } from '../tested.ts';

export interface CampaignReport {
  readonly campaign: Campaign;
  readonly totals: Totals;
  readonly findings: readonly Finding[];
  /** The causes of failures, compared with those of earlier campaigns. */
  readonly causes: readonly KnownCause[];
  readonly refusals: readonly (readonly [env: string, because: string])[];
  readonly directory: string;
  readonly interrupted: boolean;
  /** The command that continues the campaign after an interruption. */
  readonly resume: string;
}

export function campaignSummary(report: CampaignReport, canvas: Canvas): string {
  const { totals, campaign, causes, directory, interrupted, resume } = report;
  const unreached = unreachedSituations(totals);
  return [
    headline(report, canvas),
    '',
    labelled('Runs', runsText(totals), canvas),
    ...rowLines(episodeRows(totals.episodes), canvas),
    ...waysLines(totals, canvas),
    labelled(
      'Faults',
      `${number(totals.faults)} injected, ${count(totals.operations, 'operations')} by clients`,
      canvas,
    ),
    labelled('Time', timeText(totals), canvas),
    ...(campaign.entries.some(({ bugs }) => bugs.length > 0) ? [labelled('Bugs', plantedText(totals), canvas)] : []),
    ...(totals.coverage.all === 0 ? [] : [labelled('Coverage', coverageText(totals), canvas)]),
    ...(unreached.length === 0 ? [] : [labelled('Not reached', listed(unreached), canvas)]),
    ...untriedLines(totals, canvas),
    ...totals.missing.map((text) => labelled('Missing', text, canvas)),
    ...report.refusals.map(([env, because]) => labelled('Not done', `${env}: ${because}`, canvas)),
    ...(causes.length === 0 ? [] : [labelled('Causes', `${causeCounts(causes)} since the last campaign`, canvas)]),
    ...failures(report, canvas),
    ...totals.failedReplays.flatMap((replay) => ['', ...replayLines(replay, canvas)]),
    '',
    labelledPath('Stored', directory, canvas),
    ...(interrupted ? [labelledCommand('Resume', resume, canvas)] : []),
  ].join('\n');
}

function untriedLines(
  { runs, toothless, notTried, notReached, changedMeanings }: Totals,
  canvas: Canvas,
): readonly string[] {
  const hasIdleNemeses = notTried.length > 0 && toothless.length === 0;
  const why = runs === 0 ? '' : ' (not drawn, or without effect)';
  const missed = [...(hasIdleNemeses ? [`nemesis ${listed(notTried)}${why}`] : []), ...notReached];
  const note = changedMeaningsNote(changedMeanings);
  return [
    ...(toothless.length === 0 ? [] : [labelled('No effect', listed(toothless), canvas)]),
    ...(missed.length === 0 ? [] : [labelled('Not tried', missed.join('; '), canvas)]),
    ...(note === undefined ? [] : [labelled('Upgrade', note, canvas)]),
  ];
}

function headline({ totals, campaign, interrupted }: CampaignReport, { style, width }: Canvas): string {
  const verdict = verdictOf(totals);
  const word = verdict === 'crash' ? style.bold(style.red('CRASHED')) : verdictWord(verdict, style);
  const { index, of } = campaign.shard;
  const shard = of === 1 ? '' : `, shard ${index} of ${of}`;
  const end = interrupted ? ', interrupted' : '';
  const { length: failed } = totals.failedReplays;
  const replays = failed === 0 ? '' : `, and ${count(failed, 'replays')} that failed`;
  const why = verdict === false && !hasViolation(totals) ? ', which missed a planted bug' : replays;
  return paragraph(
    `${word}  campaign ${campaign.name}, seed ${campaign.seed}${shard}${end}: ${count(totals.runs, 'runs')}${why}`,
    width,
  );
}

function runsText({ outcomes, environments, targets, idleEnvironments }: Totals): string {
  const { idle, ...others } = outcomes;
  const parts = Object.entries(others).flatMap(([outcome, n]) => (n === 0 ? [] : [`${number(n)} ${outcome}`]));
  const partlyChecked = idle === 0 ? '' : `, ${number(idle)} only partly checked (a situation never came up)`;
  const where = Object.entries(environments).map(([env, n]) => `${number(n)} in ${env}`);
  const idleTexts = idleEnvironments.map((env) => `no runs in ${env}`);
  const what = Object.entries(targets).map(([target, { runs }]) => `${target} ${number(runs)}`);
  const groups = [[...where, ...idleTexts], what].map((group) => group.join(', ')).filter((group) => group !== '');
  return [`${parts.join(', ') || 'none'}${partlyChecked}`, ...groups].join('; ');
}

function waysLines({ ways }: Totals, canvas: Canvas): readonly string[] {
  const classics = new Set(Object.keys(ways).flatMap((way) => classicOf(way)?.replace(IN_REAL_TIME, '') ?? []));
  const mix = Object.entries(ways).filter(([way]) => classicOf(way) === undefined);
  return [
    ...(classics.size === 0 ? [] : [labelled('Classics', [...classics].join(', '), canvas)]),
    ...(mix.length === 0 ? [] : [labelled('Mix', mixText(mix), canvas)]),
  ];
}

function mixText(ways: readonly (readonly [string, Totals['ways'][string]])[]): string {
  const all = ways.toSorted(([a, one], [b, other]) => other.runs - one.runs || a.localeCompare(b));
  const allMs = all.reduce((sum, [, { wallMs }]) => sum + wallMs, 0) || 1;
  const share = (ms: number, i: number): string => `${Math.round((100 * ms) / allMs)}%${i === 0 ? ' of the time' : ''}`;
  return all.map(([way, { runs, wallMs }], i) => `${number(runs)} ${way} (${share(wallMs, i)})`).join(', ');
}

function timeText({ virtualMs, elapsedMs, cpuMs, runs, targets }: Totals): string {
  const perSecond = `${(elapsedMs === 0 ? 0 : runs / (elapsedMs / 1000)).toFixed(1)} runs a second`;
  const time = `${duration(virtualMs)} of cluster time in ${duration(elapsedMs)}`;
  // Without simulated runs there is no speed to report.
  if (cpuMs === 0) return `${time}: ${perSecond}`;
  const simulatedMs = Object.values(targets).reduce((sum, target) => sum + target.virtualMs, 0);
  const fast = `${speed(virtualMs, elapsedMs)} real time, ${speed(simulatedMs, cpuMs)} on each core`;
  return `${time}: ${fast}, ${perSecond}`;
}

const MAX_LISTED = 8;

function plantedText({ planted }: Totals): string {
  const found = planted.filter((one) => one.found > 0);
  const missing = planted.filter((one) => one.found === 0);
  const slowest = [...found].sort((a, b) => (b.firstAfter ?? 0) - (a.firstAfter ?? 0))[0];
  const rest =
    missing.length === 0
      ? ''
      : `; not found: ${listed(missing.map(({ bug, runs }) => `${bug} (${count(runs, 'runs')})`))}`;
  const slow =
    slowest === undefined ? '' : `, the last one after ${count(slowest.firstAfter ?? 0, 'runs')} (${slowest.bug})`;
  return `${number(found.length)} of ${number(planted.length)} planted bugs found${slow}${rest}`;
}

function coverageText({ coverage }: Totals): string {
  return `${number(coverage.reached)} of ${number(coverage.all)} situations reached, ${number(coverage.pairs)} with an active fault`;
}

export const unreachedSituations = ({ coverage }: Totals): readonly string[] =>
  coverage.situations.filter(({ runs }) => runs === 0).map(({ target, name }) => `${name} (${target})`);

function listed(texts: readonly string[]): string {
  const rest = texts.length - MAX_LISTED;
  return [...texts.slice(0, MAX_LISTED), ...(rest > 0 ? [`${rest} more`] : [])].join(', ');
}

const MAX_FAILURES = 5;

function failures({ findings, directory }: CampaignReport, canvas: Canvas): readonly string[] {
  const shown = findings.filter(({ failing }) => failing.bug === null).slice(0, MAX_FAILURES);
  const planted = findings.filter(({ failing }) => failing.bug !== null);
  const rest = findings.length - shown.length - planted.length;
  return [
    ...shown.flatMap((finding) => ['', ...findingLines(finding, canvas)]),
    ...(rest > 0 ? ['', paragraph(`${number(rest)} more causes are in ${directory}/${SUMMARY}.`, canvas.width)] : []),
    ...(planted.length === 0 ? [] : ['', plantedTable(planted, canvas)]),
  ];
}

function findingLines(finding: Finding, canvas: Canvas): readonly string[] {
  const { failing, replay, run, shrunk, regression, cause } = finding;
  const { outcome, target, checker, because, times, best } = failing;
  const word =
    outcome === 'unknown'
      ? verdictWord('unknown', canvas.style)
      : canvas.style.bold(canvas.style.red(outcome.toUpperCase()));
  const classic = classicOf(best.way);
  const [sentence = ''] = because.split('\n');
  return [
    paragraph(`${word}  ${target}, ${checker}, ${count(times, 'runs')}: ${sentence}`, canvas.width),
    // Line by line, because a long paragraph loses its middle.
    ...(cause === undefined ? [] : shrunkCauseLines(cause)).map((line, at) =>
      labelled(at === 0 ? '  Cause' : '', line, canvas),
    ),
    ...(classic === undefined ? [] : [labelled('  Classic', classic, canvas)]),
    labelledCommand('  Replay', replay, canvas),
    ...(run === null ? [] : [labelledPath('  Stored', run, canvas)]),
    ...(shrunk === null
      ? outcome === 'invalid' && hasCause(checker) && run !== null && best.lane === 'simulated'
        ? [labelledCommand('  Shrink', `npx harness shrink ${shellWord(run)}`, canvas)]
        : []
      : [labelled('  Shrunk', shrunk, canvas)]),
    ...(regression === null ? [] : [labelledPath('  Commit', regression, canvas)]),
  ];
}

export const replayTitle = ({ target, checker, earlier }: FailedReplay): string =>
  `${target}, ${checker}, replay of an earlier failure (${earlier.shape})`;

function replayLines(replay: FailedReplay, canvas: Canvas): readonly string[] {
  const { because, run } = replay;
  return [
    paragraph(`${verdictWord(false, canvas.style)}  ${replayTitle(replay)}: ${because.split('\n')[0]}`, canvas.width),
    ...(run === null
      ? []
      : [labelledCommand('  Replay', replayLineOf(run), canvas), labelledPath('  Stored', run, canvas)]),
  ];
}

/** Planted bugs that were found, as a table with one line for each bug. */
function plantedTable(findings: readonly Finding[], canvas: Canvas): string {
  const byBug = new Map<string, Finding>();
  for (const finding of findings) {
    const { target, bug } = finding.failing;
    const key = `${target}/${bug}`;
    const known = byBug.get(key);
    if (known === undefined || finding.failing.best.operations < known.failing.best.operations) byBug.set(key, finding);
  }
  const rows = [...byBug.values()].map(({ failing }) => [
    failing.bug ?? '',
    failing.checker,
    String(failing.best.number),
    number(failing.best.operations),
  ]);
  return table(
    ['bug', 'found by', 'smallest: run', 'operations'],
    rows,
    { align: ['left', 'left', 'right', 'right'] },
    canvas,
  );
}
