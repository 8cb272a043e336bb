/**
 * The summary of a campaign for --verbose: runs, faults, time and coverage, and for each failure the command that
 * repeats it.
 */

import { familyOf } from '../../../nemesis/decisions/decision.ts';
import { type Bug, isFailing } from '../../campaign/bugs/bug.ts';
import type { Campaign } from '../../campaign/campaign.ts';
import { baselineName, profileSummary } from '../../campaign/draws/index.ts';
import type { Finding } from '../../campaign/findings.ts';
import { SUMMARY } from '../../campaign/journal.ts';
import type { NightResult } from '../../campaign/night.ts';
import { IN_REAL_TIME, type Totals } from '../../campaign/totals.ts';
import { count, duration, HARNESS, number, printable, shellWord, speed } from '../../core/wording.ts';
import { hasCause } from '../../explain/cause-search.ts';
import type { Part } from '../../runner/verdict/parts.ts';
import { shrunkCauseLines } from '../cause.ts';
import { fitted } from '../episode-fit.ts';
import { type Canvas, labelled, labelledCommand, labelledPath, paragraph, table } from '../layout.ts';
import { episodeRows, leaderChangesText, lossRows, neverHeld, placeRows, pointRows, trialRows } from '../tested.ts';
import { bugCommands, bugCounts, bugFacts, bugRemarks, bugTitle, present, type Row, shortCommit } from './bug-text.ts';
import { partlyJudgedTexts, partName, type UnjudgedPart, unjudgedParts, untriedParts } from './parts.ts';

export interface CampaignReport extends Omit<NightResult, 'rest'> {
  readonly campaign: Campaign;
  /** Nothing but accepted bugs has failed, and nothing is unknown. */
  readonly passed: boolean;
  readonly validWithoutAccepted: NightResult['rest'];
  readonly refusals: readonly (readonly [env: string, because: string])[];
  readonly directory: string;
  /** The command that continues the campaign after an interruption. */
  readonly resume: string;
}

export const CAMPAIGN_PAGE = 'report.html';

/** In place of the command of a finding. */
export const NO_REPLAY = '# none: the journal has no usable plan of this run, so search again with a new campaign';

export function campaignSummary(report: CampaignReport, canvas: Canvas): string {
  const { bugs, directory, interrupted, resume } = report;
  const rows = [...testedRows(report), ...untestedRows(report)];
  return [
    headline(report, canvas),
    '',
    ...rows.map(([label, text]) => labelled(label, printable(text), canvas)),
    ...(bugs.length === 0 ? [] : [labelled('Bugs', bugCounts(bugs), canvas)]),
    ...bugsLines(bugs, canvas),
    ...failures(report, canvas),
    ...unjudgedParts(report).flatMap((part) => unjudgedLines(part, canvas)),
    '',
    labelledPath('Stored', directory, canvas),
    labelledPath('Report', `${directory}/${CAMPAIGN_PAGE}`, canvas),
    ...(interrupted ? [labelledCommand('Resume', resume, canvas)] : []),
  ].join('\n');
}

/** One screen has no room for the details, and lists the episodes by themselves. */
export function testedRows({ totals, campaign }: CampaignReport, { hasDetails = true } = {}): readonly Row[] {
  const { commit, hasLocalChanges, entries } = campaign;
  return present([
    ['Code', hasDetails && commit && `commit ${shortCommit(commit)}${hasLocalChanges ? ', with local changes' : ''}`],
    ['Runs', runsText(totals)],
    ...episodeRows(hasDetails ? totals.episodes : []),
    ...profileRows(totals, hasDetails),
    [
      'Faults',
      `${number(totals.faults)} injected, ${count(totals.operations, 'operations')} by clients${totals.leaderChanges === undefined ? '' : `; ${leaderChangesText(totals.leaderChanges)}`}`,
    ],
    ...lossRows(totals.losses),
    ['Time', hasDetails && timeText(totals)],
    ['Planted', entries.some(({ bugs }) => bugs.length > 0) && plantedText(totals)],
    ['Coverage', totals.coverage.all > 0 && coverageText(totals)],
  ]);
}

export function untestedRows(report: CampaignReport, list = listed): readonly Row[] {
  const { warnings, gaps } = untestedIn(report, list);
  return [...warnings, ...gaps.flat()];
}

interface Untested {
  /** They also say why a night is unknown. */
  readonly warnings: readonly Row[];
  /** The rows of each kind of gap. */
  readonly gaps: readonly (readonly Row[])[];
}

