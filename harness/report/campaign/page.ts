/**
 * Writes the `report.html` of a campaign from its summary: one file that needs no server. Its links to runs and
 * regression files are relative, so they still work in a downloaded store.
 */

import { existsSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { writeFileAtomically } from '../../../histories/runs/json-file.ts';
import { hasReport, reportFile } from '../../../histories/store.ts';
import { type Bug, isFailing, STATES } from '../../campaign/bugs/bug.ts';
import type { FailedReplay } from '../../campaign/failed-replays.ts';
import type { Finding } from '../../campaign/findings.ts';
import { SUMMARY } from '../../campaign/journal.ts';
import { count, number, printable } from '../../core/wording.ts';
import type { CauseFields } from '../../explain/cause/steps.ts';
import { replayLineOf } from '../../plan/stored-plan.ts';
import { shrunkCauseLines, stepText } from '../cause.ts';
import { template } from '../html/template.ts';
import { bugCommands, bugCounts, bugFacts, bugSentence, bugStateText, shortCommit } from './bug-text.ts';
import type { CampaignPage, PageFinding, Rows, Tone } from './page-data.ts';
import { type UnjudgedPart, unjudgedParts } from './parts.ts';
import { openCampaign } from './stored.ts';
import { type CampaignReport, campaignWord, NO_REPLAY, testedRows, untestedRows } from './summary.ts';

/** Returns the path of the page. */
export function writeCampaignPage(directory: string): string {
  const { report } = openCampaign(directory);
  const path = join(report.directory, reportFile);
  writeFileAtomically(path, campaignHtml(report, linksFrom(path, report.directory)));
  return path;
}

/** The addresses of a run's report and of a regression file; null if the page cannot reach it. */
export interface Links {
  report(run: string): string | null;
  regression(path: string): string | null;
}

/** For a page that is written to this file. A folder of `--regressions` gets no link, because no artifact has it. */
export function linksFrom(page: string, directory: string): Links {
  const href = (path: string): string => relative(dirname(page), path).split(sep).map(encodeURIComponent).join('/');
  return {
    report: (run) => (hasReport(run) ? href(join(run, reportFile)) : null),
    regression: (path) => (path.startsWith(directory + sep) && existsSync(path) ? href(path) : null),
  };
}

export function campaignHtml(report: CampaignReport, links: Links): string {
  const json = JSON.stringify(pageOf(report, links), (_, value) =>
    typeof value === 'string' ? printable(value) : value,
  );
  // Without `<`, no text can end the script element.
  return template('campaign.html').replace('harness:campaign:here', () => json.replaceAll('<', '\\u003c'));
}

const TONES: { readonly [word: string]: Tone } = { VALID: 'valid', INVALID: 'invalid', CRASHED: 'invalid' };

function pageOf(report: CampaignReport, links: Links): CampaignPage {
  const { campaign, totals, bugs } = report;
  const { name, seed, shard, commit, hasLocalChanges } = campaign;
  const word = campaignWord(report);
  const unnamed = report.findings.filter((finding) => finding.name === undefined);
  const planted = unnamed.filter(({ failing }) => failing.bug !== null);
  const others = [
    ...unnamed.filter(({ failing }) => failing.bug === null).map((finding) => ofFinding(finding, links)),
    // A summary with bugs counts its failed replays among their runs.
    ...(bugs.length === 0 ? totals.failedReplays.map((replay) => ofReplay(replay, links)) : []),
  ];
  return {
    word,
    tone: TONES[word] ?? 'unknown',
    title: `Campaign ${name}`,
    about: [
      count(totals.runs, 'runs'),
      `seed ${seed}`,
      ...(shard.of === 1 ? [] : [`shard ${shard.index} of ${shard.of}`]),
      ...(commit === undefined ? [] : [`commit ${shortCommit(commit)}${hasLocalChanges ? ' with local changes' : ''}`]),
    ].join(', '),
    warnings: warningsOf(report),
    groups: [
      { title: `Bugs: ${bugCounts(bugs)}`, findings: bugs.toSorted(byUrgency).map((bug) => ofBug(bug, links)) },
      { title: bugs.length === 0 ? 'Problems' : 'Other problems', findings: others },
      { title: 'Not judged', findings: unjudgedParts(report).map((part) => ofPart(part, links)) },
      { title: 'Planted bugs', findings: planted.map((finding) => ofFinding(finding, links)) },
    ].filter(({ findings }) => findings.length > 0),
    tested: testedRows(report),
    untested: untestedRows(report, (texts) => texts.join(', ')),
  };
}

function warningsOf(report: CampaignReport): readonly string[] {
  const { totals, unreadable, interrupted, resume } = report;
  const missed = totals.planted.filter(({ found }) => found === 0).map(({ bug }) => bug);
  return [
    ...(campaignWord(report) === 'ACCEPTED' ? ['Only accepted bugs failed. The system still has them.'] : []),
    ...(campaignWord(report) === 'VALID' && totals.planted.length > 0
      ? ['The campaign is valid because it has found each planted bug. Its invalid runs are those that found one.']
      : []),
    ...(interrupted ? [`The campaign was interrupted. Continue it with ${resume}`] : []),
    ...(missed.length === 0 ? [] : [`Planted bugs that were not found: ${missed.join(', ')}`]),
    ...totals.missing,
    ...unreadable,
  ];
}

/** Bugs that fail the campaign come first, then the accepted ones. */
function byUrgency(a: Bug, b: Bug): number {
  const rank = (bug: Bug): number => (isFailing(bug) ? Number(bug.accepted !== null) : 2);
  return rank(a) - rank(b) || STATES.indexOf(a.state) - STATES.indexOf(b.state);
}

function toneOf(bug: Bug): Tone {
  if (isFailing(bug)) return bug.accepted === null ? 'invalid' : 'unknown';
  return bug.state === 'passed' ? 'valid' : 'neutral';
}

const rowIf = (label: string, text: string | null): Rows => (text ? [[label, text]] : []);

function ofBug(bug: Bug, links: Links): PageFinding {
  const headline = bugSentence(bug);
  const original = rowIf('Original run', headline === bug.headline ? null : bug.headline);
  return {
    name: bug.name,
    state: bugStateText(bug),
    tone: toneOf(bug),
    times: isFailing(bug) ? count(bug.times, 'runs') : '',
    headline,
    commands: bugCommands(bug),
    otherRuns: otherRunsOf(bug),
    ...evidenceOf(bug, [...bugFacts(bug), ...original, ['Target', `${bug.target} in ${bug.env}`]], links),
  };
}

function ofFinding(finding: Finding, links: Links): PageFinding {
  const { target, bug, checker, outcome, times, because } = finding.failing;
  const [headline = '', ...rest] = because.split('\n');
  const sentence = finding.cause?.cause ?? headline;
  const original = rowIf('Original run', sentence === headline ? null : headline);
  const isExpected = bug !== null && outcome === 'invalid';
  return {
    name: [target, ...(bug === null ? [] : [bug]), checker].join(', '),
    state: isExpected ? 'found' : outcome,
    tone: isExpected ? 'neutral' : (TONES[outcome.toUpperCase()] ?? 'unknown'),
    times: count(times, 'runs'),
    headline: sentence,
    commands: [['Replay', finding.replay ?? NO_REPLAY]],
    otherRuns: null,
    ...evidenceOf(
      finding,
      [...original, ...rowIf('Details', rest.join('\n')), ...rowIf('Shrunk', finding.shrunk)],
      links,
    ),
  };
}

function ofPart({ name, runs, text, replay }: UnjudgedPart, links: Links): PageFinding {
  return {
    name,
    state: 'unknown',
    tone: 'unknown',
    times: runs === 0 ? '' : count(runs, 'runs'),
    headline: text,
    commands: rowIf('Replay', replay ?? null),
    otherRuns: null,
    ...evidenceOf({ run: null, regression: null }, [], links),
  };
}

function ofReplay({ target, checker, because, run }: FailedReplay, links: Links): PageFinding {
  return {
    name: `${target}, ${checker}, replay of an earlier failure`,
    state: 'invalid',
    tone: 'invalid',
    times: count(1, 'runs'),
    headline: because.split('\n')[0] ?? '',
    commands: rowIf('Replay', run && replayLineOf(run)),
    otherRuns: null,
    ...evidenceOf({ run, regression: null }, [], links),
  };
}

/** A path without a link is added to the facts. */
function evidenceOf(
  { run, regression: path, cause }: Pick<Finding, 'run' | 'regression' | 'cause'>,
  facts: Rows,
  links: Links,
): Pick<PageFinding, 'facts' | 'cause' | 'report' | 'regression'> {
  const report = run === null ? null : links.report(run);
  const href = path === null ? null : links.regression(path);
  return {
    facts: [
      ...facts,
      ...(report === null ? rowIf('Run', run && `${run} (this store has no report of it)`) : []),
      ...(href === null ? rowIf('Regression', path && `${path} (not in this store)`) : []),
    ],
    cause: cause === undefined ? null : causeOf(cause),
    report,
    regression: path === null || href === null ? null : { path, href },
  };
}

function causeOf(cause: CauseFields): PageFinding['cause'] {
  const [sentence = '', ...lines] = shrunkCauseLines(cause);
  return { sentence, steps: cause.steps.map(stepText), more: lines.slice(cause.steps.length) };
}

const MAX_OTHER_RUNS = 50;

function otherRunsOf({ otherRuns }: Bug): PageFinding['otherRuns'] {
  const { length } = otherRuns;
  if (length === 0) return null;
  const cut = length > MAX_OTHER_RUNS ? ` (the first ${MAX_OTHER_RUNS} are here, the rest is in ${SUMMARY})` : '';
  return {
    title: `${number(length)} other ${length === 1 ? 'run' : 'runs'}${cut}`,
    rows: otherRuns
      .slice(0, MAX_OTHER_RUNS)
      .map((run) => [
        `${run.number === null ? 'A replay' : `Run ${run.number}`}, ${run.wasShrunk ? 'shrunk' : 'not shrunk'}`,
        run.replay,
      ]),
  };
}
