/** Tells a campaign on one screen, which ends with one line for each bug. Its last line always has the verdict. summary.ts has the full text. */

import { type Bug, isFailing } from '../../campaign/bugs/bug.ts';
import type { Finding } from '../../campaign/findings.ts';
import { count, HARNESS, printable } from '../../core/wording.ts';
import { shellPath } from '../../explain/story.ts';
import { type Canvas, labelled, labelledCommand, labelledPath, paragraph } from '../layout.ts';
import { listPart, type Part, type Parts, RANK } from '../screen.ts';
import { reminder } from '../summary.ts';
import { episodeRows, rowLines, rowsPart, UNTESTED_LINES } from '../tested.ts';
import { bugCommands, bugCounts, bugNeeds, bugRemarks, bugSentence, bugTitle, type Row } from './bug-text.ts';
import { unjudgedParts } from './parts.ts';
import {
  CAMPAIGN_PAGE,
  type CampaignReport,
  campaignWord,
  colouredWord,
  headline,
  NO_REPLAY,
  testedRows,
  unjudgedLines,
  untestedIn,
} from './summary.ts';

export function campaignParts(report: CampaignReport, canvas: Canvas): Parts {
  const { bugs, directory, interrupted, resume } = report;
  const safe = (rows: readonly Row[]): readonly Row[] => rows.map(([label, text]) => [label, printable(text)]);
  const { episodes: lines, episodeWarnings = [] } = report.totals;
  const tested = safe(testedRows(report, { hasDetails: false }));
  const episodes = safe(episodeRows(lines.filter((line) => !episodeWarnings.includes(line))));
  const untested = untestedIn(report);
  const warnings = [
    ...rowLines(safe(untested.warnings), canvas),
    ...episodeWarnings.map((text) => paragraph(printable(text), canvas.width)),
  ];
  const unnamed = report.findings.filter(({ name }) => name === undefined);
  const unjudged = unjudgedParts(report);
  const reasons = [
    ...unnamed.filter(({ failing }) => failing.bug === null).map((one) => reasonText(one, canvas)),
    ...unjudged.map((part) => unjudgedLines(part, canvas).slice(1).join('\n')),
  ];
  const findings = [
    ...bugs.map((bug) => bugLine(bug, canvas)),
    ...findingLines(unnamed, canvas),
    ...unjudged.map(({ name }) => `${colouredWord('UNKNOWN', canvas.style)}  ${printable(name)}: not judged`),
  ];
  const hasFailure = bugs.some(isFailing) || unnamed.length + unjudged.length > 0;
  const endsWithVerdict = hasFailure && findings.at(-1)?.startsWith(colouredWord(campaignWord(report), canvas.style));
  return [
    headline(report, canvas),
    '',
    listPart(RANK.tested, 'lines', rowLines(tested, canvas), canvas, 2),
    rowsPart(RANK.tested, 'lines on episodes and their gaps', episodes, canvas),
    listPart(RANK.warning, 'warnings', warnings, canvas),
    ...untested.gaps.map((rows) => rowsPart(RANK.tested, UNTESTED_LINES, safe(rows), canvas, 1)),
    ...bugParts(bugs, canvas),
    listPart(
      RANK.story,
      'reasons',
      reasons.map((text) => `\n${text}`),
      canvas,
    ),
    '',
    labelledPath('Report', `${directory}/${CAMPAIGN_PAGE}`, canvas),
    labelledCommand('Details', `${HARNESS} inspect ${shellPath(directory)} --verbose`, canvas),
    interrupted ? labelledCommand('Resume', resume, canvas) : undefined,
    bugs.length === 0 ? undefined : labelled('Bugs', bugCounts(bugs), canvas),
    ...findings,
    endsWithVerdict && !interrupted ? undefined : `\n${verdictLine(report, canvas)}`,
  ];
}

function verdictLine(report: CampaignReport, canvas: Canvas): string {
  const { totals, interrupted, bugs } = report;
  const word = campaignWord(report);
  const unjudged = bugs.filter(({ isUnjudged }) => isUnjudged).length;
  const idle = totals.idleTargets?.length ? `${count(totals.idleTargets.length, 'targets')} had no run` : '';
  const reason = unjudged > 0 ? `${count(unjudged, 'known bugs')} could not be tried` : idle;
  const why = word === 'UNKNOWN' && reason !== '' ? `: ${reason}` : '';
  const result = totals.planted.length > 0 ? `${count(totals.planted.length, 'planted bugs')} found` : 'no violation';
  const passed = word === 'VALID' ? `: ${result} in ${count(totals.runs, 'runs')}` : '';
  const end = interrupted ? '; the campaign was interrupted' : '';
  return labelled('Verdict', `${colouredWord(word, canvas.style)}${passed || why}${end}`, canvas);
}