export function untestedIn(report: CampaignReport, list = listed): Untested {
  const { totals, refusals, unreadable, notReplayed } = report;
  const { runs, toothless, notTried, notReached, missing, coverage, failedReplays } = totals;
  const idleNemeses = notTried.filter((family) => !toothless.includes(family));
  const hasIdleNemeses = idleNemeses.length > 0;
  const isAlone = report.campaign.entries.length === 1;
  // With one entry, `notTried` decides on whole families: `crash:power` tries `disk`, although that was not drawn.
  const isTried = ({ kind, name }: Part): boolean =>
    isAlone && kind === 'nemesis' && name === familyOf(name) && !notTried.includes(name);
  const untried = untriedParts(report, idleNemeses).flatMap(([entry, parts]) =>
    parts.filter((part) => !isTried(part)).map((part) => `${partName(part)}${isAlone ? '' : ` (${entry})`}`),
  );
  const why = runs === 0 ? '' : ' (not drawn, or without effect)';
  const unreached = coverage.situations
    .filter((one) => one.runs === 0)
    .map(({ target, name }) => `${name} (${target})`);
  const each = (label: string, texts: readonly string[]): readonly Row[] => texts.map((text) => [label, text]);
  // A run goes on after a race.
  const hasRace = totals.failures.some(({ race }) => race !== undefined);
  const lost = failedReplays.filter(({ run }) => run === null);
  const idleTargets = runs === 0 ? '' : (totals.idleTargets ?? []).join(', ');
  const warnings = present([
    ['No run', idleTargets && `${idleTargets}: give the campaign more minutes or runs`],
    ...each('Warning', Object.values(totals.warnings ?? {})),
    [
      'Warning',
      hasIdleNemeses &&
        runs > 0 &&
        totals.faults === 0 &&
        totals.outcomes.invalid === 0 &&
        'No run had a fault. To test faults, give the campaign more minutes or runs.',
    ],
    [
      'No effect',
      list(toothless) && `${list(toothless)}, so the campaign cannot be valid: choose other faults with --nemesis`,
    ],
    ...each('Missing', [...missing, ...lost.map(({ because }) => `the run of a failed replay: ${because}`)]),
    ...each(
      'Not done',
      refusals.map(([env, because]) => `${env}: ${because}`),
    ),
    ...each('Unreadable', unreadable),
    ...each('Left out', notReplayed),
  ]);
  const gaps = [
    present([['Not reached', list(unreached)]]),
    present([
      [
        'Not tried',
        [
          ...neverHeld(totals.sometimes),
          ...(hasIdleNemeses ? [`nemesis ${list(idleNemeses)}${why}`] : []),
          ...notReached,
          list(untried),
        ]
          .filter(Boolean)
          .join('; '),
      ],
      [
        'Not tried',
        runs > 0 &&
          totals.outcomes.invalid === runs &&
          !hasRace &&
          'a whole run, because each one ended at a violation',
      ],
    ]),
    present([['Hardly ran', list(hardlyRunTexts(report))]]),
    each('Partly', partlyJudgedTexts(report)),
  ];
  return { warnings, gaps };
}

const hardlyRunTexts = ({ totals: { hardlyRun = [] }, campaign: { entries } }: CampaignReport): readonly string[] =>
  hardlyRun.map(
    ({ target, feature, runs }) => `${feature} (${entries.length === 1 ? '' : `${target}, `}${count(runs, 'runs')})`,
  );

type Verdicts = Pick<CampaignReport, 'valid' | 'validWithoutAccepted'>;

/** `ACCEPTED`: the system has bugs, and the team knows all that this campaign has seen. */
export function campaignWord({ valid, validWithoutAccepted }: Verdicts): string {
  if (validWithoutAccepted === true) return valid === true ? 'VALID' : 'ACCEPTED';
  return validWithoutAccepted === false ? 'INVALID' : validWithoutAccepted === 'crash' ? 'CRASHED' : 'UNKNOWN';
}

export function colouredWord(word: string, { bold, green, yellow, red }: Canvas['style']): string {
  return bold((word === 'VALID' ? green : word === 'INVALID' || word === 'CRASHED' ? red : yellow)(word));
}