/** What each unaccepted bug is and how to replay it, and the remarks that qualify the state of any bug. */
export function bugParts(bugs: readonly Bug[], canvas: Canvas): Parts {
  const isOpen = (bug: Bug): boolean => isFailing(bug) && bug.accepted === null;
  const causes = (commands: Commands): Part =>
    listPart(
      RANK.story,
      'causes of bugs',
      bugs.filter(isOpen).map((bug) => openBugText(bug, commands, canvas)),
      canvas,
    );
  // The command of a replay can take a third of the screen, so it goes before any bug does.
  const withCommands = [causes(['replay', 'accept']), causes(['accept'])].flatMap(({ forms }) => forms.slice(0, 1));
  // The path of a bug's file can take three lines, and the report has it. So it goes before the last cause does.
  const withoutFiles = bugs.filter(isOpen).map((bug) => openBugText({ ...bug, regression: null }, [], canvas));
  const shortest = listPart(RANK.story, 'causes of bugs', withoutFiles, canvas).forms.slice(-2);
  const others = bugs
    .filter((bug) => !isOpen(bug) && bugRemarks(bug).length > 0)
    .toSorted((a, b) => Number(b.isUnjudged === true) - Number(a.isUnjudged === true));
  // The reader should see which later rules an acceptance covers, and a note says why a replay makes the night unknown.
  const mattersMore = bugs.some(({ later = [], isUnjudged }) => later.length > 0 || isUnjudged);
  return [
    { rank: RANK.story, forms: [...withCommands, ...causes([]).forms.slice(0, -1), ...shortest] },
    listPart(
      mattersMore ? RANK.story : RANK.tested,
      'notes on known bugs',
      others.map((bug) => knownBugText(bug, canvas)),
      canvas,
    ),
  ];
}

type Commands = Parameters<typeof bugCommands>[1];

const openBugText = (bug: Bug, commands: Commands, canvas: Canvas): string =>
  [
    '',
    paragraph(`${canvas.style.bold(printable(bug.name))}: ${reminder(bugSentence(bug))}`, canvas.width),
    ...factLines([...bugRemarks(bug), ...bugNeeds(bug)], canvas),
    ...(bug.regression !== null && bug.file === null ? [labelledPath('  Commit', bug.regression, canvas)] : []),
    ...commandLines(bugCommands(bug, commands), canvas),
  ].join('\n');

const knownBugText = (bug: Bug, canvas: Canvas): string =>
  [
    '',
    paragraph(canvas.style.bold(printable(bug.name)), canvas.width),
    ...factLines(bugRemarks(bug), canvas),
    ...commandLines(bugCommands(bug, ['later']), canvas),
  ].join('\n');

const factLines = (rows: readonly Row[], canvas: Canvas): readonly string[] =>
  rows.map(([label, text]) => labelled(`  ${label}`, printable(text), canvas));

const commandLines = (rows: readonly Row[], canvas: Canvas): readonly string[] =>
  rows.map(([label, command]) => labelledCommand(`  ${label}`, command, canvas));

export function bugLine(bug: Bug, { style, width }: Canvas): string {
  if (bug.state === 'passed') return paragraph(printable(bugTitle(bug)), width);
  const word = isFailing(bug) ? (bug.accepted === null ? 'INVALID' : 'ACCEPTED') : bug.isUnjudged && 'UNKNOWN';
  return `${word ? `${colouredWord(word, style)}  ` : ''}${printable(bugTitle(bug))}`;
}

const reasonText = ({ failing: { target, checker, because }, replay }: Finding, canvas: Canvas): string =>
  `${paragraph(`${printable(`${target}, ${checker}`)}: ${reminder(because)}`, canvas.width)}\n${labelledCommand('  Replay', replay ?? NO_REPLAY, canvas)}`;

/** A planted bug has one line, however many checkers found it. */
function findingLines(findings: readonly Finding[], { style }: Canvas): readonly string[] {
  const failures = findings.map(({ failing }) => failing);
  const planted = Map.groupBy(
    failures.filter(({ bug }) => bug !== null),
    ({ target, bug }) => `${target}, planted bug ${bug}`,
  );
  return [
    ...[...planted].map(
      ([name, own]) =>
        `${printable(name)}: found in ${count(
          own.reduce((sum, { times }) => sum + times, 0),
          'runs',
        )}`,
    ),
    ...failures
      .filter(({ bug }) => bug === null)
      .map(
        ({ outcome, target, checker, times }) =>
          `${colouredWord(outcome.toUpperCase(), style)}  ${printable(`${target}, ${checker}`)}, ${count(times, 'runs')}`,
      ),
  ];
}