export function headline(report: CampaignReport, { style, width }: Canvas): string {
  const { valid, passed, totals, campaign, interrupted } = report;
  const word = colouredWord(campaignWord(report), style);
  const { index, of } = campaign.shard;
  const shard = of === 1 ? '' : `, shard ${index} of ${of}`;
  const end = interrupted ? ', interrupted' : '';
  const { length: failed } = totals.failedReplays;
  const replays = failed === 0 ? '' : `, and ${count(failed, 'replays')} that failed`;
  const violation = passed
    ? `${replays}; each failure is an accepted bug`
    : failed > 0 || totals.failures.some(({ outcome, bug }) => outcome === 'invalid' && bug === null)
      ? replays
      : ', which missed a planted bug';
  const why = valid === false ? violation : '';
  return paragraph(
    `${word}  campaign ${campaign.name}, seed ${campaign.seed}${shard}${end}: ${count(totals.runs, 'runs')}${why}`,
    width,
  );
}

function runsText({ outcomes, environments, targets, idleEnvironments }: Totals): string {
  const { idle, ...others } = outcomes;
  const parts = Object.entries(others).flatMap(([outcome, n]) => (n === 0 ? [] : [`${number(n)} ${outcome}`]));
  if (idle > 0) parts.push(`${number(idle)} in which a check had nothing to judge`);
  const where = Object.entries(environments).map(([env, n]) => `${number(n)} in ${env}`);
  const idleTexts = idleEnvironments.map((env) => `no runs in ${env}`);
  const what = Object.entries(targets).map(([target, { runs }]) => `${target} ${number(runs)}`);
  const groups = [[...where, ...idleTexts], what.length === 1 ? Object.keys(targets) : what]
    .map((group) => group.join(', '))
    .filter((group) => group !== '');
  return [parts.join(', ') || 'none', ...groups].join('; ');
}

function profileRows({ ways, trials, crashPoints, places, runsWithout }: Totals, hasDetails: boolean): readonly Row[] {
  const baselines = new Set(Object.keys(ways).flatMap((way) => baselineName(way)?.replace(IN_REAL_TIME, '') ?? []));
  return present([
    ['First runs', hasDetails && [...baselines].join(', ')],
    ...trialRows(trials),
    ...pointRows(crashPoints),
    ...placeRows(places),
    ['Mix', hasDetails && mixText(Object.entries(ways).filter(([way]) => baselineName(way) === undefined))],
    [
      'Around',
      Object.entries(runsWithout)
        .map(([need, runs]) => `${count(runs, 'runs')} without ${need}`)
        .join(', '),
    ],
  ]);
}

function profileText(way: string): string {
  const name = way.replace(IN_REAL_TIME, '');
  return way.replace(name, profileSummary(name));
}

function mixText(ways: readonly (readonly [string, Totals['ways'][string]])[]): string {
  const all = ways.toSorted(([a, one], [b, other]) => other.runs - one.runs || a.localeCompare(b));
  const allMs = all.reduce((sum, [, { wallMs }]) => sum + wallMs, 0) || 1;
  const share = (ms: number, i: number): string => `${Math.round((100 * ms) / allMs)}%${i === 0 ? ' of the time' : ''}`;
  return all
    .map(([way, { runs, wallMs }], i) => `${number(runs)} ${profileText(way)} (${share(wallMs, i)})`)
    .join(', ');
}

function timeText({ virtualMs, elapsedMs, cpuMs, runs, targets }: Totals): string {
  const rate = elapsedMs === 0 ? 0 : runs / (elapsedMs / 1000);
  const pace = rate < 1 ? `${(60 * rate).toFixed(1)} runs a minute` : `${rate.toFixed(1)} runs a second`;
  const time = `${duration(virtualMs)} of cluster time in ${duration(elapsedMs)}`;
  // Without simulated runs there is no speed to report.
  if (cpuMs === 0) return `${time}: ${pace}`;
  const simulatedMs = Object.values(targets).reduce((sum, target) => sum + target.virtualMs, 0);
  const fast = `${speed(virtualMs, elapsedMs)} real time, ${speed(simulatedMs, cpuMs)} on each core`;
  return `${time}: ${fast}, ${pace}`;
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
  return `the runs reached ${number(coverage.reached)} of the ${count(coverage.all, 'situations')} that the targets name`;
}

function listed(texts: readonly string[]): string {
  const rest = texts.length - MAX_LISTED;
  return [...texts.slice(0, MAX_LISTED), ...(rest > 0 ? [`${rest} more`] : [])].join(', ');
}

const MAX_FAILURES = 5;

function failures({ findings: all, directory }: CampaignReport, canvas: Canvas): readonly string[] {
  const findings = all.filter(({ name }) => name === undefined);
  const shown = findings.filter(({ failing }) => failing.bug === null).slice(0, MAX_FAILURES);
  const planted = findings.filter(({ failing }) => failing.bug !== null);
  const rest = findings.length - shown.length - planted.length;
  return [
    ...shown.flatMap((finding) => ['', ...findingLines(finding, canvas)]),
    ...(rest > 0 ? ['', paragraph(`${number(rest)} more causes are in ${directory}/${SUMMARY}.`, canvas.width)] : []),
    ...(planted.length === 0 ? [] : ['', plantedTable(planted, canvas)]),
  ];
}

export function unjudgedLines({ name, text, replay }: UnjudgedPart, canvas: Canvas): readonly string[] {
  return [
    '',
    paragraph(`${colouredWord('UNKNOWN', canvas.style)}  ${printable(name)}`, canvas.width),
    paragraph(printable(text), canvas.width, 2),
    ...(replay === undefined ? [] : [labelledCommand('  Replay', replay, canvas)]),
  ];
}

function findingLines(finding: Finding, canvas: Canvas): readonly string[] {
  const { failing, replay, run, shrunk, regression, cause } = finding;
  const { outcome, target, checker, because, times, best } = failing;
  const word = colouredWord(outcome.toUpperCase(), canvas.style);
  const baseline = baselineName(best.way);
  const [sentence = ''] = because.split('\n');
  return [
    paragraph(`${word}  ${target}, ${checker}, ${count(times, 'runs')}: ${printable(sentence)}`, canvas.width),
    ...causeLines(cause, canvas),
    ...(baseline === undefined ? [] : [labelled('  Found with', baseline, canvas)]),
    labelledCommand('  Replay', replay ?? NO_REPLAY, canvas),
    ...(run === null ? [] : [labelledPath('  Stored', run, canvas)]),
    ...(shrunk === null
      ? outcome === 'invalid' && hasCause(checker) && run !== null && best.lane === 'simulated'
        ? [labelledCommand('  Shrink', `${HARNESS} shrink ${shellWord(run)}`, canvas)]
        : []
      : [labelled('  Shrunk', shrunk, canvas)]),
    ...(regression === null ? [] : [labelledPath('  Commit', regression, canvas)]),
  ];
}

/** The first bugs that need attention are told in full, and each other one gets a few lines. */
export function bugsLines(bugs: readonly Bug[], canvas: Canvas, mostInFull = MAX_FAILURES): readonly string[] {
  const inFull = bugs.filter((bug) => isFailing(bug) && bug.accepted === null).slice(0, mostInFull);
  const line = ([label, text]: Row): string => labelled(label && `  ${label}`, printable(text), canvas);
  return bugs.flatMap((bug, at) => {
    const { accepted, headline: sentence, cause, run, file, regression } = bug;
    const word = isFailing(bug) ? `${colouredWord(accepted === null ? 'INVALID' : 'ACCEPTED', canvas.style)}  ` : '';
    const title = paragraph(`${word}${printable(bugTitle(bug))}`, canvas.width);
    const remarks = bugRemarks(bug);
    if (!isFailing(bug)) return [...(bugs[at - 1]?.state === bug.state ? [] : ['']), title, ...remarks.map(line)];
    const head = ['', title, paragraph(printable(sentence), canvas.width, 2)];
    const commands = bugCommands(bug, inFull.includes(bug) ? undefined : ['later', 'accept', 'narrow']).map(
      ([label, command]) => labelledCommand(`  ${label}`, command, canvas),
    );
    if (!inFull.includes(bug)) return [...head, ...remarks.map(line), ...commands];
    return [
      ...head,
      ...causeLines(cause, canvas),
      ...bugFacts(bug).map(line),
      ...(run === null ? [] : [labelledPath('  Stored', run, canvas)]),
      ...(regression === null || file !== null ? [] : [labelledPath('  Commit', regression, canvas)]),
      ...commands,
    ];
  });
}

/** Line by line, because a long paragraph loses its middle. */
function causeLines(cause: Finding['cause'], canvas: Canvas): readonly string[] {
  if (cause === undefined) return [];
  const draw = (shown: typeof cause): string =>
    shrunkCauseLines(shown)
      .map((line, at) => labelled(at === 0 ? '  Cause' : '', printable(line), canvas))
      .join('\n');
  return [fitted(cause, canvas.width - BESIDE_STEP, draw)];
}

/** The label, the number and the time. */
const BESIDE_STEP = 30;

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
